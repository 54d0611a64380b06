package io.mailraft.security.acme;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.secrets.StoredAcmeKey;
import io.mailraft.api.secrets.StoredAcmeKeyOrBuilder;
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
import java.security.PrivateKey;
import java.security.Provider;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Keys, certificate and progress of ACME in the key-value store. Thread-safe. */
final class AcmeStore {
  /** Entry with the key of the account, which is the same for all directories. */
  static final String ACCOUNT = "account";

  /** Entry with the key of the open order. */
  static final String ORDER = "order";

  /** Entry with the key and the chain that listeners use. */
  static final String CERTIFICATE = "certificate";

  private static final Namespace<StoredAcmeKey> KEYS = SealedEntries.ACME_KEY.namespace();
  private static final Namespace<StoredAcmeState> STATE =
      Namespace.of("acme-state", StoredAcmeState.parser(), EntryBackup.BACKUP_OMITTED);
  private static final String STATE_ENTRY = "state";

  /** RSA, because old mail clients and devices lack elliptic curves. */
  private static final String ALGORITHM = "RSA";

  private static final int KEY_BITS = 2048;

  private final KeyValueStore entries;
  private final SecretStore secrets;
  private volatile Optional<Issued> cached = Optional.empty();

  /** Stored certificate, with the revision of its entry. */
  record Issued(
      long revision, PrivateKey key, List<X509Certificate> chain, RenewalSchedule schedule) {}

  /** The state, with the revision of its entry; 0 if there is none yet. */
  record Progress(long revision, StoredAcmeState state) {}

  AcmeStore(KeyValueStore entries, SecretStore secrets) {
    this.entries = entries;
    this.secrets = secrets;
  }

  /** Returns the state without a request, an order or a failure. */
  static StoredAcmeState idle(AcmeSettings settings) {
    return StoredAcmeState.newBuilder()
        .setSettings(settings.directory() + " " + settings.names() + settings.email().orElse(""))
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
   * Returns the newest certificate; empty if there is none yet.
   *
   * @throws IOException if this node cannot decrypt its key
   */
  Optional<Issued> certificate() throws IOException {
    Optional<Row<StoredAcmeKey>> row = entries.get(KEYS, CERTIFICATE);
    Optional<Issued> known = cached;
    if (!row.map(Row::revision).equals(known.map(Issued::revision))) {
      known = row.isEmpty() ? Optional.empty() : Optional.of(read(row.get()));
      cached = known;
    }
    return known;
  }

  private Issued read(Row<StoredAcmeKey> row) throws IOException {
    try {
      StoredAcmeKey stored = row.value();
      PrivateKey key = open(CERTIFICATE, stored).getPrivate();
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      List<X509Certificate> chain = new ArrayList<>();
      for (ByteString encoded : stored.getChainList()) {
        chain.add((X509Certificate) factory.generateCertificate(encoded.newInput()));
      }
      return new Issued(
          row.revision(), key, List.copyOf(chain), schedule(stored, chain.getFirst()));
    } catch (GeneralSecurityException | UnreadableEntryException e) {
      throw new IOException("the stored ACME certificate is damaged", e);
    }
  }

  static RenewalSchedule schedule(StoredAcmeKeyOrBuilder stored, X509Certificate certificate) {
    return new RenewalSchedule(
        Set.copyOf(stored.getNamesList()),
        stored.getDirectory(),
        certificate.getNotBefore().toInstant(),
        certificate.getNotAfter().toInstant(),
        Instant.ofEpochMilli(stored.getIssuedMillis()));
  }
}
