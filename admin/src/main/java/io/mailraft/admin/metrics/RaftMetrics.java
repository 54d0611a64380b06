package io.mailraft.admin.metrics;

import com.google.common.base.Suppliers;
import io.mailraft.queue.replica.ReplicaHealth;
import io.mailraft.replication.raft.GroupMetrics;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/** Metrics of the Raft groups of a node. */
final class RaftMetrics {
  private static final String GROUP = "group";
  private static final Duration MAX_AGE = Duration.ofSeconds(1);

  /** Bucket bounds of the histogram {@code mailraft_raft_commit_seconds}. */
  private static final Duration[] BOUNDS = {
    Duration.ofNanos(500_000),
    Duration.ofMillis(1),
    Duration.ofMillis(2),
    Duration.ofMillis(5),
    Duration.ofMillis(10),
    Duration.ofMillis(25),
    Duration.ofMillis(50),
    Duration.ofMillis(100),
    Duration.ofMillis(250),
    Duration.ofMillis(500),
    Duration.ofSeconds(1),
    Duration.ofSeconds(5)
  };

  private final MeterRegistry registry;
  private final Supplier<Map<String, GroupMetrics>> groups;

  RaftMetrics(MeterRegistry registry, ReplicaHealth health, InstantSource clock) {
    this.registry = registry;
    this.groups =
        Suppliers.memoizeWithExpiration(
            () -> {
              Map<String, GroupMetrics> seen = new HashMap<>();
              health.groups().forEach(group -> seen.put(group.name(), group));
              return seen;
            },
            MAX_AGE);
    Map<String, Timer> commits = new ConcurrentHashMap<>();
    health.onGroup(name -> commits.put(name, register(name, clock)));
    health.onWatchedGroup(name ->
        Gauge.builder("mailraft.raft.stall", () -> health.stallAge(name).toMillis() / 1000.0)
            .description("Time for which work of this node has waited for the group")
            .baseUnit("seconds")
            .tag(GROUP, name)
            .register(registry));
    health.onCommitted((group, nanos) -> {
      Timer commit = commits.get(group);
      if (commit != null) {
        commit.record(nanos, TimeUnit.NANOSECONDS);
      }
    });
  }

  private Timer register(String group, InstantSource clock) {
    counter("leader.changes", null, "Leader changes", group, GroupMetrics::leaderChanges);
    counter("applied.entries", null, "Entries applied", group, GroupMetrics::appliedEntries);
    counter(
        "applied",
        "bytes",
        "Size of the applied entries in the log",
        group,
        GroupMetrics::appliedBytes);
    counter("log.fsyncs", null, "Fsyncs of the log", group, GroupMetrics::fsyncs);
    gauge("log.entries", null, "Entries in the log", group, GroupMetrics::logEntries);
    gauge("log", "bytes", "Size of the log's files", group, GroupMetrics::logBytes);
    gauge("leading", null, "1 on the node that leads the group", group, is -> is.leading() ? 1 : 0);
    gauge("term", null, "Raft term", group, GroupMetrics::term);
    gauge(
        "apply.lag.entries",
        null,
        "Committed entries that this node has not applied yet",
        group,
        GroupMetrics::lagEntries);
    gauge(
        "snapshot",
        "bytes",
        "Size of the newest snapshot; 0 without one",
        group,
        is -> is.snapshot().map(GroupMetrics.SnapshotStatus::bytes).orElse(0L).doubleValue());
    gauge(
        "snapshot.age",
        "seconds",
        "Age of the newest snapshot; NaN without one",
        group,
        is ->
            is.snapshot()
                .map(snapshot ->
                    Duration.between(snapshot.taken(), clock.instant()).toMillis() / 1e3)
                .orElse(Double.NaN));
    return Timer.builder("mailraft.raft.commit")
        .description("Time from handing an entry to Raft until it is committed and applied here")
        .serviceLevelObjectives(BOUNDS)
        .tag(GROUP, group)
        .register(registry);
  }

  private double value(String group, ToDoubleFunction<GroupMetrics> of) {
    GroupMetrics seen = groups.get().get(group);
    return seen == null ? Double.NaN : of.applyAsDouble(seen);
  }

  private void gauge(
      String name,
      @Nullable String unit,
      String description,
      String group,
      ToDoubleFunction<GroupMetrics> of) {
    Gauge.builder("mailraft.raft." + name, () -> value(group, of))
        .description(description)
        .baseUnit(unit)
        .tag(GROUP, group)
        .register(registry);
  }

  /**
   * Registers a counter. Micrometer keeps only a weak reference to the object of a function
   * counter. The registry is used as that object, because it lives as long as its meters.
   */
  private void counter(
      String name,
      @Nullable String unit,
      String description,
      String group,
      ToDoubleFunction<GroupMetrics> of) {
    FunctionCounter.builder("mailraft.raft." + name, registry, ignored -> value(group, of))
        .description(description + " since the start of the node")
        .baseUnit(unit)
        .tag(GROUP, group)
        .register(registry);
  }
}
