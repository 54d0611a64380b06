package io.mailraft.system.container;

import static io.mailraft.system.container.NodeContainer.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.github.dockerjava.api.DockerClient;
import com.google.common.collect.MoreCollectors;
import io.mailraft.api.admin.GroupStatus;
import io.mailraft.api.admin.MemberState;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.DeliveryLedger;
import io.mailraft.demo.cluster.DeliveryReport;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.Network;

/** Three containers of the image that {@code packaging/build} has created. */
@InTier(Tier.CONTAINERS)
@Needs(Prerequisite.DOCKER)
class ContainerClusterTest {
  private static final int MESSAGES = 2_000;
  private static final int MESSAGES_BEFORE_KILL = 300;
  private static final int SESSIONS = 9;

  private final DeliveryLedger ledger = new DeliveryLedger();

  private static DockerClient engine() {
    return DockerClientFactory.lazyClient();
  }

  @BeforeEach
  void loadImage() throws IOException {
    assumeTrue(DockerClientFactory.instance().isDockerAvailable(), "no container engine runs");
    Optional<Path> image = image();
    assumeTrue(image.isPresent(), "there is no image; run packaging/build image");
    try (InputStream archive = Files.newInputStream(image.orElseThrow())) {
      engine().loadImageCmd(archive).exec();
    }
  }

  private static Optional<Path> image() throws IOException {
    Path packages = Path.of(System.getProperty("mailraft.root"), "target/packages");
    if (!Files.isDirectory(packages)) {
      return Optional.empty();
    }
    try (Stream<Path> files = Files.list(packages)) {
      return files.filter(file -> file.toString().endsWith("-image.tar")).findFirst();
    }
  }

  @Test
  void i1_i2_i8_no_mail_is_lost_if_the_container_of_the_leader_is_killed() throws Exception {
    try (Network network = Network.newNetwork()) {
      InetAddress host = gateway(network);
      try (SmtpSink sink =
          SmtpSink.start(
              SmtpSink.Options.of(ledger::arrived).withListen(new InetSocketAddress(host, 0)))) {
        InetSocketAddress sinkAddress = new InetSocketAddress(host, sink.port());
        try (NodeContainer n1 = new NodeContainer("n1", network, sinkAddress);
            NodeContainer n2 = new NodeContainer("n2", network, sinkAddress);
            NodeContainer n3 = new NodeContainer("n3", network, sinkAddress)) {
          formCluster(n1, n2, n3);
          killLeaderUnderLoad(List.of(n1, n2, n3));
        }
      }
    }
  }

  /** Returns the address of this machine in the network of the containers. */
  private static InetAddress gateway(Network network) {
    var settings = engine().inspectNetworkCmd().withNetworkId(network.getId()).exec();
    return InetAddress.ofLiteral(settings.getIpam().getConfig().getFirst().getGateway());
  }

  private static void formCluster(NodeContainer n1, NodeContainer n2, NodeContainer n3)
      throws Exception {
    n1.start();
    String token = n1.output("node", "token", "--address", n1.raftAddress());
    n2.join(token);
    n3.join(n1.output("node", "token"));
    Await.until(
        TIMEOUT,
        "three nodes are active",
        () -> n1.status().filter(status -> activeNodes(status) == 3).isPresent());
  }

  private static long activeNodes(StatusResponse status) {
    return status.getNodesList().stream()
        .filter(node -> node.getLive() && node.getMember() == MemberState.MEMBER_ACTIVE)
        .count();
  }

  private void killLeaderUnderLoad(List<NodeContainer> nodes) throws Exception {
    Map<String, InetSocketAddress> targets =
        nodes.stream().collect(Collectors.toMap(node -> node.name, NodeContainer::smtp));
    NodeContainer leader = leaderOfShard(nodes);
    try (LoadClient load =
        LoadClient.start(
            LoadClient.Options.of(targets, SESSIONS, MESSAGES, 1).withMessageTimeMax(TIMEOUT),
            ledger)) {
      ledger.awaitAccepted(MESSAGES_BEFORE_KILL, TIMEOUT);
      ledger.pathFault(leader.name);
      leader.kill();
      assertThat(ledger.acceptedMessages()).as("messages before the kill").isLessThan(MESSAGES);
      assertThat(load.await(TIMEOUT)).as("failed messages").isZero();
    }
    // The other two nodes deliver everything, also what the killed node had accepted.
    ledger.awaitAllArrived(TIMEOUT);

    leader.restart();
    Await.until(
        TIMEOUT,
        "three nodes are active, and the queue is empty",
        () ->
            leader
                .status()
                .filter(status -> activeNodes(status) == 3 && isEmpty(status))
                .isPresent());
    Await.until(
        TIMEOUT, "all replicas are equal", () -> leader.run("verify-state").getExitCode() == 0);
    DeliveryReport report = ledger.report();
    System.err.println(report);
    assertThat(report.clean()).as("%s", report).isTrue();
    assertThat(report.acceptedMessages()).isEqualTo(MESSAGES);
    assertThat(report.acceptedByNode()).containsOnlyKeys(targets.keySet());
  }

  private static NodeContainer leaderOfShard(List<NodeContainer> nodes) throws Exception {
    AtomicReference<String> name = new AtomicReference<>("");
    Await.until(
        TIMEOUT,
        "the shard has a leader",
        () -> {
          name.set(
              nodes.getFirst().status().stream()
                  .flatMap(status -> status.getGroupsList().stream())
                  .filter(group -> group.getName().equals("shard-0"))
                  .map(GroupStatus::getLeader)
                  .collect(Collectors.joining()));
          return !name.get().isEmpty();
        });
    return nodes.stream()
        .filter(node -> node.name.equals(name.get()))
        .collect(MoreCollectors.onlyElement());
  }

  private static boolean isEmpty(StatusResponse status) {
    return status.getZonesList().stream()
        .allMatch(zone -> zone.getQueued() + zone.getActive() + zone.getDeferred() == 0);
  }
}
