package io.mailraft.ops.cluster;

import io.mailraft.api.admin.HoldWarmUpRequest;
import io.mailraft.api.admin.ListWarmUpsRequest;
import io.mailraft.api.admin.ReleaseWarmUpRequest;
import io.mailraft.api.admin.SetWarmUpRequest;
import io.mailraft.api.admin.WarmUpList;
import io.mailraft.api.admin.WarmUpStatus;
import io.mailraft.api.admin.WarmUpsGrpc;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ReasonOption;
import java.io.PrintWriter;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists and controls the warm-ups of sources. */
@Command(
    name = "warmup",
    description = {
      "Shows, holds and sets the warm-up of new addresses.",
      "Exit status: 0; 1 if the source has no warm-up, or the receiver is unknown; 2 if the input is"
          + " invalid; 3 if the node cannot be reached."
    },
    synopsisSubcommandLabel = "COMMAND")
public final class WarmUpCommand extends AdminCommand {
  private WarmUpCommand() {}

  /** The warm-ups that a command changes. */
  static final class Target {
    @Parameters(index = "0", paramLabel = "SOURCE", description = "Address or node of a pool.")
    private String source = "";

    @Option(
        names = "--receiver",
        paramLabel = "NAME",
        description = "Only this receiver, as mailraft warmup list shows it.")
    private String receiver = "";
  }

  /** The new step. */
  static final class Step {
    @Option(names = "--step", paramLabel = "N", description = "Number of the step, from 1.")
    private int number;

    @Option(names = "--complete", description = "Ends the warm-up.")
    private boolean complete;
  }

  @Command(name = "list", description = "Shows the step of each source at each receiver, and why.")
  int list(
      @Parameters(
              arity = "0..1",
              paramLabel = "SOURCE",
              defaultValue = "",
              description = "Only this address or node.")
          String source)
      throws AdminException {
    return show(
        rpc(
            WarmUpsGrpc.getListWarmUpsMethod(),
            ListWarmUpsRequest.newBuilder().setSource(source).build()));
  }

  @Command(
      name = "hold",
      description = "Keeps a warm-up from advancing. Bad results still lower its step.")
  int hold(@Mixin Target target, @Mixin ReasonOption reason) throws AdminException {
    return show(
        rpc(
            WarmUpsGrpc.getHoldWarmUpMethod(),
            HoldWarmUpRequest.newBuilder()
                .setSource(target.source)
                .setReceiver(target.receiver)
                .setReason(reason.text())
                .build()));
  }

  @Command(name = "release", description = "Lets a held warm-up advance again.")
  int release(@Mixin Target target, @Mixin ReasonOption reason) throws AdminException {
    return show(
        rpc(
            WarmUpsGrpc.getReleaseWarmUpMethod(),
            ReleaseWarmUpRequest.newBuilder()
                .setSource(target.source)
                .setReceiver(target.receiver)
                .setReason(reason.text())
                .build()));
  }

  @Command(name = "set", description = "Sets the step of today, or ends a warm-up.")
  int set(@Mixin Target target, @ArgGroup(multiplicity = "1") Step step, @Mixin ReasonOption reason)
      throws AdminException {
    return show(
        rpc(
            WarmUpsGrpc.getSetWarmUpMethod(),
            SetWarmUpRequest.newBuilder()
                .setSource(target.source)
                .setReceiver(target.receiver)
                .setReason(reason.text())
                .setStep(step.number)
                .setComplete(step.complete)
                .build()));
  }

  private int show(WarmUpList response) {
    output(response, out -> print(response, out));
    return 0;
  }

  private static void print(WarmUpList response, PrintWriter out) {
    if (response.getWarmUpsCount() == 0) {
      out.println("There is no warm-up. To start one, add \"warmup: auto\" to a source of a pool.");
      return;
    }
    ConsoleText.Table table =
        new ConsoleText.Table(
            "SOURCE", "RECEIVER", "STATE", "STEP", "SENT TODAY", "LIMIT", "EXPECTED END", "REASON");
    for (WarmUpStatus warmUp : response.getWarmUpsList()) {
      boolean complete = warmUp.getState().equals("complete");
      String end = warmUp.getExpectedEnd().isEmpty() ? "unknown" : warmUp.getExpectedEnd();
      table.row(
          warmUp.getSource(),
          warmUp.getReceiver(),
          warmUp.getState(),
          warmUp.getStep() + "/" + warmUp.getSteps(),
          warmUp.getSent(),
          complete ? "none" : warmUp.getLimit(),
          complete ? "" : end,
          warmUp.getReason());
    }
    table.print(out);
  }
}
