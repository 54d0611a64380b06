package io.mailraft.node.rig;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.SmtpClientSession.Reply;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.List;

/** Client of an SMTP listener of a {@link TestNode}. Immutable. */
public final class SmtpSender {
  private final int port;
  private final String login;

  SmtpSender(int port, String login) {
    this.port = port;
    this.login = login;
  }

  /** Returns a client that logs in with {@link TestNode#PASSWORD}, unless the name is empty. */
  public SmtpSender as(String account) {
    return new SmtpSender(port, account);
  }

  public int port() {
    return port;
  }

  /** Opens a session. The login must succeed. */
  public SmtpClientSession connect() throws IOException {
    SmtpClientSession session = SmtpClientSession.open(SmtpSink.loopback(port), TestNode.TIMEOUT);
    if (!login.isEmpty()) {
      byte[] plain = ("\0" + login + "\0" + TestNode.PASSWORD).getBytes(UTF_8);
      Reply reply = session.command("AUTH PLAIN " + Base64.getEncoder().encodeToString(plain));
      assertThat(reply.code()).as("login of %s: %s", login, reply).isEqualTo(235);
    }
    return session;
  }

  /** Sends a short message in a session of its own, and returns the last reply. */
  public Reply send(String sender, String recipient, String... fields) throws IOException {
    try (SmtpClientSession session = connect()) {
      return send(session, "<" + sender + ">", recipient, String.join("\r\n", fields));
    }
  }

  /**
   * Sends a short message, and returns the last reply.
   *
   * @param path reverse path in brackets, with parameters
   */
  public static Reply send(SmtpClientSession session, String path, String recipient, String header)
      throws IOException {
    return transact(session, path, recipient, (header + "\r\n\r\nbody\r\n").getBytes(UTF_8));
  }

  /** Returns whether the listener accepts a message with a subject. */
  public boolean accepts(String subject) {
    try {
      return send("ann@example.com", "ada@example.net", "Subject: " + subject).code() == 250;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Sends a message that the node must accept, and returns its id.
   *
   * @param content one character for each byte, not dot-stuffed
   */
  public String submit(String sender, String parameters, String recipient, String content)
      throws IOException {
    try (SmtpClientSession session = connect()) {
      String path = "<" + sender + "> " + parameters;
      return id(transact(session, path, recipient, content.getBytes(ISO_8859_1)));
    }
  }

  private static Reply transact(
      SmtpClientSession session, String path, String recipient, byte[] content) throws IOException {
    for (String command : List.of("MAIL FROM:" + path, "RCPT TO:<" + recipient + ">", "DATA")) {
      Reply reply = session.command(command);
      if (!reply.positive()) {
        return reply;
      }
    }
    session.content(content);
    return session.command(".");
  }

  /** Returns the id in the reply to an accepted message. */
  public static String id(Reply reply) {
    assertThat(reply.code()).as("%s", reply).isEqualTo(250);
    return reply.text().substring(reply.text().lastIndexOf(' ') + 1).strip();
  }
}
