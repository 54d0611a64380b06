package io.mailraft.torture;

import io.mailraft.testkit.cluster.NodeEnvironment;
import io.mailraft.torture.faults.FakeClock;
import io.mailraft.torture.faults.LoopDisk;
import io.mailraft.torture.faults.NodeNetwork;
import io.mailraft.torture.faults.SyscallFault;
import io.mailraft.torture.plan.FaultKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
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
      EnumSet.of(FaultKind.POWER_CUT, FaultKind.DISK_FULL, FaultKind.READ_ONLY);
  private static final Set<FaultKind> NEEDS_STRACE =
      EnumSet.of(FaultKind.DISK_ERROR, FaultKind.DISK_SLOW);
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
    if (NEEDS_NETWORK.contains(fault)) {
      return NodeNetwork.unavailable();
    }
    if (fault == FaultKind.UPGRADE) {
      return Optional.of("needs an older build (--other DIR)");
    }
    return fault == FaultKind.CLOCK ? FakeClock.unavailable() : Optional.empty();
  }

  /** Creates the resources that the faults of a run need. */
  static MachineSetup create(TortureOptions options) throws IOException {
    MachineSetup setup = new MachineSetup(Files.createTempDirectory("mailraft-machines-"));
    try {
      setup.make(
          IntStream.rangeClosed(1, options.nodes() + options.additionalNodes())
              .mapToObj(number -> "n" + number)
              .toList(),
          options.faults());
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

  private void make(List<String> nodes, Set<FaultKind> faults) throws IOException {
    nodes.forEach(node -> environments.put(node, NodeEnvironment.DEFAULT));
    if (faults.stream().anyMatch(NEEDS_NETWORK::contains)) {
      NodeNetwork created = NodeNetwork.create(nodes);
      resources.push(created);
      network = Optional.of(created);
      environments.replaceAll(
          (node, environment) ->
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
      if (faults.contains(FaultKind.CLOCK)) {
        FakeClock clock = FakeClock.create(directory.resolve("clock-" + node));
        resources.push(clock);
        clocks.put(node, clock);
        environments.computeIfPresent(
            node, (name, environment) -> environment.withVariables(clock.environment()));
      }
    }
  }

  /** Returns the environment of each node. */
  Map<String, NodeEnvironment> environments() {
    return Map.copyOf(environments);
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
