package io.mailraft.feedback.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.MessageMetadata;
import io.mailraft.demo.cluster.Await;
import io.mailraft.feedback.report.SignedReturnPaths.Validity;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.secrets.SecretStore;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@InTier(Tier.CLUSTER)
final class SignedReturnPathsTest {
  private static final Instant NOON = Instant.parse("2026-01-31T12:00:00Z");

  private static Claim claim(String zone, String sender, Duration age) {
    long bornNanos = System.nanoTime() - age.toNanos();
    return new Claim(
        "0199c5d0a1b0010000",
        7,
        1,
        zone,
        "example.net",
        "ada@example.net",
        new MessageMetadata(sender, 1, false, false, false, "", "", "", "", "", "", bornNanos),
        0,
        Optional.empty(),
        Claim.OtherSources.NONE);
  }

  @Test
  void a_return_path_is_equal_for_all_attempts_and_expires(@TempDir Path directory)
      throws Exception {
    ClusterDocumentSettings document =
        ClusterDocumentYaml.parse(
            """
            zones:
              relay: { host: smtp.example.org, auth: { user: ann, secret: password } }
            reports: { domain: bounces.example.com, postmaster: postmaster@example.com }
            """,
            "document");
    AtomicReference<Instant> now = new AtomicReference<>(NOON);
    InstantSource clock = now::get;
    Queue queue = LoneQueue.start(Files.createDirectory(directory.resolve("data")));
    SecretsKey key = SecretsKey.open(directory.resolve("secrets.key"));
    SecretsKeyAgreement agreement =
        new SecretsKeyAgreement("n1", key, false, queue.entries(), () -> List.of("n1"));
    try (PeriodicTasks tasks = new PeriodicTasks()) {
      SignedReturnPaths paths =
          new SignedReturnPaths(
              () -> Optional.of(document),
              new SecretStore(key, agreement, queue.entries()),
              clock,
              _ -> false);
      assertThat(paths.of(claim("default", "shop@example.com", Duration.ZERO))).isEmpty();
      assertThat(paths.check("bob")).isEqualTo(Validity.FORGED);
      assertThat(paths.check("bounce-" + "0".repeat(18) + "-1-1-" + "0".repeat(20)))
          .isEqualTo(Validity.UNKNOWN);
      assertThat(paths.verify("redacted")).isEmpty();
      assertThatThrownBy(() -> paths.verify("bounce-" + "0".repeat(18) + "-1-1-" + "0".repeat(20)))
          .isInstanceOf(QueueException.class);
      paths.start(tasks);
      Await.until(
          Duration.ofSeconds(30),
          "the key",
          () -> paths.of(claim("default", "shop@example.com", Duration.ZERO)).isPresent());

      String first = paths.of(claim("default", "shop@example.com", Duration.ZERO)).orElseThrow();
      assertThat(first).endsWith("@bounces.example.com");
      now.set(NOON.plus(Duration.ofDays(2)));
      assertThat(paths.of(claim("default", "shop@example.com", Duration.ofDays(2))))
          .contains(first);
      assertThat(paths.of(claim("default", "", Duration.ZERO))).isEmpty();
      assertThat(paths.of(claim("relay", "shop@example.com", Duration.ZERO))).isEmpty();

      String local = first.substring(0, first.indexOf('@'));
      Claim relayed = claim("relay", "", Duration.ofDays(2));
      String identifier = paths.identifier(relayed).orElseThrow();
      assertThat(identifier).startsWith(local + "; ").doesNotContain("@", "example");
      ReturnPath path = paths.verify(identifier).orElseThrow();
      assertThat(paths.token(identifier, path)).contains(ComplaintToken.of(relayed));
      assertThat(paths.token(local, path)).isEmpty();
      assertThat(paths.token(identifier.replace("; ", "; AAAA"), path)).isEmpty();
      assertThat(paths.token(identifier, new ReturnPath(path.message(), 8, path.lastDay())))
          .isEmpty();
      now.set(NOON.plus(Duration.ofDays(60)));
      assertThat(paths.check(local)).isEqualTo(Validity.VALID);
      now.set(NOON.plus(Duration.ofDays(61)));
      assertThat(paths.check(local)).isEqualTo(Validity.EXPIRED);
      assertThat(paths.verify(local)).isEmpty();
      assertThat(paths.check(local.replace("-7-", "-8-"))).isEqualTo(Validity.FORGED);
    } finally {
      queue.close();
    }
  }
}
