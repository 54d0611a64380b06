package io.mailraft.security.secrets;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.mailraft.api.secrets.SealedSecret;
import io.mailraft.api.secrets.StoredDkimKey;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.replica.KeyValueStore.Change;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Namespaces of the key-value store whose values contain a secret. A rotation encrypts exactly
 * these again, and creates a new authority.
 */
public enum SealedEntries {
  SECRET("secrets", "secret "),
  DKIM_KEY("dkim-keys", "DKIM key "),
  PROVIDED_DKIM_KEY("dkim-provided", "provided DKIM key ");

  private static final Logger LOG = LoggerFactory.getLogger(SealedEntries.class);

  /** Entries of one write. Each has up to {@link SecretStore#BYTES_MAX} and a few bytes. */
  private static final int PAGE = 15;

  private final String namespace;
  private final String prefix;

  SealedEntries(String namespace, String prefix) {
    this.namespace = namespace;
    this.prefix = prefix;
  }

  /** Returns the name of the namespace. */
  public String namespace() {
    return namespace;
  }

  /** Returns the name to which the secret in the entry with a key is bound. */
  public String bound(String key) {
    return prefix + key;
  }

  /** Returns the fingerprint of the key that a value needs; empty if it has no secret. */
  public static Optional<String> keyOf(String namespace, ByteString value)
      throws InvalidProtocolBufferException {
    Optional<SealedEntries> kind =
        Stream.of(values()).filter(each -> each.namespace.equals(namespace)).findFirst();
    return kind.isEmpty()
        ? Optional.empty()
        : Optional.of(kind.get().secret(value).getSecretsKey()).filter(key -> !key.isEmpty());
  }

  private SealedSecret secret(ByteString value) throws InvalidProtocolBufferException {
    return switch (this) {
      case SECRET -> SealedSecret.parseFrom(value);
      case DKIM_KEY, PROVIDED_DKIM_KEY -> StoredDkimKey.parseFrom(value).getPrivateKey();
    };
  }

  private ByteString replace(ByteString value, SealedSecret secret)
      throws InvalidProtocolBufferException {
    return switch (this) {
      case SECRET -> secret.toByteString();
      case DKIM_KEY, PROVIDED_DKIM_KEY ->
          StoredDkimKey.parseFrom(value).toBuilder().setPrivateKey(secret).build().toByteString();
    };
  }

  /**
   * Encrypts all secrets that have an earlier key with the current one.
   *
   * @return false if an entry was changed at the same time; then call this method again
   */
  public static boolean sealAgain(KeyValueStore entries, SecretsKey key) throws QueueException {
    boolean complete = true;
    for (SealedEntries kind : values()) {
      List<KeyValueTable.Row> page = entries.list(kind.namespace, "", "", PAGE);
      while (!page.isEmpty()) {
        List<Change> changes = new ArrayList<>();
        page.forEach(row -> kind.sealAgain(row, key).ifPresent(changes::add));
        complete &= changes.isEmpty() || entries.write(changes);
        page = entries.list(kind.namespace, "", page.getLast().key(), PAGE);
      }
    }
    return complete;
  }

  private Optional<Change> sealAgain(KeyValueTable.Row row, SecretsKey key) {
    String name = bound(row.key());
    try {
      SealedSecret old = secret(row.value());
      if (old.getSecretsKey().isEmpty() || old.getSecretsKey().equals(key.fingerprint())) {
        return Optional.empty();
      }
      ByteString value = replace(row.value(), key.seal(name, key.open(name, old)));
      return Optional.of(new Change(namespace, row.key(), Optional.of(value), row.revision()));
    } catch (IOException e) {
      // The node could not use this secret before, and one entry must not stop the rotation.
      LOG.warn("unreadable secret keeps its key name=\"{}\" cause=\"{}\"", name, e.getMessage());
      return Optional.empty();
    }
  }
}
