package io.mailraft.security.account;

import io.mailraft.config.value.DomainPattern;
import java.util.Optional;
import java.util.Set;

/**
 * Sender domains and zones that accounts of the cluster have. Other accounts cannot use them.
 *
 * @param patterns domains of all accounts
 * @param zones zones that accounts have as their own
 */
public record Reservations(Set<DomainPattern> patterns, Set<String> zones) {
  /** Nothing is reserved. */
  public static final Reservations NONE = new Reservations(Set.of(), Set.of());

  /**
   * Returns whether one of the patterns matches a domain.
   *
   * @param domain in the form of {@link io.mailraft.config.value.DomainName}
   */
  public boolean contains(String domain) {
    return patterns.contains(new DomainPattern(domain, false)) || hasWildcardAbove(domain);
  }

  /** Returns the closest parent of a domain that is reserved, and that an account does not have. */
  public Optional<String> closestParent(String domain, AccountLimits account) {
    for (int dot = domain.indexOf('.'); dot >= 0; dot = domain.indexOf('.', dot + 1)) {
      String parent = domain.substring(dot + 1);
      if (contains(parent) && !account.namesDomain(parent)) {
        return Optional.of(parent);
      }
    }
    return Optional.empty();
  }

  /** Returns whether all mail can enter a zone. The default zone is never reserved. */
  public boolean isOpen(String zone) {
    return !zones.contains(zone) || zone.equals("default");
  }

  /** Returns whether all domains of a pattern are reserved. */
  boolean covers(DomainPattern pattern) {
    return patterns.contains(pattern) || hasWildcardAbove(pattern.domain());
  }

  private boolean hasWildcardAbove(String domain) {
    for (int dot = domain.indexOf('.'); dot >= 0; dot = domain.indexOf('.', dot + 1)) {
      if (patterns.contains(new DomainPattern(domain.substring(dot + 1), true))) {
        return true;
      }
    }
    return false;
  }
}
