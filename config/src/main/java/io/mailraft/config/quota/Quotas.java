package io.mailraft.config.quota;

import io.mailraft.config.value.DomainName;
import io.mailraft.config.value.DomainPattern;
import io.mailraft.config.value.Rate;
import io.mailraft.runtime.flow.AccountIds;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Quotas of the cluster document. Finds the entries that apply to a submission. Immutable.
 *
 * <p>An account has its own entry, else {@code default}. For a sender domain the most specific
 * entry applies: the domain itself, then the longest {@code *.} pattern, then {@code default}.
 */
public final class Quotas {
  /** No quotas. */
  public static final Quotas NONE = new Quotas(Map.of(), Map.of());

  private static final Quota BUILT_IN =
      new Quota(Quota.DEFAULT, List.of(), List.of(), List.of(new Rate(60, Duration.ofMinutes(1))));

  private final Map<String, Quota> accounts;
  private final Map<String, Quota> senderDomains;
  private final Function<String, Optional<Quota>> stored;

  /**
   * @param accounts entries by name, in the order of the document
   * @param senderDomains entries by key, in the order of the document; keys in the form of {@link
   *     DomainPattern}
   */
  public Quotas(Map<String, Quota> accounts, Map<String, Quota> senderDomains) {
    this(
        Collections.unmodifiableMap(new LinkedHashMap<>(accounts)),
        Collections.unmodifiableMap(new LinkedHashMap<>(senderDomains)),
        _ -> Optional.empty());
  }

  private Quotas(
      Map<String, Quota> accounts,
      Map<String, Quota> senderDomains,
      Function<String, Optional<Quota>> stored) {
    this.accounts = accounts;
    this.senderDomains = senderDomains;
    this.stored = stored;
  }

  /**
   * Returns these quotas together with those that are stored with accounts, by their ids. The
   * latter have priority.
   */
  public Quotas withStored(Function<String, Optional<Quota>> ofAccounts) {
    return new Quotas(accounts, senderDomains, ofAccounts);
  }

  /** Returns the keys of the entries of accounts, in the order of the document. */
  public Set<String> accountNames() {
    return accounts.keySet();
  }

  /** Returns the entries of sender domains by key, in the order of the document. */
  public Map<String, Quota> senderDomains() {
    return senderDomains;
  }

  /** Returns the limits of the account with an id. */
  public Optional<Quota> ofAccount(String id) {
    Optional<Quota> entry =
        Optional.ofNullable(
            accounts.getOrDefault(AccountIds.userName(id), accounts.get(Quota.DEFAULT)));
    return stored.apply(id).map(own -> entry.map(own::completedBy).orElse(own)).or(() -> entry);
  }

  /**
   * Returns the entry with the limits on the high priority of an account: its own if that has some
   * or is unlimited, else {@code default} likewise, else a built-in one.
   *
   * @param account id of the account
   */
  public Quota highPriorityOf(String account) {
    return Stream.of(ofAccount(account).orElse(null), accounts.get(Quota.DEFAULT))
        .filter(quota -> quota != null && (!quota.highPriority().isEmpty() || quota.unlimited()))
        .findFirst()
        .orElse(BUILT_IN);
  }

  /**
   * Returns the entry that applies to a sender domain.
   *
   * @param domain domain in the form of {@link DomainName}
   */
  public Optional<Quota> ofDomain(String domain) {
    Quota found = senderDomains.get(domain);
    for (int dot = domain.indexOf('.');
        found == null && dot >= 0;
        dot = domain.indexOf('.', dot + 1)) {
      found = senderDomains.get("*" + domain.substring(dot));
    }
    return Optional.ofNullable(found == null ? senderDomains.get(Quota.DEFAULT) : found);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Quotas quotas
        && quotas.accounts.equals(accounts)
        && quotas.senderDomains.equals(senderDomains);
  }

  @Override
  public int hashCode() {
    return 31 * accounts.hashCode() + senderDomains.hashCode();
  }

  @Override
  public String toString() {
    return "accounts " + accounts.values() + ", sender domains " + senderDomains.values();
  }
}
