package io.mailraft.ingress.submission;

import io.mailraft.config.node.AccessRight;
import io.mailraft.config.node.ListenerAuth;
import io.mailraft.config.value.DomainName;
import io.mailraft.mail.dkim.SigningPermission.Right;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.replication.store.StoreException;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.AccountLimits;
import io.mailraft.security.account.DomainOwners.Ownership;
import io.mailraft.security.account.Reservations;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Rights of a client that submits mail.
 *
 * @param maySend whether the client can submit mail at all
 * @param trustedByDefault whether the client has no account, and its listener has no setting for
 *     its domains. With {@code untrustedAccounts}, such a client cannot use those of accounts
 * @param isLoginValid returns whether the account and its key are still as at the login
 * @param reserved returns the domains and zones that accounts have now; empty before the node has
 *     read them
 */
public record SenderRights(
    boolean maySend,
    AccountLimits limits,
    Optional<Account> account,
    boolean trustedByDefault,
    BooleanSupplier isLoginValid,
    Supplier<Optional<Reservations>> reserved) {
  /** No right to send. */
  public static final SenderRights NONE =
      new SenderRights(
          false, AccountLimits.NONE, Optional.empty(), false, () -> true, Optional::empty);

  /** Rights of the node itself. */
  public static final SenderRights UNLIMITED = trusted(() -> Optional.of(Reservations.NONE));

  /** Returns the rights of an operator on the admin port. */
  public static SenderRights trusted(Supplier<Optional<Reservations>> reserved) {
    return new SenderRights(
        true, AccountLimits.ANY_DOMAIN, Optional.empty(), false, () -> true, reserved);
  }

  /** Returns the rights of an account. */
  public static SenderRights of(
      Account account, BooleanSupplier isLoginValid, Supplier<Optional<Reservations>> reserved) {
    return new SenderRights(
        account.has(AccessRight.SEND),
        account.limits(),
        Optional.of(account),
        false,
        isLoginValid,
        reserved);
  }

  /** Returns the rights of a client that a listener admits without an account. */
  public static SenderRights withoutAccount(
      boolean maySend, ListenerAuth listener, Supplier<Optional<Reservations>> reserved) {
    return new SenderRights(
        maySend && !listener.required(),
        listener.anyDomain().orElse(true) ? AccountLimits.ANY_DOMAIN : AccountLimits.NONE,
        Optional.empty(),
        listener.anyDomain().isEmpty(),
        () -> true,
        reserved);
  }

  private String accountId() {
    return account.map(Account::id).orElse("");
  }

  /** Returns whether no sender domain is refused. */
  boolean allowsAllDomains() throws QueueException {
    return limits.anyDomain() && limits.keyDomains().isEmpty() && !excludesCustomers();
  }

  private boolean excludesCustomers() throws QueueException {
    return trustedByDefault && reservedNow().document().untrustedAccounts();
  }

  /** Returns whether the client can send mail that gets no bounces, and thus hides its results. */
  boolean allowsNullSender() throws QueueException {
    return limits.anyDomain() || account.isEmpty() || !reservedNow().document().untrustedAccounts();
  }

  /** Returns the domain of the cluster that covers a name. */
  Optional<Ownership> ownership(String domain) throws QueueException {
    return read(now -> now.domains().find(domain));
  }

  /** Returns the right of the client to the keys of a domain. */
  Right right(String domain) throws QueueException {
    if (!limits.keyAllows(domain)) {
      return Right.NONE;
    }
    if (!limits.granted().isEmpty()
        && limits.granted().stream().noneMatch(pattern -> pattern.matches(domain))) {
      return Right.NONE;
    }
    Optional<Ownership> found = ownership(domain);
    if (found.filter(owned -> owned.includes(accountId())).isPresent()) {
      return Right.OWNER;
    }
    if (!limits.granted().isEmpty()) {
      return Right.GRANTED;
    }
    if (!limits.anyDomain()) {
      return Right.NONE;
    }
    // Receivers could read an invalid domain as that of a customer.
    if (excludesCustomers()
        && (domain.isEmpty() || found.filter(owned -> !owned.isOfOperator()).isPresent())) {
      return Right.NONE;
    }
    // A session of an operator has no credential, and no account whose rights could be read later.
    return account.filter(known -> !known.credential().isEmpty()).isPresent()
        ? Right.ANY_DOMAIN
        : Right.TRUSTED;
  }

  /**
   * Returns why the client cannot send mail from a domain; empty if it can. Other clients than
   * owners can use the domains that the cluster does not have, unless they have had a domain or are
   * not trusted.
   *
   * @param domain empty for an invalid domain, which receivers could read as that of another owner
   * @throws QueueException if the node cannot read the accounts and domains now
   */
  public Optional<String> problem(String domain) throws QueueException {
    if (allowsAllDomains() || right(domain) != Right.NONE) {
      return Optional.empty();
    }
    String name = domain.isEmpty() ? "an invalid domain" : domain;
    if (!limits.keyAllows(domain)) {
      return Optional.of("The API key cannot send mail from " + name);
    }
    return read(now -> {
      if (!limits.granted().isEmpty() || now.needsOwnDomain(accountId())) {
        return Optional.of("The account cannot send mail from " + name);
      }
      List<String> own = now.document().ownDomains();
      if (domain.isEmpty()) {
        return Optional.of("Cannot send mail from " + name)
            .filter(_ -> !own.isEmpty() || !now.domains().isEmpty());
      }
      return now.domains().find(domain).isPresent()
              || own.stream().anyMatch(parent -> DomainName.isWithin(domain, parent))
          ? Optional.of("The domain " + domain + " is reserved for its owners")
          : Optional.empty();
    });
  }

  private <T> T read(Function<Reservations, T> reader) throws QueueException {
    try {
      return reader.apply(reservedNow());
    } catch (StoreException e) {
      throw new QueueException(Reason.BUSY, "the domains cannot be read now", e);
    }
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
