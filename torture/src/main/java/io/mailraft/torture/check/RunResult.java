package io.mailraft.torture.check;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Result of a run.
 *
 * @param deliveryCountReport delivery totals
 * @param findings failed checks; empty if all checks passed
 * @param rounds number of completed rounds of faults
 * @param changes number of observed new terms and lease epochs
 * @param explainable fraction of the run in which a fault can explain a duplicate
 * @param peakUsage highest number of open files and threads, and highest memory use, of a node
 * @param logs directory with the logs of the nodes, if there are findings
 */
public record RunResult(
    DeliveryCountReport deliveryCountReport,
    List<CheckFailure> findings,
    int rounds,
    int changes,
    double explainable,
    String peakUsage,
    Optional<Path> logs) {
  public RunResult {
    findings = List.copyOf(findings);
  }

  public boolean failed(Check check) {
    return findings.stream().anyMatch(finding -> finding.check() == check);
  }

  /** Returns the result as text. */
  public List<String> lines() {
    List<String> lines = new ArrayList<>();
    lines.add(line("rounds", rounds, "of faults"));
    lines.add(line("changes", changes, "new terms and lease epochs"));
    lines.add(line("accepted", deliveryCountReport.acceptedMessages(), "messages"));
    lines.add(line("", deliveryCountReport.acceptedDeliveries(), "deliveries"));
    lines.add(line("delivered", deliveryCountReport.delivered(), ""));
    lines.add(line("bounced", deliveryCountReport.bounced(), "permanently rejected by the sink"));
    lines.add(
        line(
            "duplicates",
            deliveryCountReport.duplicates(),
            "explained by a fault, a lost reply or a submission in doubt"));
    lines.add(line("duplicates", deliveryCountReport.unexplainedDuplicates(), "without a cause"));
    lines.add(
        line(
            "covered",
            Math.toIntExact(Math.round(explainable * 100)),
            "% of the run in which a fault can explain a duplicate"));
    lines.add(line("lost", deliveryCountReport.lost(), ""));
    lines.add(
        line(
            "partial",
            deliveryCountReport.partial(),
            "messages delivered to only some of their recipients"));
    lines.add(line("altered", deliveryCountReport.altered(), ""));
    lines.add(line("unexpected", deliveryCountReport.unexpected(), ""));
    lines.add(line("unknown", deliveryCountReport.unknown(), "submissions without a final reply"));
    lines.add("peak       " + peakUsage);
    findings.forEach(finding -> lines.add("FAILED     " + finding));
    deliveryCountReport.examples().forEach(example -> lines.add("example    " + example));
    logs.ifPresent(path -> lines.add("logs       " + path));
    return lines;
  }

  private static String line(String label, int number, String note) {
    return String.format(Locale.ROOT, "%-11s%8d  %s", label, number, note).stripTrailing();
  }
}
