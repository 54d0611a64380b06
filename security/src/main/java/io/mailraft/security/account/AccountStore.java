package io.mailraft.security.account;

import com.google.common.base.CharMatcher;
import com.google.common.collect.Maps;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.AddKeyResponse;
import io.mailraft.api.admin.KeyInfo;
import io.mailraft.api.admin.Role;
import io.mailraft.api.credentials.StoredAccount;
import io.mailraft.api.credentials.StoredUse;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.config.node.AccessRight;
import io.mailraft.config.quota.QuotaReader;
import io.mailraft.config.value.AsciiCase;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.DomainName;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.control.UnreadableEntryException;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.flow.FairQueue;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.task.ComputePool;
import io.mailraft.security.account.AccountException.Reason;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Replicated store of accounts and their API keys. Changes return after this node uses them; other
 * nodes follow within a second. Thread-safe.
 */
public final class AccountStore {
  static final Namespace<StoredUse> USE =
      Namespace.of("account-use", StoredUse.parser(), EntryBackup.BACKUP_INCLUDED);

  /** Maximum number of accounts in one page. */
  public static final int PAGE_MAX = 1000;

  private static final int PASSWORD_CHARS_MIN = 8;
  private static final Set<String> COMMON_PASSWORDS =
      Set.of(
          "password",
          "passw0rd",
          "p@ssw0rd",
          "admin",
          "changeme",
          "letmein",
          "mailraft",
          "qwerty",
          "qwertyuiop",
          "welcome");
  private static final int KEY_LIST_MAX = 50;
  private static final int KEYS_MAX = 100;
  private static final int LIST_MAX = AccountLimits.LIST_MAX;
  private static final int KEY_NAME_CHARS_MAX = 100;

  /** Limits of one log record. */
  private static final int WRITE_ACCOUNTS_MAX = 500;

  private static final int WRITE_BYTES_MAX = KeyValueStore.WRITE_MAX / 2;

  private final KeyValueStore entries;
  private final ClusterAccounts accounts;
  private final SesKeys sesKeys;
  private final Supplier<Stream<Account>> known;
  private final Predicate<String> inUsersFile;
  private final InstantSource clock;
  private final List<KeyCreations> creations = new CopyOnWriteArrayList<>();
  private final SecureRandom random = new SecureRandom();

  /**
   * @param known returns the accounts of the cluster and of the users file
   * @param inUsersFile returns whether the users file of this node has a name
   */
  public AccountStore(
      KeyValueStore entries,
      ClusterAccounts accounts,
      SesKeys sesKeys,
      Supplier<Stream<Account>> known,
      Predicate<String> inUsersFile,
      InstantSource clock) {
    this.inUsersFile = inUsersFile;
    this.known = known;
    this.entries = entries;
    this.accounts = accounts;
    this.sesKeys = sesKeys;
    this.clock = clock;
  }

  /**
   * Accounts in the order of their names.
   *
   * @param more whether there are accounts after them
   */
  public record Page(List<AccountInfo> accounts, boolean more) {}

  /**
   * Returns a page of accounts.
   *
   * @param after last name of the previous page; empty for the first page
   */
  public Page list(String after) {
    List<Row<StoredAccount>> rows =
        entries.list(ClusterAccounts.NAMESPACE, "", after, PAGE_MAX + 1);
    return new Page(rows.stream().limit(PAGE_MAX).map(this::info).toList(), rows.size() > PAGE_MAX);
  }

  /**
   * Returns an account.
   *
   * @throws AccountException if there is none with this name
   */
  public AccountInfo get(String name) throws AccountException {
    AccountInfo.Builder account = info(row(name).orElseThrow(() -> unknown(name))).toBuilder();
    Map<String, List<String>> creators = creators(account.build());
    account
        .getKeysBuilderList()
        .forEach(key -> key.addAllHasCreated(createdBy(creators, key.getId())));
    return account.build();
  }

  /** Adds a store whose objects are listed and removed with the keys that have created them. */
  public void register(KeyCreations store) {
    creations.add(store);
  }

  private Map<String, List<String>> creators(AccountInfo account) {
    Map<String, List<String>> creators = new TreeMap<>();
    account
        .getKeysList()
        .forEach(key -> creators.put("key " + key.getId(), key.getCreatedByList()));
    creations.forEach(store -> creators.putAll(store.creators(account.getId())));
    return creators;
  }

  private static List<String> createdBy(Map<String, List<String>> creators, String keyId) {
    return List.copyOf(Maps.filterValues(creators, lineage -> lineage.contains(keyId)).keySet());
  }

  /** Returns whether an account of the cluster has this name. Reads the replica of this node. */
  public boolean exists(String name) {
    return row(name).isPresent();
  }

  /**
   * Returns whether an account of the cluster has this id. Reads only memory, which can be a moment
   * behind.
   */
  public boolean isKnown(String id) {
    return accounts.withId(id).isPresent();
  }

  /** Returns whether the account with an id was removed. Reads the replica of this node. */
  public boolean isRemoved(String id) {
    return row(AccountIds.name(id))
        .filter(row -> row.value().getInfo().getId().equals(id))
        .isEmpty();
  }

  /** Like {@link #isRemoved}, but false for an id that the users file or a hook can have. */
  public boolean isCertainlyRemoved(String id) {
    return id.indexOf(':') > 0 && isRemoved(id);
  }

  private Optional<Row<StoredAccount>> row(String name) {
    return Credentials.isName(name)
        ? entries.get(ClusterAccounts.NAMESPACE, name)
        : Optional.empty();
  }

  private AccountException unknown(String name) {
    return new AccountException(
        Reason.UNKNOWN,
        inUsersFile.test(name)
            ? onlyInUsersFile(name)
            : "there is no account "
                + name
                + " in the cluster; \"mailraft account list\" shows all accounts");
  }

  private static String onlyInUsersFile(String name) {
    return "account "
        + name
        + " is in the users file of this node, not in the cluster; edit that file, or copy its"
        + " accounts to the cluster with \"mailraft account import\"";
  }

  /** Returns an account with the times of its last logins. */
  private AccountInfo info(Row<StoredAccount> row) {
    StoredAccount stored = row.value();
    StoredUse use = use(row.key(), stored.getInfo().getCreatedMillis());
    AccountInfo.Builder info =
        stored.getInfo().toBuilder()
            .setName(row.key())
            .setPassword(!stored.getPasswordHash().isEmpty())
            .setLastUsedMillis(use.getLastMillis());
    info.getKeysBuilderList()
        .forEach(key -> key.setLastUsedMillis(use.getKeysOrDefault(key.getId(), 0)));
    return info.build();
  }

  private StoredUse use(String name, long createdMillis) {
    return entries
        .value(USE, name)
        // The entry can belong to a removed account with the same name.
        .filter(use -> use.getLastMillis() >= createdMillis)
        .orElse(StoredUse.getDefaultInstance());
  }

  /** Change of a stored account. */
  interface Edit {
    /**
     * Returns the new value.
     *
     * @param current empty if there is no account
     */
    StoredAccount apply(Optional<StoredAccount> current) throws AccountException;
  }

  void edit(String name, Edit edit) throws AccountException, QueueException {
    edit(name, List.of(), edit);
  }

  /**
   * @param others changes that are written together with the account
   */
  private void edit(String name, List<EntryChange> others, Edit edit)
      throws AccountException, QueueException {
    // Also writes an unchanged value, because the replica of this node can be behind.
    entries.commit(() -> {
      Optional<Row<StoredAccount>> row = row(name);
      StoredAccount next = edit.apply(row.map(Row::value));
      if (next.getSerializedSize() > KeyValueStore.VALUE_MAX) {
        throw invalid("the account has too many limits and keys");
      }
      List<EntryChange> changes = new ArrayList<>();
      changes.add(ClusterAccounts.NAMESPACE.put(name, next, row.map(Row::revision).orElse(0L)));
      changes.addAll(others);
      row.ifPresent(
          old -> changes.addAll(sesKeys.deletions(old.value().getInfo(), next.getInfo())));
      return changes;
    });
    accounts.awaitCurrent();
  }

  private static AccountException invalid(String problem) {
    return new AccountException(Reason.INVALID, problem);
  }

  /**
   * Creates or changes an account. Its keys stay.
   *
   * @param requested roles, limits and expiry of the account; other fields are ignored
   * @param password new password; empty to keep the present one
   * @param create whether the account must not exist yet
   * @throws AccountException if a value is invalid, or a new account exists already, also in the
   *     users file
   * @throws QueueException if the result is unknown after a timeout
   */
  public AccountInfo set(AccountInfo requested, String password, boolean create)
      throws AccountException, QueueException {
    String name = requested.getName();
    if (!Credentials.isName(name)
        || name.startsWith("#")
        || name.equals(DomainOwners.ALL_ACCOUNTS)) {
      throw invalid(
          "invalid name; expected 1 to "
              + Credentials.NAME_CHARS_MAX
              + " characters without a colon, without spaces at the ends, not starting with #, and not *");
    }
    AccountInfo checked = checked(requested);
    if (!password.isEmpty()
        && (password.length() < PASSWORD_CHARS_MIN
            || !new Credentials.Password(name, password).isSound())) {
      throw invalid(
          "invalid password; expected %d to %d characters"
              .formatted(PASSWORD_CHARS_MIN, Credentials.SECRET_CHARS_MAX));
    }
    if (COMMON_PASSWORDS.contains(
            CharMatcher.anyOf("0123456789!").trimTrailingFrom(AsciiCase.lower(password)))
        || (!password.isEmpty() && "01234567890".contains(password))
        || AsciiCase.equal(password, name)) {
      throw invalid("the password is among the first that an attacker tries; choose another one");
    }
    String hash =
        password.isEmpty()
            ? ""
            : ComputePool.SHARED.run("password hash", () -> PasswordHash.make(password, random));
    edit(
        name,
        current -> {
          if (create && current.isPresent()) {
            throw new AccountException(
                Reason.EXISTS,
                "account " + name + " exists; change it with \"mailraft account set\"");
          }
          if (current.isEmpty()) {
            // The new account would hide the one in the file, whose clients would be locked out.
            if (inUsersFile.test(name)) {
              throw new AccountException(Reason.EXISTS, onlyInUsersFile(name));
            }
            checkCount(1);
            checkCase(name);
          }
          StoredAccount.Builder next =
              current.orElse(StoredAccount.getDefaultInstance()).toBuilder();
          next.setInfo(
              checked.toBuilder()
                  .setId(
                      current.isEmpty()
                          ? AccountIds.of(name, ApiKey.randomId(random))
                          : next.getInfo().getId())
                  .addAllKeys(next.getInfo().getKeysList())
                  .setCreatedMillis(
                      current.isEmpty() ? clock.millis() : next.getInfo().getCreatedMillis()));
          if (!hash.isEmpty()) {
            next.setPasswordHash(hash);
          }
          return next.build();
        });
    return get(name);
  }

  /** Accounts whose names differ only in case would share quotas and the filters of webhooks. */
  private void checkCase(String name) throws AccountException {
    Optional<String> similar =
        known
            .get()
            .map(Account::name)
            .filter(other -> AsciiCase.equal(other, name) && !other.equals(name))
            .findAny();
    if (similar.isPresent()) {
      throw invalid(
          name + " differs from the account " + similar.get() + " only in case; use another name");
    }
  }

  private void checkCount(int added) throws AccountException {
    if (accounts.count() + added > ClusterAccounts.ACCOUNTS_MAX) {
      throw new AccountException(
          Reason.LIMIT,
          "a cluster has at most "
              + ClusterAccounts.ACCOUNTS_MAX
              + " accounts; use a hook with the event auth for more");
    }
  }

  /** Returns the fields that a request can set, in their canonical form. */
  private AccountInfo checked(AccountInfo requested) throws AccountException {
    if (requested.getDomainsCount() > LIST_MAX
        || requested.getZonesCount() > LIST_MAX
        || requested.getNetworksCount() > LIST_MAX) {
      throw invalid("an account has at most " + LIST_MAX + " domains, zones and networks each");
    }
    AccountInfo.Builder checked =
        AccountInfo.newBuilder()
            .addAllRoles(roles(requested.getRolesList()))
            .setTrustRouting(requested.getTrustRouting())
            .setAnyDomain(requested.getAnyDomain())
            .setUntilMillis(until(requested.getUntilMillis()));
    if (checked.getRolesCount() == 0) {
      throw invalid("the account has no role; expected send, manage, read, operate or admin");
    }
    try {
      checked.addAllNetworks(networks(requested.getNetworksList()));
      checked.setPriority(priority(requested.getPriority()));
      var _ = QuotaReader.ofAccount(requested.getQuotaList());
    } catch (IllegalArgumentException e) {
      throw invalid(String.valueOf(e.getMessage()));
    }
    for (String zone : new LinkedHashSet<>(requested.getZonesList())) {
      if (zone.isBlank() || zone.length() > KEY_NAME_CHARS_MAX) {
        throw invalid("invalid name of a zone");
      }
      checked.addZones(zone);
    }
    if (requested.getWeight() < 0 || requested.getWeight() > FairQueue.WEIGHT_MAX) {
      throw invalid("invalid weight; expected 1 to " + FairQueue.WEIGHT_MAX);
    }
    return checked
        .setWeight(Math.max(1, requested.getWeight()))
        .setOwnZone(requested.getOwnZone())
        .setForeignFrom(requested.getForeignFrom())
        .addAllQuota(requested.getQuotaList())
        .setKeepComplaints(requested.getKeepComplaints())
        .build();
  }

  private static List<String> networks(List<String> texts) {
    return texts.stream().map(text -> Cidr.parse(text).toString()).distinct().toList();
  }

  private static String priority(String requested) throws AccountException {
    return requested.isEmpty()
        ? ""
        : Priority.find(requested)
            .orElseThrow(() -> invalid("unknown priority; expected high, normal or low"))
            .text();
  }

  private static Set<Role> roles(List<Role> requested) throws AccountException {
    for (Role role : requested) {
      if (role == Role.ROLE_UNSPECIFIED || role == Role.UNRECOGNIZED) {
        throw invalid("unknown role; expected send, manage, read, operate or admin");
      }
    }
    return new LinkedHashSet<>(requested);
  }

  private long until(long untilMillis) throws AccountException {
    if (untilMillis != 0 && untilMillis <= clock.millis()) {
      throw invalid("the expiry " + Instant.ofEpochMilli(untilMillis) + " is in the past");
    }
    return untilMillis;
  }

  /**
   * Lets an account expire, so that it cannot log in or submit mail.
   *
   * @throws AccountException if there is no such account
   * @throws QueueException if the result is unknown after a timeout
   */
  public void expire(String name) throws AccountException, QueueException {
    edit(
        name,
        current -> {
          StoredAccount.Builder next = current.orElseThrow(() -> unknown(name)).toBuilder();
          // A time that has passed on the clocks of all nodes.
          next.getInfoBuilder().setUntilMillis(clock.instant().minusSeconds(60).toEpochMilli());
          return next.build();
        });
  }

  /**
   * Removes an account with its keys. Its sessions end.
   *
   * @throws AccountException if there is no such account
   * @throws QueueException if the result is unknown after a timeout
   */
  public void remove(String name) throws AccountException, QueueException {
    entries.commit(() -> {
      List<EntryChange> changes = new ArrayList<>();
      Row<StoredAccount> account = row(name).orElseThrow(() -> unknown(name));
      changes.add(account.deletion());
      changes.addAll(sesKeys.deletions(readable(account), AccountInfo.getDefaultInstance()));
      entries.get(USE, name).ifPresent(use -> changes.add(use.deletion()));
      return changes;
    });
    accounts.awaitCurrent();
  }

  /** Returns the settings of an account; none if its row is damaged, so that it can be removed. */
  private static AccountInfo readable(Row<StoredAccount> row) {
    try {
      return row.value().getInfo();
    } catch (UnreadableEntryException _) {
      return AccountInfo.getDefaultInstance();
    }
  }

  /**
   * Creates an API key. Only the response contains its secret.
   *
   * @throws AccountException if a value is invalid, or there is no such account
   * @throws QueueException if the result is unknown after a timeout
   * @throws SecretsUnavailableException if another node could not decrypt the secret of an SES key
   */
  public AddKeyResponse addKey(AddKeyRequest request)
      throws AccountException, QueueException, SecretsUnavailableException {
    return addKey(request, List.of(), (_, _) -> {});
  }

  /**
   * Like {@link #addKey(AddKeyRequest)}. If the caller is a key of the same account, it counts as
   * the creator.
   */
  public AddKeyResponse addKey(AddKeyRequest request, Account caller)
      throws AccountException, QueueException, SecretsUnavailableException {
    boolean own = caller.keyId().isPresent() && caller.name().equals(request.getAccount());
    return addKey(request, own ? new OwnKeys(this).lineage(caller) : List.of(), (_, _) -> {});
  }

  /** Condition for a new key, which is checked again if the account changes at the same time. */
  interface KeyCheck {
    void check(Optional<StoredAccount> account, KeyInfo key) throws AccountException;
  }

  /** Returns a key with the values of a request, in their canonical form. */
  KeyInfo.Builder checked(AddKeyRequest request) throws AccountException {
    if (request.getName().length() > KEY_NAME_CHARS_MAX
        || request.getName().chars().anyMatch(Character::isISOControl)) {
      throw invalid(
          "invalid name of the key; expected at most " + KEY_NAME_CHARS_MAX + " characters");
    }
    if (request.getDomainsCount() > KEY_LIST_MAX || request.getNetworksCount() > KEY_LIST_MAX) {
      throw invalid("a key has at most " + KEY_LIST_MAX + " domains and networks each");
    }
    KeyInfo.Builder key = KeyInfo.newBuilder();
    try {
      key.addAllDomains(
          request.getDomainsList().stream().map(DomainName::ofSenders).distinct().toList());
      key.addAllNetworks(networks(request.getNetworksList()));
    } catch (IllegalArgumentException e) {
      throw invalid(String.valueOf(e.getMessage()));
    }
    return key.setName(request.getName())
        .addAllRoles(
            request.getRolesCount() == 0 ? Set.of(Role.SEND) : roles(request.getRolesList()))
        .setPriority(priority(request.getPriority()))
        .setUntilMillis(until(request.getUntilMillis()));
  }

  AddKeyResponse addKey(AddKeyRequest request, List<String> createdBy, KeyCheck condition)
      throws AccountException, QueueException, SecretsUnavailableException {
    ApiKey key = ApiKey.create(random);
    KeyInfo info =
        checked(request)
            .setId(key.id())
            .setSes(request.getSes())
            .addAllCreatedBy(createdBy)
            .setCreatedMillis(clock.millis())
            .build();
    edit(
        request.getAccount(),
        info.getSes() ? List.of(sesKeys.creation(key)) : List.of(),
        current -> {
          condition.check(current, info);
          StoredAccount.Builder next =
              current.orElseThrow(() -> unknown(request.getAccount())).toBuilder();
          if (next.getInfo().getKeysCount() >= KEYS_MAX) {
            throw new AccountException(
                Reason.LIMIT, "an account has at most " + KEYS_MAX + " keys; remove unused ones");
          }
          Set<AccessRight> rights = ClusterAccount.rights(next.getInfo().getRolesList());
          if (!rights.containsAll(ClusterAccount.rights(info.getRolesList()))) {
            throw invalid(
                "the key would have a role that its account does not have (the default role of a key is send);"
                    + " choose another role, or first give it to the account with \"mailraft account set\"");
          }
          next.getInfoBuilder().addKeys(info);
          return (info.getSes() ? next : next.putKeyHashes(key.id(), key.hash())).build();
        });
    return AddKeyResponse.newBuilder().setKey(info).setSecret(key.text()).build();
  }

  /**
   * Removes an API key. The call can be repeated as long as something exists that the key has
   * created.
   *
   * @param keepCreated whether the keys, webhooks and domains stay that the key has created, also
   *     through other keys
   * @return these objects, like {@code webhook wh.1f}
   * @throws AccountException if there is no such account or key
   * @throws QueueException if the result is unknown after a timeout
   */
  public List<String> removeKey(String account, String id, boolean keepCreated)
      throws AccountException, QueueException {
    return removeKey(account, id, keepCreated, (_, _) -> {});
  }

  /**
   * @param condition is checked for each key that would be removed
   */
  List<String> removeKey(String account, String id, boolean keepCreated, KeyCheck condition)
      throws AccountException, QueueException {
    AccountInfo before = get(account);
    List<String> created = createdBy(creators(before), id);
    if (created.isEmpty()
        && before.getKeysList().stream().noneMatch(key -> key.getId().equals(id))) {
      throw new AccountException(
          Reason.UNKNOWN, "account %s has no key %s".formatted(account, ApiKey.masked(id)));
    }
    // The keys go first, so that they create nothing more.
    edit(
        account,
        current -> {
          StoredAccount.Builder next = current.orElseThrow(() -> unknown(account)).toBuilder();
          List<KeyInfo> keys = next.getInfo().getKeysList();
          next.getInfoBuilder().clearKeys();
          for (KeyInfo key : keys) {
            if (key.getId().equals(id) || (!keepCreated && key.getCreatedByList().contains(id))) {
              condition.check(current, key);
              next.removeKeyHashes(key.getId());
            } else {
              next.getInfoBuilder().addKeys(key);
            }
          }
          return next.build();
        });
    for (KeyCreations store : keepCreated ? List.<KeyCreations>of() : creations) {
      store.removeCreatedBy(before.getId(), id);
    }
    return created;
  }

  /**
   * Result of an import.
   *
   * @param existing names of accounts that were not changed because they exist in the cluster
   */
  public record Imported(int added, List<String> existing) {}

  /**
   * Adds the accounts of a users file. After a failure, the import can be repeated.
   *
   * @param text text of the file
   * @throws AccountException if a line is invalid; the message names it. Nothing was added then.
   * @throws QueueException if the result is unknown after a timeout; some accounts may be added
   */
  public Imported importFile(String text) throws AccountException, QueueException {
    Map<String, StoredAccount> read = new LinkedHashMap<>();
    int number = 0;
    for (String line : text.lines().toList()) {
      number++;
      try {
        Optional<UserEntry> user = UserEntry.parse(line);
        if (user.isPresent()
            && read.putIfAbsent(user.get().name(), stored(user.get(), line)) != null) {
          throw new IllegalArgumentException("duplicate account " + user.get().name());
        }
      } catch (IllegalArgumentException e) {
        throw invalid("line " + number + ": " + e.getMessage());
      }
    }
    checkCount((int) read.keySet().stream().filter(name -> row(name).isEmpty()).count());
    List<String> existing = new ArrayList<>();
    Map<String, StoredAccount> batch = new LinkedHashMap<>();
    int added = 0;
    int bytes = 0;
    for (Map.Entry<String, StoredAccount> account : read.entrySet()) {
      batch.put(account.getKey(), account.getValue());
      bytes += account.getValue().getSerializedSize();
      if (batch.size() == WRITE_ACCOUNTS_MAX || bytes >= WRITE_BYTES_MAX) {
        added += add(batch, existing);
        batch.clear();
        bytes = 0;
      }
    }
    added += add(batch, existing);
    accounts.awaitCurrent();
    return new Imported(added, existing);
  }

  private StoredAccount stored(UserEntry user, String line) {
    // The account keeps its id, and with it the mail and the suppressions from the time of the
    // file.
    AccountInfo.Builder info =
        AccountInfo.newBuilder()
            .setId(user.account().id())
            .setTrustRouting(user.account().trustRouting())
            .setAnyDomain(user.account().limits().anyDomain())
            .setCreatedMillis(clock.millis());
    for (AccessRight right : AccessRight.values()) {
      if (user.account().has(right)) {
        info.addRoles(Role.valueOf(right.name()));
      }
    }
    return StoredAccount.newBuilder()
        .setInfo(info)
        .setPasswordHash(UserEntry.hashText(line))
        .build();
  }

  private int add(Map<String, StoredAccount> batch, List<String> existing) throws QueueException {
    entries.commit(() -> {
      List<EntryChange> changes = new ArrayList<>(batch.size());
      for (String name : List.copyOf(batch.keySet())) {
        if (row(name).isPresent()) {
          batch.remove(name);
          existing.add(name);
        }
      }
      batch.forEach(
          (name, account) -> changes.add(ClusterAccounts.NAMESPACE.put(name, account, 0)));
      return changes;
    });
    return batch.size();
  }
}
