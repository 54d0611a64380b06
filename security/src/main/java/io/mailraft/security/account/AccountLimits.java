package io.mailraft.security.account;

import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.DomainPattern;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;

/**
 * Limits on the use of an account. An empty list allows everything.
 *
 * @param domains domains that senders can have, in MAIL FROM and in the From field; an empty list
 *     allows those that are not reserved for other accounts
 * @param anyDomain whether senders can have all domains, also those of other accounts
 * @param zones zones that messages can use
 * @param networks networks of the clients that can use the account
 * @param untilMillis Unix time at which the account or its API key expires, in milliseconds; 0:
 *     never
 * @param policy settings for its mail
 */
public record AccountLimits(
    List<DomainPattern> domains,
    boolean anyDomain,
    Set<String> zones,
    List<Cidr> networks,
    long untilMillis,
    SendingPolicy policy) {
  /** No limits of the account itself. Domains of other accounts stay reserved. */
  public static final AccountLimits NONE =
      new AccountLimits(List.of(), false, Set.of(), List.of(), 0, SendingPolicy.DEFAULT);

  /** No limits, and the right to use the domains of other accounts. */
  public static final AccountLimits ANY_DOMAIN =
      new AccountLimits(List.of(), true, Set.of(), List.of(), 0, SendingPolicy.DEFAULT);

  /** Maximum number of domains, of zones and of networks. */
  static final int LIST_MAX = 1000;

  public AccountLimits {
    domains = List.copyOf(domains);
    zones = Set.copyOf(zones);
    networks = List.copyOf(networks);
  }

  /**
   * Returns the limits that a hook has returned with a login.
   *
   * @throws IllegalArgumentException if a domain is invalid, or a list is too long
   */
  public static AccountLimits ofHook(List<String> domains, List<String> zones) {
    if (domains.size() > LIST_MAX || zones.size() > LIST_MAX) {
      throw new IllegalArgumentException(
          "a login has at most " + LIST_MAX + " domains and zones each");
    }
    return new AccountLimits(
        domains.stream().map(DomainPattern::parse).toList(),
        false,
        Set.copyOf(zones),
        List.of(),
        0,
        SendingPolicy.DEFAULT);
  }

  /** Returns these limits with the domains and zones of a hook, if it has returned some. */
  public AccountLimits with(AccountLimits ofHook) {
    return new AccountLimits(
        ofHook.domains.isEmpty() ? domains : ofHook.domains,
        anyDomain && ofHook.domains.isEmpty(),
        ofHook.zones.isEmpty() ? zones : ofHook.zones,
        networks,
        untilMillis,
        policy);
  }

  /**
   * Returns whether the account has this domain.
   *
   * @param domain in the form of {@link io.mailraft.config.value.DomainName}, or an address literal
   */
  public boolean namesDomain(String domain) {
    return domains.stream().anyMatch(pattern -> pattern.matches(domain));
  }

  /** Returns whether messages can use a zone. */
  public boolean allowsZone(String zone) {
    return zones.isEmpty() || namesZone(zone);
  }

  /** Returns whether the operator has given the account this zone by name. */
  public boolean namesZone(String zone) {
    return zones.contains(zone) || policy.ownZone().filter(zone::equals).isPresent();
  }

  /** Returns whether a client with this address can use the account. */
  public boolean allowsClient(InetAddress client) {
    return networks.isEmpty() || Cidr.anyContains(networks, client);
  }

  /** Returns whether the account or its API key has expired. */
  public boolean hasEnded(long nowMillis) {
    return untilMillis != 0 && nowMillis >= untilMillis;
  }
}
