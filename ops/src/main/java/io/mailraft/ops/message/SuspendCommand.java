package io.mailraft.ops.message;

import io.mailraft.api.admin.ZoneOrder;
import io.mailraft.api.client.AdminException;
import io.mailraft.config.value.Durations;
import io.mailraft.ops.command.VersionProvider;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Stops the delivery of a zone, domain, site, source or account. */
@Command(
    name = "suspend",
    description = {
      "Stops delivery on all nodes until it is resumed, or for a limited time. Mail waits and does"
          + " not expire. Attempts in progress are completed. A suspension survives restarts."
          + " \"mailraft status\" lists all suspensions.",
      "Exit status: 0 if the target is suspended; 1 if there is no such zone or source; 2 if the"
          + " command line is wrong; 3 if the node cannot be reached."
    },
    mixinStandardHelpOptions = true,
    versionProvider = VersionProvider.class)
public final class SuspendCommand implements Callable<Integer> {
  @Option(
      names = "--for",
      paramLabel = "TIME",
      defaultValue = "",
      description = "Time after which the suspension ends by itself, like 30m, 2h or 7d.")
  private String duration = "";

  @Mixin private SuspensionOptions options = new SuspensionOptions();
  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws AdminException {
    try {
      var _ = duration.isEmpty() ? Duration.ZERO : Durations.parse(duration);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), "--for: " + e.getMessage(), e);
    }
    return options.order(ZoneOrder.ZONE_SUSPEND, duration, spec);
  }
}
