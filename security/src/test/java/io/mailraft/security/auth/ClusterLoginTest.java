package io.mailraft.security.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.AddKeyResponse;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.config.node.AccessRight;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.security.account.AccessFixtures;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.AccountLimits;
import io.mailraft.security.account.AccountStore;
import io.mailraft.security.account.ClusterAccounts;
import io.mailraft.security.account.Credentials;
import io.mailraft.security.account.Credentials.Password;
import io.mailraft.security.account.Credentials.Token;
import io.mailraft.security.account.KeyRemoval;
import io.mailraft.security.account.OwnKeys;
import io.mailraft.security.account.SesKeys;
import io.mailraft.security.secrets.SecretStore;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Logins with accounts of the cluster, and their end. No cached login expires during a test,
 * because the monotonic clock stands still.
 */
@InTier(Tier.CLUSTER)
class ClusterLoginTest extends AuthenticatorCase {
  private static final String PASSWORD = "correct horse";
  private static final AuthResult EXPIRED =
      new AuthResult.Refused("the account or its API key has expired");

  private static final AtomicInteger NAMES = new AtomicInteger();
  private static Queue queue;
  private static ClusterAccounts cluster;
  private static SesKeys sesKeys;

  private final AtomicLong nowMillis = new AtomicLong(System.currentTimeMillis());
  private AccountStore store;
  private Authenticator authenticator;
  private String name;

  /** Hook that accepts all logins by SMTP for the account that their password names. */
  private record SmtpHook(boolean isReady) implements PluginLogins {
    @Override
    public boolean exist() {
      return true;
    }

    @Override
    public boolean hasRunningHook() {
      return true;
    }

    @Override
    public boolean splitsTokens() {
      return true;
    }

    @Override
    public CompletableFuture<AuthResult> authenticate(
        Credentials credentials, InetAddress client, Transport transport) {
      return CompletableFuture.completedFuture(
          transport == Transport.SMTP && credentials instanceof Password given
              ? new AuthResult.Accepted(Account.ofHook(given.password(), AccountLimits.NONE))
              : new AuthResult.Denied());
    }
  }

  @BeforeAll
  static void startQueue(@TempDir Path data) throws Exception {
    queue = LoneQueue.start(data);
    cluster = new ClusterAccounts(queue.entries());
    SecretsKey key = SecretsKey.open(data.resolve("secrets.key"));
    SecretsKeyAgreement agreement =
        new SecretsKeyAgreement("n1", key, false, queue.entries(), List::of);
    sesKeys = new SesKeys(queue.entries(), new SecretStore(key, agreement, queue.entries()));
    cluster.start();
    Await.until(TIMEOUT, "the accounts are read", cluster::isReady);
  }

  @AfterAll
  static void stopQueue() throws Exception {
    cluster.close();
    queue.close();
  }

  @BeforeEach
  void start() throws IOException {
    store =
        new AccountStore(
            queue.entries(), cluster, sesKeys, cluster::accounts, _ -> false, this::now);
    name = "account" + NAMES.incrementAndGet();
    authenticator = authenticator(Optional.empty(), new SmtpHook(true));
  }

  private Authenticator authenticator(Optional<Path> users, PluginLogins hooks) throws IOException {
    return authenticator(AccessFixtures.access(users), hooks, cluster, this::now);
  }

  private Instant now() {
    return Instant.ofEpochMilli(nowMillis.get());
  }

  private AccountInfo.Builder account() {
    return AccountInfo.newBuilder().setName(name).addRoles(Role.SEND);
  }

  private void set(AccountInfo.Builder account, String password) throws Exception {
    var _ =
        store.set(
            SetAccountRequest.newBuilder().setAccount(account).setPassword(password).build(),
            (_, _) -> {});
  }

  private AddKeyResponse addKey(long untilMillis) throws Exception {
    return store.addKey(
        AddKeyRequest.newBuilder().setAccount(name).setUntilMillis(untilMillis).build());
  }

  private Account logIn(Credentials credentials) {
    AuthResult result = authenticator.authenticate(credentials, HERE, Transport.SMTP).join();
    assertThat(result).isInstanceOf(AuthResult.Accepted.class);
    Account account = ((AuthResult.Accepted) result).account();
    assertThat(authenticator.isCurrent(account)).isTrue();
    return account;
  }

  private Credentials byHook() {
    return new Password("known to the hook", name);
  }

  @Test
  void i12_all_logins_and_sessions_of_an_account_end_when_it_expires() throws Exception {
    set(account().setUntilMillis(nowMillis.get() + 1000), PASSWORD);
    List<Credentials> ways =
        List.of(new Password(name, PASSWORD), new Token(addKey(0).getSecret()), byHook());
    nowMillis.addAndGet(999);
    List<Account> sessions = ways.stream().map(this::logIn).toList();

    nowMillis.incrementAndGet();

    for (Credentials way : ways) {
      assertThat(ask(authenticator, way, HERE)).isEqualTo(EXPIRED);
    }
    assertThat(sessions).noneMatch(authenticator::isCurrent);
  }

  @Test
  void i12_a_call_that_outlives_its_account_gets_no_hint_with_another_account() throws Exception {
    set(account().setName(name + "x"), "");
    set(account(), PASSWORD);
    Account caller = logIn(new Password(name, PASSWORD));
    var _ = store.remove(name, "", "test", List::of);
    OwnKeys keys = new OwnKeys(store);

    assertThatThrownBy(() -> store.get(name)).hasMessageContaining("did you mean");
    for (ThrowingCallable call :
        List.<ThrowingCallable>of(
            () -> keys.list(caller),
            () -> keys.lineage(caller),
            () -> keys.remove(caller, "mr_unknown", KeyRemoval.KEY_ONLY))) {
      assertThatThrownBy(call).hasMessage("the account or key of this request was removed");
    }
  }

  @Test
  void i12_a_key_expires_before_its_account() throws Exception {
    set(account().setUntilMillis(nowMillis.get() + 2000), "");
    Token early = new Token(addKey(nowMillis.get() + 1000).getSecret());
    Token late = new Token(addKey(nowMillis.get() + 3000).getSecret());
    Account session = logIn(early);

    nowMillis.addAndGet(1000);
    assertThat(ask(authenticator, early, HERE)).isEqualTo(EXPIRED);
    assertThat(authenticator.isCurrent(session)).isFalse();
    assertThat(ask(authenticator, late, HERE)).isEqualTo(admitted(name));

    nowMillis.addAndGet(1000);
    assertThat(ask(authenticator, late, HERE)).isEqualTo(EXPIRED);
  }

  @Test
  void i12_a_replaced_password_and_a_removed_key_stop_working_at_once() throws Exception {
    set(account(), PASSWORD);
    AddKeyResponse key = addKey(0);
    Token token = new Token(key.getSecret());
    Account byKey = logIn(token);
    store.removeKey(name, key.getKey().getId(), KeyRemoval.WITH_CREATED);
    assertThat(ask(authenticator, token, HERE)).isEqualTo(new AuthResult.Denied());
    assertThat(authenticator.isCurrent(byKey)).isFalse();

    Account byPassword = logIn(new Password(name, PASSWORD));
    set(account(), "another password");
    assertThat(ask(authenticator, name, PASSWORD)).isEqualTo(new AuthResult.Denied());
    assertThat(authenticator.isCurrent(byPassword)).isFalse();
  }

  @Test
  void i12_a_session_ends_with_its_password_in_the_users_file() throws Exception {
    AccessFixtures.add(users(), name, PASSWORD);
    authenticator = authenticator(Optional.of(users()), PluginLogins.NONE);
    Account session = logIn(new Password(name, PASSWORD));
    AccessFixtures.add(users(), name, "another password");
    Authenticator reloaded = authenticator(Optional.of(users()), PluginLogins.NONE);
    assertThat(reloaded.isCurrent(session)).isFalse();
    assertThat(reloaded.find(name, session.credential())).as("session of the console").isEmpty();
  }

  @Test
  void i12_networks_apply_to_keys_and_to_logins_by_a_hook() throws Exception {
    set(account().addNetworks(HERE.getHostAddress() + "/32"), "");
    for (Credentials way : List.of(new Token(addKey(0).getSecret()), byHook())) {
      assertThat(ask(authenticator, way, HERE)).isEqualTo(admitted(name));
      assertThat(ask(authenticator, way, THERE))
          .isEqualTo(new AuthResult.Refused("the account cannot be used from your address"));
    }
  }

  @Test
  void i12_a_login_by_a_hook_follows_the_account_with_its_name() throws Exception {
    Account beforeAccount = logIn(byHook());
    set(account().addRoles(Role.ADMIN), "");
    assertThat(authenticator.isCurrent(beforeAccount)).isFalse();

    Account sender = logIn(byHook());
    assertThat(sender.rights()).containsExactlyInAnyOrder(AccessRight.SEND, AccessRight.MANAGE);
    set(account().clearRoles().addRoles(Role.READ), "");
    assertThat(authenticator.isCurrent(sender)).isFalse();
    assertThat(logIn(byHook()).rights()).isEmpty();
  }

  @Test
  void i12_the_answer_of_a_hook_counts_only_for_its_transport() throws Exception {
    assertThat(ask(authenticator, byHook(), HERE, Transport.SMTP)).isEqualTo(admitted(name));
    assertThat(ask(authenticator, byHook(), HERE, Transport.HTTP))
        .isEqualTo(new AuthResult.Denied());
  }

  @Test
  void only_unknown_names_wait_for_the_hooks_of_the_cluster() throws Exception {
    set(account(), PASSWORD);
    Authenticator starting = authenticator(Optional.empty(), new SmtpHook(false));
    assertThat(ask(starting, byHook(), HERE)).isEqualTo(new AuthResult.Unavailable());
    assertThat(ask(starting, name, PASSWORD)).isEqualTo(admitted(name));
  }

  @Test
  void i12_a_later_account_with_the_same_name_replaces_an_id() throws Exception {
    set(account(), "");
    String id = store.get(name).getId();
    assertThat(authenticator.directory().isReplaced(id)).isFalse();
    var _ = store.remove(name, "", "test", List::of);
    queue.entries().delete(AccountStore.REMOVALS, name);
    assertThat(authenticator.directory().isReplaced(id)).isFalse();
    set(account(), "");
    assertThat(authenticator.directory().isReplaced(id)).isTrue();
  }

  @Test
  void a_node_has_accounts_if_the_cluster_or_a_hook_has_some() throws Exception {
    set(account(), "");
    assertThat(authenticator(Optional.empty(), PluginLogins.NONE).hasAccounts()).isTrue();
    var withoutFile = AccessFixtures.access(Optional.empty());
    assertThat(authenticator(withoutFile, new SmtpHook(true)).hasAccounts()).isTrue();
    assertThat(authenticator(withoutFile, PluginLogins.NONE).hasAccounts()).isFalse();
  }
}
