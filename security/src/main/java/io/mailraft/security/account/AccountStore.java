package io.mailraft.security.account;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.AddKeyResponse;
import io.mailraft.api.admin.KeyInfo;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.UpdateAccountRequest;
import io.mailraft.api.credentials.StoredAccount;
import io.mailraft.api.credentials.StoredRemoval;
import io.mailraft.api.credentials.StoredUse;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.config.node.AccessRight;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.control.UnreadableEntryException;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.task.ComputePool;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.security.account.AccountException.Reason;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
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

  /** Removals that are not complete, by the name of the account. */
  public static final Namespace<StoredRemoval> REMOVALS =
      Namespace.of("account-removals", StoredRemoval.parser(), EntryBackup.BACKUP_INCLUDED);

  /** Maximum number of accounts in one page. */
  public static final int PAGE_MAX = 1000;

  private static final int KEYS_MAX = 100;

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
  private final AccountSettings settings;
  private volatile Optional<KeyDomains> domains = Optional.empty();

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
    this.settings = new AccountSettings(clock);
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
    return get(name, this::unknown);
  }

  /**
   * @param missing returns the refusal for a name that no account has
   */
  AccountInfo get(String name, Function<String, AccountException> missing) throws AccountException {
    AccountInfo.Builder account =
        info(row(name).orElseThrow(() -> missing.apply(name))).toBuilder();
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

  /** Sets the domains, which are removed with their keys only on request. */
  public void useDomains(KeyDomains store) {
    domains = Optional.of(store);
  }

  private Map<String, List<String>> creators(AccountInfo account) {
    Map<String, List<String>> creators = creatorsWithoutDomains(account);
    domains.ifPresent(store -> creators.putAll(store.creators(account.getId())));
    return creators;
  }

  private Map<String, List<String>> creatorsWithoutDomains(AccountInfo account) {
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

  /** See {@link ClusterAccounts#awaitCurrent}. */
  public void awaitCurrent() {
    accounts.awaitCurrent();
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
            : UnknownName.ACCOUNT.text(name, accounts.accounts().map(Account::name).toList()));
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
            .setVersion(AccountSettings.version(stored))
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

  /** Condition for a change, which is checked again if the account changes at the same time. */
  public interface Condition {
    /**
     * Refuses a change by an exception.
     *
     * @param before empty for a new account
     */
    void check(Optional<AccountInfo> before, AccountInfo after) throws AccountException;
  }

  /**
   * Account before and after a change.
   *
   * @param before empty for a new account
   */
  public record Written(Optional<AccountInfo> before, AccountInfo after) {}

  /**
   * Creates an account, or replaces all its settings. Its keys stay, and its domains are ignored.
   *
   * @throws AccountException if a value is invalid; if a new account exists already, also in the
   *     users file; or if the account is not the one that the caller has read
   * @throws QueueException if the result is unknown after a timeout
   */
  public Written set(SetAccountRequest request, Condition condition)
      throws AccountException, QueueException {
    String name = request.getAccount().getName();
    AccountSettings.checkName(name);
    // With the id of another name, the request copies that account.
    boolean isCopy =
        !request.getAccount().getId().isEmpty()
            && !AccountIds.name(request.getAccount().getId()).equals(name);
    AccountInfo values =
        request.getCreate() || isCopy
            ? request.getAccount().toBuilder().clearId().clearVersion().build()
            : request.getAccount();
    return write(
        values,
        AccountSettings.FIELDS,
        request.getPassword(),
        condition,
        current -> {
          if (current.isEmpty()) {
            if (!values.getId().isEmpty() || !values.getVersion().isEmpty()) {
              throw new AccountException(
                  Reason.UNKNOWN,
                  "the account %s that the request has read does not exist; to create a new one, set \"create\""
                      .formatted(name));
            }
            return created(name);
          }
          if (request.getCreate()) {
            throw new AccountException(
                Reason.EXISTS,
                "account " + name + " exists; change it with \"mailraft account set\"");
          }
          return current.get();
        });
  }

  /**
   * Changes the named settings of an account.
   *
   * @throws AccountException if a value is invalid, or the account is missing or not as expected
   * @throws QueueException if the result is unknown after a timeout
   */
  public Written update(UpdateAccountRequest request, Condition condition)
      throws AccountException, QueueException {
    AccountInfo values = request.getAccount();
    Set<FieldDescriptor> fields = AccountSettings.fields(request.getFieldsList());
    if (fields.isEmpty() && request.getPassword().isEmpty()) {
      throw invalid(
          "the request changes nothing; name the settings in \"fields\", or give a password");
    }
    return write(
        values,
        fields,
        request.getPassword(),
        (before, after) -> {
          for (FieldDescriptor field : request.hasExpected() ? fields : Set.<FieldDescriptor>of()) {
            Object present = before.orElseThrow().getField(field);
            if (!present.equals(request.getExpected().getField(field))
                && !present.equals(after.getField(field))) {
              throw changedMeanwhile(
                  values.getName() + " has got another value of " + field.getJsonName());
            }
          }
          condition.check(before, after);
        },
        current -> current.orElseThrow(() -> unknown(values.getName())));
  }

  /**
   * @param base returns the account to which the change applies
   */
  private Written write(
      AccountInfo values,
      Collection<FieldDescriptor> fields,
      String password,
      Condition condition,
      Edit base)
      throws AccountException, QueueException {
    String name = values.getName();
    Optional<String> hash = hash(name, password);
    List<Optional<AccountInfo>> attempts = new ArrayList<>();
    edit(
        name,
        current -> {
          StoredAccount before = base.apply(current);
          checkId(name, before.getInfo().getId(), values.getId());
          StoredAccount next =
              before.toBuilder()
                  .setInfo(settings.changed(before.getInfo(), values, fields))
                  .setPasswordHash(hash.orElse(before.getPasswordHash()))
                  .build();
          // A request that is repeated after a timeout finds its own result.
          if (!values.getVersion().isEmpty()
              && !values.getVersion().equals(AccountSettings.version(before))
              && !next.equals(before)) {
            throw changedMeanwhile(name + " was changed");
          }
          attempts.add(current.map(StoredAccount::getInfo));
          condition.check(attempts.getLast(), next.getInfo());
          return next;
        });
    return new Written(attempts.getLast(), get(name));
  }

  private Optional<String> hash(String name, String password) throws AccountException {
    if (password.isEmpty()) {
      return Optional.empty();
    }
    AccountSettings.checkPassword(name, password);
    return Optional.of(
        ComputePool.SHARED.run("password hash", () -> PasswordHash.make(password, random)));
  }

  /**
   * @param read the id that the caller has read; empty for any
   */
  private static void checkId(String name, String present, String read) throws AccountException {
    if (!read.isEmpty() && !read.equals(present)) {
      throw changedMeanwhile(name + " was removed and created again");
    }
  }

  private static AccountException changedMeanwhile(String what) {
    return new AccountException(
        Reason.CHANGED,
        "the account " + what + " since you have read it; load it again, and repeat your change");
  }

  private StoredAccount created(String name) throws AccountException {
    // The new account would hide the one in the file, whose clients would be locked out.
    if (inUsersFile.test(name)) {
      throw new AccountException(Reason.EXISTS, onlyInUsersFile(name));
    }
    checkNotBeingRemoved(name);
    checkCount(1);
    checkCase(name);
    return StoredAccount.newBuilder()
        .setInfo(
            AccountInfo.newBuilder()
                .setId(AccountIds.of(name, ApiKey.randomId(random)))
                .setCreatedMillis(clock.millis()))
        .build();
  }

  private void checkNotBeingRemoved(String name) throws AccountException {
    if (entries.get(REMOVALS, name).isPresent()) {
      throw new AccountException(
          Reason.EXISTS,
          "the removal of the earlier account %s is not complete; try again when \"mailraft status\" no longer lists it as suspended"
              .formatted(name));
    }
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

  /**
   * Deletes an account with its keys, and adds an entry to {@link #REMOVALS}. Has no effect if that
   * entry exists.
   *
   * @param id the id that the caller has read; empty for any
   * @param others returns changes for the same write
   * @return the id of the account
   * @throws AccountException if there is no such account
   * @throws QueueException if the result is unknown after a timeout
   */
  public String remove(String name, String id, String author, Supplier<List<EntryChange>> others)
      throws AccountException, QueueException {
    List<String> attempts = new ArrayList<>();
    entries.commit(() -> {
      Optional<Row<StoredAccount>> row = row(name);
      Optional<Row<StoredRemoval>> begun = entries.get(REMOVALS, name);
      if (row.isEmpty()) {
        attempts.add(begun.orElseThrow(() -> unknown(name)).value().getAccountId());
        return List.of();
      }
      AccountInfo account = readable(row.get());
      attempts.add(account.getId().isEmpty() ? name : account.getId());
      checkId(name, attempts.getLast(), id);
      List<EntryChange> changes = new ArrayList<>(others.get());
      changes.add(row.get().deletion());
      changes.addAll(sesKeys.deletions(account, AccountInfo.getDefaultInstance()));
      entries.get(USE, name).ifPresent(use -> changes.add(use.deletion()));
      StoredRemoval removal =
          StoredRemoval.newBuilder()
              .setAccountId(attempts.getLast())
              .setAuthor(author)
              .setSinceMillis(clock.millis())
              .build();
      changes.add(REMOVALS.put(name, removal, begun.map(Row::revision).orElse(0L)));
      return changes;
    });
    accounts.awaitCurrent();
    return attempts.getLast();
  }

  /** Deletes the last logins that a node has written while their account was removed. */
  public void deleteOrphanedLogins() throws QueueException {
    entries.deleteUnchanged(
        entries.all(USE, "").filter(use -> row(use.key()).isEmpty()).map(Row::deletion));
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
    return addKey(request, List.of(), this::checkDomains, this::unknown);
  }

  /**
   * Like {@link #addKey(AddKeyRequest)}. If the caller is a key of the same account, it counts as
   * the creator.
   */
  public AddKeyResponse addKey(AddKeyRequest request, Account caller)
      throws AccountException, QueueException, SecretsUnavailableException {
    boolean own = caller.keyId().isPresent() && caller.name().equals(request.getAccount());
    return addKey(
        request,
        own ? new OwnKeys(this).lineage(caller) : List.of(),
        this::checkDomains,
        this::unknown);
  }

  /** Condition for a new key, which is checked again if the account changes at the same time. */
  interface KeyCheck {
    void check(AccountInfo account, KeyInfo key) throws AccountException;
  }

  /** Returns the checks of the values of requests. */
  AccountSettings settings() {
    return settings;
  }

  /** Checks that an account can use the domains of a key. */
  void checkDomains(AccountInfo account, KeyInfo key) throws AccountException {
    for (String domain : domains.isEmpty() ? List.<String>of() : key.getDomainsList()) {
      domains.orElseThrow().checkUsable(account, domain);
    }
  }

  AddKeyResponse addKey(
      AddKeyRequest request,
      List<String> createdBy,
      KeyCheck condition,
      Function<String, AccountException> missing)
      throws AccountException, QueueException, SecretsUnavailableException {
    ApiKey key = ApiKey.create(random);
    KeyInfo info =
        settings
            .key(request)
            .setId(key.id())
            .setSes(request.getSes())
            .addAllCreatedBy(createdBy)
            .setCreatedMillis(clock.millis())
            .build();
    edit(
        request.getAccount(),
        info.getSes() ? List.of(sesKeys.creation(key)) : List.of(),
        current -> {
          StoredAccount.Builder next =
              current.orElseThrow(() -> missing.apply(request.getAccount())).toBuilder();
          checkId(request.getAccount(), next.getInfo().getId(), request.getAccountId());
          condition.check(next.getInfo(), info);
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
   * Removes an API key. The call can be repeated as long as it has something to remove.
   *
   * @throws AccountException if there is no such account or key
   * @throws QueueException if the result is unknown after a timeout
   */
  public KeyRemoval.Result removeKey(String account, String id, KeyRemoval removal)
      throws AccountException, QueueException {
    return removeKey(account, id, removal, (_, _) -> {}, this::unknown);
  }

  /**
   * @param condition is checked for each key that would be removed
   */
  KeyRemoval.Result removeKey(
      String account,
      String id,
      KeyRemoval removal,
      KeyCheck condition,
      Function<String, AccountException> missing)
      throws AccountException, QueueException {
    AccountInfo before = get(account, missing);
    List<String> created = createdBy(creators(before), id);
    List<String> removed =
        switch (removal) {
          case KEY_ONLY -> List.of();
          case WITH_CREATED -> createdBy(creatorsWithoutDomains(before), id);
          case WITH_DOMAINS -> created;
        };
    boolean keepCreated = removal == KeyRemoval.KEY_ONLY;
    if (removed.isEmpty()
        && before.getKeysList().stream().noneMatch(key -> key.getId().equals(id))) {
      throw new AccountException(
          Reason.UNKNOWN, "account %s has no key %s".formatted(account, ApiKey.masked(id)));
    }
    // The keys go first, so that they create nothing more.
    edit(
        account,
        current -> {
          StoredAccount.Builder next =
              current.orElseThrow(() -> missing.apply(account)).toBuilder();
          AccountInfo present = next.getInfo();
          next.getInfoBuilder().clearKeys();
          for (KeyInfo key : present.getKeysList()) {
            if (key.getId().equals(id) || (!keepCreated && key.getCreatedByList().contains(id))) {
              condition.check(present, key);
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
    if (removal == KeyRemoval.WITH_DOMAINS && domains.isPresent()) {
      domains.get().removeCreatedBy(before.getId(), id);
    }
    return new KeyRemoval.Result(
        removed, List.copyOf(Sets.difference(new LinkedHashSet<>(created), Set.copyOf(removed))));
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
    for (String name : read.keySet()) {
      checkNotBeingRemoved(name);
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
