package io.mailraft.ops.document;

import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.ApplyDocumentResponse;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.CurrentUser;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.BaseCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;

/** Options of the commands that replace the cluster document, and their execution. */
final class DocumentChangeOptions {
  private static final String ALL = "*";

  @Option(
      names = "--dry-run",
      description = "Validate the document and show the difference without applying it.")
  private boolean dryRun;

  @Option(
      names = "--confirm-within",
      paramLabel = "DURATION",
      description = {
        "Return to the previous version after this time, like 10m, unless \"mailraft config"
            + " confirm\" follows."
      })
  private String confirm = "";

  @Option(
      names = "--force",
      description = {
        "Apply the document even if it is probably a mistake: for example, if it removes more than"
            + " half of the zones, or names an account that does not exist."
      })
  private boolean force;

  @Option(
      names = "--reroute-to",
      paramLabel = "[OLD=]ZONE",
      description = {
        "Zone that gets the mail of removed zones; with OLD, the mail of that zone only. May be"
            + " repeated."
      })
  private List<String> reroutes = List.of();

  @Option(
      names = "--reason",
      paramLabel = "TEXT",
      description = "Reason for the history and the audit log.")
  private Optional<String> reason = Optional.empty();

  @Option(
      names = "--author",
      paramLabel = "NAME",
      description = "Author, stored in the history (default: USER@HOST).")
  private Optional<String> author = Optional.empty();

  private boolean isPreviewed;

  /**
   * Sends a document to a node and prints the result.
   *
   * @param request the document; options are added here
   * @return the exit status
   */
  int apply(AdminCommand command, ApplyDocumentRequest.Builder request, String defaultReason)
      throws AdminException {
    ApplyDocumentResponse response = send(command, request.setDryRun(dryRun), defaultReason);
    command.output(
        response,
        out -> {
          if (!isPreviewed) {
            printChange(response, out);
          }
          printResult(response, out);
        });
    return 0;
  }

  /** Checks a document, and prints what it would change. {@link #apply} does not repeat that. */
  void preview(AdminCommand command, ApplyDocumentRequest.Builder request) throws AdminException {
    printChange(send(command, request.setDryRun(true), ""), command.out());
    isPreviewed = true;
  }

  boolean isDryRun() {
    return dryRun;
  }

  private ApplyDocumentResponse send(
      AdminCommand command, ApplyDocumentRequest.Builder request, String defaultReason)
      throws AdminException {
    return command.rpc(
        DocumentsGrpc.getApplyDocumentMethod(),
        request
            .setForce(force)
            .setConfirm(confirm)
            .putAllReroutes(reroutes(command))
            .setComment(reason.orElse(defaultReason))
            .setAuthor(author.orElseGet(CurrentUser::name))
            .build());
  }

  /** Checks the number of a version. */
  static long version(long number, BaseCommand command) {
    if (number < 1) {
      throw command.invalid("versions start at 1: " + number);
    }
    return number;
  }

  private static void printChange(ApplyDocumentResponse response, PrintWriter out) {
    if (!response.getDiff().isEmpty()) {
      out.println(ConsoleText.printableLines(response.getDiff()));
      out.println();
    }
    response
        .getReroutesMap()
        .forEach((removed, zone) ->
            out.println(
                ConsoleText.printable("Mail of removed zone " + removed + " moves to " + zone)));
    response
        .getWarningsList()
        .forEach(warning -> out.println(ConsoleText.printable("warning: " + warning)));
  }

  private static void printResult(ApplyDocumentResponse response, PrintWriter out) {
    if (!response.getChanged()) {
      out.println("No change: the document equals version " + response.getVersion());
    } else if (response.getDryRun()) {
      out.println("Dry run: this would become version " + response.getVersion());
    } else {
      out.println(
          "Version "
              + response.getVersion()
              + " applied; it replaces version "
              + response.getPreviousVersion());
    }
    if (response.getConfirmUntilMillis() > 0) {
      out.println(
          "Version "
              + response.getPreviousVersion()
              + " returns at "
              + ConsoleText.time(response.getConfirmUntilMillis())
              + " unless you run: "
              + ShellCommand.of("mailraft config confirm %s", response.getVersion()));
    }
  }

  private Map<String, String> reroutes(BaseCommand command) {
    Map<String, String> zones = new LinkedHashMap<>();
    for (String reroute : reroutes) {
      int equals = reroute.indexOf('=');
      String old = equals < 0 ? ALL : reroute.substring(0, equals);
      String zone = reroute.substring(equals + 1);
      if (old.isEmpty() || zone.isEmpty()) {
        throw command.invalid(
            "'"
                + ConsoleText.printable(reroute)
                + "' is not ZONE or OLD=ZONE, like bulk or news=bulk");
      }
      if (zones.put(old, zone) != null) {
        throw command.invalid(
            "--reroute-to is given twice for "
                + (old.equals(ALL) ? "all removed zones" : "zone " + ConsoleText.printable(old)));
      }
    }
    return zones;
  }
}
