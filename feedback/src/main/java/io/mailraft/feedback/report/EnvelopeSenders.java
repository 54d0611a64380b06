package io.mailraft.feedback.report;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.ReturnPaths;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.policy.srs.SrsSenders;
import java.util.Optional;

/**
 * Envelope senders of all attempts: signed return paths for the zones that have them, and otherwise
 * the senders of forwarded mail.
 */
public final class EnvelopeSenders implements ReturnPaths {
  private static final SmtpReply NO_KEY =
      SmtpReply.of(
          451, "4.3.0", "The key of rewriting.srs is missing on this node; see: mailraft secret");

  private final SignedReturnPaths signed;
  private final SrsSenders forwarded;

  public EnvelopeSenders(SignedReturnPaths signed, SrsSenders forwarded) {
    this.signed = signed;
    this.forwarded = forwarded;
  }

  @Override
  public Optional<String> of(Claim claim) {
    return signed.of(claim);
  }

  @Override
  public Optional<String> forwarded(Claim claim) {
    return sender(claim) instanceof SrsSenders.Sender.Rewritten rewritten
        ? Optional.of(rewritten.address())
        : Optional.empty();
  }

  @Override
  public Optional<SmtpReply> problem(Claim claim) {
    return sender(claim) instanceof SrsSenders.Sender.Unavailable && signed.of(claim).isEmpty()
        ? Optional.of(NO_KEY)
        : Optional.empty();
  }

  private SrsSenders.Sender sender(Claim claim) {
    return forwarded.forward(claim.message().sender(), claim.zone());
  }
}
