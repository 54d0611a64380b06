package io.mailraft.queue.health;

import static io.mailraft.replication.TestTimeout.await;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.mailraft.api.log.Envelope;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.model.ClaimedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.MessageOperations;
import io.mailraft.queue.submit.Upload;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Running nodes whose wall clocks are wrong. */
@InTier(Tier.ZONES)
class WrongClockTest {
  private static final Duration ERROR = Duration.ofHours(2);
  private static final long MINUTE = Duration.ofMinutes(1).toMillis();

  @TempDir private Path directory;

  @Test
  void i14_a_wrong_clock_on_one_node_does_not_change_the_time_of_the_cluster() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1)) {
      cluster.setClockError("n1", ERROR);
      cluster.startAll();
      assertRightTime(cluster, "n1");
      awaitFaultUntilCorrected(cluster, "n1");

      for (Duration error : List.of(ERROR, ERROR.negated())) {
        String leader = cluster.leader("shard-0");
        cluster.setClockError(leader, error);
        assertRightTime(cluster, leader);
        awaitFaultUntilCorrected(cluster, leader);
      }
    }
  }

  private static void awaitFaultUntilCorrected(QueueCluster cluster, String node) {
    HealthReports reports = cluster.queue("n2").health().reports();
    await("fault of " + node, () -> reports.has(node, FaultCause.WRONG_CLOCK));
    assertThat(cluster.running())
        .filteredOn(each -> reports.has(each, FaultCause.WRONG_CLOCK))
        .containsExactly(node);
    assertThat(cluster.queue("n2").health().logTimeAhead()).isEmpty();
    cluster.setClockError(node, Duration.ZERO);
    await("end of the fault", () -> !reports.has(node, FaultCause.WRONG_CLOCK));
  }

  @Test
  void i14_requested_times_are_kept_after_all_clocks_were_ahead() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1)) {
      cluster.startAll();
      skip(cluster, ERROR);
      Queue queue = cluster.queue("n1");
      assertRightTime(cluster, "n1");
      skip(cluster, ERROR.negated());
      Duration ahead = queue.health().logTimeAhead().orElseThrow();
      assertThat(ahead).isCloseTo(ERROR, Duration.ofMinutes(10));

      long now = cluster.now().toEpochMilli();
      MessageId later =
          submit(queue, QueueCluster.envelope().toBuilder().setSendAtMillis(now + 60 * MINUTE));
      MessageId soon =
          submit(
              queue,
              QueueCluster.envelope().toBuilder()
                  .setSendAtMillis(now + 4_000)
                  .setDeliverByMillis(now + 10 * MINUTE));
      ClaimedDelivery claim = awaitClaim(cluster, soon);
      assertThat(cluster.now().toEpochMilli()).isGreaterThan(now + 3_500);
      assertThat(claim.message().getEnvelope().getDeliverByMillis())
          .isGreaterThan(claim.message().getStampMillis() + 5 * MINUTE);
      assertThat(claim(cluster, later)).isEmpty();

      List<MessageOperations.Changed> results = new ArrayList<>();
      queue.operations().reschedule(later, 1, cluster.now().plusSeconds(2), "test", results::add);
      assertThat(results)
          .extracting(MessageOperations.Changed::result)
          .containsExactly(MessageOperations.Result.DONE);
      awaitClaim(cluster, later);
      await(
          "smaller offset",
          () -> queue.health().logTimeAhead().orElseThrow().compareTo(ahead.minusSeconds(1)) < 0);
    }
  }

  /** Moves all clocks, and waits until all nodes follow. */
  private static void skip(QueueCluster cluster, Duration time) {
    cluster.skip(time);
    for (String node : cluster.running()) {
      await(
          "new time on " + node,
          () ->
              Math.abs(cluster.queue(node).clusterClock().millis() - cluster.now().toEpochMilli())
                  < MINUTE);
    }
  }

  /** Asserts the time of a message that a node accepts. */
  private static void assertRightTime(QueueCluster cluster, String node) throws QueueException {
    MessageId id = submit(cluster.queue(node), QueueCluster.envelope().toBuilder());
    long now = cluster.now().toEpochMilli();
    assertThat(awaitClaim(cluster, id).message().getStampMillis())
        .isCloseTo(now, within(10 * MINUTE));
    assertThat(id.millis()).isCloseTo(now, within(10 * MINUTE));
  }

  private static MessageId submit(Queue queue, Envelope.Builder envelope) throws QueueException {
    try (Upload upload = queue.begin()) {
      upload.write(ByteBuffer.wrap(QueueCluster.body(100)));
      upload.commit(envelope.build(), QueueCluster.recipients(1));
      return upload.id();
    }
  }

  private static ClaimedDelivery awaitClaim(QueueCluster cluster, MessageId id) {
    AtomicReference<Optional<ClaimedDelivery>> found = new AtomicReference<>(Optional.empty());
    await("claim of " + id, () -> found.updateAndGet(_ -> claim(cluster, id)).isPresent());
    return requireNonNull(found.get()).orElseThrow();
  }

  private static Optional<ClaimedDelivery> claim(QueueCluster cluster, MessageId id) {
    return cluster.running().stream()
        .flatMap(node -> cluster.sink(node).held().stream())
        .filter(claim -> claim.id().equals(id))
        .findFirst();
  }
}
