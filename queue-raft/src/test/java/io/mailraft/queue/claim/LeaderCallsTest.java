package io.mailraft.queue.claim;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.OutcomeKind;
import io.mailraft.api.log.Record;
import io.mailraft.queue.FakeGroup;
import io.mailraft.queue.FakePeerService;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.peer.DiskFullException;
import io.mailraft.queue.peer.PeerService;
import io.mailraft.queue.replica.LeaderClient;
import io.mailraft.queue.shard.Shard;
import io.mailraft.queue.shard.TestShardSettings;
import io.mailraft.queue.traffic.TrafficHistory;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.NotLeaderException;
import io.mailraft.replication.raft.ratis.RatisProperties;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.runtime.task.PeriodicTasks;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Records, outcomes and claims between a node and a fake leader. */
class LeaderCallsTest {
  private static final CompletableFuture<ApplyResult> DONE =
      CompletableFuture.completedFuture(new ApplyResult.Accepted(9, 0));
  private static final long EPOCH = 5;

  @TempDir private Path directory;
  private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1);

  @AfterEach
  void stop() {
    timer.shutdownNow();
  }

  private LeaderClient client(FakePeerService leader) {
    return client(leader, new FakeGroup());
  }

  private LeaderClient client(FakePeerService leader, FakeGroup group) {
    FakePeerService own = new FakePeerService(record -> DONE, (peer, credit) -> {});
    return new LeaderClient(1, group, own, Map.of(FakeGroup.LEADER, leader), timer);
  }

  private static Outcome outcome(int number, OutcomeKind kind) {
    return Outcome.newBuilder()
        .setId(new MessageId(number, 0).toByteString())
        .setSeq(1)
        .setKind(kind)
        .build();
  }

  private ClaimReceiver receiver(FakePeerService leader) {
    return receiver(client(leader));
  }

  private ClaimReceiver receiver(LeaderClient client) {
    Shard shard =
        new Shard(
            0,
            "n1",
            TestShardSettings.of(
                Duration.ofHours(1),
                Duration.ofHours(1),
                Duration.ofDays(7),
                1 << 20,
                Optional::empty),
            InstantSource.system(),
            new ControlStateMachine(),
            new TrafficHistory(),
            new PeriodicTasks());
    shard.bind(client.group());
    return new ClaimReceiver(1, client, shard, claims -> {}, timer);
  }

  private static ClaimDeliveries claim(int number, long index) {
    return ClaimDeliveries.newBuilder()
        .setNode(1)
        .setEpoch(EPOCH)
        .addDeliveries(
            DeliveryRef.newBuilder()
                .setId(new MessageId(number, 0).toByteString())
                .setSeq(1)
                .setClaim(index))
        .build();
  }

  @Test
  void i14_a_pause_returns_unread_claims_and_asks_for_no_more() {
    FakePeerService leader = new FakePeerService(record -> DONE, (peer, credit) -> {});
    try (ClaimReceiver receiver =
        receiver(client(leader, new FakeGroup(_ -> new CompletableFuture<>())))) {
      receiver.setDemand("default", 10);
      receiver.onLease(new NodeLease.Lease(1, EPOCH));
      leader.receivers.getFirst().claims(claim(1, 3), 3);
      TestTimeout.await("read of the claim", () -> receiver.reading().isPresent());

      receiver.setPaused(true);

      TestTimeout.await("another subscription", () -> leader.attached.size() == 2);
      assertThat(leader.attached.getLast().getHoldingList()).isEmpty();
      assertThat(leader.attached.getLast().getWantedMap()).isEmpty();
    }
  }

  @Test
  void a_record_without_an_answer_fails_after_its_timeout() throws Exception {
    LeaderClient client =
        client(new FakePeerService(record -> new CompletableFuture<>(), (peer, credit) -> {}));
    CompletableFuture<ApplyResult> result =
        client.submit(Record.getDefaultInstance(), Duration.ofMillis(300));
    CompletableFuture<ApplyResult> patient =
        client.submit(Record.getDefaultInstance(), Duration.ofHours(1));
    assertThat(result).as("on its way, and no answer comes").isNotDone();
    TestTimeout.await(
        "timeout",
        () -> {
          client.expire();
          return result.isDone();
        });
    try {
      result.get(60, TimeUnit.SECONDS);
      throw new AssertionError("answered");
    } catch (ExecutionException e) {
      assertThat(e.getCause())
          .isInstanceOfSatisfying(
              QueueException.class,
              refused -> assertThat(refused.reason()).isEqualTo(Reason.NO_MAJORITY));
    }
    assertThat(patient).isNotDone();
    assertThat(client.waiting()).isEqualTo(1);
    client.close();
    assertThat(client.waiting()).isZero();
  }

  @Test
  void i1_after_a_lost_answer_a_full_disk_of_the_next_leader_is_not_reported_as_a_rejection() {
    ConcurrentLinkedQueue<CompletableFuture<ApplyResult>> results = new ConcurrentLinkedQueue<>();
    results.add(CompletableFuture.failedFuture(new IllegalStateException("the link broke")));
    LeaderClient client =
        client(
            new FakePeerService(
                record -> {
                  CompletableFuture<ApplyResult> first = results.poll();
                  return first == null ? full() : first;
                },
                (peer, credit) -> {}));
    assertThat(refusal(client.submit(Record.getDefaultInstance(), Duration.ofHours(1))))
        .satisfies(refused -> assertThat(refused.reason()).isEqualTo(Reason.NO_MAJORITY))
        .satisfies(refused -> assertThat(refused.mayBeStored()).isTrue());
    // For another record there was no earlier attempt.
    assertThat(refusal(client.submit(Record.getDefaultInstance(), Duration.ofHours(1))))
        .satisfies(refused -> assertThat(refused.reason()).isEqualTo(Reason.DISK_FULL));
    client.close();
  }

  @Test
  void i1_a_rejection_is_not_final_while_another_leader_has_not_answered() throws Exception {
    CompletableFuture<ApplyResult> slow = new CompletableFuture<>();
    ConcurrentLinkedQueue<CompletableFuture<ApplyResult>> results =
        new ConcurrentLinkedQueue<>(List.of(slow));
    AtomicInteger refusals = new AtomicInteger();
    LeaderClient client =
        client(
            new FakePeerService(
                record -> {
                  CompletableFuture<ApplyResult> first = results.poll();
                  if (first == null) {
                    refusals.incrementAndGet();
                    return full();
                  }
                  return first;
                },
                (peer, credit) -> {}));
    CompletableFuture<ApplyResult> result =
        client.submit(Record.getDefaultInstance(), Duration.ofHours(1));
    client.following(Optional.of(FakeGroup.LEADER));
    TestTimeout.await("refusals", () -> refusals.get() > 1);
    assertThat(result).isNotDone();
    slow.complete(new ApplyResult.Accepted(9, 0));
    assertThat(result.get(60, TimeUnit.SECONDS)).isEqualTo(new ApplyResult.Accepted(9, 0));
    client.close();
  }

  private static CompletableFuture<ApplyResult> full() {
    return CompletableFuture.failedFuture(new DiskFullException("no room"));
  }

  private static QueueException refusal(CompletableFuture<ApplyResult> result) {
    try {
      throw new AssertionError("answered: " + result.get(60, TimeUnit.SECONDS));
    } catch (ExecutionException e) {
      if (e.getCause() instanceof QueueException refused) {
        return refused;
      }
      throw new AssertionError(e);
    } catch (InterruptedException | TimeoutException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void leader_changes_do_not_multiply_retries() {
    CompletableFuture<ApplyResult> first = new CompletableFuture<>();
    FakePeerService leader = new FakePeerService(record -> first, (peer, credit) -> {});
    LeaderClient client = client(leader);
    var _ = client.submit(Record.getDefaultInstance(), Duration.ofHours(1));
    for (int i = 0; i < 20; i++) {
      client.following(Optional.of(FakeGroup.LEADER));
    }
    first.completeExceptionally(new io.mailraft.replication.raft.BusyException("full"));
    assertThat(timer.getQueue()).hasSizeLessThanOrEqualTo(1);
    client.close();
  }

  @Test
  void i2_an_invalid_outcome_does_not_block_others() throws Exception {
    FakePeerService leader =
        new FakePeerService(
            record ->
                record.getOutcomes().getOutcomesList().stream()
                        .anyMatch(outcome -> outcome.getKind() == OutcomeKind.BOUNCED)
                    ? CompletableFuture.failedFuture(new IllegalArgumentException("never"))
                    : DONE,
            (peer, credit) -> {});
    List<Outcome> confirmed = new CopyOnWriteArrayList<>();
    try (OutcomeJournal journal = new OutcomeJournal(directory.resolve("outcomes"));
        OutcomeReporter reporter =
            new OutcomeReporter(
                "reporter", client(leader), journal, (outcome, epoch) -> confirmed.add(outcome))) {
      reporter.report(1, EPOCH, outcome(1, OutcomeKind.DELIVERED));
      reporter.report(1, EPOCH, outcome(2, OutcomeKind.BOUNCED));
      reporter.report(1, EPOCH, outcome(3, OutcomeKind.DELIVERED));
      reporter.start();
      TestTimeout.await("confirmations", () -> confirmed.size() == 3);
      TestTimeout.await("an empty journal", () -> journal.open().isEmpty());
    }
  }

  @Test
  void outcomes_are_reported_after_an_exception() throws Exception {
    List<Outcome> confirmed = new CopyOnWriteArrayList<>();
    AtomicBoolean broken = new AtomicBoolean(true);
    try (OutcomeJournal journal = new OutcomeJournal(directory.resolve("outcomes"));
        OutcomeReporter reporter =
            new OutcomeReporter(
                "reporter",
                client(new FakePeerService(record -> DONE, (peer, credit) -> {})),
                journal,
                (outcome, epoch) -> {
                  if (broken.getAndSet(false)) {
                    throw new IllegalStateException("nobody to confirm it to");
                  }
                  confirmed.add(outcome);
                })) {
      reporter.start();
      reporter.report(1, EPOCH, outcome(1, OutcomeKind.DELIVERED));
      TestTimeout.await("the exception", () -> !broken.get());
      reporter.report(1, EPOCH, outcome(2, OutcomeKind.DELIVERED));
      TestTimeout.await("confirmations", () -> confirmed.size() == 2);
      TestTimeout.await("an empty journal", () -> journal.open().isEmpty());
    }
  }

  @Test
  void claims_can_arrive_during_an_update_of_the_subscription() {
    List<Boolean> handedIn = new CopyOnWriteArrayList<>();
    // Simulates the lock of the leader: it is held while claims are sent, and taken by updates of a
    // subscription.
    FakePeerService leader =
        new FakePeerService(
            record -> DONE,
            (peer, credit) -> {
              PeerService.ClaimListener listener = peer.receivers.getLast();
              Thread handing = Thread.ofVirtual().start(() -> listener.claims(claim(1, 3), 3));
              try {
                handedIn.add(handing.join(Duration.ofSeconds(60)));
              } catch (InterruptedException e) {
                throw new AssertionError(e);
              }
            });
    try (ClaimReceiver receiver = receiver(leader)) {
      receiver.onLease(new NodeLease.Lease(1, EPOCH));
      receiver.setDemand("default", 5);
      TestTimeout.await("a credit", () -> handedIn.equals(List.of(true)));
    }
  }

  @Test
  void i6_the_confirmation_of_an_earlier_claim_does_not_make_the_node_forget_a_later_one() {
    FakePeerService leader = new FakePeerService(record -> DONE, (peer, credit) -> {});
    try (ClaimReceiver receiver = receiver(leader)) {
      receiver.onLease(new NodeLease.Lease(1, EPOCH));
      receiver.hold(claim(1, 3));
      Outcome returned = receiver.withClaim(outcome(1, OutcomeKind.RETURNED), EPOCH);
      assertThat(returned.getClaim()).isEqualTo(3);
      receiver.hold(claim(1, 8));
      receiver.onConfirmed(returned, EPOCH);
      assertThat(receiver.held()).isEqualTo(1);
      receiver.onConfirmed(receiver.withClaim(outcome(1, OutcomeKind.DELIVERED), EPOCH), EPOCH);
      assertThat(receiver.held()).isZero();
    }
  }

  @Test
  void i13_a_node_with_many_claims_for_long_domains_can_subscribe() {
    int claims = 100_000;
    String domain = ("d".repeat(60) + ".").repeat(4) + "example";
    FakePeerService leader = new FakePeerService(record -> DONE, (peer, credit) -> {});
    try (ClaimReceiver receiver = receiver(leader)) {
      for (int number = 1; number <= claims; number++) {
        ClaimDeliveries.Builder one = claim(number, number).toBuilder();
        one.getDeliveriesBuilder(0).setZone("default").setDomain(domain);
        receiver.hold(one.build());
      }
      receiver.onLease(new NodeLease.Lease(1, EPOCH));
      assertThat(leader.attached.getLast().getHoldingCount()).isEqualTo(claims);
      // The limits of domains need room in the same frame.
      assertThat(leader.attached.getLast().getSerializedSize())
          .isLessThan(RatisProperties.APPEND_BYTES_MAX / 2);
    }
  }

  @Test
  void i2_unreadable_claims_are_returned() {
    FakePeerService leader = new FakePeerService(record -> DONE, (peer, credit) -> {});
    try (ClaimReceiver receiver = receiver(leader)) {
      receiver.onLease(new NodeLease.Lease(1, EPOCH));
      assertThat(leader.attached).hasSize(1);
      // The fake group has no database, so reading the rows throws.
      leader.receivers.getFirst().claims(claim(1, 3), 3);
      TestTimeout.await("another subscription", () -> leader.attached.size() == 2);
      assertThat(leader.attached.getLast().getHoldingList()).isEmpty();
    }
  }

  @Test
  void i2_claims_are_returned_if_a_recovery_closes_the_replica_before_it_applies_them() {
    FakePeerService leader = new FakePeerService(record -> DONE, (peer, credit) -> {});
    CompletableFuture<AppliedPosition> applied = new CompletableFuture<>();
    try (ClaimReceiver receiver = receiver(client(leader, new FakeGroup(index -> applied)))) {
      receiver.onLease(new NodeLease.Lease(1, EPOCH));
      leader.receivers.getFirst().claims(claim(1, 3), 3);
      applied.completeExceptionally(new NotLeaderException("shard-0", Optional.empty()));
      TestTimeout.await("another subscription", () -> leader.attached.size() == 2);
      assertThat(leader.attached.getLast().getHoldingList()).isEmpty();
    }
  }
}
