package io.mailraft.node.policy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.rig.BrokenRspamd;
import io.mailraft.node.rig.OpenDkim;
import io.mailraft.node.rig.TestNode;
import io.mailraft.policy.milter.TestMilter;
import io.mailraft.testkit.DkimVerifier;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Content checks of a node: a milter that obeys headers, OpenDKIM, the example in {@code
 * ops/examples/scanner}, and an HTTP server that does not answer like rspamd.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Needs({Prerequisite.PYTHON_MILTER, Prerequisite.OPENDKIM, Prerequisite.DKIM_VERIFIERS})
class ContentCheckTest {
  private static final Path EXAMPLE =
      Path.of(System.getProperty("mailraft.root", ".."), "ops", "examples", "scanner");

  private static final String ACCEPT = "{\"action\": \"no action\"}";
  private static final String UNAVAILABLE =
      "451 4.3.0 Message policy is temporarily unavailable, try again later";

  private final CountDownLatch end = new CountDownLatch(1);
  private TestMilter milter;
  private TestMilter example;
  private OpenDkim openDkim;
  private BrokenRspamd rspamd;
  private TestNode node;
  private SampleMail mail;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    milter = TestMilter.onPort();
    example = TestMilter.onPort(Files.newInputStream(EXAMPLE.resolve("card_numbers.py")));
    openDkim = new OpenDkim(directory);
    rspamd = new BrokenRspamd();
    String document = Files.readString(EXAMPLE.resolve("cluster.yaml"));
    assertThat(document).contains("milter: 127.0.0.1:8895");
    node =
        TestNode.in(directory)
            .node("addresses: [127.0.0.1]")
            .smtp("name: first")
            .smtp("name: second")
            .smtp("name: third")
            .start(
                "zones: { default: { $SINK }, other: { $SINK, recipientDomains: [other.example] } }\n"
                    + document
                        .substring(document.indexOf("hooks:"))
                        .replace("8895", String.valueOf(port(example)))
                    + """
                        gone: { milter: "127.0.0.1:1", dryRun: true }
                        tried: { milter: "127.0.0.1:%1$d", dryRun: true }
                        scripted: { milter: "127.0.0.1:%1$d", skipAboveBytes: 1MiB }
                        dkim: { milter: "127.0.0.1:%2$d" }
                        broken: { rspamd: "http://127.0.0.1:%3$d/", timeout: 1s, listeners: second }
                        down: { milter: "127.0.0.1:1", listeners: third }
                        ignored: { milter: "127.0.0.1:1", onError: continue }
                        elsewhere: { milter: "127.0.0.1:1", zones: other }
                    """
                        .formatted(port(milter), openDkim.port(), rspamd.port()));
    mail = new SampleMail(node);
  }

  private static int port(TestMilter of) {
    return ((InetSocketAddress) of.address()).getPort();
  }

  @AfterAll
  void stop() throws Exception {
    end.countDown();
    try (var _ = milter;
        var _ = example;
        var _ = openDkim;
        var _ = rspamd) {
      if (node != null) {
        node.close();
      }
    }
  }

  @Test
  void a_message_without_findings_arrives_with_the_signature_of_a_milter() throws Exception {
    assertThat(mail.send()).startsWith("250 ");
    Received received = mail.received();
    assertThat(received.recipients()).containsExactly("bob@example.net", "eve@example.net");
    assertThat(DkimVerifier.errors(openDkim.records(), List.of(received.content()))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "reject,550 5.7.1 Message refused by a content check",
    "tempfail,451 4.7.1 Try again later",
    "reply 554 5.7.9 Contains a virus,554 5.7.9 Contains a virus"
  })
  void a_milter_refuses_a_message(String order, String reply) throws Exception {
    assertThat(mail.send("X-Do: " + order)).isEqualTo(reply);
  }

  @Test
  void a_milter_changes_a_message() throws Exception {
    assertThat(
            mail.send(
                "X-Do: add X-Last=1",
                "X-Do: insert 0=X-First=1",
                "X-Do: change 1=Subject=Grüße",
                "X-Do: change 9=X-Absent=",
                "X-Do: sender <new@example.com>",
                "X-Do: recipient <more@example.net>",
                "X-Do: remove <eve@example.net>",
                "X-Do: body 1"))
        .startsWith("250 ");
    Received received = mail.received();
    assertThat(received.mailFrom()).isEqualTo("new@example.com");
    assertThat(received.recipients()).containsExactly("bob@example.net", "more@example.net");
    String content = new String(received.content(), UTF_8);
    assertThat(content)
        .contains(
            "X-First: 1\r\n", "\r\nSubject: =?UTF-8?", "\r\nX-Last: 1\r\n\r\n0123456789abcde\r\n")
        .doesNotContain("Text");
    assertThat(DkimVerifier.errors(openDkim.records(), List.of(received.content()))).isEmpty();
  }

  @Test
  void recipients_stay_if_a_milter_changes_their_spelling() throws Exception {
    assertThat(
            mail.send(
                "X-Do: recipient <bob@EXAMPLE.net>",
                "X-Do: remove <bob@example.net>",
                "X-Do: recipient <eve@EXAMPLE.net>",
                "X-Do: remove <eve@example.net>"))
        .startsWith("250 ");
    assertThat(mail.received().recipients())
        .containsExactlyInAnyOrder("bob@example.net", "eve@example.net");
  }

  @Test
  void a_message_is_held_or_discarded() throws Exception {
    assertThat(mail.events(mail.send("X-Do: quarantine odd attachment")))
        .contains("\"held\"", "hook scripted: quarantine: odd attachment");
    assertThat(mail.events(mail.send("X-Do: discard")))
        .contains("\"cancelled\"", "hook scripted: discard");
    assertThat(
            mail.events(
                mail.send("X-Do: remove <bob@example.net>", "X-Do: remove <eve@example.net>")))
        .contains("\"cancelled\"", "hook scripted: no recipients left");
  }

  @Test
  void mail_is_deferred_while_the_milter_is_down() throws Exception {
    assertThat(mail.sendTo(node.smtp("third"), "bob@example.net")).containsExactly(UNAVAILABLE);
  }

  @Test
  void a_milter_refuses_recipients_and_the_others_get_the_message() throws Exception {
    List<String> replies =
        mail.sendTo(node.smtp(), "bob@example.net", "unknown@example.net", "tempfail@example.net");
    assertThat(replies.getFirst()).startsWith("250 ");
    assertThat(replies.subList(1, 3))
        .containsExactly(
            "550 5.1.1 <unknown@example.net>: No such user",
            "451 4.7.1 <tempfail@example.net>: Recipient refused");
    assertThat(mail.received().recipients()).containsExactly("bob@example.net");
    assertThat(node.http().get("/metrics").body())
        .contains(
            "mailraft_content_checks_total{check=\"scripted\",result=\"recipient_refused\"} 2.0")
        .doesNotContain("{check=\"dkim\",result=\"recipient_refused\"} 1");
  }

  @Test
  void a_message_that_is_too_large_for_a_check_is_refused() throws Exception {
    assertThat(mail.send(node.smtp(), ("x".repeat(510) + "\r\n").repeat(103_000)))
        .startsWith("552 5.3.4 Message is too large for the content check");
  }

  @Test
  void a_check_with_a_size_limit_skips_a_larger_message() throws Exception {
    assertThat(mail.send(node.smtp(), "0123456789abcd\r\n".repeat(70_000), "X-Do: reject"))
        .startsWith("250 ");
    assertThat(mail.received().bytes()).isGreaterThan(1 << 20);
    assertThat(node.http().get("/metrics").body())
        .contains("mailraft_content_checks_total{check=\"scripted\",result=\"too_large\"} 1.0");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "no action",
        "[]",
        "{}",
        "{\"action\": \"no action\"",
        "{\"action\": \"no action\", \"milter\": {\"change_from\": \"no address\"}}",
        "{\"action\": \"no action\", \"milter\": {\"add_headers\": {\"X Y\": \"1\"}}}"
      })
  void mail_is_deferred_after_an_invalid_reply(String body) throws Exception {
    rspamd.answer(200, body);
    assertThat(mail.send(node.smtp("second"), "Text\r\n")).isEqualTo(UNAVAILABLE);
  }

  @ParameterizedTest
  @CsvSource({
    "'',''",
    "jos\u00e9@example.com,jos?@example.com",
    "\u0438@example.com,?@example.com"
  })
  void unusual_senders_are_checked(String sender, String header) throws Exception {
    List<String> senders = new CopyOnWriteArrayList<>();
    rspamd.answer(exchange -> {
      senders.add(exchange.getRequestHeaders().getFirst("From"));
      BrokenRspamd.answerOf(200, ACCEPT).send(exchange);
    });
    assertThat(mail.send(node.smtp("second"), sender, "Text\r\n", List.of())).startsWith("250 ");
    assertThat(senders).containsExactly(header);
  }

  @Test
  void mail_is_deferred_after_an_error() throws Exception {
    rspamd.answer(500, ACCEPT);
    assertThat(mail.send(node.smtp("second"), "Text\r\n")).isEqualTo(UNAVAILABLE);
    rspamd.answer(exchange -> {
      exchange.sendResponseHeaders(200, 1000);
      exchange.getResponseBody().write('{');
    });
    assertThat(mail.send(node.smtp("second"), "Text\r\n")).isEqualTo(UNAVAILABLE);
  }

  @Test
  void mail_is_deferred_if_the_reply_is_too_large() throws Exception {
    rspamd.answer(200, "{\"action\": \"no action\", \"x\": \"" + "a".repeat(5 << 20) + "\"}");
    assertThat(mail.send(node.smtp("second"), "Text\r\n")).isEqualTo(UNAVAILABLE);
  }

  @Test
  void mail_is_deferred_after_the_timeout() throws Exception {
    rspamd.answer(exchange -> {
      exchange.sendResponseHeaders(200, 0);
      try {
        end.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    });
    assertThat(mail.send(node.smtp("second"), "Text\r\n")).isEqualTo(UNAVAILABLE);
    rspamd.answer(200, ACCEPT);
    assertThat(mail.send(node.smtp("second"), "Text\r\n")).startsWith("250 ");
  }

  @Test
  void the_example_holds_messages_with_card_numbers() throws Exception {
    assertThat(mail.events(mail.send(node.smtp(), "Call 0800 4111 1111 1111 1112\r\n")))
        .doesNotContain("held");
    assertThat(mail.content()).contains("Call 0800");
    assertThat(mail.events(mail.send(node.smtp(), "My card: 4111 1111 1111 1111\r\n")))
        .contains("hook card-numbers: quarantine: contains a card number");
    assertThat(
            mail.events(
                mail.send(
                    node.smtp(),
                    "TXkgY2FyZDogNDExMS0xMTExLTExMTEtMTExMQ==\r\n",
                    "MIME-Version: 1.0",
                    "Content-Type: text/plain",
                    "Content-Transfer-Encoding: base64")))
        .contains("contains a card number");
  }
}
