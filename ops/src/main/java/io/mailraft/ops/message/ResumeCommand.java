package io.mailraft.ops.message;

import io.mailraft.api.admin.ZoneOrder;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.VersionProvider;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Continues the delivery of a zone, domain, site, source or account. */
@Command(
    name = "resume",
    description = {
      "Continues delivery that was suspended.",
      "For a site or source, this also ends automatic actions, such as a reduced rate.",
      "Exit status: 0 if the target is not suspended any more; 1 if there is no such zone or"
          + " source; 2 if the command line is wrong; 3 if the node cannot be reached."
    },
    mixinStandardHelpOptions = true,
    versionProvider = VersionProvider.class)
public final class ResumeCommand implements Callable<Integer> {
  @Mixin private SuspensionOptions options = new SuspensionOptions();
  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws AdminException {
    return options.order(ZoneOrder.ZONE_RESUME, "", spec);
  }
}
