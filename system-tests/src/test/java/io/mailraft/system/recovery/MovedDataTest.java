package io.mailraft.system.recovery;

import static io.mailraft.system.cluster.ClusterRun.TIMEOUT;
import static io.mailraft.system.cluster.CommandResult.expect;
import static io.mailraft.system.cluster.CommandResult.expectLocal;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.NodeStatus;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.runtime.file.DurableFiles;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.torture.DataFaults;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Data directories that move to other addresses, back in time, or into a backup. */
@InTier(Tier.MEMBERS)
class MovedDataTest {
  @TempDir Path directory;

  private static String onStopped(int status, NodeProcess node, String... command)
      throws Exception {
    return expectLocal(
        status,
        node,
        Stream.concat(Stream.of(command), Stream.of("-c", node.configFile().toString()))
            .toArray(String[]::new));
  }

  private static void flow(ClusterRun run, long seed) throws Exception {
    try (LoadClient load = run.load(50, seed)) {
      assertThat(load.await(TIMEOUT)).isZero();
    }
  }

  @Test
  void i2_all_nodes_and_then_one_start_at_new_addresses() throws Exception {
    try (ClusterRun run = ClusterRun.start("moved", 3)) {
      List<String> at = FreePorts.free(5).stream().map(port -> "127.0.0.1:" + port).toList();
      NodeProcess first = run.cluster.node("n1");
      NodeProcess third = run.cluster.node("n3");
      expect(0, first, "suspend", "--zone", "default", "--reason", "test");
      flow(run, 1);
      assertThat(onStopped(74, first, "node", "move", "n1=" + at.get(0))).contains("is in use");
      for (NodeProcess node : run.cluster.nodes()) {
        node.kill();
      }
      assertThat(onStopped(2, first, "node", "move", "n4=" + at.get(0)))
          .contains("unknown node n4");
      for (NodeProcess node : run.cluster.nodes()) {
        // On n3, the operator mistypes the address of n2.
        onStopped(
            0,
            node,
            "node",
            "move",
            "n1=" + at.get(0),
            "n2=" + at.get(node == third ? 4 : 1),
            "n3=" + at.get(2));
      }
      run.cluster.startAll(TIMEOUT);
      third.kill();
      onStopped(0, third, "node", "move", "n3=" + at.get(3));
      run.cluster.startAll(TIMEOUT);
      run.assertReplicasEqual();

      first.kill();
      flow(run, 2);
      expect(0, third, "resume", "--zone", "default", "--reason", "test");
      assertThat(run.settle().acceptedMessages()).isEqualTo(100);
      assertThat(run.cluster.status(third).getNodesList())
          .extracting(NodeStatus::getRaft)
          .containsExactly(at.get(0), at.get(1), at.get(3));
    }
  }

  @Test
  void i1_a_clone_stops_and_its_original_continues() throws Exception {
    try (ClusterRun run = ClusterRun.start("clone", 3)) {
      NodeProcess original = run.follower();
      Path data = directory.resolve("data");
      original.kill();
      DataFaults.copy(original.dataDirectory(), data);
      run.cluster.startAll(TIMEOUT);
      flow(run, 1);
      String settings =
          Files.writeString(
                  directory.resolve("clone.yaml"),
                  Files.readString(original.configFile())
                      .replace(original.dataDirectory() + "\"", data + "\""))
              .toString();
      expectLocal(
          0,
          original,
          "node",
          "move",
          original.id() + "=127.0.0.1:" + FreePorts.free(1).getFirst(),
          "-c",
          settings);

      assertThat(expectLocal(74, original, "start", "-c", settings))
          .contains("is an old copy or a clone", "delete this copy");

      flow(run, 2);
      run.settle();
      run.assertReplicasEqual();
      assertThat(run.cluster.status(run.leader()).getNodesList())
          .extracting(NodeStatus::getRaft)
          .contains("127.0.0.1:" + original.raft().getPort());
    }
  }

  @Test
  @InTier(Tier.CLUSTER)
  void i2_the_mail_of_a_killed_node_can_be_exported_and_restored() throws Exception {
    try (ClusterRun run = ClusterRun.start("last-resort", 1)) {
      NodeProcess node = run.cluster.node("n1");
      String file = directory.resolve("backup").toString();
      Path exported = directory.resolve("mail");
      expect(0, node, "suspend", "--zone", "default", "--reason", "test");
      run.accepted(node, TestMessage.of(1, 0, 1000, 1));
      expect(0, node, "message", "hold", "--zone", "default", "--reason", "test", "--yes");
      TestMessage large =
          TestMessage.withContent(
              "large",
              "",
              List.of("a@example.net", "b@example.net"),
              ("From: s@example.com\r\n"
                      + TestMessage.ID_HEADER
                      + ": large\r\n\r\n"
                      + ".line\r\n".repeat(100_000))
                  .getBytes(StandardCharsets.US_ASCII));
      run.accepted(node, large);
      String[] backup = {"backup", file, "--data-dir", node.dataDirectory().toString()};
      assertThat(onStopped(1, node, backup)).contains("is in use");
      node.kill();

      assertThat(onStopped(0, node, backup)).contains("2 messages");
      expectLocal(0, node, "extract", file, exported.toString());

      assertThat(DurableFiles.list(exported))
          .containsExactly(exported.resolve("held"), exported.resolve("suspended"));
      List<Path> files = DurableFiles.list(exported.resolve("suspended"));
      assertThat(files).hasSize(2);
      assertThat(TestMessage.seen(Files.readAllBytes(files.get(0))))
          .hasValue(new TestMessage.Seen("large", large.bodySha256()));
      assertThat(Files.readString(files.get(1)))
          .contains("\"from\":\"\"", "a@example.net", "b@example.net");

      DurableFiles.remove(node.dataDirectory().resolve("raft"));
      run.cluster.startAll(TIMEOUT);
      expect(0, node, "restore", file);
      // The guide asks for the names of files, which can have the number of a recipient.
      String name = files.get(1).getFileName().toString().replace(".json", ".002");
      assertThat(expect(0, node, "message", "show", name)).contains("b@example.net");
      expect(0, node, "resume", "--zone", "default", "--reason", "test");
      expect(0, node, "message", "release", "--zone", "default", "--reason", "test", "--yes");
      assertThat(run.settle().acceptedMessages()).isEqualTo(2);
    }
  }
}
