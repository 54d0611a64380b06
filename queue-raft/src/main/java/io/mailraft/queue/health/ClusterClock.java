package io.mailraft.queue.health;

import io.mailraft.api.link.HealthReport;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Time of the cluster, as this node knows it: the time of day on which a majority of the nodes
 * agrees (I14). Thread-safe; no method blocks.
 *
 * <p>The time runs by the monotonic clock. It moves forward only to a time that the wall clocks of
 * a majority have reached, and back only to a time that those of a majority have not passed. So it
 * is the median if all nodes answer. One wrong clock never moves it, not even in a cluster of two,
 * and it follows a correction of all clocks within a second or two.
 *
 * <p>After its start, a node knows the time when a majority has reported, or one node that knows
 * it. Until then, this clock shows the wall clock.
 */
public final class ClusterClock implements InstantSource {
  /** Difference up to which the wall clock of this node counts as the time of the cluster. */
  private static final long TOLERANCE_MILLIS = 2_000;

  /** Difference from which the wall clock is a fault. The fault ends at half of it. */
  private static final long FAULT_MILLIS = 10_000;

  private final InstantSource wall;
  private final LongSupplier stampMillis;
  private final LongSupplier nanoClock;
  private final Map<String, Reading> readings = new HashMap<>();
  private Set<String> others = Set.of();
  private int voters = Integer.MAX_VALUE;
  private boolean isWrong;

  /** Time of the cluster minus the monotonic clock, milliseconds; empty until it is known. */
  private volatile OptionalLong offset = OptionalLong.empty();

  /**
   * Bounds on a wall clock minus the monotonic clock of this node, milliseconds. A slow answer only
   * widens them.
   */
  private record Reading(long minOffset, long maxOffset, long receivedMillis) {}

  /**
   * @param wall wall clock of this node
   * @param stampMillis returns a timestamp of the log, Unix milliseconds
   * @param nanoClock monotonic time, nanoseconds
   */
  public ClusterClock(InstantSource wall, LongSupplier stampMillis, LongSupplier nanoClock) {
    this.wall = wall;
    this.stampMillis = stampMillis;
    this.nanoClock = nanoClock;
  }

  /**
   * Sets the members. Called periodically.
   *
   * @param otherMembers all members except this node
   * @param activeMembers number of members that neither join nor leave; this node always counts
   */
  public synchronized void setMembers(Set<String> otherMembers, int activeMembers) {
    others = Set.copyOf(otherMembers);
    voters = activeMembers;
    readings.keySet().retainAll(others);
    vote();
  }

  /** See {@link HealthReports.Listener}. */
  public synchronized void onReport(String node, HealthReport report, long requestedNanos) {
    if (others.contains(node)) {
      long now = monotonicMillis();
      long requested = TimeUnit.NANOSECONDS.toMillis(requestedNanos);
      readings.put(
          node, new Reading(report.getWallMillis() - now, report.getWallMillis() - requested, now));
      if (offset.isEmpty() && report.hasClusterMillis()) {
        offset = OptionalLong.of(report.getClusterMillis() - now);
      }
      vote();
    }
  }

  /** Adds the clocks of this node to its report. */
  public void addTo(HealthReport.Builder report) {
    report.setWallMillis(wall.millis());
    if (isKnown()) {
      report.setClusterMillis(millis());
    }
  }

  private synchronized void vote() {
    long before = monotonicMillis();
    long own = wall.millis();
    long now = monotonicMillis();
    readings
        .values()
        .removeIf(reading -> now - reading.receivedMillis() > HealthReports.AGE_MAX.toMillis());
    List<Reading> votes = new ArrayList<>(readings.values());
    votes.add(new Reading(own - now, own - before, now));
    int majority = Math.max(voters, votes.size()) / 2 + 1;
    if (votes.size() < majority) {
      return;
    }
    long earliest =
        votes.stream().mapToLong(Reading::minOffset).sorted().toArray()[votes.size() - majority];
    long latest = votes.stream().mapToLong(Reading::maxOffset).sorted().toArray()[majority - 1];
    offset =
        OptionalLong.of(
            offset.isPresent()
                ? Math.clamp(offset.getAsLong(), earliest, latest)
                : firstOffset(earliest, latest, now));
  }

  /**
   * Chooses between clocks that disagree at the start. The earlier one does less harm, because the
   * time of a log cannot go back. It is certainly wrong if the log has passed it.
   */
  private long firstOffset(long earliest, long latest, long now) {
    return latest - earliest > FAULT_MILLIS
            && now + earliest < stampMillis.getAsLong() - FAULT_MILLIS
        ? latest
        : earliest;
  }

  /** Returns whether this node knows the time of the cluster. Once it does, it always does. */
  public boolean isKnown() {
    return offset.isPresent();
  }

  /** Returns Unix milliseconds. They go back if the clocks of a majority do. */
  @Override
  public long millis() {
    long own = wall.millis();
    if (!isKnown() || Math.abs(own - agreedMillis()) <= TOLERANCE_MILLIS) {
      return own;
    }
    vote(); // A cluster of one follows its clock at once.
    return agreedMillis();
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(millis());
  }

  /**
   * Returns this clock for the time of logs, which must never get a wrong time. It shows 0 until
   * the time is known.
   */
  public InstantSource forLogs() {
    return () -> isKnown() ? instant() : Instant.EPOCH;
  }

  /** Detector of {@link FaultCause#WRONG_CLOCK}. */
  public synchronized Optional<String> problem() {
    if (!isKnown()) {
      return Optional.empty();
    }
    vote();
    // The least difference that is certain, because this thread can pause between two readings.
    long before = agreedMillis();
    long own = wall.millis();
    long aheadMillis = own - Math.clamp(own, before, agreedMillis());
    isWrong = Math.abs(aheadMillis) > (isWrong ? FAULT_MILLIS / 2 : FAULT_MILLIS);
    return isWrong
        ? Optional.of(
            "its clock is %d s %s the time of the cluster"
                .formatted(
                    Math.round(Math.abs(aheadMillis) / 1000.0),
                    aheadMillis > 0 ? "ahead of" : "behind"))
        : Optional.empty();
  }

  private long agreedMillis() {
    return monotonicMillis() + offset.orElseThrow();
  }

  private long monotonicMillis() {
    return TimeUnit.NANOSECONDS.toMillis(nanoClock.getAsLong());
  }
}
