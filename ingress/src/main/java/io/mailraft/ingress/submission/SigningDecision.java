package io.mailraft.ingress.submission;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Signing;
import io.mailraft.api.log.SigningRight;
import io.mailraft.config.address.MailDomain;
import io.mailraft.config.value.DomainName;
import io.mailraft.mail.address.FromDomain;
import io.mailraft.mail.dkim.SigningPermission;
import io.mailraft.mail.dkim.SigningPermission.Right;
import io.mailraft.mail.header.ParsedHeaders;
import io.mailraft.policy.hook.RecipientAddress;
import io.mailraft.policy.srs.SrsSenders;
import io.mailraft.queue.model.QueueException;
import io.mailraft.security.account.DomainOwners.Ownership;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decision for which domains a message may be signed (I12). The decision is made once, when the
 * message is accepted, and is stored in its envelope.
 */
public final class SigningDecision {
  /** Most domains in the From field of a message that is signed. */
  private static final int DOMAINS_MAX = 10;

  private static final String PREFIX = "SIGN_";

  private SigningDecision() {}

  /**
   * Returns the decision against all signatures.
   *
   * @param reason text for the timeline
   */
  public static Signing never(String reason) {
    return Signing.newBuilder().setRight(SigningRight.SIGN_NEVER).setReason(reason).build();
  }

  /**
   * Decides about a message as rules and hooks have left it. A client must not get the signature of
   * a domain by an address that is rewritten to this domain.
   *
   * @param returning whether the message returns to the sender of forwarded mail
   * @throws QueueException if the node has not read the accounts yet
   */
  static Signing of(SenderRights rights, String sender, ParsedHeaders headers, boolean returning)
      throws QueueException {
    String domain =
        headers
            .fromDomain()
            .or(() -> MailDomain.ofAddress(sender))
            .filter(found -> !found.startsWith("["))
            .orElse("");
    Set<String> domains = SenderCheck.fromDomains(headers);
    if (!domain.isEmpty()) {
      domains.add(domain);
    }
    if (domains.size() > DOMAINS_MAX) {
      return never("the From field has more than " + DOMAINS_MAX + " domains");
    }
    Right right = rights.right(domain);
    for (String each : domains) {
      Right other = rights.right(each);
      right = right == Right.NONE || other.namesDomain() ? right : other;
    }
    if (!right.namesDomain()) {
      if (returning) {
        return never("mail to the sender of forwarded mail (SRS) is not signed");
      }
      if (SenderCheck.listDomain(rights, sender).isPresent()) {
        String own = MailDomain.ofAddress(sender).orElseThrow();
        return decision(rights, rights.right(own), own).setForeignFrom(true).build();
      }
      // Some receivers align signatures with these domains.
      for (String field : headers.values("from")) {
        domains.addAll(FromDomain.all(DomainName.folded(field)));
      }
    }
    return decision(rights, right, domain)
        .setAmbiguous(domains.size() > 1 || domains.contains(""))
        .build();
  }

  private static Signing.Builder decision(SenderRights rights, Right right, String domain)
      throws QueueException {
    Optional<Ownership> found = rights.ownership(domain).filter(_ -> right != Right.NONE);
    return Signing.newBuilder()
        .setRight(SigningRight.valueOf(PREFIX + right.name()))
        .setDomain(domain)
        .setDomainId(found.map(Ownership::id).orElse(""))
        .setReturnPathDomain(found.flatMap(Ownership::returnPathDomain).orElse(""));
  }

  /**
   * Returns whether an SRS address among the recipients was replaced. Such mail comes from outside,
   * also if a trusted host relays it.
   *
   * @param given recipients of the client
   * @param rewritten recipients after rules and hooks
   */
  static boolean isReturning(List<RecipientAddress> given, List<RecipientAddress> rewritten) {
    List<String> srs =
        given.stream().map(RecipientAddress::address).filter(SrsSenders::hasSrsForm).toList();
    return !srs.isEmpty()
        && !rewritten.stream()
            .map(RecipientAddress::address)
            .collect(Collectors.toSet())
            .containsAll(srs);
  }

  /** Returns the stored decision in the form that delivery uses. */
  public static SigningPermission stored(Envelope envelope) {
    if (!envelope.hasSigning() || envelope.getSigning().getRight() == SigningRight.UNRECOGNIZED) {
      return SigningPermission.NONE;
    }
    Signing signing = envelope.getSigning();
    return new SigningPermission(
        Right.valueOf(signing.getRight().name().substring(PREFIX.length())),
        signing.getDomain(),
        signing.getDomainId(),
        signing.getAmbiguous(),
        signing.getForwarded(),
        signing.getForeignFrom(),
        signing.getReturnPathDomain(),
        signing.getReason());
  }
}
