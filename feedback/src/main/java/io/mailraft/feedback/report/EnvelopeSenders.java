package io.mailraft.feedback.report;

import io.mailraft.config.document.CurrentSettings;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.ReturnPaths;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.policy.srs.SrsSenders;
import java.util.Optional;

/**
 * Envelope senders of all attempts: signed return paths for the zones that have them, and otherwise
 * the senders of forwarded mail and of notifications.
 */
public final class EnvelopeSenders implements ReturnPaths {
  private static final SmtpReply NO_KEY =
      SmtpReply.of(
          451, "4.3.0", "The key of rewriting.srs is missing on this node; see: mailraft secret");

  private final SignedReturnPaths signed;
  private final SrsSenders forwarded;

  private final CurrentSettings document;

  public EnvelopeSenders(SignedReturnPaths signed, SrsSenders forwarded, CurrentSettings document) {
    this.document = document;
    this.signed = signed;
    this.forwarded = forwarded;
  }

  @Override
  public Optional<String> of(Claim claim) {
    return signed.of(claim);
  }

  @Override
  public Optional<String> identifier(Claim claim) {
    return signed.identifier(claim);
  }

  @Override
  public Optional<String> replacement(Claim claim) {
    if (claim.message().sender().isEmpty()) {
      return document
          .get()
          .flatMap(settings -> settings.identity(claim.zone()).notificationSender());
    }
    return srsSender(claim) instanceof SrsSenders.Sender.Rewritten rewritten
        ? Optional.of(rewritten.address())
        : Optional.empty();
  }

  @Override
  public Optional<SmtpReply> problem(Claim claim) {
    return srsSender(claim) instanceof SrsSenders.Sender.Unavailable && signed.of(claim).isEmpty()
        ? Optional.of(NO_KEY)
        : Optional.empty();
  }

  private SrsSenders.Sender srsSender(Claim claim) {
    return forwarded.forward(claim.message().sender(), claim.zone());
  }
}
