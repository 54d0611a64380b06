package io.mailraft.torture;

import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.torture.application.ApplicationServers;
import io.mailraft.torture.check.DisruptionLog;
import io.mailraft.torture.faults.NodeNetwork;
import io.mailraft.torture.plan.FaultInjection;
import io.mailraft.torture.plan.FaultKind;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Injectors for sicknesses of the network and the settings. {@link MachineFaults} has those of the
 * disk and the clock. A sickness is the only fault of its round.
 */
final class SicknessFaults {
  private static final int ROUND_TRIP_MILLIS = 40;

  /** A single disk with this delay is reported as slow. */
  private static final Duration SLOW_SYNC = Duration.ofMillis(600);

  private SicknessFaults() {}

  /**
   * @param timeout timeout of the start of a node
   */
  static Map<FaultKind, FaultInjector> of(
      TestBed testBed, ApplicationServers servers, Duration timeout) {
    NodeNetwork network = testBed.setup().network();
    List<Integer> smtpPorts = List.of(testBed.sink().port(), servers.mxPort());
    Map<FaultKind, FaultInjector> injectors = new EnumMap<>(FaultKind.class);
    injectors.put(
        FaultKind.SMTP_REJECTED,
        new NetworkFault(network, block(smtpPorts, network::rejectOutgoing)));
    Change retransmit =
        nodes ->
            nodes.forEach(
                node -> testBed.disruptions().addRetransmissions(node, System.nanoTime()));
    injectors.put(
        FaultKind.SMTP_DROPPED,
        new NetworkFault(network, block(smtpPorts, network::dropOutgoing), retransmit));
    injectors.put(
        FaultKind.PROXY_DROPPED,
        new NetworkFault(
            network,
            block(servers.proxyPort().stream().toList(), network::dropOutgoing),
            retransmit));
    injectors.put(
        FaultKind.DNS_DROPPED,
        new NetworkFault(network, block(List.of(servers.dnsPort()), network::dropOutgoing)));
    injectors.put(
        FaultKind.LINK_CUT,
        new NetworkFault(network, ends -> network.cutLink(ends.getFirst(), ends.getLast())));
    injectors.put(
        FaultKind.LINK_ONE_WAY,
        new NetworkFault(network, ends -> network.oneWay(ends.getFirst(), ends.getLast())));
    injectors.put(
        FaultKind.CUT_OFF,
        new NetworkFault(
            network,
            nodes -> {
              for (String node : nodes) {
                network.cut(node);
              }
            }));
    injectors.put(
        FaultKind.FAR_APART, new NetworkFault(network, _ -> network.delayAll(ROUND_TRIP_MILLIS)));
    injectors.put(FaultKind.LEASE_TERM, new LeaseTerm(testBed.cluster(), network, timeout));
    injectors.put(FaultKind.ADDRESS_LOST, new AddressLost(network, testBed.disruptions()));
    injectors.put(
        FaultKind.ALL_DISKS_SLOW,
        new OnAllNodes(testBed.cluster(), MachineFaults.slowSyncs(SLOW_SYNC)));
    return injectors;
  }

  @FunctionalInterface
  private interface Change {
    void apply(List<String> nodes) throws IOException;
  }

  @FunctionalInterface
  private interface PortRule {
    void add(String node, int port) throws IOException;
  }

  private static Change block(List<Integer> ports, PortRule rule) {
    return nodes -> {
      for (String node : nodes) {
        for (int port : ports) {
          rule.add(node, port);
        }
      }
    };
  }

  private record NetworkFault(NodeNetwork network, Change begin, Change beforeEnd)
      implements FaultInjector {
    NetworkFault(NodeNetwork network, Change begin) {
      this(network, begin, _ -> {});
    }

    @Override
    public void inject(FaultInjection faultInjection, List<NodeProcess> nodes) throws IOException {
      begin.apply(nodes.stream().map(NodeProcess::id).toList());
    }

    @Override
    public void heal(List<NodeProcess> nodes) throws IOException {
      beforeEnd.apply(nodes.stream().map(NodeProcess::id).toList());
      network.heal();
    }
  }

  private record AddressLost(NodeNetwork network, DisruptionLog disruptions)
      implements FaultInjector {
    @Override
    public void inject(FaultInjection faultInjection, List<NodeProcess> nodes) throws IOException {
      for (NodeProcess node : nodes) {
        network.removeSecondAddress(node.id());
      }
    }

    @Override
    public void heal(List<NodeProcess> nodes) throws IOException {
      for (NodeProcess node : nodes) {
        disruptions.addRetransmissions(node.id(), System.nanoTime());
        var _ = network.addSecondAddress(node.id());
      }
    }
  }

  /** Fault of all members, none of which may count as sick. */
  private record OnAllNodes(LocalCluster cluster, FaultInjector fault) implements FaultInjector {
    @Override
    public void inject(FaultInjection faultInjection, List<NodeProcess> nodes) throws Exception {
      fault.inject(faultInjection, cluster.nodes());
    }

    @Override
    public void heal(List<NodeProcess> nodes) throws Exception {
      fault.heal(cluster.nodes());
    }
  }

  /** Longer lease term. It is short enough that the claims of the node return in time (I14). */
  private record LeaseTerm(LocalCluster cluster, NodeNetwork network, Duration timeout)
      implements FaultInjector {
    private static final String SECTION = "cluster: { ";
    private static final String CHANGED_SECTION = SECTION + "leaseTerm: 20s, ";

    @Override
    public void inject(FaultInjection faultInjection, List<NodeProcess> nodes) throws Exception {
      restart(nodes, SECTION, CHANGED_SECTION);
    }

    @Override
    public void onHalfTime(List<NodeProcess> nodes) throws IOException {
      for (NodeProcess node : nodes) {
        network.cut(node.id());
      }
    }

    @Override
    public void heal(List<NodeProcess> nodes) throws Exception {
      network.heal();
      restart(nodes, CHANGED_SECTION, SECTION);
    }

    private void restart(List<NodeProcess> nodes, String before, String after) throws Exception {
      ProcessFaults.stop(nodes);
      for (NodeProcess node : nodes) {
        Files.writeString(
            node.configFile(), Files.readString(node.configFile()).replace(before, after));
        node.start();
      }
      for (NodeProcess node : nodes) {
        cluster.awaitReady(node, timeout);
      }
    }
  }
}
