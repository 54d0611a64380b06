package io.mailraft.security.domain;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import io.mailraft.api.credentials.StoredDomain;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.secrets.StoredDkimKey;
import io.mailraft.config.value.DomainName;
import io.mailraft.delivery.dkim.PublicKeyRecord;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.security.account.ApiKey;
import io.mailraft.security.account.DomainOwners;
import io.mailraft.security.account.DomainOwners.Ownership;
import io.mailraft.security.secrets.SealedEntries;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Sender domains in the replicated key-value store. Thread-safe.
 *
 * <p>Keys are stored under the id of their domain, so a later domain with the same name never has
 * them. Each write includes the entry of the domain, whose revision thus protects its keys and
 * indexes, too. Domains are read on demand, because there can be a million of them.
 */
public final class DomainStore implements DomainOwners, KeyValueTable.Listener {
  private static final Namespace<StoredDomain> DOMAINS =
      Namespace.of("domains", StoredDomain.parser(), EntryBackup.BACKUP_INCLUDED);
  private static final Namespace<StoredDkimKey> KEYS = SealedEntries.DKIM_KEY.namespace();

  /**
   * Id of the domain that holds a name. It is empty after a removal, so that the name does not
   * become free.
   */
  private static final Namespace<String> NAMES = index("domain-names");

  /** Ids by account and name. The entry without a name marks an account that has had a domain. */
  private static final Namespace<String> OWNERS = index("domain-owners");

  /** Ids of the domains that wait for DNS records, or for their first key. */
  private static final Namespace<String> WAITING = index("domain-waiting");

  /** Record names of removed keys, so that their files are not imported again. */
  private static final Namespace<String> REMOVED_KEYS = index("dkim-removed");

  private static final int CACHED_MAX = 2_000;
  private static final int PAGE = 1_000;

  private final KeyValueStore entries;
  private final AtomicLong keyChanges = new AtomicLong();
  private volatile Caches caches = new Caches();

  /** A change replaces all caches, so that a read that is in progress cannot add an old value. */
  private final class Caches {
    final LoadingCache<String, Optional<Domain>> byName =
        Caffeine.newBuilder().maximumSize(CACHED_MAX).build(DomainStore.this::named);
    final LoadingCache<String, Boolean> owners =
        Caffeine.newBuilder()
            .maximumSize(CACHED_MAX)
            .build(id -> entries.revision(OWNERS, ownerKey(id, "")) > 0);
  }

  /** Creates the store. Call before the queue is started. */
  public DomainStore(KeyValueStore entries) {
    this.entries = entries;
    List.of(DOMAINS, KEYS, NAMES, OWNERS).forEach(namespace -> entries.onChange(namespace, this));
    entries.onChange(
        KEYS,
        new KeyValueTable.Listener() {
          @Override
          public void onChange(List<String> keys) {
            onReplaced();
          }

          @Override
          public void onReplaced() {
            keyChanges.incrementAndGet();
          }
        });
  }

  /** Returns a number that grows whenever this node applies a change of keys. */
  long keyChanges() {
    return keyChanges.get();
  }

  private static Namespace<String> index(String name) {
    return Namespace.ofText(name, EntryBackup.BACKUP_INCLUDED);
  }

  private static String ownerKey(String accountId, String name) {
    return HexFormat.of().formatHex(ApiKey.sha256(accountId).toByteArray()) + "/" + name;
  }

  private static String claimsKey(String accountId) {
    return "claims/" + ownerKey(accountId, "");
  }

  /**
   * Returns the changes that delete what is stored about a removed account without domains, so that
   * a later login with its id is not limited to own domains.
   */
  public List<EntryChange> deletionsOf(String accountId) {
    return Stream.of(ownerKey(accountId, ""), claimsKey(accountId))
        .flatMap(key -> entries.get(OWNERS, key).stream())
        .map(Row::deletion)
        .toList();
  }

  /** Returns the name of the entry of a key. */
  static String keyName(Domain domain, String selector) {
    return domain.id() + "/" + selector;
  }

  @Override
  public void onChange(List<String> keys) {
    onReplaced();
  }

  @Override
  public void onReplaced() {
    caches = new Caches();
  }

  private Domain read(Row<StoredDomain> row) {
    return new Domain(
        row.value(),
        entries.list(KEYS, row.key() + "/", "", PAGE).stream()
            .map(key -> new DkimKey(key.value()))
            .toList(),
        row.revision());
  }

  Optional<Domain> withId(String id) {
    return entries.get(DOMAINS, id).map(this::read);
  }

  /**
   * Returns the domain with exactly this name, which can be a removed one, but no pending claim.
   */
  public Optional<Domain> named(String name) {
    return entries
        .value(NAMES, name)
        .map(id ->
            withId(id).filter(found -> !found.isPending()).orElseGet(() -> Domain.removed(name)));
  }

  /** Returns the domains that cover a name, as {@link #named} does: the closest one first. */
  public List<Domain> covering(String name) {
    List<Domain> found = new ArrayList<>(1);
    for (Optional<String> each = Optional.of(name);
        each.isPresent();
        each = DomainName.parent(each.get())) {
      caches.byName.get(each.get()).ifPresent(found::add);
    }
    return found;
  }

  @Override
  public Optional<Ownership> find(String name) {
    return covering(name).stream().findFirst().map(Domain::ownership);
  }

  @Override
  public boolean isEmpty() {
    return entries.list(NAMES, "", "", 1).isEmpty();
  }

  @Override
  public boolean hasHadDomain(String accountId) {
    return caches.owners.get(accountId);
  }

  @Override
  public List<String> names(Optional<String> owner) {
    return owner.map(id -> ofAccount(id).map(Domain::name)).orElseGet(this::names).toList();
  }

  /** Returns whether a name is the domain for the return paths of an active domain. */
  public boolean isReturnPathDomain(String name) {
    return covering(name).stream()
        .anyMatch(
            domain -> domain.isActive() && domain.stored().getReturnPathDomain().equals(name));
  }

  /** Returns the domain or claim of an account with a name. */
  public Optional<Domain> ofAccount(String accountId, String name) {
    return entries.value(OWNERS, ownerKey(accountId, name)).flatMap(this::withId);
  }

  /** Returns the domains and claims of an account, by name. */
  public Stream<Domain> ofAccount(String accountId) {
    String prefix = ownerKey(accountId, "");
    return Stream.iterate(
            entries.list(OWNERS, prefix, prefix, PAGE),
            page -> !page.isEmpty(),
            page -> entries.list(OWNERS, prefix, page.getLast().key(), PAGE))
        .flatMap(List::stream)
        .flatMap(row -> withId(row.value()).stream());
  }

  /** Returns the pending claims to a name. */
  public List<Domain> claims(String name) {
    return withName(name).filter(Domain::isPending).toList();
  }

  /** Returns the rows of a name that are not claims: at most one, except before its repair. */
  List<Domain> rows(String name) {
    return withName(name).filter(row -> !row.isPending()).toList();
  }

  private Stream<Domain> withName(String name) {
    return entries.list(DOMAINS, name + " ", "", PAGE).stream().map(this::read);
  }

  /** Returns whether a row is not a claim, and does not hold its name either. */
  boolean isDuplicate(Domain row) {
    return !row.isPending() && entries.value(NAMES, row.name()).filter(row.id()::equals).isEmpty();
  }

  /** Returns the names of all active and closed domains. */
  public Stream<String> names() {
    return entries.all(NAMES, "").filter(row -> !row.value().isEmpty()).map(Row::key);
  }

  /** Returns the domains and claims after an id, by name. */
  public List<Domain> list(String afterId, int limit) {
    return entries.list(DOMAINS, "", afterId, limit).stream().map(this::read).toList();
  }

  /** Returns the domains that wait for DNS records or for their first key, after an id. */
  Stream<Domain> waiting(String afterId) {
    return entries.all(WAITING, afterId).flatMap(row -> withId(row.key()).stream());
  }

  /** Returns whether a key was ever removed. */
  boolean wasRemoved(String domain, String selector) {
    return entries.revision(REMOVED_KEYS, PublicKeyRecord.name(domain, selector)) > 0;
  }

  /**
   * Change of the domains and claims with one name. It is repeated if another writer interferes.
   */
  @FunctionalInterface
  interface Edit<E extends Exception> {
    void apply(Transaction transaction) throws E;
  }

  /**
   * Changes the domains and claims with a name, all at once.
   *
   * @throws QueueException if the result is unknown after a timeout
   */
  <E extends Exception> void edit(String name, Edit<E> edit) throws E, QueueException {
    entries.<E>commit(() -> {
      Transaction transaction = new Transaction(name);
      edit.apply(transaction);
      return List.copyOf(transaction.changes.values());
    });
  }

  /** Changes of one write. A later change of an entry replaces an earlier one. */
  final class Transaction {
    private final Map<List<String>, EntryChange> changes = new LinkedHashMap<>();
    private final String name;

    /** Read first, so that of two domains that take a name at the same time, only one gets it. */
    private final Optional<Row<String>> nameRow;

    private final long nameRevision;

    /** Id of the row that holds the name; empty if none does. */
    private String holder;

    private Transaction(String name) {
      this.name = name;
      this.nameRow = entries.get(NAMES, name);
      this.nameRevision = nameRow.map(Row::revision).orElse(0L);
      this.holder = nameRow.map(Row::value).orElse("");
    }

    private boolean isDuplicate(Domain row) {
      return !row.isPending() && !row.id().equals(holder);
    }

    /** Lets this write fail if the name has gone to another row meanwhile. */
    private void keepName() {
      changes.putIfAbsent(
          List.of(NAMES.name(), name),
          nameRow.map(Row::renewal).orElseGet(() -> NAMES.delete(name, 0)));
    }

    /** Lets a duplicate take the name when it is written. */
    void giveNameTo(Domain row) {
      holder = row.id();
    }

    /** Lets this write fail if a key with a selector was ever removed. */
    void requireNeverRemoved(String selector) {
      add(REMOVED_KEYS.delete(PublicKeyRecord.name(name, selector), 0));
    }

    private void add(EntryChange change) {
      changes.put(List.of(change.getNamespace(), change.getKey()), change);
    }

    private <T> void set(Namespace<T> namespace, String key, T value) {
      add(namespace.put(key, value, entries.revision(namespace, key)));
    }

    private void unset(Namespace<?> namespace, String key) {
      entries.get(namespace, key).map(Row::deletion).ifPresent(this::add);
    }

    /**
     * Writes a domain. Unless it is a claim or a duplicate, it holds the name, and replaces the
     * claims of its owners.
     */
    void put(Domain domain) {
      Optional<Domain> before = withId(domain.id());
      before.ifPresent(old -> dropParts(old, domain));
      add(DOMAINS.put(domain.id(), domain.stored(), domain.revision()));
      for (DkimKey key : domain.keys()) {
        if (before.filter(old -> old.keys().contains(key)).isEmpty()) {
          set(KEYS, keyName(domain, key.selector()), key.stored());
        }
      }
      if (domain.awaitsRecords() || domain.needsFirstKey()) {
        set(WAITING, domain.id(), "");
      }
      if (before.filter(this::isDuplicate).isPresent()) {
        return;
      }
      if (domain.isPending()) {
        String key = ownerKey(domain.owners().getFirst(), name);
        add(OWNERS.put(key, domain.id(), before.isEmpty() ? 0 : entries.revision(OWNERS, key)));
        return;
      }
      add(NAMES.put(name, domain.id(), nameRevision));
      for (String owner : domain.owners()) {
        ofAccount(owner, name)
            .filter(other -> other.isPending() && !other.id().equals(domain.id()))
            .ifPresent(this::delete);
        set(OWNERS, ownerKey(owner, name), domain.id());
        if (!hasHadDomain(owner)) {
          set(OWNERS, ownerKey(owner, ""), "");
        }
      }
    }

    /** Deletes a domain or claim with its keys. The name of a domain stays closed. */
    void delete(Domain domain) {
      dropParts(domain, Domain.removed(name));
      add(DOMAINS.delete(domain.id(), domain.revision()));
    }

    /** Makes the name free, after its domain was deleted. */
    void release() {
      add(NAMES.delete(name, nameRevision));
    }

    /**
     * Lets this write fail if the account adds another claim at the same time, which could exceed
     * its limit.
     */
    void serializeClaimsOf(String accountId) {
      set(OWNERS, claimsKey(accountId), "");
    }

    private void dropParts(Domain old, Domain next) {
      unset(WAITING, old.id());
      for (String owner : old.owners()) {
        if (!next.owners().contains(owner)) {
          entries
              .get(OWNERS, ownerKey(owner, name))
              .filter(row -> row.value().equals(old.id()))
              .ifPresent(row -> add(row.deletion()));
        }
      }
      boolean holdsName = !old.isPending() && !isDuplicate(old);
      if (holdsName) {
        add(NAMES.put(name, "", nameRevision));
      } else if (!old.isPending()) {
        keepName();
      }
      for (DkimKey key : old.keys()) {
        if (next.key(key.selector()).isEmpty()) {
          unset(KEYS, keyName(old, key.selector()));
          if (holdsName) {
            set(REMOVED_KEYS, key.recordName(), "");
          }
        }
      }
    }
  }
}
