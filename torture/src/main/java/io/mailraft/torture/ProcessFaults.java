package io.mailraft.torture;

import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.torture.check.DisruptionLog;
import io.mailraft.torture.check.ExitCodes;
import io.mailraft.torture.plan.FaultInjection;
import io.mailraft.torture.plan.FaultKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** Injectors for faults of processes and of the sink. */
final class ProcessFaults {
  /** An orderly stop takes less than ten seconds; the rest is for a machine that is busy. */
  private static final Duration STOP_MAX = Duration.ofSeconds(20);

  private ProcessFaults() {}

  /**
   * Returns an injector for each fault. Faults of the machine need the matching parts of the setup.
   *
   * @param log receives details of injected faults
   */
  static Map<FaultKind, FaultInjector> of(
      UnreliableSink sink,
      DisruptionLog disruptions,
      MachineSetup setup,
      MembershipChanges changes,
      Consumer<String> log) {
    Map<FaultKind, FaultInjector> injectors = new EnumMap<>(MachineFaults.of(setup));
    injectors.put(FaultKind.KILL, new Kill());
    injectors.put(FaultKind.SHARD_OUT, new Kill());
    injectors.put(FaultKind.FREEZE, new Freeze(disruptions));
    injectors.put(FaultKind.STOP, new Stop());
    injectors.put(FaultKind.SINK_BUSY, new SinkFault(sink::busy));
    injectors.put(FaultKind.SINK_SLOW, new SinkFault(sink::slow));
    injectors.put(FaultKind.WIPE, new DataFaults.Wipe());
    injectors.put(FaultKind.OLD_DISK, new DataFaults.OldDisk());
    injectors.put(FaultKind.CORRUPT, new DataFaults.Corrupt(log));
    for (FaultKind fault : FaultKind.values()) {
      if (fault.changesMembers()) {
        injectors.put(fault, new MembershipFault(changes));
      }
    }
    return injectors;
  }

  /** Join, removal or drain. The recovery completes it. */
  private record MembershipFault(MembershipChanges changes) implements FaultInjector {
    @Override
    public void inject(FaultInjection faultInjection, List<NodeProcess> nodes) throws Exception {
      for (NodeProcess node : nodes) {
        changes.begin(faultInjection.fault(), node);
      }
    }

    @Override
    public Set<Integer> expectedExitCodes() {
      return Set.of(ExitCodes.CLEAN_STOP);
    }

    @Override
    public void heal(List<NodeProcess> nodes) {
      // The recovery completes the change after it has started all other nodes.
    }
  }

  private record Kill() implements FaultInjector {
    @Override
    public void inject(FaultInjection faultInjection, List<NodeProcess> nodes)
        throws InterruptedException {
      for (NodeProcess node : nodes) {
        node.kill();
      }
    }

    @Override
    public Set<Integer> expectedExitCodes() {
      return Set.of(ExitCodes.SIGKILL);
    }

    @Override
    public void heal(List<NodeProcess> nodes) throws Exception {
      for (NodeProcess node : nodes) {
        node.start();
      }
    }
  }

  private static final class Freeze implements FaultInjector {
    private final DisruptionLog disruptions;
    private final Map<String, Long> startNanosByNode = new HashMap<>();

    Freeze(DisruptionLog disruptions) {
      this.disruptions = disruptions;
    }

    @Override
    public synchronized void inject(FaultInjection faultInjection, List<NodeProcess> nodes)
        throws Exception {
      for (NodeProcess node : nodes) {
        if (!node.isAlive()) {
          continue; // The process exited after the last check.
        }
        startNanosByNode.put(node.id(), System.nanoTime());
        node.pause();
      }
    }

    @Override
    public synchronized void heal(List<NodeProcess> nodes) throws Exception {
      for (NodeProcess node : nodes) {
        if (!node.isAlive()) {
          continue; // The process exited before it was frozen, which is already a finding.
        }
        node.resume();
        long startNanos = startNanosByNode.getOrDefault(node.id(), System.nanoTime());
        disruptions.addFreeze(node.id(), startNanos, System.nanoTime());
      }
    }
  }

  private record Stop() implements FaultInjector {
    @Override
    public void inject(FaultInjection faultInjection, List<NodeProcess> nodes) throws Exception {
      stop(nodes);
    }

    @Override
    public Set<Integer> expectedExitCodes() {
      return Set.of(ExitCodes.CLEAN_STOP);
    }

    @Override
    public void heal(List<NodeProcess> nodes) throws Exception {
      for (NodeProcess node : nodes) {
        node.start();
      }
    }
  }

  /**
   * Stops nodes with SIGTERM, all at the same time. A node that does not exit in time is killed;
   * {@link ExitCodes} then reports its exit code.
   */
  static void stop(List<NodeProcess> nodes) throws Exception {
    List<Future<Boolean>> stops = new ArrayList<>();
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      for (NodeProcess node : nodes) {
        stops.add(executor.submit(() -> stopped(node)));
      }
      for (Future<Boolean> stop : stops) {
        try {
          stop.get();
        } catch (ExecutionException e) {
          throw e.getCause() instanceof Exception cause ? cause : e;
        }
      }
    }
  }

  private static boolean stopped(NodeProcess node) throws InterruptedException {
    try {
      node.stop(STOP_MAX);
      return true;
    } catch (TimeoutException e) {
      return false; // The process was killed, as its exit code shows.
    }
  }

  @FunctionalInterface
  private interface Toggle {
    void set(boolean on);
  }

  /** Fault of the sink, which affects no node. */
  private record SinkFault(Toggle toggle) implements FaultInjector {
    @Override
    public void inject(FaultInjection faultInjection, List<NodeProcess> nodes) {
      toggle.set(true);
    }

    @Override
    public void heal(List<NodeProcess> nodes) {
      toggle.set(false);
    }
  }
}
