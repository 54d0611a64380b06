package io.mailraft.ingress.smtp;

import io.mailraft.config.address.MailAddress;
import io.mailraft.config.address.SmtpPath;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.ingress.smtp.syntax.RcptParameters;
import io.mailraft.ingress.smtp.syntax.Reply;
import io.mailraft.ingress.smtp.syntax.Verb;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.policy.hook.HookDecision;
import io.mailraft.policy.hook.HookException;
import io.mailraft.runtime.text.AsciiCase;
import java.util.Optional;

/** RCPT: adds a recipient to the transaction. */
final class RcptCommand extends SmtpCommand {
  private static final String TO = "TO:";

  /** Recipient without a domain that has a setting of its own (RFC 5321 4.5.1). */
  private static final String POSTMASTER = "postmaster";

  RcptCommand() {
    super(Verb.RCPT);
  }

  @Override
  void run(SmtpSession session, String argument) {
    Optional<MailTransaction> open = session.transaction();
    if (open.isEmpty()) {
      session.onRecipientRefused(MailCommand.named(session, argument, TO), Reply.MAIL_FIRST);
      session.refuseWithoutMail(Reply.MAIL_FIRST);
      return;
    }
    MailTransaction transaction = open.get();
    if (transaction.receiver().isPresent()) {
      session.refuse(Reply.BDAT_BEGUN);
      return;
    }
    int start = MailCommand.pathStart(argument, TO);
    if (start < 0) {
      session.refuse(Reply.RCPT_SYNTAX);
      return;
    }
    Reply reply = recipient(session, transaction, argument, start);
    if (reply != Reply.RECIPIENT_OK) {
      session.onRecipientRefused(MailCommand.named(session, argument, TO), reply);
    }
    session.reply(reply);
  }

  /**
   * Adds the recipient and returns the reply. Invalid addresses do not count as bad commands,
   * because a long recipient list can contain many.
   */
  private static Reply recipient(
      SmtpSession session, MailTransaction transaction, String argument, int start) {
    Optional<SmtpPath> parsed = SmtpPath.parseOfClient(argument, start);
    if (parsed.isEmpty() || parsed.get().address().isEmpty()) {
      return Reply.BAD_RECIPIENT;
    }
    RcptParameters parameters = new RcptParameters();
    Reply read = parameters.read(argument.substring(parsed.get().end()), transaction.smtpUtf8());
    if (read != Reply.OK) {
      return read;
    }
    Optional<SmtpPath> withDomain = withDomain(parsed.get(), session.listenerContext().config());
    if (withDomain.isEmpty()) {
      return Reply.BAD_RECIPIENT;
    }

    if (transaction.acceptedRecipients()
            >= session.listenerContext().config().limits().maxRecipients()
        || transaction.full()) {
      return Reply.TOO_MANY_RECIPIENTS;
    }
    Optional<MailAddress> valid = MailAddress.of(withDomain.get());
    if (valid.isEmpty()) {
      return Reply.BAD_DOMAIN;
    }
    MailAddress address = valid.get();
    Optional<RecipientDomains.Refusal> refusal =
        session.listenerContext().domains().refusal(address.text(), session.client());
    if (refusal.isPresent()) {
      RecipientDomains.Refusal sent =
          refusal.get().forged() && !session.countForgedAddress()
              ? RecipientDomains.Refusal.TOO_MANY_FORGED
              : refusal.get();
      return Reply.of(sent.code(), sent.enhanced(), sent.text());
    }
    HookDecision decision = HookDecision.NONE;
    try (HookChain hooks = session.listenerContext().context().hooks()) {
      if (hooks.hasRecipientHooks()) {
        session.channel().flush();
        decision =
            hooks.recipient(
                session
                    .clientInfo(transaction.smtpUtf8())
                    .forHooks(session.listenerContext().context().listener()),
                transaction.sender(),
                address.text());
      }
    } catch (HookException e) {
      return Reply.of(e.code(), e.enhanced(), e.text());
    }
    return switch (transaction.add(address, parameters, decision)) {
      case TAKEN -> Reply.RECIPIENT_OK;
      case NOT_NOW -> Reply.BUSY;
      case NEVER -> Reply.TOO_MANY_RECIPIENTS;
    };
  }

  /** Completes a name like "root", to which cron sends. Returns empty if it becomes too long. */
  private static Optional<SmtpPath> withDomain(SmtpPath path, SmtpConfig config) {
    if (path.hasDomain()) {
      return Optional.of(path);
    }
    return SmtpPath.parse(
        AsciiCase.equal(path.address(), POSTMASTER)
            ? config.postmaster()
            : path.address() + '@' + config.hostname(),
        0);
  }
}
