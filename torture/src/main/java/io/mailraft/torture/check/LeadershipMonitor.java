package io.mailraft.torture.check;

import static java.util.stream.Collectors.toSet;

import io.mailraft.api.admin.GroupStatus;
import io.mailraft.api.admin.MemberState;
import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.ObjLongConsumer;

/**
 * Monitor of terms and lease epochs. On an overloaded machine, a leader can change or a lease can
 * expire without an injected fault. The monitor records this as a disruption, because outcomes in
 * progress can then be lost.
 */
public final class LeadershipMonitor {
  private static final long POLL_MILLIS = 500;

  /** The default of {@code cluster.leaseTerm}. A lease expires this long after its node stalls. */
  private static final Duration LEASE_TERM = Duration.ofSeconds(5);

  private final LocalCluster cluster;
  private final DisruptionLog disruptions;
  private final ObjLongConsumer<StatusResponse> listener;
  private final Map<String, Long> highest = new HashMap<>();
  private final CountDownLatch stop = new CountDownLatch(1);
  private final Thread thread = Thread.ofVirtual().name("leadership-monitor").unstarted(this::run);

  /** Start of the last poll with an answer. Changes that this poll did not show are newer. */
  private long lastNanos = System.nanoTime();

  private int changes;

  /**
   * @param listener receives each status, with the time before its request
   */
  public LeadershipMonitor(
      LocalCluster cluster, DisruptionLog disruptions, ObjLongConsumer<StatusResponse> listener) {
    this.listener = listener;
    this.cluster = cluster;
    this.disruptions = disruptions;
  }

  public void start() {
    thread.start();
  }

  /** Forgets all terms and epochs, because those of a new cluster begin again. */
  public synchronized void onNewCluster() {
    highest.clear();
  }

  /** Returns the number of new terms and lease epochs so far. */
  public synchronized int changes() {
    return changes;
  }

  /**
   * Returns the names of the shard leaders, each as reported by the node with the highest term.
   * Empty if no node answers.
   */
  public Optional<Set<String>> shardLeaders() {
    Map<String, GroupStatus> newest = new HashMap<>();
    for (StatusResponse status : queryNodes()) {
      for (GroupStatus group : status.getGroupsList()) {
        newest.merge(
            group.getName(), group, (one, two) -> two.getTerm() > one.getTerm() ? two : one);
      }
    }
    newest.remove("control");
    return newest.isEmpty()
        ? Optional.empty()
        : Optional.of(newest.values().stream().map(GroupStatus::getLeader).collect(toSet()));
  }

  private void run() {
    try {
      while (!stop.await(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
        long requestedNanos = System.nanoTime();
        List<StatusResponse> statuses = queryNodes();
        recordChanges(statuses, requestedNanos);
        statuses.forEach(status -> listener.accept(status, requestedNanos));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns the status of every node that answers. A disconnected node returns old values. */
  private List<StatusResponse> queryNodes() {
    List<Future<Optional<StatusResponse>>> futures;
    try (ExecutorService each = Executors.newVirtualThreadPerTaskExecutor()) {
      futures =
          cluster.nodes().stream()
              .filter(NodeProcess::isRunning)
              .map(node -> each.submit(() -> queryNodes(node)))
              .toList();
    }
    return futures.stream().flatMap(answer -> answer.resultNow().stream()).toList();
  }

  private Optional<StatusResponse> queryNodes(NodeProcess node) {
    try {
      return Optional.of(cluster.status(node));
    } catch (UnreachableException e) {
      // The node is starting, stopping or disconnected.
      return Optional.empty();
    }
  }

  private synchronized void recordChanges(List<StatusResponse> statuses, long requestedNanos) {
    long now = System.nanoTime();
    statuses.forEach(status -> recordChanges(status, now));
    if (!statuses.isEmpty()) {
      lastNanos = requestedNanos;
    }
  }

  private void recordChanges(StatusResponse status, long now) {
    for (GroupStatus group : status.getGroupsList()) {
      if (increased("term of " + group.getName(), group.getTerm())) {
        disruptions.addBounded(Set.of(), true, lastNanos, now);
      }
    }
    // An older state, such as that of a starting node, can lack leases that are valid by now.
    long applied = status.getGroups(0).getAppliedIndex();
    boolean isNewest = highest.merge("applied index of control", applied, Math::max) == applied;
    status.getNodesList().forEach(node -> recordChanges(node, isNewest, now));
  }

  private void recordChanges(NodeStatus node, boolean isNewest, long now) {
    String name = node.getName();
    boolean unreachable =
        increased("unreachable epoch of " + name, node.getLive() ? 0 : node.getEpoch());
    if (increased("epoch of " + name, node.getEpoch()) || unreachable) {
      disruptions.addBounded(Set.of(name), false, lastNanos, now);
    }
    // The status has the epoch 0 for an expired lease. The removal of a node explains no duplicate.
    boolean expired =
        isNewest && node.getEpoch() == 0 && node.getMember() != MemberState.MEMBER_REMOVING;
    long epoch = highest.getOrDefault("epoch of " + name, 0L);
    if (increased("expired epoch of " + name, expired ? epoch : 0)) {
      disruptions.addBounded(Set.of(name), false, lastNanos - LEASE_TERM.toNanos(), now);
    }
  }

  private boolean increased(String key, long value) {
    Long before = highest.get(key);
    if (before == null || value > before) {
      highest.put(key, value);
      changes += before == null ? 0 : 1;
      return before != null;
    }
    return false;
  }

  public void stop() throws InterruptedException {
    stop.countDown();
    thread.join();
  }
}
