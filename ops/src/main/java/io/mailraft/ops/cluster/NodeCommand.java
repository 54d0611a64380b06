package io.mailraft.ops.cluster;

import picocli.CommandLine.Command;

/** Commands for the nodes of a cluster. */
@Command(
    name = "node",
    description =
        "Adds, drains, moves and removes nodes, replaces their keys, and repairs the data of a stopped node.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      NodeTokenCommand.class,
      NodeCommand.Join.class,
      NodeCanStopCommand.class,
      NodeDrainCommand.class,
      NodeUndrainCommand.class,
      NodeRemoveCommand.class,
      NodeRotateKeysCommand.class,
      NodeCommand.Move.class,
      NodeCommand.Rejoin.class,
      NodeCommand.Recover.class
    })
public final class NodeCommand {
  private NodeCommand() {}

  /** The script runs this command itself. It is listed here for help and suggestions. */
  @Command(name = "join", description = "Makes this machine a node of a cluster.")
  static final class Join {
    private Join() {}
  }

  /** As {@link Join}. */
  @Command(name = "move", description = "Sets new addresses of nodes on a stopped node.")
  static final class Move {
    private Move() {}
  }

  /** As {@link Join}. */
  @Command(name = "rejoin", description = "Replaces the data of a stopped node.")
  static final class Rejoin {
    private Rejoin() {}
  }

  /** As {@link Join}. */
  @Command(
      name = "recover",
      description = "Continues a cluster with one stopped node, after the loss of the others.")
  static final class Recover {
    private Recover() {}
  }
}
