package io.mailraft.queue.replica;

import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.raft.RaftGroupHandle;
import io.mailraft.queue.raft.host.RaftHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Task that transfers the groups that this node leads to other nodes: all of them if this node
 * drains, is stalled or has a slow disk, and one shard at a time if it leads more shards than
 * another node.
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

  /** Time without any leader change before shards are balanced, so that failures settle first. */
  private static final Duration SETTLED = Duration.ofSeconds(30);

  private static final Logger LOG = LoggerFactory.getLogger(LeadershipPlacement.class);

  private final String self;
  private final RaftHost host;
  private final List<RaftGroupHandle> groups;
  private final ControlStateMachine control;
  private final Supplier<List<String>> unreachable;
  private final Replicas replicas;
  private final AtomicBoolean transferring = new AtomicBoolean();
  private final List<LogDelay> delays = new CopyOnWriteArrayList<>();
  private List<Optional<String>> lastLeaders = List.of();
  private long leadersSinceNanos;
  private volatile boolean isStalled;
  private volatile long pausedUntilNanos = System.nanoTime();

  /**
   * @param groups the control group, then the shards; can grow
   * @param unreachable returns the nodes that do not answer
   * @param replicas returns whether a node has a replica
   */
  LeadershipPlacement(
      String self,
      RaftHost host,
      List<RaftGroupHandle> groups,
      ControlStateMachine control,
      Supplier<List<String>> unreachable,
      Replicas replicas) {
    this.self = self;
    this.host = host;
    this.groups = groups;
    this.control = control;
    this.unreachable = unreachable;
    this.replicas = replicas;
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

  void setStalled(boolean stalled) {
    isStalled = stalled;
  }

  /** Called once per {@link #INTERVAL}. Does not block. */
  void review() {
    boolean isSlow = false;
    for (int number = 0; number < groups.size(); number++) {
      if (number == delays.size()) {
        delays.add(new LogDelay());
      }
      RaftGroupHandle group = groups.get(number);
      if (group.isRemote()) {
        continue;
      }
      isSlow |=
          delays
              .get(number)
              .sample(group.leading(), group.committedIndex(), host.durableIndex(group.name()));
    }
    List<Optional<String>> leaders = groups.stream().map(RaftGroupHandle::leader).toList();
    long now = System.nanoTime();
    if (!leaders.equals(lastLeaders)) {
      lastLeaders = leaders;
      leadersSinceNanos = now;
    }
    if (now - pausedUntilNanos < 0) {
      return;
    }
    ClusterState state = control.current();
    boolean leaves = isSlow || isStalled || state.drains().containsKey(self);
    boolean balances = now - leadersSinceNanos > SETTLED.toNanos();
    List<String> others = candidates(state);
    List<Transfer> transfers =
        leaves
            ? all(self, leaders, others, replicas)
            : balances ? balancing(self, leaders, others, replicas).stream().toList() : List.of();
    if (!transfers.isEmpty() && transferring.compareAndSet(false, true)) {
      if (isSlow) {
        LOG.warn(
            "disk of this node slower than those of the other nodes, leadership is transferred");
      }
      // A platform thread, because virtual threads do not run on a stalled node.
      Thread.ofPlatform().daemon().name("leadership").start(() -> transfer(transfers));
    }
  }

  /** Returns the other nodes that can lead a group. */
  private List<String> candidates(ClusterState state) {
    List<String> silent = unreachable.get();
    return state.nodes().values().stream()
        .filter(NodeRecord::live)
        .map(NodeRecord::name)
        .filter(node -> !node.equals(self) && !silent.contains(node))
        .filter(node -> !state.drains().containsKey(node))
        .sorted()
        .toList();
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

  private void transfer(List<Transfer> transfers) {
    try {
      for (Transfer transfer : transfers) {
        String group = groups.get(transfer.group()).name();
        long index = delays.get(transfer.group()).earlierIndex();
        Optional<String> next = host.upToDate(group, transfer.candidates(), index);
        if (next.isPresent() && !host.transferLeadership(group, next.get(), TRANSFER_TIMEOUT)) {
          pausedUntilNanos = System.nanoTime() + PAUSE.toNanos();
          return;
        }
      }
    } finally {
      transferring.set(false);
    }
  }
}
