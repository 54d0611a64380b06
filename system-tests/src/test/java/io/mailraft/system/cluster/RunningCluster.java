package io.mailraft.system.cluster;

import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Cluster and its sink. The cluster can serve several test classes, one after the other, because
 * each start of a node costs seconds of CPU time.
 */
final class RunningCluster implements AutoCloseable {
  /** Clusters that no test class uses now. Their processes end with this JVM. */
  private static final Queue<RunningCluster> IDLE = new ConcurrentLinkedQueue<>();

  /** Shows that the size of messages does not depend on the heap (I9). */
  private static final String SMALL_HEAP = "-Xmx128m";

  private static final Duration RESTORE_TIME_MAX = Duration.ofSeconds(30);

  final LocalCluster cluster;
  private final SmtpSink sink;
  private volatile SinkScript script = SinkScript.OBEDIENT;
  private volatile Consumer<SmtpSink.Received> onMessage = received -> {};
  private String firstDocument = "";
  private int groups;

  private RunningCluster(int nodes, String sinkAddress, UnaryOperator<LocalCluster.Options> options)
      throws IOException {
    InetAddress address = InetAddress.ofLiteral(sinkAddress);
    sink =
        SmtpSink.start(
            SmtpSink.Options.of(received -> onMessage.accept(received))
                .withListen(new InetSocketAddress(address, 0))
                .withScript(point -> script.at(point)));
    try {
      cluster =
          LocalCluster.create(
              options.apply(
                  LocalCluster.Options.of(nodes, sink.port())
                      .withSink(new InetSocketAddress(address, sink.port()))
                      .withSettings(ClusterRun.QUICK_RETRY)));
    } catch (IOException | RuntimeException e) {
      sink.close();
      throw e;
    }
  }

  /** Creates a cluster, without starting it. */
  static RunningCluster create(
      int nodes, String sinkAddress, UnaryOperator<LocalCluster.Options> options)
      throws IOException {
    return new RunningCluster(nodes, sinkAddress, options);
  }

  /**
   * Returns a cluster that an earlier test class has used, or a new one. All nodes run, the queue
   * is empty, and the settings are those of a new cluster. A cluster that cannot be restored to
   * this state is replaced.
   */
  static RunningCluster reuse(int nodes) throws Exception {
    for (RunningCluster idle : List.copyOf(IDLE)) {
      if (idle.cluster.nodes().size() == nodes && IDLE.remove(idle)) {
        Optional<String> difference = idle.restore();
        if (difference.isEmpty()) {
          return idle;
        }
        System.err.println("cluster is not used again: " + difference.get());
        idle.close();
      }
    }
    RunningCluster created =
        create(
            nodes,
            "127.0.0.1",
            options ->
                (nodes == 1 ? options.withJavaOptions(SMALL_HEAP) : options)
                    .withSettings(ClusterRun.SHARED_SETTINGS));
    try {
      created.cluster.startAll(ClusterRun.TIMEOUT);
      created.firstDocument = created.document();
      created.groups = created.status().getGroupsCount();
      return created;
    } catch (Exception e) {
      created.close();
      throw e;
    }
  }

  private NodeProcess node() {
    return cluster.nodes().getFirst();
  }

  private StatusResponse status() throws UnreachableException {
    return cluster.status(node());
  }

  private String document() {
    return CommandResult.expect(0, node(), "config", "get").replaceFirst("version: .*\n", "");
  }

  /** Restores the state of a new cluster. Returns what differs, if that is not possible. */
  private Optional<String> restore() throws Exception {
    try {
      cluster.startAll(ClusterRun.TIMEOUT);
      if (!document().equals(firstDocument)) {
        Path file = Files.writeString(cluster.directory().resolve("first.yaml"), firstDocument);
        CommandResult.expect(
            0,
            node(),
            "config",
            "apply",
            "-f",
            file.toString(),
            "--force",
            "--reroute-to",
            "default");
      }
      awaitDocument();
      // Fails if no mail waits.
      var _ = CommandResult.of(node(), "message", "retry", "--reason", "end of a test", "--yes");
      cluster.awaitDrained(RESTORE_TIME_MAX);
      return difference(status());
    } catch (IOException | TimeoutException | UnreachableException | AssertionError e) {
      return Optional.of(e.toString());
    }
  }

  /** Waits until all nodes use the newest cluster document. */
  private void awaitDocument() throws Exception {
    String applied =
        "document applied "
            + CommandResult.expect(0, node(), "config", "get")
                .lines()
                .findFirst()
                .orElseThrow()
                .replace(": ", "=")
            + "\n";
    for (NodeProcess node : cluster.nodes()) {
      Await.until(
          RESTORE_TIME_MAX,
          node.id() + " uses the cluster document",
          () -> hasLogged(node, applied));
    }
  }

  private static boolean hasLogged(NodeProcess node, String text) {
    try {
      return Files.readString(node.errorLog()).contains(text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Optional<String> difference(StatusResponse status) {
    boolean isLikeNew =
        status.getGroupsCount() == groups
            && status.getNodesList().stream().allMatch(NodeStatus::getLive)
            && status.getNodesList().stream().noneMatch(NodeStatus::hasDrain)
            && status.getSuspensionsCount() + status.getActionsCount() == 0;
    return isLikeNew ? Optional.empty() : Optional.of(status.toString());
  }

  /** Connects the sink with a test class. */
  void use(SinkScript newScript, Consumer<SmtpSink.Received> newConsumer) {
    script = newScript;
    onMessage = newConsumer;
  }

  /** Keeps the cluster for the next test class. Shards cannot be removed, so it ends with more. */
  void release() throws IOException {
    use(SinkScript.OBEDIENT, received -> {});
    if (hasNewShards()) {
      close();
      return;
    }
    try {
      cluster.requireNoFatalError();
    } finally {
      IDLE.add(this);
    }
  }

  private boolean hasNewShards() {
    try {
      return status().getGroupsCount() != groups;
    } catch (UnreachableException e) {
      return false; // The node was killed. It is started again for the next class.
    }
  }

  int sinkPort() {
    return sink.port();
  }

  @Override
  public void close() throws IOException {
    try (sink;
        cluster) {
      // Closes both, even if one fails.
    }
  }
}
