package io.mailraft.torture;

import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.torture.application.Application;
import io.mailraft.torture.faults.PeerFirewall;
import io.mailraft.torture.faults.PeerFirewall.Connection;
import io.mailraft.torture.plan.FaultInjection;
import io.mailraft.torture.plan.FaultKind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;

/** Injector of faults that drop only a part of the traffic between two nodes. */
record ConnectionFaults(PeerFirewall firewall, Consumer<String> log) implements FaultInjector {
  private static final int MTU_BYTES = 1_400;
  private static final long MEASUREMENT_MILLIS = 2_000;

  static Map<FaultKind, FaultInjector> of(
      TestBed testBed, Application application, Consumer<String> log) {
    PeerFirewall firewall = new PeerFirewall(testBed.setup().network());
    FaultInjector injector = new ConnectionFaults(firewall, log);
    return Map.of(
        FaultKind.BUSY_CONNECTIONS_DROPPED, injector,
        FaultKind.SOME_CONNECTIONS_DROPPED, injector,
        FaultKind.LARGE_PACKETS_DROPPED, injector,
        FaultKind.QUIET_TIME, new QuietTime(testBed, application, firewall, log));
  }

  @Override
  public void inject(FaultInjection faultInjection, List<NodeProcess> nodes) throws Exception {
    List<Connection> dropped = new ArrayList<>();
    for (NodeProcess node : nodes) {
      switch (faultInjection.fault()) {
        case BUSY_CONNECTIONS_DROPPED -> dropped.addAll(busiestOfEachPeer(node.id()));
        case SOME_CONNECTIONS_DROPPED -> dropped.addAll(randomHalf(node.id()));
        case LARGE_PACKETS_DROPPED -> firewall.dropLargePackets(node.id(), MTU_BYTES);
        default -> throw new IllegalArgumentException("unsupported fault " + faultInjection);
      }
    }
    for (Connection connection : dropped) {
      firewall.drop(connection);
      log.accept("packets dropped: connection=" + connection);
    }
  }

  /** Measures the present traffic, because the totals include the time of earlier leaders. */
  private Collection<Connection> busiestOfEachPeer(String node)
      throws IOException, InterruptedException {
    Map<Connection, Long> before = connections(node);
    TortureRun.sleep(MEASUREMENT_MILLIS);
    Map<Connection, Long> after = connections(node);
    Comparator<Connection> byTraffic =
        Comparator.comparingLong(
            open -> after.getOrDefault(open, 0L) - before.getOrDefault(open, 0L));
    Map<String, Connection> busiest = new HashMap<>();
    for (Connection open : after.keySet()) {
      busiest.merge(open.peer(), open, BinaryOperator.maxBy(byTraffic));
    }
    return busiest.values();
  }

  /** The seed cannot determine the selection, because each run has other connections. */
  private List<Connection> randomHalf(String node) throws IOException {
    List<Connection> all = new ArrayList<>(connections(node).keySet());
    Collections.shuffle(all);
    return all.subList(0, Math.ceilDiv(all.size(), 2));
  }

  private Map<Connection, Long> connections(String node) throws IOException {
    Map<Connection, Long> connections = firewall.connections(node);
    if (connections.isEmpty()) {
      throw new IOException("ss shows no connection between " + node + " and another node");
    }
    return connections;
  }

  @Override
  public void heal(List<NodeProcess> nodes) throws IOException {
    firewall.heal();
  }
}
