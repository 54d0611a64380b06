package io.mailraft.node.policy;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import io.mailraft.api.admin.DiagnosticsGrpc;
import io.mailraft.api.admin.RewrittenAddress;
import io.mailraft.api.admin.RewrittenRecipient;
import io.mailraft.api.admin.TestRewritingRequest;
import io.mailraft.api.admin.TestRewritingResponse;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The example {@code ops/examples/rewriting} on a real node, and the trial of its rules. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RewritingExampleTest {
  private static final String CRON =
      """
      From: root (Cron Daemon)
      To: root@web01.internal
      Subject: Backup
      X-Internal-Job: 7

      Done
      """;

  private String example;
  private TestNode node;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    example =
        Files.readString(
            Path.of(System.getProperty("mailraft.root", ".."))
                .resolve("ops/examples/rewriting/cluster.yaml"));
    node = TestNode.in(directory).start(example.replace("default: {}", "default: { $SINK }"));
  }

  @AfterAll
  void stop() throws Exception {
    node.close();
  }

  @Test
  void mail_of_cron_reaches_the_operators_and_the_archive() throws Exception {
    try (SmtpClientSession session = node.smtp().connect()) {
      session.command("EHLO web01.internal");
      session.command("MAIL FROM:<root@web01.internal>");
      session.command("RCPT TO:<root@web01.internal>");
      session.command("DATA");
      session.content(CRON.replace("\n", "\r\n").getBytes(UTF_8));
      assertThat(session.command(".").code()).isEqualTo(250);
    }
    Await.until(
        TIMEOUT,
        "both deliveries",
        () ->
            node.inbox().messages().stream().mapToInt(mail -> mail.recipients().size()).sum() == 2);
    List<Received> sent = node.inbox().messages();
    assertThat(sent.stream().flatMap(mail -> mail.recipients().stream()))
        .containsExactlyInAnyOrder("ops@example.com", "archive@example.com");
    assertThat(sent.getFirst().mailFrom()).isEqualTo("ops@example.com");
    assertThat(new String(sent.getFirst().content(), UTF_8))
        .contains("\r\nFrom: ops@example.com (Cron Daemon)\r\nTo: ops@example.com\r\n")
        .contains("\r\n\r\nDone\r\n\r\nExample Ltd, 1 Example Street\r\n")
        .doesNotContain("X-Internal", "archive@example.com>, ");
  }

  private TestRewritingResponse test(TestRewritingRequest.Builder request) throws Exception {
    return node.admin().call(DiagnosticsGrpc.getTestRewritingMethod(), request.build(), TIMEOUT);
  }

  @Test
  void the_rules_in_force_can_be_tried_with_an_address() throws Exception {
    assertThat(
            test(TestRewritingRequest.newBuilder().setAddress("ann@db.internal"))
                .getAddressesList())
        .hasSize(4)
        .allMatch(result -> result.getAddress().equals("ann@example.com"))
        .extracting(RewrittenAddress::getRule)
        .containsOnly("rewriting.addresses[2]: *@*.internal");
    assertThatThrownBy(() -> test(TestRewritingRequest.newBuilder().setAddress("a b")))
        .hasMessageContaining("'a b' is not an address");
  }

  @Test
  void other_rules_can_be_tried_with_a_message_that_is_not_sent() throws Exception {
    TestRewritingRequest.Builder request =
        TestRewritingRequest.newBuilder()
            .setYaml(example.replace("ops@example.com", "new@example.com"))
            .setMessage(ByteString.copyFromUtf8(CRON))
            .setSender("root@web01.internal")
            .addRecipients("root@web01.internal");
    TestRewritingResponse response = test(request);
    assertThat(response.getSender()).isEqualTo("new@example.com");
    assertThat(response.getRecipientsList())
        .extracting(RewrittenRecipient::getAddress, RewrittenRecipient::getZone)
        .containsExactly(
            tuple("new@example.com", "default"), tuple("archive@example.com", "default"));
    assertThat(response.getMessage().toStringUtf8())
        .contains("From: new@example.com (Cron Daemon)\r\n", "https://www.example.com\r\n");
    assertThatThrownBy(() -> test(request.clearRecipients()))
        .hasMessageContaining("the message has no recipients");
    assertThatThrownBy(() -> test(request.setYaml("rewriting: { x: 1 }")))
        .hasMessageContaining("rewriting.x: unknown key");
    assertThat(node.inbox().messages())
        .noneMatch(mail -> mail.recipients().contains("new@example.com"));
  }
}
