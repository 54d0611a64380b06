package io.mailraft.ops.message;

import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.QueueRow;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.admin.SummarizeQueueRequest;
import io.mailraft.api.admin.SummarizeQueueResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.command.Terminal;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Shows the waiting mail by age, as qshape does. */
@Command(
    name = "queue",
    description = {
      "Shows how many deliveries wait, for how long, and why: one row for each recipient domain,"
          + " zone, receiver, source or account. The columns are ages in minutes, as in qshape.",
      "With --tag as the only filter, it also estimates when the last queued delivery is attempted.",
      "Exit status: 0, also if nothing waits; 1 if the node has no rows yet, because it is still counting; 2 if the command line is wrong; 3 if the node cannot be reached."
    })
public final class QueueCommand extends AdminCommand implements Callable<Integer> {
  private static final List<String> AGES =
      List.of("5", "10", "20", "40", "80", "160", "320", "640", "1280", "1280+");

  /** Longest wait for the ages, if the other columns are known. */
  private static final Duration AGES_TIMEOUT = Duration.ofSeconds(2);

  /** Age from which the output says how old the counts are. */
  private static final Duration RECENT = Duration.ofSeconds(10);

  private static final int REPLY_CHARS_MAX = 70;

  /** Property by which deliveries are grouped. */
  enum By {
    DOMAIN,
    ZONE,
    RECEIVER,
    SOURCE,
    ACCOUNT;

    private String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  @Option(
      names = "--by",
      paramLabel = "PROPERTY",
      defaultValue = "domain",
      description = "domain, zone, receiver, source or account (default: ${DEFAULT-VALUE}).")
  private By by = By.DOMAIN;

  @Option(
      names = "--limit",
      paramLabel = "ROWS",
      defaultValue = "20",
      description = "Maximum number of rows, up to 1,000 (default: ${DEFAULT-VALUE}).")
  private int limit = 20;

  @Mixin private SelectionOptions filters = new SelectionOptions();

  @Override
  public Integer call() throws AdminException, InterruptedException {
    SummarizeQueueResponse view = view();
    boolean counting = view.getCountedMillis() == 0;
    output(
        view,
        out -> {
          if (view.getRowsCount() > 0) {
            print(view, out);
            if (view.getEndMillis() > 0) {
              out.println(
                  "The queued mail with this tag ends at about "
                      + ConsoleText.time(view.getEndMillis())
                      + ".");
            }
            if (counting) {
              out.println(
                  "Ages and reasons are still being counted; repeat the command in a moment.");
            } else if (isOld(view)) {
              out.println(
                  "%s counted %,d s ago; repeat the command in a moment."
                      .formatted(
                          isExact() ? "Ages and reasons were" : "The deliveries were", age(view)));
            }
          } else {
            out.println(emptyText(view));
          }
          if (view.getIncomplete()) {
            out.println(
                "The numbers can be too low: there are too many rows to count them all, or a part of the queue does not answer.");
          }
        });
    boolean isEmpty = !counting && total(view.getTotal()) == 0;
    return view.getRowsCount() > 0 || isEmpty ? 0 : ExitStatus.FAILED;
  }

  private String emptyText(SummarizeQueueResponse view) {
    if (total(view.getTotal()) > 0) {
      return "%,d deliveries wait and are still being counted; repeat the command in a moment."
          .formatted(total(view.getTotal()));
    }
    if (view.getCountedMillis() == 0) {
      return "The queue is still being counted; try again.";
    }
    return request().hasSelection() ? "No waiting mail matches." : "No mail waits.";
  }

  /** Returns whether the node has exact numbers for the rows. */
  private boolean isExact() {
    return !request().hasSelection() && (by == By.DOMAIN || by == By.ZONE);
  }

  private static long age(SummarizeQueueResponse view) {
    return TimeUnit.MILLISECONDS.toSeconds(view.getNowMillis() - view.getCountedMillis());
  }

  /** Returns whether the counts are old. */
  private static boolean isOld(SummarizeQueueResponse view) {
    return age(view) > RECENT.toSeconds();
  }

  /** Requests the view until the node has counted the queue, or for a limited time. */
  private SummarizeQueueResponse view() throws AdminException, InterruptedException {
    SummarizeQueueRequest request = request();
    Terminal terminal = Terminal.open(err());
    long start = System.nanoTime();
    long timeout = (isExact() ? AGES_TIMEOUT : timeout()).toNanos();
    while (true) {
      SummarizeQueueResponse view = rpc(QueueAdminGrpc.getSummarizeQueueMethod(), request);
      long waited = System.nanoTime() - start;
      boolean counted =
          view.getCountedMillis() > 0
              && (view.getRowsCount() > 0 || total(view.getTotal()) == 0)
              && (!isOld(view) || waited > AGES_TIMEOUT.toNanos());
      if (counted || waited > timeout) {
        terminal.clear();
        return view;
      }
      terminal.progress("Counting the queue, seconds", TimeUnit.NANOSECONDS.toSeconds(waited), 0);
      TimeUnit.MILLISECONDS.sleep(200); // Interval of the progress.
    }
  }

  private SummarizeQueueRequest request() {
    SummarizeQueueRequest.Builder request =
        SummarizeQueueRequest.newBuilder().setBy(by.text()).setLimit(limit);
    Selection selection = filters.selection();
    Selection others = selection.toBuilder().clearZones().clearStates().build();
    if (others.equals(Selection.getDefaultInstance())
        && selection.getZonesCount() <= 1
        && selection.getStatesCount() <= 1) {
      // The node has exact numbers for this.
      return request
          .setZone(String.join("", selection.getZonesList()))
          .setState(String.join("", selection.getStatesList()))
          .build();
    }
    return request.setSelection(selection).build();
  }

  private void print(SummarizeQueueResponse view, PrintWriter out) {
    List<String> headings = new ArrayList<>(List.of(by.name(), "TOTAL"));
    headings.addAll(AGES);
    headings.addAll(List.of("HELD", "REASON"));
    ConsoleText.Table table = new ConsoleText.Table(headings.toArray(String[]::new));
    table.row(cells("TOTAL", view.getTotal()));
    view.getRowsList().forEach(row -> table.row(cells(row.getName(), row)));
    table.print(out);
    if (view.getRowCount() > view.getRowsCount()) {
      out.println(
          "%,d of %,d rows; --limit shows more".formatted(view.getRowsCount(), view.getRowCount()));
    }
  }

  private static Object[] cells(String name, QueueRow row) {
    List<Object> cells = new ArrayList<>();
    cells.add(name);
    cells.add(total(row));
    cells.addAll(
        row.getAgesCount() == AGES.size()
            ? row.getAgesList()
            : Collections.nCopies(AGES.size(), ""));
    cells.add(row.getHeld());
    cells.add(
        row.getReason().getDetail().isEmpty()
            ? row.getReason().getPhase()
            : row.getReason().getPhase()
                + ": "
                + ConsoleText.shortened(row.getReason().getDetail(), REPLY_CHARS_MAX));
    return cells.toArray();
  }

  /** Returns the number of deliveries in all states. */
  public static long total(QueueRow row) {
    return row.getQueued() + row.getActive() + row.getDeferred() + row.getHeld();
  }
}
