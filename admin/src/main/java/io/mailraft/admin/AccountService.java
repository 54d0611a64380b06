package io.mailraft.admin;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.stub.StreamObserver;
import io.mailraft.admin.audit.AuditEntries;
import io.mailraft.admin.call.Caller;
import io.mailraft.admin.call.ErrorStatus;
import io.mailraft.admin.domain.DomainViews;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.AddKeyResponse;
import io.mailraft.api.admin.CreateLoginRequest;
import io.mailraft.api.admin.CreateLoginResponse;
import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.admin.EndSessionsRequest;
import io.mailraft.api.admin.EndSessionsResponse;
import io.mailraft.api.admin.GetAccountRequest;
import io.mailraft.api.admin.ImportAccountsRequest;
import io.mailraft.api.admin.ImportAccountsResponse;
import io.mailraft.api.admin.ListAccountsRequest;
import io.mailraft.api.admin.ListAccountsResponse;
import io.mailraft.api.admin.ListAuditEntriesRequest;
import io.mailraft.api.admin.ListAuditEntriesResponse;
import io.mailraft.api.admin.ListSessionsRequest;
import io.mailraft.api.admin.ListSessionsResponse;
import io.mailraft.api.admin.RemoveAccountRequest;
import io.mailraft.api.admin.RemoveAccountResponse;
import io.mailraft.api.admin.RemoveKeyRequest;
import io.mailraft.api.admin.RemoveKeyResponse;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.WhoAmIRequest;
import io.mailraft.api.admin.WhoAmIResponse;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.value.AsciiCase;
import io.mailraft.config.value.DomainName;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.raft.Formats;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.account.AccountStore;
import io.mailraft.security.account.GeneratedCredentials;
import io.mailraft.security.account.Reservations;
import io.mailraft.security.auth.ConsoleSessions;
import io.mailraft.security.domain.Domain;
import io.mailraft.security.domain.Domains;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** gRPC service for accounts, API keys, logins to the web console and the audit log. */
public final class AccountService extends AccountsGrpc.AccountsImplBase {
  private static final int USERS_FILE_CHARS_MAX = 4 << 20;
  private static final int AUDIT_ENTRIES_DEFAULT = 100;
  private static final int AUDIT_ENTRIES_MAX = 1000;

  /** A program can remove accounts faster than the operations for their mail end. */
  private static final Duration OPERATIONS_WAIT = Duration.ofSeconds(3);

  private final AccountStore accounts;
  private final ConsoleSessions sessions;
  private final AuditEntries audit;
  private final MailraftConfig config;
  private final QueueAdministration queue;
  private final Domains domains;
  private final DomainViews views;

  /**
   * @param config settings of this node, for the addresses of its listeners
   */
  public AccountService(
      AccountStore accounts,
      ConsoleSessions sessions,
      AuditEntries audit,
      MailraftConfig config,
      QueueAdministration queue,
      Domains domains,
      DomainViews views) {
    this.queue = queue;
    this.domains = domains;
    this.views = views;
    this.accounts = accounts;
    this.sessions = sessions;
    this.audit = audit;
    this.config = config;
  }

  @Override
  public void listAccounts(
      ListAccountsRequest request, StreamObserver<ListAccountsResponse> observer) {
    ErrorStatus.respond(
        observer,
        () -> {
          AccountStore.Page page = accounts.list(request.getCursor());
          return ListAccountsResponse.newBuilder()
              .addAllAccounts(page.accounts().stream().map(this::withDomains).toList())
              .setNext(page.more() ? page.accounts().getLast().getName() : "")
              .build();
        });
  }

  @Override
  public void getAccount(GetAccountRequest request, StreamObserver<AccountInfo> observer) {
    ErrorStatus.respond(observer, () -> withDomains(accounts.get(request.getName())));
  }

  @Override
  public void setAccount(SetAccountRequest request, StreamObserver<AccountInfo> observer) {
    ErrorStatus.respond(
        observer,
        () -> {
          checkOwnZone(request.getAccount().getOwnZone());
          checkNotSuspended(request.getAccount().getName());
          return set(request);
        });
  }

  private AccountInfo set(SetAccountRequest request) throws AccountException, QueueException {
    String name = request.getAccount().getName();
    List<String> named =
        request.getAccount().getDomainsList().stream()
            .map(DomainName::ofSenders)
            .distinct()
            .sorted()
            .toList();
    boolean exists = accounts.exists(name);
    if (exists
        && !request.getCreate()
        && !named.isEmpty()
        && !named.equals(withDomains(accounts.get(name)).getDomainsList())) {
      throw new IllegalArgumentException(
          "the domains of an existing account are changed with the domain; see \"mailraft domain set --help\"");
    }
    String zoneBefore = exists ? accounts.get(name).getOwnZone() : "";
    AccountInfo account =
        accounts.set(request.getAccount(), request.getPassword(), request.getCreate());
    List<String> notices = new ArrayList<>();
    if (exists && !account.getOwnZone().isEmpty() && !account.getOwnZone().equals(zoneBefore)) {
      notices.add(moveMail(account));
    }
    for (String each : exists ? List.<String>of() : named) {
      Set<String> before = views.senders(each);
      Domain domain = domains.addOwner(each, account.getId());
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
      if (domain.keys().isEmpty()) {
        notices.add(
            each
                + " has no DKIM key yet. To get one, and all DNS records: "
                + ShellCommand.of("mailraft domain add %s", each));
      }
    }
    return withDomains(account).toBuilder().addAllNotices(notices).build();
  }

  private AccountInfo withDomains(AccountInfo account) {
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

  /** A suspension refers to a name, and still holds the mail of a removed account. */
  private void checkNotSuspended(String name) {
    if (queue.cluster().targets().find(SuspensionTarget.Kind.ACCOUNT, name).isPresent()
        && !accounts.exists(name)) {
      throw new IllegalArgumentException(
          "the name "
              + name
              + " is suspended; choose another one, or cancel its mail and run "
              + ShellCommand.inQuotes("mailraft resume --account %s", name));
    }
  }

  private void checkOwnZone(String zone) {
    if (!zone.isEmpty()
        && queue.settings().filter(current -> current.zones().containsKey(zone)).isEmpty()) {
      throw new IllegalArgumentException(
          "the cluster document has no zone "
              + zone
              + "; add it first with \"mailraft config apply\", or remove the own zone with --own-zone ''");
    }
  }

  @Override
  public void removeAccount(
      RemoveAccountRequest request, StreamObserver<RemoveAccountResponse> observer) {
    ErrorStatus.respond(
        observer,
        () -> {
          String name = request.getName();
          AccountInfo account = accounts.get(name);
          // The account goes last, because the call can be repeated only while it exists.
          accounts.expire(name);
          holdMail(account);
          List<Domain> owned = domains.removeAccount(account.getId());
          accounts.remove(name);
          RemoveAccountResponse.Builder response = RemoveAccountResponse.newBuilder();
          owned.forEach(domain -> response.addNotices(removalNotice(domain)));
          settings()
              .webhooks()
              .endpoints()
              .forEach((endpoint, webhook) -> {
                if (webhook.events().accounts().contains(name)) {
                  response.addNotices(
                      "The webhook %s of the cluster document would get the events of a later account %s; remove it."
                          .formatted(endpoint, name));
                }
              });
          return response
              .addNotices(
                  "Its open mail, if any, is held. If you release it, it gets no signature of the account's domains, and fails if they have a new owner. To delete it: "
                      + ShellCommand.of(
                          "mailraft message cancel --account %s --reason removed",
                          AccountIds.exact(account.getId())))
              .build();
        });
  }

  private static String removalNotice(Domain domain) {
    if (domain.stored().getSelfService()) {
      return "The domain " + domain.name() + " is removed with its DKIM keys.";
    }
    return domain.owners().size() > 1
        ? "The domain " + domain.name() + " stays with its other owners."
        : "The domain "
            + domain.name()
            + " is closed: no account can use it. To delete its DKIM keys: "
            + ShellCommand.of("mailraft domain remove %s", domain.name());
  }

  /**
   * Starts an operation for all open mail of an account, after all nodes know of its last change.
   */
  private void changeMail(String id, CreateOperationRequest.Builder operation)
      throws QueueException {
    queue.changes().awaitAllNodes();
    queue.selectionOperations().awaitRoom(OPERATIONS_WAIT);
    var _ =
        queue
            .selectionOperations()
            .create(
                operation
                    .setSelection(Selection.newBuilder().addAccounts(AccountIds.exact(id)))
                    .setAuthor(Caller.current().name())
                    .setRun(true)
                    .build());
  }

  private void holdMail(AccountInfo account) throws QueueException {
    try {
      changeMail(
          account.getId(),
          CreateOperationRequest.newBuilder()
              .setOperation("hold")
              .setReason("the account was removed"));
    } catch (QueueException e) {
      throw new QueueException(
          e.reason(),
          "the account %s cannot log in any more, but is not removed, because its mail is not held (%s); repeat the removal"
              .formatted(account.getName(), e.getMessage()),
          e);
    }
  }

  /** Moves the open mail of an account to its new own zone, and returns a notice. */
  private String moveMail(AccountInfo account) {
    String zone = account.getOwnZone();
    String reason = "the account has its own zone";
    try {
      changeMail(
          account.getId(),
          CreateOperationRequest.newBuilder().setOperation("move").setZone(zone).setReason(reason));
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

  @Override
  public void addKey(AddKeyRequest request, StreamObserver<AddKeyResponse> observer) {
    ErrorStatus.respond(
        observer,
        () -> {
          Optional<Account> caller = Account.of(ServiceRequestContext.current());
          AddKeyResponse added =
              caller.isPresent()
                  ? accounts.addKey(request, caller.get())
                  : accounts.addKey(request);
          AccountInfo account = withDomains(accounts.get(request.getAccount()));
          return added.toBuilder()
              .setUsage(
                  added.getKey().getSes()
                      ? GeneratedCredentials.textOfSesKey(added, config)
                      : GeneratedCredentials.ofKey(account, added, config).text())
              .build();
        });
  }

  @Override
  public void removeKey(RemoveKeyRequest request, StreamObserver<RemoveKeyResponse> observer) {
    ErrorStatus.respond(
        observer,
        () ->
            RemoveKeyResponse.newBuilder()
                .addAllCreated(
                    accounts.removeKey(
                        request.getAccount(), request.getId(), request.getKeepCreated()))
                .build());
  }

  @Override
  public void importAccounts(
      ImportAccountsRequest request, StreamObserver<ImportAccountsResponse> observer) {
    ErrorStatus.respond(
        observer,
        () -> {
          if (request.getUsersFile().length() > USERS_FILE_CHARS_MAX) {
            throw new IllegalArgumentException(
                "the users file is larger than 4 MiB; split it into several files");
          }
          AccountStore.Imported imported = accounts.importFile(request.getUsersFile());
          return ImportAccountsResponse.newBuilder()
              .setAdded(imported.added())
              .addAllExisting(imported.existing())
              .build();
        });
  }

  @Override
  public void createLogin(
      CreateLoginRequest request, StreamObserver<CreateLoginResponse> observer) {
    ErrorStatus.respond(
        observer,
        () -> {
          Caller caller = Caller.current();
          if (!caller.adminPort() && !sessions.settings().passwords()) {
            throw new AccountException(
                AccountException.Reason.FORBIDDEN,
                "with console.passwords: false, only \"mailraft console login\" on a node creates login links");
          }
          // Without a name, an account gets a session of its own. Its changes must not appear as
          // those of an operator.
          String account =
              request.getAccount().isEmpty() && !caller.adminPort()
                  ? caller.name()
                  : request.getAccount();
          ConsoleSessions.Token token =
              account.isEmpty()
                  ? sessions.createOperatorLogin(caller.name())
                  : sessions.createLogin(account);
          return CreateLoginResponse.newBuilder()
              .setUrl(GeneratedCredentials.url(config) + "/#login=" + token.text())
              .setUntilMillis(token.untilMillis())
              .build();
        });
  }

  @Override
  public void listSessions(
      ListSessionsRequest request, StreamObserver<ListSessionsResponse> observer) {
    ErrorStatus.respond(
        observer, () -> ListSessionsResponse.newBuilder().addAllSessions(sessions.list()).build());
  }

  @Override
  public void endSessions(
      EndSessionsRequest request, StreamObserver<EndSessionsResponse> observer) {
    ErrorStatus.respond(
        observer,
        () -> {
          String account = request.getAccount();
          if (!request.getId().isEmpty()) {
            if (request.getAll() || !account.isEmpty()) {
              throw new IllegalArgumentException(
                  "both one session and several are given; choose one");
            }
            sessions.endById(request.getId());
            return EndSessionsResponse.newBuilder().setSessions(1).build();
          }
          if (request.getAll() && !account.isEmpty()) {
            throw new IllegalArgumentException(
                "both the account " + account + " and all sessions are given; choose one");
          }
          ConsoleSessions.Ended ended =
              sessions.endAll(session ->
                  request.getAll()
                      || (session.getOperator()
                          ? account.isEmpty()
                          : AsciiCase.equal(session.getAccount(), account)));
          return EndSessionsResponse.newBuilder()
              .setSessions(ended.sessions())
              .setLogins(ended.logins())
              .build();
        });
  }

  @Override
  public void whoAmI(WhoAmIRequest request, StreamObserver<WhoAmIResponse> observer) {
    ErrorStatus.respond(
        observer,
        () ->
            WhoAmIResponse.newBuilder()
                .setName(Caller.current().name())
                .setFormatLevel(Formats.LEVEL)
                .addAllRoles(Caller.current().roles().stream().sorted().toList())
                .setSessionUntilMillis(
                    ConsoleSessions.Session.of(ServiceRequestContext.current())
                        .map(ConsoleSessions.Session::untilMillis)
                        .orElse(0L))
                .build());
  }

  @Override
  public void listAuditEntries(
      ListAuditEntriesRequest request, StreamObserver<ListAuditEntriesResponse> observer) {
    ErrorStatus.respond(
        observer,
        () -> {
          int limit = request.getLimit() == 0 ? AUDIT_ENTRIES_DEFAULT : request.getLimit();
          AuditEntries.Page page =
              audit.list(
                  request.getCursor(),
                  Math.clamp(limit, 1, AUDIT_ENTRIES_MAX),
                  request.getAccount(),
                  request.getText(),
                  Caller.current().mayCall(Role.ADMIN));
          return ListAuditEntriesResponse.newBuilder()
              .addAllEntries(page.entries())
              .setNext(page.more() ? page.entries().getLast().getId() : "")
              .build();
        });
  }
}
