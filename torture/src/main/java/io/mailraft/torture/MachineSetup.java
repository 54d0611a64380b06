package io.mailraft.torture;

import io.mailraft.demo.cluster.NodeEnvironment;
import io.mailraft.testkit.ProxyProcess;
import io.mailraft.torture.faults.FakeClock;
import io.mailraft.torture.faults.LoopDisk;
import io.mailraft.torture.faults.NodeNetwork;
import io.mailraft.torture.faults.SyscallFault;
import io.mailraft.torture.plan.FaultKind;
import io.mailraft.torture.plan.LoadKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Disks, network and clocks of the nodes, as far as the faults of a run need them. */
final class MachineSetup implements AutoCloseable {
  private static final long DISK_BYTES = 1L << 30;
  private static final Set<FaultKind> NEEDS_DISK =
      EnumSet.of(
          FaultKind.POWER_CUT,
          FaultKind.DISK_FULL,
          FaultKind.READ_ONLY,
          FaultKind.DISK_HUNG,
          FaultKind.DISK_NEARLY_FULL,
          FaultKind.DISK_STAYS_READ_ONLY);
  private static final Set<FaultKind> NEEDS_STRACE =
      EnumSet.of(
          FaultKind.DISK_ERROR,
          FaultKind.DISK_SLOW,
          FaultKind.DISK_VERY_SLOW,
          FaultKind.ALL_DISKS_SLOW);
  private static final Set<FaultKind> NEEDS_CLOCK =
      EnumSet.of(FaultKind.CLOCK, FaultKind.WRONG_CLOCK);
  private static final Set<FaultKind> NEEDS_NETWORK =
      EnumSet.of(
          FaultKind.CUT,
          FaultKind.ISOLATE,
          FaultKind.ONE_WAY,
          FaultKind.PART,
          FaultKind.LOSS,
          FaultKind.DELAY);

  private final Path directory;
  private final Map<String, LoopDisk> disks = new LinkedHashMap<>();
  private final Map<String, FakeClock> clocks = new LinkedHashMap<>();
  private final Map<String, NodeEnvironment> environments = new HashMap<>();
  private final Map<String, String> poolAddresses = new HashMap<>();
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private Optional<NodeNetwork> network = Optional.empty();

  private MachineSetup(Path directory) {
    this.directory = directory;
  }

  /** Returns why this machine cannot inject a fault without more options; empty if it can. */
  static Optional<String> unavailable(FaultKind fault) throws InterruptedException {
    if (NEEDS_DISK.contains(fault)) {
      return LoopDisk.unavailable();
    }
    if (NEEDS_STRACE.contains(fault)) {
      return SyscallFault.unavailable();
    }
    if (NEEDS_CLOCK.contains(fault)) {
      return FakeClock.unavailable();
    }
    if (fault == FaultKind.PROXY_DROPPED && !ProxyProcess.isInstalled()) {
      return Optional.of("needs the packages microsocks, haproxy and dante-server");
    }
    if (fault == FaultKind.SHARD_OUT) {
      return Optional.of(TortureOptions.SHARD_OUT_NEEDS);
    }
    if (fault == FaultKind.UPGRADE) {
      return Optional.of("needs an older build (--other DIR)");
    }
    return NEEDS_NETWORK.contains(fault) || !fault.fits(LoadKind.SMTP)
        ? NodeNetwork.unavailable()
        : Optional.empty();
  }

  /** Creates the resources that the faults of a run need. */
  static MachineSetup create(TortureOptions options) throws IOException {
    MachineSetup setup = new MachineSetup(Files.createTempDirectory("mailraft-machines-"));
    try {
      setup.make(
          IntStream.rangeClosed(1, options.nodes() + options.additionalNodes())
              .mapToObj(number -> "n" + number)
              .toList(),
          options.faults(),
          options.load());
      return setup;
    } catch (IOException | RuntimeException e) {
      try {
        setup.close();
      } catch (IOException suppressed) {
        e.addSuppressed(suppressed);
      }
      throw e;
    }
  }

  private void make(List<String> nodes, Set<FaultKind> faults, LoadKind load) throws IOException {
    nodes.forEach(node -> environments.put(node, NodeEnvironment.DEFAULT));
    if (load == LoadKind.ALL || faults.stream().anyMatch(NEEDS_NETWORK::contains)) {
      NodeNetwork created = NodeNetwork.create(nodes);
      resources.push(created);
      network = Optional.of(created);
      environments.replaceAll((node, environment) ->
          environment.withNetwork(
              created.prefix(node), created.address(node), created.loopback(node)));
    }
    for (String node : nodes) {
      if (faults.stream().anyMatch(NEEDS_DISK::contains)) {
        LoopDisk disk = LoopDisk.create(directory.resolve("disk-" + node), DISK_BYTES);
        resources.push(disk);
        disks.put(node, disk);
        Path data = disk.directory().resolve("data");
        environments.computeIfPresent(node, (name, environment) -> environment.withData(data));
      }
      Map<String, String> variables = new HashMap<>();
      if (load == LoadKind.ALL) {
        String poolAddress = network().addSecondAddress(node);
        poolAddresses.put(node, poolAddress);
        variables.put("MAILRAFT_CONFIG_NODE_SECRETSKEYFILE", secretsKeyFile().toString());
        variables.put(
            "MAILRAFT_CONFIG_NODE_ADDRESSES",
            "[" + network().address(node) + ", " + poolAddress + "]");
      }
      if (faults.stream().anyMatch(NEEDS_CLOCK::contains)) {
        FakeClock clock = FakeClock.create(directory.resolve("clock-" + node));
        resources.push(clock);
        clocks.put(node, clock);
        variables.putAll(clock.environment());
      }
      environments.computeIfPresent(
          node, (name, environment) -> environment.withVariables(variables));
    }
  }

  /** Returns a key for secrets that all nodes share, and that outlives their data directories. */
  private Path secretsKeyFile() throws IOException {
    Path file = directory.resolve("secrets.key");
    if (!Files.exists(file)) {
      byte[] key = new byte[32];
      new SecureRandom().nextBytes(key);
      Files.createFile(
          file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
      Files.writeString(file, HexFormat.of().formatHex(key) + "\n");
    }
    return file;
  }

  /** Returns the environment of each node. */
  Map<String, NodeEnvironment> environments() {
    return Map.copyOf(environments);
  }

  /** Returns the address of each node in the pool of the application. */
  Map<String, String> poolAddresses() {
    return Map.copyOf(poolAddresses);
  }

  /** Returns the address at which nodes reach a sink in this process. */
  String sinkAddress() {
    return network.map(NodeNetwork::address).orElse("127.0.0.1");
  }

  LoopDisk disk(String node) {
    return Optional.ofNullable(disks.get(node))
        .orElseThrow(() -> new IllegalStateException("no separate disk for node " + node));
  }

  FakeClock clock(String node) {
    return Optional.ofNullable(clocks.get(node))
        .orElseThrow(() -> new IllegalStateException("no separate clock for node " + node));
  }

  NodeNetwork network() {
    return network.orElseThrow(
        () -> new IllegalStateException("no separate network for the nodes"));
  }

  /** Removes all resources in reverse order. */
  @Override
  public void close() throws IOException {
    IOException failure =
        new IOException("cannot remove all disks, networks and clocks of the run");
    while (!resources.isEmpty()) {
      try {
        resources.pop().close();
      } catch (Exception e) {
        failure.addSuppressed(e);
      }
    }
    try {
      removeDirectory();
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
    if (failure.getSuppressed().length > 0) {
      throw failure;
    }
  }

  private void removeDirectory() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      for (Path path : files.toList()) {
        Files.deleteIfExists(path);
      }
    }
    Files.deleteIfExists(directory);
  }
}
