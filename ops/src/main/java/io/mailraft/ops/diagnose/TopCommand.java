package io.mailraft.ops.diagnose;

import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.DeliveryStatistics;
import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.GetTrafficRequest;
import io.mailraft.api.admin.GetTrafficResponse;
import io.mailraft.api.admin.ListProblemsRequest;
import io.mailraft.api.admin.ListProblemsResponse;
import io.mailraft.api.admin.ListReceiversRequest;
import io.mailraft.api.admin.ListReceiversResponse;
import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.Problem;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.Receiver;
import io.mailraft.api.admin.StatisticsGrpc;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.admin.SummarizeQueueRequest;
import io.mailraft.api.admin.SummarizeQueueResponse;
import io.mailraft.api.admin.TrafficGrpc;
import io.mailraft.api.admin.TrafficMinute;
import io.mailraft.api.admin.ZoneStatus;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.Terminal;
import io.mailraft.ops.message.QueueCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Shows live rates, the backlog, the worst receivers and the problems of the cluster. */
@Command(
    name = "top",
    description = {
      "Shows the rates of the last minute, the backlog, the receivers with the most refusals and the"
          + " problems of the cluster. The screen is redrawn until q or Ctrl-C is pressed.",
      "Prints once with --once, with --output json, or if the output is no terminal.",
      "Exit status: 0; 3 if the node cannot be reached."
    })
public final class TopCommand extends AdminCommand implements Callable<Integer> {
  private static final int RECEIVERS = 4;
  private static final int ZONES = 3;
  private static final int DOMAINS = 4;

  /** On a terminal, so that the tables below stay visible in 24 lines. */
  private static final int PROBLEMS_MAX = 4;

  private static final int COUNT_TRIES = 10;
  private static final int COUNT_INTERVAL_MILLIS = 200;
  private static final int REASON_CHARS = 60;

  @Option(names = "--once", description = "Print once, also on a terminal.")
  private boolean once;

  @Option(
      names = "--interval",
      paramLabel = "DURATION",
      defaultValue = "2s",
      description = "Time between two updates, 1s to 25s (default: ${DEFAULT-VALUE}).")
  private String interval = "2s";

  /** State of the cluster at one moment. */
  private record View(
      StatusResponse status,
      GetTrafficResponse traffic,
      DeliveryStatistics day,
      ListReceiversResponse receivers,
      SummarizeQueueResponse domains,
      ListProblemsResponse problems) {}

  @Override
  public Integer call() throws AdminException, IOException {
    Duration pause = duration("--interval", interval, Duration.ofSeconds(25));
    PrintWriter out = out();
    boolean terminal = Terminal.console().isPresent();
    boolean live = terminal && !once && !json();
    if (!live) {
      awaitCounts();
    }
    View view = read();
    if (json()) {
      out.println(json(view));
    } else if (live) {
      follow(view, pause, out);
    } else {
      lines(view, Integer.MAX_VALUE).forEach(out::println);
    }
    return 0;
  }

  private void follow(View first, Duration pause, PrintWriter out)
      throws IOException, AdminException {
    List<String> lines = lines(first, PROBLEMS_MAX);
    try (TerminalScreen screen = new TerminalScreen(out, Math.toIntExact(pause.toSeconds()))) {
      while (true) {
        screen.draw(lines);
        if (screen.isEnded()) {
          return;
        }
        try {
          lines = lines(read(), PROBLEMS_MAX);
        } catch (UnreachableException e) {
          // The node may only be restarting. The last values stay visible.
          List<String> old = new ArrayList<>(lines);
          old.set(0, ConsoleText.printable("NO ANSWER, retrying: " + e.getMessage()));
          lines = old;
        }
      }
    }
  }

  private View read() throws AdminException {
    return new View(
        rpc(ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance()),
        rpc(
            TrafficGrpc.getGetTrafficMethod(),
            GetTrafficRequest.newBuilder().setMinutes(60).build()),
        rpc(
                StatisticsGrpc.getGetStatisticsMethod(),
                GetStatisticsRequest.newBuilder()
                    // The API needs a time of day.
                    .setFromMillis(Instant.now().minus(Duration.ofDays(1)).toEpochMilli())
                    .build())
            .getTotal()
            .getSum(),
        rpc(
            TrafficGrpc.getListReceiversMethod(),
            ListReceiversRequest.newBuilder().setLimit(RECEIVERS).build()),
        domains(),
        rpc(TrafficGrpc.getListProblemsMethod(), ListProblemsRequest.getDefaultInstance()));
  }

  private SummarizeQueueResponse domains() throws AdminException {
    return rpc(
        QueueAdminGrpc.getSummarizeQueueMethod(),
        SummarizeQueueRequest.newBuilder().setLimit(DOMAINS).build());
  }

  /** Waits until the node has counted the ages and reasons of a short queue. */
  private void awaitCounts() throws AdminException {
    try {
      for (int i = 0; i < COUNT_TRIES && domains().getCountedMillis() == 0; i++) {
        TimeUnit.MILLISECONDS.sleep(COUNT_INTERVAL_MILLIS); // The node has no event for it.
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static String json(View view) {
    return "{\"traffic\": %s,\n\"day\": %s,\n\"receivers\": %s,\n\"domains\": %s,\n\"problems\": %s,\n\"status\": %s}"
        .formatted(
            ConsoleText.json(view.traffic()),
            ConsoleText.json(view.day()),
            ConsoleText.json(view.receivers()),
            ConsoleText.json(view.domains()),
            ConsoleText.json(view.problems()),
            ConsoleText.json(view.status()));
  }

  /** Returns the first line: the time, the nodes, and whether the node is ready. */
  public static String headline(StatusResponse status) {
    long live = status.getNodesList().stream().filter(NodeStatus::getLive).count();
    long unknown = status.getNodesList().stream().filter(NodeStatus::getUnknown).count();
    String draining =
        status.getNodesList().stream()
            .filter(NodeStatus::hasDrain)
            .map(NodeStatus::getName)
            .collect(Collectors.joining(" "));
    return "%s  %s: %d of %d nodes live%s%s, %s"
        .formatted(
            Instant.now().truncatedTo(ChronoUnit.SECONDS), // for the reader's calendar
            status.getCluster(),
            live,
            status.getNodesCount(),
            unknown == 0 ? "" : " (" + unknown + " unknown)",
            draining.isEmpty() ? "" : ", draining: " + draining,
            status.getReady()
                ? "ready"
                : status.getNode() + " is not ready: " + status.getReason());
  }

  private static List<String> lines(View view, int problemsMax) {
    StatusResponse status = view.status();
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text);
    out.println(ConsoleText.printable(headline(status)));
    List<Problem> problems = view.problems().getProblemsList();
    problems.stream()
        .limit(problemsMax)
        .forEach(problem -> out.println(ConsoleText.printable(line(problem))));
    if (problems.size() > problemsMax) {
      out.println("   " + (problems.size() - problemsMax) + " more: mailraft top --once");
    }
    ConsoleText.Table rates =
        new ConsoleText.Table("DELIVERIES", "ACCEPTED", "DELIVERED", "DEFERRED", "BOUNCED");
    rates(rates, "last minute", view.traffic().getLast());
    rates(
        rates,
        "last hour",
        view.traffic().getMinutesList().stream()
            .reduce(TrafficMinute.getDefaultInstance(), TopCommand::sum));
    DeliveryStatistics day = view.day();
    rates.row(
        "last 24 h",
        day.getAccepted(),
        day.getDelivered(),
        day.getDeferred(),
        day.getBounced() + day.getExpired());
    rates.print(out);
    ConsoleText.Table zones =
        new ConsoleText.Table("ZONE", "QUEUED", "ACTIVE", "DEFERRED", "HELD", "STATE");
    status.getZonesList().stream()
        .sorted(Comparator.comparingLong(TopCommand::backlog).reversed())
        .limit(ZONES)
        .forEach(zone ->
            zones.row(
                zone.getName(),
                zone.getQueued(),
                zone.getActive(),
                zone.getDeferred(),
                zone.getHeld(),
                zone.hasSuspension() ? "SUSPENDED" : zone.getUnserved() ? "UNSERVED" : "ok"));
    zones.print(out);
    if (view.domains().getRowsCount() > 0) {
      ConsoleText.Table domains = new ConsoleText.Table("DOMAIN", "WAITING", "OLDEST", "REASON");
      view.domains()
          .getRowsList()
          .forEach(row ->
              domains.row(
                  row.getName(),
                  QueueCommand.total(row),
                  age(row.getOldestMillis(), view.domains().getCountedMillis()),
                  ConsoleText.shortened(row.getReply(), REASON_CHARS)));
      domains.print(out);
    }
    if (view.receivers().getReceiversCount() > 0) {
      ConsoleText.Table receivers =
          new ConsoleText.Table(
              "RECEIVER", "ZONE", "SENT/MIN", "FAILED/MIN", "WAITING", "STATE", "REASON");
      view.receivers()
          .getReceiversList()
          .forEach(receiver ->
              receivers.row(
                  receiver.getName(),
                  receiver.getZone(),
                  receiver.getDeliveredPerMinute(),
                  receiver.getDeferredPerMinute() + receiver.getBouncedPerMinute(),
                  receiver.getWaiting(),
                  receiver.getState(),
                  reason(receiver)));
      receivers.print(out);
    }
    if (!view.receivers().getMissingNodesList().isEmpty()) {
      out.println("no answer from " + String.join(", ", view.receivers().getMissingNodesList()));
    }
    out.flush();
    return text.toString().lines().collect(Collectors.toList());
  }

  private static long backlog(ZoneStatus zone) {
    return zone.getQueued() + zone.getActive() + zone.getDeferred() + zone.getHeld();
  }

  private static String reason(Receiver receiver) {
    return ConsoleText.shortened(
        receiver.getReason().isEmpty() ? receiver.getLastRefusal() : receiver.getReason(),
        REASON_CHARS);
  }

  /** Returns an age like 2h; empty if the node has not counted yet. */
  private static String age(long sinceMillis, long nowMillis) {
    long minutes = TimeUnit.MILLISECONDS.toMinutes(nowMillis - sinceMillis);
    if (sinceMillis == 0 || nowMillis == 0) {
      return "";
    }
    return minutes < 120
        ? minutes + "m"
        : minutes < 2_880 ? minutes / 60 + "h" : minutes / 1_440 + "d";
  }

  /** Describes a problem in one line. */
  private static String line(Problem problem) {
    String mark =
        switch (problem.getSeverity()) {
          case "critical" -> "!! ";
          case "warning" -> "!  ";
          default -> "-  ";
        };
    return mark
        + problem.getText()
        + (problem.getDeliveries() > 0 ? " (" + problem.getDeliveries() + " wait)" : "")
        + (problem.getCause().isEmpty() ? "" : ": " + problem.getCause());
  }

  private static void rates(ConsoleText.Table table, String name, TrafficMinute counts) {
    table.row(
        name + (counts.getIncomplete() ? " (partly)" : ""),
        counts.getAccepted(),
        counts.getDelivered(),
        counts.getDeferred(),
        counts.getBounced());
  }

  private static TrafficMinute sum(TrafficMinute a, TrafficMinute b) {
    return TrafficMinute.newBuilder()
        .setAccepted(a.getAccepted() + b.getAccepted())
        .setDelivered(a.getDelivered() + b.getDelivered())
        .setDeferred(a.getDeferred() + b.getDeferred())
        .setBounced(a.getBounced() + b.getBounced())
        .setIncomplete(a.getIncomplete() || b.getIncomplete())
        .build();
  }
}
