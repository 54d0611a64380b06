package io.mailraft.replication.raft.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.LedgerStateMachine;
import io.mailraft.replication.raft.SnapshotsTest;
import io.mailraft.replication.raft.TestCluster;
import io.mailraft.replication.store.AppliedPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.retry.RetryPolicies;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of access to the Raft port. */
@InTier(Tier.CLUSTER)
class RaftPortFilterTest {
  @TempDir Path directory;

  private PeerCertificate certificate(String name) throws IOException {
    return PeerCertificate.make(directory.resolve(name), List.of("127.0.0.1"));
  }

  private static PeerCertificateFiles files(PeerCertificate issued) {
    return new PeerCertificateFiles(issued.certificate(), issued.key(), issued.authority());
  }

  @Test
  void nodes_without_a_valid_certificate_are_excluded() throws Exception {
    PeerCertificate issued = certificate("ours");
    PeerCertificateFiles ours = files(issued);
    PeerCertificateFiles foreign = files(certificate("foreign"));
    PeerCertificateFiles ofAnotherHost = files(issued.another("elsewhere", List.of("127.0.0.9")));
    Map<String, Optional<PeerCertificateFiles>> files = new ConcurrentHashMap<>();
    files.put("n1", Optional.of(ours));
    files.put("n2", Optional.of(ours));
    try (TestCluster cluster =
        new TestCluster(
            directory.resolve("data"),
            "tls",
            TestCluster.freePeers(3),
            1L << 40,
            node -> files.getOrDefault(node, Optional.empty()))) {
      cluster.asMembers();
      cluster.start("n1");
      cluster.start("n2");

      for (Optional<PeerCertificateFiles> wrong :
          List.of(
              Optional.<PeerCertificateFiles>empty(),
              Optional.of(foreign),
              Optional.of(ofAnotherHost))) {
        files.put("n3", wrong);
        cluster.start("n3");
        for (int i = 0; i < 20; i++) {
          cluster.propose(TestCluster.token(i));
        }
        assertThat(cluster.group("n3").applied()).isEqualTo(AppliedPosition.START);
        assertThat(cluster.group("n3").leader()).isEmpty();
        cluster.stop("n3");
      }

      files.put("n3", Optional.of(ours));
      cluster.start("n3");
      cluster.propose(TestCluster.token(40));
      cluster.settle();
      assertThat(LedgerStateMachine.tokens(cluster.group("n3").view())).hasSize(61);
    }
  }

  @Test
  void clients_of_ratis_cannot_append_entries() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 1).startAll()) {
      cluster.leader();
      RaftGroupId id =
          RaftGroupId.valueOf(
              UUID.fromString(
                  SnapshotsTest.groupDirectory(cluster, "n1").getFileName().toString()));
      RaftPeer peer =
          RaftPeer.newBuilder()
              .setId("n1")
              .setAddress(String.valueOf(cluster.peers().get("n1")))
              .build();
      try (RaftClient client =
          RaftClient.newBuilder()
              .setProperties(new RaftProperties())
              .setRaftGroup(RaftGroup.valueOf(id, peer))
              .setRetryPolicy(RetryPolicies.noRetry())
              .build()) {
        assertThatThrownBy(() -> client.io().send(Message.valueOf("anything")))
            .hasMessageContaining("UNAUTHENTICATED");
      }
      assertThat(cluster.stateMachine("n1").count()).isZero();
      cluster.propose(TestCluster.token(1));
    }
  }
}
