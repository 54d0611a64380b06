package io.mailraft.security.auth;

import com.github.benmanes.caffeine.cache.AsyncCache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.collect.Sets;
import com.google.common.hash.Hashing;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.CurrentSettings;
import io.mailraft.config.node.AccessConfig;
import io.mailraft.config.node.ListenerAuth;
import io.mailraft.queue.model.AccountDirectory;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.limit.ClientNetwork;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.ApiKey;
import io.mailraft.security.account.ClusterAccount;
import io.mailraft.security.account.ClusterAccounts;
import io.mailraft.security.account.Credentials;
import io.mailraft.security.account.Credentials.Password;
import io.mailraft.security.account.Credentials.Token;
import io.mailraft.security.account.DomainOwners;
import io.mailraft.security.account.PasswordHash;
import io.mailraft.security.account.Reservations;
import io.mailraft.security.account.SendingPolicy;
import io.mailraft.security.account.UsersFile;
import io.mailraft.security.auth.LoginLimiter.Login;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import javax.crypto.spec.SecretKeySpec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks credentials. An account of the cluster comes before one of the users file with the same
 * name. The hooks of the cluster document decide about all other names.
 *
 * <p>The limits on password guessing ({@link LoginLimiter}) apply first. If a client sends equal
 * credentials several times in parallel, they are checked once. A successful login is cached for
 * its client for {@code access.loginCacheTime}. The cache key is an HMAC with a key of this
 * process, so the cache holds no secrets. Password hashes are computed on a small thread pool, so
 * that a flood of logins does not use the memory and processors that mail needs.
 */
public final class Authenticator implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Authenticator.class);
  private static final String MAC = "HmacSHA256";
  private static final String HOOK = "hook ";
  private static final int CACHED_MAX = 100_000;

  /**
   * Time after which a throttled login is answered. The delay slows guessing down and hides whether
   * the password was checked.
   */
  private static final Duration LIMITED_ANSWER_DELAY = Duration.ofSeconds(1);

  /** Most answers that are delayed at a time. Further answers are sent at once. */
  private static final int DELAYED_ANSWERS_MAX = 1000;

  private final ClusterAccounts cluster;
  private final Optional<ConsoleSessions> sessions;

  private final InstantSource clock;
  private final Optional<UsersFile> users;
  private final PluginLogins plugins;
  private final LoginLimiter limiter;
  private final AsyncCache<ByteBuffer, AuthResult> results;
  private final Semaphore delayedAnswers = new Semaphore(DELAYED_ANSWERS_MAX);
  private final PasswordChecks checks;
  private final SecretKeySpec key;
  private final PasswordHash defaultDummyHash;
  private volatile Consumer<Account> loginListener = _ -> {};

  private volatile DomainOwners domains = DomainOwners.NONE;
  private volatile CurrentSettings document = () -> Optional.of(ClusterDocumentSettings.NONE);

  /**
   * Account with a password.
   *
   * @param hash empty if the account has only API keys
   * @param revision changes with the account, if it is one of the cluster
   */
  private record KnownAccount(Account account, Optional<PasswordHash> hash, long revision) {}

  /**
   * Reads the users file.
   *
   * @param cluster accounts of the cluster
   * @param plugins logins that hooks of the cluster document check
   * @param clock clock for the expiry of accounts
   * @param nanoTime monotonic clock, like {@link System#nanoTime}
   * @throws IOException if the users file cannot be used; the message names file and line
   */
  public Authenticator(
      AccessConfig config,
      FileWatcher watcher,
      ClusterAccounts cluster,
      PluginLogins plugins,
      InstantSource clock,
      LongSupplier nanoTime)
      throws IOException {
    this.cluster = cluster;
    this.plugins = plugins;
    this.sessions = cluster.store().map(entries -> new ConsoleSessions(entries, this, clock));

    this.clock = clock;
    SecureRandom random = new SecureRandom();
    byte[] secret = new byte[32];
    random.nextBytes(secret);
    this.key = new SecretKeySpec(secret, MAC);
    this.defaultDummyHash = PasswordHash.ofNoPassword(random);
    this.limiter = new LoginLimiter(config, nanoTime);
    this.results =
        Caffeine.newBuilder()
            .maximumSize(CACHED_MAX)
            .expireAfterWrite(config.loginCacheTime())
            .ticker(nanoTime::getAsLong)
            .buildAsync();
    this.checks = new PasswordChecks(config.maxPasswordChecks());
    if (config.usersFile().isPresent()) {
      Path file = config.usersFile().get();
      UsersFile read = new UsersFile(file);
      users = Optional.of(read);
      watcher.add("users file " + file, List.of(file), read::reload);
      LOG.info("users file loaded file={} accounts={}", file, read.count());
    } else {
      users = Optional.empty();
    }
  }

  /** Returns the sessions of the web console; empty without a cluster. */
  public Optional<ConsoleSessions> sessions() {
    return sessions;
  }

  /** Sets the sources of the domains and of the cluster document. Call before the first login. */
  public void follow(DomainOwners owners, CurrentSettings current) {
    domains = owners;
    document = current;
    sessions.ifPresent(all -> all.follow(current));
  }

  /** Sets the listener for successful logins, cached or not. It must not block. */
  public void onLogin(Consumer<Account> listener) {
    loginListener = listener;
  }

  /** Returns whether there are accounts, in the cluster, in the users file or behind a hook. */
  public boolean hasAccounts() {
    return hasExternalAccounts() || cluster.count() > 0;
  }

  /** Returns whether a users file is set, or a hook checks logins. */
  public boolean hasExternalAccounts() {
    return users.isPresent() || plugins.exist();
  }

  /**
   * Returns whether the clients of a listener must authenticate now. A plugin that has not started
   * may have nothing to do with logins, so its {@code onError} decides about their mail instead.
   */
  public boolean isRequiredBy(ListenerAuth listener) {
    return listener.required() || (listener.requiredWithHook() && plugins.hasRunningHook());
  }

  /** Returns the domains and zones that accounts have; empty before the accounts have been read. */
  public Optional<Reservations> reservations() {
    return cluster
        .ownZones()
        .flatMap(zones -> document.get().map(current -> new Reservations(domains, zones, current)));
  }

  /**
   * Returns the settings for the mail of the account with an id; the defaults if it is no account
   * of the cluster.
   */
  public SendingPolicy policy(String accountId) {
    return cluster.policy(accountId);
  }

  /** Returns the accounts of the cluster, and those of the users file that they do not hide. */
  public Stream<Account> accounts() {
    return Stream.concat(
        cluster.accounts(),
        users.stream()
            .flatMap(UsersFile::accounts)
            .filter(account -> cluster.find(account.name()).isEmpty()));
  }

  /** Returns the names of {@link #accounts}. */
  public List<String> names() {
    return accounts().map(Account::name).toList();
  }

  /**
   * Returns whether an account can have a name. If a hook checks logins, each name is possible,
   * because a hook cannot list its accounts, except for another case of a known name.
   */
  public boolean mayExist(String name) {
    return cluster.find(name).isPresent()
        || isInUsersFile(name)
        || !isReady()
        || !plugins.isReady()
        || (plugins.exist() && accounts().noneMatch(known -> known.name().equalsIgnoreCase(name)));
  }

  /** Returns whether the users file has an account, which one of the cluster may hide. */
  public boolean isInUsersFile(String name) {
    return users.flatMap(file -> file.find(name)).isPresent();
  }

  /** Checks credentials. The future never completes with an exception. */
  public CompletableFuture<AuthResult> authenticate(
      Credentials credentials, InetAddress client, Transport transport) {
    if (!credentials.isSound()) {
      return CompletableFuture.completedFuture(new AuthResult.Denied());
    }
    long beginNanos = System.nanoTime();
    String site = ClientNetwork.of(client);
    Login login = begin(site, accountName(credentials));
    if (login.isLimited()) {
      return delayed(login.limited(), beginNanos);
    }
    ByteBuffer digest = digest(credentials, site, transport);
    CompletableFuture<AuthResult> result =
        results.get(digest, (_, _) -> check(credentials, client, transport, login));
    return result
        .whenComplete((found, failure) -> {
          if (!(found instanceof AuthResult.Accepted)) {
            results.asMap().remove(digest, result);
          }
        })
        .thenCompose(found -> answer(login, found, client, beginNanos));
  }

  /** Returns whether the accounts of the cluster have been read. */
  public boolean isReady() {
    return cluster.isReady();
  }

  /**
   * Completes the login of a request with the signature of an SES key, with the limits of other
   * logins. The future never completes with an exception.
   *
   * @param valid whether the signature matches the secret of the key
   */
  public CompletableFuture<AuthResult> authenticateSigned(
      String keyId, boolean valid, InetAddress client) {
    long beginNanos = System.nanoTime();
    Login login = begin(ClientNetwork.of(client), keyId);
    if (login.isLimited()) {
      return delayed(login.limited(), beginNanos);
    }
    // A valid signature starts no check, because parallel checks count as failures until they end.
    Optional<Account> account = valid ? cluster.withKey(keyId) : Optional.empty();
    AuthResult found =
        account
            .<AuthResult>map(AuthResult.Accepted::new)
            .or(login::startCheck)
            .orElseGet(() -> {
              String name = ApiKey.isId(keyId) ? keyId : "(signature)";
              logFailure(client, Transport.HTTP, name, login.endCheck(true));
              return new AuthResult.Denied();
            });
    return answer(login, found, client, beginNanos);
  }

  private Login begin(String site, String accountName) {
    return limiter.begin(site, ByteBuffer.wrap(mac(0, accountName)).getLong());
  }

  private CompletableFuture<AuthResult> answer(
      Login login, AuthResult found, InetAddress client, long beginNanos) {
    AuthResult answer = limited(login.answer(found), client);
    return answer instanceof AuthResult.Throttled
        ? delayed(answer, beginNanos)
        : CompletableFuture.completedFuture(answer);
  }

  /**
   * Checks the limits that do not depend on the credentials. Cached logins need this check, too.
   */
  private AuthResult limited(AuthResult result, InetAddress client) {
    if (!(result instanceof AuthResult.Accepted accepted)) {
      return result;
    }
    Account account =
        accepted.account().credential().isEmpty()
            ? withLimitsOfName(accepted.account())
            : accepted.account();
    Optional<String> problem = problem(account, client);
    if (problem.isEmpty()) {
      loginListener.accept(account);
      return new AuthResult.Accepted(account);
    }
    LOG.atInfo()
        .addKeyValue("client", client.getHostAddress())
        .addKeyValue("account", account.name())
        .log("login refused: {}", problem.get());
    return new AuthResult.Refused(problem.get());
  }

  /**
   * Adds the limits of the account with the same name to a login by a hook, but none of its roles.
   */
  private Account withLimitsOfName(Account login) {
    return known(login.name())
        .map(known ->
            new Account(
                known.account().id(),
                login.name(),
                false,
                Sets.intersection(known.account().rights(), login.rights()),
                known.account().limits().with(login.limits()),
                hookCredential(known)))
        .orElse(login);
  }

  /** Returns a text that changes with the limits of an account. */
  private static String hookCredential(KnownAccount known) {
    return HOOK + known.revision() + " " + known.account().limits().anyDomain();
  }

  private Optional<String> problem(Account account, InetAddress client) {
    if (account.limits().hasEnded(clock.millis())) {
      return Optional.of("the account or its API key has expired");
    }
    return account.limits().allowsClient(client)
        ? Optional.empty()
        : Optional.of(
            (account.limits().keyNetworks().isEmpty() ? "the account" : "the API key")
                + " cannot be used from your address");
  }

  private CompletableFuture<AuthResult> delayed(AuthResult answer, long beginNanos) {
    long leftNanos = LIMITED_ANSWER_DELAY.toNanos() - (System.nanoTime() - beginNanos);
    if (leftNanos <= 0 || !delayedAnswers.tryAcquire()) {
      return CompletableFuture.completedFuture(answer);
    }
    return new CompletableFuture<AuthResult>()
        .completeOnTimeout(answer, leftNanos, TimeUnit.NANOSECONDS)
        .whenComplete((_, _) -> delayedAnswers.release());
  }

  private CompletableFuture<AuthResult> check(
      Credentials credentials, InetAddress client, Transport transport, Login login) {
    Optional<AuthResult> refusal = login.startCheck();
    if (refusal.isPresent()) {
      return CompletableFuture.completedFuture(refusal.get());
    }
    CompletableFuture<AuthResult> found;
    try {
      found = verify(credentials, client, transport, login.rank());
    } catch (RejectedExecutionException e) {
      LOG.warn("password check rejected: queue full or node stopping: {}", e.getMessage());
      found = CompletableFuture.completedFuture(new AuthResult.Unavailable());
    }
    return found.handle((given, failure) -> {
      if (failure != null) {
        LOG.error("authentication failed with an internal error", failure);
      }
      AuthResult result = failure == null ? given : new AuthResult.Unavailable();
      boolean failed = result instanceof AuthResult.Denied;
      boolean limitReached = login.endCheck(failed);
      if (failed) {
        String name =
            credentials instanceof Password named ? ApiKey.masked(named.name()) : "(token)";
        logFailure(client, transport, name, limitReached);
      }
      return result;
    });
  }

  private static void logFailure(
      InetAddress client, Transport transport, String account, boolean limitReached) {
    // A client can choose any name, also one that looks like other fields.
    LOG.atInfo()
        .addKeyValue("client", client.getHostAddress())
        .addKeyValue("transport", transport)
        .addKeyValue("account", account)
        .log("login failed{}", limitReached ? ", further logins are delayed" : "");
  }

  /** Returns an account that this node knows, as it is after a login with its password. */
  Optional<Account> find(String name) {
    return known(name).map(KnownAccount::account);
  }

  /** Returns an account of the cluster, or else of the users file. */
  private Optional<KnownAccount> known(String name) {
    return cluster
        .find(name)
        .map(known -> new KnownAccount(known.account(), known.hash(), known.revision()))
        .or(() ->
            users
                .flatMap(file -> file.find(name))
                .map(user -> new KnownAccount(user.account(), Optional.of(user.hash()), 0)));
  }

  /** Returns the account of a client that a trusted proxy has authenticated. */
  public Account account(String name) {
    return find(name).orElseGet(() -> new Account(name, false));
  }

  /**
   * Returns whether a session may continue to use an account: the account has neither expired nor
   * changed since the login, and its password or API key still exists. A hook is asked only at the
   * login, but the account with the name of its login must not change.
   */
  public boolean isCurrent(Account account) {
    if (account.credential().isEmpty() || account.credential().startsWith(HOOK)) {
      return known(account.name())
              .map(Authenticator::hookCredential)
              .orElse("")
              .equals(account.credential())
          && !account.limits().hasEnded(clock.millis());
    }
    return find(account.name(), account.credential()).filter(account::equals).isPresent();
  }

  /**
   * Returns an account of this node as it is after a login with a password or key; empty if it has
   * expired, or if the password or key does not exist any more.
   *
   * @param credential as in {@link Account}
   */
  Optional<Account> find(String name, String credential) {
    Optional<ClusterAccount> known = cluster.find(name);
    return (known.isPresent()
            ? known.get().withCredential(credential)
            : find(name).filter(account -> account.credential().equals(credential)))
        .filter(account -> !account.limits().hasEnded(clock.millis()));
  }

  private CompletableFuture<AuthResult> verify(
      Credentials credentials, InetAddress client, Transport transport, PasswordChecks.Rank rank) {
    if (!cluster.isReady()) {
      return CompletableFuture.completedFuture(new AuthResult.Unavailable());
    }
    Optional<ApiKey> apiKey = apiKey(credentials);
    if (apiKey.isPresent()) {
      return CompletableFuture.completedFuture(verify(apiKey.get()));
    }
    Optional<Password> local = local(credentials);
    Optional<KnownAccount> account = account(credentials);
    if (account.isEmpty() && !plugins.isReady()) {
      // The HTTP listener is bound before the node has joined. A hook may know the name.
      return CompletableFuture.completedFuture(new AuthResult.Unavailable());
    }
    if (account.isEmpty() && plugins.exist()) {
      return plugins.authenticate(credentials, client, transport);
    }
    String password = local.map(Password::password).orElse("");
    // A check of an unknown name takes as long as that of a known one, to hide which names exist.
    Optional<PasswordHash> known = account.flatMap(KnownAccount::hash);
    PasswordHash hash = known.orElseGet(() -> dummyHash(local.map(Password::name).orElse("")));
    return CompletableFuture.supplyAsync(
        () -> {
          boolean matches = hash.matches(password);
          return matches && known.isPresent()
              ? new AuthResult.Accepted(account.orElseThrow().account())
              : new AuthResult.Denied();
        },
        checks.line(rank));
  }

  /** The key alone names its account. Clients send fixed user names like "apikey" with it. */
  private AuthResult verify(ApiKey key) {
    return cluster
        .login(key)
        .<AuthResult>map(AuthResult.Accepted::new)
        .orElseGet(AuthResult.Denied::new);
  }

  /** Returns whether a client sends an API key. */
  public static boolean isApiKey(Credentials credentials) {
    return apiKey(credentials).isPresent();
  }

  /** Returns the API key that a client sends as a token, or as a password. */
  private static Optional<ApiKey> apiKey(Credentials credentials) {
    return ApiKey.parse(
        switch (credentials) {
          case Password given -> given.password();
          case Token given -> given.text();
        });
  }

  /** Returns the hash to check for an unknown name: one with the same cost. */
  private PasswordHash dummyHash(String name) {
    ByteBuffer seeds = ByteBuffer.wrap(mac(generation(), "n" + name));
    int seed = seeds.getInt();
    long inFile = users.map(UsersFile::count).orElse(0);
    long position = (Integer.toUnsignedLong(seeds.getInt()) * (inFile + cluster.count())) >>> 32;
    return (position < inFile ? users.flatMap(file -> file.anyHash(seed)) : cluster.anyHash(seed))
        .orElse(defaultDummyHash);
  }

  /** Returns the account that the credentials name, if this node knows it. */
  private Optional<KnownAccount> account(Credentials credentials) {
    return local(credentials).flatMap(own -> known(own.name()));
  }

  /**
   * Returns name and password of an account that this node may know. Its token is {@code
   * name.password}.
   */
  private Optional<Password> local(Credentials credentials) {
    return switch (credentials) {
      case Password given -> Optional.of(given);
      case Token given -> {
        int end = given.text().lastIndexOf('.');
        // Name and password may contain dots. The longest known name applies.
        while (end >= 0 && !isKnownName(given.text(), end)) {
          end = given.text().lastIndexOf('.', end - 1);
        }
        yield end < 0
            ? given.asPassword()
            : Optional.of(
                new Password(given.text().substring(0, end), given.text().substring(end + 1)));
      }
    };
  }

  private boolean isKnownName(String token, int nameChars) {
    return nameChars <= Credentials.NAME_CHARS_MAX
        && find(token.substring(0, nameChars)).isPresent();
  }

  /**
   * Returns the name under which failures are counted. Names that differ only in case are one
   * account. A token counts for the name whose password is checked. Tokens that hooks get as they
   * are have no name: many tokens can begin with the same text, for example the header of a JWT.
   * Each of them counts as an account of its own, like each API key.
   */
  private String accountName(Credentials credentials) {
    Optional<ApiKey> apiKey = apiKey(credentials);
    if (apiKey.isPresent()) {
      return apiKey.get().id();
    }
    return switch (credentials) {
      case Password given -> AsciiCase.lower(given.name());
      case Token given when plugins.exist() && !plugins.splitsTokens() ->
          account(credentials)
              .map(known -> AsciiCase.lower(known.account().name()))
              .orElse(given.text());
      case Token given -> local(given).map(own -> AsciiCase.lower(own.name())).orElse(given.text());
    };
  }

  /**
   * Returns the cache key of a successful login, which is valid for one client. The transport is
   * part of the key if the hook decides, because the hook may accept only one transport.
   */
  private ByteBuffer digest(Credentials credentials, String site, Transport transport) {
    Optional<ApiKey> apiKey = apiKey(credentials);
    Optional<KnownAccount> known = apiKey.isEmpty() ? account(credentials) : Optional.empty();
    boolean byTransport = plugins.exist() && apiKey.isEmpty() && known.isEmpty();
    // A changed account gets another key, so that its earlier logins are not used any more.
    long revision =
        apiKey.map(cluster::revision).orElseGet(() -> known.map(KnownAccount::revision).orElse(0L));
    String text =
        switch (credentials) {
          case Password given -> "p" + given.name() + '\0' + given.password();
          case Token given -> "t" + given.text();
        };
    return ByteBuffer.wrap(
        mac(
            generation(),
            (byTransport ? transport.name() : "") + revision + '\0' + site + '\0' + text));
  }

  /** Returns a number that changes with each reload of the users file. */
  private long generation() {
    return users.map(UsersFile::generation).orElse(0L);
  }

  /** Returns an HMAC with the key of this process. */
  private byte[] mac(long generation, String text) {
    return Hashing.hmacSha256(key).hashUnencodedChars(generation + " " + text).asBytes();
  }

  @Override
  public void close() {
    checks.close();
  }

  /** Returns the accounts of the cluster for the queue. */
  public AccountDirectory directory() {
    return new AccountDirectory(
        name -> cluster.find(name).map(found -> found.account().id()),
        id -> policy(id).quota(),
        id -> policy(id).ownZone(),
        cluster::isReady,
        new RegisteredNames(this, () -> domains));
  }

  /** Returns the id for a name; empty if no account has it, and no hook could return it. */
  public Optional<String> idOf(String name) {
    return find(name)
        .map(Account::id)
        .or(() -> Optional.of(name).filter(_ -> plugins.exist() && Credentials.isName(name)));
  }

  /**
   * Returns whether the account with an id exists, and can use all domains. Can block after the
   * start.
   */
  public boolean hasAnyDomain(String id) {
    if (!cluster.isReady()) {
      cluster.awaitCurrent();
    }
    return find(AccountIds.name(id))
        .filter(found -> found.id().equals(id) && found.limits().anyDomain())
        .isPresent();
  }
}
