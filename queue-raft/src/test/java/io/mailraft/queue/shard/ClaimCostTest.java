package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.FenceNode;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.OutcomeKind;
import io.mailraft.api.log.Outcomes;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.claim.ClaimSession;
import io.mailraft.queue.shard.claim.LaneCursors;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** Cost of claims and counters in rows read, at two queue depths. */
class ClaimCostTest {
  private static final int DOMAINS = 10;
  private static final int ROUNDS = 20;
  private static final long EPOCH = 7;

  /** Leader of a shard with a given queue depth. */
  private static final class Leader {
    private final MemoryStore store = new MemoryStore(ShardKeys.ALL);
    private final CountingView counting = new CountingView(store);
    private final ShardStateMachine stateMachine = new ShardStateMachine(0);
    private final ClaimScheduler scheduler =
        new ClaimScheduler(
            counting,
            1,
            source -> OptionalInt.empty(),
            () -> SuspendedTargets.NONE,
            () -> LaneCursors.BYTES_MAX,
            _ -> 1,
            () -> {});
    private long index;

    Leader(int depth) {
      stateMachine.load(store);
      apply(
          Record.newBuilder()
              .setFence(FenceNode.newBuilder().setNode(1).setEpoch(EPOCH).setLive(true)));
      int recipients = depth / 10;
      for (int message = 0; message < 10; message++) {
        StoreMessage.Builder stored =
            StoreMessage.newBuilder()
                .setId(new MessageId(1000 + message, 0).toByteString())
                .setBody(ByteString.copyFromUtf8("x"));
        for (int seq = 1; seq <= recipients; seq++) {
          stored.addRecipients(
              Recipient.newBuilder()
                  .setSeq(seq)
                  .setAddress("a@example.com")
                  .setZone("default")
                  .setDomain("d" + (message + seq) % DOMAINS + ".example"));
        }
        apply(Record.newBuilder().setStoreMessage(stored));
      }
      stateMachine.attach(scheduler, () -> scheduler.start(stateMachine));
      scheduler.attach(1, EPOCH, Map.of("default", 1), List.of(), session());
    }

    private static ClaimSession session() {
      return new ClaimSession() {
        @Override
        public void handOut(ClaimDeliveries claims, long at) {
          // The test reads the claims from the plan.
        }

        @Override
        public void lost() {
          throw new AssertionError("unexpected end of the session");
        }
      };
    }

    private void apply(Record.Builder record) {
      AppliedPosition at = new AppliedPosition(1, ++index, index);
      Batch batch = store.begin();
      stateMachine.apply(Entry.newBuilder().addRecords(record).build(), at, batch);
      store.commit(batch, at);
      stateMachine.applied(at);
    }

    /** Claims and ends deliveries. Returns the number of rows that the scheduler has read. */
    long work() {
      for (int round = 0; round < ROUNDS; round++) {
        OutcomeKind kind = round % 2 == 0 ? OutcomeKind.BOUNCED : OutcomeKind.DELIVERED;
        List<ClaimDeliveries> plans = scheduler.plan();
        assertThat(plans).hasSize(1);
        apply(Record.newBuilder().setClaim(plans.getFirst()));
        scheduler.settle(plans.getFirst());
        plans
            .getFirst()
            .getDeliveriesList()
            .forEach(ref ->
                apply(
                    Record.newBuilder()
                        .setOutcomes(
                            Outcomes.newBuilder()
                                .setNode(1)
                                .setEpoch(EPOCH)
                                .addOutcomes(
                                    Outcome.newBuilder()
                                        .setId(ref.getId())
                                        .setSeq(ref.getSeq())
                                        .setKind(kind)))));
      }
      return counting.rows();
    }

    long open() {
      return stateMachine.counters().zones().values().stream()
          .mapToLong(counts -> counts.queued() + counts.claimed())
          .sum();
    }
  }

  @Test
  void i9_a_claim_reads_as_many_rows_at_depth_one_hundred_thousand_as_at_a_hundred() {
    Leader shallow = new Leader(100);
    Leader deep = new Leader(100_000);
    assertThat(deep.open()).isEqualTo(100_000);
    long few = shallow.work();
    assertThat(deep.work()).isEqualTo(few).isLessThanOrEqualTo(2L * ROUNDS + DOMAINS);
    assertThat(deep.open()).isEqualTo(100_000 - ROUNDS);
  }

  @Test
  void i9_the_state_in_memory_is_one_counter_for_each_lane_and_nothing_for_a_delivery() {
    Leader deep = new Leader(100_000);
    assertThat(deep.stateMachine.counters().lanes()).hasSize(DOMAINS);
    assertThat(deep.stateMachine.claims()).isEmpty();
    assertThat(deep.counting.rows()).as("rows read to start the leader and the counters").isZero();
    deep.stateMachine.counters().lanes().get(new Lane("default", "d1.example"));
    assertThat(deep.counting.rows()).isZero();
  }
}
