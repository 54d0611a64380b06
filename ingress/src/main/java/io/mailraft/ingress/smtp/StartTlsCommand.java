package io.mailraft.ingress.smtp;

import io.mailraft.ingress.smtp.syntax.Reply;
import io.mailraft.ingress.smtp.syntax.Verb;
import io.mailraft.security.auth.TlsIdentity;
import java.util.Optional;

/**
 * STARTTLS: starts TLS and resets the session (RFC 3207). All earlier input is discarded: the
 * client's name, and commands that the client or an attacker has sent before the handshake.
 */
final class StartTlsCommand extends SmtpCommand {

  StartTlsCommand() {
    super(Verb.STARTTLS);
  }

  @Override
  void run(SmtpSession smtpSession, String argument) {
    Optional<TlsIdentity> identity = smtpSession.listenerContext().security().identity();
    if (identity.isEmpty()) {
      smtpSession.refuse(Reply.NOT_IMPLEMENTED);
    } else if (!argument.isEmpty()) {
      smtpSession.refuse(Reply.NO_ARGUMENT);
    } else if (smtpSession.channel().tls().isPresent()) {
      smtpSession.refuse(Reply.TLS_ALREADY);
    } else {
      smtpSession.reply(Reply.TLS_READY);
      smtpSession.channel().flush();
      smtpSession.startTls(identity.get());
    }
  }
}
