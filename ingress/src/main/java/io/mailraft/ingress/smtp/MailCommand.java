package io.mailraft.ingress.smtp;

import com.google.common.base.CharMatcher;
import io.mailraft.config.address.MailAddress;
import io.mailraft.config.address.SmtpPath;
import io.mailraft.ingress.smtp.syntax.MailParameters;
import io.mailraft.ingress.smtp.syntax.Reply;
import io.mailraft.ingress.smtp.syntax.Verb;
import io.mailraft.ingress.submission.ClientInfo;
import io.mailraft.ingress.submission.SenderCheck;
import io.mailraft.ingress.submission.SubmissionContext;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.policy.hook.HookDecision;
import io.mailraft.policy.hook.HookException;
import io.mailraft.queue.model.QueueException;
import java.util.Optional;

/** MAIL: starts a transaction. */
final class MailCommand extends SmtpCommand {
  private static final String FROM = "FROM:";

  MailCommand() {
    super(Verb.MAIL);
  }

  @Override
  void run(SmtpSession session, String argument) {
    session.excusePipelinedAfterMail();

    if (!session.isClientAllowed()) {
      refuseCommand(session, argument, Reply.NOT_ALLOWED);
      return;
    }
    if (session.account().isEmpty() && session.listenerContext().requiresAccount()) {
      refuseCommand(
          session, argument, session.listenerContext().refuseWithoutAccount(session.client()));
      return;
    }
    if (!session.isAccountCurrent()) {
      refuse(session, named(session, argument, FROM), Reply.ACCOUNT_CHANGED);
      return;
    }
    if (session.transaction().isPresent()) {
      session.refuse(Reply.NESTED_MAIL);
      return;
    }
    int start = pathStart(argument, FROM);
    if (start < 0) {
      refuseCommand(session, argument, Reply.MAIL_SYNTAX);
      return;
    }
    Optional<SmtpPath> path = SmtpPath.parseOfClient(argument, start);
    if (path.isEmpty()) {
      refuseCommand(session, argument, Reply.BAD_SENDER);
      return;
    }
    MailParameters parameters = new MailParameters(path.get().needsUtf8());
    Reply read = parameters.read(argument.substring(path.get().end()));
    if (read != Reply.OK) {
      refuseCommand(session, argument, read);

    } else if (parameters.size() > session.listenerContext().context().limits().maxMessageBytes()) {
      refuse(session, named(session, argument, FROM), Reply.TOO_LARGE);
    } else {
      begin(session, sender(session, path.get()), parameters);
    }
  }

  /**
   * Returns the address of a path in its normal form. A sender whose domain cannot receive mail
   * stays as it is.
   */
  private static String sender(SmtpSession session, SmtpPath path) {
    // Scripts and appliances send names like "root". Postfix completes them, too.
    return path.hasDomain()
        ? MailAddress.of(path).map(MailAddress::text).orElse(path.address())
        : MailAddress.normalized(
            path.address() + '@' + session.listenerContext().config().hostname());
  }

  private static void begin(SmtpSession session, String sender, MailParameters parameters) {
    // After XCLIENT, no login has checked the address.
    if (session
        .account()
        .filter(known -> !known.limits().allowsClient(session.client()))
        .isPresent()) {
      refuse(
          session, sender, Reply.of(550, "5.7.1", "The account cannot be used from your address"));
      return;
    }
    try {
      ClientInfo client = session.clientInfo(parameters.smtpUtf8());
      SenderCheck.checkSender(client.rights(), sender);
      session.listenerContext().context().checkAccount(client);
    } catch (QueueException e) {
      refuse(session, sender, Reply.of(e));
      return;
    }
    HookDecision decision;
    try {
      decision = decision(session, sender, parameters);
    } catch (HookException e) {
      refuse(session, sender, Reply.of(e.code(), e.enhanced(), e.text()));
      return;
    }
    session.begin(new MailTransaction(sender, parameters, decision, session.heap()));
    session.reply(Reply.SENDER_OK);
  }

  private static HookDecision decision(
      SmtpSession session, String sender, MailParameters parameters) throws HookException {
    HookDecision decision = session.connectDecision();
    SubmissionContext context = session.listenerContext().context();
    try (HookChain hooks = context.hooks()) {
      if (!hooks.hasSenderHooks()) {
        return decision;
      }
      // Send the replies to earlier pipelined commands before the wait for hooks.
      session.channel().flush();
      ClientInfo client = session.clientInfo(parameters.smtpUtf8());
      return client.checkSender(hooks, context.listener(), sender, parameters.smtpUtf8(), decision);
    }
  }

  private static void refuse(SmtpSession session, String sender, Reply reply) {
    session.onMailRefused(sender, reply);
    session.reply(reply);
  }

  /** Refuses a command that counts as an error of the client. */
  private static void refuseCommand(SmtpSession session, String argument, Reply reply) {
    session.onMailRefused(named(session, argument, FROM), reply);
    session.refuse(reply);
  }

  /** Returns the address in the argument of a refused MAIL or RCPT, also if it is malformed. */
  static String named(SmtpSession session, String argument, String keyword) {
    int start = Math.max(0, pathStart(argument, keyword));
    return SmtpPath.parseOfClient(argument, start)
        .map(path -> sender(session, path))
        .orElseGet(() -> CharMatcher.anyOf("<> ").trimFrom(argument.substring(start)));
  }

  /**
   * Returns the position of the path after the keyword and optional spaces; -1 if the argument does
   * not start with the keyword.
   */
  static int pathStart(String argument, String keyword) {
    if (!argument.regionMatches(true, 0, keyword, 0, keyword.length())) {
      return -1;
    }
    int start = keyword.length();
    while (start < argument.length() && argument.charAt(start) == ' ') {
      start++;
    }
    return start;
  }
}
