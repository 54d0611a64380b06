package io.mailraft.node;

import io.mailraft.config.MailraftConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.raft.ApplyException;
import io.mailraft.queue.recovery.Recovery;
import io.mailraft.queue.store.CorruptStoreException;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Set;

/** The command {@code mailraft node recover}, on a machine whose node is stopped. */
final class RecoverCommand {
  static final String HELP =
      """
      Usage: mailraft node recover [--without NAMES [--suspend]] [-d DIR | -c FILE]
      Continues a cluster whose other nodes are lost, with the data of this stopped
      node. Without --without, only shows how new this data is. Use it if a majority
      of the disks is lost. Otherwise, "mailraft node rejoin" repairs a node.
        --without n1,n3     continue without these nodes: all others of the cluster.
                            They are removed, and cannot return with their data.
        --suspend           suspend all zones with undelivered mail, so that you can
                            check the queue before mail is sent again
        -d, --directory DIR, -c, --config FILE
                            the node's settings, as for "mailraft start"
        -h, --help          this text
      Exit status: 0 if the data was shown or the node can be started, 2 for a wrong
      command line, 74 if other nodes run, or a file or disk cannot be used, 78 for
      invalid settings.
      """;

  private RecoverCommand() {}

  /**
   * Runs the command.
   *
   * @throws IllegalArgumentException if the lost nodes are not all others
   * @throws IOException if another node runs, or the data cannot be used; the message says why
   */
  static void run(MailraftConfig config, RecoverOptions options, PrintStream out)
      throws IOException {
    try {
      recover(config, options, out);
    } catch (CorruptStoreException e) {
      throw new IOException(
          e.damage() + "; check the disk, and use another remaining node or a backup", e);
    } catch (ApplyException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private static void recover(MailraftConfig config, RecoverOptions options, PrintStream out)
      throws IOException {
    QueueSettings settings = Node.settings(config);
    String node = config.node().id();
    String start = JoinCommand.startCommand(options.node().file());
    DataDirectory.prepare(config.node().dataDir());
    try (DataDirectoryLock _ = DataDirectoryLock.take(config.node().dataDir());
        Recovery recovery = Recovery.open(settings, InstantSource.system())) {
      Map<String, HostPort> others = recovery.others();
      if (others.isEmpty()) {
        out.println("node " + node + " is the only member of its cluster; start it with: " + start);
        return;
      }
      if (!options.without().isEmpty() && !options.without().equals(others.keySet())) {
        throw new IllegalArgumentException(
            "--without: the other nodes of the cluster are " + String.join(",", others.keySet()));
      }
      print(recovery, node, out);
      Set<String> running = recovery.runningNodes();
      if (!running.isEmpty()) {
        throw new IOException(refusal(running, others));
      }
      if (options.without().isEmpty()) {
        out.println();
        out.println("Nothing was changed. No other node answers. If they are lost, make sure that");
        out.println("they do not start again, and repeat this command with:");
        out.println("  --without " + String.join(",", others.keySet()));
        return;
      }
      Path previous = recovery.complete(options.suspend(), System.getProperty("user.name", ""));
      out.println();
      out.println("node " + node + " is now the only member of the cluster");
      out.println("previous data moved to " + previous);
      if (options.suspend()) {
        out.println("suspended zones: " + String.join(", ", recovery.zones()));
      }
      out.println("start it with: " + start);
      out.println("then add other machines with \"mailraft node token\"");
    }
  }

  private static String refusal(Set<String> running, Map<String, HostPort> others) {
    StringBuilder text = new StringBuilder("other nodes answer: ");
    String separator = "";
    for (String name : running) {
      text.append(separator).append(name).append(" at ").append(others.get(name));
      separator = ", ";
    }
    return text.append(
            "; if a majority of the cluster can run, start this node instead. Otherwise, stop them,"
                + " and continue with the node that has the newest data")
        .toString();
  }

  private static void print(Recovery recovery, String node, PrintStream out) {
    out.println("newest data of node " + node + ":");
    out.printf("  %-10s %-24s %10s %16s%n", "group", "time", "term", "entry");
    for (Recovery.NewestEntry entry : recovery.newestEntries()) {
      out.printf(
          "  %-10s %-24s %10d %16d%n",
          entry.group(),
          entry.time().map(RecoverCommand::text).orElse("-"),
          entry.term(),
          entry.index());
    }
    out.println("undelivered: " + recovery.openDeliveries());
    out.println();
    if (!recovery.lostShards().isEmpty()) {
      out.println(
          "LOST: all mail of " + String.join(", ", recovery.lostShards()) + ", because this");
      out.println("node has no replica of it. Prefer a node with more shards.");
    }
    out.println("Missing: mail and changes that the other nodes confirmed after these times.");
    out.println("Sent twice: mail that the other nodes delivered after these times, and mail that");
    out.println("clients submitted again because it was not confirmed.");
  }

  private static String text(Instant time) {
    return time.truncatedTo(ChronoUnit.MILLIS).toString();
  }
}
