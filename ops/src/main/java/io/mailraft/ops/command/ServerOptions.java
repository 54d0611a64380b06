package io.mailraft.ops.command;

import io.mailraft.api.AdminTokenFiles;
import io.mailraft.api.client.AdminClient;
import io.mailraft.config.ConfigLoader;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.node.AdminEndpoint;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.value.Durations;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;

/** Common options of all commands that talk to a node. */
final class ServerOptions {
  /** Output format. */
  enum Output {
    TEXT,
    JSON;

    /** Returns the name for completion and error messages. */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** The admin address of a node. */
  record Server(String host, int port) {}

  private static final String SERVER = "--server";

  /** Environment variable with the settings file of an installed node. */
  private static final String SETTINGS = "MAILRAFT_SETTINGS";

  @Option(
      names = SERVER,
      paramLabel = "HOST:PORT",
      defaultValue = "${env:MAILRAFT_SERVER:-127.0.0.1:9090}",
      converter = ServerConverter.class,
      description =
          "Admin address of a node. Without --server, -c and -d: $MAILRAFT_SERVER, that of the"
              + " settings in $MAILRAFT_SETTINGS, or 127.0.0.1:9090.")
  private Server server = new Server("127.0.0.1", 9090);

  @Option(
      names = {"-c", "--config"},
      paramLabel = "FILE",
      description = "Settings of the node, which contain its admin address.")
  private @Nullable Path config;

  @Option(
      names = {"-d", "--directory"},
      paramLabel = "DIR",
      description = "Directory of the node, as for \"mailraft start -d\".")
  private @Nullable Path directory;

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      defaultValue = "${env:MAILRAFT_TOKEN_FILE}",
      description =
          "File with the token of the node's admin port (default: $MAILRAFT_TOKEN_FILE,"
              + " that of the node selected by -c or -d, or ~/.mailraft/admin-ADDRESS-PORT.token).")
  private @Nullable Path tokenFile;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      defaultValue = "text",
      description = "Output format, text or json (default: ${DEFAULT-VALUE}).")
  private Output output = Output.TEXT;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      defaultValue = "10s",
      converter = TimeoutConverter.class,
      description = "Longest wait for an answer of the node, 1s to 1h (default: ${DEFAULT-VALUE}).")
  private Duration timeout = Duration.ofSeconds(10);

  private final CommandLine command;
  private @Nullable AdminClient client;

  ServerOptions(CommandLine command) {
    this.command = command;
  }

  /**
   * Returns the client of the selected node.
   *
   * @throws ParameterException if the options contradict each other or the settings are invalid
   */
  AdminClient client() {
    if (client == null) {
      client = open();
    }
    return client;
  }

  /**
   * Closes the client, if it was used. Warns if the last response can be outdated. Earlier ones do
   * not count, because commands that wait for a drain also see the change of a leader.
   */
  void close() {
    if (client != null) {
      client.outdatedReason().ifPresent(this::warnOutdated);
      client.close();
    }
  }

  void disconnect() {
    if (client != null) {
      client.close();
      client = null;
    }
  }

  Optional<Path> settingsFile() {
    return Optional.ofNullable(config)
        .or(() -> Optional.ofNullable(directory).map(path -> path.resolve("mailraft.yaml")));
  }

  private void warnOutdated(String reason) {
    command
        .getErr()
        .println(
            "mailraft: warning: the data of this node can be outdated: "
                + ConsoleText.printable(reason));
  }

  private AdminClient open() {
    boolean namesServer = command.getParseResult().hasMatchedOption(SERVER);
    if ((config != null || directory != null)
        && (namesServer || (config != null && directory != null))) {
      throw new ParameterException(command, "give only one of --server, --config and --directory");
    }
    if (config != null) {
      return open(Path.of(""), config);
    }
    if (directory != null) {
      return open(directory, directory.resolve("mailraft.yaml"));
    }
    Optional<String> installed = variable(SETTINGS);
    if (namesServer || installed.isEmpty() || variable("MAILRAFT_SERVER").isPresent()) {
      return AdminClient.of(server.host(), server.port(), Optional.ofNullable(tokenFile));
    }
    return open(Path.of(""), Path.of(installed.get()));
  }

  private static Optional<String> variable(String name) {
    return Optional.ofNullable(System.getenv(name)).filter(text -> !text.isEmpty());
  }

  /**
   * Returns a client of the node with these settings.
   *
   * @param base directory in which the node runs
   */
  private AdminClient open(Path base, Path file) {
    AdminEndpoint node;
    try {
      node = ConfigLoader.adminEndpoint(ConfigSources.of(Optional.of(file)));
    } catch (ConfigException e) {
      throw new ParameterException(command, String.valueOf(e.getMessage()), e);
    }
    Path token = AdminTokenFiles.inDataDirectory(base.resolve(node.dataDir()));
    return AdminClient.of(
        node.listen().host(),
        node.listen().port(),
        // Without a file there, the data directory is relative to another directory.
        Optional.ofNullable(tokenFile).or(() -> Optional.of(token).filter(Files::isReadable)));
  }

  boolean json() {
    return output == Output.JSON;
  }

  Duration timeout() {
    return timeout;
  }

  static final class TimeoutConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      try {
        return Duration.ofSeconds(Math.clamp(Durations.parse(text).toSeconds(), 1, 3600));
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(String.valueOf(e.getMessage()));
      }
    }
  }

  static final class ServerConverter implements ITypeConverter<Server> {
    @Override
    public Server convert(String text) {
      int colon = text.lastIndexOf(':');
      String host = colon < 0 ? "" : text.substring(0, colon);
      if (host.startsWith("[") && host.endsWith("]")) {
        host = host.substring(1, host.length() - 1);
      }
      if (!host.isEmpty() && text.substring(colon + 1).matches("[0-9]{1,5}")) {
        int port = Integer.parseInt(text.substring(colon + 1));
        if (port >= 1 && port <= 65535) {
          return new Server(host, port);
        }
      }
      throw new TypeConversionException("'" + text + "' is not HOST:PORT, like 127.0.0.1:9090");
    }
  }
}
