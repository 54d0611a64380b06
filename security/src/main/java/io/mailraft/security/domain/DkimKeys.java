package io.mailraft.security.dkim;

import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.secrets.DkimKeyState;
import io.mailraft.api.secrets.StoredDkimKey;
import io.mailraft.delivery.dkim.KeyAlgorithm;
import io.mailraft.delivery.dkim.SigningKey;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.security.secrets.SealedEntries;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.InstantSource;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * DKIM keys of the cluster's domains, in the replicated key-value store.
 *
 * <p>A generated key waits until its DNS record is visible, then signs. If it succeeds another key,
 * that one retires at the same moment. Keys whose record must be checked are also in a namespace of
 * their own, so that nobody has to search a million keys for them. Thread-safe.
 */
public final class DkimKeys {
  /** Keys by domain and selector. */
  public static final Namespace<StoredDkimKey> NAMESPACE = SealedEntries.DKIM_KEY.namespace();

  private static final Namespace<String> UNCHECKED =
      Namespace.ofText("dkim-unchecked", EntryBackup.BACKUP_INCLUDED);

  /** Maximum number of keys of one domain. Each signing key adds a field to each message. */
  private static final int KEYS_PER_DOMAIN = 16;

  private static final DateTimeFormatter DATE = DateTimeFormatter.ofPattern("'m'yyyyMMdd");

  private final SecretsKey secretsKey;
  private final SecretsKeyAgreement agreement;
  private final KeyValueStore entries;
  private final InstantSource clock;

  /**
   * Creates the table.
   *
   * @param clock wall clock for the dates of keys
   */
  public DkimKeys(
      SecretsKey secretsKey,
      SecretsKeyAgreement agreement,
      KeyValueStore entries,
      InstantSource clock) {
    this.secretsKey = secretsKey;
    this.agreement = agreement;
    this.entries = entries;
    this.clock = clock;
  }

  private static String name(String domain, String selector) {
    return domain + "/" + selector;
  }

  private static DkimKey key(Row<StoredDkimKey> row) {
    int slash = row.key().indexOf('/');
    return new DkimKey(
        row.key().substring(0, slash),
        row.key().substring(slash + 1),
        row.value(),
        row.revision(),
        row.writtenMillis());
  }

  /** Returns a key, or the mark of a removed one. */
  Optional<DkimKey> find(String domain, String selector) {
    return entries.get(NAMESPACE, name(domain, selector)).map(DkimKeys::key);
  }

  /** Returns the keys of a domain by selector, without removed ones. */
  public List<DkimKey> of(String domain) {
    return page(domain + "/", "", 10 * KEYS_PER_DOMAIN).stream().filter(DkimKey::exists).toList();
  }

  /**
   * Returns the keys that sign mail of a domain, or will do so: its own, or those of the closest
   * parent that has some.
   */
  public List<DkimKey> closest(String domain) {
    String name = domain;
    while (true) {
      List<DkimKey> found =
          of(name).stream()
              .filter(key -> key.stored().getState() != DkimKeyState.DKIM_KEY_RETIRED)
              .toList();
      Optional<String> parent = parent(name);
      if (!found.isEmpty() || parent.isEmpty()) {
        return found;
      }
      name = parent.get();
    }
  }

  /** Returns the parent of a domain; empty if that is a top-level domain. */
  static Optional<String> parent(String domain) {
    int dot = domain.indexOf('.');
    return dot < 0 || domain.indexOf('.', dot + 1) < 0
        ? Optional.empty()
        : Optional.of(domain.substring(dot + 1));
  }

  private List<DkimKey> page(String prefix, String after, int limit) {
    return entries.list(NAMESPACE, prefix, after, limit).stream().map(DkimKeys::key).toList();
  }

  /**
   * Keys of all domains, by domain and selector.
   *
   * @param next where the next page begins; empty after the last one
   */
  public record Page(List<DkimKey> keys, String next) {}

  /** Returns a page of the keys of all domains. */
  public Page list(String after, int limit) {
    List<DkimKey> keys = page("", after, limit);
    String next =
        keys.size() < limit ? "" : name(keys.getLast().domain(), keys.getLast().selector());
    return new Page(keys.stream().filter(DkimKey::exists).toList(), next);
  }

  /**
   * Generates a key, which signs as soon as its record is visible.
   *
   * @param selector selector; empty: a new one
   * @throws DkimKeyException if the domain has another key with this selector
   */
  public DkimKey generate(String domain, String selector, KeyAlgorithm algorithm)
      throws DkimKeyException, SecretsUnavailableException {
    DkimKeyPair pair = DkimKeyPair.generate(algorithm);
    String free = selector.isEmpty() ? freeSelector(domain, algorithm) : selector;
    return add(domain, free, pair, DkimKeyState.DKIM_KEY_WAITING, "");
  }

  /**
   * Imports a key, which signs at once. Does nothing if the domain has the same key.
   *
   * @param pem private key, PKCS#8 or PKCS#1
   * @throws DkimKeyException if the key is invalid, or the domain has another key with this
   *     selector
   */
  public DkimKey importKey(String domain, String selector, String pem)
      throws DkimKeyException, SecretsUnavailableException {
    DkimKeyPair pair;
    try {
      pair = DkimKeyPair.parse(pem);
    } catch (IllegalArgumentException e) {
      throw new DkimKeyException(DkimKeyException.Reason.INVALID, String.valueOf(e.getMessage()));
    }
    Optional<DkimKey> same = find(domain, selector, pair);
    if (same.isPresent()) {
      return same.get();
    }
    try {
      return add(domain, selector, pair, DkimKeyState.DKIM_KEY_SIGNING, "");
    } catch (DkimKeyException e) {
      // Another node may have imported the same file.
      return find(domain, selector, pair).orElseThrow(() -> e);
    }
  }

  private Optional<DkimKey> find(String domain, String selector, DkimKeyPair pair) {
    return find(domain, selector)
        .filter(DkimKey::exists)
        .filter(key -> key.stored().getRecord().equals(pair.record()));
  }

  private String freeSelector(String domain, KeyAlgorithm algorithm) {
    String date = LocalDate.ofInstant(clock.instant(), ZoneOffset.UTC).format(DATE);
    String base = algorithm == KeyAlgorithm.RSA ? date : date + "e";
    String selector = base;
    for (int number = 2; find(domain, selector).isPresent(); number++) {
      selector = base + "-" + number;
    }
    return selector;
  }

  private DkimKey add(
      String domain, String selector, DkimKeyPair pair, DkimKeyState state, String successorOf)
      throws DkimKeyException, SecretsUnavailableException {
    Optional<String> problem = agreement.problem();
    if (problem.isPresent()) {
      throw new SecretsUnavailableException(problem.get());
    }
    Optional<DkimKey> existing = find(domain, selector);
    if (existing.filter(DkimKey::exists).isPresent()) {
      throw new DkimKeyException(
          DkimKeyException.Reason.EXISTS,
          "%s has another key with the selector %s; choose a new selector, because receivers cache the old record"
              .formatted(domain, selector));
    }
    if (of(domain).size() >= KEYS_PER_DOMAIN) {
      throw new DkimKeyException(
          DkimKeyException.Reason.EXISTS,
          "%s has %d keys; remove retired ones first".formatted(domain, KEYS_PER_DOMAIN));
    }
    StoredDkimKey stored =
        StoredDkimKey.newBuilder()
            .setAlgorithm(pair.algorithm().keyType())
            .setPrivateKey(secretsKey.seal(bound(domain, selector), pair.privateKey()))
            .setRecord(pair.record())
            .setState(state)
            .setCreatedMillis(clock.millis())
            .setSuccessorOf(successorOf)
            .build();
    List<EntryChange> changes = new ArrayList<>();
    changes.add(change(domain, selector, stored, existing.map(DkimKey::revision).orElse(0L)));
    String name = name(domain, selector);
    changes.add(UNCHECKED.put(name, "", entries.revision(UNCHECKED, name)));
    if (!write(changes)) {
      throw concurrent(domain);
    }
    return find(domain, selector).orElseThrow(() -> concurrent(domain));
  }

  private static DkimKeyException concurrent(String domain) {
    return new DkimKeyException(
        DkimKeyException.Reason.EXISTS,
        "the keys of " + domain + " were changed at the same time; list them and try again");
  }

  private static EntryChange change(
      String domain, String selector, StoredDkimKey stored, long revision) {
    return NAMESPACE.put(name(domain, selector), stored, revision);
  }

  private EntryChange endChecks(String name) {
    return UNCHECKED.delete(name, entries.revision(UNCHECKED, name));
  }

  private boolean write(List<EntryChange> changes) throws SecretsUnavailableException {
    try {
      return entries.write(changes);
    } catch (QueueException e) {
      throw new SecretsUnavailableException("DKIM keys not changed: " + e.getMessage(), e);
    }
  }

  /**
   * Generates a successor for each signing key of a domain. The old keys sign until the records of
   * the new ones are visible.
   *
   * @throws DkimKeyException if the domain has no signing key
   */
  public List<DkimKey> rotate(String domain) throws DkimKeyException, SecretsUnavailableException {
    List<DkimKey> keys = of(domain);
    List<DkimKey> successors = new ArrayList<>();
    for (DkimKey key : keys) {
      if (key.signs()) {
        Optional<DkimKey> begun =
            keys.stream()
                .filter(other -> other.stored().getState() == DkimKeyState.DKIM_KEY_WAITING)
                .filter(other -> other.stored().getSuccessorOf().equals(key.selector()))
                .findFirst();
        successors.add(begun.isPresent() ? begun.get() : successor(key));
      }
    }
    if (successors.isEmpty()) {
      throw new DkimKeyException(
          DkimKeyException.Reason.UNKNOWN,
          domain + " has no signing key; create one with: mailraft dkim generate " + domain);
    }
    return successors;
  }

  private DkimKey successor(DkimKey key) throws DkimKeyException, SecretsUnavailableException {
    KeyAlgorithm algorithm = algorithm(key.stored());
    return add(
        key.domain(),
        freeSelector(key.domain(), algorithm),
        DkimKeyPair.generate(algorithm),
        DkimKeyState.DKIM_KEY_WAITING,
        key.selector());
  }

  /**
   * Removes a key. Messages that it has signed become invalid when its record is removed.
   *
   * @throws DkimKeyException if there is no such key
   */
  public DkimKey remove(String domain, String selector)
      throws DkimKeyException, SecretsUnavailableException {
    DkimKey key =
        find(domain, selector)
            .filter(DkimKey::exists)
            .orElseThrow(
                () ->
                    new DkimKeyException(
                        DkimKeyException.Reason.UNKNOWN,
                        domain + " has no key with the selector " + selector));
    StoredDkimKey mark = StoredDkimKey.getDefaultInstance();
    if (!write(
        List.of(
            change(domain, selector, mark, key.revision()), endChecks(name(domain, selector))))) {
      throw concurrent(domain);
    }
    return key;
  }

  /** Returns keys whose records have not been seen yet, by name. */
  List<DkimKey> unchecked(String after, int limit) {
    return entries.list(UNCHECKED, "", after, limit).stream()
        .map(Row::key)
        .flatMap(name -> entries.get(NAMESPACE, name).stream())
        .map(DkimKeys::key)
        .toList();
  }

  /**
   * Stores the result of a check of a key's record. A waiting key begins to sign if its record is
   * visible, and the key that it succeeds retires. Has no effect if the key was changed.
   *
   * @param result text for operators
   */
  void onChecked(DkimKey key, boolean visible, String result) throws SecretsUnavailableException {
    if (!visible && key.stored().getCheck().equals(result)) {
      return;
    }
    StoredDkimKey.Builder next = key.stored().toBuilder().setCheck(result);
    List<EntryChange> changes = new ArrayList<>();
    if (visible) {
      changes.add(endChecks(name(key.domain(), key.selector())));
      next.setState(DkimKeyState.DKIM_KEY_SIGNING).clearSuccessorOf();
      find(key.domain(), key.stored().getSuccessorOf())
          .filter(DkimKey::signs)
          .ifPresent(
              old ->
                  changes.add(
                      change(
                          old.domain(),
                          old.selector(),
                          old.stored().toBuilder().setState(DkimKeyState.DKIM_KEY_RETIRED).build(),
                          old.revision())));
    }
    changes.add(change(key.domain(), key.selector(), next.build(), key.revision()));
    var _ = write(changes);
  }

  /**
   * Decrypts a key for signing.
   *
   * @throws IOException if this node cannot decrypt it
   */
  public SigningKey signingKey(DkimKey key) throws IOException {
    byte[] pkcs8 =
        secretsKey.open(bound(key.domain(), key.selector()), key.stored().getPrivateKey());
    return signingKey(key.domain(), key.selector(), key.stored(), pkcs8);
  }

  static SigningKey signingKey(String domain, String selector, StoredDkimKey stored, byte[] pkcs8)
      throws IOException {
    try {
      return SigningKey.of(domain, selector, algorithm(stored), pkcs8);
    } catch (GeneralSecurityException e) {
      throw new IOException("DKIM key " + name(domain, selector) + " is damaged", e);
    }
  }

  private static KeyAlgorithm algorithm(StoredDkimKey stored) {
    return stored.getAlgorithm().equals(KeyAlgorithm.ED25519.keyType())
        ? KeyAlgorithm.ED25519
        : KeyAlgorithm.RSA;
  }

  private static String bound(String domain, String selector) {
    return SealedEntries.DKIM_KEY.bound(name(domain, selector));
  }
}
