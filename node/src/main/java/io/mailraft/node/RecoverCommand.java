package io.mailraft.node;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.mailraft.config.LoadedConfig;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.value.HostPort;
import io.mailraft.node.log.LoggingSetup;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.recovery.Recovery;
import io.mailraft.replication.raft.ApplyException;
import io.mailraft.replication.store.CorruptStoreException;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code mailraft node recover}, on a machine whose node is stopped. */
@Command(
    name = "recover",
    customSynopsis = "mailraft node recover [--without NAMES [--suspend]] [-d DIR | -c FILE]",
    description =
        "Continues a cluster whose other nodes are lost, with the data of this stopped node. It only shows how new this data is, until --without names the lost nodes. Use it if a majority of the disks is lost. Otherwise, \"mailraft node rejoin\" repairs a node, and \"mailraft shard recover\" a shard.",
    footer =
        "Exit status: 0 if the data was shown or the node can be started, 2 for a wrong command line, 74 if other nodes run, or a file or disk cannot be used, 78 for invalid settings.")
final class RecoverCommand extends LocalCommand {
  @Option(
      names = "--without",
      paramLabel = "NAMES",
      description =
          "Continues without these nodes, like n1,n3: all others of the cluster. They are removed, and cannot return with their data.")
  private String lostNames = "";

  @Option(
      names = "--suspend",
      description =
          "Suspends all zones with undelivered mail, so that you can check the queue before mail is sent again.")
  private boolean suspend;

  @Override
  void readOptions(List<String> options) {
    super.readOptions(options);
    if (suspend && lostNodes().isEmpty() && !asksHelp()) {
      throw new IllegalArgumentException("--suspend needs --without");
    }
  }

  private Set<String> lostNodes() {
    return Set.copyOf(
        Splitter.on(CharMatcher.anyOf(", ")).omitEmptyStrings().splitToList(lostNames.strip()));
  }

  @Override
  int run(LoadedConfig loaded, PrintStream out, PrintStream err)
      throws ConfigException, IOException {
    var _ = RunAsUser.check(loaded.config().node());
    JoinedFile.check(file(), loaded.config());
    LoggingSetup logs = LoggingSetup.apply(loaded.config().log());
    try {
      recover(loaded.config(), lostNodes(), out);
      return OK;
    } catch (IllegalArgumentException e) {
      err.println("mailraft: " + e.getMessage());
      return USAGE;
    } catch (CorruptStoreException e) {
      throw new IOException(
          e.damage() + "; check the disk, and use another remaining node or a backup", e);
    } catch (ApplyException e) {
      throw new IOException(
          e.getMessage() + "; \"mailraft backup --data-dir\" saves the mail for a new cluster", e);
    } finally {
      logs.close();
    }
  }

  private void recover(MailraftConfig config, Set<String> without, PrintStream out)
      throws IOException {
    QueueSettings settings = Node.settings(config);
    String node = config.node().id();
    String start = startCommand();
    DataDirectory.prepare(config.node().dataDir());
    try (DataDirectoryLock _ = DataDirectoryLock.take(config.node().dataDir());
        Recovery recovery = Recovery.open(settings, InstantSource.system())) {
      Map<String, HostPort> others = recovery.others();
      if (others.isEmpty()) {
        out.println("node " + node + " is the only member of its cluster; start it with: " + start);
        return;
      }
      if (!without.isEmpty() && !without.equals(others.keySet())) {
        throw new IllegalArgumentException(
            "--without: the other nodes of the cluster are " + String.join(",", others.keySet()));
      }
      print(recovery, node, out);
      Set<String> running = recovery.runningNodes();
      if (!running.isEmpty()) {
        throw new IOException(refusal(running, others));
      }
      if (without.isEmpty()) {
        out.println();
        out.println("Nothing was changed. No other node answers. If they are lost, make sure that");
        out.println("they do not start again, and repeat this command with:");
        out.println("  --without " + String.join(",", others.keySet()));
        return;
      }
      Path previous = recovery.complete(suspend, System.getProperty("user.name", ""));
      out.println();
      out.println("node " + node + " is now the only member of the cluster");
      out.println("previous data moved to " + previous);
      if (suspend) {
        out.println("suspended zones: " + String.join(", ", recovery.zones()));
      }
      out.println("start it with: " + start);
      out.println(
          "then add other machines with \"mailraft node token\"; \"mailraft node join --name NAME\" keeps the name of a lost node");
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
            "; if a majority of the cluster can run, start this node instead; \"mailraft shard recover\" then continues a shard without a majority. Otherwise, stop them,"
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
