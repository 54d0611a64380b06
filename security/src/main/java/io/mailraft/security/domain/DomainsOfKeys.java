package io.mailraft.security.domain;

import io.mailraft.api.admin.AccountInfo;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.CurrentSettings;
import io.mailraft.config.problem.Suggestion;
import io.mailraft.config.value.DomainName;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.account.AccountException.Reason;
import io.mailraft.security.account.DomainOwners.Ownership;
import io.mailraft.security.account.KeyDomains;
import io.mailraft.security.account.Reservations;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The domains that API keys have added, and those to which they can be bound. Thread-safe. */
public final class DomainsOfKeys implements KeyDomains {
  private final Domains domains;
  private final DomainStore store;
  private final CurrentSettings document;

  public DomainsOfKeys(Domains domains, CurrentSettings document) {
    this.domains = domains;
    this.store = domains.store();
    this.document = document;
  }

  @Override
  public Map<String, List<String>> creators(String accountId) {
    return store
        .ofAccount(accountId)
        .collect(
            Collectors.toMap(
                domain -> "domain " + domain.name(), domain -> domain.stored().getCreatedByList()));
  }

  @Override
  public void removeCreatedBy(String accountId, String keyId) throws QueueException {
    for (Domain domain : store.ofAccount(accountId).toList()) {
      if (domain.stored().getCreatedByList().contains(keyId)) {
        domains.removeOwner(domain.name(), accountId);
      }
    }
  }

  @Override
  public void checkUsable(AccountInfo account, String name) throws AccountException {
    if (account.getAnyDomain() || canSendFrom(account.getId(), name)) {
      return;
    }
    // A key also covers subdomains, and can be created while a domain waits for its proof.
    List<Domain> own = store.ofAccount(account.getId()).toList();
    if (own.stream()
        .noneMatch(domain ->
            DomainName.isWithin(domain.name(), name)
                || (domain.isPending() && DomainName.isWithin(name, domain.name())))) {
      throw new AccountException(
          Reason.INVALID,
          "the account %s cannot send mail from %s, so a key cannot be bound to it; %s"
              .formatted(
                  AccountIds.name(account.getId()),
                  name,
                  Suggestion.question(name, own.stream().map(Domain::name).toList())
                      .orElse("add the domain to the account first")));
    }
  }

  private boolean canSendFrom(String accountId, String name) {
    Optional<Ownership> owned = store.find(name);
    if (owned.isPresent()) {
      return owned.get().includes(accountId);
    }
    ClusterDocumentSettings settings = document.get().orElse(ClusterDocumentSettings.NONE);
    return !new Reservations(store, Set.of(), settings).needsOwnDomain(accountId)
        && settings.ownDomains().stream().noneMatch(parent -> DomainName.isWithin(name, parent));
  }
}
