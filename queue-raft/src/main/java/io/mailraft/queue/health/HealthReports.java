package io.mailraft.queue.health;

import io.mailraft.api.link.FailedRecord;
import io.mailraft.api.link.Fault;
import io.mailraft.api.link.HealthReport;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Latest health report of each member, this node included. The reports do not pass through a Raft
 * log, because a node with a hung disk may be unable to commit. Thread-safe; no method blocks.
 */
public final class HealthReports {
  /** Time between two requests to a node. */
  public static final Duration INTERVAL = Duration.ofSeconds(1);

  /** Age from which a report is ignored. */
  static final Duration AGE_MAX = Duration.ofSeconds(5);

  private final Function<String, CompletableFuture<HealthReport>> request;
  private final LongSupplier nanoClock;
  private final Map<String, TimedReport> reports = new ConcurrentHashMap<>();

  /** Nodes with an open request. They get no second one, so requests cannot pile up. */
  private final Set<String> asked = ConcurrentHashMap.newKeySet();

  /** Last report of each node that has stopped because of a fault. It does not age. */
  private final Map<String, TimedReport> stopped = new ConcurrentHashMap<>();

  private final List<Listener> listeners = new CopyOnWriteArrayList<>();

  /** Receiver of each report at its arrival. It must not block. */
  public interface Listener {
    /**
     * Called on the thread that completes the request.
     *
     * @param requestedNanos monotonic time before the node has created the report
     */
    void onReport(String node, HealthReport report, long requestedNanos);
  }

  /**
   * A report with its time.
   *
   * @param requestedNanos monotonic time of the request; the report was created afterwards
   */
  public record TimedReport(HealthReport report, long requestedNanos) {}

  /**
   * @param request requests the report of a node. The future must fail if the connection is lost
   * @param nanoClock monotonic time, nanoseconds
   */
  public HealthReports(
      Function<String, CompletableFuture<HealthReport>> request, LongSupplier nanoClock) {
    this.request = request;
    this.nanoClock = nanoClock;
  }

  public void addListener(Listener listener) {
    listeners.add(listener);
  }

  /** Requests new reports from the members. Called once per {@link #INTERVAL}. */
  public void refresh(Set<String> members) {
    reports.keySet().retainAll(members);
    stopped.keySet().retainAll(members);
    for (String node : members) {
      if (asked.add(node)) {
        long requestedNanos = nanoClock.getAsLong();
        var _ =
            request
                .apply(node)
                .whenComplete((report, failure) -> {
                  if (failure == null) {
                    put(node, new TimedReport(report, requestedNanos));
                  } else {
                    reports.remove(node);
                  }
                  asked.remove(node);
                  if (failure == null) {
                    listeners.forEach(listener -> listener.onReport(node, report, requestedNanos));
                  }
                });
      }
    }
  }

  private void put(String node, TimedReport timed) {
    reports.put(node, timed);
    stopped.compute(
        node,
        (_, last) -> {
          if (FaultCause.STORAGE_FAILED.isIn(timed.report())) {
            return timed;
          }
          // An answer from before the failure can arrive after its announcement.
          return last != null && timed.requestedNanos() - last.requestedNanos() <= 0 ? last : null;
        });
  }

  /** Records that a node stops because of a fault. It has this fault until it reports otherwise. */
  public void onStopping(String node, Fault fault) {
    HealthReport last = HealthReport.newBuilder().addFaults(fault).build();
    stopped.put(node, new TimedReport(last, nanoClock.getAsLong()));
  }

  /** Returns the report of a node; empty if the node has not answered recently. */
  public Optional<HealthReport> of(String node) {
    return timed(node).map(TimedReport::report);
  }

  /** Returns the reports of the nodes that have answered recently. */
  public Map<String, HealthReport> all() {
    Map<String, HealthReport> recent = new HashMap<>();
    reports.keySet().forEach(node -> of(node).ifPresent(report -> recent.put(node, report)));
    return recent;
  }

  /** Returns the records that have stopped replicas of a shard, sorted by node. */
  public Map<String, FailedRecord> failedRecords(String group) {
    Map<String, FailedRecord> failed = new TreeMap<>();
    all()
        .forEach((node, report) -> {
          if (report.containsFailedRecords(group)) {
            failed.put(node, report.getFailedRecordsOrThrow(group));
          }
        });
    return failed;
  }

  /** Returns the same as {@link #of}, with the time of the report. */
  public Optional<TimedReport> timed(String node) {
    return Optional.ofNullable(reports.get(node))
        .filter(last -> nanoClock.getAsLong() - last.requestedNanos() < AGE_MAX.toNanos());
  }

  /**
   * Returns the faults of a node. A node that has not answered recently has none, unless a fault
   * has stopped it.
   */
  public List<Fault> faults(String node) {
    return Optional.ofNullable(stopped.get(node))
        .map(TimedReport::report)
        .or(() -> of(node))
        .map(HealthReport::getFaultsList)
        .orElse(List.of());
  }

  /** Returns whether a node has recently reported a fault that keeps it from receivers. */
  public boolean reachesNoReceivers(String node) {
    return has(node, FaultCause.NO_CONNECTIONS) || has(node, FaultCause.NO_DNS);
  }

  /**
   * Returns those of some zones whose receivers a node does not reach. Failed connections count
   * only for their zone, because its receivers may admit only some of the nodes.
   */
  public Set<String> unreachedZones(String node, Set<String> zones) {
    if (has(node, FaultCause.NO_DNS)) {
      return zones;
    }
    return of(node).filter(FaultCause.NO_CONNECTIONS::isIn).stream()
        .flatMap(report -> report.getZonesWithoutConnectionsList().stream())
        .filter(zones::contains)
        .collect(Collectors.toSet());
  }

  /**
   * Returns whether failed proxies have left these nodes without a source of a zone. Nodes without
   * a recent report do not count, but one node must have reported it.
   */
  public boolean haveNoSource(List<String> nodes, String zone) {
    List<HealthReport> known = nodes.stream().flatMap(node -> of(node).stream()).toList();
    return !known.isEmpty()
        && known.stream().allMatch(report -> report.getZonesWithoutSourceList().contains(zone));
  }

  /** Returns whether a node has recently reported a fault with this cause. */
  public boolean has(String node, FaultCause cause) {
    return of(node).filter(cause::isIn).isPresent();
  }
}
