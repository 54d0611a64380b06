package io.mailraft.queue.replica;

import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.health.HealthReports;
import io.mailraft.queue.health.NodeFaults;
import io.mailraft.queue.health.TransferredWork;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.host.RaftHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Task that transfers the groups that this node leads to other nodes: all of them if another node
 * has a better {@link Rank}, and one shard at a time if this node leads more shards than another.
 *
 * <p>The control group is not balanced. Its leader has little work, and each transfer interrupts
 * the group for some milliseconds.
 */
final class LeadershipPlacement {
  static final Duration INTERVAL = Duration.ofSeconds(1);

  /** The leader of a group rejects entries meanwhile, so submissions wait. */
  private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(1);

  /** Time without an attempt after one that failed. */
  private static final Duration PAUSE = Duration.ofSeconds(10);

  /** The same if other nodes cannot work while this node leads. */
  private static final Duration URGENT_PAUSE = Duration.ofSeconds(2);

  /**
   * Time without any change of a leader or a rank before shards are balanced, so that failures
   * settle first.
   */
  private static final Duration SETTLED = Duration.ofSeconds(30);

  /** Number of reviews after which an unfit leader stops relying on an orderly transfer. */
  private static final int ORDERLY_REVIEWS = 3;

  private final String self;
  private final RaftHost host;
  private final List<RaftGroupHandle> groups;
  private final ControlStateMachine control;
  private final NodeFaults faults;
  private final HealthReports reports;
  private final Replicas replicas;
  private final AtomicBoolean transferring = new AtomicBoolean();
  private volatile long pausedUntilNanos = System.nanoTime();

  // Used only by the thread that calls review.
  private List<Optional<String>> lastLeaders = List.of();
  private Map<String, Rank> lastRanks = Map.of();
  private List<Long> lastCommitted = List.of();
  private long unchangedSinceNanos;

  /** For each group, the reviews in succession at which this node was unfit and still led it. */
  private Map<Integer, Integer> unfitReviews = Map.of();

  /**
   * @param groups the control group, then the shards; can grow
   * @param replicas returns whether a node has a replica
   */
  LeadershipPlacement(
      String self,
      RaftHost host,
      List<RaftGroupHandle> groups,
      ControlStateMachine control,
      NodeFaults faults,
      HealthReports reports,
      Replicas replicas) {
    this.self = self;
    this.host = host;
    this.groups = groups;
    this.control = control;
    this.faults = faults;
    this.reports = reports;
    this.replicas = replicas;
  }

  /**
   * Suitability of a node as a leader, the best first. A group leaves a node only for a better
   * rank, so it stays where it is if all nodes have the same fault.
   */
  enum Rank {
    HEALTHY,
    SICK,
    DRAINING,
    PARTLY_CONNECTED,
    UNFIT;

    static Rank of(TransferredWork work, boolean drains) {
      return switch (work) {
        case NOTHING -> drains ? DRAINING : HEALTHY;
        case LEADERSHIP -> drains ? DRAINING : SICK;
        case ALL_LEADERSHIP -> PARTLY_CONNECTED;
        case ALL_WORK -> UNFIT;
      };
    }
  }

  /** Nodes with a replica of each group. */
  @FunctionalInterface
  interface Replicas {
    /**
     * Returns whether a node has a replica of a group.
     *
     * @param group number of the group, 0 for the control group
     */
    boolean exists(String node, int group);
  }

  /**
   * Transfer of a group.
   *
   * @param group number of the group, 0 for the control group
   * @param candidates nodes that can lead the group, the best one first
   */
  record Transfer(int group, List<String> candidates) {}

  /** Called once per {@link #INTERVAL}. Does not block. */
  void review() {
    ClusterState state = control.current();
    Rank own = Rank.of(faults.transferredWork(), state.drains().containsKey(self));
    // An unfit leader of the control group can be the reason why no node has a lease.
    Map<String, Rank> ranks = ranksOfOthers(state, own != Rank.UNFIT);
    List<Optional<String>> leaders = groups.stream().map(RaftGroupHandle::leader).toList();
    List<Long> committedBefore = lastCommitted;
    lastCommitted = groups.stream().map(RaftGroupHandle::committedIndex).toList();
    long now = System.nanoTime();
    if (!leaders.equals(lastLeaders) || !ranks.equals(lastRanks)) {
      lastLeaders = leaders;
      lastRanks = ranks;
      unchangedSinceNanos = now;
    }
    List<Transfer> transfers;
    if (own != Rank.HEALTHY) {
      transfers = leaving(self, own, leaders, ranks, replicas);
    } else if (now - unchangedSinceNanos > SETTLED.toNanos()) {
      List<String> others = upTo(Rank.HEALTHY, ranks).stream().filter(this::isGoodLeader).toList();
      transfers = balancing(self, leaders, others, replicas).stream().toList();
    } else {
      transfers = List.of();
    }
    requestElections(own == Rank.UNFIT ? transfers : List.of());
    if (!transfers.isEmpty()
        && now - pausedUntilNanos >= 0
        && transferring.compareAndSet(false, true)) {
      Duration pause = own == Rank.PARTLY_CONNECTED ? URGENT_PAUSE : PAUSE;
      startThread(() -> transfer(transfers, committedBefore, pause));
    }
  }

  /** Returns whether a node is healthy, and no group has recently stalled under it. Thread-safe. */
  boolean isGoodLeader(String node) {
    return reports
        .of(node)
        .filter(report ->
            !report.getHasStalledAsLeader()
                && TransferredWork.of(report) == TransferredWork.NOTHING)
        .isPresent();
  }

  /** Starts a platform thread, because virtual threads do not run on a stalled node. */
  private static void startThread(Runnable task) {
    Thread.ofPlatform().daemon().name("leadership").start(task);
  }

  /** Returns the ranks of the other nodes that answer, sorted by name. */
  private Map<String, Rank> ranksOfOthers(ClusterState state, boolean needLease) {
    Map<String, Rank> ranks = new TreeMap<>();
    for (NodeRecord node : state.nodes().values()) {
      if (!node.name().equals(self) && (node.live() || !needLease)) {
        boolean drains = state.drains().containsKey(node.name());
        reports
            .of(node.name())
            .ifPresent(
                report -> ranks.put(node.name(), Rank.of(TransferredWork.of(report), drains)));
      }
    }
    return ranks;
  }

  private static List<String> upTo(Rank worst, Map<String, Rank> ranks) {
    return ranks.keySet().stream()
        .filter(node -> ranks.getOrDefault(node, Rank.UNFIT).compareTo(worst) <= 0)
        .sorted()
        .toList();
  }

  /** Returns the transfers of this node's groups, each to the best rank that is above its own. */
  static List<Transfer> leaving(
      String self,
      Rank own,
      List<Optional<String>> leaders,
      Map<String, Rank> ranks,
      Replicas replicas) {
    Map<Integer, Transfer> transfers = new TreeMap<>();
    for (Rank rank : Rank.values()) {
      if (rank.compareTo(own) < 0) {
        all(self, leaders, upTo(rank, ranks), replicas)
            .forEach(transfer -> transfers.putIfAbsent(transfer.group(), transfer));
      }
    }
    return List.copyOf(transfers.values());
  }

  /**
   * Makes other nodes start elections in the groups that this unfit node has failed to transfer.
   * Ratis transfers no group before the leader has written the first entry of its term, or during a
   * change of the members. It also needs a lock that a write to a hung disk can hold.
   */
  private void requestElections(List<Transfer> open) {
    Map<Integer, Integer> counts = new HashMap<>();
    for (Transfer transfer : open) {
      int reviews = unfitReviews.getOrDefault(transfer.group(), 0) + 1;
      counts.put(transfer.group(), reviews);
      if (reviews % ORDERLY_REVIEWS == 0) {
        List<String> candidates = transfer.candidates();
        String node = candidates.get((reviews / ORDERLY_REVIEWS - 1) % candidates.size());
        startThread(() -> host.requestElection(groups.get(transfer.group()).name(), node));
      }
    }
    unfitReviews = counts;
  }

  /** Returns the transfers after which this node leads no group that another node can lead. */
  static List<Transfer> all(
      String self, List<Optional<String>> leaders, List<String> others, Replicas replicas) {
    List<Optional<String>> planned = new ArrayList<>(leaders);
    List<Transfer> transfers = new ArrayList<>();
    for (int group = 0; group < leaders.size(); group++) {
      List<String> candidates = byShards(planned, others, group, replicas);
      if (leaders.get(group).equals(Optional.of(self)) && !candidates.isEmpty()) {
        transfers.add(new Transfer(group, candidates));
        planned.set(group, Optional.of(candidates.getFirst()));
      }
    }
    return transfers;
  }

  /**
   * Returns the transfer of one shard to the node with the fewest, if this node leads at least two
   * more.
   */
  static Optional<Transfer> balancing(
      String self, List<Optional<String>> leaders, List<String> others, Replicas replicas) {
    if (leaders.stream().anyMatch(Optional::isEmpty)) {
      return Optional.empty();
    }
    Optional<Transfer> best = Optional.empty();
    long fewest = shards(leaders, self) - 1;
    for (int group = leaders.size() - 1; group > 0; group--) {
      List<String> candidates = byShards(leaders, others, group, replicas);
      if (leaders.get(group).equals(Optional.of(self))
          && !candidates.isEmpty()
          && shards(leaders, candidates.getFirst()) < fewest) {
        fewest = shards(leaders, candidates.getFirst());
        best = Optional.of(new Transfer(group, candidates.subList(0, 1)));
      }
    }
    return best;
  }

  /** Returns the nodes with a replica of a group. The one that leads the fewest shards is first. */
  private static List<String> byShards(
      List<Optional<String>> leaders, List<String> nodes, int group, Replicas replicas) {
    return nodes.stream()
        .filter(node -> replicas.exists(node, group))
        .sorted(Comparator.comparingLong(node -> shards(leaders, node)))
        .toList();
  }

  private static long shards(List<Optional<String>> leaders, String node) {
    return leaders.stream().skip(1).filter(Optional.of(node)::equals).count();
  }

  /**
   * @param committed index of each group that a new leader must have committed
   * @param pause time without another attempt if a transfer fails
   */
  private void transfer(List<Transfer> transfers, List<Long> committed, Duration pause) {
    try {
      for (Transfer transfer : transfers) {
        String group = groups.get(transfer.group()).name();
        long index = transfer.group() < committed.size() ? committed.get(transfer.group()) : -1;
        Optional<String> next = host.upToDate(group, transfer.candidates(), index);
        if (next.isPresent() && !host.transferLeadership(group, next.get(), TRANSFER_TIMEOUT)) {
          pausedUntilNanos = System.nanoTime() + pause.toNanos();
          return;
        }
      }
    } finally {
      transferring.set(false);
    }
  }
}
