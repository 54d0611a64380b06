package io.mailraft.system.fault;

import static io.mailraft.system.cluster.ClusterRun.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.HttpCalls;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/**
 * The only cluster of the default tier: three processes accept mail by SMTP and HTTP, and the
 * leader is killed while this mail is in the queue.
 */
class KilledLeaderTest {
  private static final int SMTP_MESSAGES = 60;

  private int httpMessages;

  @Test
  void i1_i2_i8_mail_by_smtp_and_http_survives_the_leader() throws Exception {
    AtomicBoolean defers = new AtomicBoolean(true);
    SinkScript receiver =
        point ->
            defers.get() && point.stage() == SessionStage.RCPT
                ? SinkAction.reply("451 4.3.2 Not now")
                : SinkAction.PROCEED;
    try (ClusterRun run = ClusterRun.start("killed-leader", 3, receiver, options -> options)) {
      submitByHttpToRunningNodes(run);
      NodeProcess leader = run.leader();
      try (LoadClient smtp = run.load(SMTP_MESSAGES, 1)) {
        run.deliveryLedger.awaitAccepted(SMTP_MESSAGES / 3, TIMEOUT);
        run.noteFault(leader, leader);
        leader.kill();
        assertThat(run.messages()).as("messages that arrived before the kill").isZero();
        assertThat(smtp.await(TIMEOUT)).as("failed messages").isZero();
      }
      submitByHttpToRunningNodes(run);

      defers.set(false);
      run.settle();
      assertThat(run.deliveryLedger.acceptedMessages()).isEqualTo(SMTP_MESSAGES + 3 + 2);

      run.cluster.startAll(TIMEOUT);
      run.assertReplicasEqual();
      assertThat(run.cluster.appends().entries()).as("checked log entries").isPositive();
    }
  }

  private void submitByHttpToRunningNodes(ClusterRun run) throws Exception {
    for (NodeProcess node : run.cluster.nodes().stream().filter(NodeProcess::isRunning).toList()) {
      String id = "http-" + ++httpMessages;
      byte[] content =
          "From: app@example.com\r\nTo: user@example.net\r\n%s: %s\r\n\r\nText of %s\r\n"
              .formatted(TestMessage.ID_HEADER, id, id)
              .getBytes(StandardCharsets.US_ASCII);
      TestMessage message =
          TestMessage.withContent(id, "app@example.com", List.of("user@example.net"), content);
      run.deliveryLedger.planned(message);
      run.cluster.awaitReady(node, TIMEOUT);
      try (HttpCalls http = new HttpCalls(node)) {
        HttpCalls.Answer answer = http.post("/send-raw", HttpCalls.MAIL, content);
        assertThat(answer.status()).as(answer.body()).isEqualTo(200);
      }
      run.deliveryLedger.accepted(message, node.id(), Duration.ZERO);
    }
  }
}
