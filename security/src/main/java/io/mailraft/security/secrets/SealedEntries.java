package io.mailraft.security.secrets;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.mailraft.api.credentials.StoredAccountWebhook;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.secrets.SealedSecret;
import io.mailraft.api.secrets.StoredAcmeKey;
import io.mailraft.api.secrets.StoredDkimKey;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.control.UnreadableEntryException;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Namespaces of the key-value store whose values contain a secret. A rotation and a restore encrypt
 * exactly these again. A rotation also creates a new authority.
 *
 * @param <T> type of the values
 */
public final class SealedEntries<T extends MessageLite> {
  /** Secrets by name. */
  public static final SealedEntries<SealedSecret> SECRET =
      new SealedEntries<>(
          "secrets", "secret ", SealedSecret.parser(), value -> value, (_, secret) -> secret);

  /** DKIM keys of the domains. */
  public static final SealedEntries<StoredDkimKey> DKIM_KEY = ofDkimKeys("dkim-keys", "DKIM key ");

  /** DKIM keys that hooks have provided. */
  public static final SealedEntries<StoredDkimKey> PROVIDED_DKIM_KEY =
      ofDkimKeys("dkim-provided", "provided DKIM key ");

  /** Webhook endpoints that accounts have created. */
  public static final SealedEntries<StoredAccountWebhook> ACCOUNT_WEBHOOK =
      new SealedEntries<>(
          "account-webhooks",
          "webhook ",
          StoredAccountWebhook.parser(),
          StoredAccountWebhook::getSecrets,
          (webhook, secrets) -> webhook.toBuilder().setSecrets(secrets).build());

  /** Keys of the ACME account, of the open order, and of the certificate. */
  public static final SealedEntries<StoredAcmeKey> ACME_KEY =
      new SealedEntries<>(
          "acme-keys",
          "ACME key ",
          StoredAcmeKey.parser(),
          StoredAcmeKey::getPrivateKey,
          (key, secret) -> key.toBuilder().setPrivateKey(secret).build());

  /** Secrets of SES keys, by the id of the key. */
  public static final SealedEntries<SealedSecret> SES_KEY =
      new SealedEntries<>(
          "ses-keys", "SES key ", SealedSecret.parser(), value -> value, (_, secret) -> secret);

  private static final List<SealedEntries<?>> ALL =
      List.of(SECRET, DKIM_KEY, PROVIDED_DKIM_KEY, ACCOUNT_WEBHOOK, ACME_KEY, SES_KEY);

  private static final Logger LOG = LoggerFactory.getLogger(SealedEntries.class);

  /** Entries of one write. Each has up to {@link SecretStore#BYTES_MAX} and a few bytes. */
  private static final int PAGE = 15;

  private final Namespace<T> namespace;
  private final String prefix;
  private final Function<T, SealedSecret> secret;
  private final BiFunction<T, SealedSecret, T> withSecret;

  private SealedEntries(
      String name,
      String prefix,
      Parser<T> parser,
      Function<T, SealedSecret> secret,
      BiFunction<T, SealedSecret, T> withSecret) {
    this.namespace = Namespace.of(name, parser, EntryBackup.BACKUP_SECRET);
    this.prefix = prefix;
    this.secret = secret;
    this.withSecret = withSecret;
  }

  private static SealedEntries<StoredDkimKey> ofDkimKeys(String name, String prefix) {
    return new SealedEntries<>(
        name,
        prefix,
        StoredDkimKey.parser(),
        StoredDkimKey::getPrivateKey,
        (key, secret) -> key.toBuilder().setPrivateKey(secret).build());
  }

  /** Returns the namespace. */
  public Namespace<T> namespace() {
    return namespace;
  }

  /** Returns the name to which the secret in the entry with a key is bound. */
  public String bound(String key) {
    return prefix + key;
  }

  /**
   * Returns the fingerprint of the key that an entry needs; empty if it has no secret.
   *
   * @throws UnreadableEntryException if the entry is damaged
   */
  public static Optional<String> keyOf(EntryChange entry) {
    return ALL.stream()
        .filter(kind -> kind.namespace.name().equals(entry.getNamespace()))
        .map(kind -> kind.secretOf(entry).getSecretsKey())
        .filter(key -> !key.isEmpty())
        .findFirst();
  }

  private SealedSecret secretOf(EntryChange entry) {
    return secret.apply(namespace.parse(entry.getKey(), entry.getValue()));
  }

  /**
   * Encrypts all secrets that have an earlier key with the current one.
   *
   * @return false if an entry was changed at the same time; then call this method again
   */
  public static boolean sealAgain(KeyValueStore entries, SecretsKey key) throws QueueException {
    boolean complete = true;
    for (SealedEntries<?> kind : ALL) {
      complete &= kind.sealAll(entries, key);
    }
    return complete;
  }

  private boolean sealAll(KeyValueStore entries, SecretsKey key) throws QueueException {
    boolean complete = true;
    List<Row<T>> page = entries.list(namespace, "", "", PAGE);
    while (!page.isEmpty()) {
      complete &= entries.write(page.stream().flatMap(row -> seal(row, key).stream()).toList());
      page = entries.list(namespace, "", page.getLast().key(), PAGE);
    }
    return complete;
  }

  private Optional<EntryChange> seal(Row<T> row, SecretsKey key) {
    return seal(row.key(), row::value, key, key).map(row::replacement);
  }

  /** Returns an entry of a backup with its secret, if any, encrypted with another key. */
  public static EntryChange sealAgain(EntryChange entry, SecretsKey from, SecretsKey to) {
    return ALL.stream()
        .filter(kind -> kind.namespace.name().equals(entry.getNamespace()))
        .flatMap(kind -> kind.seal(entry, from, to).stream())
        .findFirst()
        .map(value -> entry.toBuilder().setValue(value.toByteString()).build())
        .orElse(entry);
  }

  private Optional<T> seal(EntryChange entry, SecretsKey from, SecretsKey to) {
    return seal(entry.getKey(), () -> namespace.parse(entry.getKey(), entry.getValue()), from, to);
  }

  /** Returns the new value of an entry; empty if it stays. */
  private Optional<T> seal(String key, Supplier<T> stored, SecretsKey from, SecretsKey to) {
    String name = bound(key);
    try {
      T value = stored.get();
      SealedSecret old = secret.apply(value);
      if (old.getSecretsKey().isEmpty() || old.getSecretsKey().equals(to.fingerprint())) {
        return Optional.empty();
      }
      return Optional.of(withSecret.apply(value, to.seal(name, from.open(name, old))));
    } catch (IOException | UnreadableEntryException e) {
      // No node could use this secret before, and one entry must not stop a rotation or a restore.
      LOG.warn("unreadable secret keeps its key name=\"{}\" cause=\"{}\"", name, e.getMessage());
      return Optional.empty();
    }
  }
}
