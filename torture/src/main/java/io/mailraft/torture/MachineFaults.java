package io.mailraft.torture;

import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.torture.check.ExitCodes;
import io.mailraft.torture.faults.NodeNetwork;
import io.mailraft.torture.faults.SyscallFault;
import io.mailraft.torture.plan.FaultInjection;
import io.mailraft.torture.plan.FaultKind;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Injectors for faults of power, disk, network and clock. */
final class MachineFaults {
  private static final Duration SLOW = Duration.ofMillis(100);
  private static final Duration VERY_SLOW = Duration.ofSeconds(3);

  /** Less than {@code queue.minFreeBytes} of the nodes. */
  private static final long NEARLY_FULL_BYTES = 96L << 20;

  private static final Duration DAY = Duration.ofDays(1);
  private static final int LOSS_PERMILLE = 200;
  private static final int DELAY_MILLIS = 25;

  /** Counter of active network faults. The network is healed only when the last fault ends. */
  private static final class ActiveNetworkFaults {
    private final MachineSetup setup;
    private int activeFaults;

    ActiveNetworkFaults(MachineSetup setup) {
      this.setup = setup;
    }

    synchronized void inject(NetworkChange change, List<NodeProcess> nodes) throws IOException {
      activeFaults++;
      if (!nodes.isEmpty()) {
        change.apply(setup.network(), nodes.stream().map(NodeProcess::id).toList());
      }
    }

    synchronized void heal() throws IOException {
      if (--activeFaults == 0) {
        setup.network().heal();
      }
    }
  }

  @FunctionalInterface
  private interface NetworkChange {
    void apply(NodeNetwork network, List<String> nodes) throws IOException;
  }

  @FunctionalInterface
  private interface NodeChange {
    void apply(NodeNetwork network, String node) throws IOException;
  }

  private static NetworkChange forEachNode(NodeChange change) {
    return (network, nodes) -> {
      for (String node : nodes) {
        change.apply(network, node);
      }
    };
  }

  /**
   * Disconnects the nodes from each other. A single node is disconnected from its neighbour.
   *
   * @param nodes target nodes, at least one
   */
  private static void partition(NodeNetwork network, List<String> nodes) throws IOException {
    List<String> all = network.nodes();
    List<String> partitioned =
        nodes.size() > 1 ? nodes : List.of(nodes.getFirst(), neighbour(all, nodes.getFirst()));
    for (String from : partitioned) {
      for (String to : partitioned) {
        if (!from.equals(to)) {
          network.oneWay(from, to);
        }
      }
    }
  }

  /** Returns the previous node, because the next one may not have joined the cluster. */
  private static String neighbour(List<String> all, String node) {
    int index = all.indexOf(node);
    return all.get(index == 0 ? 1 : index - 1);
  }

  private MachineFaults() {}

  static Map<FaultKind, FaultInjector> of(MachineSetup setup) {
    Map<FaultKind, FaultInjector> injectors = new EnumMap<>(FaultKind.class);
    injectors.put(FaultKind.POWER_CUT, new PowerCut(setup));
    injectors.put(FaultKind.DISK_FULL, new DiskFull(setup, 0));
    injectors.put(FaultKind.READ_ONLY, new ReadOnly(setup));
    injectors.put(FaultKind.DISK_ERROR, new SyncFault(Duration.ZERO));
    injectors.put(FaultKind.DISK_SLOW, new SyncFault(SLOW));
    injectors.put(FaultKind.DISK_VERY_SLOW, new SyncFault(VERY_SLOW));
    injectors.put(FaultKind.DISK_STAYS_READ_ONLY, new ReadOnly(setup));
    injectors.put(FaultKind.DISK_NEARLY_FULL, new DiskFull(setup, NEARLY_FULL_BYTES));
    injectors.put(FaultKind.DISK_HUNG, new DiskHung(setup));
    injectors.put(FaultKind.CLOCK, new ClockJump(setup));
    injectors.put(FaultKind.WRONG_CLOCK, new ClockJump(setup));
    ActiveNetworkFaults network = new ActiveNetworkFaults(setup);
    injectors.put(FaultKind.CUT, new NetworkFault(network, forEachNode(NodeNetwork::cut)));
    injectors.put(FaultKind.ISOLATE, new NetworkFault(network, forEachNode(NodeNetwork::isolate)));
    injectors.put(
        FaultKind.LOSS,
        new NetworkFault(network, forEachNode((all, node) -> all.loss(node, LOSS_PERMILLE))));
    injectors.put(
        FaultKind.DELAY,
        new NetworkFault(network, forEachNode((all, node) -> all.delay(node, DELAY_MILLIS))));
    injectors.put(
        FaultKind.ONE_WAY,
        new NetworkFault(
            network,
            forEachNode((all, node) -> {
              for (String other : all.nodes()) {
                if (!other.equals(node)) {
                  all.oneWay(node, other);
                }
              }
            })));
    injectors.put(FaultKind.PART, new NetworkFault(network, MachineFaults::partition));
    return injectors;
  }

  /** Returns an injector that delays each sync of its target nodes. */
  static FaultInjector slowSyncs(Duration delay) {
    return new SyncFault(delay);
  }

  private record NetworkFault(ActiveNetworkFaults network, NetworkChange change)
      implements FaultInjector {
    @Override
    public void inject(FaultInjection faultInjection, List<NodeProcess> nodes) throws IOException {
      network.inject(change, nodes);
    }

    @Override
    public void heal(List<NodeProcess> nodes) throws IOException {
      network.heal();
    }
  }

  private record PowerCut(MachineSetup setup) implements FaultInjector {
    @Override
    public void inject(FaultInjection faultInjection, List<NodeProcess> nodes) throws Exception {
      // All disks first, because nodes on one power supply fail at the same time.
      for (NodeProcess node : nodes) {
        setup.disk(node.id()).powerCut();
      }
      for (NodeProcess node : nodes) {
        node.kill();
      }
    }

    @Override
    public void heal(List<NodeProcess> nodes) throws Exception {
      for (NodeProcess node : nodes) {
        setup.disk(node.id()).revive();
        node.start();
      }
    }

    @Override
    public Set<Integer> expectedExitCodes() {
      return Set.of(ExitCodes.DISK_ERROR, ExitCodes.SIGKILL);
    }
  }

  private record DiskHung(MachineSetup setup) implements FaultInjector {
    @Override
    public void inject(FaultInjection faultInjection, List<NodeProcess> nodes) throws IOException {
      for (NodeProcess node : nodes) {
        setup.disk(node.id()).freeze();
      }
    }

    @Override
    public void heal(List<NodeProcess> nodes) throws IOException {
      for (NodeProcess node : nodes) {
        setup.disk(node.id()).thaw();
      }
    }

    @Override
    public boolean mayExitLater() {
      return true;
    }

    @Override
    public Set<Integer> expectedExitCodes() {
      return Set.of(ExitCodes.DISK_ERROR);
    }
  }

  private record DiskFull(MachineSetup setup, long leftBytes) implements FaultInjector {
    @Override
    public void inject(FaultInjection faultInjection, List<NodeProcess> nodes) throws IOException {
      for (NodeProcess node : nodes) {
        setup.disk(node.id()).fill(leftBytes);
      }
    }

    @Override
    public void heal(List<NodeProcess> nodes) throws IOException {
      for (NodeProcess node : nodes) {
        setup.disk(node.id()).free();
      }
    }

    @Override
    public boolean mayExitLater() {
      return true;
    }

    @Override
    public Set<Integer> expectedExitCodes() {
      return Set.of(ExitCodes.DISK_ERROR);
    }
  }

  private record ReadOnly(MachineSetup setup) implements FaultInjector {
    @Override
    public void inject(FaultInjection faultInjection, List<NodeProcess> nodes) throws IOException {
      for (NodeProcess node : nodes) {
        setup.disk(node.id()).readOnly();
      }
    }

    @Override
    public void heal(List<NodeProcess> nodes) throws Exception {
      for (NodeProcess node : nodes) {
        node.kill();
        setup.disk(node.id()).revive();
        node.start();
      }
    }

    @Override
    public boolean mayExitLater() {
      return true;
    }

    @Override
    public Set<Integer> expectedExitCodes() {
      return Set.of(ExitCodes.DISK_ERROR);
    }
  }

  /** Fault of fdatasync and fsync: one error per call and thread, or a delay. */
  private static final class SyncFault implements FaultInjector {
    private static final String SYNC_CALLS = "fdatasync,fsync";
    private final Duration delay;
    private final boolean slow;
    private final Map<String, SyscallFault> faultsByNode = new HashMap<>();

    /**
     * @param delay delay of each call; zero for errors
     */
    SyncFault(Duration delay) {
      this.delay = delay;
      this.slow = delay.isPositive();
    }

    @Override
    public synchronized void inject(FaultInjection faultInjection, List<NodeProcess> nodes)
        throws Exception {
      for (NodeProcess node : nodes) {
        faultsByNode.put(
            node.id(),
            slow
                ? SyscallFault.slow(node.pid(), SYNC_CALLS, delay)
                : SyscallFault.failing(node.pid(), SYNC_CALLS, "EIO", 1));
      }
    }

    @Override
    public synchronized void heal(List<NodeProcess> nodes) throws Exception {
      for (NodeProcess node : nodes) {
        SyscallFault fault = faultsByNode.remove(node.id());
        if (fault != null) {
          fault.close();
        }
      }
    }

    @Override
    public boolean mayExitLater() {
      return !slow;
    }

    @Override
    public Set<Integer> expectedExitCodes() {
      return slow ? Set.of() : Set.of(ExitCodes.DISK_ERROR);
    }
  }

  /** Clock jump: forward for nodes with odd numbers, back for the others. */
  private record ClockJump(MachineSetup setup) implements FaultInjector {
    @Override
    public void inject(FaultInjection faultInjection, List<NodeProcess> nodes) throws IOException {
      for (NodeProcess node : nodes) {
        setup.clock(node.id()).jump(offsetOf(node));
      }
    }

    @Override
    public void heal(List<NodeProcess> nodes) throws IOException {
      for (NodeProcess node : nodes) {
        setup.clock(node.id()).jump(offsetOf(node).negated());
      }
    }

    private static Duration offsetOf(NodeProcess node) {
      int number = Integer.parseInt(node.id().substring(1));
      return number % 2 == 1 ? DAY : DAY.negated();
    }
  }
}
