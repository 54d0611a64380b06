package io.mailraft.node;

import io.mailraft.api.member.JoinRequest;
import io.mailraft.config.ConfigLoader;
import io.mailraft.config.LoadedConfig;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.node.MembershipFile;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.Setting;
import io.mailraft.config.value.BindErrors;
import io.mailraft.config.value.HostPort;
import io.mailraft.node.log.LoggingSetup;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.recovery.StoppedQueue;
import io.mailraft.replication.raft.Formats;
import io.mailraft.runtime.file.TextFiles;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.security.join.ClusterJoin;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code mailraft node join}, on a machine whose node is stopped or new. */
@Command(
    name = "join",
    customSynopsis = {
      "mailraft node join [--token-file FILE] [--name NAME]",
      "         [--address HOST:PORT] [--replace NAME] [-d DIR | -c FILE]"
    },
    description =
        "Makes this machine a node of the cluster that created the token (\"mailraft node token\"). Writes the settings and keys from the cluster to the data directory. Waits up to two minutes if the other nodes are starting. Then run \"mailraft setup\", or start the node. If interrupted, run the command again.",
    footer =
        "Exit status: 0 if the node can be started, 2 for a wrong command line, 74 if the cluster refuses or cannot be reached, 78 for invalid settings.")
final class JoinCommand extends LocalCommand {
  private static final int TOKEN_CHARS_MAX = 4096;

  /** Settings that come from the cluster. */
  private static final Set<String> RECEIVED =
      Set.of("cluster.name", "cluster.shards", "cluster.replicas");

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description =
          "File with the token. Without it, the command asks for the token, or reads it from standard input.")
  private Optional<Path> tokenFile = Optional.empty();

  @Option(
      names = "--name",
      paramLabel = "NAME",
      description = "Name of the new node. Without it, the cluster chooses one.")
  private Optional<String> name = Optional.empty();

  @Option(
      names = "--address",
      paramLabel = "HOST:PORT",
      description =
          "Address of this machine for the other nodes. Without it, the one from which it reaches them, and port 7100.")
  private Optional<HostPort> ownAddress = Optional.empty();

  @Option(
      names = "--replace",
      paramLabel = "NAME",
      description =
          "Removes this dead node when the new one has copied all data. A node that has lost its data can replace itself.")
  private Optional<String> replaced = Optional.empty();

  @Override
  void readOptions(List<String> options) {
    // First, because other errors quote the argument.
    if (options.stream().anyMatch(ClusterJoin::isToken)) {
      throw new IllegalArgumentException(
          "the join token must not be an argument, because other users can see arguments; omit it,"
              + " and the command asks for it, or use --token-file FILE");
    }
    super.readOptions(options);
  }

  @Override
  int run(LoadedConfig loaded, PrintStream out, PrintStream err)
      throws ConfigException, IOException, InterruptedException {
    var _ = RunAsUser.check(loaded.config().node());
    LoggingSetup logs = LoggingSetup.apply(loaded.config().log());
    boolean isReturning;
    try {
      isReturning = join(loaded, out);
    } catch (IllegalArgumentException e) {
      err.println("mailraft: " + e.getMessage());
      return USAGE;
    } finally {
      logs.close();
    }
    return isReturning
        ? RejoinCommand.rejoin(ConfigLoader.load(sources()).config(), false, startCommand(), out)
        : OK;
  }

  /**
   * Joins the cluster.
   *
   * @return whether this machine was a node of the cluster before and has lost its data, so that it
   *     must rejoin
   * @throws IllegalArgumentException if the token is no token
   * @throws ConfigException if settings of this machine contradict the join
   * @throws IOException if the machine cannot join; the message says why
   */
  private boolean join(LoadedConfig loaded, PrintStream out)
      throws IOException, ConfigException, InterruptedException {
    MailraftConfig config = loaded.config();
    Path data = config.node().dataDir();
    refuseSecondJoin(config);
    Optional<Setting> id = loaded.given("node.id");
    refuseContradictions(loaded, id);
    Optional<String> former =
        JoinedFile.node(file()).filter(node -> replaced.equals(Optional.of(node)));
    String token = readToken();
    DataDirectory.prepare(data);
    try (DataDirectoryLock _ = DataDirectoryLock.take(data)) {
      HostPort address = ownAddress.isPresent() ? ownAddress.get() : ClusterJoin.ownAddress(token);
      Optional<HostPort> listen = config.cluster().listen();
      checkAddress(listen.orElse(address), listen.isPresent() ? "cluster.listen" : "--address");
      refuseToLoseMail(config, out);
      MembershipFile received =
          new ClusterJoin(
                  data,
                  config.node().secretsKeyFile().orElse(data.resolve("secrets.key")),
                  config.cluster().tls().filter(files -> !files.issued()),
                  JoinRequest.newBuilder()
                      .setVersion(Version.text())
                      .setLevel(Formats.LEVEL)
                      .setRack(config.node().rack())
                      .build(),
                  InstantSource.system(),
                  out::println)
              .join(
                  token, name.or(() -> id.map(Setting::value)).or(() -> former), address, replaced);
      // It describes the cluster that this machine has formed alone.
      SettingsRecord.FIRST_START.delete(data);
      Set<String> others = new TreeSet<>(received.peers().keySet());
      others.remove(received.node());
      out.println(
          "this machine is node %s of cluster %s, with %s"
              .formatted(received.node(), received.cluster(), String.join(", ", others)));
      if (replaced.filter(received.node()::equals).isPresent()) {
        return true;
      }
    }
    out.println(
        "start it with ports for clients: "
            + ShellCommand.of("mailraft setup")
            + nodeOptions()
            + "\nor with its present settings: "
            + startCommand());
    out.println(
        "it then copies the queue from the other nodes; \"mailraft status\" shows the progress");
    return false;
  }

  private static void refuseSecondJoin(MailraftConfig config) throws IOException {
    Path file = MembershipFile.in(config.node().dataDir());
    if (Files.exists(file) && !StoppedQueue.isRemoved(Node.settings(config))) {
      throw new IOException(
          "this machine is already node %s of cluster %s: start it; to join another cluster, move %s away"
              .formatted(
                  config.node().id(),
                  config.cluster().name(),
                  config.node().dataDir().toAbsolutePath()));
    }
  }

  /** Checks that a node that ran alone before, as after the installation, has no mail. */
  private static void refuseToLoseMail(MailraftConfig config, PrintStream out)
      throws IOException, InterruptedException {
    QueueSettings settings = Node.settings(config);
    Optional<Path> directory = StoppedQueue.directory(settings);
    if (directory.isEmpty() || StoppedQueue.isRemoved(settings)) {
      return;
    }
    out.println("checking whether this node has mail");
    long deliveries = StoppedQueue.openDeliveries(settings, InstantSource.system());
    if (deliveries > 0) {
      throw new IOException(
          "this node has undelivered mail in its own queue (deliveries: %d), and would lose it: start it until the mail is delivered, or move %s away"
              .formatted(deliveries, directory.get()));
    }
  }

  private void refuseContradictions(LoadedConfig loaded, Optional<Setting> id)
      throws ConfigException {
    if (id.isPresent() && name.filter(given -> !given.equals(id.get().value())).isPresent()) {
      throw new ConfigException(
          id.get().origin()
              + ": node.id is "
              + id.get().value()
              + ", and --name "
              + name.get()
              + "; remove one of them");
    }
    List<Setting> contradictions =
        loaded
            .given()
            .filter(setting ->
                RECEIVED.contains(setting.key()) || setting.key().startsWith("cluster.peers"))
            .toList();
    if (!contradictions.isEmpty()) {
      throw new ConfigException(
          contradictions.stream()
              .map(setting ->
                  setting.origin()
                      + ": "
                      + setting.key()
                      + ": a new node gets this setting from the cluster; remove it")
              .collect(Collectors.joining("\n")));
    }
  }

  /** Checks whether the new node will be able to listen on its address. */
  private static void checkAddress(HostPort address, String setting) throws IOException {
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(address.toSocketAddress());
    } catch (IOException e) {
      throw BindErrors.describe(address, setting, e);
    }
  }

  /**
   * Reads the token from the file, the terminal or standard input.
   *
   * @throws IllegalArgumentException if there is none
   */
  @SuppressWarnings("SystemConsoleNull") // Since JDK 25, it is null again without a terminal.
  private String readToken() throws IOException {
    String token;
    Console console = System.console();
    if (tokenFile.isPresent() && !tokenFile.get().toString().equals("-")) {
      try (InputStream in = Files.newInputStream(tokenFile.get())) {
        token = TextFiles.firstLine(in, TOKEN_CHARS_MAX);
      }
    } else if (console != null && console.isTerminal()) {
      char[] typed = console.readPassword("Join token: ");
      token = typed == null ? "" : new String(typed);
    } else {
      token = TextFiles.firstLine(System.in, TOKEN_CHARS_MAX);
    }
    if (token.isBlank()) {
      throw new IllegalArgumentException(
          "the join token is missing; \"mailraft node token\" on a running node prints one; give it"
              + " on standard input, or with --token-file FILE");
    }
    return token.strip();
  }
}
