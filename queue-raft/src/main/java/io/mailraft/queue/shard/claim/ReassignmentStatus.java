package io.mailraft.queue.shard.claim;

import io.mailraft.api.link.Reason;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedSet;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/**
 * Status of a delivery that a node returned for another node.
 *
 * @param node the only node that can claim the delivery for now
 * @param source source from which the delivery must be sent; empty if any source of the node will
 *     do
 * @param unfit nodes that cannot send the delivery, or had no room in time
 * @param waited time since the delivery waits for the node
 * @param left time until any node can claim the delivery
 */
public record ReassignmentStatus(
    int node, Optional<String> source, SortedSet<Integer> unfit, Duration waited, Duration left) {

  /**
   * Returns the status as a reason for {@code mailraft why}.
   *
   * @param names returns the name of a node by its number
   */
  public Reason reason(IntFunction<String> names) {
    String awaited = names.apply(node);
    String cause =
        source
            .map(address -> "must be sent from " + address + ", a source of node " + awaited)
            .orElseGet(() ->
                "no source of %s can be used for this delivery"
                    .formatted(
                        unfit.stream().map(names::apply).collect(Collectors.joining(" or "))));
    return Reason.newBuilder()
        .setPhase(source.isPresent() ? "source" : "another node")
        .setDetail(
            "%s; waiting until %s can take another delivery, for at most %d s"
                .formatted(cause, awaited, Math.max(0, left.toSeconds())))
        .setForMillis(Math.max(1, waited.toMillis()))
        .setAwaited(awaited)
        .build();
  }
}
