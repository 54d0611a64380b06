package io.mailraft.feedback.report;

import io.mailraft.config.address.MailDomain;
import io.mailraft.config.feedback.ReportSettings;
import io.mailraft.ingress.smtp.RecipientDomains;
import io.mailraft.policy.srs.ForgeryLimiter;
import io.mailraft.policy.srs.SrsSenders;
import io.mailraft.runtime.text.AsciiCase;
import java.net.InetAddress;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Check of the recipients of reports. Only valid return paths, senders of forwarded mail and the
 * addresses of the postmaster are accepted, so nobody can send other mail through this listener.
 */
public final class ReportRecipients implements RecipientDomains {
  /** Local part of the address for complaints. */
  static final String ABUSE = "abuse";

  /** Addresses that each domain with mail should have (RFC 2142), for people and complaints. */
  private static final Set<String> POSTMASTER = Set.of("postmaster", ReportRecipients.ABUSE);

  private static final Refusal NO_REPORTS =
      new Refusal(451, "4.3.5", "The cluster document has no section reports");
  private static final Refusal NO_KEY =
      new Refusal(451, "4.3.0", "Return paths cannot be checked now, try again later");
  private static final Refusal NOT_HERE = new Refusal(550, "5.7.1", "Relaying denied");
  private static final Refusal FORGED = new Refusal(550, "5.1.1", "No such return path", true);
  private static final Refusal EXPIRED = new Refusal(550, "5.1.1", "The return path has expired");

  private final Supplier<Optional<ReportSettings>> settings;
  private final SignedReturnPaths returnPaths;
  private final SrsSenders forwarded;
  private final Predicate<String> isReturnPathDomain;
  private final String postmaster;

  /**
   * @param postmaster address for mail to {@code <Postmaster>} without a domain
   */
  public ReportRecipients(
      Supplier<Optional<ReportSettings>> settings,
      SignedReturnPaths returnPaths,
      SrsSenders forwarded,
      Predicate<String> isReturnPathDomain,
      String postmaster) {
    this.isReturnPathDomain = isReturnPathDomain;
    this.settings = settings;
    this.returnPaths = returnPaths;
    this.forwarded = forwarded;
    this.postmaster = postmaster;
  }

  @Override
  public Optional<Refusal> refusal(String recipient, InetAddress client) {
    ForgeryLimiter forgeries = forwarded.forgeries();
    // The reply must not show whether the address is valid.
    if (forgeries.isBlocked(client) && !isPostmaster(localPart(recipient))) {
      return Optional.of(Refusal.TOO_MANY_FORGED);
    }
    Optional<Refusal> refusal =
        switch (forwarded.check(recipient, client)) {
          case SrsSenders.Recipient.Original _ -> Optional.empty();
          case SrsSenders.Recipient.Refused refused ->
              Optional.of(
                  new Refusal(
                      refused.code(), refused.enhancedCode(), refused.text(), refused.forged()));
          case SrsSenders.Recipient.Other _ -> otherRefusal(recipient, client);
        };
    return refusal.map(
        found -> found.forged() && forgeries.isExhausted() ? Refusal.TOO_MANY_FORGED : found);
  }

  private Optional<Refusal> otherRefusal(String recipient, InetAddress client) {
    Optional<ReportSettings> current = settings.get();
    if (current.isEmpty()) {
      return Optional.of(NO_REPORTS);
    }
    if (recipient.equals(postmaster)) {
      return Optional.empty();
    }
    String domain = MailDomain.ofAddress(recipient).orElse("");
    String local = localPart(recipient);
    boolean reports = domain.equals(current.get().domain()) || isReturnPathDomain.test(domain);
    // The signature decides for the domains of accounts, so reports also arrive after such a domain
    // was changed.
    if (!reports
        && !forwarded.isSrsDomain(domain)
        && !ReturnPath.PATTERN.matcher(local).matches()) {
      return Optional.of(NOT_HERE);
    }
    if (isPostmaster(local)) {
      return Optional.empty();
    }
    return switch (returnPaths.check(local)) {
      case VALID -> Optional.empty();
      case FORGED -> {
        forwarded.forgeries().count(client);
        yield Optional.of(FORGED);
      }
      case EXPIRED -> Optional.of(EXPIRED);
      case UNKNOWN -> Optional.of(NO_KEY);
    };
  }

  static String localPart(String address) {
    return AsciiCase.lower(address.substring(0, address.lastIndexOf('@')));
  }

  static boolean isPostmaster(String localPart) {
    return POSTMASTER.contains(localPart);
  }
}
