package io.mailraft.ingress.smtp;

import io.mailraft.ingress.smtp.socket.SmtpChannel;
import io.mailraft.ingress.smtp.syntax.Reply;
import io.mailraft.ingress.smtp.syntax.Verb;
import java.nio.charset.StandardCharsets;

/** EHLO and HELO: store the client's name. EHLO also returns the list of extensions. */
final class HelloCommand extends SmtpCommand {
  private static final int NAME_LENGTH_MAX = 255;

  private static final byte[] AUTH_OFFER =
      ("250-" + AuthCommand.OFFER + "\r\n").getBytes(StandardCharsets.US_ASCII);

  private final boolean extended;
  private final byte[] replyWithoutTls;
  private final byte[] replyWithTls;
  private final byte[] lines;

  /**
   * @param lines last lines of the reply
   */
  private HelloCommand(
      Verb verb, boolean extended, String replyWithoutTls, String replyWithTls, String lines) {
    super(verb);
    this.extended = extended;
    this.replyWithoutTls = replyWithoutTls.getBytes(StandardCharsets.US_ASCII);
    this.replyWithTls = replyWithTls.getBytes(StandardCharsets.US_ASCII);
    this.lines = lines.getBytes(StandardCharsets.US_ASCII);
  }

  static HelloCommand helo(String hostname) {
    return new HelloCommand(Verb.HELO, false, "", "", "250 " + hostname + "\r\n");
  }

  static HelloCommand ehlo(ListenerContext context) {
    return new HelloCommand(
        Verb.EHLO,
        true,
        ehloReply(context, false),
        ehloReply(context, true),
        "250-8BITMIME\r\n250-SMTPUTF8\r\n250-ENHANCEDSTATUSCODES\r\n250-DSN\r\n250 CHUNKING\r\n");
  }

  private static String ehloReply(ListenerContext context, boolean tls) {
    return "250-"
        + context.config().hostname()
        + "\r\n250-PIPELINING\r\n250-SIZE "
        + context.context().limits().maxMessageBytes()
        + (!tls && context.security().identity().isPresent() ? "\r\n250-STARTTLS" : "")
        + "\r\n";
  }

  @Override
  void run(SmtpSession session, String argument) {
    if (argument.isEmpty()) {
      session.refuse(Reply.HELLO_SYNTAX);
      return;
    }
    session.greet(safeName(argument), extended);
    SmtpChannel channel = session.channel();
    channel.write(channel.tls().isPresent() ? replyWithTls : replyWithoutTls);
    if (extended && session.mayAuthenticate() && session.listenerContext().offersAuth()) {
      channel.write(AUTH_OFFER);
    }
    if (extended && session.mayNameClient()) {
      channel.write(XclientCommand.OFFER);
    }
    channel.write(lines);
  }

  /**
   * Returns a name that is safe in a Received field. Clients greet with any text, like "My Printer
   * (2)", so other characters than those of host names and address literals become underscores.
   */
  static String safeName(String text) {
    char[] name = text.substring(0, Math.min(text.length(), NAME_LENGTH_MAX)).toCharArray();
    for (int i = 0; i < name.length; i++) {
      char c = name[i];
      boolean allowed = c < 0x80 ? Character.isLetterOrDigit(c) : Character.isLetter(c);
      name[i] = allowed || "-.:[]".indexOf(c) >= 0 ? c : '_';
    }
    return new String(name);
  }

  /** Returns whether a text is a name that {@link #safeName} does not change. */
  static boolean isName(String text) {
    return !text.isEmpty() && safeName(text).equals(text);
  }
}
