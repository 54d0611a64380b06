package io.mailraft.ops.diagnose;

import io.mailraft.api.admin.DeliveryStatistics;
import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.GetStatisticsResponse;
import io.mailraft.api.admin.StatisticsGrpc;
import io.mailraft.api.admin.StatisticsRow;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.csv.StatisticsCsv;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.command.PastTime;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Shows the statistics. */
@Command(
    name = "stats",
    description = {
      "Shows how much mail was accepted, delivered, deferred and bounced in a period, with its rates. --by and the filters can name"
          + " one property, or the receiver and one other property. Hours are kept for 35 days, and days for 400.",
      "Exit status: 0; 1 if --csv without --limit has the row (other), because rare values were not stored by name; 2 if the input is invalid; 3 if the node cannot be reached."
    })
public final class StatsCommand extends AdminCommand implements Callable<Integer> {
  private static final List<String> PROPERTIES =
      List.of("account", "sender-domain", "tag", "zone", "source", "receiver");

  @Option(
      names = "--by",
      paramLabel = "PROPERTY",
      description = "One row for each account, sender-domain, tag, zone, source or receiver.")
  private String by = "";

  @Option(
      names = "--since",
      paramLabel = "TIME",
      converter = PastTime.class,
      description =
          "Start, like 2030-01-31 (00:00 UTC), 2030-01-31T10:00:00Z, or 30d for 30 days ago (default: seven days before the end).")
  private Optional<Instant> since = Optional.empty();

  @Option(
      names = "--until",
      paramLabel = "TIME",
      converter = PastTime.class,
      description = "End; a date excludes that day (default: now).")
  private Optional<Instant> until = Optional.empty();

  @Option(
      names = "--step",
      paramLabel = "hour|day",
      description = "One line for each hour or day (UTC).")
  private String step = "";

  @Option(
      names = "--receiver",
      paramLabel = "NAME",
      description = "Only this receiver, like *.google.com.")
  private String receiver = "";

  @Option(names = "--account", paramLabel = "NAME", description = "Only this account.")
  private String account = "";

  @Option(
      names = "--sender-domain",
      paramLabel = "DOMAIN",
      description = "Only this sender domain.")
  private String domain = "";

  @Option(names = "--tag", paramLabel = "TAG", description = "Only this tag.")
  private String tag = "";

  @Option(
      names = "--feedback-id",
      paramLabel = "ID",
      description = "Show the tag or the account of an identifier from Gmail's Postmaster Tools.")
  private String feedbackId = "";

  @Option(names = "--zone", paramLabel = "ZONE", description = "Only this zone.")
  private String zone = "";

  @Option(names = "--source", paramLabel = "ADDRESS", description = "Only this source.")
  private String source = "";

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Rows, up to 5000; the rest is summed (default: 50; with --csv: all).")
  private int limit;

  @Option(names = "--csv", description = "Print all counts as CSV.")
  private boolean csv;

  @Override
  public Integer call() throws AdminException {
    if (csv && json()) {
      throw invalid("--csv and --output json exclude each other");
    }
    if (csv && !feedbackId.isEmpty()) {
      throw invalid("--csv and --feedback-id exclude each other");
    }
    if (!by.isEmpty() && !PROPERTIES.contains(by)) {
      throw invalid("--by: '" + by + "' is not one of " + String.join(", ", PROPERTIES));
    }
    GetStatisticsRequest request =
        GetStatisticsRequest.newBuilder()
            .setBy(by)
            .setFromMillis(since.map(time -> Math.max(1, time.toEpochMilli())).orElse(0L))
            .setToMillis(until.map(time -> Math.max(1, time.toEpochMilli())).orElse(0L))
            .setStep(step)
            .setLimit(limit)
            .setReceiver(receiver)
            .setAccount(account)
            .setSenderDomain(domain)
            .setTag(tag)
            .setFeedbackId(feedbackId)
            .setZone(zone)
            .setSource(source)
            .build();
    if (csv) {
      return export(new StatisticsCsv(request));
    }
    GetStatisticsResponse response = rpc(StatisticsGrpc.getGetStatisticsMethod(), request);
    printHints(response);
    output(response, out -> print(response, out));
    return 0;
  }

  private int export(StatisticsCsv export) throws AdminException {
    GetStatisticsResponse page;
    do {
      page = rpc(StatisticsGrpc.getGetStatisticsMethod(), export.request());
      export.add(page).lines().map(ConsoleText::printable).forEach(out()::println);
    } while (export.hasNext());
    printHints(page);
    if (page.getRowsList().stream().noneMatch(StatisticsRow::getOther)) {
      return 0;
    }
    err()
        .println(
            "The export is incomplete: the row (other) sums "
                + (limit == 0
                    ? "rare values, which were not stored by name."
                    : "the remaining rows; omit --limit for all."));
    return limit == 0 ? ExitStatus.FAILED : 0;
  }

  private void printHints(GetStatisticsResponse response) {
    if (response.getSample()) {
      err().println("This cluster has sample figures, which are invented.");
    }
    DeliveryStatistics sum = response.getTotal().getSum();
    if (!receiver.isEmpty() && sum.getDelivered() + sum.getDeferred() + sum.getBounced() == 0) {
      err()
          .println(
              "No mail to this receiver matches. \"mailraft stats --by receiver\" lists the names.");
    }
  }

  private void print(GetStatisticsResponse response, PrintWriter out) {
    out.println(
        "From "
            + ConsoleText.time(response.getFromMillis())
            + " to "
            + ConsoleText.time(response.getToMillis()));
    ConsoleText.Table table =
        new ConsoleText.Table(
            by.toUpperCase(Locale.ROOT),
            "ACCEPTED",
            "DELIVERED",
            "DEFERRED",
            "BOUNCED",
            "EXPIRED",
            "SUPPRESSED",
            "COMPLAINED",
            "DELIVERY RATE",
            "BOUNCE RATE",
            "COMPLAINT RATE",
            "95% WITHIN",
            "TOP REFUSAL");
    addRow(table, "TOTAL", response.getTotal(), by.isEmpty());
    for (StatisticsRow row : response.getRowsList()) {
      addRow(
          table,
          row.getOther() ? StatisticsCsv.OTHER : row.getName().isEmpty() ? "(none)" : row.getName(),
          row,
          true);
    }
    table.print(out);
    long shown = response.getRowsList().stream().filter(row -> !row.getOther()).count();
    if (response.getRowCount() > shown) {
      out.println("%,d of %,d rows; --limit shows more".formatted(shown, response.getRowCount()));
    }
  }

  private void addRow(ConsoleText.Table table, String name, StatisticsRow row, boolean withSteps) {
    addLine(table, name, row.getSum());
    if (withSteps) {
      row.getStepsList()
          .forEach(
              each -> addLine(table, "  " + ConsoleText.time(each.getFromMillis()), each.getSum()));
    }
  }

  private void addLine(ConsoleText.Table table, String name, DeliveryStatistics sum) {
    long ended = sum.getDelivered() + sum.getBounced() + sum.getExpired();
    Map<String, Long> refusals = new TreeMap<>(sum.getBouncesMap());
    sum.getDeferralsMap().forEach((category, count) -> refusals.merge(category, count, Long::sum));
    // Receiver and source are not known at acceptance.
    boolean isOfAttempts =
        by.equals("receiver") || by.equals("source") || !receiver.isEmpty() || !source.isEmpty();
    table.row(
        name,
        isOfAttempts && sum.getAccepted() == 0 ? "" : sum.getAccepted(),
        sum.getDelivered(),
        sum.getDeferred(),
        sum.getBounced(),
        sum.getExpired(),
        sum.getSuppressed(),
        sum.getComplained(),
        percent(sum.getDelivered(), ended),
        percent(sum.getBounced(), ended),
        percent(sum.getComplained(), sum.getDelivered()),
        usualTime(sum),
        refusals.entrySet().stream()
            .max(Map.Entry.comparingByValue())
            .map(Map.Entry::getKey)
            .orElse(""));
  }

  private static String percent(long part, long all) {
    return all == 0 ? "" : String.format(Locale.ROOT, "%.2f%%", 100.0 * part / all);
  }

  /** Returns the upper bound of the range that contains the 95th percentile. */
  private static String usualTime(DeliveryStatistics sum) {
    long within = 0;
    for (int range = 0; range < sum.getTimesCount() && sum.getDelivered() > 0; range++) {
      within += sum.getTimes(range);
      if (within * 100 >= sum.getDelivered() * 95) {
        return StatisticsCsv.TIMES.get(range);
      }
    }
    return "";
  }
}
