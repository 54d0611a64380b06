package io.mailraft.delivery.smtp;

import io.mailraft.delivery.Claim;
import io.mailraft.mail.smtp.SmtpReply;
import java.util.Optional;

/** Validation of envelope addresses before they are used in SMTP commands. */
public final class EnvelopeValidator {
  private EnvelopeValidator() {}

  /**
   * Returns why the addresses of a claim cannot be sent; empty if they can. Control characters are
   * refused because they could inject SMTP commands.
   */
  public static Optional<SmtpReply> rejection(Claim claim) {
    if (claim.recipient().isEmpty() || hasControls(claim.recipient())) {
      return Optional.of(SmtpReply.of(553, "5.1.3", "The recipient's address is malformed"));
    }
    if (hasControls(claim.message().sender())) {
      return Optional.of(SmtpReply.of(553, "5.1.7", "The sender's address is malformed"));
    }
    if (!claim.message().smtpUtf8()
        && (hasOthers(claim.recipient()) || hasOthers(claim.message().sender()))) {
      return Optional.of(
          SmtpReply.of(
              553, "5.6.7", "An address needs SMTPUTF8, which the client did not declare"));
    }
    return Optional.empty();
  }

  private static boolean hasControls(String path) {
    return path.chars().anyMatch(c -> c < ' ' || c == 0x7f);
  }

  private static boolean hasOthers(String path) {
    return path.chars().anyMatch(c -> c > 0x7f);
  }
}
