package io.mailraft.security.account;

import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.DomainName;
import io.mailraft.config.value.DomainPattern;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;

/**
 * Limits on the use of an account. An empty list allows everything.
 *
 * @param granted sender domains that a hook has returned with the login; they replace those of the
 *     account
 * @param anyDomain whether senders can have all domains, also those of other accounts
 * @param keyDomains domains to which the API key is bound, with their subdomains
 * @param zones zones that messages can use
 * @param networks networks of the clients that can use the account
 * @param keyNetworks networks to which the API key is bound in addition
 * @param untilMillis Unix time at which the account or its API key expires, in milliseconds; 0:
 *     never
 * @param policy settings for its mail
 */
public record AccountLimits(
    List<DomainPattern> granted,
    boolean anyDomain,
    List<String> keyDomains,
    Set<String> zones,
    List<Cidr> networks,
    List<Cidr> keyNetworks,
    long untilMillis,
    SendingPolicy policy) {
  /** No limits of the account itself. Domains of other accounts stay reserved. */
  public static final AccountLimits NONE =
      new AccountLimits(
          List.of(), false, List.of(), Set.of(), List.of(), List.of(), 0, SendingPolicy.DEFAULT);

  /** No limits, and the right to use the domains of other accounts. */
  public static final AccountLimits ANY_DOMAIN =
      new AccountLimits(
          List.of(), true, List.of(), Set.of(), List.of(), List.of(), 0, SendingPolicy.DEFAULT);

  /** Maximum number of domains, of zones and of networks. */
  static final int LIST_MAX = 1000;

  public AccountLimits {
    granted = List.copyOf(granted);
    keyDomains = List.copyOf(keyDomains);
    keyNetworks = List.copyOf(keyNetworks);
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
        List.of(),
        Set.copyOf(zones),
        List.of(),
        List.of(),
        0,
        SendingPolicy.DEFAULT);
  }

  /** Returns these limits with the domains and zones of a hook, if it has returned some. */
  public AccountLimits with(AccountLimits ofHook) {
    return new AccountLimits(
        ofHook.granted,
        anyDomain && ofHook.granted.isEmpty(),
        keyDomains,
        ofHook.zones.isEmpty() ? zones : ofHook.zones,
        networks,
        keyNetworks,
        untilMillis,
        policy);
  }

  /** Returns whether the API key can use a domain, if its account can. */
  public boolean keyAllows(String domain) {
    return keyDomains.isEmpty()
        || keyDomains.stream().anyMatch(own -> DomainName.isWithin(domain, own));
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
    return (networks.isEmpty() || Cidr.anyContains(networks, client))
        && (keyNetworks.isEmpty() || Cidr.anyContains(keyNetworks, client));
  }

  /** Returns whether the account or its API key has expired. */
  public boolean hasEnded(long nowMillis) {
    return untilMillis != 0 && nowMillis >= untilMillis;
  }
}
