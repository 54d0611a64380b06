package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.FenceNode;
import io.mailraft.api.log.IdempotencyKey;
import io.mailraft.api.log.NodeAddresses;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.OutcomeKind;
import io.mailraft.api.log.Outcomes;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.queue.control.ClusterDocument;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.claim.ClaimSession;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Leader of a shard in a group of one replica. */
class ShardLeaderTest {
  private static final int NODE = 1;
  private static final long EPOCH = 7;

  private final ShardStateMachine stateMachine = new ShardStateMachine(0);
  private final LocalGroup group = new LocalGroup(stateMachine);
  private final AtomicLong controlIndex = new AtomicLong(EPOCH);
  private final AtomicReference<ClusterState> control = new AtomicReference<>(view(EPOCH));
  private final List<DeliveryRef> received = new CopyOnWriteArrayList<>();
  private final ClaimSession session =
      new ClaimSession() {
        @Override
        public void handOut(ClaimDeliveries claims, long index) {
          received.addAll(claims.getDeliveriesList());
        }

        @Override
        public void lost() {
          received.clear();
        }
      };
  private final ShardLeader leader =
      new ShardLeader(
          group,
          stateMachine,
          TestShardSettings.of(
              Duration.ZERO, Duration.ofMinutes(1), Duration.ZERO, 1 << 20, Optional::empty),
          InstantSource.system(),
          NODE,
          controlIndex::get,
          control::get,
          new PeriodicTasks());

  @AfterEach
  void stop() {
    leader.close();
    group.close();
  }

  private static ClusterState view(long epoch) {
    return new ClusterState(
        1,
        Map.of("n1", new NodeRecord(NODE, "n1", 5, epoch, NodeAddresses.getDefaultInstance())),
        new ClusterDocument(0, "", "", 0));
  }

  private void store(int number) {
    group.propose(Record.newBuilder().setStoreMessage(message(number)).build()).join();
  }

  private static StoreMessage.Builder message(int number) {
    return StoreMessage.newBuilder()
        .setId(new MessageId(number, 0).toByteString())
        .setBody(ByteString.copyFromUtf8("x"))
        .addRecipients(
            Recipient.newBuilder()
                .setSeq(1)
                .setAddress("a@example.com")
                .setZone("default")
                .setDomain("example.com"));
  }

  private void outcome(DeliveryRef ref, OutcomeKind kind) {
    group
        .propose(
            Record.newBuilder()
                .setOutcomes(
                    Outcomes.newBuilder()
                        .setNode(NODE)
                        .setEpoch(EPOCH)
                        .addOutcomes(
                            Outcome.newBuilder()
                                .setId(ref.getId())
                                .setSeq(ref.getSeq())
                                .setClaim(ref.getClaim())
                                .setKind(kind)))
                .build())
        .join();
  }

  private static void await(BooleanSupplier condition) {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - end).as("time left").isNegative();
      LockSupport.parkNanos(1_000_000);
    }
  }

  private long claimed() {
    return stateMachine.counters().lane(new Lane("default", "example.com"), group.view()).claimed();
  }

  private void attach(List<DeliveryRef> holding) {
    leader.attach(NODE, EPOCH, Map.of("default", 10), List.of(), holding, session);
  }

  @Test
  void mail_of_a_removed_zone_moves_to_its_replacement_even_if_it_is_returned_later() {
    leader.start();
    attach(List.of());
    store(1);
    await(() -> received.size() == 1);
    leader.credit(NODE, EPOCH, Map.of(), List.of());
    store(2);
    store(3);
    ClusterState before = view(EPOCH);
    control.set(
        new ClusterState(
            2,
            before.nodes(),
            new ClusterDocument(2, "", "", 0, "", Map.of("default", "bulk", "none", "bulk"))));
    Lane to = new Lane("bulk", "example.com");
    await(() -> stateMachine.counters().lane(to, group.view()).queued() == 2);
    assertThat(claimed()).isEqualTo(1);
    outcome(received.getFirst(), OutcomeKind.RETURNED);
    await(() -> stateMachine.counters().lane(to, group.view()).queued() == 3);
    await(() -> stateMachine.counters().zones().keySet().equals(Set.of("bulk")));
    leader.credit(NODE, EPOCH, Map.of("bulk", 10), List.of());
    await(() -> received.size() == 4);
    assertThat(received.getLast().getZone()).isEqualTo("bulk");
  }

  @Test
  void i4_a_repeated_outcome_ends_the_claim_that_it_names_and_no_later_one() {
    leader.start();
    attach(List.of());
    store(1);
    await(() -> received.size() == 1);
    outcome(received.getFirst(), OutcomeKind.RETURNED);
    await(() -> received.size() == 2);
    outcome(received.getFirst(), OutcomeKind.RETURNED);
    assertThat(claimed()).isEqualTo(1);
    outcome(received.getLast(), OutcomeKind.DELIVERED);
    assertThat(stateMachine.counters().zones()).isEmpty();
    assertThat(received).hasSize(2);
  }

  @Test
  void i4_a_claim_that_its_node_does_not_report_is_requeued_and_a_reported_one_stays() {
    leader.start();
    attach(List.of());
    store(1);
    store(2);
    await(() -> received.size() == 2);
    List<DeliveryRef> first = List.copyOf(received);
    received.clear();
    attach(List.of(first.getFirst()));
    await(() -> received.size() == 1);
    assertThat(received.getFirst().getId()).isEqualTo(first.getLast().getId());
    assertThat(received.getFirst().getClaim()).isGreaterThan(first.getLast().getClaim());
    assertThat(claimed()).isEqualTo(2);
  }

  @Test
  void i4_a_node_that_knows_only_an_earlier_claim_of_a_delivery_does_not_hold_the_later_one() {
    leader.start();
    attach(List.of());
    store(1);
    await(() -> received.size() == 1);
    DeliveryRef earlier = received.getFirst();
    outcome(earlier, OutcomeKind.RETURNED);
    await(() -> received.size() == 2);
    attach(List.of(earlier));
    await(() -> received.size() == 3);
  }

  @Test
  void i4_a_leader_whose_control_replica_lags_does_not_fence_off_a_live_lease() {
    group
        .propose(
            Record.newBuilder()
                .setFence(FenceNode.newBuilder().setNode(NODE).setEpoch(EPOCH).setLive(true))
                .build())
        .join();
    controlIndex.set(EPOCH - 1);
    control.set(view(0));
    leader.start();
    attach(List.of());
    store(1);
    await(() -> received.size() == 1);
    assertThat(stateMachine.fences()).containsEntry(NODE, new ShardStateMachine.Fence(EPOCH, true));
    // After the replica has applied the join, it can report the end of the lease.
    controlIndex.set(EPOCH + 1);
    await(() -> claimed() == 0);
    assertThat(stateMachine.fences())
        .containsEntry(NODE, new ShardStateMachine.Fence(EPOCH, false));
  }

  @Test
  void one_cleanup_removes_all_old_history() {
    int messages = 2500;
    for (int i = 1; i <= messages; i++) {
      store(i);
      group
          .propose(
              Record.newBuilder()
                  .setOperation(
                      DeliveryOperation.newBuilder()
                          .setKind(OperationKind.CANCEL)
                          .addDeliveries(
                              DeliveryRef.newBuilder()
                                  .setId(new MessageId(i, 0).toByteString())
                                  .setSeq(1)))
                  .build())
          .join();
    }
    assertThat(group.rows(ShardKeys.ENDED_MESSAGE)).isEqualTo(messages);
    leader.start();
    await(() ->
        group.rows(ShardKeys.ENDED_MESSAGE)
                + group.rows(ShardKeys.TIMELINE_EXPIRY)
                + group.rows(ShardKeys.DELIVERY)
            == 0);
  }

  @Test
  void keys_are_forgotten_a_day_after_their_message_and_no_earlier() {
    // The timestamps of this group are small numbers, so every message is older than a day.
    group
        .propose(
            Record.newBuilder()
                .setStoreMessage(
                    message(1)
                        .setIdempotency(
                            IdempotencyKey.newBuilder()
                                .setHash(ByteString.copyFrom(new byte[32]))
                                .setFingerprint(ByteString.copyFrom(new byte[32]))))
                .build())
        .join();
    assertThat(group.rows(ShardKeys.IDEMPOTENCY_KEY)).isOne();
    assertThat(HistoryRetention.KEYS_REMEMBERED).isEqualTo(Duration.ofHours(24));
    leader.start();
    await(() ->
        group.rows(ShardKeys.IDEMPOTENCY_KEY) + group.rows(ShardKeys.IDEMPOTENCY_EXPIRY) == 0);
  }

  @Test
  void a_message_with_a_time_to_be_sent_is_deferred_until_then_and_claimed_after_it() {
    leader.start();
    attach(List.of());
    group
        .propose(
            Record.newBuilder()
                .setStoreMessage(
                    message(1).setEnvelope(Envelope.newBuilder().setSendAtMillis(1_000_000)))
                .build())
        .join();
    await(() -> received.size() == 1);
    group
        .propose(
            Record.newBuilder()
                .setStoreMessage(
                    message(2).setEnvelope(Envelope.newBuilder().setSendAtMillis(Long.MAX_VALUE)))
                .build())
        .join();
    assertThat(stateMachine.counters().lane(new Lane("default", "example.com"), group.view()))
        .isEqualTo(new DeliveryCounts(0, 1, 1, 0));
  }

  @Test
  void a_held_recipient_is_never_claimed() {
    leader.start();
    attach(List.of());
    StoreMessage.Builder held = message(1);
    held.getRecipientsBuilder(0).setHeld("hook policy: look first");
    group.propose(Record.newBuilder().setStoreMessage(held).build()).join();
    group.propose(Record.newBuilder().setStoreMessage(message(2)).build()).join();
    await(() -> received.size() == 1);
    assertThat(stateMachine.counters().lane(new Lane("default", "example.com"), group.view()))
        .isEqualTo(new DeliveryCounts(0, 1, 0, 1));
  }

  @Test
  void a_discarded_recipient_is_cancelled_with_its_message() {
    leader.start();
    attach(List.of());
    StoreMessage.Builder discarded = message(1);
    discarded.getRecipientsBuilder(0).setDiscarded("hook virus: discard");
    group.propose(Record.newBuilder().setStoreMessage(discarded).build()).join();
    group.propose(Record.newBuilder().setStoreMessage(message(2)).build()).join();
    await(() -> received.size() == 1);
    assertThat(stateMachine.counters().lane(new Lane("default", "example.com"), group.view()))
        .isEqualTo(new DeliveryCounts(0, 1, 0, 0));
  }

  @Test
  void a_replica_whose_database_broke_within_an_entry_can_stop() throws InterruptedException {
    leader.start();
    Thread applying =
        Thread.ofVirtual()
            .start(() ->
                stateMachine.apply(
                    io.mailraft.api.log.Entry.getDefaultInstance(),
                    new io.mailraft.replication.store.AppliedPosition(1, 1, 1),
                    new io.mailraft.replication.store.MemoryStore(ShardKeys.ALL).begin()));
    assertThat(applying.join(Duration.ofSeconds(60))).isTrue();
    Thread stopping = Thread.ofVirtual().start(leader::close);
    assertThat(stopping.join(Duration.ofSeconds(60))).as("stopped").isTrue();
  }
}
