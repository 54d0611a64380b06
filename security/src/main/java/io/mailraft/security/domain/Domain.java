package io.mailraft.security.domain;

import com.google.common.hash.Hashing;
import io.mailraft.api.credentials.DomainState;
import io.mailraft.api.credentials.StoredDomain;
import io.mailraft.security.account.DomainOwners.Ownership;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Sender domain with its DKIM keys, or the claim of an account to one. It covers its subdomains.
 *
 * @param revision revision of the entry from which it was read; 0 for a new one
 */
public record Domain(StoredDomain stored, List<DkimKey> keys, long revision) {
  private static final int VERSION_CHARS = 16;

  public Domain {
    keys = List.copyOf(keys);
  }

  /**
   * Returns what remains of a removed domain.
   *
   * <p>The name stays, because otherwise the owner of the parent domain, or any account without
   * domains, could use it.
   */
  static Domain removed(String name) {
    return new Domain(StoredDomain.newBuilder().setName(name).build(), List.of(), 0);
  }

  public String id() {
    return stored.getId();
  }

  public String name() {
    return stored.getName();
  }

  public boolean isActive() {
    return stored.getState() == DomainState.DOMAIN_ACTIVE;
  }

  public boolean isPending() {
    return stored.getState() == DomainState.DOMAIN_PENDING;
  }

  public boolean isRemoved() {
    return stored.getState() == DomainState.DOMAIN_REMOVED;
  }

  /** Returns the ids of the owners, or of the account that claims the domain. */
  public List<String> owners() {
    return stored.getOwnersList();
  }

  /** Returns the owners that can use the domain now: none for a claim, or before it is stored. */
  List<String> effectiveOwners() {
    return isActive() && revision > 0 ? owners() : List.of();
  }

  /** Returns a text that changes with the owners and the domain for return paths. */
  public String version() {
    return Hashing.sha256()
        .hashUnencodedChars(
            String.join("\n", id(), stored.getReturnPathDomain(), String.join("\n", owners())))
        .toString()
        .substring(0, VERSION_CHARS);
  }

  /** Returns whether the domain has never had a key. Each new key sets the time of the change. */
  boolean needsFirstKey() {
    return isActive() && keys.isEmpty() && stored.getChangedMillis() == 0;
  }

  Ownership ownership() {
    return new Ownership(
        id(), name(), isActive(), isActive() ? owners() : List.of(), returnPathDomain());
  }

  /** Returns the domain of its return paths, if it has one and its records are visible. */
  public Optional<String> returnPathDomain() {
    return Optional.of(stored.getReturnPathDomain()).filter(_ -> stored.getReturnPathInUse());
  }

  Optional<DkimKey> key(String selector) {
    return keys.stream().filter(key -> key.selector().equals(selector)).findFirst();
  }

  /** Returns whether a DNS record is expected that would change the domain. */
  public boolean awaitsRecords() {
    // After a week, the daily check suffices.
    if (stored.getCheckedMillis() - stored.getChangedMillis()
        > DomainVerifier.PROOF_TIME.toMillis()) {
      return false;
    }
    return isPending()
        || keys.stream().anyMatch(key -> key.waits() || key.stored().getCheck().isEmpty())
        || (!stored.getReturnPathDomain().isEmpty() && !stored.getReturnPathInUse());
  }

  /** Returns whether the last check has not found a record, however long it is missing. */
  public boolean lacksRecords() {
    return keys.stream().anyMatch(key -> key.waits() || key.signsWithoutRecord())
        || (!stored.getReturnPathDomain().isEmpty() && !stored.getReturnPathInUse());
  }

  Domain with(UnaryOperator<StoredDomain.Builder> change) {
    return new Domain(change.apply(stored.toBuilder()).build(), keys, revision);
  }

  Domain withKeys(List<DkimKey> next) {
    return new Domain(stored, next, revision);
  }
}
