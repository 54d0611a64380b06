package io.mailraft.ingress.smtp;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.ingress.submission.IncomingMessage;
import io.mailraft.router.Router;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Zones of messages by SMTP, and the removal of X-Sending-Zone. */
class RoutingTest {
  private static final String ZONES =
      """
      zones:
        offers: { routingHeaders: { x-user-id: "123" } }
        news: { senderDomains: [example.com] }
        gmail: { recipientDomains: [gmail.example, "*.gmail.example"] }
        near: { originAddresses: [127.0.0.0/8] }
      """;

  private static Listener listener(Consumer<Settings> change) throws Exception {
    Router router = new Router(ClusterDocumentYaml.parse(ZONES, "zones").zones());
    return new Listener(change, router::route);
  }

  /** Sends a message to the recipients and returns their zones. */
  private static List<String> zones(
      Listener listener, String sender, String headers, String... recipients) throws IOException {
    RawClient client = listener.greeted();
    client.ask("MAIL FROM:<" + sender + ">", "250 ");
    for (String recipient : recipients) {
      client.ask("RCPT TO:<" + recipient + ">", "250 ");
    }
    assertThat(client.data(headers + "Subject: x\r\n\r\n.\r\n")).startsWith("250 2.0.0 ");
    MemoryUploads.Stored stored = listener.uploads.stored.getLast();
    assertThat(stored.text()).containsIgnoringCase("subject").doesNotContainIgnoringCase("sending");
    return stored.recipients().stream().map(recipient -> recipient.getZone()).toList();
  }

  @Test
  void one_message_goes_through_several_zones() throws Exception {
    try (Listener listener = listener(settings -> {})) {
      assertThat(
              zones(
                  listener,
                  "a@other.example",
                  "From: \"News\" <a@other.example>\r\n",
                  "a@gmail.example",
                  "b@EU.GMAIL.example",
                  "c@third.example",
                  "d@gmail.example"))
          .containsExactly("gmail", "gmail", "near", "gmail");
    }
  }

  @Test
  void a_listener_that_trusts_honours_the_header_before_all_else() throws Exception {
    try (Listener listener = listener(settings -> settings.trustRouting = true)) {
      assertThat(
              zones(
                  listener,
                  "a@example.com",
                  "X-User-Id: 123\r\nX-Sending-Zone: GMAIL\r\n",
                  "a@other.example",
                  "b@third.example"))
          .containsExactly("gmail", "gmail");
    }
  }

  @Test
  void a_listener_that_does_not_trust_removes_the_header_and_asks_the_other_rules()
      throws Exception {
    try (Listener listener = listener(settings -> settings.trustRouting = false)) {
      String header = "X-Sending-Zone: gmail\r\nx-sending-zone:\r\n news\r\n";
      assertThat(zones(listener, "a@other.example", header, "a@third.example"))
          .containsExactly("near");
      assertThat(zones(listener, "a@example.com", header + "X-User-Id: 123\r\n", "a@gmail.example"))
          .containsExactly("offers");
      assertThat(
              zones(
                  listener,
                  "a@example.com",
                  header + "From: a@third.example\r\n",
                  "a@gmail.example",
                  "b@third.example"))
          .containsExactly("gmail", "near");
      assertThat(zones(listener, "", header + "From: a@example.com\r\n", "a@gmail.example"))
          .containsExactly("news");
    }
  }

  @Test
  void skipped_zones_are_logged_with_the_id_of_the_message() throws Exception {
    Logger logger = (Logger) LoggerFactory.getLogger(IncomingMessage.class);
    logger.setLevel(Level.INFO);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    try {
      namesSkippedZones(log);
    } finally {
      logger.detachAppender(log);
      logger.setLevel(null);
    }
  }

  private static void namesSkippedZones(ListAppender<ILoggingEvent> log) throws Exception {
    try (Listener listener = listener(settings -> {})) {
      assertThat(
              zones(
                  listener,
                  "a@other.example",
                  "X-Sending-Zone: no\u0001where\r\n",
                  "a@slow.example",
                  "b@slow.example",
                  "c@gmail.example"))
          .containsExactly("near", "near", "gmail");
      String id = listener.uploads.stored.getFirst().id().toString();
      assertThat(log.list)
          .extracting(ILoggingEvent::getFormattedMessage)
          .containsExactly(
              "zone skipped id=" + id + " rule=X-Sending-Zone zone='no?where' reason='unknown'");
    }
    log.list.clear();
    try (Listener listener = listener(settings -> settings.trustRouting = false)) {
      zones(listener, "", "X-Sending-Zone: gmail\r\n", "a@b.example");
      assertThat(log.list.getFirst().getFormattedMessage())
          .endsWith(" rule=X-Sending-Zone zone='gmail' reason='not trusted'");
    }
  }
}
