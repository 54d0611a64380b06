package io.mailraft.ops.account;

import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AuditEntry;
import io.mailraft.api.admin.ListAuditEntriesRequest;
import io.mailraft.api.admin.ListAuditEntriesResponse;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows the audit log. */
@Command(
    name = "audit",
    description = {
      "Shows who changed the cluster, when, from where and why; newest changes first.",
      "Admins also see the old and the new values, without secrets.",
      "Exit status: 0, also if there are none; 2 if the input is invalid; 3 if the node cannot be reached."
    })
public final class AuditCommand extends AdminCommand implements Callable<Integer> {
  /** Lines of one entry, so that an import does not hide the other entries. */
  private static final int LINES_MAX = 10;

  @Parameters(
      arity = "0..1",
      paramLabel = "TEXT",
      description =
          "Only changes that contain this text, like the name of a zone, a command or a changed field.")
  private String text = "";

  @Option(names = "--account", paramLabel = "NAME", description = "Only changes by this account.")
  private String account = "";

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "50",
      description = "Maximum number of changes, up to 1000 (default: ${DEFAULT-VALUE}).")
  private int limit = 50;

  @Option(
      names = "--before",
      paramLabel = "ID",
      description = "Continue after this entry; --output json shows the ids.")
  private String before = "";

  private AuditCommand() {}

  @Override
  public Integer call() throws Exception {
    ListAuditEntriesRequest request =
        ListAuditEntriesRequest.newBuilder()
            .setText(text)
            .setAccount(account)
            .setLimit(Math.clamp(limit, 1, 1000))
            .setCursor(before)
            .build();
    ListAuditEntriesResponse response = rpc(AccountsGrpc.getListAuditEntriesMethod(), request);
    output(
        response,
        out -> {
          if (response.getEntriesCount() == 0) {
            out.println("There are no such changes.");
          } else {
            print(response, out);
          }
        });
    return 0;
  }

  private static void print(ListAuditEntriesResponse response, PrintWriter out) {
    ConsoleText.Table table =
        new ConsoleText.Table("TIME", "ACCOUNT", "FROM", "ACTION", "TARGET", "REASON", "ERROR");
    for (AuditEntry entry : response.getEntriesList()) {
      table.row(
          ConsoleText.time(entry.getTimeMillis()),
          entry.getAccount(),
          entry.getAddress(),
          entry.getAction(),
          entry.getSettings().isEmpty()
                  || !entry.getSummary().isEmpty()
                  || !entry.getError().isEmpty()
              ? entry.getTarget()
              : entry.getTarget() + ": " + entry.getSettings(),
          entry.getReason(),
          entry.getError());
    }
    StringWriter text = new StringWriter();
    table.print(new PrintWriter(text));
    Iterator<String> rows = text.toString().lines().iterator();
    out.println(rows.next());
    for (AuditEntry entry : response.getEntriesList()) {
      out.println(rows.next());
      List<String> lines = entry.getSummary().lines().toList();
      lines.stream()
          .limit(LINES_MAX)
          .forEach(line -> out.println("    " + ConsoleText.printable(line)));
      if (lines.size() > LINES_MAX) {
        out.println("    and further changes, which --output json shows");
      }
    }
    if (!response.getNext().isEmpty()) {
      out.println();
      out.println("There are older changes: --before " + response.getNext());
    }
  }
}
