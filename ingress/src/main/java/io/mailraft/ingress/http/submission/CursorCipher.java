package io.mailraft.ingress.http.submission;

import io.mailraft.api.log.EntryBackup;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Optional;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Encryption of the cursors of lists. A page can end at a message that the client may not see, so
 * the client must not be able to read the cursor.
 *
 * <p>All nodes share one key, so that a client can continue a list at another node. The first
 * cursor creates the key. Thread-safe.
 */
public final class CursorCipher {
  private static final Logger LOG = LoggerFactory.getLogger(CursorCipher.class);
  private static final Namespace<String> NAMESPACE =
      Namespace.ofText("cursor-key", EntryBackup.BACKUP_OMITTED);
  private static final String KEY_NAME = "key";
  private static final String ALGORITHM = "AES/GCM/NoPadding";
  private static final int KEY_BYTES = 16;
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BITS = 128;

  /** Positions are padded to a multiple of this length, because they can contain domain names. */
  private static final int PADDED_BYTES = 256;

  private final KeyValueStore entries;
  private final SecureRandom random = new SecureRandom();

  /** Key of this process, used until the cluster can store a key. */
  private final byte[] ownKey = random(KEY_BYTES);

  /** Creates a cipher with the key in the store of the cluster. */
  public CursorCipher(KeyValueStore entries) {
    this.entries = entries;
  }

  private byte[] random(int bytes) {
    byte[] result = new byte[bytes];
    random.nextBytes(result);
    return result;
  }

  /** Returns the cursor for a position, which must not contain NUL. */
  public String encrypt(String position) {
    byte[] text = position.getBytes(StandardCharsets.UTF_8);
    int blocks = Math.max(1, Math.ceilDiv(text.length, PADDED_BYTES));
    byte[] nonce = random(NONCE_BYTES);
    byte[] sealed = apply(Cipher.ENCRYPT_MODE, nonce, Arrays.copyOf(text, blocks * PADDED_BYTES));
    byte[] cursor =
        ByteBuffer.allocate(nonce.length + sealed.length).put(nonce).put(sealed).array();
    return Base64.getUrlEncoder().withoutPadding().encodeToString(cursor);
  }

  /**
   * Returns the position of a cursor.
   *
   * @throws IllegalArgumentException if this cluster has not created the cursor
   */
  public String decrypt(String cursor) {
    byte[] bytes = Base64.getUrlDecoder().decode(cursor);
    if (bytes.length <= NONCE_BYTES) {
      throw new IllegalArgumentException("the cursor is too short");
    }
    byte[] text =
        apply(
            Cipher.DECRYPT_MODE,
            Arrays.copyOf(bytes, NONCE_BYTES),
            Arrays.copyOfRange(bytes, NONCE_BYTES, bytes.length));
    String padded = new String(text, StandardCharsets.UTF_8);
    int end = padded.indexOf(0);
    return end < 0 ? padded : padded.substring(0, end);
  }

  private byte[] apply(int mode, byte[] nonce, byte[] text) {
    try {
      Cipher cipher = Cipher.getInstance(ALGORITHM);
      cipher.init(mode, new SecretKeySpec(key(), "AES"), new GCMParameterSpec(TAG_BITS, nonce));
      return cipher.doFinal(text);
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("the cursor is damaged", e);
    }
  }

  private byte[] key() {
    if (entries.get(NAMESPACE, KEY_NAME).isEmpty()) {
      String fresh = HexFormat.of().formatHex(random(KEY_BYTES));
      try {
        var _ =
            entries.update(NAMESPACE, KEY_NAME, current -> current.or(() -> Optional.of(fresh)));
      } catch (QueueException e) {
        LOG.info(
            "cannot store a key, cursors are valid on this node only error=\"{}\"", e.getMessage());
      }
    }
    return entries.value(NAMESPACE, KEY_NAME).map(HexFormat.of()::parseHex).orElse(ownKey);
  }
}
