package io.mailraft.replication.raft.host;

import static io.mailraft.replication.raft.TestCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.RatisHooks;
import io.mailraft.replication.raft.TestCluster;
import io.mailraft.replication.raft.group.GroupReplica;
import io.mailraft.replication.raft.host.RaftMessage.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Scenarios in which the leader changes while a thread of node 1 is held, at each method of Ratis
 * in turn (I1, I8). They need the classes of a {@link RatisBuild}, so {@link HeldThreadsTest} runs
 * them in another process.
 */
@InTier(Tier.ENUMERATION)
class HeldThreadTrials {
  private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(600);

  /** Longest wait for a step that the held thread can prevent, because it has a lock. */
  private static final Duration STEP = ELECTION_TIMEOUT.multipliedBy(4);

  @TempDir Path directory;

  private Duration electionTimeout = ELECTION_TIMEOUT;

  /** Node 1 stands for election. Another node wins the next term, and node 1 stands again. */
  @Test
  void candidate() throws Exception {
    enumerate(
        "candidate",
        2,
        (cluster, hold) -> {
          String held = cluster.node(1);
          hold.during(() -> requestElection(cluster, 2, 1), () -> cluster.leads(held));
          cluster.filter(message ->
              !message.involves(held) || (message.to().equals(held) && message.kind().isVote()));
          commitWithoutFirstNode(cluster);
          GroupReplica replica = (GroupReplica) cluster.group(held).orElseThrow();
          waitFor(STEP, () -> replica.division().orElseThrow().getInfo().isCandidate());
        });
  }

  /** Node 1 votes for node 3, and node 2 wants a later term. */
  @Test
  void voter() throws Exception {
    enumerate(
        "voter",
        2,
        (cluster, hold) -> {
          hold.onlyIn(Kind.VOTE);
          cluster.filter(message ->
              message.involves(cluster.node(1)) || message.kind() == Kind.ELECTION_REQUEST);
          hold.during(() -> requestElection(cluster, 2, 3), () -> cluster.leads(cluster.node(3)));
          cluster.filter(_ -> true);
          commitWithoutFirstNode(cluster);
        });
  }

  /** Node 1 appends an entry of node 2. Node 3 lacks the entry, and asks node 1 for its vote. */
  @Test
  void follower() throws Exception {
    // Node 2 must still lead when the late acknowledgement arrives, also on a busy machine.
    electionTimeout = STEP;
    enumerate(
        "follower",
        2,
        (cluster, hold) -> {
          String third = cluster.node(3);
          Predicate<RaftMessage> electsThird =
              message ->
                  message.kind() == Kind.ELECTION_REQUEST
                      || (message.kind().isVote() && message.involves(cluster.node(1)));
          hold.onlyIn(Kind.ENTRY);
          // The entries of the new leader wait, and then replace the one of node 2 if they can.
          cluster.filter(
              electsThird.or(message ->
                  (message.from().equals(third) && !message.kind().isVote())
                      ? hold.healed.join()
                      : message.kind() == Kind.ENTRY && !message.involves(third)));
          hold.duringCommit(cluster, 2);
          requestElection(cluster, 2, 3);
          waitFor(
              STEP,
              () ->
                  cluster.group(third).flatMap(RaftGroupHandle::leader).equals(Optional.of(third)));
        });
  }

  /** Node 1 leads and commits an entry, and node 2 takes over. */
  @Test
  void leader() throws Exception {
    enumerate(
        "leader",
        1,
        (cluster, hold) -> {
          hold.duringCommit(cluster, 1);
          requestElection(cluster, 1, 2);
          commitWithoutFirstNode(cluster);
        });
  }

  private static void requestElection(ScheduledCluster cluster, int leader, int next) {
    Thread.startVirtualThread(() ->
        cluster
            .host(cluster.node(leader))
            .orElseThrow()
            .requestElection(GROUP, cluster.node(next)));
  }

  private static void commitWithoutFirstNode(ScheduledCluster cluster) {
    waitFor(
        STEP.multipliedBy(2),
        () ->
            Stream.of(2, 3)
                .anyMatch(number ->
                    cluster
                        .propose(cluster.node(number))
                        .copy()
                        .completeOnTimeout(false, 1, TimeUnit.SECONDS)
                        .join()));
  }

  private static void waitFor(Duration limit, BooleanSupplier condition) {
    long end = System.nanoTime() + limit.toNanos();
    TestCluster.await(
        "end of a step", () -> System.nanoTime() - end >= 0 || condition.getAsBoolean());
  }

  private void enumerate(String name, int leader, BiConsumer<ScheduledCluster, Hold> scenario)
      throws IOException {
    Map<String, Callable<Boolean>> trials = new HashMap<>();
    for (String point : play(leader, scenario, "")) {
      trials.put(point, () -> play(leader, scenario, point).contains(point));
    }
    Trials.run(name, trials);
  }

  /** Returns the points that node 1 has reached. */
  private Set<String> play(int leader, BiConsumer<ScheduledCluster, Hold> scenario, String point)
      throws IOException {
    try (ScheduledCluster cluster = new ScheduledCluster(directory, 3, electionTimeout)) {
      cluster.found();
      cluster.makeLeader(cluster.node(leader));
      cluster.verify();
      Hold hold = new Hold(cluster.node(1), point);
      try {
        scenario.accept(cluster, hold);
        hold.released.complete(true);
        // The thread continues with its old view.
        waitFor(ELECTION_TIMEOUT, () -> false);
      } finally {
        cluster.filter(_ -> true);
        hold.released.complete(true);
        hold.healed.complete(true);
      }
      cluster.verify();
      cluster.makeLeader(cluster.node(1));
      assertThat(cluster.propose(cluster.node(1))).succeedsWithin(TestTimeout.MAX);
      cluster.verify();
      return hold.reached;
    }
  }

  /** Hold of the first thread of a node that reaches a point. */
  private static final class Hold {
    private final String node;
    private final String point;
    private final Set<String> reached = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();
    private final CompletableFuture<Boolean> healed = new CompletableFuture<>();
    private Optional<Kind> request = Optional.empty();

    Hold(String node, String point) {
      this.node = node;
      this.point = point;
    }

    /** Restricts the hold to threads that handle such a request. */
    void onlyIn(Kind kind) {
      request = Optional.of(kind);
    }

    /** Starts an action. Returns when a thread is held, or the action is done. */
    void during(Runnable action, BooleanSupplier isDone) {
      try (RatisHooks _ = new RatisHooks(RatisBuild.METHOD_ENTRY, this::onMethod)) {
        action.run();
        waitFor(STEP, () -> reached.contains(point) || (point.isEmpty() && isDone.getAsBoolean()));
      }
    }

    void duringCommit(ScheduledCluster cluster, int leader) {
      CompletableFuture<Boolean> result = new CompletableFuture<>();
      during(
          () -> {
            var _ = cluster.propose(cluster.node(leader)).thenApply(result::complete);
          },
          result::isDone);
    }

    private void onMethod(Object method) {
      if (isOwnThread() && reached.add(method.toString()) && method.equals(point)) {
        var _ = released.join();
      }
    }

    private boolean isOwnThread() {
      if (!MessageFilter.HANDLED.isBound()) {
        return request.isEmpty() && Thread.currentThread().getName().startsWith(node);
      }
      RaftMessage handled = MessageFilter.HANDLED.get();
      return handled.to().equals(node) && handled.kind() == request.orElse(Kind.ELECTION_REQUEST);
    }
  }
}
