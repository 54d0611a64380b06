package io.mailraft.security.account;

import java.util.List;
import java.util.Optional;

/**
 * Owners of the sender domains of the cluster. Calls can read the database of this node.
 * Thread-safe.
 */
public interface DomainOwners {
  /** Owner that stands for all accounts. */
  String ALL_ACCOUNTS = "*";

  /** A cluster without domains. */
  DomainOwners NONE =
      new DomainOwners() {
        @Override
        public Optional<Ownership> find(String name) {
          return Optional.empty();
        }

        @Override
        public boolean isEmpty() {
          return true;
        }

        @Override
        public boolean hasHadDomain(String accountId) {
          return false;
        }

        @Override
        public List<String> names(Optional<String> owner) {
          return List.of();
        }
      };

  /**
   * Domain with its owners.
   *
   * @param id differs after the domain was removed and added again
   * @param active false after the domain or its last owner was removed
   * @param accounts ids of the owners; none for the operator, and if the domain is not active
   * @param returnPathDomain its domain for return paths, if that is in use
   */
  record Ownership(
      String id,
      String name,
      boolean active,
      List<String> accounts,
      Optional<String> returnPathDomain) {
    /** Returns whether the account with an id is an owner. An empty id stands for no account. */
    public boolean includes(String accountId) {
      return !accountId.isEmpty()
          && (accounts.contains(accountId) || accounts.contains(ALL_ACCOUNTS));
    }

    /** Returns whether the operator has the domain, alone or together with all accounts. */
    public boolean isOfOperator() {
      return active && (accounts.isEmpty() || accounts.contains(ALL_ACCOUNTS));
    }
  }

  /** Returns the domain that covers a name: the one with this name, or else its closest parent. */
  Optional<Ownership> find(String name);

  /** Returns whether {@link #find} has no result for any name. */
  boolean isEmpty();

  /**
   * Returns whether an account owns a domain or has owned one. It can then use only its own
   * domains.
   */
  boolean hasHadDomain(String accountId);

  /**
   * Returns the names of the domains, without removed ones.
   *
   * @param owner id of an account; empty for all domains
   */
  List<String> names(Optional<String> owner);
}
