package io.mailraft.ops.document;

import picocli.CommandLine.Command;

/** Commands for the cluster document. */
@Command(
    name = "config",
    description = "Shows and replaces the cluster document: zones, pools, throttles.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      ConfigApplyCommand.class,
      ConfigConfirmCommand.class,
      ConfigGetCommand.class,
      ConfigHistoryCommand.class,
      ConfigImportCommand.class,
      ConfigRollbackCommand.class,
      ConfigTestReplyCommand.class,
      ConfigTestRewritingCommand.class,
      ConfigTestScriptCommand.class
    })
public final class ConfigCommand {
  private ConfigCommand() {}
}
