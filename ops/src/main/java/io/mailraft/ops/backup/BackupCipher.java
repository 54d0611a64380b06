package io.mailraft.ops.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.mailraft.runtime.file.BlockInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Encryption of one backup file with a passphrase.
 *
 * <p>The header has a line with the version, the number of iterations in four bytes, and a random
 * salt. PBKDF2 with HMAC-SHA256 derives the key, so each file has its own. Segments of {@value
 * #SEGMENT_BYTES} bytes follow, encrypted with AES-256-GCM, with the header as associated data.
 * Only the last segment is shorter; it can be empty. The nonce has the number of the segment and
 * whether it is the last one (the STREAM construction), so segments cannot be moved, removed or
 * added.
 *
 * <p>PBKDF2 is in the JDK. Argon2 would load Bouncy Castle into each command.
 */
final class BackupCipher {
  private static final String MAGIC = "mailraft encrypted backup 1\n";
  private static final int SALT_BYTES = 32;
  static final int HEADER_BYTES = MAGIC.length() + Integer.BYTES + SALT_BYTES;
  static final int SEGMENT_BYTES = 64 << 10;
  static final int TAG_BYTES = 16;
  private static final int NONCE_BYTES = 12;
  private static final int KEY_BITS = 256;
  private static final int ITERATIONS = 600_000;

  /** The number is read before anything is authenticated. */
  private static final int ITERATIONS_MAX = 10_000_000;

  private final byte[] header;
  private final SecretKeySpec key;

  private BackupCipher(byte[] header, int iterations, String passphrase) {
    this.header = header.clone();
    byte[] salt = Arrays.copyOfRange(header, HEADER_BYTES - SALT_BYTES, HEADER_BYTES);
    try {
      this.key =
          new SecretKeySpec(
              SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                  .generateSecret(
                      new PBEKeySpec(passphrase.toCharArray(), salt, iterations, KEY_BITS))
                  .getEncoded(),
              "AES");
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has PBKDF2", e);
    }
  }

  /** The first segment of a file does not fit the key. */
  static final class WrongPassphraseException extends IOException {
    private static final long serialVersionUID = 1L;

    private WrongPassphraseException(AEADBadTagException cause) {
      super("the passphrase is wrong, or the encrypted backup is damaged", cause);
    }
  }

  /** Returns the cipher of a new file. It must encrypt only that one. */
  static BackupCipher create(String passphrase) {
    byte[] salt = new byte[SALT_BYTES];
    new SecureRandom().nextBytes(salt);
    ByteBuffer header =
        ByteBuffer.allocate(HEADER_BYTES)
            .put(MAGIC.getBytes(US_ASCII))
            .putInt(ITERATIONS)
            .put(salt);
    return new BackupCipher(header.array(), ITERATIONS, passphrase);
  }

  /** Returns whether a file that begins with these bytes is encrypted. */
  static boolean isEncrypted(byte[] start) {
    return new String(start, US_ASCII).startsWith(MAGIC);
  }

  /**
   * Returns the cipher of an {@linkplain #isEncrypted encrypted} file.
   *
   * @param header first {@link #HEADER_BYTES} of the file
   * @throws IOException if the header is damaged
   */
  static BackupCipher of(byte[] header, String passphrase) throws IOException {
    if (header.length < HEADER_BYTES) {
      throw new IOException("the encrypted backup is incomplete");
    }
    int iterations = ByteBuffer.wrap(header).getInt(MAGIC.length());
    if (iterations < ITERATIONS || iterations > ITERATIONS_MAX) {
      throw new IOException(
          "the encrypted backup is damaged: its key needs %d iterations; allowed are %d to %d"
              .formatted(iterations, ITERATIONS, ITERATIONS_MAX));
    }
    return new BackupCipher(header, iterations, passphrase);
  }

  private byte[] apply(int mode, long number, boolean isLast, byte[] bytes, int length)
      throws IOException {
    ByteBuffer nonce = ByteBuffer.allocate(NONCE_BYTES).putLong(number).putInt(isLast ? 1 : 0);
    try {
      Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
      cipher.init(mode, key, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce.array()));
      cipher.updateAAD(header);
      return cipher.doFinal(bytes, 0, length);
    } catch (AEADBadTagException e) {
      throw number == 0
          ? new WrongPassphraseException(e)
          : new IOException(
              "the encrypted backup is damaged or incomplete after byte " + number * SEGMENT_BYTES,
              e);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has AES-256-GCM", e);
    }
  }

  /**
   * Returns a stream that encrypts. Closing it writes the last segment, and leaves the file open.
   */
  OutputStream encrypt(OutputStream file) throws IOException {
    file.write(header);
    return new Encrypting(file);
  }

  /** Returns a stream that decrypts a whole file. It returns only authentic bytes. */
  InputStream decrypt(InputStream file) {
    return new Decrypting(file);
  }

  private final class Encrypting extends OutputStream {
    private final OutputStream file;
    private final ByteBuffer segment = ByteBuffer.allocate(SEGMENT_BYTES);
    private long number;
    private boolean isClosed;

    Encrypting(OutputStream file) {
      this.file = file;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      int done = 0;
      while (done < length) {
        int count = Math.min(length - done, segment.remaining());
        segment.put(bytes, offset + done, count);
        done += count;
        if (!segment.hasRemaining()) {
          writeSegment(false);
        }
      }
    }

    private void writeSegment(boolean isLast) throws IOException {
      file.write(apply(Cipher.ENCRYPT_MODE, number++, isLast, segment.array(), segment.position()));
      segment.clear();
    }

    @Override
    public void close() throws IOException {
      if (!isClosed) {
        isClosed = true;
        writeSegment(true);
      }
    }
  }

  private final class Decrypting extends BlockInputStream {
    private final InputStream file;
    private ByteBuffer segment = ByteBuffer.allocate(0);
    private long number;
    private boolean isLast;

    Decrypting(InputStream file) {
      this.file = file;
    }

    @Override
    protected int readBlock(byte[] bytes, int offset, int length) throws IOException {
      if (!fill()) {
        return -1;
      }
      int count = Math.min(length, segment.remaining());
      segment.get(bytes, offset, count);
      return count;
    }

    /** Reads the next segment if necessary. Returns false at the end. */
    private boolean fill() throws IOException {
      if (!segment.hasRemaining() && !isLast) {
        if (number == 0 && !Arrays.equals(file.readNBytes(HEADER_BYTES), header)) {
          throw new IOException("the encrypted backup was changed while it was read");
        }
        byte[] sealed = file.readNBytes(SEGMENT_BYTES + TAG_BYTES);
        if (sealed.length < TAG_BYTES) {
          throw new IOException("the encrypted backup is incomplete");
        }
        boolean isShort = sealed.length < SEGMENT_BYTES + TAG_BYTES;
        segment =
            ByteBuffer.wrap(apply(Cipher.DECRYPT_MODE, number, isShort, sealed, sealed.length));
        number++;
        isLast = isShort;
      }
      return segment.hasRemaining();
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
