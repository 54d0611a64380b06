package io.mailraft.ingress.smtp;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Recipient;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.hook.HookLimits;
import io.mailraft.config.hook.HookLimits.OnError;
import io.mailraft.config.rewriting.Rewriting;
import io.mailraft.mail.spool.Spool;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.policy.hook.TestChain;
import io.mailraft.policy.rewriting.AddressRewriting;
import io.mailraft.policy.rewriting.BlindCopies;
import io.mailraft.policy.rewriting.Footer;
import io.mailraft.policy.rewriting.HeaderRules;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Rules of the cluster document, applied to messages by SMTP. */
final class RewritingTest {
  private static final HookLimits LIMITS = new HookLimits(Duration.ofSeconds(20), 4, OnError.DEFER);

  @TempDir private Path directory;

  /** Sends a message to rcpt@example.net, and returns what is stored. */
  private MemoryUploads.Stored send(String rules, String content) throws Exception {
    Rewriting rewriting =
        ClusterDocumentYaml.parse("rewriting: " + rules, "cluster.yaml").rewriting();
    Supplier<HookChain> chain =
        TestChain.of(
            new Spool(directory, 0, 8 << 20),
            LIMITS,
            new AddressRewriting(rewriting.addresses()),
            new HeaderRules(rewriting.headers()),
            new BlindCopies(rewriting.copies()),
            new Footer(rewriting));
    try (Listener listener =
        new Listener(settings -> {
          settings.hooks = chain;
          // Copies are possible although the client has used the limit.
          settings.maxRecipients = 1;
          settings.maxLineBytes = 100_000;
        })) {
      assertThat(listener.addressed().data(content.replace("\n", "\r\n") + ".\r\n"))
          .startsWith("250 ");
      return listener.uploads.stored.getLast();
    }
  }

  private static String header(MemoryUploads.Stored stored, String name) {
    String section = stored.text().substring(0, stored.text().indexOf("\r\n\r\n") + 2);
    int start = section.indexOf("\r\n" + name + ": ");
    String from = section.substring(start < 0 ? 0 : start + 2);
    assertThat(from).startsWith(name + ": ");
    return from.substring(name.length() + 2).split("\r\n(?![ \t])", 2)[0].replace("\r\n", "");
  }

  @Test
  void addresses_change_in_the_envelope_and_in_all_header_fields() throws Exception {
    MemoryUploads.Stored stored =
        send(
            """
            { addresses: [
              { match: rcpt@example.net, replace: ops@example.com },
              { match: "*@*.internal", replace: "*@example.com" },
              { match: root, replace: ops@example.com },
              { match: "*@example.org", replace: "sender@example.com", in: envelope_sender } ] }
            """,
            """
            From: root (Cron Daemon)
            Reply-To: "Ann, DB" <ann@db.internal>
            To: =?UTF-8?Q?J=C3=BCrgen?= <j@web.internal>, Team: a@b.internal, rcpt@example.net;
            Resent-To: x@y.internal
            Resent-To: z@y.internal
            Subject: root@web.internal

            root@web.internal
            """);
    assertThat(header(stored, "From")).isEqualTo("ops@example.com (Cron Daemon)");
    assertThat(header(stored, "Reply-To")).isEqualTo("\"Ann, DB\" <ann@example.com>");
    assertThat(header(stored, "To"))
        .isEqualTo(
            "=?UTF-8?Q?J=C3=BCrgen?= <j@example.com>, Team: a@example.com, ops@example.com;");
    assertThat(stored.text())
        .contains("Resent-To: x@example.com\r\nResent-To: z@example.com\r\n")
        .contains("Subject: root@web.internal\r\n")
        .endsWith("\r\n\r\nroot@web.internal\r\n");
    assertThat(stored.recipients())
        .extracting(Recipient::getAddress)
        .containsExactly("ops@example.com");
  }

  @ParameterizedTest
  @CsvSource({
    "windows-1251, Иван Счёт",
    "windows-1252, Jürgen 5 €",
    "GBK, 张伟 發票乗",
    "Shift_JIS, 山田 一覧表",
    "Big5, 許功蓋",
    "ISO-2022-JP, 山田 あがぜ請求書",
    "UTF-8, Иван \ufffd 山田"
  })
  void rules_change_only_the_bytes_that_they_name(String charset, String text) throws Exception {
    String raw = new String(text.getBytes(Charset.forName(charset)), StandardCharsets.ISO_8859_1);
    String fields =
        """
        From: "RAW" <ivan@HOST>
        To: "RAW"<a@HOST>,b@example.net,
        \t(RAW)  c@HOST
        Subject: PREFIXRAW
          RAW
        """
            .replace("RAW", raw);
    MemoryUploads.Stored stored =
        send(
            """
            { addresses: [{ match: '*@*.internal', replace: '*@example.com' }],
              headers: [{ set: { Subject: "[Test] {value}" } }] }
            """,
            fields.replace("HOST", "erp.internal").replace("PREFIX", "") + "\nx\n");
    assertThat(stored.text())
        .contains(
            fields
                .replace("HOST", "example.com")
                .replace("PREFIX", "[Test] ")
                .replace("\n", "\r\n"));
  }

  @Test
  void header_fields_are_removed_replaced_and_added() throws Exception {
    MemoryUploads.Stored stored =
        send(
            """
            { headers: [
              { remove: [X-Mailer, "X-Internal-*"],
                set: { Subject: "[Prüfung] {value}", X-Account: "{account}", X-From: "{senderDomain}" },
                add: { Organization: Example, List-Id: other } },
              { set: { X-Never: "1" }, senderDomains: "*.example.com" },
              { set: { X-Never: "2" }, recipientDomains: example.com } ] }
            """,
            """
            From: ann@example.com
            Subject: =?ISO-8859-1?Q?Gr=FC=DFe?=
            X-Mailer: a
            X-Internal-Id: 1
            X-INTERNAL-Host: 2
            X-Account: forged
            List-Id: <list.example.com>

            x
            """);
    assertThat(stored.envelope().getSubject()).isEqualTo("[Prüfung] Grüße");
    assertThat(stored.text())
        .contains("X-From: example.com\r\n", "Organization: Example\r\n", "List-Id: <list.example")
        .doesNotContainIgnoringCase("x-mailer")
        .doesNotContainIgnoringCase("x-internal")
        .doesNotContain("X-Account", "X-Never", "List-Id: other");
  }

  @Test
  void a_blind_copy_is_sent_once_and_the_message_does_not_show_it() throws Exception {
    String content =
        "From: ann@example.com\nTo: rcpt@example.net\nMessage-ID: <1@x>\nDate: Thu, 1 Jan 2026 00:00:00 +0000\n\nx\n";
    MemoryUploads.Stored stored =
        send(
            """
            { copies: [
              { to: [archive@example.com, Rcpt@EXAMPLE.net] },
              { to: rcpt@EXAMPLE.net },
              { to: archive@example.com, recipientDomains: example.net } ] }
            """,
            content);
    assertThat(stored.recipients())
        .extracting(recipient ->
            recipient.getAddress() + " " + recipient.getNotify() + " " + recipient.getCopy())
        .containsExactly(
            "rcpt@example.net  false",
            "archive@example.com NEVER true",
            "Rcpt@example.net NEVER true");
    assertThat(stored.text()).isEqualTo(content.replace("\n", "\r\n"));
  }

  @Test
  void a_text_message_gets_a_footer_with_a_valid_header_section() throws Exception {
    String rules =
        "{ copies: [{ to: archive@copy.example }], footer: [{ text: Büro },"
            + " { text: never, recipientDomains: copy.example }] }";
    MemoryUploads.Stored stored = send(rules, "From: ann@example.com\n\nHello\n");
    assertThat(stored.text()).endsWith("\r\n\r\nHello\r\n\r\nB=C3=BCro\r\n");
    assertThat(header(stored, "Content-Type")).isEqualTo("text/plain; charset=UTF-8");
    assertThat(header(stored, "Content-Transfer-Encoding")).isEqualTo("quoted-printable");
    assertThat(header(stored, "MIME-Version")).isEqualTo("1.0");
    assertThat(send(rules, "DKIM-Signature: v=1\nFrom: ann@example.com\n\nHello\n").text())
        .endsWith("\r\n\r\nHello\r\n");
    assertThat(
            send(
                    rules,
                    "From: a@example.com\nContent-Type: multipart/signed; boundary=b\n\n--b\n\nx\n--b--\n")
                .text())
        .endsWith("\r\n\r\n--b\r\n\r\nx\r\n--b--\r\n");
  }

  @Test
  void a_long_list_without_spaces_can_be_changed() throws Exception {
    String others = "someone@example.org,".repeat(2_000);
    MemoryUploads.Stored stored =
        send(
            "{ addresses: [{ match: '*@*.internal', replace: '*@example.com' }] }",
            "From: a@example.com\nTo: " + others + "j@web.internal\n\nx\n");
    assertThat(header(stored, "To")).isEqualTo(others + "j@example.com");
  }

  @Test
  void a_value_that_cannot_be_folded_can_be_changed() throws Exception {
    String subject = "x".repeat(2_000);
    assertThat(
            header(
                send(
                    "{ headers: [{ set: { Subject: '[Test] {value}' } }] }",
                    "From: a@example.com\nSubject: " + subject + "\n\nx\n"),
                "Subject"))
        .isEqualTo("[Test] " + subject);
  }
}
