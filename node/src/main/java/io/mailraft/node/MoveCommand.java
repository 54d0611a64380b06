package io.mailraft.node;

import static com.google.common.base.Preconditions.checkArgument;

import io.mailraft.config.LoadedConfig;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.value.HostPort;
import io.mailraft.queue.recovery.AddressChange;
import io.mailraft.queue.recovery.StoppedQueue;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The command {@code mailraft node move}, on a machine whose node is stopped. */
@Command(
    name = "move",
    customSynopsis = "mailraft node move NAME=HOST:PORT... [-d DIR | -c FILE]",
    description =
        "Sets new addresses for the connections between nodes, and keeps all data. Run it on each node that has moved, while this node is stopped, and name all nodes that have moved. The other nodes can keep running. To correct a mistake, run it again.",
    footer =
        "Exit status: 0 if the node can be started, 2 for a wrong command line or address, 74 if the node runs, or a file cannot be used, 78 for invalid settings.")
final class MoveCommand extends LocalCommand {
  @Parameters(
      arity = "1..*",
      paramLabel = "NAME=HOST:PORT",
      description =
          "A node, and the address at which the others reach it, like n1=192.0.2.11:7100.")
  private List<String> moves = new ArrayList<>();

  private Map<String, HostPort> addresses() {
    Map<String, HostPort> addresses = new TreeMap<>();
    for (String move : moves) {
      int equals = move.indexOf('=');
      checkArgument(
          equals > 0 && move.contains(":"),
          "%s is not NAME=HOST:PORT, like n1=192.0.2.11:7100",
          move);
      String node = move.substring(0, equals);
      HostPort address = HostPort.parse(move.substring(equals + 1));
      checkArgument(address.port() > 0, "the port of %s is 0", node);
      checkArgument(addresses.put(node, address) == null, "%s is given twice", node);
    }
    return addresses;
  }

  @Override
  int run(LoadedConfig loaded, PrintStream out, PrintStream err)
      throws ConfigException, IOException {
    MailraftConfig config = loaded.config();
    var _ = RunAsUser.check(config.node());
    JoinedFile.check(file(), config);
    Path data = config.node().dataDir();
    if (!StoppedQueue.exists(data)) {
      throw new IOException(
          data.toAbsolutePath()
              + " has no data of a node; mount its disk, or select the node with -c or -d");
    }
    DataDirectory.prepare(data);
    try (DataDirectoryLock _ = DataDirectoryLock.take(data)) {
      Map<String, HostPort> addresses = addresses();
      AddressChange.apply(
              Node.settings(config),
              addresses,
              InstantSource.system(),
              warning -> err.println("mailraft: warning: " + warning))
          .forEach((node, address) ->
              out.println(
                  node + " " + address + (addresses.containsKey(node) ? "" : " (unchanged)")));
    } catch (IllegalArgumentException e) {
      err.println("mailraft: " + e.getMessage());
      return USAGE;
    }
    out.println(
        "replace old addresses in the settings, too; then start "
            + config.node().id()
            + " with: "
            + startCommand());
    return OK;
  }
}
