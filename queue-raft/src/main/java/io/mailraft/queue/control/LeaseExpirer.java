package io.mailraft.queue.control;

import io.mailraft.api.log.ExpireLease;
import io.mailraft.api.log.LeaseRef;
import io.mailraft.api.log.Record;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Task that expires leases on the leader of the control group: proposes the end of each lease that
 * was not renewed for its full term. The term is that of the holder, because the settings of nodes
 * can differ.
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
 *
 * <p>The task has a platform thread, so that it also runs while virtual threads are stalled. It
 * must not block.
 */
public final class LeaseExpirer implements RaftGroupHandle.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(LeaseExpirer.class);
  private static final Duration INTERVAL = Duration.ofMillis(100);

  private final RaftGroupHandle group;
  private final ControlStateMachine stateMachine;
  private final LongSupplier nanoClock;
  private final Map<LeaseRef, Long> renewedNanos = new HashMap<>();
  private boolean leading;

  /**
   * @param nanoClock monotonic time, nanoseconds
   */
  public LeaseExpirer(
      RaftGroupHandle group, ControlStateMachine stateMachine, LongSupplier nanoClock) {
    this.group = group;
    this.stateMachine = stateMachine;
    this.nanoClock = nanoClock;
  }

  /** Starts the periodic task and registers the listeners. Call before the group starts. */
  public void start(PeriodicTasks tasks) {
    stateMachine.onRenewal(renewal -> renewed(renewal.lease()));
    group.onLeadership(this);
    // A platform thread, because leases must also expire while virtual threads are stalled.
    tasks
        .group(Thread.ofPlatform().daemon().name("lease-expirer"))
        .every("lease-expiry", INTERVAL, INTERVAL, this::expireLeases);
  }

  @Override
  public synchronized void leading(long raftTerm) {
    leading = true;
    renewedNanos.clear();
    long now = nanoClock.getAsLong();
    for (NodeRecord node : stateMachine.current().nodes().values()) {
      if (node.live()) {
        renewedNanos.put(ref(node), now);
      }
    }
  }

  @Override
  public synchronized void following(Optional<String> leader) {
    leading = false;
    renewedNanos.clear();
  }

  /** Called before this node, as the leader, proposes a record to the control group. */
  public synchronized void proposing(Record record) {
    long now = nanoClock.getAsLong();
    if (record.hasRenew()) {
      record
          .getRenew()
          .getLeasesList()
          .forEach(lease -> renewedNanos.computeIfPresent(lease, (_, _) -> now));
    } else if (record.hasJoinNode()) {
      // If the process that holds the lease joins again, it keeps the same lease.
      stateMachine
          .current()
          .node(record.getJoinNode().getName())
          .ifPresent(node -> renewedNanos.computeIfPresent(ref(node), (_, _) -> now));
    }
  }

  private synchronized void renewed(LeaseRef lease) {
    if (leading) {
      renewedNanos.put(lease, nanoClock.getAsLong());
    }
  }

  synchronized void expireLeases() {
    for (NodeRecord holder : expiredHolders()) {
      LeaseRef lease = ref(holder);
      LOG.debug(
          "lease expired: no renewal node={} duration={} epoch={}",
          lease.getNode(),
          holder.leaseTerm(),
          lease.getEpoch());
      var _ =
          group
              .propose(
                  Record.newBuilder()
                      .setExpireLease(ExpireLease.newBuilder().setLease(lease))
                      .build())
              .whenComplete((result, failure) -> {
                if (failure != null) {
                  LOG.debug("expiry of a lease was not applied error={}", failure.toString());
                }
              });
    }
  }

  private List<NodeRecord> expiredHolders() {
    if (!leading) {
      return List.of();
    }
    List<NodeRecord> holders =
        stateMachine.current().nodes().values().stream().filter(NodeRecord::live).toList();
    renewedNanos.keySet().retainAll(holders.stream().map(LeaseExpirer::ref).toList());
    long now = nanoClock.getAsLong();
    List<NodeRecord> expired = new ArrayList<>();
    for (NodeRecord holder : holders) {
      // A lease that was created while this node became the leader may be missing from both the
      // initial state and the events. Its term starts here.
      long renewed = renewedNanos.computeIfAbsent(ref(holder), _ -> now);
      if (now - renewed >= holder.leaseTerm().toNanos()) {
        expired.add(holder);
        // If the proposal is lost, it is repeated after another term.
        renewedNanos.put(ref(holder), now);
      }
    }
    return List.copyOf(expired);
  }

  private static LeaseRef ref(NodeRecord node) {
    return LeaseRef.newBuilder().setNode(node.number()).setEpoch(node.epoch()).build();
  }
}
