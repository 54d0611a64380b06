package io.mailraft.policy.milter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.plugin.Decision;
import io.mailraft.policy.milter.MilterReply.Action;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The milter protocol with a milter that uses Sendmail's own library. */
@Needs(Prerequisite.PYTHON_MILTER)
final class MilterSessionTest {
  private static Optional<TestMilter> milter = Optional.empty();

  private final RecordedChanges changes = new RecordedChanges();
  private List<String> recipients = List.of("bob@example.net", "eve@example.net");

  @BeforeAll
  static void start() throws Exception {
    milter = Optional.of(TestMilter.onPort());
  }

  @AfterAll
  static void stop() throws Exception {
    if (milter.isPresent()) {
      milter.get().close();
    }
  }

  private MilterReply check(String... orders) throws IOException {
    return check(milter.orElseThrow().address(), "ann@example.com", "Text\r\n", orders);
  }

  private MilterReply check(SocketAddress address, String sender, String body, String... orders)
      throws IOException {
    StringBuilder content = new StringBuilder();
    for (String order : orders) {
      content.append("X-Do: ").append(order).append("\r\n");
    }
    content.append("Subject:  folded\r\n\ttext\r\n\r\n").append(body);
    try (MilterSession session = new MilterSession(address)) {
      return session.check(
          new MilterMessage(
              "[192.0.2.1]",
              InetAddress.ofLiteral("192.0.2.1"),
              "client.example",
              sender,
              recipients,
              Map.of("i", "0199c5d0a1b0010000", "{auth_authen}", "ann", "{mail_addr}", sender)),
          new ByteArrayInputStream(content.toString().getBytes(UTF_8)),
          changes);
    }
  }

  @Test
  void a_milter_gets_all_events_and_the_macros_that_it_has_requested() throws Exception {
    assertThat(check("events")).isEqualTo(MilterReply.of(Action.ACCEPT));
    assertThat(changes.changes)
        .containsExactly(
            "add X-Event:connect [192.0.2.1] 192.0.2.1",
            "add X-Event:helo client.example",
            "add X-Event:mail <ann@example.com> macros=ann,None",
            "add X-Event:rcpt <bob@example.net> bob@example.net",
            "add X-Event:rcpt <eve@example.net> eve@example.net",
            "add X-Event:data",
            "add X-Event:header X-Do: events",
            "add X-Event:header Subject:  folded/\ttext",
            "add X-Event:eoh",
            "add X-Event:eom 6 bytes in 1 chunks");
  }

  @Test
  void a_milter_on_a_unix_socket_works(@TempDir Path directory) throws Exception {
    try (TestMilter local = TestMilter.onPath(directory.resolve("milter"))) {
      assertThat(check(local.address(), "ann@example.com", "", "discard"))
          .isEqualTo(MilterReply.of(Action.DISCARD));
    }
  }

  @Test
  void changes_are_reported_in_their_order() throws Exception {
    assertThat(
            check(
                "add X-New=yes",
                "insert 1=X-First=1",
                "change 1=Subject=other",
                "change 2=X-Do=",
                "sender <new@example.com>",
                "recipient <more@example.net>",
                "remove <eve@example.net>",
                "quarantine odd"))
        .isEqualTo(MilterReply.of(Action.ACCEPT));
    assertThat(changes.changes)
        .containsExactly(
            "add X-New:yes",
            "insert 1 X-First:1",
            "change 1 Subject:other",
            "change 2 X-Do:",
            "sender <new@example.com>",
            "recipient <more@example.net>",
            "remove <eve@example.net>",
            "quarantine odd");
  }

  @ParameterizedTest
  @CsvSource({"accept,ACCEPT", "reject,REJECT", "tempfail,TEMPFAIL", "discard,DISCARD"})
  void a_milter_decides_at_the_sender_or_at_the_end(String order, Action action) throws Exception {
    assertThat(check(order)).isEqualTo(MilterReply.of(action));
    assertThat(check(milter.orElseThrow().address(), order + "@example.com", "Text\r\n"))
        .isEqualTo(MilterReply.of(action));
  }

  @Test
  void the_reply_names_a_refused_recipient() throws Exception {
    recipients = List.of("bob@example.net", "unknown@example.net");
    assertThat(check().refusal())
        .contains(new Decision.Refuse(550, "5.1.1", "<unknown@example.net>: No such user"));
    recipients = List.of("tempfail@example.net");
    assertThat(check().refusal())
        .contains(new Decision.Refuse(451, "4.7.1", "<tempfail@example.net>: Recipient refused"));
  }

  @Test
  void a_milter_chooses_the_reply() throws Exception {
    assertThat(check("reply 554 5.7.9 100% spam|second line").refusal())
        .contains(new Decision.Refuse(554, "5.7.9", "100% spam second line"));
    assertThat(check("reply 450 4.7.0 later").refusal())
        .contains(new Decision.Refuse(450, "4.7.0", "later"));
  }

  @Test
  void a_body_of_any_size_is_sent_and_replaced() throws Exception {
    String body = "0123456789abcd\r\n".repeat(20_000);
    assertThat(check(milter.orElseThrow().address(), "ann@example.com", body, "events", "body 100"))
        .isEqualTo(MilterReply.of(Action.ACCEPT));
    assertThat(changes.changes).contains("add X-Event:eom 320000 bytes in 5 chunks");
    assertThat(changes.bodyBytes).isEqualTo(100 * 16 * 4096);
  }

  @Test
  void a_milter_can_skip_the_rest_of_the_body() throws Exception {
    String body = "0123456789abcd\r\n".repeat(20_000);
    assertThat(check(milter.orElseThrow().address(), "ann@example.com", body, "events", "skip"))
        .isEqualTo(MilterReply.of(Action.ACCEPT));
    assertThat(changes.changes).contains("add X-Event:eom 65535 bytes in 1 chunks");
  }
}
