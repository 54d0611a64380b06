package io.mailraft.config.quota;

import io.mailraft.config.value.AsciiCase;
import io.mailraft.config.value.DomainName;
import io.mailraft.config.value.DomainPattern;
import io.mailraft.config.value.Rate;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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

  /**
   * @param accounts entries by key, in the order of the document; keys in the form of {@link
   *     #account}
   * @param senderDomains entries by key, in the order of the document; keys in the form of {@link
   *     DomainPattern}
   */
  public Quotas(Map<String, Quota> accounts, Map<String, Quota> senderDomains) {
    this.accounts = Collections.unmodifiableMap(new LinkedHashMap<>(accounts));
    this.senderDomains = Collections.unmodifiableMap(new LinkedHashMap<>(senderDomains));
  }

  /**
   * Returns the canonical form of an account name. Names that differ only in case share a quota.
   */
  public static String account(String name) {
    return AsciiCase.lower(name.strip());
  }

  /** Returns the entries of sender domains by key, in the order of the document. */
  public Map<String, Quota> senderDomains() {
    return senderDomains;
  }

  /** Returns whether there are no quotas. */
  public boolean isEmpty() {
    return accounts.isEmpty() && senderDomains.isEmpty();
  }

  /**
   * Returns the entry that applies to an account.
   *
   * @param account name in the form of {@link #account}
   */
  public Optional<Quota> ofAccount(String account) {
    return Optional.ofNullable(accounts.getOrDefault(account, accounts.get(Quota.DEFAULT)));
  }

  /**
   * Returns the entry with the limits on the high priority of an account: its own if that has some
   * or is unlimited, else {@code default} likewise, else a built-in one.
   *
   * @param account name in the form of {@link #account}
   */
  public Quota highPriorityOf(String account) {
    return Stream.of(accounts.get(account), accounts.get(Quota.DEFAULT))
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
