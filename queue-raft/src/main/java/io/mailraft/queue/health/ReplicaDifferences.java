package io.mailraft.queue.health;

import io.mailraft.api.link.HealthReport;
import io.mailraft.api.link.StateDigest;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Detector of {@link FaultCause#REPLICAS_DIFFER} (I8). Each node reports the last checksum of each
 * replica. A result holds until the next checksum. Not thread-safe.
 */
public final class ReplicaDifferences {
  private final Map<String, String> differences = new TreeMap<>();

  /**
   * Returns the replicas of a node that differ from others, unless most of the compared ones agree
   * with them.
   *
   * @param reports recent reports by node
   */
  public Optional<String> check(String self, Map<String, HealthReport> reports) {
    reports
        .getOrDefault(self, HealthReport.getDefaultInstance())
        .getDigestsMap()
        .forEach((group, own) -> compare(group, own, reports));
    return differences.isEmpty()
        ? Optional.empty()
        : Optional.of(String.join("; ", differences.values()));
  }

  private void compare(String group, StateDigest own, Map<String, HealthReport> reports) {
    Set<String> equal = new TreeSet<>();
    Set<String> different = new TreeSet<>();
    reports.forEach((node, report) -> {
      StateDigest other = report.getDigestsMap().get(group);
      if (other != null && other.getIndex() == own.getIndex()) {
        (other.equals(own) ? equal : different).add(node);
      }
    });
    if (different.size() >= equal.size()) {
      differences.put(
          group,
          "the replica of %s differs from that of %s at entry %d"
              .formatted(group, String.join(", ", different), own.getIndex()));
    } else if (equal.size() > 1) {
      differences.remove(group);
    }
  }
}
