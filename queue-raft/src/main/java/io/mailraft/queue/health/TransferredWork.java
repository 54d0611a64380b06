package io.mailraft.queue.health;

import io.mailraft.api.link.HealthReport;
import java.util.Arrays;
import java.util.Comparator;
import java.util.stream.Stream;

/** Work that a node leaves to other nodes while it has a fault. Later constants include more. */
public enum TransferredWork {
  NOTHING,

  /** The node leads no group that a node without such a fault can lead. */
  LEADERSHIP,

  /** Not all nodes can follow this node, so even a draining node is a better leader. */
  ALL_LEADERSHIP,

  /** In addition, the node lets its lease expire, so that other nodes get its claims. */
  ALL_WORK;

  /** Returns the most that a fault in a report requires. */
  public static TransferredWork of(HealthReport report) {
    return of(Arrays.stream(FaultCause.values()).filter(cause -> cause.isIn(report)));
  }

  static TransferredWork of(Stream<FaultCause> causes) {
    return causes.map(FaultCause::transferredWork).max(Comparator.naturalOrder()).orElse(NOTHING);
  }
}
