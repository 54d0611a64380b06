package io.mailraft.security.join;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.replication.raft.auth.NodeAdmission.RefusedException;
import io.mailraft.runtime.file.PrivateFiles;
import io.mailraft.security.secrets.SecretStore;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rotation in a cluster with {@code node.secretsKeyFile}, which only the operator changes. */
@InTier(Tier.CLUSTER)
class OperatorKeyRotationTest {
  private static final String NEW_KEY = "0123456789abcdef".repeat(4) + "\n";
  private static final int SECRETS = 20;

  @Test
  void secrets_keep_their_values_and_get_the_key_of_the_operator(@TempDir Path directory)
      throws Exception {
    Path data = Files.createDirectory(directory.resolve("data"));
    Path file = directory.resolve("secrets.key");
    InstantSource clock = InstantSource.system();
    Queue queue = LoneQueue.start(data);
    SecretsKey key = SecretsKey.open(file);
    SecretsKeyAgreement agreement =
        new SecretsKeyAgreement("n1", key, true, queue.entries(), () -> List.of("n1"));
    ClusterAuthority authority = new ClusterAuthority(key, agreement, queue.entries(), clock);
    JoinTokens tokens = new JoinTokens(queue.entries(), queue.members()::member, clock);
    CertificateRenewal renewal =
        new CertificateRenewal(
            "n1",
            PeerCertificateFiles.issued(data),
            authority,
            file,
            queue.address(),
            queue::address,
            clock);
    try (queue) {
      Await.until(
          Duration.ofSeconds(60), "secrets can be stored", () -> agreement.problem().isEmpty());
      SecretStore secrets = new SecretStore(key, agreement, queue.entries());
      byte[] large = "x".repeat(SecretStore.BYTES_MAX).getBytes(UTF_8);
      for (int number = 0; number < SECRETS; number++) {
        secrets.set("secret-" + number, large);
      }
      byte[] token = tokens.create(Duration.ofHours(1)).toByteArray();
      KeyRotations rotations = new KeyRotations(data, queue, key, agreement);
      assertThatThrownBy(rotations::begin)
          .hasMessageContainingAll(file + " on n1", "as the first line");
      String old = Files.readString(file);
      PrivateFiles.replace(file, NEW_KEY);
      assertThatThrownBy(rotations::begin)
          .hasMessageContaining("lacks the key " + key.fingerprint());

      PrivateFiles.replace(file, NEW_KEY + old);
      String id = rotations.begin().getId();
      assertThat(rotations.notice().orElseThrow()).contains("step 1 of 4", "waiting for n1");
      for (int step = 1; step <= 4; step++) {
        assertThat(rotations.begin().getId()).isEqualTo(id);
        assertThatThrownBy(() -> tokens.check(token)).hasMessageContaining("are being replaced");
        // New objects for each step, as after a restart.
        new RotationMember("n1", data, queue, key, agreement, renewal).review();
        new RotationLeader("test", queue, key, authority, tokens).review();
      }
      assertThat(rotations.progress().orElseThrow().getComplete()).isTrue();
      assertThat(rotations.notice()).isEmpty();
      assertThat(file).hasContent(NEW_KEY + old);
      assertThatThrownBy(() -> tokens.check(token))
          .isInstanceOf(RefusedException.class)
          .hasMessageContaining("unknown");
      assertThatThrownBy(rotations::begin).hasMessageContaining("as the first line");

      PrivateFiles.replace(file, NEW_KEY);
      key.reload();
      for (int number = 0; number < SECRETS; number++) {
        assertThat(secrets.get("secret-" + number)).contains(large);
      }
    }
  }
}
