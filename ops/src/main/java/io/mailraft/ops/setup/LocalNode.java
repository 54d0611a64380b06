package io.mailraft.ops.setup;

import io.mailraft.api.admin.CheckStopRequest;
import io.mailraft.api.admin.CheckStopResponse;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.EffectiveSettingsRequest;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.config.LoadedConfig;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.config.problem.Setting;
import io.mailraft.config.value.HostPort;
import io.mailraft.ops.cluster.NodeCanStopCommand;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The process of the node on this machine: its settings in force, its ports and its restart. */
final class LocalNode {
  private static final Path PACKAGE_SETTINGS = Path.of("/etc/mailraft/mailraft.yaml");
  private static final String UNIT = "mailraft.service";
  private static final Duration START_MAX = Duration.ofMinutes(5);
  private static final Duration INTERVAL = Duration.ofMillis(500);
  private static final int CONNECT_MILLIS = 2_000;

  private final AdminCommand command;
  private final Path settings;
  private final boolean isService;

  /** Why the node was not ready when it was last asked. */
  private String reason = "";

  LocalNode(AdminCommand command, Path settings) throws IOException, InterruptedException {
    this.command = command;
    this.settings = settings.toAbsolutePath();
    this.isService =
        this.settings.equals(PACKAGE_SETTINGS)
            && Files.isDirectory(Path.of("/run/systemd/system"))
            && property("LoadState").equals("loaded");
  }

  private static String property(String name) throws IOException, InterruptedException {
    return ProgramResult.of("systemctl", "show", "--value", "--property=" + name, UNIT).output();
  }

  /** Returns the settings in force; empty if the node does not run. */
  Optional<List<Setting>> settingsInForce() throws AdminException {
    try {
      return Optional.of(
          command
              .rpc(
                  DocumentsGrpc.getEffectiveSettingsMethod(),
                  EffectiveSettingsRequest.getDefaultInstance())
              .getSettingsList()
              .stream()
              .map(each -> new Setting(each.getKey(), each.getValue(), each.getOrigin()))
              .toList());
    } catch (UnreachableException e) {
      reason = String.valueOf(e.getMessage());
      // The next process has another token.
      command.disconnect();
      return Optional.empty();
    }
  }

  /** Waits for a service that is starting, as it is directly after the installation. */
  void awaitService() throws AdminException, IOException, InterruptedException {
    if (!isService || !hasProcess() || isReady()) {
      return;
    }
    command.out().println("Waiting for the service, which is starting ...");
    command.out().flush();
    Deadline deadline = new Deadline(START_MAX);
    while (hasProcess() && !isReady()) {
      if (!deadline.pause(INTERVAL)) {
        return;
      }
    }
  }

  private static boolean hasProcess() throws IOException, InterruptedException {
    return Set.of("start-pre", "start", "running", "reload").contains(property("SubState"));
  }

  private boolean isReady() throws AdminException {
    try {
      StatusResponse status =
          command.rpc(ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
      reason = status.getReason();
      return status.getReady();
    } catch (UnreachableException e) {
      reason = String.valueOf(e.getMessage());
      command.disconnect();
      return false;
    }
  }

  /** Returns whether the node runs with the values that the setup file has in these settings. */
  boolean runsWith(LoadedConfig wanted) throws AdminException {
    return settingsInForce()
        .map(LocalNode::ofSetup)
        .equals(Optional.of(ofSetup(wanted.settings())));
  }

  private static Map<String, String> ofSetup(List<Setting> settings) {
    return settings.stream()
        .filter(setting -> setting.origin().contains("/" + SetupFile.NAME + ":"))
        .collect(Collectors.toMap(Setting::key, Setting::value, (first, _) -> first));
  }

  /** The admin port opens before the SMTP listeners. */
  private boolean serves(LoadedConfig wanted) throws AdminException {
    if (!isReady()) {
      return false;
    }
    for (SmtpConfig listener : wanted.config().smtp()) {
      if (ListenerOptions.portOption(listener).isPresent()) {
        try (Socket socket = new Socket()) {
          InetSocketAddress bound = listener.listen().toSocketAddress();
          // For 0.0.0.0, the JDK would look up the name of the machine, which need not exist.
          socket.connect(
              bound.getAddress().isAnyLocalAddress()
                  ? new InetSocketAddress(InetAddress.getLoopbackAddress(), bound.getPort())
                  : bound,
              CONNECT_MILLIS);
        } catch (IOException e) {
          reason = "cannot connect to " + listener.listen() + ": " + e.getMessage();
          return false;
        }
      }
    }
    return true;
  }

  /**
   * Checks that the node could bind an address.
   *
   * @param remedy what else the operator can do
   */
  void checkPort(HostPort address, String remedy) throws AdminException, SetupException {
    boolean isOwn =
        settingsInForce().orElse(List.of()).stream()
            .filter(setting -> setting.key().startsWith("smtp") || setting.key().startsWith("http"))
            .anyMatch(setting ->
                setting.key().endsWith(".listen")
                    && setting.value().endsWith(":" + address.port()));
    if (isOwn) {
      return;
    }
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(address.toSocketAddress());
    } catch (IOException e) {
      throw new SetupException(
          "cannot use %s: %s. Nothing was changed.\n\"ss -ltnp sport = :%d\" shows a program that has the port. Stop it, or %s."
              .formatted(address, e.getMessage(), address.port(), remedy),
          e);
    }
  }

  /** Refuses settings for which a node that the majority needs would have to restart. */
  void checkRestart(LoadedConfig wanted)
      throws AdminException, IOException, InterruptedException, SetupException {
    String refusal;
    if (runsWith(wanted)) {
      return;
    } else if (settingsInForce().isPresent()) {
      CheckStopResponse check =
          command.rpc(ClusterGrpc.getCheckStopMethod(), CheckStopRequest.getDefaultInstance());
      if (check.getObstacle().isEmpty()) {
        return;
      }
      refusal = NodeCanStopCommand.text(check);
    } else if (isService && hasProcess()) {
      refusal = "The majority may need the node, which runs, but does not answer: " + reason;
    } else {
      return;
    }
    throw new SetupException(
        "the new settings need a restart. Nothing was changed.\n"
            + refusal
            + "\nWith --force, the node restarts nevertheless.");
  }

  /**
   * Makes the node run with the settings, and waits until it accepts mail. If the service does not
   * start with them, it returns to the previous ones.
   *
   * @param wait time for the operator to restart a node that is no service
   */
  void activate(LoadedConfig wanted, SetupFile file, Duration wait)
      throws AdminException, IOException, InterruptedException, SetupException {
    if (!runsWith(wanted)) {
      if (isService) {
        restart(wanted, file);
      } else {
        awaitOperator(wanted, wait);
      }
    }
    Deadline deadline = new Deadline(START_MAX);
    while (!serves(wanted)) {
      if (!deadline.pause(INTERVAL)) {
        throw new SetupException(
            "the node is not ready: " + reason + "; see \"mailraft status\", and run this again");
      }
    }
    file.confirm();
  }

  private void restart(LoadedConfig wanted, SetupFile file)
      throws AdminException, IOException, InterruptedException, SetupException {
    boolean ran = hasProcess();
    command.out().println((ran ? "Restarting" : "Starting") + " the service mailraft ...");
    ProgramResult restart = ProgramResult.of("systemctl", "restart", UNIT);
    command.disconnect();
    Deadline deadline = new Deadline(START_MAX);
    while (restart.status() == 0 && hasProcess()) {
      if (serves(wanted)) {
        return;
      }
      if (!deadline.pause(INTERVAL)) {
        throw new SetupException(
            "the node is not ready: " + reason + "; see \"mailraft status\", and run this again");
      }
    }
    String log =
        ProgramResult.of("journalctl", "--unit=" + UNIT, "--lines=8", "--output=cat").output();
    String failure = "the service does not start:\n" + (restart.output() + "\n" + log).strip();
    if (!ran) {
      // With the previous settings, a new node would join the majority without its listeners.
      ProgramResult stop = ProgramResult.of("systemctl", "stop", UNIT);
      throw new SetupException(
          (failure + "\n" + stop.output()).strip()
              + (file.revert() ? "\nThe previous settings are restored." : ""));
    }
    if (!file.revert()) {
      throw new SetupException(failure);
    }
    if (ProgramResult.of("systemctl", "restart", UNIT).status() == 0) {
      awaitService();
    }
    throw new SetupException(
        failure
            + "\nThe previous settings are restored"
            + (isReady()
                ? ", and the node runs again."
                : ", but the node is not ready; see \"journalctl -u mailraft\"."));
  }

  private void awaitOperator(LoadedConfig wanted, Duration wait)
      throws AdminException, InterruptedException, SetupException {
    Path directory = settings.resolveSibling("");
    String advice =
        (settingsInForce().isPresent() ? "Stop the node, and start it again" : "Start the node")
            + ": "
            + (settings.endsWith("mailraft.yaml") && directory.equals(Path.of("").toAbsolutePath())
                ? ShellCommand.of("mailraft start -d %s", directory)
                : ShellCommand.of("mailraft start -c %s", settings));
    if (wait.isPositive()) {
      command.out().println(advice + "\nWaiting for it ...");
    }
    Deadline deadline = new Deadline(wait);
    while (!runsWith(wanted)) {
      if (!deadline.pause(INTERVAL)) {
        throw new SetupException(
            "the node does not run with the new settings yet. "
                + advice
                + "\nThen run this command again.");
      }
    }
  }
}
