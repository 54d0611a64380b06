package io.mailraft.ingress.smtp;

import io.mailraft.ingress.smtp.syntax.Reply;
import io.mailraft.ingress.smtp.syntax.Verb;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.subethamail.smtp.internal.server.Command;
import org.subethamail.smtp.internal.server.HelpMessage;
import org.subethamail.smtp.server.Session;

/** Base class of SMTP commands. SubEthaSMTP calls them. */
abstract class SmtpCommand implements Command {
  private static final Logger LOG = LoggerFactory.getLogger(SmtpCommand.class);

  private final Verb verb;

  SmtpCommand(Verb verb) {
    this.verb = verb;
  }

  /** Executes the current command and replies. */
  abstract void run(SmtpSession smtpSession, String argument);

  /**
   * Called by SubEthaSMTP with a line that contains only the verb; see {@link ClientSocket}. After
   * an internal error, the transaction ends, and the reply does not contain the error.
   */
  @Override
  public final void execute(String engineLine, Session session) {
    SmtpSession smtpSession = ((ClientSocket) session.getSocket()).smtpSession();
    try {
      if (smtpSession.isRestoring()) {
        smtpSession.reply(Reply.RESTORING);
      } else if (!verb.countsAsProgress() && smtpSession.isWithoutMailTooLong()) {
        smtpSession.reply(Reply.NO_MAIL);
      } else {
        run(smtpSession, smtpSession.line().argument());
      }
    } catch (RuntimeException e) {
      LOG.error("SMTP command failed with an internal error verb={}", verb, e);
      smtpSession.endTransaction();
      smtpSession.reply(Reply.INTERNAL_ERROR);
    }
  }

  @Override
  public final HelpMessage getHelp() {
    return new HelpMessage(getName(), "");
  }

  @Override
  public final String getName() {
    return verb.name();
  }
}
