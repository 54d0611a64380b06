package io.mailraft.system.recovery;

import static io.mailraft.system.cluster.ClusterRun.TIMEOUT;
import static io.mailraft.system.cluster.CommandResult.expect;
import static io.mailraft.system.cluster.CommandResult.expectLocal;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.torture.seededbugs.SeededBug;
import io.mailraft.torture.seededbugs.SeededBugAgent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A bug makes apply throw an exception for one message. */
@InTier(Tier.FAULT)
class FailedRecordTest {
  @TempDir Path directory;

  private static TestMessage to(String recipient, int number) {
    TestMessage message = TestMessage.of(2, number, 1000, 1);
    return TestMessage.withContent(
        message.id(), message.mailFrom(), List.of(recipient), message.content());
  }

  private static String awaitPlan(NodeProcess node) throws Exception {
    Await.until(
        TIMEOUT.multipliedBy(2), // The wait can include the start of the nodes.
        "a record can be skipped",
        () -> CommandResult.of(node, "shard", "skip-record", "shard-0").status() == 2);
    return expect(2, node, "shard", "skip-record", "shard-0");
  }

  private static void skip(NodeProcess node) {
    assertThat(
            expect(
                0,
                node,
                "shard",
                "skip-record",
                "shard-0",
                "--reason",
                "no corrected version",
                "--yes"))
        .contains("shard-0 works again");
  }

  private ClusterRun start() throws Exception {
    String agent = SeededBugAgent.option(SeededBug.FAIL_IN_APPLY, directory);
    ClusterRun run =
        ClusterRun.start(
            "failed-record",
            3,
            SinkScript.OBEDIENT,
            options ->
                options
                    .withJavaOptions(
                        agent,
                        "-Dmailraft.failingStart=start@example.net",
                        "-Dmailraft.failingEnd=end@example.net")
                    .withSettings(ClusterRun.QUICK_RETRY + "queue: { submitTimeout: 5s }\n"));
    run.cluster.allowFatalErrors();
    return run;
  }

  @Test
  @InTier(Tier.MEMBERS)
  void a_stopped_shard_survives_a_restart_and_can_be_saved_and_given_up() throws Exception {
    try (ClusterRun run = start()) {
      NodeProcess node = run.leader();
      run.accepted(node, to("end@example.net", 0));
      awaitPlan(node);
      for (NodeProcess each : run.cluster.nodes()) {
        each.kill();
      }

      assertThat(
              expectLocal(
                  1,
                  node,
                  "backup",
                  directory.toString(),
                  "--data-dir",
                  node.dataDirectory().toString(),
                  "-c",
                  node.configFile().toString()))
          .contains("shard-0 cannot apply record", "1 messages");

      for (NodeProcess each : run.cluster.nodes()) {
        each.start();
      }
      awaitPlan(node);
      Await.until(
          TIMEOUT,
          "the shard is out",
          () ->
              CommandResult.of(node, "shard", "recover", "shard-0")
                  .text()
                  .contains("run: mailraft shard skip-record"));
      expect(0, node, "shard", "give-up", "shard-0", "--reason", "test", "--yes");
      run.cluster.startAll(TIMEOUT);
      run.accepted(node, to("other@example.net", 1));
      run.settle();
      run.assertReplicasEqual();
    }
  }

  @Test
  void i8_the_nodes_continue_and_all_replicas_skip_the_same_record() throws Exception {
    try (ClusterRun run = start()) {
      NodeProcess node = run.leader();
      assertThat(expect(1, node, "shard", "skip-record", "shard-0")).contains("no record stops");
      try (LoadClient load = run.load(200, 1);
          SmtpClientSession session = run.session(node)) {
        run.awaitProgress(20);
        run.deliveryLedger.pathFault(node.id());
        assertThat(session.submit(to("start@example.net", 0)))
            .isInstanceOf(SmtpClientSession.Submitted.Refused.class);
        assertThat(awaitPlan(node))
            .contains(
                "Kind: store_message",
                "LOST if it is skipped: the message from <s0@sender.example>");
        assertThat(expect(1, node, "status")).contains("record-failed", "shard skip-record");
        assertThat(Files.readString(node.errorLog()))
            .containsPattern(
                "shard-0 cannot apply record \\d+ of entry \\d+ \\(message [0-9a-f]{18}\\)");

        skip(node);
        assertThat(load.await(TIMEOUT)).isZero();
      }
      run.settle();

      // The delivering node repeats the result after the skip. One replica misses the decision.
      NodeProcess absent =
          run.cluster.nodes().stream().filter(other -> other != node).findFirst().orElseThrow();
      run.accepted(node, to("end@example.net", 1));
      assertThat(awaitPlan(node)).contains("Kind: outcomes", "The message is held");
      assertThat(run.cluster.nodes()).allMatch(NodeProcess::isAlive);
      absent.kill();
      // When the last report of the killed node expires, there is no plan for some seconds.
      Await.until(
          TIMEOUT,
          "a plan without the killed node",
          () -> {
            CommandResult plan = CommandResult.of(node, "shard", "skip-record", "shard-0");
            return plan.status() == 2 && !plan.text().contains(absent.id());
          });
      skip(node);
      run.cluster.startAll(TIMEOUT);

      run.accepted(absent, to("other@example.net", 2));
      run.deliveryLedger.awaitAllArrived(TIMEOUT);
      assertThat(run.cluster.status(node).getZones(0).getHeld()).isOne();
      assertThat(run.deliveryLedger.report().clean()).isTrue();
      run.assertReplicasEqual();
      assertThat(run.cluster.appends().violations()).isEmpty();
      assertThat(expect(0, node, "audit")).contains("skip record", "no corrected version");
    }
  }
}
