package io.mailraft.ingress.submission;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Signing;
import io.mailraft.api.log.SigningScope;
import io.mailraft.config.value.DomainName;
import io.mailraft.mail.address.FromDomain;
import io.mailraft.mail.dkim.SigningPermission;
import io.mailraft.mail.dkim.SigningPermission.Scope;
import io.mailraft.mail.header.ParsedHeaders;
import io.mailraft.policy.hook.RecipientAddress;
import io.mailraft.policy.srs.SrsSenders;
import io.mailraft.queue.model.QueueException;
import io.mailraft.router.EmailAddresses;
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

  private SigningDecision() {}

  /**
   * Returns the decision against all signatures.
   *
   * @param reason text for the timeline
   */
  public static Signing never(String reason) {
    return Signing.newBuilder().setScope(SigningScope.SIGN_NEVER).setReason(reason).build();
  }

  /**
   * Decides about a message as rules and hooks have left it. A client must not get the signature of
   * a domain by an address that is rewritten to this domain.
   *
   * @param returning whether the message returns to the sender of forwarded mail
   * @param forwarded whether the message is forwarded mail for one of its recipients
   * @throws QueueException if the node has not read the accounts yet
   */
  static Signing of(
      SenderRights rights,
      String sender,
      ParsedHeaders headers,
      boolean returning,
      boolean forwarded)
      throws QueueException {
    String domain =
        headers
            .fromDomain()
            .or(() -> EmailAddresses.domainOf(sender))
            .filter(found -> !found.startsWith("["))
            .orElse("");
    Set<String> domains = SenderCheck.fromDomains(headers);
    if (!domain.isEmpty()) {
      domains.add(domain);
    }
    boolean named = !domain.isEmpty() && domains.stream().allMatch(rights.limits()::namesDomain);
    if (returning && !named) {
      return never("mail to the sender of forwarded mail (SRS) is not signed");
    }
    if (!named) {
      // Some receivers align signatures with these domains.
      for (String field : headers.values("from")) {
        domains.addAll(FromDomain.all(DomainName.folded(field)));
      }
    }
    boolean ambiguous = domains.size() > 1 || domains.contains("");
    Signing.Builder signing = Signing.newBuilder().setDomain(domain).setAmbiguous(ambiguous);
    if (domains.size() > DOMAINS_MAX) {
      return never("the From field has more than " + DOMAINS_MAX + " domains");
    }
    for (String each : domains) {
      if (rights.problem(each).isPresent()) {
        String reason = "the client cannot use the sender domain that a rule or hook has set";
        return ambiguous
            ? never(reason)
            : signing
                .setScope(forwarded ? SigningScope.SIGN_FORWARDED : SigningScope.SIGN_OTHER_DOMAINS)
                .setReason(reason)
                .build();
      }
      Optional<String> parent = rights.reservedParent(each);
      if (each.equals(domain)) {
        parent.ifPresent(signing::setReservedParent);
      }
      if (parent.isPresent() && ambiguous && !named) {
        return never(parent.get() + " is reserved for other accounts");
      }
    }
    SigningScope unnamed =
        forwarded ? SigningScope.SIGN_FORWARDED : SigningScope.SIGN_UNLESS_FORWARDED;
    return signing.setScope(named ? SigningScope.SIGN_ALWAYS : unnamed).build();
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
    if (!envelope.hasSigning()) {
      return SigningPermission.NONE;
    }
    Signing signing = envelope.getSigning();
    return new SigningPermission(
        switch (signing.getScope()) {
          case SIGN_NEVER, UNRECOGNIZED -> Scope.NEVER;
          case SIGN_FORWARDED -> Scope.FORWARDED;
          case SIGN_OTHER_DOMAINS -> Scope.OTHER_DOMAINS;
          case SIGN_UNLESS_FORWARDED -> Scope.UNLESS_FORWARDED;
          case SIGN_ALWAYS -> Scope.ALWAYS;
        },
        signing.getDomain(),
        signing.getReservedParent(),
        signing.getAmbiguous(),
        signing.getReason());
  }
}
