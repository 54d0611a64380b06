package io.mailraft.node;

import io.mailraft.api.member.JoinRequest;
import io.mailraft.config.LoadedConfig;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.node.MembershipFile;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.Setting;
import io.mailraft.config.value.BindErrors;
import io.mailraft.config.value.HostPort;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.raft.Formats;
import io.mailraft.queue.recovery.StoppedQueue;
import io.mailraft.security.join.ClusterJoin;
import java.io.IOException;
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
import java.util.stream.Stream;

/** The command {@code mailraft node join}, on a machine whose node is stopped or new. */
final class JoinCommand {
  static final String HELP =
      """
      Usage: mailraft node join [--token-file FILE] [--name NAME] [--address HOST:PORT]
                                [--replace NAME] [-d DIR | -c FILE]
      Makes this machine a node of the cluster that created the token ("mailraft node
      token"). Writes the settings and keys from the cluster to the data directory.
      Start the node afterwards. If interrupted, run the command again.
        --token-file FILE   file with the token; without it, the command asks for the
                            token, or reads it from standard input
        --name NAME         name of the new node; without it, the cluster chooses one
        --address HOST:PORT address of this machine for the other nodes; without it,
                            the one from which it reaches them, and port 7100
        --replace NAME      remove this dead node when the new one has copied all data;
                            a node that has lost its data can replace itself
        -d, --directory DIR, -c, --config FILE
                            the node's settings, as for "mailraft start"
        -h, --help          this text
      Exit status: 0 if the node can be started, 2 for a wrong command line, 74 if the
      cluster refuses or cannot be reached, 78 for invalid settings.
      """;

  /** Settings that come from the cluster. */
  private static final Set<String> RECEIVED =
      Set.of("cluster.name", "cluster.shards", "cluster.replicas");

  private JoinCommand() {}

  /**
   * Runs the command.
   *
   * @return whether this machine was a node of the cluster before and has lost its data, so that it
   *     must rejoin
   * @throws IllegalArgumentException if the token is no token
   * @throws ConfigException if settings of this machine contradict the join
   * @throws IOException if the machine cannot join; the message says why
   */
  static boolean run(LoadedConfig loaded, JoinOptions options, PrintStream out)
      throws IOException, ConfigException, InterruptedException {
    MailraftConfig config = loaded.config();
    Path data = config.node().dataDir();
    refuseSecondJoin(config);
    Optional<Setting> id = given(loaded, "node.id");
    refuseContradictions(loaded, id, options);
    String token = options.readToken();
    DataDirectory.prepare(data);
    try (DataDirectoryLock _ = DataDirectoryLock.take(data)) {
      HostPort address =
          options.address().isPresent() ? options.address().get() : ClusterJoin.ownAddress(token);
      checkAddress(address);
      refuseToLoseMail(config, out);
      MembershipFile received =
          new ClusterJoin(
                  data,
                  config.node().secretsKeyFile().orElse(data.resolve("secrets.key")),
                  config.cluster().tls().filter(files -> !files.issued()),
                  JoinRequest.newBuilder()
                      .setVersion(Version.text())
                      .setLevel(Formats.LEVEL)
                      .build(),
                  InstantSource.system(),
                  out::println)
              .join(
                  token,
                  options.name().or(() -> id.map(Setting::value)),
                  address,
                  options.replaced());
      Set<String> others = new TreeSet<>(received.peers().keySet());
      others.remove(received.node());
      out.println(
          "this machine is node %s of cluster %s, with %s"
              .formatted(received.node(), received.cluster(), String.join(", ", others)));
      if (options.replaced().filter(received.node()::equals).isPresent()) {
        return true;
      }
    }
    out.println("start it with: " + startCommand(options.node().file()));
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

  private static Optional<Setting> given(LoadedConfig loaded, String key) {
    return given(loaded).filter(setting -> setting.key().equals(key)).findFirst();
  }

  /** Returns the settings that the operator has given, not an earlier cluster. */
  private static Stream<Setting> given(LoadedConfig loaded) {
    String received = MembershipFile.in(loaded.config().node().dataDir()).toString();
    return loaded.settings().stream()
        .filter(
            setting ->
                !setting.origin().equals(Setting.DEFAULT)
                    && !setting.origin().startsWith(received));
  }

  private static void refuseContradictions(
      LoadedConfig loaded, Optional<Setting> id, JoinOptions options) throws ConfigException {
    if (id.isPresent()
        && options.name().filter(name -> !name.equals(id.get().value())).isPresent()) {
      throw new ConfigException(
          id.get().origin()
              + ": node.id is "
              + id.get().value()
              + ", and --name "
              + options.name().get()
              + "; remove one of them");
    }
    List<Setting> contradictions =
        given(loaded)
            .filter(
                setting ->
                    RECEIVED.contains(setting.key()) || setting.key().startsWith("cluster.peers"))
            .toList();
    if (!contradictions.isEmpty()) {
      throw new ConfigException(
          contradictions.stream()
              .map(
                  setting ->
                      setting.origin()
                          + ": "
                          + setting.key()
                          + ": a new node gets this setting from the cluster; remove it")
              .collect(Collectors.joining("\n")));
    }
  }

  /** Checks whether the new node will be able to listen on its address. */
  private static void checkAddress(HostPort address) throws IOException {
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(address.toSocketAddress());
    } catch (IOException e) {
      throw BindErrors.describe(address, "--address", e);
    }
  }

  /** Returns the command that starts the node. */
  static String startCommand(Optional<Path> settings) {
    Path current = Path.of("").toAbsolutePath();
    return settings
        .map(
            file -> {
              if (file.startsWith("/etc/mailraft")) {
                return "systemctl start mailraft";
              }
              // The script replaces -d by -c, and changes to the directory.
              return current.equals(file.getParent())
                  ? "mailraft start -d " + current
                  : "mailraft start -c " + file;
            })
        .orElse("mailraft start");
  }
}
