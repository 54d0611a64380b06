package io.mailraft.mail.dkim;

import com.google.common.base.Suppliers;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.mailraft.mail.header.HeaderSectionEnd;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.function.Supplier;

/**
 * SHA-256 of the body of a streamed message in both canonical forms (RFC 6376 3.4.3, 3.4.4), for
 * the verification of its signatures. Must be used by one thread.
 */
public final class BodyHashes {
  private static final int BLOCK_BYTES = 8 << 10;
  private static final byte[] CRLF = {'\r', '\n'};

  private final HeaderSectionEnd headerEnd = new HeaderSectionEnd();
  private final BodyHash relaxed = new BodyHash();
  private final Hasher simple = Hashing.sha256().newHasher();
  private final Supplier<byte[]> relaxedHash = Suppliers.memoize(relaxed::finish);
  private final Supplier<byte[]> simpleHash =
      Suppliers.memoize(() -> simple.putBytes(CRLF).hash().asBytes());
  private long headerBytes;
  private boolean inBody;

  /** Line ends after the last text, which only count if more text follows. */
  private long lineEnds;

  /** Consumes the next bytes of the message, header included. Lines must end in CRLF. */
  public void update(ByteBuffer bytes) {
    byte[] block = new byte[Math.min(BLOCK_BYTES, bytes.remaining())];
    while (bytes.hasRemaining()) {
      int end = Math.min(block.length, bytes.remaining());
      bytes.get(block, 0, end);
      int start = inBody ? 0 : headerEnd.find(block, 0, end);
      inBody = start >= 0;
      headerBytes += inBody ? start : end;
      if (inBody) {
        relaxed.update(block, start, end - start);
        updateSimple(block, start, end);
      }
    }
  }

  private void updateSimple(byte[] block, int start, int end) {
    int textStart = start;
    for (int i = start; i <= end; i++) {
      if (i == end || block[i] == '\r' || block[i] == '\n') {
        for (; i > textStart && lineEnds > 0; lineEnds--) {
          simple.putBytes(CRLF);
        }
        simple.putBytes(block, textStart, i - textStart);
        lineEnds += i < end && block[i] == '\n' ? 1 : 0;
        textStart = i + 1;
      }
    }
  }

  /** Returns the size of the header section with its empty line, in bytes. */
  public long headerBytes() {
    return headerBytes;
  }

  /** Returns a hash in base64. No bytes can be added afterwards. */
  public String hash(boolean isRelaxed) {
    return Base64.getEncoder().encodeToString((isRelaxed ? relaxedHash : simpleHash).get());
  }
}
