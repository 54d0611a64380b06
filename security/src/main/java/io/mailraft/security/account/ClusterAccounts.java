package io.mailraft.security.account;

import io.mailraft.api.credentials.StoredAccount;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.control.UnreadableEntryException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.runtime.flow.AccountIds;
import java.security.MessageDigest;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copy in memory of the accounts of the cluster, so that logins need neither the disk nor other
 * nodes. One thread reads changed accounts from the replica of this node. Thread-safe.
 */
public final class ClusterAccounts implements KeyValueTable.Listener, AutoCloseable {
  /** Maximum number of accounts. With short lists of limits, each uses about 1 KiB of memory. */
  static final int ACCOUNTS_MAX = 50_000;

  static final Namespace<StoredAccount> NAMESPACE =
      Namespace.of("accounts", StoredAccount.parser(), EntryBackup.BACKUP_INCLUDED);
  private static final Logger LOG = LoggerFactory.getLogger(ClusterAccounts.class);

  private static final int RETRY_MILLIS = 200;

  /** Empty in a copy without a cluster. */
  private final Optional<KeyValueStore> entries;

  private final ExecutorService reader =
      Executors.newSingleThreadExecutor(Thread.ofVirtual().name("accounts").factory());

  /** Names of changed accounts that the thread has not read yet. */
  private final Set<String> changed = ConcurrentHashMap.newKeySet();

  private final AtomicBoolean replaced = new AtomicBoolean(true);
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private volatile Optional<Accounts> current = Optional.empty();

  /**
   * All accounts.
   *
   * @param byKey accounts by the ids of their API keys
   * @param hashes hashes of all passwords, in the order of their cost
   */
  private record Accounts(
      Map<String, ClusterAccount> byName,
      Map<String, ClusterAccount> byKey,
      List<PasswordHash> hashes,
      Set<String> ownZones) {

    static Accounts of(Map<String, ClusterAccount> byName) {
      Map<String, ClusterAccount> byKey = new HashMap<>();
      byName
          .values()
          .forEach(account -> account.keys().keySet().forEach(id -> byKey.put(id, account)));
      return new Accounts(
          byName,
          byKey,
          byName.values().stream()
              .flatMap(account -> account.hash().stream())
              .sorted(Comparator.comparingLong(PasswordHash::cost))
              .toList(),
          byName.values().stream()
              .flatMap(account -> account.account().limits().policy().ownZone().stream())
              .collect(Collectors.toSet()));
    }
  }

  /** Creates an empty copy. It must be started. */
  public ClusterAccounts(KeyValueStore entries) {
    this(Optional.of(entries));
  }

  private ClusterAccounts(Optional<KeyValueStore> entries) {
    this.entries = entries;
  }

  /** Creates a copy of a cluster without accounts. */
  public static ClusterAccounts none() {
    ClusterAccounts none = new ClusterAccounts(Optional.empty());
    none.current = Optional.of(Accounts.of(Map.of()));
    return none;
  }

  /** Returns the store of the accounts; empty without a cluster. */
  public Optional<KeyValueStore> store() {
    return entries;
  }

  private KeyValueStore entries() {
    return entries.orElseThrow(() -> new IllegalStateException("there is no cluster"));
  }

  /** Starts to read the accounts. The queue must have been started. */
  public void start() {
    entries().onChange(NAMESPACE, this);
    schedule();
  }

  @Override
  public void onChange(List<String> keys) {
    changed.addAll(keys);
    schedule();
  }

  @Override
  public void onReplaced() {
    replaced.set(true);
    schedule();
  }

  private void schedule() {
    if (!reader.isShutdown() && scheduled.compareAndSet(false, true)) {
      reader.execute(this::read);
    }
  }

  /** Returns after this node uses all changes of accounts that its replica has applied. */
  public void awaitCurrent() {
    Future<?> read = reader.submit(this::read);
    try {
      read.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException e) {
      throw new IllegalStateException("cannot read the accounts", e.getCause());
    }
  }

  private void read() {
    scheduled.set(false);
    boolean all = replaced.getAndSet(false);
    Set<String> names = new HashSet<>(changed);
    changed.removeAll(names);
    if (!all && names.isEmpty()) {
      return;
    }
    try {
      Map<String, ClusterAccount> accounts =
          new HashMap<>(all ? Map.of() : current.map(Accounts::byName).orElse(Map.of()));
      if (all) {
        entries().all(NAMESPACE, "").forEach(row -> add(accounts, row));
      } else {
        for (String name : names) {
          accounts.remove(name);
          entries().get(NAMESPACE, name).ifPresent(row -> add(accounts, row));
        }
      }
      current = Optional.of(Accounts.of(accounts));
    } catch (RuntimeException e) {
      // The database is not open yet, or is being replaced.
      LOG.debug("accounts not read, retrying", e);
      replaced.set(true);
      CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS, Runnable::run)
          .execute(this::schedule);
    }
  }

  private static void add(Map<String, ClusterAccount> accounts, Row<StoredAccount> row) {
    try {
      accounts.put(row.key(), ClusterAccount.of(row));
    } catch (IllegalArgumentException | UnreadableEntryException e) {
      LOG.error("account disabled on this node account=\"{}\": {}", row.key(), e.getMessage());
      accounts.put(row.key(), ClusterAccount.disabled(row));
    }
  }

  /** Returns whether the accounts have been read. Before, nobody can be authenticated. */
  public boolean isReady() {
    return current.isPresent();
  }

  /**
   * Returns the zones that accounts have as their own; empty before the accounts have been read.
   */
  public Optional<Set<String>> ownZones() {
    return current.map(Accounts::ownZones);
  }

  /** Returns the number of accounts. */
  public int count() {
    return current.map(accounts -> accounts.byName().size()).orElse(0);
  }

  public Stream<Account> accounts() {
    return current.stream()
        .flatMap(accounts -> accounts.byName().values().stream())
        .map(ClusterAccount::account);
  }

  /** Returns the names of the accounts that have an end, or an API key with an end. */
  Stream<String> expiring() {
    return current.stream()
        .flatMap(accounts -> accounts.byName().values().stream())
        .flatMap(each ->
            Stream.concat(
                Stream.of(each.account()),
                each.keys().values().stream().map(ClusterAccount.Key::account)))
        .filter(account -> account.limits().untilMillis() != 0)
        .map(Account::name)
        .distinct();
  }

  public Optional<ClusterAccount> find(String name) {
    return current.flatMap(accounts -> Optional.ofNullable(accounts.byName().get(name)));
  }

  /**
   * Returns the account with an id; empty if it was removed, even if another account has its name
   * now.
   */
  public Optional<Account> withId(String id) {
    return find(AccountIds.name(id))
        .map(ClusterAccount::account)
        .filter(account -> account.id().equals(id));
  }

  /**
   * Returns the settings for the mail of the account with an id; the defaults if there is no such
   * account.
   */
  public SendingPolicy policy(String id) {
    return withId(id).map(account -> account.limits().policy()).orElse(SendingPolicy.DEFAULT);
  }

  private Optional<ClusterAccount> ofKey(String id) {
    return current.flatMap(accounts -> Optional.ofNullable(accounts.byKey().get(id)));
  }

  /**
   * Returns the account after a login with the key that has an id. The caller checks the secret.
   */
  public Optional<Account> withKey(String id) {
    return ofKey(id).flatMap(account -> account.withCredential(ClusterAccount.credential(id)));
  }

  /** Returns a number that changes with each change of the account that a key belongs to. */
  public long revision(ApiKey key) {
    return ofKey(key.id()).map(ClusterAccount::revision).orElse(0L);
  }

  /** Returns the account that a key belongs to; empty if the key is invalid. */
  public Optional<Account> login(ApiKey key) {
    return ofKey(key.id())
        .flatMap(account -> Optional.ofNullable(account.keys().get(key.id())))
        .filter(
            known -> MessageDigest.isEqual(known.hash().toByteArray(), key.hash().toByteArray()))
        .map(ClusterAccount.Key::account);
  }

  /**
   * Returns the hash of some account, as {@link UsersFile#anyHash} does. Small changes of the
   * accounts rarely change its cost.
   */
  public Optional<PasswordHash> anyHash(int seed) {
    List<PasswordHash> hashes = current.map(Accounts::hashes).orElse(List.of());
    return hashes.isEmpty()
        ? Optional.empty()
        : Optional.of(hashes.get((int) ((Integer.toUnsignedLong(seed) * hashes.size()) >>> 32)));
  }

  @Override
  public void close() {
    reader.shutdownNow();
  }
}
