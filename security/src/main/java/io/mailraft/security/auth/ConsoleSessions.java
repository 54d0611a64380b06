package io.mailraft.security.auth;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SessionInfo;
import io.mailraft.api.credentials.SignInMethod;
import io.mailraft.api.credentials.StoredLogin;
import io.mailraft.api.credentials.StoredSession;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ConsoleSettings;
import io.mailraft.config.document.ConsoleSettings.OpenIdConnect;
import io.mailraft.config.document.CurrentSettings;
import io.mailraft.config.node.AccessRight;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.account.AccountException.Reason;
import io.mailraft.security.account.AccountLimits;
import io.mailraft.security.account.ApiKey;
import io.netty.util.AttributeKey;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Replicated sessions of the web console. Each node accepts them. A session has the present rights
 * of its account, and ends with the password or API key that began it. Thread-safe; calls read the
 * database.
 */
public final class ConsoleSessions {
  /** Validity of a login link. */
  public static final Duration LOGIN_TTL = Duration.ofMinutes(10);

  /** Length of a session. */
  public static final Duration SESSION_TTL = Duration.ofHours(12);

  // A restore must not make links and sessions valid again.
  private static final Namespace<StoredLogin> LOGINS =
      Namespace.of("console-logins", StoredLogin.parser(), EntryBackup.BACKUP_OMITTED);
  private static final Namespace<StoredSession> SESSIONS =
      Namespace.of("console-sessions", StoredSession.parser(), EntryBackup.BACKUP_OMITTED);

  /**
   * Sessions that one account can begin within {@link #SESSION_TTL}. Each of them writes to the log
   * of the cluster.
   */
  private static final int SESSIONS_PER_ACCOUNT_MAX = 50;

  private static final int PAGE = 1000;
  private static final int ID_CHARS = 12;
  private static final int TOKEN_BYTES = 32;

  private final KeyValueStore entries;
  private final Authenticator authenticator;
  private final InstantSource clock;
  private final SecureRandom random = new SecureRandom();
  private volatile CurrentSettings document = Optional::empty;

  ConsoleSessions(KeyValueStore entries, Authenticator authenticator, InstantSource clock) {
    this.entries = entries;
    this.authenticator = authenticator;
    this.clock = clock;
  }

  /** Sets the source of the cluster document, which decides how users can sign in. */
  public void follow(CurrentSettings current) {
    document = current;
  }

  /** Returns how users can sign in now. */
  public ConsoleSettings settings() {
    return document.get().map(ClusterDocumentSettings::console).orElse(ConsoleSettings.DEFAULT);
  }

  /**
   * Secret of a login link or session. {@code toString} does not reveal it.
   *
   * @param untilMillis end of its validity, Unix milliseconds
   */
  public record Token(String text, long untilMillis) {
    @Override
    public String toString() {
      return "a token";
    }
  }

  /**
   * Valid session.
   *
   * @param untilMillis end of the session, Unix milliseconds
   */
  public record Session(Account account, long untilMillis) {
    private static final AttributeKey<Session> KEY = AttributeKey.valueOf(Session.class, "SESSION");

    /** Returns the session of an HTTP request; empty if its client has authenticated otherwise. */
    public static Optional<Session> of(ServiceRequestContext context) {
      return Optional.ofNullable(context.attr(KEY));
    }

    /**
     * Attaches the session and its account to an HTTP request.
     *
     * @param current returns whether the session is still valid
     */
    public void attachTo(ServiceRequestContext context, BooleanSupplier current) {
      account.attachTo(context, current);
      context.setAttr(KEY, this);
    }
  }

  /**
   * Creates a link for an operator who has the token of the admin port. The session has all rights.
   *
   * @param operator name for the audit log
   * @throws QueueException if the result is unknown after a timeout
   */
  public Token createOperatorLogin(String operator) throws QueueException {
    // No account can have this name, so the session owns no messages of an account.
    return createLogin(
        StoredSession.newBuilder().setAccount(operator + ": console").setOperator(true).build());
  }

  /**
   * Creates a link for an account.
   *
   * @throws AccountException if there is no such account, or it cannot use the console
   * @throws QueueException if the result is unknown after a timeout
   */
  public Token createLogin(String name) throws AccountException, QueueException {
    Account account =
        authenticator
            .find(name)
            .orElseThrow(() ->
                new AccountException(
                    Reason.UNKNOWN, UnknownName.ACCOUNT.text(name, authenticator.names())));
    return createLogin(session(account));
  }

  /**
   * Checks the name in a request that has found nothing.
   *
   * @param name empty for no account
   * @throws AccountException if no account can have this name
   */
  public void checkAccount(String name) throws AccountException {
    if (!name.isEmpty() && !authenticator.mayExist(name)) {
      throw new AccountException(
          Reason.UNKNOWN, UnknownName.ACCOUNT.text(name, authenticator.names()));
    }
  }

  private Token createLogin(StoredSession session) throws QueueException {
    Token token = token(LOGIN_TTL);
    StoredLogin login =
        StoredLogin.newBuilder().setSession(session).setUntilMillis(token.untilMillis()).build();
    var _ = entries.write(List.of(LOGINS.put(key(token.text()), login, 0)));
    deleteEnded(LOGINS, StoredLogin::getUntilMillis);
    return token;
  }

  private static StoredSession session(Account account) throws AccountException {
    if (!account.has(AccessRight.READ)) {
      throw new AccountException(
          Reason.INVALID,
          "account " + account.name() + " cannot use the console, which requires the role read");
    }
    return StoredSession.newBuilder()
        .setAccount(account.name())
        .setCredential(account.credential())
        .build();
  }

  /**
   * Begins a session with the token of a login link, which is then used up.
   *
   * @return empty if the token is unknown, used or expired
   * @throws AccountException if the account has begun too many sessions
   * @throws QueueException if the result is unknown after a timeout
   */
  public Optional<Token> begin(String token, InetAddress client)
      throws AccountException, QueueException {
    Optional<Row<StoredLogin>> row = entries.get(LOGINS, key(token));
    Optional<StoredLogin> login = row.map(Row::value);
    if (login.isEmpty()
        || login.get().getUntilMillis() <= clock.millis()
        || account(login.get().getSession()).isEmpty()) {
      return Optional.empty();
    }
    return begin(login.get().getSession(), client, List.of(row.get().deletion()));
  }

  /**
   * Begins a session of a client that has authenticated with a password or API key.
   *
   * @throws AccountException if the account cannot use the console, or has begun too many sessions
   * @throws QueueException if the result is unknown after a timeout
   */
  public Token begin(Account account, InetAddress client) throws AccountException, QueueException {
    if (!settings().passwords()) {
      throw new AccountException(
          Reason.FORBIDDEN,
          "passwords are switched off for the console; use single sign-on or a login link");
    }
    return begin(session(account).toBuilder().setMethod(SignInMethod.PASSWORD).build(), client);
  }

  /**
   * Begins a session of a user whom the provider has authenticated. It has the roles that the
   * cluster document gives to the user's groups at each moment.
   *
   * @throws AccountException if no group of the user has a role, or the user has begun too many
   *     sessions
   * @throws QueueException if the result is unknown after a timeout
   */
  public Token begin(OpenIdConnect provider, OpenIdClient.User user, InetAddress client)
      throws AccountException, QueueException {
    List<String> groups =
        user.groups().stream()
            .distinct()
            .filter(group -> !provider.rights(List.of(group)).isEmpty())
            .toList();
    if (groups.isEmpty()) {
      throw new AccountException(
          Reason.FORBIDDEN, "no group in the claim " + provider.groupsClaim() + " has a role");
    }
    return begin(
        StoredSession.newBuilder()
            .setAccount(accountName(user))
            .setMethod(SignInMethod.SINGLE_SIGN_ON)
            .setIssuer(provider.issuer().toString())
            .addAllGroups(groups)
            .build(),
        client);
  }

  /**
   * Returns the name of a user in the audit log. No account can have it, so the user owns no
   * messages.
   */
  public static String accountName(OpenIdClient.User user) {
    return user.name() + ": sso";
  }

  private Token begin(StoredSession session, InetAddress client)
      throws AccountException, QueueException {
    return begin(session, client, List.of())
        .orElseThrow(() -> new IllegalStateException("two random tokens are equal"));
  }

  private Optional<Token> begin(StoredSession session, InetAddress client, List<EntryChange> login)
      throws AccountException, QueueException {
    if (!session.getOperator() && count(session.getAccount()) >= SESSIONS_PER_ACCOUNT_MAX) {
      throw new AccountException(
          Reason.LIMIT,
          "account %s has begun %d sessions within %d hours; try again later"
              .formatted(session.getAccount(), SESSIONS_PER_ACCOUNT_MAX, SESSION_TTL.toHours()));
    }
    Token token = token(SESSION_TTL);
    List<EntryChange> changes = new ArrayList<>(login);
    changes.add(
        SESSIONS.put(
            key(token.text()),
            session.toBuilder()
                .setAddress(client.getHostAddress())
                .setSinceMillis(clock.millis())
                .setUntilMillis(token.untilMillis())
                .build(),
            0));
    if (!entries.write(changes)) {
      return Optional.empty(); // Somebody else has used the link at the same time.
    }
    deleteEnded(SESSIONS, StoredSession::getUntilMillis);
    return Optional.of(token);
  }

  private int count(String account) {
    return keys(
            SESSIONS,
            session ->
                session.getAccount().equals(account) && session.getUntilMillis() > clock.millis())
        .size();
  }

  /** Returns the keys of the rows that match. */
  private <T> List<String> keys(Namespace<T> namespace, Predicate<T> matches) {
    return entries
        .all(namespace, "")
        .filter(row -> matches.test(row.value()))
        .map(Row::key)
        .toList();
  }

  /** Returns the session with a token; empty if the token is unknown or the session has ended. */
  public Optional<Session> find(String token, InetAddress client) {
    return entries
        .value(SESSIONS, key(token))
        .filter(this::isOpen)
        .flatMap(session ->
            account(session)
                .filter(account -> account.limits().allowsClient(client))
                .map(account -> new Session(account, session.getUntilMillis())));
  }

  /** Returns the sessions that can be used, newest first. */
  public List<SessionInfo> list() {
    return entries
        .all(SESSIONS, "")
        .filter(row -> isOpen(row.value()))
        .flatMap(row -> account(row.value()).map(account -> info(row, account)).stream())
        .sorted(Comparator.comparingLong(SessionInfo::getSinceMillis).reversed())
        .limit(PAGE)
        .toList();
  }

  private static SessionInfo info(Row<StoredSession> row, Account account) {
    StoredSession session = row.value();
    return SessionInfo.newBuilder()
        .setId(row.key().substring(0, ID_CHARS))
        .setAccount(session.getAccount())
        .addAllRoles(
            account.rights().stream().sorted().map(right -> Role.valueOf(right.name())).toList())
        .setMethod(
            switch (session.getMethod()) {
              case PASSWORD -> "password";
              case SINGLE_SIGN_ON -> "single sign-on";
              case LINK, UNRECOGNIZED -> "link";
            })
        .setAddress(session.getAddress())
        .setSinceMillis(session.getSinceMillis())
        .setUntilMillis(session.getUntilMillis())
        .build();
  }

  /**
   * Ends the session with an id of {@link #list}.
   *
   * @throws AccountException if there is no such session
   * @throws QueueException if the result is unknown after a timeout
   */
  public void endById(String id) throws AccountException, QueueException {
    List<Row<StoredSession>> found =
        id.length() == ID_CHARS ? entries.list(SESSIONS, id, "", 1) : List.of();
    if (found.isEmpty() || !isOpen(found.getFirst().value())) {
      throw new AccountException(Reason.UNKNOWN, "there is no open session " + id);
    }
    markEnded(found.getFirst().key());
  }

  private Optional<Account> account(StoredSession session) {
    if (session.getMethod() == SignInMethod.SINGLE_SIGN_ON) {
      return settings()
          .oidc()
          .filter(provider -> provider.issuer().toString().equals(session.getIssuer()))
          .map(provider -> provider.rights(session.getGroupsList()))
          .filter(rights -> !rights.isEmpty())
          .map(rights ->
              new Account(
                  session.getAccount(),
                  rights.contains(AccessRight.ADMIN),
                  rights,
                  AccountLimits.ANY_DOMAIN,
                  ""));
    }
    if (session.getMethod() == SignInMethod.PASSWORD && !settings().passwords()) {
      return Optional.empty();
    }
    return session.getOperator()
        ? Optional.of(
            new Account(
                session.getAccount(),
                true,
                EnumSet.allOf(AccessRight.class),
                AccountLimits.ANY_DOMAIN,
                ""))
        : authenticator.find(session.getAccount(), session.getCredential());
  }

  /**
   * Ends a session.
   *
   * @throws QueueException if the result is unknown after a timeout
   */
  public void end(String token) throws QueueException {
    markEnded(key(token));
  }

  /**
   * Result of {@link #endAll}.
   *
   * @param logins unused login links that were deleted
   */
  public record Ended(int sessions, int logins) {}

  /**
   * Ends the selected sessions, and deletes the login links that would begin such sessions.
   *
   * @throws QueueException if the result is unknown after a timeout
   */
  public Ended endAll(Predicate<StoredSession> selected) throws QueueException {
    // Other nodes can have created links and sessions just now.
    entries.catchUp();
    // Links come first, so that a link that is used meanwhile appears as a session.
    List<String> logins =
        keys(
            LOGINS,
            login -> login.getUntilMillis() > clock.millis() && selected.test(login.getSession()));
    for (String key : logins) {
      entries.delete(LOGINS, key);
    }
    List<String> sessions = keys(SESSIONS, session -> isOpen(session) && selected.test(session));
    for (String key : sessions) {
      markEnded(key);
    }
    return new Ended(sessions.size(), logins.size());
  }

  /**
   * Deletes the sessions and login links of a removed account, so that they do not count for a
   * later account with its name.
   *
   * @throws QueueException if the result is unknown after a timeout
   */
  public void removeAccount(String name) throws QueueException {
    Predicate<StoredSession> orphan =
        session -> session.getAccount().equals(name) && account(session).isEmpty();
    entries.deleteUnchanged(
        Stream.concat(
            entries
                .all(LOGINS, "")
                .filter(row -> orphan.test(row.value().getSession()))
                .map(Row::deletion),
            entries.all(SESSIONS, "").filter(row -> orphan.test(row.value())).map(Row::deletion)));
  }

  private boolean isOpen(StoredSession session) {
    return !session.getEnded() && session.getUntilMillis() > clock.millis();
  }

  /** Keeps the row, so that the session still counts for {@link #SESSIONS_PER_ACCOUNT_MAX}. */
  private void markEnded(String key) throws QueueException {
    var _ =
        entries.update(
            SESSIONS,
            key,
            current -> current.map(session -> session.toBuilder().setEnded(true).build()));
  }

  /** Deletes rows that have ended, from a random position on. So each call reads only one page. */
  private <T> void deleteEnded(Namespace<T> namespace, ToLongFunction<T> untilMillis)
      throws QueueException {
    long now = clock.millis();
    entries.deleteUnchanged(
        entries.list(namespace, "", key(token(SESSION_TTL).text()), PAGE).stream()
            .filter(row -> untilMillis.applyAsLong(row.value()) <= now)
            .map(Row::deletion));
  }

  private Token token(Duration ttl) {
    byte[] bytes = new byte[TOKEN_BYTES];
    random.nextBytes(bytes);
    return new Token(
        Base64.getUrlEncoder().withoutPadding().encodeToString(bytes),
        clock.millis() + ttl.toMillis());
  }

  /** Tokens are stored as hashes, so that a copy of the database opens no session. */
  private static String key(String token) {
    return HexFormat.of().formatHex(ApiKey.sha256(token).toByteArray());
  }
}
