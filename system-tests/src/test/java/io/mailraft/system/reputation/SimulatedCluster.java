package io.mailraft.system.reputation;

import static io.mailraft.system.cluster.ClusterRun.TIMEOUT;

import io.grpc.MethodDescriptor;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.StatisticsGrpc;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeEnvironment;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.torture.faults.FakeClock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Three nodes with listeners for reports, whose wall clocks jump together. */
final class SimulatedCluster implements AutoCloseable {
  final LocalCluster nodes;
  private final FakeClock clock;
  private final Map<NodeProcess, AdminClient> clients = new HashMap<>();
  private final Map<NodeProcess, Integer> reportPorts = new HashMap<>();

  /**
   * Writes the settings of the nodes, without starting them.
   *
   * @param addresses source addresses by the name of their node
   * @param document first cluster document
   */
  SimulatedCluster(Map<String, List<String>> addresses, int dnsPort, String document)
      throws IOException {
    Path clockFile = Files.createTempFile("mailraft-", ".clock");
    clock = FakeClock.create(clockFile);
    NodeEnvironment environment = NodeEnvironment.DEFAULT.withVariables(clock.environment());
    nodes =
        LocalCluster.create(
            LocalCluster.Options.of(3, 25)
                .withEnvironments(Map.of("n1", environment, "n2", environment, "n3", environment))
                .withJavaOptions("-XX:TieredStopAtLevel=1")
                .withSettings("dns: { servers: [\"127.0.0.1:%d\"] }\n".formatted(dnsPort)));
    for (NodeProcess node : nodes.nodes()) {
      int port = FreePorts.free(1).getFirst();
      reportPorts.put(node, port);
      String settings =
          Files.readAllLines(node.configFile()).stream()
              .filter(line -> !line.startsWith("zones:"))
              .map(line ->
                  line.replace("addresses: [127.0.0.1]", "addresses: " + addresses.get(node.id())))
              .collect(Collectors.joining("\n"));
      Files.writeString(
          node.configFile(),
          "%s\nreportListener: { listen: \"0.0.0.0:%d\" }\n%s".formatted(settings, port, document));
    }
  }

  /** Returns the time of day of the nodes. */
  Instant now() {
    return Instant.now().plus(clock.offset());
  }

  /** Sets the clocks forward to a later hour. The nodes notice it within seconds. */
  void jumpTo(Instant time) throws IOException {
    clock.jump(Duration.between(now(), time));
  }

  /** Waits until the time of the cluster has followed the clocks on all nodes that run. */
  void awaitTime() throws Exception {
    long now = now().toEpochMilli();
    for (NodeProcess node : running()) {
      Await.until(
          TIMEOUT,
          node.id() + " has the new time",
          () -> {
            try {
              GetStatisticsRequest request =
                  GetStatisticsRequest.newBuilder().setZone("default").build();
              return client(node)
                      .call(StatisticsGrpc.getGetStatisticsMethod(), request, TIMEOUT)
                      .getToMillis()
                  > now;
            } catch (AdminException e) {
              System.out.println("no time from " + node.id() + ": " + e.getMessage());
              return false;
            }
          });
    }
  }

  List<NodeProcess> running() {
    return nodes.nodes().stream().filter(NodeProcess::isRunning).toList();
  }

  /** Returns an address of a listener for reports at which it sees this address as the client. */
  InetSocketAddress reportListener(String client) {
    return new InetSocketAddress(
        InetAddress.ofLiteral(client), reportPorts.get(running().getLast()));
  }

  /** Calls the admin API of a node that runs. */
  <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    try {
      return client(running().getFirst()).call(method, request, TIMEOUT);
    } catch (AdminException e) {
      throw new AssertionError(method.getBareMethodName() + " failed", e);
    }
  }

  private AdminClient client(NodeProcess node) {
    return clients.computeIfAbsent(node, NodeProcess::adminClient);
  }

  StatusResponse status() {
    return call(ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
  }

  /** Starts the nodes that do not run, and waits until all nodes have a lease. */
  void startAll() throws Exception {
    clients.values().forEach(AdminClient::close);
    clients.clear();
    nodes.startAll(TIMEOUT);
    Await.until(
        TIMEOUT,
        "all nodes are live",
        () -> status().getNodesList().stream().allMatch(NodeStatus::getLive));
  }

  @Override
  public void close() throws IOException {
    clients.values().forEach(AdminClient::close);
    try (clock;
        nodes) {
      // Closes both, even if one fails.
    }
  }
}
