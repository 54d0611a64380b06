package io.mailraft.security.acme;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.secrets.StoredAcmeKey;
import io.mailraft.api.secrets.StoredAcmeState;
import io.mailraft.config.document.AcmeSettings;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.control.UnreadableEntryException;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.runtime.task.ComputePool;
import io.mailraft.runtime.tls.NativeCryptography;
import io.mailraft.security.secrets.SealedEntries;
import io.mailraft.security.secrets.SecretStore;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Keys, certificate and progress of ACME in the key-value store. Thread-safe. */
final class AcmeStore {
  /** Entry with the key of the account, which is the same for all directories. */
  static final String ACCOUNT = "account";

  /** Entry with the key of the open order. */
  static final String ORDER = "order";

  /** Entry with the key and the chain that listeners use. */
  static final String CERTIFICATE = "certificate";

  /** Beginning of the entries of replaced certificates that have a name which newer ones lack. */
  private static final String FORMER = "certificate-";

  private static final int FORMER_MAX = 200;

  private static final Namespace<StoredAcmeKey> KEYS = SealedEntries.ACME_KEY.namespace();
  private static final Namespace<StoredAcmeState> STATE =
      Namespace.of("acme-state", StoredAcmeState.parser(), EntryBackup.BACKUP_OMITTED);
  private static final String STATE_ENTRY = "state";

  /** RSA, because old mail clients and devices lack elliptic curves. */
  private static final String ALGORITHM = "RSA";

  private static final int KEY_BITS = 2048;

  private final KeyValueStore entries;
  private final SecretStore secrets;
  private volatile List<Issued> cached = List.of();

  /** Stored certificate, with its entry. */
  record Issued(
      Row<StoredAcmeKey> row, KeyPair key, List<X509Certificate> chain, RenewalSchedule schedule) {}

  /** The state, with the revision of its entry; 0 if there is none yet. */
  record Progress(long revision, StoredAcmeState state) {}

  AcmeStore(KeyValueStore entries, SecretStore secrets) {
    this.entries = entries;
    this.secrets = secrets;
  }

  /** Returns the state without a request, an order or a failure. */
  static StoredAcmeState idle(AcmeSettings settings) {
    return StoredAcmeState.newBuilder()
        .setSettings(settings.directory() + " " + settings.email().orElse(""))
        .build();
  }

  /** Returns the progress. The orders and failures of other settings do not count. */
  Progress progress(AcmeSettings settings) {
    StoredAcmeState idle = idle(settings);
    Optional<Row<StoredAcmeState>> row = entries.get(STATE, STATE_ENTRY);
    return new Progress(
        row.map(Row::revision).orElse(0L),
        row.flatMap(AcmeStore::readable)
            .filter(state -> state.getSettings().equals(idle.getSettings()))
            .orElse(idle));
  }

  /** Returns the value of an entry; empty if it is damaged, so that the next write replaces it. */
  static <T> Optional<T> readable(Row<T> row) {
    try {
      return Optional.of(row.value());
    } catch (UnreadableEntryException _) {
      return Optional.empty();
    }
  }

  /** Returns the usable certificates; none if this node cannot decrypt them. */
  List<Issued> readableCertificates(AcmeSettings settings, Instant now) {
    try {
      return certificates(settings.names(), now);
    } catch (IOException _) {
      // AcmeFollower reports this. A new key is stored only if all nodes have the same secrets key.
      return List.of();
    }
  }

  /** Returns what the stored certificates lack. */
  CertificateNeeds needs(AcmeSettings settings, StoredAcmeState state, Instant now) {
    return new CertificateNeeds(
        settings,
        readableCertificates(settings, now).stream().map(Issued::schedule).toList(),
        state,
        now);
  }

  /** Returns the key authorizations of the open order, by token. */
  Map<String, String> challenges() {
    return entries
        .get(STATE, STATE_ENTRY)
        .flatMap(AcmeStore::readable)
        .map(state -> state.getOrder().getChallengesMap())
        .orElse(Map.of());
  }

  /**
   * Writes the next state together with changes of keys.
   *
   * @return empty if another node or call has changed one of the entries meanwhile
   */
  Optional<Progress> write(Progress from, StoredAcmeState next, List<EntryChange> keys)
      throws QueueException {
    List<EntryChange> changes = new ArrayList<>(keys);
    changes.add(STATE.put(STATE_ENTRY, next, from.revision()));
    return entries.write(changes)
        ? entries
            .get(STATE, STATE_ENTRY)
            .filter(row -> row.value().equals(next))
            .map(row -> new Progress(row.revision(), next))
        : Optional.empty();
  }

  static KeyPair newKey() throws GeneralSecurityException {
    // The JDK needs seconds for this in code that it has not optimized yet.
    Optional<Provider> fast = NativeCryptography.provider();
    KeyPairGenerator generator =
        fast.isPresent()
            ? KeyPairGenerator.getInstance(ALGORITHM, fast.get())
            : KeyPairGenerator.getInstance(ALGORITHM);
    generator.initialize(KEY_BITS);
    KeyPair generated = ComputePool.SHARED.run("RSA key", generator::generateKeyPair);
    return pair(generated.getPrivate().getEncoded());
  }

  /** Returns the change that stores a key in encrypted form, together with other fields. */
  EntryChange put(String entry, KeyPair pair, StoredAcmeKey.Builder fields)
      throws SecretsUnavailableException {
    fields.setPrivateKey(
        secrets.seal(SealedEntries.ACME_KEY, entry, pair.getPrivate().getEncoded()));
    return KEYS.put(entry, fields.build(), entries.revision(KEYS, entry));
  }

  /** Returns the change that deletes a key. */
  EntryChange deletion(String entry) {
    return KEYS.delete(entry, entries.revision(KEYS, entry));
  }

  /**
   * Returns a key; empty if there is none.
   *
   * @throws IOException if this node cannot decrypt it
   */
  Optional<KeyPair> key(String entry) throws IOException {
    try {
      Optional<StoredAcmeKey> stored = entries.value(KEYS, entry);
      return stored.isEmpty() ? Optional.empty() : Optional.of(open(entry, stored.get()));
    } catch (GeneralSecurityException | UnreadableEntryException e) {
      throw new IOException("the ACME key of the " + entry + " is damaged", e);
    }
  }

  private KeyPair open(String entry, StoredAcmeKey stored)
      throws IOException, GeneralSecurityException {
    return pair(secrets.open(SealedEntries.ACME_KEY, entry, stored.getPrivateKey()));
  }

  private static KeyPair pair(byte[] encoded) throws GeneralSecurityException {
    KeyFactory factory = KeyFactory.getInstance(ALGORITHM);
    RSAPrivateCrtKey key =
        (RSAPrivateCrtKey) factory.generatePrivate(new PKCS8EncodedKeySpec(encoded));
    return new KeyPair(
        factory.generatePublic(new RSAPublicKeySpec(key.getModulus(), key.getPublicExponent())),
        key);
  }

  /** Returns the entry of the newest certificate, without the decryption of its key. */
  Optional<StoredAcmeKey> certificateEntry() {
    return entries.get(KEYS, CERTIFICATE).flatMap(AcmeStore::readable);
  }

  /**
   * Returns the certificates, beginning with the newest. An older one counts only while it is
   * usable, and has a wanted name that no newer one has.
   *
   * @throws IOException if this node cannot decrypt a key
   */
  List<Issued> certificates(Collection<String> wanted, Instant now) throws IOException {
    Optional<Row<StoredAcmeKey>> newest = entries.get(KEYS, CERTIFICATE);
    if (newest.isEmpty()) {
      return List.of();
    }
    List<Issued> all = new ArrayList<>(List.of(cachedOrRead(newest.get())));
    for (Row<StoredAcmeKey> row : formerEntries().reversed()) {
      all.add(cachedOrRead(row));
    }
    cached = List.copyOf(all);
    List<Issued> needed =
        needed(all.subList(1, all.size()), all.getFirst().schedule().names(), wanted, now);
    return Stream.concat(Stream.of(all.getFirst()), needed.stream()).toList();
  }

  private List<Row<StoredAcmeKey>> formerEntries() {
    return entries.list(KEYS, FORMER, "", FORMER_MAX);
  }

  private static List<Issued> needed(
      List<Issued> older, Collection<String> newest, Collection<String> wanted, Instant now) {
    Set<String> missing = new HashSet<>(wanted);
    newest.forEach(missing::remove);
    List<Issued> needed = new ArrayList<>();
    for (Issued each : older) {
      if (each.schedule().isUsable(now) && missing.removeAll(each.schedule().names())) {
        needed.add(each);
      }
    }
    return needed;
  }

  /**
   * Returns the changes that store a new certificate. Older ones stay for the wanted names that it
   * lacks.
   *
   * @param present result of {@link #certificates}
   */
  List<EntryChange> replacement(
      KeyPair key, StoredAcmeKey.Builder fields, List<Issued> present, Collection<String> wanted)
      throws SecretsUnavailableException {
    Instant now = Instant.ofEpochMilli(fields.getIssuedMillis());
    List<EntryChange> changes = new ArrayList<>(List.of(put(CERTIFICATE, key, fields)));
    Set<String> kept = new HashSet<>();
    for (Issued each : needed(present, fields.getNamesList(), wanted, now)) {
      kept.add(each.row().key());
      if (each.row().key().equals(CERTIFICATE)) {
        StoredAcmeKey former = each.row().value();
        String entry = FORMER + former.getIssuedMillis();
        kept.add(entry);
        changes.add(put(entry, each.key(), former.toBuilder()));
      }
    }
    formerEntries().stream()
        .filter(row -> !kept.contains(row.key()))
        .forEach(row -> changes.add(row.deletion()));
    return changes;
  }

  private Issued cachedOrRead(Row<StoredAcmeKey> row) throws IOException {
    for (Issued known : cached) {
      if (known.row().key().equals(row.key()) && known.row().revision() == row.revision()) {
        return known;
      }
    }
    try {
      StoredAcmeKey stored = row.value();
      KeyPair key = open(row.key(), stored);
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      List<X509Certificate> chain = new ArrayList<>();
      for (ByteString encoded : stored.getChainList()) {
        chain.add((X509Certificate) factory.generateCertificate(encoded.newInput()));
      }
      return new Issued(row, key, List.copyOf(chain), schedule(stored, chain.getFirst()));
    } catch (GeneralSecurityException | UnreadableEntryException e) {
      throw new IOException("the stored ACME certificate is damaged", e);
    }
  }

  private static RenewalSchedule schedule(StoredAcmeKey stored, X509Certificate certificate) {
    return new RenewalSchedule(
        Set.copyOf(stored.getNamesList()),
        stored.getDirectory(),
        certificate.getNotBefore().toInstant(),
        certificate.getNotAfter().toInstant(),
        Instant.ofEpochMilli(stored.getIssuedMillis()));
  }
}
