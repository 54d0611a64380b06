package io.mailraft.ingress.submission;

import io.mailraft.config.node.AccessRight;
import io.mailraft.config.node.ListenerAuth;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.AccountLimits;
import io.mailraft.security.account.Reservations;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Rights of a client that submits mail.
 *
 * @param maySend whether the client can submit mail at all
 * @param reserved returns the domains and zones that accounts have now; empty before the node has
 *     read them
 */
public record SenderRights(
    boolean maySend, AccountLimits limits, Supplier<Optional<Reservations>> reserved) {
  /** No right to send. */
  public static final SenderRights NONE =
      new SenderRights(false, AccountLimits.NONE, Optional::empty);

  /** Rights of the node itself, and of operators on the admin port. */
  public static final SenderRights UNLIMITED =
      new SenderRights(true, AccountLimits.ANY_DOMAIN, () -> Optional.of(Reservations.NONE));

  /** Returns the rights of an account. */
  public static SenderRights of(Account account, Supplier<Optional<Reservations>> reserved) {
    return new SenderRights(account.has(AccessRight.SEND), account.limits(), reserved);
  }

  /** Returns the rights of a client that a listener admits without an account. */
  public static SenderRights withoutAccount(
      boolean maySend, ListenerAuth listener, Supplier<Optional<Reservations>> reserved) {
    return new SenderRights(
        maySend && !listener.required(),
        listener.anyDomain() ? AccountLimits.ANY_DOMAIN : AccountLimits.NONE,
        reserved);
  }

  /**
   * Returns why the client cannot send mail from a domain; empty if it can.
   *
   * @param domain empty for an invalid domain, which receivers could read as a reserved one
   * @throws QueueException if the node has not read the accounts yet
   */
  public Optional<String> problem(String domain) throws QueueException {
    if (limits.anyDomain() || limits.namesDomain(domain)) {
      return Optional.empty();
    }
    String name = domain.isEmpty() ? "an invalid domain" : domain;
    if (!limits.domains().isEmpty()) {
      return Optional.of("The account cannot send mail from " + name);
    }
    if (domain.isEmpty() && !reservedNow().patterns().isEmpty()) {
      return Optional.of("Cannot send mail from " + name);
    }
    return reservedNow().contains(domain)
        ? Optional.of("The domain " + domain + " is reserved for other accounts")
        : Optional.empty();
  }

  /**
   * Returns the closest parent of a domain that is reserved for other accounts.
   *
   * @throws QueueException if the node has not read the accounts yet
   */
  Optional<String> reservedParent(String domain) throws QueueException {
    return limits.anyDomain() ? Optional.empty() : reservedNow().closestParent(domain, limits);
  }

  /**
   * Returns a test of whether mail of the client can enter a zone.
   *
   * @throws QueueException if the node has not read the accounts yet
   */
  public Predicate<String> openZones() throws QueueException {
    Reservations now = reservedNow();
    return zone -> now.isOpen(zone) || limits.namesZone(zone);
  }

  /**
   * Returns a test of whether a zone is open, and also within the limits of the account.
   *
   * @throws QueueException if the node has not read the accounts yet
   */
  public Predicate<String> usableZones() throws QueueException {
    return openZones().and(limits::allowsZone);
  }

  private Reservations reservedNow() throws QueueException {
    return reserved
        .get()
        .orElseThrow(() -> new QueueException(Reason.BUSY, "the accounts are not read yet"));
  }
}
