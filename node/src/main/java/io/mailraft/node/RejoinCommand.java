package io.mailraft.node;

import io.mailraft.config.LoadedConfig;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.node.log.LoggingSetup;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.recovery.Rejoin;
import java.io.IOException;
import java.io.PrintStream;
import java.time.InstantSource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code mailraft node rejoin}, on a machine whose node is stopped. */
@Command(
    name = "rejoin",
    customSynopsis = "mailraft node rejoin [-d DIR | -c FILE] [--if-lost]",
    description =
        "Repairs a stopped node whose data is lost or damaged: moves its replicas aside (they are not deleted) and copies all data from the other nodes. The other nodes must run and be a majority; in a cluster of two, use \"mailraft node recover\" on the other node. If interrupted, run it again to continue. Start the node afterwards.",
    footer =
        "Exit status: 0 if the node can be started, 2 for a wrong command line, 74 if a file, disk or port cannot be used, 78 for invalid settings.")
final class RejoinCommand extends LocalCommand {
  @Option(
      names = "--if-lost",
      description =
          "Does nothing unless the data directory is empty and the other nodes know that it had data. For containers, whose nodes run this command before each start.")
  private boolean ifLost;

  @Override
  int run(LoadedConfig loaded, PrintStream out, PrintStream err)
      throws ConfigException, IOException, InterruptedException {
    var _ = RunAsUser.check(loaded.config().node());
    JoinedFile.check(file(), loaded.config());
    return rejoin(loaded.config(), ifLost, startCommand(), out);
  }

  /** Replaces the replicas of this node by copies from the others, and returns the exit status. */
  static int rejoin(MailraftConfig config, boolean onlyIfLost, String startCommand, PrintStream out)
      throws IOException, InterruptedException {
    LoggingSetup logs = LoggingSetup.apply(config.log());
    QueueSettings settings = Node.settings(config);
    DataDirectory.prepare(config.node().dataDir());
    try (DataDirectoryLock _ = DataDirectoryLock.take(config.node().dataDir())) {
      if (onlyIfLost && !Rejoin.isNeeded(settings, InstantSource.system())) {
        out.println(config.node().id() + " has not lost its data");
        return OK;
      }
      Rejoin.moveAside(settings).ifPresent(aside -> out.println("previous data moved to " + aside));
      Rejoin.catchUp(settings, InstantSource.system(), out::println);
    } finally {
      logs.close();
    }
    out.println(config.node().id() + " is up to date; start it with: " + startCommand);
    return OK;
  }
}
