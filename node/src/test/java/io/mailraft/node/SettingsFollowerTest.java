package io.mailraft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.ConfigLoader;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.LoadedConfig;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.problem.IneffectiveSetting;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.demo.cluster.Await;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.HealthChecks;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.task.PeriodicTasks;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Changes of files, before and after the node has joined its cluster. */
class SettingsFollowerTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final SettingsFollower.Cluster NO_CLUSTER =
      new SettingsFollower.Cluster() {
        @Override
        public boolean decides(String key) {
          return false;
        }

        @Override
        public void compare(LoadedConfig next) {}

        @Override
        public List<IneffectiveSetting> ineffective() {
          return List.of();
        }
      };

  @TempDir private Path directory;

  private static List<Problem> problems(SettingsFollower follower) {
    Findings findings = new Findings(Instant.EPOCH);
    follower.check(findings);
    return findings.problems();
  }

  @Test
  void waiting_settings_block_no_certificate_and_are_visible_until_they_are_undone()
      throws Exception {
    Path settings = Files.writeString(directory.resolve("mailraft.yaml"), "{}\n");
    Path pem = directory.resolve("node.pem");
    ConfigSources sources = new ConfigSources(Optional.of(settings), Map.of());
    CompletableFuture<Void> joined = new CompletableFuture<>();
    AtomicBoolean isReloaded = new AtomicBoolean();
    try (PeriodicTasks tasks = new PeriodicTasks()) {
      SettingsFollower follower =
          new SettingsFollower(
              ConfigLoader.load(sources).settings(), tasks, NO_CLUSTER, (_, _) -> false);
      follower.followCertificates(
          new PeerCertificateFiles(pem, pem, pem),
          () -> {
            isReloaded.set(true);
            return true;
          });
      follower.follow(sources, ConfigLoader.load(sources), "restart it", joined);

      Files.writeString(settings, "log: { subjects: true }\n");
      Await.until(TIMEOUT, "the reload waits", () -> joined.getNumberOfDependents() > 0);
      Files.writeString(pem, "renewed");
      Await.until(TIMEOUT, "the certificate is reloaded", isReloaded::get);

      joined.complete(null);
      Await.until(TIMEOUT, "the change is a problem", () -> !problems(follower).isEmpty());
      assertThat(problems(follower))
          .extracting(Problem::cause)
          .containsExactly("not in force yet: log.subjects");
      Files.writeString(settings, "{}\n");
      Await.until(TIMEOUT, "the problem has ended", () -> problems(follower).isEmpty());
    }
  }

  @Test
  void a_problem_names_only_the_first_of_many_waiting_settings() throws Exception {
    Path settings = Files.writeString(directory.resolve("mailraft.yaml"), "{}\n");
    ConfigSources sources = new ConfigSources(Optional.of(settings), Map.of());
    try (PeriodicTasks tasks = new PeriodicTasks()) {
      SettingsFollower follower =
          new SettingsFollower(
              ConfigLoader.load(sources).settings(), tasks, NO_CLUSTER, (_, _) -> false);
      follower.follow(
          sources,
          ConfigLoader.load(sources),
          "restart it",
          CompletableFuture.completedFuture(true));

      Files.writeString(settings, "smtp+: [{ name: second, listen: \"127.0.0.1:2587\" }]\n");

      Await.until(TIMEOUT, "the change is a problem", () -> !problems(follower).isEmpty());
      assertThat(problems(follower).getFirst().cause())
          .matches("not in force yet: (\\S+, ){4}\\S+ and \\d+ more");
    }
  }

  @Test
  void changed_authorities_are_a_notice_and_no_alert() throws Exception {
    Path file = directory.resolve("authorities.pem");
    Files.copy(
        PeerCertificate.make(directory.resolve("old"), List.of("127.0.0.1")).certificate(), file);
    try (PeriodicTasks tasks = new PeriodicTasks()) {
      SettingsFollower follower =
          new SettingsFollower(List.of(), tasks, NO_CLUSTER, (_, _) -> false);
      HealthChecks.Check check = follower.followAuthorities(file);
      Files.copy(
          PeerCertificate.make(directory.resolve("new"), List.of("127.0.0.1")).certificate(),
          file,
          StandardCopyOption.REPLACE_EXISTING);
      Await.until(
          TIMEOUT,
          "the change is a notice",
          () -> {
            Findings findings = new Findings(Instant.EPOCH);
            check.check(findings);
            return findings.problems().stream()
                .anyMatch(problem -> problem.severity() == Problem.Severity.INFO);
          });
      assertThat(problems(follower)).isEmpty();
    }
  }
}
