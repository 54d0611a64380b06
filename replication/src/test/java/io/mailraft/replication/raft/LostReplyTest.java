package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.group.GroupReplica;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/** Ratis 3.3.1 never replies to a request if the leader steps down just after it was applied. */
@InTier(Tier.CLUSTER)
@Isolated // The filter sees all nodes of this process.
class LostReplyTest {
  /**
   * Pause of a leader that has applied an entry, and has removed the request from the pending ones.
   * Ratis has no hook at this place, but a log statement.
   */
  private static final class PauseBeforeReply extends TurboFilter implements AutoCloseable {
    private final LoggerContext logging = (LoggerContext) LoggerFactory.getILoggerFactory();
    private final CompletableFuture<String> node = new CompletableFuture<>();
    private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();

    PauseBeforeReply() {
      logging.addTurboFilter(this);
    }

    @Override
    public FilterReply decide(
        Marker marker,
        Logger logger,
        Level level,
        String format,
        Object[] values,
        Throwable error) {
      if (format != null && format.contains("PendingRequests.remove") && values[2] != null) {
        String replica = values[0].toString();
        if (node.complete(replica.substring(0, replica.indexOf('@')))) {
          var _ = resumed.join();
        }
      }
      return FilterReply.NEUTRAL;
    }

    @Override
    public void close() {
      logging.getTurboFilterList().remove(this);
      resumed.complete(true);
    }
  }

  @Test
  void i14_a_former_leader_with_a_lost_reply_commits_when_it_leads_again(@TempDir Path directory)
      throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3).startAll()) {
      String former;
      try (PauseBeforeReply pause = new PauseBeforeReply()) {
        cluster.propose(TestCluster.token(1));
        TestCluster.await("pause before the reply", pause.node::isDone);
        former = pause.node.join();
        makeLeader(cluster, former.equals("n1") ? "n2" : "n1");
      }
      TestCluster.await("reply", () -> !((GroupReplica) cluster.group(former)).hasOpenRecords());
      makeLeader(cluster, former);

      cluster.propose(TestCluster.token(2));

      cluster.settle();
      assertThat(LedgerStateMachine.tokens(cluster.group(former).view())).contains(1L, 2L);
    }
  }

  private static void makeLeader(TestCluster cluster, String node) {
    TestCluster.await(
        "agreement on the leader " + node,
        () -> {
          String leader = cluster.leader();
          if (!leader.equals(node)) {
            var _ =
                cluster
                    .host(leader)
                    .transferLeadership(TestCluster.GROUP, node, Duration.ofSeconds(2));
          }
          return cluster.running().stream()
              .allMatch(each -> cluster.group(each).leader().equals(Optional.of(node)));
        });
  }
}
