package io.mailraft.queue.claim;

import io.mailraft.api.link.RequestSlots;
import io.mailraft.api.link.SlotRequest;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.grants.SlotRequestThread;
import io.mailraft.queue.grants.SlotSpacing;
import io.mailraft.queue.health.HealthReports;
import io.mailraft.queue.peer.PeerService;
import io.mailraft.queue.replica.LeaderClient;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** Client for throttles: holds this node's permits and requests more from the control leader. */
public final class ThrottleClient implements AutoCloseable {
  private final LeaderClient control;
  private final Supplier<Optional<NodeLease.Lease>> held;
  private final SlotRequestThread thread;

  /**
   * @param held returns the latest lease of this node
   */
  public ThrottleClient(
      LeaderClient control,
      ControlStateMachine stateMachine,
      HealthReports reports,
      Supplier<Optional<NodeLease.Lease>> held,
      Function<String, Optional<SlotSpacing>> spacings) {
    this.control = control;
    this.held = held;
    this.thread = new SlotRequestThread(this::send, spacings);
    reports.addListener((_, report, _) -> {
      if (report.hasThrottleTime()) {
        thread.slots().onTime(report.getThrottleTime());
      }
    });
    stateMachine.onSends(decision ->
        held.get().ifPresent(lease -> thread.onDecision(decision, lease.node(), lease.epoch())));
  }

  /** Returns the thread that holds this node's permits and requests more. */
  public SlotRequestThread thread() {
    return thread;
  }

  private void send(List<SlotRequest> requests) {
    Optional<NodeLease.Lease> lease = held.get();
    Optional<PeerService> leader = control.leaderPeer();
    if (lease.isPresent() && leader.isPresent()) {
      leader
          .get()
          .requestSlots(
              RequestSlots.newBuilder()
                  .setNode(lease.get().node())
                  .setEpoch(lease.get().epoch())
                  .addAllRequests(requests)
                  .build());
    }
  }

  @Override
  public void close() {
    thread.close();
  }
}
