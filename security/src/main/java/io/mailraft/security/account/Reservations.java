package io.mailraft.security.account;

import io.mailraft.config.document.ClusterDocumentSettings;
import java.util.Set;

/**
 * Sender domains and zones that only their owners can use.
 *
 * @param zones zones that accounts have as their own
 * @param document the current cluster document
 */
public record Reservations(
    DomainOwners domains, Set<String> zones, ClusterDocumentSettings document) {
  /** Nothing is reserved. */
  public static final Reservations NONE =
      new Reservations(DomainOwners.NONE, Set.of(), ClusterDocumentSettings.NONE);

  /** Returns whether all mail can enter a zone. The default zone is never reserved. */
  public boolean isOpen(String zone) {
    return !zones.contains(zone) || zone.equals("default");
  }

  /** Returns whether the account with an id can use only the domains that it owns. */
  public boolean needsOwnDomain(String accountId) {
    return !accountId.isEmpty()
        && (document.untrustedAccounts() || domains.hasHadDomain(accountId));
  }
}
