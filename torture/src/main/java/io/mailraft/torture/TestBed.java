package io.mailraft.torture;

import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeLauncher;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.torture.application.ApplicationServers;
import io.mailraft.torture.check.Check;
import io.mailraft.torture.check.CheckFailure;
import io.mailraft.torture.check.DisruptionLog;
import io.mailraft.torture.check.OutcomeLedger;
import io.mailraft.torture.check.Violations;
import io.mailraft.torture.faults.CleanupStack;
import io.mailraft.torture.plan.FaultKind;
import io.mailraft.torture.plan.LoadKind;
import io.mailraft.torture.seededbugs.SeededBug;
import io.mailraft.torture.seededbugs.SeededBugAgent;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Cluster, clients, receivers and fault injectors of a run. */
final class TestBed implements AutoCloseable {
  private static final String LOG_SETTINGS = "nodes-logback.xml";

  /**
   * Short retry delays and timeouts, so that a sink that hangs does not block a node for long. An
   * overloaded node can reach {@code dataEndTimeout} although the sink has replied. I6 allows the
   * resulting duplicate, but the check does not know this cause, and reports it.
   */
  private static final String SINK_SETTINGS =
      "retry: [1s, 2s], commandTimeout: 10s, dataStartTimeout: 10s, dataBlockTimeout: 10s,"
          + " dataEndTimeout: 4s";

  private static final int SESSIONS_PER_NODE = 3;

  private final TortureOptions options;
  private final DisruptionLog disruptions = new DisruptionLog();
  private final OutcomeLedger ledger = new OutcomeLedger(disruptions);
  private final CleanupStack cleanupStack = new CleanupStack();
  private final MachineSetup setup;
  private final UnreliableSink sink;
  private final NodeBuilds builds;
  private final LocalCluster cluster;
  private final Violations violations = new Violations();
  private final Optional<ApplicationServers> servers;
  private final LoadClients clients;

  private TestBed(TortureOptions options) throws IOException {
    this.options = options;
    try {
      this.setup = MachineSetup.create(options);
      cleanupStack.push(setup::close);
      InetAddress address = InetAddress.ofLiteral(setup.sinkAddress());
      this.sink = UnreliableSink.start(ledger, new InetSocketAddress(address, 0));
      cleanupStack.push(sink::close);
      this.servers =
          options.load() == LoadKind.ALL
              ? Optional.of(
                  new ApplicationServers(
                      setup.network(),
                      setup.poolAddresses(),
                      options.faults().contains(FaultKind.PROXY_DROPPED),
                      ledger,
                      violations))
              : Optional.empty();
      servers.ifPresent(started -> cleanupStack.push(started::close));
      this.builds =
          new NodeBuilds(
              NodeLauncher.script(),
              options.other().map(NodeLauncher::ofBuild),
              IntStream.rangeClosed(1, options.nodes()).mapToObj(number -> "n" + number).toList());
      this.cluster =
          LocalCluster.create(
              LocalCluster.Options.of(options.nodes(), sink.port())
                  .withAdditionalNodes(options.additionalNodes())
                  .withLauncher(builds)
                  .withShards(options.shards())
                  .withReplicas(options.replicas())
                  .withSink(new InetSocketAddress(address, sink.port()))
                  .withSettings(settings(setup, servers))
                  .withEnvironments(setup.environments())
                  .withJavaOptions(javaOptions().toArray(String[]::new)));
      // Unexpected exits are findings of ExitCodes.
      cluster.allowFatalErrors();
      cleanupStack.push(cluster::close);
      this.clients =
          new LoadClients(
              new MessageGenerator(options.seed()),
              ledger,
              cluster.smtp(),
              options.nodes() * SESSIONS_PER_NODE,
              options.rate());
      cleanupStack.push(clients::close);
    } catch (IOException | RuntimeException e) {
      cleanupStack.after(e);
      throw e;
    }
  }

  /**
   * Returns the settings of the nodes. The HELO name shows the sink which node connects. The queue
   * settings fit small disks. With the application, the settings for the sink are in the cluster
   * document instead, so that other zones keep the defaults.
   */
  private static String settings(MachineSetup setup, Optional<ApplicationServers> servers) {
    return "queue: { minFreeBytes: 128MiB, snapshotLogBytes: 24MiB }\n"
        + "delivery: { helo: \"${node}.example\""
        + servers
            .map(started ->
                ", allowedNetworks: [%s] }\ndns: { servers: [\"%s:%d\"] }\n"
                    .formatted(setup.network().range(), setup.sinkAddress(), started.dnsPort()))
            .orElse(", " + SINK_SETTINGS + " }\n");
  }

  /** Returns the settings of the zone of the sink, for the cluster document. */
  String sinkZone() {
    return "{ host: %s, port: %d, receivers: { default: { %s } } }"
        .formatted(setup.sinkAddress(), sink.port(), SINK_SETTINGS);
  }

  private List<String> javaOptions() throws IOException {
    // Nodes are restarted so often that the C2 compiler would take most of the time of two cores.
    List<String> all = new ArrayList<>(List.of("-Xmx256m", "-XX:TieredStopAtLevel=1"));
    Path agentDirectory = Files.createTempDirectory("mailraft-agent-");
    cleanupStack.push(() -> remove(agentDirectory));
    Path settings = agentDirectory.resolve(LOG_SETTINGS);
    try (InputStream in = TestBed.class.getResourceAsStream(LOG_SETTINGS)) {
      Files.copy(Objects.requireNonNull(in, LOG_SETTINGS), settings);
    }
    all.add("-Dlogback.configurationFile=" + settings);
    if (options.seededBug().isPresent()) {
      all.add(SeededBugAgent.option(options.seededBug().get(), agentDirectory));
      // An agent and an ahead-of-time cache exclude each other.
      all.add("-XX:AOTMode=off");
    }
    return all;
  }

  private static void remove(Path agentDirectory) throws IOException {
    for (Path file : list(agentDirectory)) {
      Files.delete(file);
    }
    Files.delete(agentDirectory);
  }

  /** Creates all parts, but does not start the nodes. */
  static TestBed create(TortureOptions options) throws IOException {
    return new TestBed(options);
  }

  TortureOptions options() {
    return options;
  }

  MachineSetup setup() {
    return setup;
  }

  LoadClients clients() {
    return clients;
  }

  /** Returns the servers of the application, if the load has one. */
  Optional<ApplicationServers> servers() {
    return servers;
  }

  /** Returns the violations of checks that do not end the rounds. */
  Violations violations() {
    return violations;
  }

  DisruptionLog disruptions() {
    return disruptions;
  }

  OutcomeLedger ledger() {
    return ledger;
  }

  UnreliableSink sink() {
    return sink;
  }

  LocalCluster cluster() {
    return cluster;
  }

  NodeBuilds builds() {
    return builds;
  }

  /**
   * Returns an injector for each supported fault.
   *
   * @param changes changes of members that the faults begin
   * @param log receives details of injected faults
   */
  Map<FaultKind, FaultInjector> injectors(MembershipChanges changes, Consumer<String> log) {
    Map<FaultKind, FaultInjector> injectors =
        ProcessFaults.of(sink, disruptions, setup, changes, log);
    if (options.other().isPresent()) {
      injectors.put(
          FaultKind.UPGRADE,
          new RollingUpgrade(cluster, builds, changes, options.timeouts().recovery(), log));
    }
    return injectors;
  }

  /** Returns a finding if a seeded bug was requested, but no node has it. */
  Optional<CheckFailure> missingBug() throws IOException {
    if (options.seededBug().isEmpty()) {
      return Optional.empty();
    }
    SeededBug seededBug = options.seededBug().get();
    for (NodeProcess node : cluster.allNodes()) {
      if (Files.exists(node.errorLog())) {
        String errors = Files.readString(node.errorLog(), StandardCharsets.ISO_8859_1);
        if (SeededBugAgent.logMarks(seededBug).stream().allMatch(errors::contains)) {
          return Optional.empty();
        }
      }
    }
    return Optional.of(
        new CheckFailure(Check.SEEDED, "no node has the seeded bug " + seededBug.label()));
  }

  /**
   * Copies logs, settings and Raft logs to a directory that remains after the run, and returns the
   * directory.
   */
  Path keepEvidence() throws IOException {
    Path kept = Files.createTempDirectory("mailraft-torture-" + options.seed() + "-");
    for (NodeProcess node : cluster.allNodes()) {
      for (Path file : List.of(node.errorLog(), node.outputLog(), node.configFile())) {
        if (Files.exists(file)) {
          Files.copy(file, kept.resolve(file.getFileName()));
        }
      }
      copyRaftLogs(
          node.dataDirectory().resolve("raft"),
          Files.createDirectory(kept.resolve(node.id() + "-raft")));
    }
    return kept;
  }

  /** Copies log and vote of each group. The nodes may still write to these files. */
  private static void copyRaftLogs(Path from, Path to) throws IOException {
    for (Path group : list(from)) {
      for (Path file : list(group.resolve("current"))) {
        try {
          Files.copy(file, to.resolve(group.getFileName() + "-" + file.getFileName()));
        } catch (NoSuchFileException e) {
          // The node renamed or purged the file after it was listed. The other files are still
          // useful.
        }
      }
    }
  }

  private static List<Path> list(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    }
  }

  /**
   * Stops the nodes first, then removes the sink and the machine setup. Continues after a failure.
   */
  @Override
  public void close() throws IOException {
    cleanupStack.close();
  }
}
