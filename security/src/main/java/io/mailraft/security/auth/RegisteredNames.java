package io.mailraft.security.auth;

import io.mailraft.queue.model.NameRegistry;
import io.mailraft.security.account.DomainOwners;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Names of the accounts and sender domains of a node. */
record RegisteredNames(Authenticator logins, Supplier<DomainOwners> owners)
    implements NameRegistry {
  @Override
  public boolean mayBeAccount(String name) {
    return logins.mayExist(name);
  }

  @Override
  public List<String> accounts() {
    return logins.names();
  }

  @Override
  public boolean mayBeSenderDomain(String name) {
    return owners.get().find(name).isPresent() || owners.get().isEmpty();
  }

  @Override
  public List<String> domains(Optional<String> owner) {
    return owners.get().names(owner);
  }
}
