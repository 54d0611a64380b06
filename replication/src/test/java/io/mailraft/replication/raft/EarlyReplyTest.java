package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/** The reply to a snapshot chunk arrives before the thread that sent the chunk continues. */
@InTier(Tier.CLUSTER)
@Isolated("the pause applies to all nodes of this process")
class EarlyReplyTest {
  private static final Duration PAUSE = Duration.ofMillis(200);

  /** Pause of the sender after each chunk. Ratis has no hook there, but a debug message. */
  private static final class PauseAfterChunk extends TurboFilter {
    private final AtomicInteger pauses = new AtomicInteger();

    @Override
    public FilterReply decide(
        Marker marker,
        Logger logger,
        Level level,
        String format,
        Object[] arguments,
        Throwable cause) {
      if (format != null && format.startsWith("{}: send {} with timeout")) {
        pauses.incrementAndGet();
        long end = System.nanoTime() + PAUSE.toNanos();
        while (end - System.nanoTime() > 0) {
          LockSupport.parkNanos(end - System.nanoTime());
        }
      }
      return FilterReply.NEUTRAL;
    }
  }

  @Test
  void a_snapshot_arrives_although_its_sender_pauses_after_each_chunk(@TempDir Path directory)
      throws Exception {
    LoggerContext logging = (LoggerContext) LoggerFactory.getILoggerFactory();
    PauseAfterChunk filter = new PauseAfterChunk();
    try (TestCluster cluster = TestCluster.of(directory, 3, SnapshotsTest.SNAPSHOT_LOG_BYTES)) {
      cluster.electionTimeout(Duration.ofSeconds(1)).startAll();
      String away = SnapshotsTest.leaveFollowerBehind(cluster);
      logging.addTurboFilter(filter);

      cluster.start(away);

      TestCluster.await("installed snapshot", () -> cluster.stateMachine(away).loads() > 1);
      cluster.settle();
      assertThat(filter.pauses).as("pauses").hasValueGreaterThan(1);
      assertThat(LedgerStateMachine.digest(cluster.group(away).view()))
          .isEqualTo(LedgerStateMachine.digest(cluster.group(cluster.leader()).view()));
    } finally {
      logging.getTurboFilterList().remove(filter);
    }
  }
}
