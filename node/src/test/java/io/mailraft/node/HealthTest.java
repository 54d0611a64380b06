package io.mailraft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.BackupsGrpc;
import io.mailraft.api.admin.CheckDomainRequest;
import io.mailraft.api.admin.DomainsGrpc;
import io.mailraft.api.admin.RecordBackupRequest;
import io.mailraft.api.client.AdminException;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a node reports when things expire, and when it cannot load files. */
@InTier(Tier.CLUSTER)
class HealthTest {
  private static final List<String> HOSTS = List.of("127.0.0.1");

  @TempDir private Path directory;

  private static Instant inDays(int days) {
    return Instant.now().plus(Duration.ofDays(days)).truncatedTo(ChronoUnit.SECONDS);
  }

  private static String withKey(PeerCertificate files) throws Exception {
    return Files.readString(files.key()) + Files.readString(files.certificate());
  }

  @Test
  void certificates_and_files_are_problems_until_they_are_replaced() throws Exception {
    PeerCertificate own = PeerCertificate.make(directory.resolve("tls"), HOSTS);
    Path users = Files.writeString(directory.resolve("users"), "");
    Path authorities = Files.copy(own.authority(), directory.resolve("authorities.pem"));
    try (TestNode node =
        TestNode.in(directory)
            .node("authorities: '%s'".formatted(authorities))
            .http(
                "anonymous: [send, read], allow: [127.0.0.1], auth: { required: false, anyDomain: true }")
            .smtp("tls: { certificate: '%s', key: '%s' }".formatted(own.certificate(), own.key()))
            .start(
                """
                access: { usersFile: '%s' }
                zones: { default: { $SINK, clientCertificateSecret: client } }
                """
                    .formatted(users))) {
      node.awaitProblem(
          "warning credential: The secret client of zones.default.clientCertificateSecret is missing");
      assertThat(node.problems()).hasSize(1);

      Instant soon = inDays(3);
      node.setSecret("client", withKey(own.another("client", HOSTS, soon)));
      Instant past = inDays(-1);
      own.another("node", HOSTS, past);
      Files.writeString(users, "no account\n");
      Files.writeString(authorities, "");
      Path key = Files.createDirectory(directory.resolve("keys")).resolve("example.com.s1.pem");
      Files.writeString(key, "no key");

      String expired =
          "critical certificate: The certificate " + own.certificate() + " expired at " + past;
      node.awaitProblem(expired);
      node.awaitProblem(
          "warning certificate: The client certificate of zone default expires at " + soon);
      node.awaitProblem("warning file: Cannot load the users file " + users);
      node.awaitProblem("warning file: Cannot load the authorities in " + authorities);
      node.awaitProblem("warning file: Cannot import DKIM keys from " + key);
      assertThat(node.problems().getFirst()).startsWith(expired);
      Await.until(
          TestNode.TIMEOUT,
          "the metric",
          () -> metric(node, own.certificate() + "\"}") == past.getEpochSecond());
      assertThat(metric(node, "mailraft_problems{kind=\"certificate\",severity=\"critical\"}"))
          .isEqualTo(1);

      node.setSecret("client", withKey(own.another("client", HOSTS)));
      own.another("node", HOSTS);
      Files.writeString(users, "");
      Files.writeString(authorities, Files.readString(own.authority()));
      Files.delete(key);
      node.awaitNoProblem(": ");
    }
  }

  @Test
  void missing_records_and_backups_become_warnings_as_the_days_pass() throws Exception {
    AtomicReference<Duration> ahead = new AtomicReference<>(Duration.ZERO);
    try (TestNode node =
        TestNode.in(directory).clock(() -> Instant.now().plus(ahead.get())).start()) {
      String name = "s1._domainkey.example.com";
      String record =
          node.addDkimKey("example.com", "s1", Base64.getEncoder().encodeToString(new byte[32]));
      node.awaitProblem("info dns-record: The DKIM record " + name);
      node.dns().ttlSeconds(0).txt(name, record);
      for (int day = 0; day < 3; day++) {
        ahead.set(Duration.ofDays(day));
        long start = Instant.now().plus(ahead.get()).getEpochSecond();
        Await.until(
            TestNode.TIMEOUT,
            "the backup of day " + day,
            () -> {
              recordBackup(node);
              return metric(node, "mailraft_backup_last_timestamp_seconds") >= start;
            });
      }
      node.awaitNoProblem(": ");

      node.dns().forget(name);
      ahead.set(Duration.ofDays(6));
      node.awaitProblem("warning dns-record: The DKIM record " + name + " is missing");
      node.awaitProblem("warning backup: A backup is overdue");

      recordBackup(node);
      node.dns().txt(name, record);
      var _ =
          node.admin()
              .call(
                  DomainsGrpc.getCheckDomainMethod(),
                  CheckDomainRequest.newBuilder().setDomain("example.com").build(),
                  TestNode.TIMEOUT);
      node.awaitNoProblem(": ");
    }
  }

  private static void recordBackup(TestNode node) {
    try {
      var _ =
          node.admin()
              .call(
                  BackupsGrpc.getRecordBackupMethod(),
                  RecordBackupRequest.getDefaultInstance(),
                  TestNode.TIMEOUT);
    } catch (AdminException e) {
      throw new AssertionError(e);
    }
  }

  /** Returns the value of the series whose name and labels end with a text; -1 without one. */
  private static long metric(TestNode node, String series) {
    return node.http()
        .get("/metrics")
        .body()
        .lines()
        .filter(line -> !line.startsWith("#") && line.contains(series + " "))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .findFirst()
        .orElse(-1);
  }
}
