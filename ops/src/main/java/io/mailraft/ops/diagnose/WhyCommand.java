package io.mailraft.ops.diagnose;

import io.mailraft.api.admin.FindDeliveriesRequest;
import io.mailraft.api.admin.FindDeliveriesResponse;
import io.mailraft.api.admin.FoundDelivery;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.RefusedSubmission;
import io.mailraft.api.admin.RefusedSubmissionList;
import io.mailraft.api.admin.WaitReason;
import io.mailraft.api.admin.WaitingDelivery;
import io.mailraft.api.admin.WhyRequest;
import io.mailraft.api.admin.WhyResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Shows what the deliveries of a message wait for. */
@Command(
    name = "why",
    description = {
      "Shows what each delivery of a message waits for: its next retry, a throttle, a connection, a"
          + " suspended or unserved zone, a blocklisted source, or its release. For an attempt in"
          + " progress it shows the node and the SMTP command.",
      "For a mail address, lists the newest messages to it, with their ids, states and last replies,"
          + " and the submissions to or from it that Mailraft has refused.",
      "Exit status: 0; 1 if there is no such message, 2 if the id is invalid, 3 if the node cannot"
          + " be reached."
    })
public final class WhyCommand extends AdminCommand implements Callable<Integer> {
  private static final int FOUND_MAX = 20;

  @Parameters(
      index = "0",
      paramLabel = "ID|ADDRESS",
      description = "The message's id, 18 hex digits, or the address of a recipient.")
  private String id = "";

  @Parameters(
      index = "1",
      paramLabel = "SEQ",
      arity = "0..1",
      defaultValue = "0",
      description = "Number of one delivery (default: all deliveries of the message).")
  private int seq;

  @Override
  public Integer call() throws AdminException {
    if (seq < 0) {
      throw invalid("the number of a delivery must be positive: " + seq);
    }
    if (id.indexOf('@') >= 0) {
      return find();
    }
    WhyResponse response =
        rpc(QueueAdminGrpc.getWhyMethod(), WhyRequest.newBuilder().setId(id).setSeq(seq).build());
    output(response, out -> print(response, out));
    return 0;
  }

  /** Lists the messages to an address. */
  private int find() throws AdminException {
    if (seq > 0) {
      throw invalid("SEQ needs the id of a message");
    }
    FindDeliveriesResponse response =
        rpc(
            QueueAdminGrpc.getFindDeliveriesMethod(),
            FindDeliveriesRequest.newBuilder().setRecipient(id).setLimit(FOUND_MAX).build());
    RefusedSubmissionList refused = response.getRefused();
    output(
        response,
        out -> {
          if (response.getDeliveriesCount() > 0) {
            ConsoleText.Table table =
                new ConsoleText.Table("ID", "ACCEPTED", "FROM", "SUBJECT", "STATE", "LAST REPLY");
            for (FoundDelivery delivery : response.getDeliveriesList()) {
              table.row(
                  delivery.getId(),
                  ConsoleText.time(delivery.getAcceptedMillis()),
                  "<" + delivery.getSender() + ">",
                  delivery.getSubject(),
                  ConsoleText.state(
                      delivery.getState(), delivery.getLateBounce(), delivery.getComplained()),
                  delivery.getReply());
            }
            table.print(out);
            if (response.getMore()) {
              out.println("There are older messages.");
            }
          }
          if (refused.getSubmissionsCount() > 0) {
            if (response.getDeliveriesCount() > 0) {
              out.println();
            }
            print(refused, out);
          }
        });
    if (refused.getMissingNodesCount() > 0) {
      err()
          .println(
              ConsoleText.printable(
                  "no answer from "
                      + String.join(", ", refused.getMissingNodesList())
                      + "; the submissions that were refused there are missing"));
    }
    if (response.getDeliveriesCount() == 0 && refused.getSubmissionsCount() == 0) {
      err()
          .println(
              ConsoleText.printable("no message to " + id + " found, or its record has expired"));
      return ExitStatus.FAILED;
    }
    return 0;
  }

  private static void print(RefusedSubmissionList refused, PrintWriter out) {
    ConsoleText.Table table =
        new ConsoleText.Table(
            "REFUSED", "TIMES", "NODE", "CLIENT", "ACCOUNT", "FROM", "TO", "REPLY");
    for (RefusedSubmission submission : refused.getSubmissionsList()) {
      int recipients = submission.getRecipientCount();
      table.row(
          ConsoleText.time(submission.getTimeMillis()),
          submission.getCount(),
          submission.getNode(),
          submission.getOrigin(),
          submission.getAccount().isEmpty() ? "-" : submission.getAccount(),
          "<" + submission.getSender() + ">",
          recipients == 0
              ? "-"
              : submission.getRecipients(0) + (recipients > 1 ? " +" + (recipients - 1) : ""),
          submission.getReply());
    }
    table.print(out);
    if (refused.getMore()) {
      out.println("There are older refused submissions.");
    }
  }

  private static void print(WhyResponse why, PrintWriter out) {
    if (why.getAcceptedMillis() > 0) {
      out.println(
          ConsoleText.printable(
              why.getId()
                  + " from <"
                  + why.getSender()
                  + ">, accepted "
                  + ConsoleText.time(why.getAcceptedMillis())
                  + ", "
                  + duration(why.getNowMillis() - why.getAcceptedMillis())
                  + " ago"));
    } else {
      out.println(ConsoleText.printable(why.getId() + ": all deliveries have ended"));
    }
    if (!why.getSubject().isEmpty()) {
      out.println(ConsoleText.printable("subject: " + why.getSubject()));
    }
    for (WaitingDelivery delivery : why.getDeliveriesList()) {
      out.println();
      out.println(
          ConsoleText.printable(
              delivery.getSeq()
                  + " <"
                  + delivery.getRecipient()
                  + "> zone "
                  + delivery.getZone()
                  + ": "
                  + ConsoleText.state(
                      delivery.getState(), delivery.getLateBounce(), delivery.getComplained())
                  + (delivery.getPriority().equals("normal")
                      ? ""
                      : ", priority " + delivery.getPriority())
                  + (delivery.getAttempts() > 0 ? ", " + attempts(delivery.getAttempts()) : "")));
      for (WaitReason reason : delivery.getReasonsList()) {
        out.println(
            ConsoleText.printable(
                "  "
                    + (reason.getNode().isEmpty() ? "" : reason.getNode() + ": ")
                    + reason.getPhase()
                    + (reason.getDetail().isEmpty() ? "" : ": " + reason.getDetail())
                    + (delivery.getNextMillis() > 0 && reason.getPhase().equals("retry time")
                        ? ", in " + duration(delivery.getNextMillis() - why.getNowMillis())
                        : "")
                    + (reason.getForMillis() > 0
                        ? ", for " + duration(reason.getForMillis())
                        : "")));
      }
      if (delivery.hasAhead()) {
        out.println(
            "  deliveries ahead: about %,d".formatted(delivery.getAhead())
                + (delivery.getEstimatedMillis() == 0
                    ? ""
                    : "; attempt at about %s, in %s"
                        .formatted(
                            ConsoleText.time(delivery.getEstimatedMillis()),
                            duration(delivery.getEstimatedMillis() - why.getNowMillis()))));
      }
      // The reason "held" has shown the same text.
      if (!delivery.getReply().isEmpty() && !delivery.getState().equals("held")) {
        out.println(ConsoleText.printable("  last reply: " + delivery.getReply()));
      }
      if (!delivery.getCategory().isEmpty()) {
        out.println(ConsoleText.printable("  category: " + delivery.getCategory()));
      }
      if (!delivery.getTls().isEmpty()) {
        out.println(ConsoleText.printable("  last TLS: " + delivery.getTls()));
      }
      if (!delivery.getSignature().isEmpty()) {
        out.println(ConsoleText.printable("  last DKIM signature: " + delivery.getSignature()));
      }
    }
    if (why.getMore()) {
      out.println();
      out.println("There are more deliveries. To see one of them, add its number to the command.");
    }
  }

  private static String attempts(int number) {
    return number == 1 ? "1 attempt" : number + " attempts";
  }

  private static String duration(long millis) {
    Duration time = Duration.ofMillis(Math.max(0, millis));
    if (time.toHours() > 0) {
      return time.toHours() + " h " + time.toMinutesPart() + " min";
    }
    return time.toMinutes() > 0
        ? time.toMinutes() + " min " + time.toSecondsPart() + " s"
        : "%d.%d s".formatted(time.toSeconds(), time.toMillisPart() / 100);
  }
}
