package io.mailraft.node.policy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.rig.Rspamd;
import io.mailraft.node.rig.TestNode;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Content checks of a node with rspamd. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Needs(Prerequisite.RSPAMD)
class RspamdCheckTest {
  private Rspamd rspamd;
  private TestNode node;
  private SampleMail mail;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    rspamd = new Rspamd(directory);
    node =
        TestNode.in(directory)
            .node("addresses: [127.0.0.1]")
            .smtp("name: first")
            .start(
                """
                hooks: { checks: {
                  spam: {
                    rspamd: "%1$s",
                    secretHeaders: { Password: rspamd },
                    headers: { MTA-Tag: first },
                    actions: { greylist: "header X-Odd: 1" }
                  }
                } }
                """
                    .formatted(rspamd.url()));
    mail = new SampleMail(node);
    node.setSecret("rspamd", "rspamd-password");
  }

  @AfterAll
  void stop() throws Exception {
    try (var _ = rspamd) {
      if (node != null) {
        node.close();
      }
    }
  }

  @Test
  void rspamd_gets_client_and_envelope() throws Exception {
    assertThat(mail.send("X-Show: 1")).startsWith("250 ");
    assertThat(mail.content().replace("\r\n ", " "))
        .contains(
            "\r\nX-Seen: ann@example.com bob@example.net,eve@example.net 127.0.0.1 client.example"
                + "  first\r\n");
  }

  @ParameterizedTest
  @CsvSource({
    "reject: Not wanted,554 5.7.1 Not wanted",
    "reject,554 5.7.1 Spam message rejected",
    "soft reject,451 4.7.1 Try again later",
  })
  void rspamd_refuses_a_message(String action, String reply) throws Exception {
    assertThat(mail.send("X-Action: " + action)).isEqualTo(reply);
  }

  @ParameterizedTest
  @CsvSource({
    "add header,X-Spam: Yes",
    "rewrite subject,Subject: *** SPAM *** Hello",
    "greylist,X-Odd: 1"
  })
  void an_action_changes_a_header_field(String action, String field) throws Exception {
    assertThat(mail.send("X-Action: " + action)).startsWith("250 ");
    assertThat(mail.content()).contains("\r\n" + field + "\r\n");
  }

  @Test
  void changes_of_the_reply_are_applied() throws Exception {
    assertThat(
            mail.send(
                "X-Twice: 1",
                "X-Twice: 2",
                "X-Body: New text",
                "X-Milter: {\"add_headers\": {\"X-First\": {\"value\": \"1\", \"order\": 0},"
                    + " \"X-Last\": \"1\"}, \"remove_headers\": {\"X-Twice\": -1},"
                    + " \"change_from\": \"new@example.com\", \"add_rcpt\": [\"more@example.net\"],"
                    + " \"del_rcpt\": [\"bob@example.net\"]}"))
        .startsWith("250 ");
    Received received = mail.received();
    assertThat(received.mailFrom()).isEqualTo("new@example.com");
    assertThat(received.recipients()).containsExactly("eve@example.net", "more@example.net");
    assertThat(new String(received.content(), UTF_8))
        .contains("\r\nX-First: 1\r\n", "\r\nX-Twice: 1\r\n", "\r\nX-Last: 1\r\n\r\nNew text\r\n")
        .doesNotContain("X-Twice: 2");
  }
}
