package io.mailraft.security.account;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.KeyInfo;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.secrets.SealedSecret;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.security.secrets.SealedEntries;
import io.mailraft.security.secrets.SecretStore;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Secrets of the API keys that sign requests with AWS Signature Version 4. A node needs the secret
 * itself to verify a signature, so it is stored encrypted. Such a key has no hash, and therefore is
 * no password or token. Thread-safe.
 */
public final class SesKeys {
  private static final SealedEntries<SealedSecret> KIND = SealedEntries.SES_KEY;
  private static final Namespace<SealedSecret> NAMESPACE = KIND.namespace();

  private final KeyValueStore entries;
  private final SecretStore secrets;

  public SesKeys(KeyValueStore entries, SecretStore secrets) {
    this.entries = entries;
    this.secrets = secrets;
  }

  /** Returns the change that stores the secret of a new key. Its write needs format level 1. */
  EntryChange creation(ApiKey key) throws SecretsUnavailableException {
    SealedSecret sealed = secrets.seal(KIND, key.id(), key.text().getBytes(UTF_8));
    return NAMESPACE.put(key.id(), sealed, 0).toBuilder().setSesKey(true).build();
  }

  /** Returns the changes that delete the secrets of the keys that an account loses. */
  List<EntryChange> deletions(AccountInfo before, AccountInfo after) {
    List<String> kept = after.getKeysList().stream().map(KeyInfo::getId).toList();
    return before.getKeysList().stream()
        .filter(key -> key.getSes() && !kept.contains(key.getId()))
        .flatMap(key -> entries.get(NAMESPACE, key.getId()).stream())
        .map(Row::deletion)
        .toList();
  }

  /**
   * Returns the secret of a key; empty if there is no such SES key, or if it was restored without
   * secrets. Reads the replica of this node.
   *
   * @throws IOException if this node cannot decrypt the secret
   */
  public Optional<String> secret(String keyId) throws IOException {
    Optional<SealedSecret> sealed =
        ApiKey.isId(keyId) ? entries.value(NAMESPACE, keyId) : Optional.empty();
    return sealed.isEmpty()
        ? Optional.empty()
        : Optional.of(new String(secrets.open(KIND, keyId, sealed.get()), UTF_8));
  }
}
