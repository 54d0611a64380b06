package io.mailraft.queue.control;

import io.mailraft.api.log.ExpireLease;
import io.mailraft.api.log.LeaseRef;
import io.mailraft.api.log.Record;
import io.mailraft.queue.raft.RaftGroupHandle;
import io.mailraft.queue.task.PeriodicTasks;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Task that expires leases on the leader of the control group: proposes the end of each lease that
 * was not renewed for its full duration.
 *
 * <p><b>Why no node delivers under an expired lease (I5).</b> A node measures its term from before
 * it sends the renewal. The leader measures it from just before it proposes the renewal, and again
 * from when the renewal is applied. Both are later, so the lease ends on the node first.
 *
 * <p>The measurement before the proposal ensures that no expiry follows directly after a renewal in
 * the log. The proposer keeps the order of its calls. A lease is selected and its expiry proposed
 * in one step. A renewal that was not noted before that step is therefore later in the log, and is
 * rejected.
 *
 * <p>A new leader does not know when a lease was last renewed, but it was before its own Raft term.
 * It gives each lease its full duration from the start of its leadership. All clocks are monotonic
 * and only durations are compared. The safety margin of the node covers the difference in clock
 * speed.
 */
public final class LeaseExpirer implements RaftGroupHandle.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(LeaseExpirer.class);

  private final RaftGroupHandle group;
  private final ControlStateMachine stateMachine;
  private final Duration leaseDuration;
  private final LongSupplier nanoClock;
  private final Map<LeaseRef, Long> deadlines = new HashMap<>();
  private boolean leading;

  /**
   * @param leaseDuration duration of a lease after its last renewal
   * @param nanoClock monotonic time, nanoseconds
   */
  public LeaseExpirer(
      RaftGroupHandle group,
      ControlStateMachine stateMachine,
      Duration leaseDuration,
      LongSupplier nanoClock) {
    this.group = group;
    this.stateMachine = stateMachine;
    this.leaseDuration = leaseDuration;
    this.nanoClock = nanoClock;
  }

  /** Starts the periodic task and registers the listeners. Call before the group starts. */
  public void start(PeriodicTasks tasks) {
    stateMachine.onRenewal(renewal -> renewed(renewal.lease()));
    group.onLeadership(this);
    Duration interval = Duration.ofMillis(Math.max(10, leaseDuration.toMillis() / 20));
    // A platform thread, because leases must also expire while virtual threads are stalled.
    tasks
        .group(Thread.ofPlatform().daemon().name("lease-expirer"))
        .every("lease-expiry", interval, interval, this::expireLeases);
  }

  @Override
  public synchronized void leading(long raftTerm) {
    leading = true;
    deadlines.clear();
    long deadline = nanoClock.getAsLong() + leaseDuration.toNanos();
    for (NodeRecord node : stateMachine.current().nodes().values()) {
      if (node.live()) {
        deadlines.put(ref(node), deadline);
      }
    }
  }

  @Override
  public synchronized void following(Optional<String> leader) {
    leading = false;
    deadlines.clear();
  }

  /** Called before this node, as the leader, proposes a record to the control group. */
  public synchronized void proposing(Record record) {
    long deadline = nanoClock.getAsLong() + leaseDuration.toNanos();
    if (record.hasRenew()) {
      record
          .getRenew()
          .getLeasesList()
          .forEach(lease -> deadlines.computeIfPresent(lease, (_, _) -> deadline));
    } else if (record.hasJoinNode()) {
      // If the process that holds the lease joins again, it keeps the same lease.
      stateMachine
          .current()
          .node(record.getJoinNode().getName())
          .ifPresent(node -> deadlines.computeIfPresent(ref(node), (_, _) -> deadline));
    }
  }

  private synchronized void renewed(LeaseRef lease) {
    if (leading) {
      deadlines.put(lease, nanoClock.getAsLong() + leaseDuration.toNanos());
    }
  }

  synchronized void expireLeases() {
    for (LeaseRef lease : expiredLeases()) {
      LOG.debug(
          "lease expired: no renewal node={} duration={} epoch={}",
          lease.getNode(),
          leaseDuration,
          lease.getEpoch());
      var _ =
          group
              .propose(
                  Record.newBuilder()
                      .setExpireLease(ExpireLease.newBuilder().setLease(lease))
                      .build())
              .whenComplete(
                  (result, failure) -> {
                    if (failure != null) {
                      LOG.debug("expiry of a lease was not applied error={}", failure.toString());
                    }
                  });
    }
  }

  private List<LeaseRef> expiredLeases() {
    if (!leading) {
      return List.of();
    }
    ClusterState view = stateMachine.current();
    long now = nanoClock.getAsLong();
    deadlines
        .keySet()
        .removeIf(
            lease -> view.nodes().values().stream().noneMatch(node -> ref(node).equals(lease)));
    // A lease that was created while this node became the leader may be missing from both the
    // initial state and the events. Its term starts here.
    view.nodes().values().stream()
        .filter(NodeRecord::live)
        .forEach(node -> deadlines.putIfAbsent(ref(node), now + leaseDuration.toNanos()));
    List<LeaseRef> expired =
        deadlines.entrySet().stream()
            .filter(entry -> now - entry.getValue() >= 0)
            .map(Map.Entry::getKey)
            .toList();
    // If the proposal is lost, it is repeated after the same time.
    expired.forEach(lease -> deadlines.put(lease, now + leaseDuration.toNanos()));
    return expired;
  }

  private static LeaseRef ref(NodeRecord node) {
    return LeaseRef.newBuilder().setNode(node.number()).setEpoch(node.epoch()).build();
  }
}
