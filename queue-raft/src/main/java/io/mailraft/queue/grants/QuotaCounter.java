package io.mailraft.queue.grants;

import io.mailraft.config.quota.Quota;
import io.mailraft.config.quota.Quotas;
import io.mailraft.runtime.flow.AccountIds;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/**
 * Counter of a quota, for example the messages of an account per hour.
 *
 * @param scope kind of the key
 * @param key the id of the account, the sender domain, or a pattern whose domains are counted
 *     together
 */
public record QuotaCounter(Scope scope, String key, Quota.Unit unit, Period period) {

  /** Kind of a quota's owner. */
  public enum Scope {
    ACCOUNT,
    DOMAIN,
    /**
     * Notifications and forwarded reports that the mail of an account has caused. They have the
     * limits of the account, but counters of their own, so that strangers cannot stop its mail.
     */
    RETURNED
  }

  /** Length of a window. Windows begin with the minutes, hours and days of UTC. */
  public enum Period {
    MINUTE(Duration.ofMinutes(1)),
    HOUR(Duration.ofHours(1)),
    DAY(Duration.ofDays(1));

    private final Duration length;

    Period(Duration length) {
      this.length = length;
    }

    Duration length() {
      return length;
    }
  }

  /**
   * Returns the name that log records, tables and messages use, for example {@code
   * account:shop@example.com messages/hour}.
   */
  public String name() {
    return word(scope) + ":" + key + " " + word(unit) + "/" + word(period);
  }

  /** Parses the result of {@link #name}; empty if the text has another format. */
  public static Optional<QuotaCounter> parse(String name) {
    int colon = name.indexOf(':');
    int space = name.lastIndexOf(' ');
    int slash = name.lastIndexOf('/');
    if (colon < 0 || space < colon || slash < space) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          new QuotaCounter(
              Scope.valueOf(constant(name.substring(0, colon))),
              name.substring(colon + 1, space),
              Quota.Unit.valueOf(constant(name.substring(space + 1, slash))),
              Period.valueOf(constant(name.substring(slash + 1)))));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** Returns an enum constant in the spelling of {@link #name}. */
  public static String word(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }

  private static String constant(String word) {
    return word.toUpperCase(Locale.ROOT);
  }

  /**
   * Returns the counters to which a message is charged.
   *
   * @param account id of the account, or a result of {@link AccountIds#unverified}; empty if none,
   *     in which case no account quota applies
   */
  public static Set<QuotaCounter> of(Quotas quotas, String account, Set<String> senderDomains) {
    Set<QuotaCounter> counters = new LinkedHashSet<>();
    String key = accountKey(account);
    if (!key.isEmpty()) {
      quotas.ofAccount(key).ifPresent(quota -> add(counters, Scope.ACCOUNT, key, quota));
    }
    senderDomains.forEach(domain ->
        quotas
            .ofDomain(domain)
            .ifPresent(quota -> add(counters, Scope.DOMAIN, key(domain, quota), quota)));
    return counters;
  }

  /**
   * An account of the cluster is counted by its id, so that a later one with its name starts at 0.
   */
  private static String accountKey(String user) {
    if (user.indexOf(':') > 0) {
      return user;
    }
    String name = AccountIds.userName(user);
    // The name that a client gives for its user must not be taken for an id.
    return name.contains(":") ? AccountIds.unverified(name) : name;
  }

  /** Returns the name of the account, or the domain or pattern, as the cluster document has it. */
  public String owner() {
    return scope == Scope.DOMAIN ? key : AccountIds.userName(key);
  }

  /**
   * Returns the key of a domain. The subdomains of a pattern share one counter. Each domain with
   * the {@code default} quota has its own.
   */
  private static String key(String domain, Quota quota) {
    return quota.entry().equals(Quota.DEFAULT) ? domain : quota.entry();
  }

  private static void add(Set<QuotaCounter> counters, Scope scope, String key, Quota quota) {
    add(counters, scope, key, quota, Quota.Unit.MESSAGES);
    add(counters, scope, key, quota, Quota.Unit.RECIPIENTS);
    add(counters, scope, key, quota, Quota.Unit.KIBIBYTES);
  }

  private static void add(
      Set<QuotaCounter> counters, Scope scope, String key, Quota quota, Quota.Unit unit) {
    for (Period period : Period.values()) {
      if (quota.limit(unit, period.length()).isPresent()) {
        counters.add(new QuotaCounter(scope, key, unit, period));
      }
    }
  }

  /** Returns the counters to which mail of an account with the priority high is charged. */
  public static Set<QuotaCounter> ofHighPriority(Quotas quotas, String account) {
    Set<QuotaCounter> counters = new LinkedHashSet<>();
    String key = accountKey(account);
    add(counters, Scope.ACCOUNT, key, quotas.highPriorityOf(key), Quota.Unit.HIGH_PRIORITY);
    return counters;
  }

  /** Returns the counters to which mail that an account has caused is charged; see {@link #of}. */
  public static Set<QuotaCounter> ofReturned(Quotas quotas, String account) {
    Set<QuotaCounter> counters = new LinkedHashSet<>();
    String key = accountKey(account);
    if (!key.isEmpty()) {
      quotas.ofAccount(key).ifPresent(quota -> add(counters, Scope.RETURNED, key, quota));
    }
    return counters;
  }

  /** Returns the limit in the cluster document; empty if there is none. */
  public OptionalInt limit(Quotas quotas) {
    Optional<Quota> quota =
        switch (scope) {
          case ACCOUNT ->
              unit == Quota.Unit.HIGH_PRIORITY
                  ? Optional.of(quotas.highPriorityOf(key))
                  : quotas.ofAccount(key);
          case RETURNED -> quotas.ofAccount(key);
          case DOMAIN ->
              key.startsWith("*.")
                  ? Optional.ofNullable(quotas.senderDomains().get(key))
                  : quotas.ofDomain(key).filter(found -> key(key, found).equals(key));
        };
    return quota.map(found -> found.limit(unit, period.length())).orElse(OptionalInt.empty());
  }

  /** Returns the start of the window that contains a time. Both are Unix milliseconds. */
  public long windowMillis(long atMillis) {
    return atMillis - Math.floorMod(atMillis, lengthMillis());
  }

  /** Returns the length of a window. */
  public long lengthMillis() {
    return period.length().toMillis();
  }
}
