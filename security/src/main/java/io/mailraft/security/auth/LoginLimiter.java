package io.mailraft.security.auth;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.mailraft.config.node.AccessConfig;
import io.mailraft.runtime.limit.KeyedPermits;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Rate limiter for password guessing. Limits delay logins and never lock an account or a client
 * out.
 *
 * <p>Failed logins are counted for each client and account together. In addition, they are counted
 * for the client over all accounts, and for the account over all clients. After a limit is reached,
 * one login per interval is checked. The last two limits do not apply to an account at a client
 * from which it logged in within the last day. A client without a failed login for the account does
 * not wait behind clients that have failed.
 *
 * <p>A client is an IPv4 address or an IPv6 /64, see {@link ClientNetwork}.
 */
final class LoginLimiter {
  /** Time between checks of one account from one client that has reached its limit. */
  static final Duration INTERVAL = Duration.ofSeconds(5);

  /** Time between checks that clients or accounts without a failure share. */
  static final Duration SHARED_INTERVAL = Duration.ofSeconds(1);

  /** Limit of a client over all accounts, as a multiple of its limit for one account. */
  static final int ACCOUNTS_FACTOR = 5;

  private static final int PAST_LOGINS_MAX = 50_000;
  private static final Duration PAST_LOGIN_TTL = Duration.ofDays(1);

  /** Most concurrent checks for one client, so that it cannot fill the queue of checks. */
  private static final int CHECKS_PER_CLIENT_MAX = 64;

  private final LoginFailureLimiter<Pair> pairs;
  private final LoginFailureLimiter<String> clients;
  private final LoginFailureLimiter<Long> accountsAtNewClients;
  private final LoginFailureLimiter<Long> accounts;
  private final Cache<Pair, Boolean> pastLogins;
  private final KeyedPermits checks = new KeyedPermits(Integer.MAX_VALUE);

  /**
   * A client and an account.
   *
   * @param account hash of the account name, so that long names need no more memory
   */
  private record Pair(String client, long account) {}

  LoginLimiter(AccessConfig config, LongSupplier nanoTime) {
    Duration window = config.failuresWithin();
    int perClient = config.failuresPerAddress();
    int perAccount = config.failuresPerAccount();
    pairs = new LoginFailureLimiter<>(perClient, window, INTERVAL, nanoTime);
    clients =
        new LoginFailureLimiter<>(ACCOUNTS_FACTOR * perClient, window, SHARED_INTERVAL, nanoTime);
    accountsAtNewClients = new LoginFailureLimiter<>(perAccount, window, SHARED_INTERVAL, nanoTime);
    accounts = new LoginFailureLimiter<>(perAccount, window, INTERVAL, nanoTime);
    pastLogins =
        Caffeine.newBuilder()
            .maximumSize(PAST_LOGINS_MAX)
            .expireAfterWrite(PAST_LOGIN_TTL)
            .ticker(nanoTime::getAsLong)
            .build();
  }

  /**
   * Begins a login.
   *
   * @param client network of the client, see {@link ClientNetwork#of}
   * @param account hash of the account's name
   */
  synchronized Login begin(String client, long account) {
    return new Login(new Pair(client, account));
  }

  /** One login. */
  final class Login {
    private final Pair pair;
    private LoginFailureLimiter<Long> accountLimiter = accounts;
    private Optional<KeyedPermits.Permit> check = Optional.empty();
    private long waitNanos;
    private long sharedNanos;

    /** Whether the check counts under the limits of the client and the account. */
    private boolean counted;

    /**
     * Whether the check uses up the interval of the client and the account, if they are limited.
     */
    private boolean takesTurn;

    private boolean limitReached;
    private PasswordChecks.Rank rank = PasswordChecks.Rank.FAILED;

    private Login(Pair pair) {
      this.pair = pair;
      readLimits();
    }

    private void readLimits() {
      accountLimiter = pairs.failures(pair) == 0 ? accountsAtNewClients : accounts;
      sharedNanos =
          Math.max(clients.waitNanos(pair.client), accountLimiter.waitNanos(pair.account));
      boolean isKnown = pastLogins.getIfPresent(pair) != null;
      waitNanos = Math.max(pairs.waitNanos(pair), isKnown ? 0 : sharedNanos);
      if (isKnown && pairs.failures(pair) == 0) {
        rank = PasswordChecks.Rank.KNOWN;
      } else if (clients.failures(pair.client) == 0 && pairs.failures(pair) == 0) {
        rank = PasswordChecks.Rank.NEW;
      } else {
        rank = PasswordChecks.Rank.FAILED;
      }
    }

    /** Returns the line in which the password waits for its check. */
    PasswordChecks.Rank rank() {
      return rank;
    }

    /** Returns whether the login must wait. Then even cached logins must not be read. */
    boolean isLimited() {
      return waitNanos > 0;
    }

    /** Returns the answer to a limited login. */
    AuthResult limited() {
      return new AuthResult.Throttled(Duration.ofNanos(Math.max(waitNanos, sharedNanos)));
    }

    /**
     * Begins a check of the credentials. It counts as a failure under all limits until it has
     * ended, so that parallel guesses cannot exceed them.
     *
     * @return the answer if no check may start; empty if it has started
     */
    Optional<AuthResult> startCheck() {
      synchronized (LoginLimiter.this) {
        // Parallel logins may have reached a limit since this one began.
        readLimits();
        if (isLimited()) {
          return Optional.of(limited());
        }
        check = checks.acquire(pair.client, CHECKS_PER_CLIENT_MAX);
        if (check.isEmpty()) {
          return Optional.of(new AuthResult.Unavailable());
        }
        pairs.add(pair);
        // A known client that logs in during an attack must not take the turns of the others.
        takesTurn = sharedNanos == 0;
        if (takesTurn) {
          clients.delay(pair.client);
          accountLimiter.delay(pair.account);
          count();
        }
        return Optional.empty();
      }
    }

    private void count() {
      // Endless failures of one account at one client must not use up the shared limits.
      if (!pairs.isLimited(pair)) {
        counted = true;
        limitReached = clients.add(pair.client);
        limitReached |= accountLimiter.add(pair.account);
      }
    }

    /**
     * Ends a check.
     *
     * @return whether a limit is reached
     */
    boolean endCheck(boolean failed) {
      synchronized (LoginLimiter.this) {
        check.ifPresent(KeyedPermits.Permit::release);
        if (failed && !takesTurn) {
          count();
        } else if (!failed) {
          pairs.remove(pair);
          if (counted) {
            clients.remove(pair.client);
            accountLimiter.remove(pair.account);
          } else if (takesTurn) {
            clients.endDelay(pair.client);
            accountLimiter.endDelay(pair.account);
          }
        }
        return failed && (limitReached || pairs.isLimited(pair));
      }
    }

    /**
     * Returns the answer for the client. If a wrong password was checked in spite of a shared
     * limit, the answer is that of a limited login. Otherwise it would reveal which accounts log in
     * from this client.
     */
    AuthResult answer(AuthResult result) {
      if (result instanceof AuthResult.Denied) {
        return sharedNanos > 0 ? limited() : result;
      }
      if (result instanceof AuthResult.Accepted) {
        pastLogins.put(pair, true);
      }
      return result;
    }
  }
}
