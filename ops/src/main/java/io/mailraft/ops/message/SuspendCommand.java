package io.mailraft.ops.message;

import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.SuspendRequest;
import io.mailraft.api.admin.SuspendResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Stops the delivery of a zone, domain, receiver, source or account. */
@Command(
    name = "suspend",
    description = {
      "Stops delivery on all nodes until it is resumed, or for a limited time. Mail waits and does"
          + " not expire. Attempts in progress are completed. A suspension survives restarts."
          + " \"mailraft status\" lists all suspensions.",
      "Exit status: 0 if the target is suspended; 1 if there is no such zone or source; 2 if the"
          + " command line is wrong; 3 if the node cannot be reached."
    })
public final class SuspendCommand extends AdminCommand implements Callable<Integer> {
  @Option(
      names = "--for",
      paramLabel = "DURATION",
      defaultValue = "",
      description = "Time after which the suspension ends by itself, like 30m, 2h or 7d.")
  private String duration = "";

  @Mixin private SuspensionOptions target = new SuspensionOptions();
  @Mixin private AuthorOptions author = new AuthorOptions();

  @Override
  public Integer call() throws AdminException {
    long millis = duration.isEmpty() ? 0 : duration("--for", duration).toMillis();
    if (millis == 0 && !duration.isEmpty()) {
      throw invalid("--for: " + duration + "; expected more than 0");
    }
    SuspendRequest request =
        SuspendRequest.newBuilder()
            .setTarget(target.target(this))
            .setAuthor(author.author())
            .setReason(author.reason())
            .setDurationMillis(millis)
            .build();
    SuspendResponse response = rpc(ClusterGrpc.getSuspendMethod(), request);
    String text =
        SuspensionOptions.subject(request.getTarget())
            + (response.getChanged() ? " suspended" : " was already suspended")
            + (response.hasSuspension()
                ? " " + SuspensionOptions.text(response.getSuspension())
                : "");
    output(response, out -> out.println(ConsoleText.printable(text)));
    response
        .getWarningsList()
        .forEach(warning -> err().println(ConsoleText.printable("warning: " + warning)));
    if (millis > 0 && !response.getChanged()) {
      err().println("--for has no effect: resume it first, then suspend it");
      return ExitStatus.FAILED;
    }
    return 0;
  }
}
