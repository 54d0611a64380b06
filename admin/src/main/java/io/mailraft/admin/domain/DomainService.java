package io.mailraft.admin.domain;

import static io.mailraft.admin.call.ErrorStatus.respond;

import io.grpc.stub.StreamObserver;
import io.mailraft.api.admin.ChangeDomainRequest;
import io.mailraft.api.admin.CheckDomainRequest;
import io.mailraft.api.admin.CheckDomainResponse;
import io.mailraft.api.admin.DomainInfo;
import io.mailraft.api.admin.DomainsGrpc;
import io.mailraft.api.admin.GetDomainRequest;
import io.mailraft.api.admin.ListDomainsRequest;
import io.mailraft.api.admin.ListDomainsResponse;
import io.mailraft.api.admin.RemoveDomainRequest;
import io.mailraft.api.admin.RemoveDomainResponse;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.config.value.DomainName;
import io.mailraft.config.value.HostNames;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.account.DomainOwners;
import io.mailraft.security.auth.Authenticator;
import io.mailraft.security.domain.Domain;
import io.mailraft.security.domain.Domains;
import io.mailraft.security.domain.OwnerChange;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.util.Collections;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** gRPC service for sender domains. */
public final class DomainService extends DomainsGrpc.DomainsImplBase {
  private static final int PAGE = 200;

  private final CheckRpc check;
  private final Domains domains;
  private final DomainViews views;
  private final Authenticator accounts;

  public DomainService(Domains domains, DomainViews views, Authenticator accounts) {
    this.domains = domains;
    this.views = views;
    this.check = new CheckRpc(views::check);
    this.accounts = accounts;
  }

  @Override
  public void addDomain(ChangeDomainRequest request, StreamObserver<DomainInfo> observer) {
    respond(observer, () -> change(request, true));
  }

  @Override
  public void setDomain(ChangeDomainRequest request, StreamObserver<DomainInfo> observer) {
    respond(observer, () -> change(request, false));
  }

  private DomainInfo change(ChangeDomainRequest request, boolean add)
      throws AccountException, QueueException, SecretsUnavailableException {
    String name = DomainName.ofSenders(request.getName());
    List<String> earlier = domains.store().named(name).map(Domain::owners).orElse(List.of());
    OwnerChange owners = ownerChange(request, add, earlier);
    Optional<String> returnPath =
        Optional.of(request.getReturnPathDomain()).filter(_ -> request.hasReturnPathDomain());
    Set<String> before = views.senders(name);
    List<String> limited =
        owners.named().stream()
            .filter(id ->
                !id.equals(DomainOwners.ALL_ACCOUNTS)
                    && !accounts.hasAnyDomain(id)
                    && !accounts.policy(id).foreignFrom()
                    && accounts.reservations().filter(now -> !now.needsOwnDomain(id)).isPresent())
            .map(id ->
                "From now on, " + AccountIds.name(id) + " can send only from its own domains.")
            .toList();
    Domain changed =
        add
            ? domains.add(name, owners.all(), owners.share(), returnPath)
            : domains.set(name, owners, returnPath, request.getVersion());
    return views
        .details(changed)
        .addAllNotices(views.lostAccess(name, before))
        .addAllNotices(limited)
        .addAllNotices(others(changed, earlier))
        .build();
  }

  private OwnerChange ownerChange(ChangeDomainRequest request, boolean add, List<String> present) {
    boolean isPartial = request.getAddOwnersCount() + request.getRemoveOwnersCount() > 0;
    if (add && (isPartial || !request.getVersion().isEmpty())) {
      throw new IllegalArgumentException(
          "addOwners, removeOwners and version change an existing domain; give owners instead");
    }
    if (isPartial && request.hasOwners()) {
      throw new IllegalArgumentException(
          "give either all owners, or those to add and to remove, but not both");
    }
    if (!Collections.disjoint(
        Set.copyOf(request.getAddOwnersList()), request.getRemoveOwnersList())) {
      throw new IllegalArgumentException("an owner cannot be both added and removed");
    }
    return new OwnerChange(
        Optional.of(ids(request.getOwners().getAccountsList(), present))
            .filter(_ -> request.hasOwners()),
        ids(request.getAddOwnersList(), List.of()),
        ids(request.getRemoveOwnersList(), present),
        request.getShare());
  }

  /** A present owner can have left the users file, and must still be found. */
  private List<String> ids(List<String> names, List<String> present) {
    return names.stream()
        .distinct()
        .map(name ->
            present.stream()
                .filter(id -> accounts.directory().label(id).equals(name))
                .findFirst()
                .orElseGet(() -> id(name)))
        .toList();
  }

  /**
   * Returns notices about the claims to a domain, and about the subdomains that earlier owners
   * keep.
   */
  private List<String> others(Domain domain, List<String> earlierOwners) {
    return Stream.concat(
            domains.store().claims(domain.name()).stream()
                .map(claim ->
                    AccountIds.name(claim.owners().getFirst())
                        + " has added this domain itself; it stays pending for that account."),
            earlierOwners.stream()
                .filter(id -> !domain.owners().contains(id))
                .flatMap(domains.store()::ofAccount)
                .filter(other -> other.isActive() && other.name().endsWith("." + domain.name()))
                .map(other -> "The subdomain " + other.name() + " keeps its owners."))
        .distinct()
        .toList();
  }

  private String id(String name) {
    return name.equals(DomainOwners.ALL_ACCOUNTS)
        ? name
        : accounts
            .idOf(name)
            .orElseThrow(() ->
                new NoSuchElementException(
                    UnknownName.ACCOUNT.text(
                        name, accounts.names(), "add it first with \"mailraft account add\"")));
  }

  @Override
  public void listDomains(
      ListDomainsRequest request, StreamObserver<ListDomainsResponse> observer) {
    respond(
        observer,
        () -> {
          List<Domain> page =
              request.getAccount().isEmpty()
                  ? domains.store().list(request.getCursor(), PAGE)
                  : domains
                      .store()
                      .ofAccount(id(request.getAccount()))
                      .filter(domain -> domain.id().compareTo(request.getCursor()) > 0)
                      .limit(PAGE)
                      .toList();
          ListDomainsResponse.Builder response =
              ListDomainsResponse.newBuilder()
                  .setNext(page.size() < PAGE ? "" : page.getLast().id());
          page.forEach(domain -> response.addDomains(views.summary(domain)));
          return response.build();
        });
  }

  @Override
  public void getDomain(GetDomainRequest request, StreamObserver<DomainInfo> observer) {
    respond(
        observer,
        () -> {
          String name = DomainName.ofSenders(request.getName());
          Optional<Domain> named = domains.store().named(name);
          Optional<Domain> shown =
              named
                  .filter(domain -> !domain.isRemoved())
                  .or(() -> domains.store().claims(name).stream().findFirst())
                  .or(() -> named);
          DomainInfo.Builder info =
              views.details(shown.isPresent() ? shown.get() : domains.get(name));
          if (!request.getHost().isEmpty()) {
            info.addAllHostRecords(views.hostRecords(name, HostNames.parse(request.getHost())));
          }
          return info.build();
        });
  }

  @Override
  public void checkDomain(
      CheckDomainRequest request, StreamObserver<CheckDomainResponse> observer) {
    respond(observer, () -> check.handle(request));
  }

  @Override
  public void removeDomain(
      RemoveDomainRequest request, StreamObserver<RemoveDomainResponse> observer) {
    respond(
        observer,
        () -> {
          String name = DomainName.ofSenders(request.getName());
          domains.remove(name, request.getRelease());
          String users =
              domains
                  .store()
                  .find(name)
                  .map(found ->
                      found.active()
                          ? "The name is now a part of " + found.name() + "."
                          : "No account can send from it until it is added again.")
                  .orElse(
                      "The name is free: accounts without own domains can send from it, unsigned.");
          return RemoveDomainResponse.newBuilder()
              .addNotices(users)
              .addNotices(DomainViews.removalNotice(name))
              .build();
        });
  }
}
