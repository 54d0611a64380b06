package io.mailraft.admin;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.stub.StreamObserver;
import io.mailraft.admin.account.AccountChanges;
import io.mailraft.admin.account.AccountRemovals;
import io.mailraft.admin.audit.AuditEntries;
import io.mailraft.admin.call.Caller;
import io.mailraft.admin.call.ErrorStatus;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.AddKeyResponse;
import io.mailraft.api.admin.CreateLoginRequest;
import io.mailraft.api.admin.CreateLoginResponse;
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
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.UpdateAccountRequest;
import io.mailraft.api.admin.WhoAmIRequest;
import io.mailraft.api.admin.WhoAmIResponse;
import io.mailraft.config.MailraftConfig;
import io.mailraft.replication.raft.Formats;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.account.AccountStore;
import io.mailraft.security.account.GeneratedCredentials;
import io.mailraft.security.account.KeyRemoval;
import io.mailraft.security.auth.ConsoleSessions;
import java.util.Optional;

/** gRPC service for accounts, API keys, logins to the web console and the audit log. */
public final class AccountService extends AccountsGrpc.AccountsImplBase {
  private static final int USERS_FILE_CHARS_MAX = 4 << 20;
  private static final int AUDIT_ENTRIES_DEFAULT = 100;
  private static final int AUDIT_ENTRIES_MAX = 1000;

  private final AccountStore accounts;
  private final ConsoleSessions sessions;
  private final AuditEntries audit;
  private final MailraftConfig config;
  private final AccountChanges changes;
  private final AccountRemovals removals;

  /**
   * @param config settings of this node, for the addresses of its listeners
   */
  public AccountService(
      AccountStore accounts,
      ConsoleSessions sessions,
      AuditEntries audit,
      MailraftConfig config,
      AccountChanges changes,
      AccountRemovals removals) {
    this.changes = changes;
    this.removals = removals;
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
              .addAllAccounts(page.accounts().stream().map(changes::withDomains).toList())
              .setNext(page.more() ? page.accounts().getLast().getName() : "")
              .build();
        });
  }

  @Override
  public void getAccount(GetAccountRequest request, StreamObserver<AccountInfo> observer) {
    ErrorStatus.respond(observer, () -> changes.withDomains(accounts.get(request.getName())));
  }

  @Override
  public void setAccount(SetAccountRequest request, StreamObserver<AccountInfo> observer) {
    ErrorStatus.respond(observer, () -> changes.set(request));
  }

  @Override
  public void updateAccount(UpdateAccountRequest request, StreamObserver<AccountInfo> observer) {
    ErrorStatus.respond(observer, () -> changes.update(request));
  }

  @Override
  public void removeAccount(
      RemoveAccountRequest request, StreamObserver<RemoveAccountResponse> observer) {
    ErrorStatus.respond(
        observer,
        () ->
            RemoveAccountResponse.newBuilder()
                .addAllNotices(removals.remove(request, Caller.current().name()))
                .build());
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
          AccountInfo account = changes.withDomains(accounts.get(request.getAccount()));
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
        () -> {
          KeyRemoval.Result result =
              accounts.removeKey(
                  request.getAccount(),
                  request.getId(),
                  KeyRemoval.of(request.getKeepCreated(), request.getRemoveDomains()));
          return RemoveKeyResponse.newBuilder()
              .addAllCreated(request.getKeepCreated() ? result.kept() : result.removed())
              .addAllKept(result.kept())
              .build();
        });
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
          if (ended.sessions() + ended.logins() == 0) {
            sessions.checkAccount(account);
          }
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
          if (page.entries().isEmpty()
              && request.getCursor().isEmpty()
              && request.getText().isEmpty()) {
            sessions.checkAccount(request.getAccount());
          }
          return ListAuditEntriesResponse.newBuilder()
              .addAllEntries(page.entries())
              .setNext(page.more() ? page.entries().getLast().getId() : "")
              .build();
        });
  }
}
