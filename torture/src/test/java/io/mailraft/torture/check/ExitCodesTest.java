package io.mailraft.torture.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

@Needs(Prerequisite.SHELL)
class ExitCodesTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static LocalCluster clusterOf(String script) throws Exception {
    return LocalCluster.create(
        LocalCluster.Options.of(1, 1)
            .withLauncher((config, options) -> new ProcessBuilder("/bin/sh", "-c", script)));
  }

  @Test
  void an_unexpected_exit_code_is_a_finding() throws Exception {
    try (LocalCluster cluster = clusterOf("exit 70")) {
      NodeProcess node = cluster.node("n1");
      node.start();
      assertThat(node.awaitExit(TIMEOUT)).isEqualTo(70);
      assertThat(ExitCodes.unexpected(node, Set.of(70))).isEmpty();
      assertThat(ExitCodes.unexpected(node, Set.of()).orElseThrow().check())
          .isEqualTo(Check.EXITED);
      assertThat(
              ExitCodes.unexpected(node, Set.of(ExitCodes.DISK_ERROR, ExitCodes.SIGKILL))
                  .orElseThrow()
                  .text())
          .startsWith("n1 exited unexpectedly with status 70 (expected 74 or 137); see ");
    }
  }

  @Test
  void a_killed_process_has_its_exit_code_and_a_running_one_is_no_finding() throws Exception {
    try (LocalCluster cluster = clusterOf("exec sleep 300")) {
      NodeProcess node = cluster.node("n1");
      node.start();
      assertThat(ExitCodes.unexpected(node, Set.of())).isEmpty();
      node.kill();
      assertThat(ExitCodes.unexpected(node, Set.of(ExitCodes.SIGKILL))).isEmpty();
      assertThat(ExitCodes.unexpected(node, Set.of(ExitCodes.CLEAN_STOP, ExitCodes.DISK_ERROR)))
          .isPresent();
    }
  }
}
