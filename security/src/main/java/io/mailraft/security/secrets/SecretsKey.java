package io.mailraft.security.secrets;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.mailraft.api.secrets.SealedSecret;
import io.mailraft.api.secrets.WrappedKey;
import io.mailraft.runtime.file.PrivateFiles;
import io.mailraft.runtime.file.TextFiles;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.crypto.Cipher;
import javax.crypto.KEM;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Key that encrypts all secrets of the cluster with AES-256-GCM. The key is the same on all nodes,
 * and is stored with the secrets only in encrypted backups. Thread-safe.
 *
 * <p>Its file has one key in each line. The first one encrypts. The others only decrypt: earlier
 * keys, for older backups, and the next key during a rotation.
 *
 * <p>The lock is held while the file is read or written. Encryption and decryption do not take it.
 */
public final class SecretsKey {
  /** Maximum number of keys in the file. */
  public static final int KEYS_MAX = 1000;

  private static final int KEY_BYTES = 32;
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BITS = 128;
  private static final int FINGERPRINT_CHARS = 16;
  private static final String KEM_ALGORITHM = "DHKEM";
  private static final SecureRandom RANDOM = new SecureRandom();

  private final Path file;
  private volatile List<Key> keys;

  private record Key(SecretKeySpec spec, String fingerprint) {
    static Key of(byte[] bytes) {
      byte[] hash = hmac(bytes, "mailraft secrets key".getBytes(UTF_8));
      return new Key(
          new SecretKeySpec(bytes, "AES"),
          HexFormat.of().formatHex(hash).substring(0, FINGERPRINT_CHARS));
    }

    static Key random() {
      byte[] bytes = new byte[KEY_BYTES];
      RANDOM.nextBytes(bytes);
      return of(bytes);
    }
  }

  private SecretsKey(Path file, List<Key> keys) {
    this.file = file;
    this.keys = keys;
  }

  /**
   * Reads the keys from a file with 64 hexadecimal digits in each line. Creates the file if it is
   * missing.
   *
   * @throws IOException if the file cannot be used; the message says what to do
   */
  public static SecretsKey open(Path file) throws IOException {
    try {
      PrivateFiles.createIfMissing(file, text(List.of(Key.random())));
    } catch (IOException e) {
      throw unusable(file, e);
    }
    return openExisting(file);
  }

  /** Like {@link #open}, but fails if the file is missing. */
  public static SecretsKey openExisting(Path file) throws IOException {
    return new SecretsKey(file, read(file));
  }

  /**
   * Returns the result of {@link #export} as keys, which are in no file.
   *
   * @param origin names their backup in messages
   * @return empty if there are none
   * @throws IllegalArgumentException if they are no such result
   */
  public static Optional<SecretsKey> imported(Path origin, List<ByteString> keys) {
    if (keys.size() > KEYS_MAX || keys.stream().anyMatch(key -> key.size() != KEY_BYTES)) {
      throw new IllegalArgumentException(
          "a backup has at most %d keys, of %d bytes each".formatted(KEYS_MAX, KEY_BYTES));
    }
    return keys.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new SecretsKey(origin, keys.stream().map(key -> Key.of(key.toByteArray())).toList()));
  }

  /** Returns a key that has encrypted nothing, in place of a lost one. */
  public static SecretsKey lost(Path file) {
    return new SecretsKey(file, List.of(Key.random()));
  }

  /** Returns those keys of the file that have one of these fingerprints, in clear. */
  public List<ByteString> export(Set<String> fingerprints) {
    return keys.stream()
        .filter(key -> fingerprints.contains(key.fingerprint()))
        .map(key -> ByteString.copyFrom(key.spec().getEncoded()))
        .toList();
  }

  private static List<Key> read(Path file) throws IOException {
    String text;
    try {
      text = TextFiles.read(file);
    } catch (IOException e) {
      throw unusable(file, e);
    }
    if (PrivateFiles.isSecretOpenToOthers(file)) {
      throw new IOException(
          "the secrets key "
              + file
              + " can be used by other users; run: "
              + ShellCommand.of("chmod 600 %s", file.toAbsolutePath()));
    }
    List<Key> keys = new ArrayList<>();
    for (String line : text.lines().map(String::strip).filter(each -> !each.isEmpty()).toList()) {
      // An exception of the parser would contain the text of the file.
      if (line.length() != 2 * KEY_BYTES || !line.chars().allMatch(HexFormat::isHexDigit)) {
        throw invalid(file);
      }
      keys.add(Key.of(HexFormat.of().parseHex(line)));
    }
    if (keys.isEmpty() || keys.size() > KEYS_MAX) {
      throw invalid(file);
    }
    return List.copyOf(keys);
  }

  private static IOException unusable(Path file, IOException cause) {
    return new IOException(
        "cannot use the secrets key "
            + file
            + " ("
            + cause
            + "); set node.secretsKeyFile to a file that this user may read",
        cause);
  }

  private static IOException invalid(Path file) {
    return new IOException(
        "the secrets key "
            + file
            + " is invalid; copy the file of another node, or create one with: openssl rand -hex 32");
  }

  private static byte[] hmac(byte[] key, byte[] data) {
    return Hashing.hmacSha256(key).hashBytes(data).asBytes();
  }

  /**
   * Reads the file again.
   *
   * @throws IOException if it cannot be used, or lacks the key that encrypts; the keys are
   *     unchanged then
   */
  public synchronized void reload() throws IOException {
    List<Key> read = read(file);
    if (!read.contains(keys.getFirst())) {
      throw new IOException(
          "%s lacks the key %s, which the stored secrets need; add its line again, below the new key"
              .formatted(file, fingerprint()));
    }
    keys = read;
  }

  /** Returns a new key, which is in no file yet. */
  public SecretsKey generate() {
    return new SecretsKey(file, List.of(Key.random()));
  }

  /**
   * Encrypts this key for the owner of a private key. Earlier keys do not help to decrypt it.
   *
   * @param name name that the result is bound to
   */
  public WrappedKey wrap(PublicKey receiver, String name) throws GeneralSecurityException {
    KEM.Encapsulated shared =
        KEM.getInstance(KEM_ALGORITHM).newEncapsulator(receiver).encapsulate();
    return WrappedKey.newBuilder()
        .setEncapsulation(ByteString.copyFrom(shared.encapsulation()))
        .setKey(of(shared.key()).seal(name, keys.getFirst().spec().getEncoded()))
        .build();
  }

  /**
   * Adds a {@linkplain #wrap wrapped} key to the file, for decryption only. On return it is on
   * disk. Has no effect if the file has the key.
   */
  public synchronized void add(WrappedKey wrapped, PrivateKey receiver, String name)
      throws IOException, GeneralSecurityException {
    SecretKey shared =
        KEM.getInstance(KEM_ALGORITHM)
            .newDecapsulator(receiver)
            .decapsulate(wrapped.getEncapsulation().toByteArray());
    Key added = Key.of(of(shared).open(name, wrapped.getKey()));
    reload();
    write(Stream.concat(keys.stream(), Stream.of(added)));
  }

  private SecretsKey of(SecretKey shared) {
    return new SecretsKey(file, List.of(Key.of(shared.getEncoded())));
  }

  /** Encrypts with another key of the file from now on. On return the file is on disk. */
  public synchronized void use(String fingerprint) throws IOException {
    reload();
    Key used =
        find(fingerprint)
            .orElseThrow(() ->
                new IOException(
                    file + " lacks the key " + fingerprint + "; copy the file of another node"));
    write(Stream.concat(Stream.of(used), keys.stream()));
  }

  private void write(Stream<Key> next) throws IOException {
    List<Key> distinct = next.distinct().toList();
    // Also if nothing has changed: the last process can have ended before the file was on disk.
    PrivateFiles.replace(file.toRealPath(), text(distinct));
    keys = distinct;
  }

  private Optional<Key> find(String fingerprint) {
    return keys.stream().filter(key -> key.fingerprint().equals(fingerprint)).findFirst();
  }

  /**
   * Returns the HMAC-SHA256 of data; empty if the file lacks the key.
   *
   * @param purpose each purpose has a derived key of its own
   */
  public Optional<byte[]> mac(String fingerprint, String purpose, byte[] data) {
    return find(fingerprint)
        .map(key -> hmac(hmac(key.spec().getEncoded(), purpose.getBytes(UTF_8)), data));
  }

  /** Returns the content of the file of the key, for new nodes. */
  public String text() {
    return text(keys);
  }

  private static String text(List<Key> keys) {
    return keys.stream()
        .map(key -> HexFormat.of().formatHex(key.spec().getEncoded()) + "\n")
        .collect(Collectors.joining());
  }

  /** Returns the fingerprints of all keys, in the order of the file. */
  public List<String> fingerprints() {
    return keys.stream().map(Key::fingerprint).toList();
  }

  /** Returns whether one of the keys has this fingerprint. */
  public boolean has(String fingerprint) {
    return find(fingerprint).isPresent();
  }

  /** Returns the file of the key. */
  public Path file() {
    return file;
  }

  /** Returns a text that identifies the key that encrypts, but does not help to guess it. */
  public String fingerprint() {
    return keys.getFirst().fingerprint();
  }

  /**
   * Encrypts a secret.
   *
   * @param name name that the secret is bound to: it can be decrypted only with the same name
   */
  public SealedSecret seal(String name, byte[] secret) {
    byte[] nonce = new byte[NONCE_BYTES];
    RANDOM.nextBytes(nonce);
    Key key = keys.getFirst();
    byte[] encrypted;
    try {
      encrypted = cipher(Cipher.ENCRYPT_MODE, key, name, nonce).doFinal(secret);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has AES-256-GCM", e);
    }
    return SealedSecret.newBuilder()
        .setSealed(ByteString.copyFrom(nonce).concat(ByteString.copyFrom(encrypted)))
        .setSecretsKey(key.fingerprint())
        .build();
  }

  /**
   * Decrypts a secret.
   *
   * @throws IOException if it was encrypted with another key or name
   */
  public byte[] open(String name, SealedSecret secret) throws IOException {
    Optional<Key> key = find(secret.getSecretsKey());
    if (key.isEmpty()) {
      throw new IOException(
          "%s was encrypted with the secrets key %s, but %s has the key %s; copy the file from a node that has the other key"
              .formatted(name, secret.getSecretsKey(), file, fingerprint()));
    }
    byte[] sealed = secret.getSealed().toByteArray();
    if (sealed.length < NONCE_BYTES) {
      throw new IOException(name + " is damaged");
    }
    try {
      return cipher(Cipher.DECRYPT_MODE, key.get(), name, Arrays.copyOf(sealed, NONCE_BYTES))
          .doFinal(sealed, NONCE_BYTES, sealed.length - NONCE_BYTES);
    } catch (GeneralSecurityException e) {
      throw new IOException(name + " is damaged", e);
    }
  }

  private static Cipher cipher(int mode, Key key, String name, byte[] nonce)
      throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(mode, key.spec(), new GCMParameterSpec(TAG_BITS, nonce));
    cipher.updateAAD(name.getBytes(UTF_8));
    return cipher;
  }
}
