package io.mailraft.queue.automation;

import io.mailraft.api.actions.RefusalCount;
import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.queue.control.AutomaticActionState;
import io.mailraft.queue.control.NodeAssignment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Start times of the outages for which there is a rule. Only the leader of the control group
 * measures them, and a new leader starts from zero. Not thread-safe.
 */
final class OutageTimers {
  /** Maximum number of unreachable receivers. Further ones are measured when there is room. */
  private static final int RECEIVERS_MAX = 5000;

  private record Timer(RefusalCount outage, long sinceNanos) {}

  private final Map<RefusalCount, Timer> receivers = new HashMap<>();
  private final Map<RefusalCount, Timer> zones = new HashMap<>();

  /**
   * Returns the outages of the zones that have a rule and are not served. A zone whose sources an
   * operator has suspended has no outage.
   */
  static Set<RefusalCount> unservedZones(NodeAssignment assignment, Predicate<String> isServed) {
    Set<String> stopped = assignment.assignments().zonesWithSuspendedSources().keySet();
    return assignment.assignments().zones().keySet().stream()
        .filter(zone -> !isServed.test(zone) && !assignment.targets().zones().contains(zone))
        .filter(zone -> !stopped.contains(zone))
        .flatMap(zone ->
            assignment.settings().unservedRule(zone).stream().map(rule -> outage(zone, rule)))
        .collect(Collectors.toSet());
  }

  /** Returns the outage of a zone without a node. */
  static RefusalCount outage(String zone, AutomationRule rule) {
    return RefusalCount.newBuilder()
        .setRule(AutomaticActionState.stored(rule))
        .setZone(zone)
        .setReply("no node serves zone " + zone)
        .build();
  }

  /** Replaces the outages of zones. Those that continue keep their start. */
  void setUnserved(Set<RefusalCount> outages, long nowNanos) {
    zones.keySet().retainAll(outages);
    outages.forEach(outage -> zones.putIfAbsent(outage, new Timer(outage, nowNanos)));
  }

  void onUnreachable(RefusalCount count, long nowNanos) {
    if (receivers.size() < RECEIVERS_MAX) {
      receivers.putIfAbsent(RefusalReporter.key(count), new Timer(count, nowNanos));
    }
  }

  /** Forgets the outage of a receiver. */
  void remove(RefusalCount count) {
    receivers.remove(RefusalReporter.key(count));
  }

  /** Returns the outages that have lasted for the time of their rule. */
  List<RefusalCount> due(long nowNanos) {
    List<RefusalCount> due = new ArrayList<>();
    for (Map<RefusalCount, Timer> timers : List.of(zones, receivers)) {
      for (Timer timer : timers.values()) {
        Duration after = Duration.ofMillis(timer.outage().getRule().getWithinMillis());
        if (nowNanos - timer.sinceNanos() >= after.toNanos()) {
          due.add(timer.outage());
        }
      }
    }
    return due;
  }

  /** Forgets everything, because this node does not lead the control group. */
  void clear() {
    receivers.clear();
    zones.clear();
  }
}
