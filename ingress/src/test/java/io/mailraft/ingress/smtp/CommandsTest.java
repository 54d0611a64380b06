package io.mailraft.ingress.smtp;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Recipient;
import io.mailraft.ingress.smtp.syntax.CommandReader;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class CommandsTest {

  @Test
  void commands_out_of_sequence_are_refused() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.connect();
      client.expect("220 ");
      client.ask("HELO client.example", "250 mx.example");
      client.ask("RCPT TO:<b@example.net>", "503 5.5.1 ");
      client.ask("DATA", "503 5.5.1 ");
      client.ask("MAIL FROM:<a@example.com>", "250 2.1.0 ");
      client.ask("MAIL FROM:<a@example.com>", "503 5.5.1 ");
      client.ask("DATA", "503 5.5.1 ");
      client.ask("RSET", "250 2.0.0 ");
      client.ask("RCPT TO:<b@example.net>", "503 5.5.1 ");
      client.ask("quit", "221 2.0.0 ");
      client.expectClosed();
    }
  }

  @Test
  void greeting_again_ends_the_transaction() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.addressed();
      client.send("EHLO again.example\r\n");
      client.multiline();
      client.ask("DATA", "503 5.5.1 ");
    }
  }

  @Test
  void the_name_of_a_greeting_is_made_fit_to_stand_in_a_received_field() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.connect();
      client.expect("220 ");
      client.ask("EHLO", "501 5.5.4 ");
      client.ask("HELO ", "501 5.5.4 ");
      client.ask("HELO a (b);\"c\" " + "d".repeat(300), "250 ");
      client.address();
      assertThat(client.data("Subject: x\r\n\r\n.\r\n")).startsWith("250 ");
      assertThat(listener.uploads.stored.getFirst().envelope().getHelo())
          .startsWith("a__b___c__ddd")
          .hasSize(255);
    }
  }

  @Test
  void unknown_commands_are_refused_and_oddly_named_ones_are_unknown() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.greeted();
      for (String command :
          new String[] {"", "X", "DATAX", "MAILFROM <a@example.com>", "UNKNOWN", "MALFORMED"}) {
        client.ask(command, "500 5.5.1 ");
      }
      for (String command : new String[] {"EXPN a", "ETRN a", "TURN", "BURL x"}) {
        client.ask(command, "502 5.5.1 ");
      }
      client.ask("VRFY a@example.com", "252 2.0.0 ");
      client.ask("VRFY", "501 5.5.4 ");
      client.ask("HELP", "214 2.0.0 ");
      client.ask("NOOP something", "250 2.0.0 ");
      client.ask("noop  ", "250 2.0.0 ");
    }
  }

  @Test
  void too_many_bad_commands_end_the_session() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.greeted();
      for (int i = 1; i < SmtpSession.BAD_COMMANDS_MAX; i++) {
        client.ask("BAD", "500 5.5.1 ");
      }
      client.ask("BAD", "421 4.7.0 ");
      client.expectClosed();
    }
  }

  @Test
  void browser_is_sent_away_before_its_body_is_read() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.connect();
      client.expect("220 ");
      client.send(
          "POST / HTTP/1.1\r\nHost: mx.example\r\n\r\nHELO a\r\nMAIL FROM:<a@b.example>\r\n");
      client.expect("421 4.7.0 ");
      client.expectClosed();
    }
  }

  @Test
  void i12_a_browser_is_sent_away_whatever_its_request_line_is() throws IOException {
    try (Listener listener = new Listener()) {
      for (String line :
          List.of(
              "POST /" + "a".repeat(2100) + " HTTP/1.1",
              "Host: mx.example",
              "Host:mx.example",
              "Cookie: " + "a".repeat(2100),
              "Referer: \u0001")) {
        RawClient client = listener.connect();
        client.expect("220 ");
        client.send(line + "\r\nMAIL FROM:<a@b.example>\r\n");
        client.expect("421 4.7.0 ");
        client.expectClosed();
      }
    }
  }

  @Test
  void bare_line_end_in_a_command_is_refused_and_what_follows_it_is_no_command()
      throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.greeted();
      client.send("NOOP\nMAIL FROM:<a@example.com>\r\n");
      client.expect("550 5.5.2 ");
      client.send("NOOP\rMAIL FROM:<a@example.com>\r\n");
      client.expect("550 5.5.2 ");
      client.send("NOOP\r\r\n");
      client.expect("550 5.5.2 ");
      client.send("MAIL FROM:<a@example.com\r>\r\n");
      client.expect("550 5.5.2 ");
      client.ask("RCPT TO:<b@example.net>", "503 5.5.1 ");
      client.expectInStep();
    }
  }

  @Test
  void client_with_bare_line_feeds_learns_at_once_why() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.connect();
      client.expect("220 ");
      client.send("EHLO client.example\n");
      client.expect("550 5.5.2 ");
    }
  }

  @Test
  void control_characters_and_broken_utf8_are_refused() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.greeted();
      client.ask("NOOP \u0000", "500 5.5.2 ");
      client.ask("MAIL\fFROM:<a@example.com>", "500 5.5.2 ");
      client.ask("MAIL FROM:<a\u0000b@example.com>", "500 5.5.2 ");
      client.ask("MAIL FROM:<a\u007fb@example.com>", "500 5.5.2 ");
      client.ask("MAIL FROM:<a\u00ffb@example.com> SMTPUTF8", "500 5.5.2 ");
      client.ask("\u00ff\u00ff", "500 5.5.1 ");
      client.expectInStep();
    }
  }

  @Test
  void command_lines_are_bounded() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.greeted();
      client.ask("NOOP " + "x".repeat(CommandReader.LINE_BYTES_MAX - 7), "250 2.0.0 ");
      client.ask("NOOP " + "x".repeat(CommandReader.LINE_BYTES_MAX - 6), "500 5.5.2 ");
      client.ask("NOOP " + "x".repeat(200_000), "500 5.5.2 ");
      client.expectInStep();
    }
  }

  @Test
  void mail_parameters_are_checked_one_by_one() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.greeted();
      String mail = "MAIL FROM:<a@example.com> ";
      client.ask(mail + "FOO=bar", "555 5.5.4 ");
      client.ask(mail + "RET=ALL", "501 5.5.4 ");
      client.ask(mail + "ENVID=a+b", "501 5.5.4 ");

      client.ask(mail + "BODY=BINARYMIME", "504 5.5.4 ");
      client.ask(mail + "BODY", "501 5.5.4 ");
      client.ask(mail + "SIZE=", "501 5.5.4 ");
      client.ask(mail + "SIZE=-1", "501 5.5.4 ");

      client.ask(mail + "SIZE=123456789012345678901", "501 5.5.4 ");
      client.ask(mail + "SMTPUTF8=yes", "501 5.5.4 ");
      client.ask("MAIL FROM:<a@example.com>SIZE=1", "501 5.5.2 ");
      client.ask("MAIL TO:<a@example.com>", "501 5.5.2 ");
      client.ask("MAIL", "501 5.5.2 ");
      for (String parameters :
          new String[] {"", "SIZE=0", "body=8bitmime  size=5", "BODY=7BIT", "SMTPUTF8"}) {
        client.ask(mail + parameters, "250 2.1.0 ");
        client.ask("RSET", "250 ");
      }
      client.ask("mail from: <a@example.com>", "250 2.1.0 ");
      client.ask("rcpt to: <b@example.net>", "250 2.1.5 ");
    }
  }

  @Test
  void parameters_for_notifications_are_checked_and_stored() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.greeted();
      client.ask("MAIL FROM:<a@example.com> RET=full ENVID=QQ+2B314", "250 2.1.0 ");
      String rcpt = "RCPT TO:<b@example.net> ";
      for (String parameter :
          new String[] {
            "NOTIFY",
            "NOTIFY=",
            "NOTIFY=NEVER,DELAY",
            "NOTIFY=ALWAYS",
            "NOTIFY=NEVER NOTIFY=NEVER",
            "ORCPT=b@example.net",
            "ORCPT=rfc822;b+c@example.net",
            "ORCPT=rfc822;" + "b".repeat(500)
          }) {
        client.ask(rcpt + parameter, "501 5.5.4 ");
      }
      client.ask(rcpt + "notify=delay,Success ORCPT=rfc822;B+2Bc@example.net", "250 2.1.5 ");
      client.ask("RCPT TO:<c@example.net> NOTIFY=NEVER", "250 2.1.5 ");
      client.ask("RCPT TO:<d@example.net>", "250 2.1.5 ");
      assertThat(client.data("Subject: x\r\n\r\n.\r\n")).startsWith("250 2.0.0 ");
      MemoryUploads.Stored stored = listener.uploads.stored.getFirst();
      assertThat(stored.envelope().getReturned()).isEqualTo("FULL");
      assertThat(stored.envelope().getEnvelopeId()).isEqualTo("QQ+2B314");
      assertThat(stored.recipients())
          .extracting(Recipient::getNotify)
          .containsExactly("SUCCESS,DELAY", "NEVER", "");
      assertThat(stored.recipients())
          .extracting(Recipient::getOriginal)
          .containsExactly("rfc822;B+2Bc@example.net", "", "");
    }
  }

  @Test
  void an_original_recipient_beyond_ascii_is_encoded() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.greeted();
      client.ask("MAIL FROM:<a@example.com> SMTPUTF8", "250 2.1.0 ");
      client.sendUtf8("RCPT TO:<b@example.net> ORCPT=utf-8;j\u00f6rg@example.net\r\n");
      client.expect("250 2.1.5 ");
      client.data("Subject: x\r\n\r\n.\r\n");
      assertThat(listener.uploads.stored.getFirst().recipients().getFirst().getOriginal())
          .isEqualTo("utf-8;j\\x{F6}rg@example.net");
    }
  }

  @Test
  void addresses_are_checked_strictly() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.greeted();
      client.ask("MAIL FROM:<a b>", "501 5.1.7 ");
      client.ask("MAIL FROM:<a@b@example.com>", "501 5.1.7 ");
      client.ask("MAIL FROM:<>", "250 2.1.0 ");
      client.ask("RCPT TO:<>", "501 5.1.3 ");
      client.ask("RCPT TO:<a@example.net, Bob <b@example.net>>", "501 5.1.3 ");
      client.ask("RCPT TO:<b b@example.net>", "501 5.1.3 ");
      client.ask("RCPT TO:<root>", "250 2.1.5 ");
      client.ask("RCPT TO:<a@192.0.2.1>", "550 5.1.2 ");
      client.ask("RCPT TO:<a@example.net> FOO=bar", "555 5.5.4 ");
      client.ask("RCPT TO:<a@example.net>x", "501 5.5.2 ");
      client.ask("RCPT TO:<" + "a".repeat(310) + "@example.net>", "501 5.1.3 ");
      client.ask("RCPT TO:<@relay.example:a@example.net>", "250 2.1.5 ");
    }
  }

  @Test
  void utf8_addresses_need_no_declaration() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.greeted();
      client.sendUtf8("MAIL FROM:<j\u00f6rg@example.com>\r\n");
      client.expect("250 2.1.0 ");
      client.sendUtf8("RCPT TO:<\u9752@b\u00fccher.example>\r\n");
      client.expect("250 2.1.5 ");
      assertThat(client.data("Subject: x\r\n\r\n.\r\n")).startsWith("250 2.0.0 ");
      MemoryUploads.Stored stored = listener.uploads.stored.getFirst();
      assertThat(stored.envelope().getSender()).isEqualTo("j\u00f6rg@example.com");
      assertThat(stored.envelope().getSmtpUtf8()).isTrue();
      assertThat(stored.envelope().getProtocol()).isEqualTo("UTF8SMTP");
      assertThat(stored.recipients().getFirst().getAddress())
          .isEqualTo("\u9752@b\u00fccher.example");
    }
  }

  @Test
  void smtp_utf8_that_is_declared_without_need_is_not_asked_of_others() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.greeted();
      for (String subject : new String[] {"plain", "gr\u00fcn"}) {
        client.ask("MAIL FROM:<a@example.com> BODY=8BITMIME SMTPUTF8", "250 2.1.0 ");
        client.ask("RCPT TO:<b@example.net>", "250 2.1.5 ");
        client.ask("DATA", "354 ");
        client.sendUtf8("Subject: " + subject + "\r\n\r\nb\u00f6dy\r\n.\r\n");
        client.expect("250 2.0.0 ");
      }
      assertThat(listener.uploads.stored)
          .extracting(stored -> stored.envelope().getSmtpUtf8())
          .containsExactly(false, true);
    }
  }

  @Test
  void what_is_pipelined_behind_a_refused_mail_is_no_error_and_mail_forgives_earlier_ones()
      throws IOException {
    try (Listener listener = new Listener(settings -> settings.maxRecipients = 25)) {
      RawClient client = listener.greeted();
      String rest = "RCPT TO:<b@example.net>\r\n".repeat(25) + "DATA\r\n";
      client.send("MAIL FROM:<a@example.com> SIZE=9999999999\r\n" + rest);
      client.expect("552 5.3.4 ");
      for (int i = 0; i < 26; i++) {
        client.expect("503 5.5.1 ");
      }
      for (int i = 1; i < SmtpSession.BAD_COMMANDS_MAX; i++) {
        client.ask("BAD", "500 5.5.1 ");
      }
      client.send("MAIL FROM:<a@example.com>\r\n" + rest);
      client.expect("250 2.1.0 ");
      for (int i = 0; i < 25; i++) {
        client.expect("250 2.1.5 ");
      }
      client.expect("354 ");
      client.send("Subject: x\r\n\r\n.\r\n");
      client.expect("250 2.0.0 ");
      for (int i = 1; i < SmtpSession.BAD_COMMANDS_MAX; i++) {
        client.ask("RCPT TO:<b@example.net>", "503 5.5.1 ");
      }
      client.ask("RCPT TO:<b@example.net>", "421 4.7.0 ");
      client.expectClosed();
    }
  }

  @Test
  void more_recipients_than_a_record_holds_are_too_many() throws IOException {
    try (Listener listener = new Listener(settings -> settings.maxRecipients = 100_000)) {
      RawClient client = listener.greeted();
      client.ask("MAIL FROM:<a@example.com>", "250 2.1.0 ");
      String domain = ("d".repeat(60) + ".").repeat(3) + "example";
      int accepted = 0;
      String reply = "";
      do {
        StringBuilder block = new StringBuilder();
        for (int i = 0; i < 500; i++) {
          block.append("RCPT TO:<").append(accepted + i).append('@').append(domain).append(">\r\n");
        }
        client.send(block.toString());
        for (int i = 0; i < 500; i++) {
          reply = client.line();
          accepted += reply.startsWith("250") ? 1 : 0;
        }
      } while (reply.startsWith("250"));
      assertThat(reply).startsWith("452 4.5.3 ");
      assertThat(accepted).isBetween(12_000, 20_000);
      assertThat(client.data("Subject: x\r\n\r\n.\r\n")).startsWith("250 2.0.0 ");
      int bytes =
          listener.uploads.stored.getFirst().recipients().stream()
              .mapToInt(recipient -> recipient.getSerializedSize() + 4)
              .sum();
      assertThat(bytes).isLessThan(7 << 20);
    }
  }

  @Test
  void unexpected_error_is_answered_without_its_detail() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.greeted();
      client.ask("MAIL FROM:<a@example.com>", "250 2.1.0 ");
      assertThat(client.ask("RCPT TO:<a@throws.example>", "451 4.3.0 ")).doesNotContain("secret");
      client.expectInStep();
    }
  }

  @Test
  void pipelined_commands_are_answered_in_order() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.greeted();
      String transaction =
          String.join(
              "\r\n",
              "MAIL FROM:<a@example.com>",
              "RCPT TO:<b b@example.net>",
              "RCPT TO:<b@example.net>",
              "DATA",
              "");
      client.send(transaction);
      client.expect("250 2.1.0 ");
      client.expect("501 5.1.3 ");
      client.expect("250 2.1.5 ");
      client.expect("354 ");
      client.send("Subject: x\r\n\r\n.\r\n" + transaction);
      client.expect("250 2.0.0 Ok: queued");
      client.expect("250 2.1.0 ");
      client.expect("501 5.1.3 ");
      client.expect("250 2.1.5 ");
      client.expect("354 ");
      client.send(".\r\nQUIT\r\n");
      client.expect("250 2.0.0 Ok: queued");
      client.expect("221 2.0.0 ");
      client.expectClosed();
      assertThat(listener.uploads.stored).hasSize(2);
    }
  }

  @Test
  void a_sender_without_a_domain_is_of_this_host() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.greeted();
      client.ask("MAIL FROM: root", "250 2.1.0 ");
      client.ask("RCPT TO:< b@example.net. >", "250 2.1.5 ");
      assertThat(client.data("Subject: x\r\n\r\n.\r\n")).startsWith("250 ");
      MemoryUploads.Stored stored = listener.uploads.stored.getFirst();
      assertThat(stored.envelope().getSender()).isEqualTo("root@mx.example");
      assertThat(stored.recipients().getFirst().getAddress()).isEqualTo("b@example.net");
    }
  }

  @Test
  void postmaster_needs_no_domain() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.greeted();
      client.ask("MAIL FROM:a..b@example.com SIZE=1", "250 2.1.0 ");
      client.ask("RCPT TO:<Postmaster>", "250 2.1.5 ");
      assertThat(client.data("Subject: x\r\n\r\n.\r\n")).startsWith("250 ");
      MemoryUploads.Stored stored = listener.uploads.stored.getFirst();
      assertThat(stored.recipients().getFirst().getAddress()).isEqualTo("postmaster@mx.example");
      assertThat(stored.envelope().getSender()).isEqualTo("\"a..b\"@example.com");
    }
  }

  @Test
  void markup_in_the_name_of_a_client_is_not_stored() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.greeted();
      client.ask("HELO <img/src=x/onerror=alert(1)>", "250 ");
      client.ask("MAIL FROM:<a@example.com>", "250 ");
      client.ask("RCPT TO:<b@example.net>", "250 ");
      client.data("Subject: a\r\n\r\n.\r\n");
      assertThat(listener.uploads.stored.getFirst().envelope().getHelo())
          .isEqualTo("_img_src_x_onerror_alert_1__");
    }
  }
}
