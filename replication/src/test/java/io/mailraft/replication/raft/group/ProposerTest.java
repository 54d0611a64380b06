package io.mailraft.replication.raft.group;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.DropUploads;
import io.mailraft.api.log.Outcomes;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.RescheduleDeliveries;
import io.mailraft.api.log.StoreChunk;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.NotLeaderException;
import io.mailraft.replication.raft.RaftGroupHandle;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ProposerTest {
  /** Log that records the submitted entries. The test completes them. */
  private static final class Log implements Proposer.Raft {
    private record Submitted(
        ProposedEntry entry, Thread by, CompletableFuture<@Nullable Void> done) {
      List<Record> records() {
        return entry.proposals().stream().map(ProposedEntry.Proposal::record).toList();
      }

      /** Completes the entry as applied, with every record accepted. */
      void apply(long index) {
        List<ApplyResult> results = new ArrayList<>();
        entry.proposals().forEach(proposal -> results.add(new ApplyResult.Accepted(index, 0)));
        entry.complete(results);
        done.complete(null);
      }
    }

    private final BlockingQueue<Submitted> submitted = new LinkedBlockingQueue<>();

    @Override
    public boolean leading() {
      return true;
    }

    @Override
    public NotLeaderException notLeader() {
      return new NotLeaderException("g", Optional.empty());
    }

    @Override
    public CompletableFuture<@Nullable Void> submit(ProposedEntry entry) {
      CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
      submitted.add(new Submitted(entry, Thread.currentThread(), done));
      return done;
    }

    Submitted next() throws InterruptedException {
      Submitted entry = submitted.poll(60, TimeUnit.SECONDS);
      assertThat(entry).as("submitted entry").isNotNull();
      return entry;
    }
  }

  private static final Record OUTCOMES =
      Record.newBuilder().setOutcomes(Outcomes.newBuilder().setNode(1)).build();
  private static final Record CLAIM =
      Record.newBuilder().setClaim(ClaimDeliveries.newBuilder().setNode(1)).build();

  private final Log log = new Log();
  private final Proposer proposer = new Proposer("g", log, InstantSource.system());

  ProposerTest() {
    proposer.start();
  }

  @AfterEach
  void end() {
    proposer.close();
  }

  private static Record message(String id) {
    return Record.newBuilder()
        .setStoreMessage(StoreMessage.newBuilder().setId(ByteString.copyFromUtf8(id)))
        .build();
  }

  private static Record other(String id) {
    return Record.newBuilder()
        .setDropUploads(DropUploads.newBuilder().addIds(ByteString.copyFromUtf8(id)))
        .build();
  }

  @Test
  void a_single_message_is_proposed_on_the_callers_thread() throws InterruptedException {
    CompletableFuture<ApplyResult> result = proposer.propose(message("a"));
    Log.Submitted entry = log.next();
    assertThat(entry.by()).isSameAs(Thread.currentThread());
    assertThat(result).isNotDone();
    entry.apply(7);
    assertThat(result.join()).isEqualTo(new ApplyResult.Accepted(7, 0));
  }

  @Test
  void an_entry_that_cannot_be_created_fails_and_the_next_one_is_created()
      throws InterruptedException {
    AtomicBoolean failing = new AtomicBoolean(true);
    InstantSource clock =
        () -> {
          if (failing.get()) {
            throw new IllegalStateException("this clock has stopped");
          }
          return Instant.EPOCH;
        };
    try (Proposer other = new Proposer("g", log, clock)) {
      other.start();
      assertThat(other.propose(other("a")).handle((result, error) -> error).join())
          .hasMessage("this clock has stopped");
      failing.set(false);
      CompletableFuture<ApplyResult> result = other.propose(other("b"));
      log.next().apply(7);
      assertThat(result.join()).isEqualTo(new ApplyResult.Accepted(7, 0));
    }
  }

  @Test
  void records_that_arrive_while_an_entry_is_in_progress_form_the_next_one_in_order()
      throws InterruptedException {
    var _ = proposer.propose(message("a"));
    Log.Submitted first = log.next();
    var _ = proposer.propose(message("b"));
    var _ = proposer.propose(other("c"));
    var _ = proposer.propose(message("d"));
    assertThat(log.submitted).as("one entry at a time").isEmpty();
    first.apply(1);
    assertThat(log.next().records()).containsExactly(message("b"), other("c"), message("d"));
  }

  @Test
  void i13_small_records_for_many_deliveries_do_not_share_an_entry() throws InterruptedException {
    List<DeliveryRef> page = Collections.nCopies(1_000, DeliveryRef.getDefaultInstance());
    Record operation =
        Record.newBuilder()
            .setOperation(DeliveryOperation.newBuilder().addAllDeliveries(page))
            .build();
    Record change =
        Record.newBuilder()
            .setReschedule(RescheduleDeliveries.newBuilder().addAllDeliveries(page))
            .build();
    var _ = proposer.propose(message("a"));
    Log.Submitted first = log.next();
    for (int i = 0; i < 4; i++) {
      var _ = proposer.propose(operation);
      var _ = proposer.propose(change);
    }

    first.apply(1);
    Log.Submitted second = log.next();
    assertThat(second.records().size()).isEqualTo(5);
    second.apply(2);
    assertThat(log.next().records().size()).isEqualTo(3);
  }

  private static Record chunk(int number) {
    return Record.newBuilder()
        .setStoreChunk(
            StoreChunk.newBuilder()
                .setNumber(number)
                .setBody(ByteString.copyFrom(new byte[256 << 10])))
        .build();
  }

  @Test
  void large_records_are_proposed_while_one_entry_is_in_progress_but_not_while_two_are()
      throws InterruptedException {
    var _ = proposer.propose(chunk(0));
    Log.Submitted first = log.next();
    var _ = proposer.propose(chunk(1));
    assertThat(log.submitted).as("a single chunk waits").isEmpty();
    var _ = proposer.propose(chunk(2));
    Log.Submitted second = log.next();
    assertThat(second.records()).containsExactly(chunk(1), chunk(2));
    for (int number = 3; number < 9; number++) {
      var _ = proposer.propose(chunk(number));
    }
    assertThat(log.submitted).as("two entries at a time").isEmpty();
    first.apply(1);
    Log.Submitted third = log.next();
    assertThat(third.records()).containsExactly(chunk(3), chunk(4), chunk(5), chunk(6));
    assertThat(log.submitted).as("two entries at a time").isEmpty();
    second.apply(2);
    Log.Submitted fourth = log.next();
    assertThat(fourth.records()).containsExactly(chunk(7), chunk(8));
    var _ = proposer.propose(message("a"));
    third.apply(3);
    assertThat(log.submitted).as("a message waits, whatever the size of earlier records").isEmpty();
    fourth.apply(4);
    assertThat(log.next().records()).containsExactly(message("a"));
  }

  @Test
  void outcomes_join_the_next_entry_before_its_messages() throws InterruptedException {
    var _ = proposer.propose(message("a"));
    Log.Submitted first = log.next();
    var _ = proposer.propose(message("b"));
    CompletableFuture<ApplyResult> result = proposer.propose(OUTCOMES);
    first.apply(1);
    Log.Submitted second = log.next();
    assertThat(second.records()).containsExactly(OUTCOMES, message("b"));
    second.apply(2);
    assertThat(result.join()).isEqualTo(new ApplyResult.Accepted(2, 0));
  }

  @Test
  void outcomes_get_their_own_entry_if_no_other_record_follows() throws InterruptedException {
    CompletableFuture<ApplyResult> result = proposer.propose(OUTCOMES);
    Log.Submitted entry = log.next();
    assertThat(entry.records()).containsExactly(OUTCOMES);
    assertThat(entry.by()).as("the caller does not wait").isNotSameAs(Thread.currentThread());
    entry.apply(3);
    assertThat(result.join()).isEqualTo(new ApplyResult.Accepted(3, 0));
  }

  @Test
  void the_contributor_gets_each_entry_and_its_records_complete_with_the_entry()
      throws InterruptedException {
    CompletableFuture<ApplyResult> claimed = new CompletableFuture<>();
    List<List<Record>> seen = new ArrayList<>();
    proposer.setContributor(records -> {
      seen.add(records);
      return List.of(new RaftGroupHandle.Added(CLAIM, claimed));
    });
    var _ = proposer.propose(message("a"));
    Log.Submitted entry = log.next();
    assertThat(seen).containsExactly(List.of(message("a")));
    assertThat(entry.records()).containsExactly(message("a"), CLAIM);
    entry.apply(4);
    assertThat(claimed.join()).isEqualTo(new ApplyResult.Accepted(4, 0));
  }

  @Test
  void an_exception_of_the_contributor_does_not_delay_the_entry() throws InterruptedException {
    proposer.setContributor(records -> {
      throw new IllegalStateException("planted");
    });
    CompletableFuture<ApplyResult> result = proposer.propose(message("a"));
    log.next().apply(5);
    assertThat(result.join()).isEqualTo(new ApplyResult.Accepted(5, 0));
  }

  @Test
  void lost_leadership_fails_waiting_records_and_contributed_records_fail_with_their_entry()
      throws InterruptedException {
    CompletableFuture<ApplyResult> claimed = new CompletableFuture<>();
    proposer.setContributor(records -> List.of(new RaftGroupHandle.Added(CLAIM, claimed)));
    CompletableFuture<ApplyResult> inProgress = proposer.propose(message("a"));
    Log.Submitted first = log.next();
    CompletableFuture<ApplyResult> waiting = proposer.propose(message("b"));
    CompletableFuture<ApplyResult> outcomes = proposer.propose(OUTCOMES);
    proposer.leadershipLost();
    assertThat(waiting).failsWithin(Duration.ofSeconds(60));
    assertThat(outcomes).failsWithin(Duration.ofSeconds(60));
    assertThat(inProgress).isNotDone();
    first.done().completeExceptionally(log.notLeader());
    assertThat(inProgress).failsWithin(Duration.ofSeconds(60));
    assertThat(claimed).failsWithin(Duration.ofSeconds(60));
  }
}
