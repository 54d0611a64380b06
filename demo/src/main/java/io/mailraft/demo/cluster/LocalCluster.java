package io.mailraft.demo.cluster;

import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.GroupStatus;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.admin.VerifyStateRequest;
import io.mailraft.api.admin.VerifyStateResponse;
import io.mailraft.api.admin.ZoneStatus;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminRefusedException;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Cluster of node processes on this machine. The nodes listen on free ports. All files are in one
 * directory, except for data directories that a {@link NodeEnvironment} names. Unless the settings
 * name a name server, nodes on 127.0.0.1 get one that knows no name.
 */
public final class LocalCluster implements AutoCloseable {
  private static final int NODES_MAX = 9;
  private static final Duration CALL_TIME_MAX = Duration.ofSeconds(5);

  /**
   * Settings of a cluster.
   *
   * @param nodes number of members at first, named n1, n2, ...
   * @param additionalNodes number of further nodes that can join the cluster later; if it is not 0,
   *     all nodes have certificates
   * @param shards number of shards
   * @param replicas replicas of each shard; 0: the default
   * @param sink destination of all mail of the zone default
   * @param settings additional sections of every config file, as YAML; empty for none
   * @param javaOptions additional JVM options of every node
   * @param launcher starts the node processes
   * @param environments environments by node name; other nodes use {@link NodeEnvironment#DEFAULT}
   * @param keep whether {@link #close} keeps the directory
   */
  public record Options(
      int nodes,
      int additionalNodes,
      int shards,
      int replicas,
      InetSocketAddress sink,
      String settings,
      List<String> javaOptions,
      NodeLauncher launcher,
      Map<String, NodeEnvironment> environments,
      boolean keep) {
    public Options {
      if (nodes < 1 || additionalNodes < 0 || nodes + additionalNodes > NODES_MAX) {
        throw new IllegalArgumentException(
            "number of nodes must be 1 to " + NODES_MAX + ": " + (nodes + additionalNodes));
      }
      javaOptions = List.copyOf(javaOptions);
      environments = Map.copyOf(environments);
    }

    /**
     * Returns settings for nodes that the script {@code mailraft} starts, with a sink on 127.0.0.1.
     */
    public static Options of(int nodes, int sinkPort) {
      return new Options(
          nodes,
          0,
          1,
          0,
          new InetSocketAddress(InetAddress.ofLiteral(NodeEnvironment.LOOPBACK), sinkPort),
          "",
          List.of(),
          NodeLauncher.script(),
          Map.of(),
          false);
    }

    /** Returns a copy with this number of nodes that can join the cluster later. */
    public Options withAdditionalNodes(int number) {
      return new Options(
          nodes,
          number,
          shards,
          replicas,
          sink,
          settings,
          javaOptions,
          launcher,
          environments,
          keep);
    }

    /** Returns a copy with another number of shards. */
    public Options withShards(int number) {
      return new Options(
          nodes,
          additionalNodes,
          number,
          replicas,
          sink,
          settings,
          javaOptions,
          launcher,
          environments,
          keep);
    }

    /** Returns a copy with another number of replicas of each shard. */
    public Options withReplicas(int number) {
      return new Options(
          nodes,
          additionalNodes,
          shards,
          number,
          sink,
          settings,
          javaOptions,
          launcher,
          environments,
          keep);
    }

    /** Returns a copy with another sink. */
    public Options withSink(InetSocketAddress other) {
      return new Options(
          nodes,
          additionalNodes,
          shards,
          replicas,
          other,
          settings,
          javaOptions,
          launcher,
          environments,
          keep);
    }

    /** Returns a copy with these additional config sections. */
    public Options withSettings(String yaml) {
      return new Options(
          nodes,
          additionalNodes,
          shards,
          replicas,
          sink,
          yaml,
          javaOptions,
          launcher,
          environments,
          keep);
    }

    /** Returns a copy with these additional JVM options. */
    public Options withJavaOptions(String... more) {
      return new Options(
          nodes,
          additionalNodes,
          shards,
          replicas,
          sink,
          settings,
          List.of(more),
          launcher,
          environments,
          keep);
    }

    /** Returns a copy with another launcher. */
    public Options withLauncher(NodeLauncher other) {
      return new Options(
          nodes,
          additionalNodes,
          shards,
          replicas,
          sink,
          settings,
          javaOptions,
          other,
          environments,
          keep);
    }

    /** Returns a copy with these environments by node name. */
    public Options withEnvironments(Map<String, NodeEnvironment> other) {
      return new Options(
          nodes,
          additionalNodes,
          shards,
          replicas,
          sink,
          settings,
          javaOptions,
          launcher,
          other,
          keep);
    }

    /** Returns a copy that keeps or removes the directory. */
    public Options withKeep(boolean other) {
      return new Options(
          nodes,
          additionalNodes,
          shards,
          replicas,
          sink,
          settings,
          javaOptions,
          launcher,
          environments,
          other);
    }

    NodeEnvironment environment(String node) {
      return Optional.ofNullable(environments.get(node)).orElse(NodeEnvironment.DEFAULT);
    }
  }

  private final Path directory;
  private final Options options;
  private final Map<String, NodeProcess> nodes;
  private final FakeDnsServer dns;
  private final AppendHistory appends = new AppendHistory();

  /** Names of the members, in a set that is never changed. */
  private volatile Set<String> members;

  private volatile boolean allowsFatalErrors;
  private final Thread shutdownHook = new Thread(this::shutDown, "kill-nodes");
  private final HttpClient http = HttpClient.newBuilder().connectTimeout(CALL_TIME_MAX).build();

  private LocalCluster(
      Path directory, Options options, Map<String, NodeProcess> nodes, FakeDnsServer dns) {
    this.directory = directory;
    this.options = options;
    this.nodes = nodes;
    this.dns = dns;
    this.members =
        nodes.keySet().stream().limit(options.nodes()).collect(Collectors.toUnmodifiableSet());
  }

  /** Writes the config files of a new cluster, without starting it. */
  public static LocalCluster create(Options options) throws IOException {
    Path directory = Files.createTempDirectory("mailraft-");
    try {
      return create(options, directory);
    } catch (IOException | RuntimeException e) {
      try {
        delete(directory);
      } catch (IOException suppressed) {
        e.addSuppressed(suppressed);
      }
      throw e;
    }
  }

  private static LocalCluster create(Options options, Path directory) throws IOException {
    Files.createFile(directory.resolve(NodeProcess.APPEND_TRACE));
    int count = options.nodes() + options.additionalNodes();
    List<Integer> ports = FreePorts.free(count * 4);
    Map<String, NodeProcess> nodes = new LinkedHashMap<>();
    for (int n = 0; n < count; n++) {
      String id = "n" + (n + 1);
      NodeProcess.Ports nodePorts =
          new NodeProcess.Ports(
              ports.get(n * 4), ports.get(n * 4 + 1), ports.get(n * 4 + 2), ports.get(n * 4 + 3));
      nodes.put(
          id,
          new NodeProcess(
              id,
              nodePorts,
              directory.resolve(id + ".yaml"),
              directory,
              options.launcher(),
              options.javaOptions(),
              options.environment(id)));
    }
    List<NodeProcess> all = List.copyOf(nodes.values());
    FakeDnsServer dns = FakeDnsServer.start();
    try {
      ClusterConfigs.write(all, all.subList(0, options.nodes()), directory, options, dns.port());
    } catch (IOException | RuntimeException e) {
      dns.close();
      throw e;
    }
    LocalCluster cluster = new LocalCluster(directory, options, nodes, dns);
    Runtime.getRuntime().addShutdownHook(cluster.shutdownHook);
    return cluster;
  }

  /** Returns the directory with config files, data and logs. */
  public Path directory() {
    return directory;
  }

  /** Returns the members in the order of their names. */
  public List<NodeProcess> nodes() {
    Set<String> current = members;
    return nodes.values().stream().filter(node -> current.contains(node.id())).toList();
  }

  /** Returns the members, and the nodes that have not joined or were removed. */
  public List<NodeProcess> allNodes() {
    return List.copyOf(nodes.values());
  }

  /**
   * Replaces the config file of a node by one without settings of the cluster, as {@code mailraft
   * node join} needs it.
   */
  public void prepareJoin(NodeProcess node) throws IOException {
    ClusterConfigs.writeForJoin(node, directory, options, dns.port());
  }

  /**
   * Replaces all config files and certificates, so that the present members found a new cluster.
   * The nodes must be stopped, and their data directories empty.
   */
  public void prepareNewCluster(int shards) throws IOException {
    appends().onNewCluster();
    for (NodeProcess node : nodes.values()) {
      Files.deleteIfExists(Path.of(node.configFile() + ".joined"));
    }
    ClusterConfigs.write(allNodes(), nodes(), directory, options.withShards(shards), dns.port());
  }

  /** Adds a node that has joined the cluster to {@link #nodes}. */
  public synchronized void addMember(NodeProcess node) {
    members =
        Stream.concat(members.stream(), Stream.of(node.id()))
            .collect(Collectors.toUnmodifiableSet());
  }

  /** Removes a node that has left the cluster from {@link #nodes}. */
  public synchronized void removeMember(NodeProcess node) {
    members =
        members.stream()
            .filter(name -> !name.equals(node.id()))
            .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns the node with this name. */
  public NodeProcess node(String id) {
    return Optional.ofNullable(nodes.get(id))
        .orElseThrow(() -> new IllegalArgumentException("unknown node: " + id));
  }

  /** Returns the SMTP address of each node by its name, also of those that are no members. */
  public Map<String, InetSocketAddress> smtp() {
    Map<String, InetSocketAddress> result = new LinkedHashMap<>();
    nodes.forEach((id, node) -> result.put(id, node.smtp()));
    return result;
  }

  /** Starts all members that are not running, and waits until all members are ready. */
  public void startAll(Duration timeout)
      throws IOException, InterruptedException, TimeoutException {
    for (NodeProcess node : nodes()) {
      if (!node.isAlive()) {
        node.start();
      }
    }
    for (NodeProcess node : nodes()) {
      awaitReady(node, timeout);
    }
  }

  /** Waits until a node has printed its ready line and {@code /readyz} returns 200. */
  public void awaitReady(NodeProcess node, Duration timeout)
      throws IOException, InterruptedException, TimeoutException {
    node.awaitReadyLine(timeout);
    Await.until(timeout, node.id() + " is ready", () -> httpStatus(node, "/readyz") == 200);
  }

  /** Returns the HTTP status of a GET request to a node, or 0 if there is no response. */
  public int httpStatus(NodeProcess node, String path) throws InterruptedException {
    URI address =
        URI.create(
            "http://"
                + node.http().getAddress().getHostAddress()
                + ":"
                + node.http().getPort()
                + path);
    HttpRequest request = HttpRequest.newBuilder(address).timeout(CALL_TIME_MAX).build();
    try {
      return http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
    } catch (IOException e) {
      return 0;
    }
  }

  /** Returns the status of the cluster as this node reports it. */
  public StatusResponse status(NodeProcess node) throws UnreachableException {
    return status(node, CALL_TIME_MAX);
  }

  /** Like {@link #status(NodeProcess)}, for a node that must answer even on a busy machine. */
  public StatusResponse status(NodeProcess node, Duration timeout) throws UnreachableException {
    try (AdminClient client = node.adminClient()) {
      return client.call(
          ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance(), timeout);
    } catch (AdminRefusedException e) {
      throw new IllegalStateException(node.id() + " has rejected a valid request", e);
    }
  }

  /**
   * Waits until a running node reports itself as the leader of the group, and returns this node.
   */
  public NodeProcess awaitLeader(String group, Duration timeout)
      throws InterruptedException, TimeoutException {
    List<NodeProcess> found = new ArrayList<>();
    Await.until(
        timeout,
        "a node leads " + group,
        () -> {
          for (NodeProcess node : nodes.values()) {
            if (node.isRunning() && leads(node, group)) {
              found.add(node);
              return true;
            }
          }
          return false;
        });
    return found.getFirst();
  }

  private boolean leads(NodeProcess node, String group) {
    try {
      return status(node).getGroupsList().stream()
          .anyMatch((GroupStatus state) ->
              state.getName().equals(group) && state.getLeader().equals(node.id()));
    } catch (UnreachableException e) {
      // The node is starting or stopping. The caller checks again.
      return false;
    }
  }

  /** Waits until a node reports that no zone has open deliveries. */
  public void awaitDrained(Duration timeout) throws InterruptedException, TimeoutException {
    Await.until(
        timeout,
        "the queue is empty",
        () -> nodes.values().stream().anyMatch(node -> node.isRunning() && isDrained(node)));
  }

  private boolean isDrained(NodeProcess node) {
    try {
      StatusResponse status = status(node);
      return status.getReady()
          && status.getZonesList().stream()
              .allMatch((ZoneStatus zone) ->
                  zone.getQueued() + zone.getActive() + zone.getDeferred() + zone.getHeld() == 0);
    } catch (UnreachableException e) {
      // The node is starting or stopping. The caller checks again.
      return false;
    }
  }

  /** Returns the checksums of all replicas, collected by a running node. */
  public VerifyStateResponse verifyState(Duration timeout) throws UnreachableException {
    NodeProcess node =
        nodes.values().stream()
            .filter(NodeProcess::isRunning)
            .findFirst()
            .orElseThrow(() -> new IllegalStateException("no node is running"));
    try (AdminClient client = node.adminClient()) {
      // The checksums get less time than the call, so that the response names silent nodes.
      return client.call(
          ClusterGrpc.getVerifyStateMethod(),
          VerifyStateRequest.newBuilder().setTimeoutMillis(timeout.toMillis() * 3 / 5).build(),
          timeout);
    } catch (AdminRefusedException e) {
      throw new IllegalStateException(node.id() + " has rejected a valid request", e);
    }
  }

  /** Returns the check of all append requests that the nodes have sent so far. */
  public AppendHistory appends() throws IOException {
    appends.read(directory.resolve(NodeProcess.APPEND_TRACE));
    return appends;
  }

  /** Disables {@link #requireNoFatalError}, for a caller that judges exits and appends itself. */
  public void allowFatalErrors() {
    allowsFatalErrors = true;
  }

  /**
   * Checks that no node has exited with an error since the last check, even if it runs again. A
   * caller that expects such an exit reads its status with {@link NodeProcess#awaitExit} or {@link
   * NodeProcess#exitCode}.
   *
   * @throws IOException with the status and the last log lines of each other exit, and with each
   *     violation in {@link #appends} or record that has stopped a replica
   */
  public void requireNoFatalError() throws IOException {
    List<String> errors = new ArrayList<>(appends().violations());
    for (NodeProcess node : nodes.values()) {
      errors.addAll(node.takeUnnoticedExits());
      if (Files.exists(node.errorLog())) {
        try (Stream<String> lines = Files.lines(node.errorLog(), StandardCharsets.ISO_8859_1)) {
          lines
              .filter(line -> line.contains("FailedRecordException"))
              .findFirst()
              .ifPresent(errors::add);
        }
      }
    }
    if (!errors.isEmpty() && !allowsFatalErrors) {
      throw new IOException(String.join("\n", errors));
    }
  }

  /**
   * Kills all processes with SIGKILL, and removes the directory unless {@link Options#keep} is set.
   * In tests, which set the system property {@code mailraft.root}, the logs of the nodes are first
   * copied to {@code target/cluster-logs}, under the name of the directory.
   *
   * @throws IOException also if {@link #requireNoFatalError} fails
   */
  @Override
  public void close() throws IOException {
    try {
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException shuttingDown) {
      // The shutdown hook is running and does the same.
      return;
    }
    http.shutdownNow();
    killAll();
    try (dns) {
      requireNoFatalError();
    } finally {
      removeDirectory();
    }
  }

  private void shutDown() {
    killAll();
    try {
      removeDirectory();
    } catch (IOException e) {
      System.err.println("cannot remove " + directory + ": " + e.getMessage());
    }
  }

  private void removeDirectory() throws IOException {
    if (options.keep()) {
      return;
    }
    String root = System.getProperty("mailraft.root");
    if (root != null) {
      Path copies =
          Files.createDirectories(
              Path.of(root, "target/cluster-logs").resolve(directory.getFileName()));
      for (NodeProcess node : nodes.values()) {
        for (Path log : List.of(node.errorLog(), node.outputLog())) {
          if (Files.exists(log)) {
            Files.copy(log, copies.resolve(log.getFileName()));
          }
        }
      }
    }
    delete(directory);
  }

  private void killAll() {
    boolean interrupted = false;
    for (NodeProcess node : nodes.values()) {
      try {
        node.kill();
      } catch (InterruptedException e) {
        // The other processes must be killed too. This one has received SIGKILL before the wait.
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private static void delete(Path directory) throws IOException {
    List<Path> paths;
    try (Stream<Path> tree = Files.walk(directory)) {
      paths = tree.sorted(Comparator.reverseOrder()).toList();
    }
    for (Path path : paths) {
      Files.deleteIfExists(path);
    }
  }
}
