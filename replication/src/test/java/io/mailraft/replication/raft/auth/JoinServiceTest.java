package io.mailraft.replication.raft.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.mailraft.api.member.JoinRequest;
import io.mailraft.api.member.JoinResponse;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.value.HostPort;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Requests of new nodes to a node whose certificate has the authority of its cluster. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class JoinServiceTest {
  private static final ByteString SECRET = ByteString.copyFromUtf8("secret");
  private static final JoinRequest REQUEST =
      JoinRequest.newBuilder().setSecret(SECRET).setNode("n2").build();

  private final InstantSource now = InstantSource.system();
  private PeerCertificates certificates;
  private TestCluster cluster;
  private HostPort member;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    PeerCertificate issued = PeerCertificate.make(directory, List.of("127.0.0.1"));
    // A node sends the certificate of the authority with its own.
    Files.writeString(
        issued.certificate(),
        Files.readString(issued.certificate()) + Files.readString(issued.authority()));
    PeerCertificateFiles files =
        new PeerCertificateFiles(issued.certificate(), issued.key(), issued.authority(), true);
    certificates = PeerCertificates.open(files);
    cluster =
        new TestCluster(
            directory.resolve("data"),
            "join",
            TestCluster.freePeers(1),
            1L << 40,
            _ -> Optional.of(files));
    member = cluster.settings("n1").address();
    cluster
        .start("n1")
        .admit(
            new NodeAdmission() {
              @Override
              public void check(byte[] secret) throws RefusedException {
                if (!Arrays.equals(secret, SECRET.toByteArray())) {
                  throw new RefusedException("unknown token");
                }
              }

              @Override
              public JoinResponse admit(JoinRequest request, String caller)
                  throws RefusedException {
                if (!request.getReplaced().isEmpty()) {
                  throw new RefusedException("cannot replace " + request.getReplaced());
                }
                return JoinResponse.newBuilder().setNode(request.getNode()).build();
              }
            });
  }

  @AfterAll
  void stop() throws Exception {
    cluster.close();
  }

  private JoinClient client(InstantSource clock) {
    return JoinClient.trusting(certificates.authorities().getFirst(), keys(), clock);
  }

  private Set<String> keys() {
    return Set.of(PeerCertificates.fingerprint(certificates.certificate().getPublicKey()));
  }

  @Test
  void i12_a_machine_sends_its_token_only_to_the_members_in_it() {
    assertFailure(
        JoinClient.trusting(certificates.authorities().getFirst(), Set.of("0a1b"), now),
        member,
        "somebody intercepts the connection");
  }

  private void assertFailure(JoinClient client, HostPort to, String message) {
    assertThatThrownBy(() -> client.join(to, REQUEST))
        .isExactlyInstanceOf(IOException.class)
        .hasMessageStartingWith(to + ": ")
        .hasMessageContaining(message);
  }

  @Test
  void a_machine_without_a_certificate_needs_a_token() throws Exception {
    assertThat(client(now).join(member, REQUEST).getNode()).isEqualTo("n2");
    assertThatThrownBy(() -> client(now).join(member, REQUEST.toBuilder().clearSecret().build()))
        .isInstanceOf(JoinClient.RefusedException.class)
        .hasMessage("unknown token");
    assertThatThrownBy(
            () -> client(now).join(member, REQUEST.toBuilder().setReplaced("n9").build()))
        .isInstanceOf(JoinClient.RefusedException.class)
        .hasMessage("cannot replace n9");
  }

  @Test
  void a_machine_trusts_only_the_authority_in_its_token() {
    assertFailure(
        JoinClient.trusting(new byte[32], keys(), now),
        member,
        "belongs to another cluster than the join");
    assertFailure(
        client(now), new HostPort("localhost", member.port()), "valid for 127.0.0.1, not for");
    Instant future = Instant.parse("2100-01-01T00:00:00Z");
    assertFailure(client(InstantSource.fixed(future)), member, "the clock of this machine shows");
  }

  @Test
  void the_error_of_one_member_is_not_shown_for_the_next(@TempDir Path directory) throws Exception {
    JoinClient client = client(now);
    assertFailure(client, new HostPort("localhost", member.port()), "valid for 127.0.0.1, not for");
    try (TestCluster stopped = TestCluster.of(directory, 1)) {
      assertThatThrownBy(() -> client.join(stopped.settings("n1").address(), REQUEST))
          .hasMessageContaining("Connection refused");
    }
  }

  private void assertUnavailable(HostPort to, String message) {
    assertThatThrownBy(() -> client(now).join(to, REQUEST))
        .isInstanceOf(JoinClient.UnavailableException.class)
        .hasMessageStartingWith(to + ": ")
        .hasMessageContaining(message);
  }

  @Test
  void a_member_that_still_starts_is_unavailable(@TempDir Path directory) throws Exception {
    try (TestCluster starting =
        new TestCluster(
            directory,
            "join",
            TestCluster.freePeers(1),
            1L << 40,
            _ -> cluster.settings("n1").tls())) {
      starting.start("n1");
      assertUnavailable(starting.settings("n1").address(), "the node is starting");
    }
  }

  @Test
  void unusable_addresses_are_named(@TempDir Path directory) throws Exception {
    try (TestCluster withoutTls = TestCluster.of(directory, 1)) {
      HostPort address = withoutTls.settings("n1").address();
      assertUnavailable(address, "Connection refused");
      withoutTls.start("n1");
      assertFailure(client(now), address, "does not use its certificate yet; restart it");
    }
  }
}
