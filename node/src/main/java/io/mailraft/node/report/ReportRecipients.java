package io.mailraft.node.report;

import io.mailraft.config.AsciiCase;
import io.mailraft.config.ReportSettings;
import io.mailraft.node.smtp.RecipientDomains;
import io.mailraft.node.srs.SrsSenders;
import io.mailraft.router.EmailAddresses;
import java.util.Optional;
import java.util.Set;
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
  private static final Refusal FORGED = new Refusal(550, "5.1.1", "No such return path");
  private static final Refusal EXPIRED = new Refusal(550, "5.1.1", "The return path has expired");

  private final Supplier<Optional<ReportSettings>> settings;
  private final SignedReturnPaths returnPaths;
  private final SrsSenders forwarded;
  private final String postmaster;

  /**
   * @param postmaster address for mail to {@code <Postmaster>} without a domain
   */
  public ReportRecipients(
      Supplier<Optional<ReportSettings>> settings,
      SignedReturnPaths returnPaths,
      SrsSenders forwarded,
      String postmaster) {
    this.settings = settings;
    this.returnPaths = returnPaths;
    this.forwarded = forwarded;
    this.postmaster = postmaster;
  }

  @Override
  public Optional<String> domainOf(String recipient) {
    return EmailAddresses.domainOf(recipient);
  }

  @Override
  public Optional<Refusal> refusal(String recipient) {
    return switch (forwarded.reverse(recipient)) {
      case SrsSenders.Recipient.Original _ -> Optional.empty();
      case SrsSenders.Recipient.Refused refused ->
          Optional.of(new Refusal(refused.code(), refused.enhancedCode(), refused.text()));
      case SrsSenders.Recipient.Other _ -> otherRefusal(recipient);
    };
  }

  private Optional<Refusal> otherRefusal(String recipient) {
    Optional<ReportSettings> current = settings.get();
    if (current.isEmpty()) {
      return Optional.of(NO_REPORTS);
    }
    if (recipient.equals(postmaster)) {
      return Optional.empty();
    }
    String domain = domainOf(recipient).orElse("");
    String local = localPart(recipient);
    boolean reports = domain.equals(current.get().domain());
    if (!reports && !forwarded.isSrsDomain(domain)) {
      return Optional.of(NOT_HERE);
    }
    if (isPostmaster(local)) {
      return Optional.empty();
    }
    return switch (returnPaths.check(local)) {
      case VALID -> Optional.empty();
      case FORGED -> Optional.of(FORGED);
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
