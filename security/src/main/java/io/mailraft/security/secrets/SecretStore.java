package io.mailraft.security.secrets;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mailraft.api.secrets.SealedSecret;
import io.mailraft.delivery.SecretReader;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.control.UnreadableEntryException;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Secrets of the cluster by name, such as passwords for relay hosts. They are replicated in
 * encrypted form. The cluster document refers to them by name.
 */
public final class SecretStore implements SecretReader {
  /** Maximum size of a secret, in bytes. */
  public static final int BYTES_MAX = 64 << 10;

  private static final Namespace<SealedSecret> NAMESPACE = SealedEntries.SECRET.namespace();
  private static final int NAME_CHARS_MAX = 100;

  private final SecretsKey key;
  private final SecretsKeyAgreement agreement;
  private final KeyValueStore entries;

  public SecretStore(SecretsKey key, SecretsKeyAgreement agreement, KeyValueStore entries) {
    this.key = key;
    this.agreement = agreement;
    this.entries = entries;
  }

  /** Returns whether a text can be the name of a secret. */
  public static boolean isName(String name) {
    return !name.isEmpty()
        && name.length() <= NAME_CHARS_MAX
        && name.chars()
            .allMatch(c -> c < 0x80 && (Character.isLetterOrDigit(c) || "._-".indexOf(c) >= 0));
  }

  /** Returns whether there is a secret with this name. */
  public boolean exists(String name) {
    return entries.get(NAMESPACE, name).isPresent();
  }

  /**
   * Encrypts the secret of an entry, which the caller writes.
   *
   * @throws SecretsUnavailableException if another node could not decrypt it
   */
  public SealedSecret seal(SealedEntries<?> kind, String name, byte[] secret)
      throws SecretsUnavailableException {
    Optional<String> problem = agreement.problem();
    if (problem.isPresent()) {
      throw new SecretsUnavailableException(problem.get());
    }
    return key.seal(kind.bound(name), secret);
  }

  /**
   * Decrypts the result of {@link #seal}.
   *
   * @throws IOException if this node cannot decrypt it
   */
  public byte[] open(SealedEntries<?> kind, String name, SealedSecret secret) throws IOException {
    return key.open(kind.bound(name), secret);
  }

  /** Creates or replaces a secret. */
  public void set(String name, byte[] secret) throws SecretsUnavailableException {
    try {
      entries.put(NAMESPACE, name, seal(SealedEntries.SECRET, name, secret));
    } catch (QueueException e) {
      throw new SecretsUnavailableException("secret not stored: " + e.getMessage(), e);
    }
  }

  /** Creates a secret. Returns false if there is one with this name. */
  public boolean create(String name, byte[] secret) throws SecretsUnavailableException {
    try {
      SealedSecret sealed = seal(SealedEntries.SECRET, name, secret);
      return entries.write(List.of(NAMESPACE.put(name, sealed, 0)));
    } catch (QueueException e) {
      throw new SecretsUnavailableException("secret not stored: " + e.getMessage(), e);
    }
  }

  /** Deletes a secret. Returns whether it existed. */
  public boolean remove(String name) throws SecretsUnavailableException {
    if (entries.get(NAMESPACE, name).isEmpty()) {
      return false;
    }
    try {
      entries.delete(NAMESPACE, name);
      return true;
    } catch (QueueException e) {
      throw new SecretsUnavailableException("secret not deleted: " + e.getMessage(), e);
    }
  }

  /**
   * Returns a secret; empty if there is none with this name.
   *
   * @throws IOException if this node cannot decrypt it
   */
  public Optional<byte[]> get(String name) throws IOException {
    Optional<Row<SealedSecret>> row = entries.get(NAMESPACE, name);
    if (row.isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(key.open(SealedEntries.SECRET.bound(name), row.get().value()));
    } catch (UnreadableEntryException e) {
      throw new IOException("secret " + name + " is damaged", e);
    }
  }

  @Override
  public CompletableFuture<Optional<String>> read(String name) {
    CompletableFuture<Optional<String>> result = new CompletableFuture<>();
    Thread.ofVirtual()
        .name("secret-" + name)
        .start(() -> {
          try {
            result.complete(get(name).map(secret -> new String(secret, UTF_8)));
          } catch (IOException | RuntimeException e) {
            result.completeExceptionally(e);
          }
        });
    return result;
  }

  /**
   * Returns the names of secrets with the times of their last change, by name.
   *
   * @param after only names after this one
   */
  public List<Row<SealedSecret>> list(String after, int limit) {
    return entries.list(NAMESPACE, "", after, limit);
  }

  /** Returns a number that changes when a secret is replaced; 0 if the secret is missing. */
  public long revision(String name) {
    return entries.revision(NAMESPACE, name);
  }
}
