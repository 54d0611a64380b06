package io.mailraft.queue.model;

import java.util.List;
import java.util.Optional;

/** Names of the accounts and sender domains that exist now. Calls can read the database. */
public interface NameRegistry {
  /** Registry that cannot rule out any name. */
  NameRegistry OPEN =
      new NameRegistry() {
        @Override
        public boolean mayBeAccount(String name) {
          return true;
        }

        @Override
        public List<String> accounts() {
          return List.of();
        }

        @Override
        public boolean mayBeSenderDomain(String name) {
          return true;
        }

        @Override
        public List<String> domains(Optional<String> owner) {
          return List.of();
        }
      };

  /** Returns whether the cluster or the users file has an account, or a hook can have it. */
  boolean mayBeAccount(String name);

  /** Returns the names of the accounts of the cluster and of the users file. */
  List<String> accounts();

  /** Returns whether the cluster has a domain or its parent, or has no domains at all. */
  boolean mayBeSenderDomain(String name);

  /**
   * Returns the names of the sender domains.
   *
   * @param owner id of an account; empty for all domains
   */
  List<String> domains(Optional<String> owner);
}
