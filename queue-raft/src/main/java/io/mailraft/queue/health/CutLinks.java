package io.mailraft.queue.health;

import io.mailraft.api.link.HealthReport;
import io.mailraft.queue.health.HealthReports.TimedReport;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Detector of the members that run, but with which this node cannot communicate in both directions.
 *
 * <p>Silence alone proves nothing, because the member may be down. The evidence is a report that
 * was requested some time after the link failed: either that of a third node, which still reaches
 * the member, or that of the member itself, which reaches a third node but not this one.
 */
public final class CutLinks {
  /**
   * Age of the last answer up to which a member counts as reached. It is shorter than {@link
   * HealthReports#AGE_MAX}, so that other nodes give up a dead member before this node looks for
   * evidence.
   */
  private static final Duration REACHED = Duration.ofSeconds(3);

  /** Duration of the evidence against a link that has worked until then. */
  private static final Duration EVIDENCE = Duration.ofSeconds(3);

  /** The same after an outage, because a node that returns is not connected to all at once. */
  private static final Duration EVIDENCE_AFTER_OUTAGE = Duration.ofSeconds(10);

  /** Time without evidence after which a link does not count as cut any more. */
  private static final Duration RECOVERY = Duration.ofSeconds(5);

  private final String self;
  private final Supplier<Set<String>> members;
  private final HealthReports reports;
  private final Function<String, OptionalLong> answeredNanos;
  private final LongSupplier nanoClock;

  /** Used only by the thread that calls {@link #check}. */
  private final Map<String, Link> links = new HashMap<>();

  private volatile List<String> cut = List.of();

  /**
   * @param members returns the names of all members, this node included
   * @param answeredNanos returns when the last answer of any kind has arrived from a member
   * @param nanoClock the clock of the reports
   */
  public CutLinks(
      String self,
      Supplier<Set<String>> members,
      HealthReports reports,
      Function<String, OptionalLong> answeredNanos,
      LongSupplier nanoClock) {
    this.answeredNanos = answeredNanos;
    this.self = self;
    this.members = members;
    this.reports = reports;
    this.nanoClock = nanoClock;
  }

  /** Returns for each other member whether this node reaches it, for the report. Thread-safe. */
  public Map<String, Boolean> reaches() {
    return others().stream().collect(Collectors.toMap(node -> node, this::isAnswering));
  }

  /**
   * Returns whether a member has sent any answer recently. Its report can wait behind much mail.
   */
  public boolean isAnswering(String node) {
    long now = nanoClock.getAsLong();
    return answeredNanos.apply(node).stream().anyMatch(last -> now - last < REACHED.toNanos());
  }

  /** Returns whether the last check has found the link to a node cut. Thread-safe. */
  public boolean isCut(String node) {
    return cut.contains(node);
  }

  /** Returns a text that names the cut links of this node; empty if there are none. */
  public Optional<String> check() {
    List<String> others = others();
    long now = nanoClock.getAsLong();
    links.keySet().retainAll(others);
    for (String node : others) {
      Link link = links.computeIfAbsent(node, _ -> new Link());
      link.update(works(node), evidenceNanos(node, others), now);
    }
    cut =
        links.entrySet().stream()
            .filter(link -> link.getValue().isCut)
            .map(Map.Entry::getKey)
            .sorted()
            .toList();
    return cut.isEmpty()
        ? Optional.empty()
        : Optional.of(
            cut.stream()
                .map(this::linkName)
                .collect(
                    Collectors.joining(", ", "connections fail ", ", although these nodes run")));
  }

  private String linkName(String node) {
    return self.compareTo(node) < 0
        ? "between " + self + " and " + node
        : "between " + node + " and " + self;
  }

  private List<String> others() {
    return members.get().stream().filter(node -> !node.equals(self)).toList();
  }

  private boolean works(String node) {
    return reports.of(node).filter(report -> report.getReachesOrDefault(self, false)).isPresent();
  }

  /** Returns when the newest report was requested that shows a cut link to a node. */
  private OptionalLong evidenceNanos(String node, List<String> others) {
    Optional<TimedReport> own = reports.timed(node);
    if (own.isPresent()) {
      return missesOnlySome(own.get().report())
          ? OptionalLong.of(own.get().requestedNanos())
          : OptionalLong.empty();
    }
    if (isAnswering(node)) {
      return OptionalLong.empty();
    }
    return others.stream()
        .flatMap(witness -> reports.timed(witness).stream())
        .filter(timed -> timed.report().getReachesOrDefault(node, false))
        .mapToLong(TimedReport::requestedNanos)
        .reduce((one, other) -> one - other > 0 ? one : other);
  }

  /**
   * Returns whether a member knows this node and does not reach it, but reaches another one. If it
   * reaches none, the fault is its own, and the nodes that it cannot call must stay fit to lead.
   * The same applies if its connection to each new leader fails, for example at the first large
   * packet.
   */
  private boolean missesOnlySome(HealthReport report) {
    return !report.getReachesOrDefault(self, true)
        && report.getReachesMap().containsValue(true)
        && !report.getFailsWithAnyLeader();
  }

  /** State of the link to one member. */
  private static final class Link {
    private boolean hasWorked;
    private boolean isCut;
    private long lastEvidenceNanos;

    /** Time from which evidence proves the cut; empty if the last check has found none. */
    private OptionalLong provenNanos = OptionalLong.empty();

    void update(boolean works, OptionalLong evidenceNanos, long now) {
      if (evidenceNanos.isPresent()) {
        long proven =
            provenNanos.orElse(now + (hasWorked ? EVIDENCE : EVIDENCE_AFTER_OUTAGE).toNanos());
        provenNanos = OptionalLong.of(proven);
        lastEvidenceNanos = now;
        isCut |= evidenceNanos.getAsLong() - proven >= 0;
      } else {
        provenNanos = OptionalLong.empty();
        isCut &= now - lastEvidenceNanos < RECOVERY.toNanos();
      }
      hasWorked = works;
    }
  }
}
