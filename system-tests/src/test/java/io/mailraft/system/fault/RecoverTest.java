package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Two of three nodes are lost under load, and {@code mailraft node recover} continues. */
@InTier(Tier.FAULT)
class RecoverTest {
  private static final int MESSAGES = 100;
  private static final int EXIT_REFUSED = 74;
  private static final int EXIT_REMOVED = 78;

  @Test
  void i2_remaining_node_delivers_everything_that_is_on_its_disk() throws Exception {
    AtomicBoolean rejectsMail = new AtomicBoolean(true);
    try (ClusterRun run =
        ClusterRun.start(
            "recover",
            3,
            point ->
                rejectsMail.get() && point.stage() == SessionStage.RCPT
                    ? SinkAction.reply("451 4.3.2 Not now")
                    : SinkAction.PROCEED,
            options -> options.withShards(2))) {
      NodeProcess emptied = run.cluster.node("n1");
      NodeProcess remaining = run.cluster.node("n2");
      NodeProcess returning = run.cluster.node("n3");
      try (LoadClient _ = run.load(1_000_000, 41)) {
        run.awaitProgress(MESSAGES);
        returning.kill();
        // Only the two others can confirm mail now, so both have all of it.
        run.awaitProgress(MESSAGES);
        emptied.kill();
        remaining.kill(); // Before it has applied the end of its log.
      }
      Files.move(emptied.dataDirectory(), run.cluster.directory().resolve("lost"));

      returning.start();
      Await.until(ClusterRun.TIMEOUT, "n3 listens", () -> listens(returning));
      assertThat(repair("recover", remaining, EXIT_REFUSED))
          .contains("other nodes answer: n3 at 127.0.0.1:");
      returning.kill();
      assertThat(repair("recover", remaining, 0, "--without", "n1,n3"))
          .contains("Missing:", "n2 is now the only member", "raft.old-1");

      run.cluster.removeMember(emptied);
      run.cluster.removeMember(returning);
      run.cluster.startAll(ClusterRun.TIMEOUT);
      rejectsMail.set(false);
      try (LoadClient load = run.load(MESSAGES, 42)) {
        assertThat(load.await(ClusterRun.TIMEOUT)).isZero();
      }
      run.settle();

      for (NodeProcess node : List.of(returning, emptied)) {
        node.start();
        assertThat(node.awaitExit(ClusterRun.TIMEOUT)).as(node.id()).isEqualTo(EXIT_REMOVED);
        assertThat(Files.readString(node.errorLog())).contains("was removed from the cluster");
      }
      assertThat(repair("rejoin", returning, EXIT_REMOVED, "--if-lost")).contains("was removed");
      assertThat(repair("rejoin", returning, EXIT_REMOVED)).contains("was removed");
    }
  }

  private static boolean listens(NodeProcess node) {
    try (Socket socket = new Socket()) {
      socket.connect(node.raft());
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Runs a command of {@code mailraft node}, checks its exit status, and returns its output. */
  private static String repair(String name, NodeProcess node, int status, String... options)
      throws Exception {
    List<String> command =
        new ArrayList<>(List.of("node", name, "-c", node.configFile().toString()));
    command.addAll(List.of(options));
    Path output = Files.createTempFile(node.configFile().getParent(), name, ".out");
    Process process =
        node.operate(command.toArray(String[]::new))
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(process.waitFor(ClusterRun.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      assertThat(process.exitValue()).as("%s", Files.readString(output)).isEqualTo(status);
      return Files.readString(output);
    } finally {
      process.destroyForcibly().waitFor(20, TimeUnit.SECONDS);
    }
  }
}
