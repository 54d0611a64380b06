package io.mailraft.node.policy;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.node.rig.SmtpSender;
import io.mailraft.node.rig.TestNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Sender of messages for tests of content checks. It remembers the last message. */
final class SampleMail {
  private final TestNode node;
  private String lastId = "";

  SampleMail(TestNode node) {
    this.node = node;
  }

  /**
   * Sends a message to two recipients through the first listener.
   *
   * @param headers additional header fields
   * @return reply to the final dot
   */
  String send(String... headers) throws IOException {
    return send(node.smtp(), "Text\r\n", headers);
  }

  /** Sends a message to two recipients. */
  String send(SmtpSender listener, String body, String... headers) throws IOException {
    return send(listener, "ann@example.com", body, List.of(headers));
  }

  /**
   * Sends a message to two recipients.
   *
   * @param sender reverse path without brackets
   */
  String send(SmtpSender listener, String sender, String body, List<String> headers)
      throws IOException {
    try (SmtpClientSession session = listener.connect()) {
      session.command("EHLO client.example");
      session.command("MAIL FROM:<" + sender + "> SMTPUTF8");
      session.command("RCPT TO:<bob@example.net>");
      session.command("RCPT TO:<eve@example.net>");
      session.command("DATA");
      session.content(
          ("From: ann@example.com\r\nSubject: Hello\r\n"
                  + String.join("", headers.stream().map(h -> h + "\r\n").toList())
                  + "\r\n"
                  + body)
              .getBytes(UTF_8));
      SmtpClientSession.Reply reply = session.command(".");
      lastId = idOf(reply.text());
      return reply.code() + " " + reply.text();
    }
  }

  /**
   * Sends a message through a listener to the recipients that the node accepts.
   *
   * @return replies to the RCPT commands
   */
  List<String> sendTo(SmtpSender listener, String... recipients) throws IOException {
    try (SmtpClientSession session = listener.connect()) {
      session.command("EHLO client.example");
      session.command("MAIL FROM:<ann@example.com>");
      List<String> replies = new ArrayList<>();
      for (String recipient : recipients) {
        SmtpClientSession.Reply reply = session.command("RCPT TO:<" + recipient + ">");
        replies.add(reply.code() + " " + reply.text());
      }
      if (session.command("DATA").code() == 354) {
        session.content("From: ann@example.com\r\n\r\nText\r\n".getBytes(UTF_8));
        lastId = idOf(session.command(".").text());
      }
      return replies;
    }
  }

  private static String idOf(String reply) {
    return reply.substring(reply.lastIndexOf(' ') + 1);
  }

  /** Waits for the last message that was sent. */
  Received received() throws Exception {
    return node.inbox().awaitWith(lastId);
  }

  /** Returns the content of the last message that was sent, without its Received field. */
  String content() throws Exception {
    String content = new String(received().content(), UTF_8);
    return content.replaceFirst("^Received:.*\r\n([ \t].*\r\n)*", "");
  }

  /**
   * Returns the timeline of a message as JSON.
   *
   * @param reply reply to the final dot
   */
  String events(String reply) {
    if (!reply.startsWith("250 ")) {
      throw new AssertionError("message refused: " + reply);
    }
    return node.timeline(idOf(reply));
  }
}
