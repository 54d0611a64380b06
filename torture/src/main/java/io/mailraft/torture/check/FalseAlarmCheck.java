package io.mailraft.torture.check;

import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.StatusResponse;
import java.time.Duration;
import java.util.HashSet;
import java.util.OptionalLong;
import java.util.Set;

/** Check that no node is reported as sick while there is no fault. Thread-safe. */
public final class FalseAlarmCheck {
  /** Time in which a status can still show the last fault, because reports need time to spread. */
  private static final Duration AFTERMATH = Duration.ofSeconds(5);

  private final Violations violations;
  private final Set<String> reported = new HashSet<>();
  private OptionalLong quietSinceNanos = OptionalLong.empty();

  public FalseAlarmCheck(Violations violations) {
    this.violations = violations;
  }

  /** Records that all faults have ended, and that no node is sick. */
  public synchronized void onRecovered(long nanos) {
    if (quietSinceNanos.isEmpty()) {
      quietSinceNanos = OptionalLong.of(nanos);
    }
  }

  /** Records that a fault is about to begin. */
  public synchronized void onFault() {
    quietSinceNanos = OptionalLong.empty();
    reported.clear();
  }

  /**
   * Checks a status.
   *
   * @param requestedNanos time before the request
   */
  public synchronized void onStatus(StatusResponse status, long requestedNanos) {
    if (quietSinceNanos.isEmpty()) {
      return;
    }
    long quietNanos = requestedNanos - quietSinceNanos.getAsLong();
    for (NodeStatus node : status.getNodesList()) {
      for (String cause : node.getFaultsList()) {
        if (quietNanos > AFTERMATH.toNanos() && reported.add(node.getName() + " " + cause)) {
          violations.add(
              Check.HEALTHY,
              "%s was reported with %s after %.1f s without a fault"
                  .formatted(node.getName(), cause, quietNanos / 1e9));
        }
      }
    }
  }
}
