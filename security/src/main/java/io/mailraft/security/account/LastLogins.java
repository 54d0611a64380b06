package io.mailraft.security.account;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.mailraft.api.credentials.StoredUse;
import io.mailraft.api.log.EntryChange;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writer of the last logins of accounts and API keys. A login costs only a look-up in memory. Each
 * node writes an account at most once an hour, so that the times are exact to an hour.
 */
public final class LastLogins {
  private static final Logger LOG = LoggerFactory.getLogger(LastLogins.class);
  private static final Duration INTERVAL = Duration.ofHours(1);

  /** Time after which a first login is visible. */
  private static final Duration DELAY = Duration.ofSeconds(10);

  private static final int LOGINS_MAX = 200_000;
  private static final int WRITE_ACCOUNTS_MAX = 500;

  private final KeyValueStore entries;
  private final ClusterAccounts accounts;
  private final InstantSource clock;

  /** Logins of the last hour. */
  private final Cache<Login, Boolean> recent =
      Caffeine.newBuilder().maximumSize(LOGINS_MAX).expireAfterWrite(INTERVAL).build();

  /** Logins that are not written yet. Has at most the entries of {@link #recent}. */
  private final Queue<Login> waiting = new ConcurrentLinkedQueue<>();

  /**
   * Login with one credential.
   *
   * @param credential as in {@link Account}
   */
  private record Login(String account, String credential) {}

  public LastLogins(KeyValueStore entries, ClusterAccounts accounts, InstantSource clock) {
    this.entries = entries;
    this.accounts = accounts;
    this.clock = clock;
  }

  public void start(PeriodicTasks tasks) {
    tasks.every("last-logins", DELAY, DELAY, this::write);
  }

  /** Called for each login, cached or not. */
  public void onLogin(Account account) {
    Login login = new Login(account.name(), account.credential());
    if (!account.credential().isEmpty()
        && recent.getIfPresent(login) == null
        && accounts.find(account.name()).isPresent()
        && recent.asMap().putIfAbsent(login, true) == null) {
      waiting.add(login);
    }
  }

  private void write() throws QueueException {
    Map<String, Set<String>> credentials = new HashMap<>();
    while (credentials.size() < WRITE_ACCOUNTS_MAX && !waiting.isEmpty()) {
      Login login = waiting.remove();
      credentials.computeIfAbsent(login.account(), _ -> new HashSet<>()).add(login.credential());
    }
    List<EntryChange> changes = new ArrayList<>();
    credentials.forEach((name, used) -> change(name, used).ifPresent(changes::add));
    // If another node has written one of them just now, the next logins are written in an hour.
    if (!entries.write(changes)) {
      LOG.debug("last logins not written: another node has changed them");
    }
  }

  private Optional<EntryChange> change(String name, Set<String> credentials) {
    Optional<ClusterAccount> account = accounts.find(name);
    if (account.isEmpty()) {
      return Optional.empty();
    }
    Optional<Row<StoredUse>> row = entries.get(AccountStore.USE, name);
    StoredUse before = row.map(Row::value).orElse(StoredUse.getDefaultInstance());
    long now = clock.millis();
    StoredUse.Builder next = StoredUse.newBuilder().setLastMillis(now);
    boolean isOutdated = now - before.getLastMillis() >= INTERVAL.toMillis();
    for (String id : account.get().keys().keySet()) {
      long last = before.getKeysOrDefault(id, 0);
      if (credentials.contains(ClusterAccount.credential(id))) {
        isOutdated |= now - last >= INTERVAL.toMillis();
        last = now;
      }
      if (last != 0) {
        next.putKeys(id, last);
      }
    }
    return isOutdated
        ? Optional.of(AccountStore.USE.put(name, next.build(), row.map(Row::revision).orElse(0L)))
        : Optional.empty();
  }
}
