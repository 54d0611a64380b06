package io.mailraft.admin.document;

import io.mailraft.config.problem.UnknownName;
import io.mailraft.queue.shard.row.DeliveryCounts;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Reroutes of zones that a new document does not contain: those of the current request, and
 * existing ones.
 *
 * <p>A reroute remains until its zone exists again. It therefore also applies to mail that arrives
 * late, from a node that has not applied the change yet.
 */
final class ReroutePlan {
  /**
   * Applies to every removed zone without its own reroute, including zones that were removed
   * earlier and still have open deliveries.
   */
  static final String ALL = "*";

  /**
   * Limit of existing reroutes. Above the limit, reroutes of zones without open deliveries are
   * dropped.
   */
  static final int REROUTES_MAX = 10_000;

  /**
   * A zone with open deliveries would be removed without a reroute. The message names all such
   * zones.
   */
  static final class HeldMailException extends Exception {
    private static final long serialVersionUID = 1L;

    HeldMailException(String message) {
      super(message);
    }
  }

  private final Map<String, String> requested;
  private final Set<String> before;
  private final Set<String> after;
  private final Map<String, DeliveryCounts> openDeliveries;

  /**
   * @param requested reroutes of the request: from a zone, or {@link #ALL}, to the zone that takes
   *     its deliveries
   * @param before zones of the current document
   * @param after zones of the new document
   * @param openDeliveries open deliveries by zone
   */
  ReroutePlan(
      Map<String, String> requested,
      Set<String> before,
      Set<String> after,
      Map<String, DeliveryCounts> openDeliveries) {
    this.requested = Map.copyOf(requested);
    this.before = Set.copyOf(before);
    this.after = Set.copyOf(after);
    this.openDeliveries = Map.copyOf(openDeliveries);
  }

  /**
   * Returns all reroutes that are valid after the document is applied.
   *
   * @param existing reroutes that are valid now
   * @throws IllegalArgumentException if a requested reroute is invalid
   * @throws HeldMailException if a removed zone has open deliveries, or is the target of a reroute,
   *     and has no reroute of its own
   */
  Map<String, String> after(Map<String, String> existing) throws HeldMailException {
    check(existing);
    Map<String, String> reroutes = new TreeMap<>();
    List<String> problems = new ArrayList<>();
    existing.forEach((removed, target) -> {
      if (!after.contains(removed)) {
        Optional<String> next =
            Optional.ofNullable(requested.get(removed))
                .or(() -> Optional.of(target).filter(after::contains))
                .or(() -> requestedTarget(target));
        next.ifPresentOrElse(
            zone -> reroutes.put(removed, zone),
            () ->
                problems.add(
                    "the removed zone %s is rerouted to the zone %s, which would be removed too"
                        .formatted(removed, target)));
      }
    });
    for (String removed : otherRemovedZones(existing.keySet())) {
      Optional<String> target = requestedTarget(removed);
      if (target.isPresent()) {
        reroutes.put(removed, target.get());
      } else if (before.contains(removed) && hasOpenDeliveries(removed)) {
        problems.add("the zone " + removed + " holds " + counts(removed));
      }
    }
    if (!problems.isEmpty()) {
      throw new HeldMailException(
          String.join("; ", problems)
              + ": wait until the deliveries are finished, or move them to another zone"
              + " (--reroute-to ZONE)");
    }
    if (reroutes.size() > REROUTES_MAX) {
      reroutes.keySet().removeIf(zone -> !hasOpenDeliveries(zone));
    }
    return reroutes;
  }

  private void check(Map<String, String> existing) {
    requested.forEach((zone, target) -> {
      if (!after.contains(target)) {
        throw new IllegalArgumentException(
            "cannot reroute to %s: the new document has no such zone%s"
                .formatted(target, UnknownName.hint(target, after).orElse("")));
      }
      if (after.contains(zone)) {
        throw new IllegalArgumentException(
            "cannot reroute the zone %s: the new document contains it".formatted(zone));
      }
      if (!zone.equals(ALL)
          && !before.contains(zone)
          && !existing.containsKey(zone)
          && !openDeliveries.containsKey(zone)) {
        throw new IllegalArgumentException(
            "cannot reroute the zone "
                + zone
                + ": there is no such zone"
                + UnknownName.hint(zone, before).orElse(""));
      }
    });
  }

  /** Returns removed zones that have no existing reroute. */
  private Set<String> otherRemovedZones(Set<String> named) {
    Set<String> removed = new TreeSet<>(before);
    openDeliveries.keySet().stream().filter(this::hasOpenDeliveries).forEach(removed::add);
    removed.removeAll(after);
    removed.removeAll(named);
    return removed;
  }

  private Optional<String> requestedTarget(String zone) {
    return Optional.ofNullable(requested.get(zone))
        .or(() -> Optional.ofNullable(requested.get(ALL)));
  }

  private DeliveryCounts deliveryCounts(String zone) {
    return openDeliveries.getOrDefault(zone, DeliveryCounts.ZERO);
  }

  private boolean hasOpenDeliveries(String zone) {
    return !deliveryCounts(zone).equals(DeliveryCounts.ZERO);
  }

  private String counts(String zone) {
    DeliveryCounts deliveryCounts = deliveryCounts(zone);
    return "%d queued, %d active, %d deferred, %d held"
        .formatted(
            deliveryCounts.queued(),
            deliveryCounts.claimed(),
            deliveryCounts.deferred(),
            deliveryCounts.held());
  }
}
