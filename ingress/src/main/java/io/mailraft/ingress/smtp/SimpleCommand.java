package io.mailraft.ingress.smtp;

import io.mailraft.ingress.smtp.SmtpEvents.Refusal;
import io.mailraft.ingress.smtp.syntax.Reply;
import io.mailraft.ingress.smtp.syntax.Verb;
import java.util.List;

/** Commands with a short implementation: RSET, NOOP, HELP, VRFY, QUIT and unsupported ones. */
final class SimpleCommand extends SmtpCommand {

  /** Implementation of a command. */
  @FunctionalInterface
  private interface Action {
    void run(SmtpSession session, String argument);
  }

  private final Action action;

  private SimpleCommand(Verb verb, Action action) {
    super(verb);
    this.action = action;
  }

  @Override
  void run(SmtpSession session, String argument) {
    action.run(session, argument);
  }

  /** Returns all simple commands. */
  static List<SmtpCommand> all() {
    return List.of(
        new SimpleCommand(Verb.RSET, SimpleCommand::reset),
        new SimpleCommand(Verb.NOOP, (session, argument) -> session.reply(Reply.OK)),
        new SimpleCommand(Verb.HELP, (session, argument) -> session.reply(Reply.HELP)),
        new SimpleCommand(Verb.VRFY, SimpleCommand::verify),
        new SimpleCommand(Verb.QUIT, (session, argument) -> session.reply(Reply.BYE)),
        new SimpleCommand(
            Verb.NOT_IMPLEMENTED, (session, argument) -> session.refuse(Reply.NOT_IMPLEMENTED)),
        new SimpleCommand(Verb.UNKNOWN, (session, argument) -> session.refuse(Reply.UNKNOWN)),
        // A web page can make a browser post SMTP commands to a listener that trusts the browser's
        // address. The request line or a header field reveals this.
        new SimpleCommand(Verb.HTTP, (session, argument) -> session.reply(Reply.NOT_SMTP)),
        new SimpleCommand(
            Verb.PROXY,
            (session, argument) ->
                session.reply(
                    session
                        .listenerContext()
                        .refuse(session.client(), Refusal.PROXY_HEADER_UNEXPECTED))),
        new SimpleCommand(
            Verb.MALFORMED, (session, argument) -> session.refuse(session.line().answer())));
  }

  private static void reset(SmtpSession session, String argument) {
    if (!argument.isEmpty()) {
      session.refuse(Reply.NO_ARGUMENT);
      return;
    }
    session.reset();
    session.reply(Reply.OK);
  }

  private static void verify(SmtpSession session, String argument) {
    if (argument.isEmpty()) {
      session.refuse(Reply.BAD_PARAMETER);
    } else {
      session.reply(Reply.CANNOT_VERIFY);
    }
  }
}
