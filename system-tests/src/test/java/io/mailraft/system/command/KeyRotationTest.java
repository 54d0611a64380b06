package io.mailraft.system.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.GetKeyRotationRequest;
import io.mailraft.api.admin.KeyRotation;
import io.mailraft.api.admin.ListMembersRequest;
import io.mailraft.api.admin.MemberState;
import io.mailraft.api.admin.NodesGrpc;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.ops.backup.BackupFile;
import io.mailraft.replication.raft.auth.PeerCertificates;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.StolenDisk;
import java.io.IOException;
import java.io.OutputStream;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** Rotation of the keys of three nodes that have joined by token. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Needs(Prerequisite.OPENSSL)
class KeyRotationTest {
  private static final int BATCH = 40;

  private ClusterRun run;
  private LocalCluster cluster;
  private NodeProcess n1;
  private long seed;

  private static String command(NodeProcess node, int status, String... command) {
    return CommandResult.expect(status, node, command);
  }

  @BeforeAll
  void start() throws Exception {
    run =
        ClusterRun.start(
            "key-rotation",
            1,
            SinkScript.OBEDIENT,
            options -> options.withAdditionalNodes(2).withSettings(ClusterRun.QUICK_RETRY));
    cluster = run.cluster;
    n1 = cluster.node("n1");
    restartWithoutOwnCertificate();
    command(n1, 0, "node", "token", "--address", "127.0.0.1:" + n1.raft().getPort());
    join(cluster.node("n2"), token());
    join(cluster.node("n3"), token());
    command(n1, 0, "dkim", "generate", "example.com", "--selector", "s1");
    Path secret = Files.writeString(cluster.directory().resolve("secret"), "hunter2");
    command(n1, 0, "secret", "set", "relay", "-f", secret.toString());
  }

  @AfterAll
  void stop() throws IOException {
    run.close();
  }

  private void restartWithoutOwnCertificate() throws Exception {
    n1.stop(ClusterRun.TIMEOUT);
    removeOwnCertificate(n1);
    Files.deleteIfExists(Path.of(n1.configFile() + ".joined"));
    n1.start();
    cluster.awaitReady(n1, ClusterRun.TIMEOUT);
  }

  private static void removeOwnCertificate(NodeProcess node) throws IOException {
    String settings = Files.readString(node.configFile());
    Files.writeString(node.configFile(), settings.replaceFirst("(, )?tls: [{][^}]*[}]", ""));
  }

  private String token() {
    return command(n1, 0, "node", "token").lines().toList().getLast();
  }

  /** Runs {@code node join} with the token on its standard input, and returns its output. */
  private String askToJoin(NodeProcess node, String token) throws Exception {
    cluster.prepareJoin(node);
    removeOwnCertificate(node);
    Process process =
        node.operate(
                "node",
                "join",
                "--address",
                "127.0.0.1:" + node.raft().getPort(),
                "-c",
                node.configFile().toString())
            .redirectErrorStream(true)
            .start();
    try (OutputStream in = process.getOutputStream()) {
      in.write(token.getBytes(ISO_8859_1));
    }
    String output = new String(process.getInputStream().readAllBytes(), ISO_8859_1);
    process.waitFor();
    return output;
  }

  private void join(NodeProcess node, String token) throws Exception {
    assertThat(askToJoin(node, token)).contains("this machine is node " + node.id());
    node.start();
    cluster.addMember(node);
    cluster.awaitReady(node, ClusterRun.TIMEOUT);
    Await.until(ClusterRun.TIMEOUT, node.id() + " is active", this::areAllActive);
  }

  private boolean areAllActive() {
    try (AdminClient client = n1.adminClient()) {
      return client
          .call(
              NodesGrpc.getListMembersMethod(),
              ListMembersRequest.getDefaultInstance(),
              ClusterRun.TIMEOUT)
          .getMembersList()
          .stream()
          .allMatch(member -> member.getState() == MemberState.MEMBER_ACTIVE);
    } catch (AdminException e) {
      return false;
    }
  }

  private void sendBatch() throws Exception {
    try (LoadClient load = run.load(BATCH, ++seed)) {
      assertThat(load.await(ClusterRun.TIMEOUT)).isZero();
    }
  }

  private static SecretsKey secretsKey(NodeProcess node) throws IOException {
    return SecretsKey.open(node.dataDirectory().resolve("secrets.key"));
  }

  private static List<X509Certificate> authorities(NodeProcess node) throws IOException {
    return PeerCertificates.certificates(
        PeerCertificateFiles.issued(node.dataDirectory()).authority());
  }

  /** Checks that the keys on a disk give no access to the members, or to a new backup. */
  private void assertUseless(StolenDisk disk) throws Exception {
    Path forged = disk.forgeCertificate();
    String key = secretsKey(n1).fingerprint();
    assertThat(disk.secretsKey().fingerprints()).doesNotContain(key);
    for (NodeProcess node : cluster.nodes()) {
      assertThat(StolenDisk.isMember(forged, node)).isFalse();
      assertThat(StolenDisk.isMember(disk.certificate(), node)).isFalse();
      assertThat(authorities(node))
          .hasSize(1)
          .isEqualTo(authorities(n1))
          .doesNotContainAnyElementsOf(PeerCertificates.certificates(disk.certificate()));
      assertThat(secretsKey(node).fingerprints())
          .startsWith(key)
          .containsAll(disk.secretsKey().fingerprints());
      assertThat(node.dataDirectory().resolve("key-rotation")).doesNotExist();
    }
    Path file = disk.directory().resolve("later.backup");
    command(n1, 0, "backup", file.toString());
    assertThat(BackupFile.open(file, Optional.empty()).end().getSecretsKeysList())
        .containsExactly(key);
    assertThat(Files.readString(file, ISO_8859_1)).doesNotContain(disk.secretsKey().fingerprints());
  }

  @Test
  @Order(1)
  void i12_a_stolen_disk_is_useless_after_a_rotation_while_mail_flows() throws Exception {
    StolenDisk disk = StolenDisk.of(cluster.node("n3"), cluster.directory().resolve("first"));
    // The authority alone is never enough, so it cannot get the new keys either.
    assertThat(StolenDisk.isMember(disk.forgeCertificate(), n1)).isFalse();
    try (HttpClient connected = StolenDisk.client(disk.certificate(), n1)) {
      assertThat(StolenDisk.isMember(connected, n1)).isTrue();
      sendBatch();
      CompletableFuture<String> rotation =
          CompletableFuture.supplyAsync(
              () -> command(cluster.node("n2"), 0, "node", "rotate-keys", "--reason", "disk lost"),
              Thread::startVirtualThread);
      while (!rotation.isDone()) {
        sendBatch();
      }
      assertThat(rotation.get()).contains("replaced on n1, n2, n3", "new authority", "DKIM keys");
      assertThat(StolenDisk.isMember(connected, n1)).isFalse();
    }
    sendBatch();
    assertUseless(disk);
    assertThat(run.settle().duplicates()).isZero();
    assertThat(run.deliveryLedger.acceptedMessages()).isEqualTo(seed * BATCH);
    assertThat(command(n1, 0, "audit")).contains("rotate keys", "disk lost");
  }

  private static KeyRotation progress(NodeProcess node) {
    try (AdminClient client = node.adminClient()) {
      return client.call(
          NodesGrpc.getGetKeyRotationMethod(),
          GetKeyRotationRequest.getDefaultInstance(),
          ClusterRun.TIMEOUT);
    } catch (AdminException e) {
      return KeyRotation.getDefaultInstance();
    }
  }

  @Test
  @Order(2)
  void i2_a_rotation_survives_crashes_of_the_leader() throws Exception {
    StolenDisk disk = StolenDisk.of(cluster.node("n3"), cluster.directory().resolve("second"));
    command(n1, 0, "node", "rotate-keys", "--wait", "0s");
    String id = progress(n1).getId();
    // Each restart lets the rotation advance. On a busy machine, it can pass more than one step.
    String step = "";
    while (true) {
      String before = step;
      Await.until(
          ClusterRun.TIMEOUT,
          "the step after " + before,
          () -> {
            KeyRotation now = progress(n1);
            return now.getId().equals(id)
                && (now.getComplete() || now.getStep().compareTo(before) > 0);
          });
      step = progress(n1).getStep();
      if (step.isEmpty()) {
        break;
      }
      NodeProcess leader = cluster.awaitLeader("control", ClusterRun.TIMEOUT);
      run.deliveryLedger.pathFault(leader.id());
      leader.kill();
      System.err.println("killed " + leader.id() + " in " + step);
      sendBatch();
      leader.start();
      leader.awaitReadyLine(ClusterRun.TIMEOUT);
    }
    cluster.startAll(ClusterRun.TIMEOUT);
    assertThat(command(n1, 0, "node", "rotate-keys", "--status"))
        .contains("replaced on n1, n2, n3");
    sendBatch();
    assertUseless(disk);
    run.settle();
    run.assertReplicasEqual();
  }

  @Test
  @Order(3)
  void i12_a_lost_node_is_removed_and_its_successor_joins_with_the_new_keys() throws Exception {
    NodeProcess n3 = cluster.node("n3");
    StolenDisk disk = StolenDisk.of(n3, cluster.directory().resolve("third"));
    n3.kill();
    run.awaitLeaseExpiry(n1, n3);
    assertThat(command(n1, 1, "node", "rotate-keys"))
        .contains("node n3 does not run", "mailraft node remove n3");
    assertThat(command(n1, 0, "node", "remove", "n3")).contains("mailraft node rotate-keys");
    cluster.removeMember(n3);
    // With a token that names the dead node, the join would wait two minutes for its start.
    String oldToken = token();
    assertThat(command(n1, 0, "node", "rotate-keys")).contains("replaced on n1, n2.");
    assertUseless(disk);

    Files.move(n3.dataDirectory(), cluster.directory().resolve("lost"));
    assertThat(askToJoin(n3, oldToken))
        .contains("its keys were replaced after the token was created");
    join(n3, token());
    assertThat(secretsKey(n3).fingerprints()).isEqualTo(secretsKey(n1).fingerprints());
    sendBatch();
    run.settle();
  }
}
