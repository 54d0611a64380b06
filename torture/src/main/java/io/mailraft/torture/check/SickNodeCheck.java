package io.mailraft.torture.check;

import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.StatusResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/**
 * Check of I14 during one fault. It uses only what has happened before the end of the fault.
 * Thread-safe. All times are values of {@link System#nanoTime}.
 */
public final class SickNodeCheck {
  /** Time within which the other nodes accept mail again. */
  public static final Duration ACCEPT_MAX = Duration.ofSeconds(15);

  /** Cause of a fault that the status shows only by the missing lease of its nodes. */
  public static final String NOT_LIVE = "not-live";

  /** Cause of a fault that the status need not show, because the nodes can repair it. */
  public static final String REPAIRABLE = "repairable";

  /** Longest submission that shows a node in service. Slower ones wait for a sick node. */
  private static final Duration PROMPT = Duration.ofSeconds(3);

  /**
   * One request to one node.
   *
   * @param ready whether {@code /readyz} of the node has answered with 200 at about this time
   * @param arrivedNanos returns when the receiver got the message
   */
  public record Probe(
      String node,
      long sentNanos,
      long answeredNanos,
      boolean accepted,
      boolean ready,
      Supplier<OptionalLong> arrivedNanos) {}

  /**
   * Result of the check.
   *
   * @param measurements the measured times, as text
   */
  public record Result(String measurements, List<CheckFailure> findings) {}

  private final String fault;
  private final String cause;
  private final List<String> members;
  private final Set<String> suspects;
  private final Duration leaveMax;
  private final long startNanos;
  private final List<Probe> probes = new ArrayList<>();

  /** Time of the first report of each suspect and cause. */
  private final Map<String, Long> namedNanos = new TreeMap<>();

  /** Causes with which nodes without a fault were reported. */
  private final Map<String, List<String>> blamed = new TreeMap<>();

  private boolean named;
  private Duration reportsAllowed = Duration.ZERO;

  /**
   * @param fault name of the fault, for findings
   * @param cause beginning of the cause, or of the notice, that the status must show
   * @param suspects nodes with the fault. Both ends of a cut link are suspects, but only a minority
   *     of the members may stop to accept mail.
   * @param leaveMax time within which accepted mail leaves
   */
  public SickNodeCheck(
      String fault,
      String cause,
      List<String> members,
      Set<String> suspects,
      Duration leaveMax,
      long startNanos) {
    this.fault = fault;
    this.cause = cause;
    this.members = List.copyOf(members);
    this.suspects = Set.copyOf(suspects);
    this.leaveMax = leaveMax;
    this.startNanos = startNanos;
  }

  /** Allows reports of nodes without the fault for this time from its start. */
  public synchronized void allowReportsOfOthers(Duration time) {
    reportsAllowed = time;
  }

  public synchronized void onProbe(Probe probe) {
    probes.add(probe);
  }

  /** Records the status of a node. The views of suspects do not count. */
  public synchronized void onStatus(StatusResponse status, long nanos) {
    if (suspects.contains(status.getNode())) {
      return;
    }
    for (NodeStatus node : status.getNodesList()) {
      if (suspects.contains(node.getName())) {
        for (String reported : node.getFaultsList()) {
          namedNanos.putIfAbsent(node.getName() + ":" + reported, nanos);
          named |= reported.startsWith(cause);
        }
        // Different settings are a notice, not a fault.
        if (status.getNoticesList().stream()
                .anyMatch(notice -> notice.startsWith(cause) && notice.contains(node.getName()))
            || ((cause.equals(NOT_LIVE) || cause.isEmpty()) && !node.getLive())) {
          namedNanos.putIfAbsent(node.getName() + ":" + cause, nanos);
          named = true;
        }
      } else if (node.getFaultsCount() > 0 && nanos - startNanos >= reportsAllowed.toNanos()) {
        blamed.putIfAbsent(node.getName(), node.getFaultsList());
      }
    }
  }

  /** Returns the result for a fault that has lasted until this time. */
  public synchronized Result result(long endNanos) {
    List<CheckFailure> findings = new ArrayList<>();
    Map<String, String> pauses = new TreeMap<>();
    List<String> stopped = new ArrayList<>();
    for (String node : members) {
      long pause = longestPause(node, endNanos);
      long refused = lateRefusals(node, endNanos);
      pauses.put(node, seconds(pause));
      if (pause > ACCEPT_MAX.toNanos() || refused > 0) {
        stopped.add(node);
        if (!suspects.contains(node)) {
          findings.add(
              finding(
                  Check.ACCEPTING,
                  "%s was out of service for %s, and did not accept %d messages after the first %d s"
                      .formatted(node, seconds(pause), refused, ACCEPT_MAX.toSeconds())));
        }
      }
      long untruthful = longestFalseReadiness(node, endNanos);
      if (suspects.contains(node) && untruthful > ACCEPT_MAX.toNanos()) {
        findings.add(
            finding(
                Check.READINESS,
                node + " was ready, but accepted no mail for " + seconds(untruthful)));
      }
    }
    if (suspects.containsAll(stopped) && stopped.size() > (members.size() - 1) / 2) {
      findings.add(finding(Check.ACCEPTING, stopped + " are no minority, and were out of service"));
    }
    long slowest = slowestDelivery(endNanos);
    if (slowest > leaveMax.toNanos()) {
      findings.add(
          finding(
              Check.LEAVING,
              "mail waited for %s; the limit is %d s"
                  .formatted(seconds(slowest), leaveMax.toSeconds())));
    }
    if (!suspects.isEmpty() && !named && !cause.equals(REPAIRABLE)) {
      String missing = cause.isEmpty() ? "a fault" : cause;
      findings.add(finding(Check.NAMED, "the status of the other nodes does not show " + missing));
    }
    if (!blamed.isEmpty()) {
      findings.add(finding(Check.HEALTHY, "nodes without the fault were reported: " + blamed));
    }
    Map<String, String> reports = new TreeMap<>();
    namedNanos.forEach((report, nanos) -> reports.put(report, seconds(nanos - startNanos)));
    return new Result(
        "longestPause=%s slowestDelivery=%s named=%s".formatted(pauses, seconds(slowest), reports),
        findings);
  }

  private List<Probe> probesOf(String node, long endNanos) {
    return probes.stream()
        .filter(probe -> probe.node().equals(node) && endNanos - probe.answeredNanos() >= 0)
        .sorted(Comparator.comparingLong(Probe::sentNanos))
        .toList();
  }

  /** Returns the longest time in which a node accepted no message promptly. */
  private long longestPause(String node, long endNanos) {
    LongStream acceptances =
        probesOf(node, endNanos).stream()
            .filter(Probe::accepted)
            .filter(probe -> probe.answeredNanos() - probe.sentNanos() < PROMPT.toNanos())
            .mapToLong(Probe::answeredNanos);
    long previous = startNanos;
    long longest = 0;
    for (long nanos : LongStream.concat(acceptances.sorted(), LongStream.of(endNanos)).toArray()) {
      longest = Math.max(longest, nanos - previous);
      previous = nanos;
    }
    return longest;
  }

  private long lateRefusals(String node, long endNanos) {
    return probesOf(node, endNanos).stream()
        .filter(probe -> !probe.accepted())
        .filter(probe -> probe.sentNanos() - startNanos > ACCEPT_MAX.toNanos())
        .count();
  }

  /** Returns the longest series of probes that a ready node has not accepted, as a time. */
  private long longestFalseReadiness(String node, long endNanos) {
    long longest = 0;
    OptionalLong since = OptionalLong.empty();
    for (Probe probe : probesOf(node, endNanos)) {
      if (probe.accepted() || !probe.ready()) {
        since = OptionalLong.empty();
      } else {
        since = OptionalLong.of(since.orElse(probe.sentNanos()));
        longest = Math.max(longest, probe.sentNanos() - since.getAsLong());
      }
    }
    return longest;
  }

  /** Returns the longest time from an acceptance to the arrival, or to the end of the fault. */
  private long slowestDelivery(long endNanos) {
    return probes.stream()
        .filter(Probe::accepted)
        .mapToLong(probe ->
            Math.min(
                endNanos - probe.answeredNanos(),
                probe.arrivedNanos().get().orElse(endNanos) - probe.answeredNanos()))
        .reduce(0, Math::max);
  }

  private CheckFailure finding(Check check, String text) {
    return new CheckFailure(
        check, "during %s of %s: %s".formatted(fault, suspects.stream().sorted().toList(), text));
  }

  private static String seconds(long nanos) {
    return "%.1fs".formatted(nanos / 1e9);
  }
}
