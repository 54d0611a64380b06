package io.mailraft.replication.raft.host;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.TestCluster;
import io.mailraft.replication.raft.group.GroupReplica;
import io.mailraft.replication.raft.host.RaftMessage.Moment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each fault at each kind of Raft message, in each procedure that changes a group (I1, I8, I14). A
 * first run without a fault finds the messages of the procedure.
 */
@InTier(Tier.ENUMERATION)
class MessageFaultsTest {
  private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(500);

  private enum Fault {
    KILL_SENDER,
    KILL_RECEIVER,
    HOLD,
    THROW
  }

  private interface Step {
    void run(ScheduledCluster cluster) throws Exception;
  }

  /**
   * @param size number of the first members
   * @param subject node whose messages get the fault
   */
  private record Scenario(String name, int size, int subject, Step before, Step procedure) {}

  private record Point(RaftMessage.Kind kind, Moment moment) {}

  @TempDir Path directory;

  @Test
  void founding() throws Exception {
    enumerate(new Scenario("founding", 3, 1, _ -> {}, ScheduledCluster::found));
  }

  @Test
  void join() throws Exception {
    enumerate(
        new Scenario(
            "join",
            1,
            2,
            ScheduledCluster::found,
            cluster -> {
              cluster.admit(cluster.node(2));
              cluster.changeVoters(1, 2);
            }));
  }

  @Test
  void replace() throws Exception {
    enumerate(
        new Scenario(
            "replace",
            3,
            4,
            MessageFaultsTest::loseThirdNode,
            cluster -> {
              cluster.admit(cluster.node(4));
              cluster.changeVoters(1, 2, 3, 4);
              cluster.changeVoters(1, 2, 4);
            }));
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void remove(int size) throws Exception {
    enumerate(
        new Scenario(
            "remove one of " + size,
            size,
            1,
            MessageFaultsTest::foundWithFirstLeader,
            cluster -> {
              cluster.changeVoters(IntStream.range(1, size).boxed().toArray(Integer[]::new));
              cluster.stop(cluster.node(size));
            }));
  }

  @Test
  void rejoin() throws Exception {
    enumerate(
        new Scenario(
            "rejoin",
            3,
            3,
            MessageFaultsTest::loseThirdNode,
            cluster -> {
              cluster.commit();
              cluster.start(cluster.node(3), true);
            }));
  }

  @Test
  void snapshot() throws Exception {
    enumerate(
        new Scenario(
            "snapshot",
            3,
            3,
            MessageFaultsTest::leaveThirdNodeBehind,
            cluster -> cluster.start(cluster.node(3), false)));
  }

  @Test
  void transfer() throws Exception {
    enumerate(
        new Scenario(
            "transfer",
            3,
            2,
            MessageFaultsTest::foundWithFirstLeader,
            cluster -> cluster.makeLeader(cluster.node(2))));
  }

  private static void foundWithFirstLeader(ScheduledCluster cluster) {
    cluster.found();
    cluster.makeLeader(cluster.node(1));
    cluster.verify();
  }

  private static void loseThirdNode(ScheduledCluster cluster) {
    foundWithFirstLeader(cluster);
    cluster.stop(cluster.node(3));
  }

  /** Makes the leader delete the entries that the third node needs. */
  private static void leaveThirdNodeBehind(ScheduledCluster cluster) {
    loseThirdNode(cluster);
    cluster.commit();
    RaftGroupHandle next = cluster.group(cluster.node(2)).orElseThrow();
    RaftLog log = ((GroupReplica) next).division().orElseThrow().getRaftLog();
    cluster.makeLeader(
        cluster.node(2)); // A new term closes the segment, so that it can be deleted.
    long needed = next.applied().index();
    TestCluster.await(
        "deletion of entries",
        () -> {
          cluster.makeLeader(cluster.node(2));
          var _ =
              next.propose(TestCluster.chunk(1, new byte[ScheduledCluster.SNAPSHOT_LOG_BYTES / 16]))
                  .handle((_, _) -> true)
                  .join();
          return log.getStartIndex() >= needed;
        });
  }

  private void enumerate(Scenario scenario) throws Exception {
    Set<Point> points = ConcurrentHashMap.newKeySet();
    play(scenario, (_, message) -> points.add(new Point(message.kind(), message.moment())));
    Map<String, Callable<Boolean>> trials = new HashMap<>();
    for (Point point : points) {
      for (Fault fault : Fault.values()) {
        // A kill before the request is sent equals one before it is received.
        boolean isRedundant =
            point.moment() == Moment.SEND
                && (fault == Fault.KILL_SENDER || fault == Fault.KILL_RECEIVER);
        if (!isRedundant) {
          trials.put(
              point.kind() + "-" + point.moment() + "-" + fault,
              () -> trial(scenario, point, fault));
        }
      }
    }
    Trials.run(scenario.name(), trials);
  }

  private boolean trial(Scenario scenario, Point point, Fault fault) throws Exception {
    AtomicBoolean isReached = new AtomicBoolean();
    play(
        scenario,
        (cluster, message) -> {
          if (point.equals(new Point(message.kind(), message.moment()))
              && isReached.compareAndSet(false, true)) {
            switch (fault) {
              case KILL_SENDER -> cluster.kill(message.from());
              case KILL_RECEIVER -> cluster.kill(message.to());
              case HOLD -> cluster.outlastElection();
              case THROW -> throw new IllegalStateException("injected fault");
            }
          }
        });
    return isReached.get();
  }

  private void play(Scenario scenario, BiConsumer<ScheduledCluster, RaftMessage> onMessage)
      throws Exception {
    try (ScheduledCluster cluster =
        new ScheduledCluster(directory, scenario.size(), ELECTION_TIMEOUT)) {
      scenario.before().run(cluster);
      AtomicInteger inFault = new AtomicInteger();
      cluster.filter(message -> {
        inFault.incrementAndGet();
        try {
          if (message.involves(cluster.node(scenario.subject()))) {
            onMessage.accept(cluster, message);
          }
          return true;
        } finally {
          inFault.decrementAndGet();
        }
      });
      scenario.procedure().run(cluster);
      cluster.verify();
      cluster.filter(_ -> true);
      TestCluster.await("end of the fault", () -> inFault.get() == 0);
      cluster.verify();
    }
  }
}
