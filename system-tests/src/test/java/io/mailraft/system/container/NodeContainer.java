package io.mailraft.system.container;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.api.command.InspectContainerResponse;
import com.google.protobuf.util.JsonFormat;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.demo.cluster.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.testcontainers.containers.Container.ExecResult;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.images.builder.Transferable;

/**
 * Node in a container of the image. The container publishes no ports, so the test must run on the
 * machine of the container engine.
 */
final class NodeContainer implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofMinutes(4);

  private static final int SMTP_PORT = 2525;
  private static final String READY = " ready: ";

  /** In the volume, because {@code node join} writes a file beside the settings. */
  private static final String SETTINGS = "/var/lib/mailraft/mailraft.yaml";

  private static final String TOKEN = "/var/lib/mailraft/token";

  final String name;
  private final GenericContainer<?> container;

  /**
   * Creates a container without starting it.
   *
   * @param name name of the node, and of its host in the network
   * @param sink host that gets all mail
   */
  NodeContainer(String name, Network network, InetSocketAddress sink) {
    this.name = name;
    String settings =
        """
        node: { id: %1$s, dataDir: /var/lib/mailraft/data }
        smtp: { listen: "0.0.0.0:%2$d", allow: [%3$s/32] }
        zones: { default: { host: %3$s, port: %4$d } }
        delivery: { helo: %1$s.example, retry: [1s] }
        log: { messages: false }
        """
            .formatted(name, SMTP_PORT, sink.getAddress().getHostAddress(), sink.getPort());
    container = new GenericContainer<>("mailraft:latest");
    container
        .withImagePullPolicy(_ -> false)
        .withNetwork(network)
        .withNetworkAliases(name)
        .withEnv("MAILRAFT_SETTINGS", SETTINGS)
        .withEnv("MAILRAFT_JAVA_OPTS", "-XX:TieredStopAtLevel=1")
        .withCopyToContainer(Transferable.of(settings), SETTINGS)
        .waitingFor(Wait.forLogMessage(".*" + READY + ".*\\s", 1).withStartupTimeout(TIMEOUT));
  }

  /** Starts the first node of a cluster. */
  void start() {
    container.start();
  }

  /** Joins the cluster that has issued the token, and starts the node. */
  void join(String token) {
    container
        .withCopyToContainer(Transferable.of(token), TOKEN)
        .withCreateContainerCmdModifier(create -> create.withEntrypoint("bash", "-ec"))
        .setCommandParts(
            new String[] {
              """
              [ -e %s.joined ] || mailraft node join --token-file %s --address %s
              exec mailraft start
              """
                  .formatted(SETTINGS, TOKEN, raftAddress())
            });
    container.start();
  }

  String raftAddress() {
    return name + ":7100";
  }

  /** Returns the SMTP address, which can change at a restart. */
  InetSocketAddress smtp() {
    InspectContainerResponse state = container.getCurrentContainerInfo();
    return new InetSocketAddress(
        state.getNetworkSettings().getNetworks().values().iterator().next().getIpAddress(),
        SMTP_PORT);
  }

  /** Sends SIGKILL, and waits until the container has stopped. */
  void kill() throws InterruptedException, TimeoutException {
    container.getDockerClient().killContainerCmd(container.getContainerId()).exec();
    Await.until(TIMEOUT, name + " has stopped", () -> !container.isRunning());
  }

  /** Stops the container if it runs, starts it with the same volume, and waits for the node. */
  void restart() throws InterruptedException, TimeoutException {
    long before = readyLines();
    container.getDockerClient().restartContainerCmd(container.getContainerId()).exec();
    Await.until(TIMEOUT, name + " is ready again", () -> readyLines() > before);
  }

  private long readyLines() {
    return container.getLogs().lines().filter(line -> line.contains(READY)).count();
  }

  /** Runs {@code mailraft} in the container. */
  ExecResult run(String... arguments) throws InterruptedException {
    try {
      return container.execInContainer(
          Stream.concat(Stream.of("mailraft"), Stream.of(arguments)).toArray(String[]::new));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Runs {@code mailraft} in the container, checks its success, and returns its output. */
  String output(String... arguments) throws InterruptedException {
    ExecResult result = run(arguments);
    assertThat(result.getExitCode()).as(result.getStderr()).isZero();
    return result.getStdout();
  }

  /** Returns the status of the cluster; empty if the node does not answer. */
  Optional<StatusResponse> status() throws InterruptedException {
    String json = run("status", "--output", "json").getStdout();
    if (json.isBlank()) {
      return Optional.empty();
    }
    try {
      StatusResponse.Builder status = StatusResponse.newBuilder();
      JsonFormat.parser().ignoringUnknownFields().merge(json, status);
      return Optional.of(status.build());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Copies the log to {@code target/cluster-logs}, and removes the container with its volume. */
  @Override
  public void close() throws IOException {
    try (container) {
      if (container.getContainerId() != null) {
        Path logs = Path.of(System.getProperty("mailraft.root"), "target/cluster-logs/containers");
        Files.writeString(
            Files.createDirectories(logs).resolve(name + ".log"), container.getLogs());
      }
    }
  }
}
