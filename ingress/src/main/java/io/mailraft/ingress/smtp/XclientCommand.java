package io.mailraft.ingress.smtp;

import io.mailraft.ingress.smtp.syntax.Reply;
import io.mailraft.ingress.smtp.syntax.Verb;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * XCLIENT: a proxy names the client for which it speaks. The session then starts again with the
 * banner. Postfix defines the command in its XCLIENT_README.
 */
final class XclientCommand extends SmtpCommand {
  /** Line of the EHLO reply. */
  static final byte[] OFFER =
      "250-XCLIENT NAME ADDR PORT PROTO HELO LOGIN DESTADDR DESTPORT\r\n"
          .getBytes(StandardCharsets.US_ASCII);

  XclientCommand() {
    super(Verb.XCLIENT);
  }

  @Override
  void run(SmtpSession session, String argument) {
    if (!session.mayNameClient()) {
      session.refuse(Reply.XCLIENT_DENIED);
      return;
    }
    if (session.transaction().isPresent()) {
      session.refuse(Reply.XCLIENT_IN_TRANSACTION);
      return;
    }
    Optional<XclientAttributes> attributes = XclientAttributes.parse(argument);
    if (attributes.isEmpty()) {
      session.refuse(Reply.XCLIENT_SYNTAX);
    } else {
      session.restart(attributes.get());
    }
  }
}
