package io.mailraft.admin.account;

import io.mailraft.admin.call.Caller;
import io.mailraft.admin.domain.DomainViews;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.admin.RemoveAccountRequest;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.UpdateAccountRequest;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.config.value.DomainName;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.account.AccountException.Reason;
import io.mailraft.security.account.AccountStore;
import io.mailraft.security.account.Reservations;
import io.mailraft.security.domain.DkimKey;
import io.mailraft.security.domain.Domain;
import io.mailraft.security.domain.Domains;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Calls that create or change an account, with their effects on its domains and its mail. */
public final class AccountChanges {
  private static final int DOMAINS_MAX = 1000;

  private final AccountStore accounts;
  private final QueueAdministration queue;
  private final Domains domains;
  private final DomainViews views;
  private final AccountRemovals removals;

  public AccountChanges(
      AccountStore accounts,
      QueueAdministration queue,
      Domains domains,
      DomainViews views,
      AccountRemovals removals) {
    this.accounts = accounts;
    this.queue = queue;
    this.domains = domains;
    this.views = views;
    this.removals = removals;
  }

  /** Creates an account, or replaces its settings. */
  public AccountInfo set(SetAccountRequest request) throws AccountException, QueueException {
    String name = request.getAccount().getName();
    if (request.getAccount().getDomainsCount() > DOMAINS_MAX) {
      throw new IllegalArgumentException("a new account has at most " + DOMAINS_MAX + " domains");
    }
    List<String> named =
        request.getAccount().getDomainsList().stream()
            .map(DomainName::ofSenders)
            .distinct()
            .sorted()
            .toList();
    var _ = removals.finish(name); // The store refuses the name if its removal is not complete.
    AccountStore.Written written =
        accounts.set(
            request,
            (before, after) -> {
              checkZones(before, after);
              if (before.isEmpty()) {
                checkNotSuspended(name);
                for (String domain : named) {
                  domains.checkNewOwner(domain, request.getShare());
                }
              } else if (!named.isEmpty()
                  && !named.equals(withDomains(before.get()).getDomainsList())) {
                throw new IllegalArgumentException(
                    "the domains of an existing account are changed with the domain; see \"mailraft domain set --help\"");
              }
            });
    return written.before().isPresent()
        ? changed(written)
        : created(written.after(), named, request.getShare());
  }

  /** Changes the named settings of an account. */
  public AccountInfo update(UpdateAccountRequest request) throws AccountException, QueueException {
    return changed(accounts.update(request, this::checkZones));
  }

  private AccountInfo created(AccountInfo account, List<String> named, boolean share)
      throws AccountException, QueueException {
    List<String> notices = new ArrayList<>();
    for (String each : named) {
      Set<String> before = views.senders(each);
      Domain domain = addDomain(account, each, share);
      notices.addAll(views.lostAccess(each, before));
      if (domain.owners().size() > 1) {
        notices.add(
            "These accounts now share %s and its signature: %s."
                .formatted(
                    each,
                    domain.owners().stream()
                        .map(AccountIds::name)
                        .collect(Collectors.joining(", "))));
      }
      if (domain.keys().stream().noneMatch(DkimKey::signs)) {
        notices.add(
            "Mail of %s is signed after you have published its DNS records. To see them: %s"
                .formatted(each, ShellCommand.of("mailraft domain show %s", each)));
      }
    }
    List<String> keys = DocumentReferences.to(account.getName(), settings());
    if (!keys.isEmpty()) {
      notices.add(
          "These keys of the cluster document name the account, and apply to it: "
              + String.join(", ", keys));
    }
    return withDomains(account).toBuilder().addAllNotices(notices).build();
  }

  /** Another call can have taken the domain since its check. */
  private Domain addDomain(AccountInfo account, String name, boolean share)
      throws AccountException, QueueException {
    try {
      return domains.addOwner(name, account.getId(), share);
    } catch (AccountException e) {
      if (domains.store().hasHadDomain(account.getId())) {
        throw new AccountException(
            e.reason(),
            "the account %s was created, but without %s and the domains after it: %s"
                .formatted(account.getName(), name, e.getMessage()));
      }
      var _ =
          removals.remove(
              RemoveAccountRequest.newBuilder()
                  .setName(account.getName())
                  .setId(account.getId())
                  .build(),
              Caller.current().name());
      throw e;
    }
  }

  private AccountInfo changed(AccountStore.Written written) {
    AccountInfo.Builder account = withDomains(written.after()).toBuilder();
    String zone = account.getOwnZone();
    if (!zone.isEmpty() && !zone.equals(written.before().orElseThrow().getOwnZone())) {
      account.addNotices(moveMail(written.after()));
    }
    return account.build();
  }

  /** Returns an account with the fields that depend on the domains of the cluster. */
  public AccountInfo withDomains(AccountInfo account) {
    return account.toBuilder()
        .addAllDomains(
            domains
                .store()
                .ofAccount(account.getId())
                .filter(Domain::isActive)
                .map(Domain::name)
                .toList())
        .setOwnDomainsOnly(
            new Reservations(domains.store(), Set.of(), settings()).needsOwnDomain(account.getId()))
        .build();
  }

  private ClusterDocumentSettings settings() {
    return queue.settings().orElse(ClusterDocumentSettings.NONE);
  }

  /** A suspension refers to a name, which can also be that of a login by a hook. */
  private void checkNotSuspended(String name) {
    if (queue.cluster().targets().find(SuspensionTarget.Kind.ACCOUNT, name).isPresent()) {
      throw new IllegalArgumentException(
          "the name "
              + name
              + " is suspended; choose another one, or cancel its mail and run "
              + ShellCommand.inQuotes("mailraft resume --account %s", name));
    }
  }

  /** A zone that was removed by force does not prevent other changes of its accounts. */
  private void checkZones(Optional<AccountInfo> before, AccountInfo after) throws AccountException {
    AccountInfo old = before.orElse(AccountInfo.getDefaultInstance());
    List<String> added = new ArrayList<>(after.getZonesList());
    added.removeAll(Set.copyOf(old.getZonesList()));
    if (!after.getOwnZone().isEmpty() && !after.getOwnZone().equals(old.getOwnZone())) {
      added.add(after.getOwnZone());
    }
    Set<String> known = settings().zones().keySet();
    for (String zone : added) {
      if (!known.contains(zone)) {
        throw new AccountException(Reason.INVALID, UnknownName.ZONE.text(zone, known));
      }
    }
  }

  /** Moves the open mail of an account to its new own zone, and returns a notice. */
  private String moveMail(AccountInfo account) {
    String zone = account.getOwnZone();
    String reason = "the account has its own zone";
    try {
      var _ =
          AccountMail.change(
              queue,
              account.getId(),
              CreateOperationRequest.newBuilder()
                  .setOperation("move")
                  .setZone(zone)
                  .setAuthor(Caller.current().name())
                  .setReason(reason));
      return "Its open mail, if any, moves to the zone " + zone + ".";
    } catch (QueueException e) {
      return "Its open mail is not moved (%s). To move it: %s"
          .formatted(
              e.getMessage(),
              ShellCommand.of(
                  "mailraft message move --account %s --to %s --reason %s",
                  account.getName(), zone, reason));
    }
  }
}
