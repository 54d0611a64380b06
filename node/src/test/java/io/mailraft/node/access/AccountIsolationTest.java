package io.mailraft.node.access;

import static io.mailraft.node.rig.SmtpSender.id;
import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.admin.Role;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.SmtpClientSession.Reply;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Forwarded reports and similar names do not connect the mail of different accounts. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AccountIsolationTest {
  private static final String HEADER = "Subject: invoice";

  private TestNode node;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node =
        TestNode.in(directory)
            .script(point ->
                point.argument().startsWith("unknown@")
                    ? SinkAction.reply("550 5.1.1 No such user")
                    : SinkAction.PROCEED)
            .start(
                """
                reportListener: { $LISTEN }
                reports: { domain: bounces.example.com, postmaster: postmaster@example.com }
                suppression: { unknownRecipients: 90d }
                """);
    node.setAccount(account("auditor").clearRoles().addRoles(Role.OPERATE));
    node.setAccount(account("shop"));
  }

  @AfterAll
  void stop() throws IOException {
    node.close();
  }

  /** Sends a message of the account, and answers to its return path. */
  private Reply forwardedAnswer(String sender) throws Exception {
    Reply sent = node.smtp().as("shop").send(sender, "ada@example.net", HEADER);
    return node.reports().send("", node.inbox().awaitWith(id(sent)).mailFrom(), HEADER);
  }

  @Test
  void a_report_that_is_forwarded_to_the_sender_belongs_to_its_account() throws Exception {
    String path = "/v1/messages/" + id(forwardedAnswer("a@shop.example"));
    assertThat(node.http().get(path).statusCode()).isEqualTo(404);
    assertThat(node.http().as("shop").get(path).statusCode()).isEqualTo(200);
  }

  @Test
  void the_refusal_of_mail_with_the_null_sender_suppresses_nobody() throws Exception {
    node.awaitTimeline(id(forwardedAnswer("unknown@victim.example")), "No such user");
    node.awaitTimeline(id(node.smtp().send("", "unknown@victim.example", HEADER)), "No such user");

    // Entries are added in the order of the refusals.
    id(node.smtp().as("shop").send("a@shop.example", "unknown@later.example", HEADER));
    Await.until(TIMEOUT, "an entry", () -> suppressions().contains("later.example"));
    assertThat(suppressions()).doesNotContain("victim.example");
  }

  private String suppressions() {
    return node.http().as("auditor").get("/v1/suppressions").body();
  }

  @Test
  void a_new_account_cannot_differ_from_another_one_only_in_case() {
    assertThatThrownBy(() -> node.setAccount(account("SHOP"))).hasMessageContaining("only in case");
  }
}
