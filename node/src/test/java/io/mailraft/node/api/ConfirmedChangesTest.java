package io.mailraft.node.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.SuspendRequest;
import io.mailraft.api.admin.Target;
import io.mailraft.api.client.AdminException;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.Inbox;
import io.mailraft.node.rig.SmtpSender;
import io.mailraft.node.rig.TestNode;
import io.mailraft.replication.raft.RaftInvariants;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Makes changes on each of three nodes, and submits mail to another node directly afterwards. */
@InTier(Tier.CLUSTER)
final class ConfirmedChangesTest {
  private static final Closer RESOURCES = Closer.create();
  private static final List<TestNode> NODES = new ArrayList<>();

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    RESOURCES.register(new RaftInvariants(_ -> true)::close);
    List<Integer> ports = FreePorts.free(3);
    List<Callable<TestNode>> starts = new ArrayList<>();
    for (String name : List.of("n1", "n2", "n3")) {
      String settings =
          """
          node: { id: %1$s, dataDir: "%2$s/%1$s/data", secretsKeyFile: "%2$s/secrets.key" }
          cluster:
            peers: { n1: "127.0.0.1:%3$d", n2: "127.0.0.1:%4$d", n3: "127.0.0.1:%5$d" }
            secretFile: "%2$s/cluster.secret"
            electionTimeout: 3s
            leaseTerm: 20s
          admin: { $LISTEN }
          http: { $LISTEN, anonymous: [send, read, operate] }
          smtp: { $LISTEN }
          zones: { default: { $SINK } }
          """
              .formatted(name, directory, ports.get(0), ports.get(1), ports.get(2));
      TestNode node = TestNode.in(directory.resolve(name)).open(settings);
      RESOURCES.register(node::close);
      NODES.add(node);
      starts.add(node::start);
    }
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (Future<TestNode> started : threads.invokeAll(starts)) {
        var _ = started.get();
      }
    }
    Await.until(
        TestNode.TIMEOUT,
        "all nodes have reported their keys for secrets",
        ConfirmedChangesTest::storesSecrets);
  }

  private static boolean storesSecrets() {
    try {
      NODES.getFirst().setSecret("srs", "first key");
      return true;
    } catch (AdminException e) {
      return false;
    }
  }

  @AfterAll
  static void stop() throws IOException {
    RESOURCES.close();
  }

  @Test
  void i10_a_suppression_holds_for_the_next_message() throws Exception {
    List<String> ids = new ArrayList<>();
    for (int round = 0; round < 9; round++) {
      TestNode node = NODES.get(round % NODES.size());
      String address = "gone-" + round + "@example.net";
      String entry = "{\"address\": \"" + address + "\"}";
      assertThat(node.http().post("/v1/suppressions", entry).statusCode()).isBetween(200, 201);
      // Each node could deliver the message, but usually the leader of the shard does.
      for (TestNode other : NODES) {
        assertThat(other.http().get("/v1/suppressions").body()).contains(address);
      }
      ids.add(SmtpSender.id(next(node).smtp().send("", address, "Subject: suppressed")));
    }

    TestNode reader = NODES.getFirst();
    for (String id : ids) {
      Await.until(
          TestNode.TIMEOUT, id, () -> reader.http().get("/v1/messages/" + id).statusCode() == 200);
      assertThat(reader.outcomes(id)).containsExactly("suppressed");
    }
  }

  @Test
  void i10_an_account_and_its_suspension_hold_for_the_next_message() throws Exception {
    for (TestNode node : NODES) {
      String account = "shop-" + name(node);
      node.setAccount(TestNode.account(account));
      try {
        assertThat(next(node).smtp().as(account).accepts("new account")).isTrue();

        SuspendRequest request =
            SuspendRequest.newBuilder()
                .setTarget(Target.newBuilder().setAccount(account))
                .setAuthor("test")
                .setReason("spam")
                .build();
        var _ = node.admin().call(ClusterGrpc.getSuspendMethod(), request, TestNode.TIMEOUT);

        assertThat(next(node).smtp().as(account).accepts("suspended account")).isFalse();
      } finally {
        node.removeAccount(account);
      }
    }
  }

  @Test
  void i10_the_hooks_of_a_document_hold_for_the_next_message() throws Exception {
    for (TestNode node : NODES) {
      node.apply("rewriting: { headers: [{ set: { X-Author: %s } }] }".formatted(name(node)));

      assertThat(Inbox.text(deliver(node, "hooks"))).contains("X-Author: " + name(node));
    }
  }

  @Test
  void i10_a_secret_holds_for_the_next_message() throws Exception {
    TestNode node = NODES.getFirst();
    node.apply(
        "rewriting: { srs: { domain: srs.example.com, secret: srs, ownDomains: example.com } }");
    String first = deliver(node, "first-key").mailFrom();

    node.setSecret("srs", "second key");

    assertThat(first).startsWith("SRS0");
    assertThat(deliver(node, "second-key").mailFrom()).startsWith("SRS0").isNotEqualTo(first);
  }

  @Test
  void i10_a_generated_key_exists_for_the_next_message() throws Exception {
    TestNode node = NODES.getFirst();
    node.apply("reports: { domain: bounces.example.com, postmaster: postmaster@example.com }");

    assertThat(deliver(node, "return-path").mailFrom()).endsWith("@bounces.example.com");
  }

  /** Submits a message to another node. The zone must lead to the inbox of the author. */
  private static SmtpSink.Received deliver(TestNode author, String recipient) throws Exception {
    String address = recipient + "@example.net";
    var _ = SmtpSender.id(next(author).smtp().send("ann@example.org", address, "Subject: hello"));
    return author.inbox().awaitTo(address);
  }

  private static TestNode next(TestNode node) {
    return NODES.get((NODES.indexOf(node) + 1) % NODES.size());
  }

  private static String name(TestNode node) {
    return node.config().node().id();
  }
}
