package io.mailraft.ops.message;

import com.google.common.collect.Comparators;
import com.google.protobuf.Struct;
import io.mailraft.api.LogLines;
import io.mailraft.api.admin.SearchLogRequest;
import io.mailraft.api.admin.SearchLogResponse;
import io.mailraft.api.admin.StatisticsGrpc;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.command.PastTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands for the delivery log. */
@Command(
    name = "log",
    description = "Reads the delivery log, which keeps events for longer than timelines.",
    synopsisSubcommandLabel = "COMMAND")
public final class LogCommand extends AdminCommand {
  private static final int EVENTS_DEFAULT = 100;
  private static final Duration CALL_TIME_MIN = Duration.ofSeconds(10);

  @Command(
      name = "search",
      description = {
        "Prints the events of a recipient, a sender or a message from the files of all nodes, oldest first. --output json prints the lines as they are.",
        "Exit status: 0; 1 if nothing was found, the files of a node could not be searched, or more than 100 events match without --limit; 2 if the input is invalid; 3 if the node cannot be reached."
      })
  int search(
      @Parameters(paramLabel = "TEXT", description = "Complete address, Message-ID, or message id.")
          String text,
      @Option(
              names = "--since",
              paramLabel = "TIME",
              converter = PastTime.class,
              description =
                  "Only events from this time on, like 2030-01-31, 2030-01-31T10:00:00Z, or 40d for 40 days ago. Shortens the search.")
          Optional<Instant> since,
      @Option(
              names = "--until",
              paramLabel = "TIME",
              converter = PastTime.class,
              description = "Only events before this time.")
          Optional<Instant> until,
      @Option(
              names = "--limit",
              paramLabel = "N",
              description = "Number of the newest events, up to 1000 (default: 100).")
          Optional<Integer> wanted)
      throws AdminException {
    int limit = wanted.orElse(EVENTS_DEFAULT);
    if (limit < 1) {
      throw invalid("--limit must be 1 to 1000: " + limit);
    }
    SearchLogRequest.Builder request =
        SearchLogRequest.newBuilder()
            .setText(text)
            .setFromMillis(since.map(time -> Math.max(0, time.toEpochMilli())).orElse(0L))
            .setToMillis(until.map(time -> Math.max(1, time.toEpochMilli())).orElse(0L))
            .setLimit(limit);
    List<String> lines = List.of();
    Set<String> missing = new TreeSet<>();
    boolean truncated = false;
    SearchLogResponse page;
    do {
      page =
          client()
              .call(
                  StatisticsGrpc.getSearchLogMethod(),
                  request.build(),
                  Comparators.max(timeout(), CALL_TIME_MIN));
      List<String> all =
          LogLines.sorted(Stream.concat(page.getLinesList().stream(), lines.stream()).toList());
      truncated |= page.getTruncated() || all.size() > limit;
      lines = all.subList(Math.max(0, all.size() - limit), all.size());
      missing.addAll(page.getMissingNodesList());
      request.clearCursor().putAllCursor(page.getNextMap());
    } while (page.getNextCount() > 0);
    print(lines);
    if (truncated) {
      err().println("There are older events; use --until, or raise --limit.");
    }
    if (!missing.isEmpty()) {
      err()
          .println(
              "The result is incomplete: the files of "
                  + String.join(", ", missing)
                  + " could not be searched.");
    }
    if (!page.getEnabled()) {
      err()
          .println(
              "The delivery log is off. Add \"deliveryLog: { enabled: true }\" to the cluster document.");
    } else if (lines.isEmpty()) {
      err()
          .println(
              "No event matches. The text must be a complete address, Message-ID or message id.");
    }
    boolean isCut = !missing.isEmpty() || (truncated && wanted.isEmpty());
    return lines.isEmpty() || isCut ? ExitStatus.FAILED : 0;
  }

  private void print(List<String> lines) {
    if (json()) {
      lines.forEach(out()::println);
    } else if (!lines.isEmpty()) {
      ConsoleText.Table table =
          new ConsoleText.Table(
              "TIME", "EVENT", "MESSAGE", "FROM", "RECIPIENT", "SOURCE", "HOST", "REPLY");
      for (String line : lines) {
        Struct event = LogLines.fields(line);
        table.row(
            Stream.concat(
                    Stream.of("time", "type", "message", "from", "recipient", "source", "host")
                        .map(field -> LogLines.text(event, field)),
                    Stream.of(LogLines.text(event, "reply") + LogLines.text(event, "reason")))
                .toArray());
      }
      table.print(out());
    }
  }
}
