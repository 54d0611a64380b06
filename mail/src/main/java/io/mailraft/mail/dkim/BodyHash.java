package io.mailraft.mail.dkim;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * SHA-256 of a body in relaxed canonical form (RFC 6376 3.4.4), computed while the body is
 * streamed. Whitespace within a line is reduced to one space. Whitespace at the end of a line and
 * empty lines at the end of the body are ignored. Must be used by one thread.
 */
public final class BodyHash {
  private static final int BUFFER_BYTES = 4096;

  private final MessageDigest digest;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private int filled;
  private long emptyLines;
  private boolean lineHasText;
  private boolean pendingSpace;

  /** Starts a new hash. */
  public BodyHash() {
    try {
      digest = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available in this JDK", e);
    }
  }

  /** Adds the next bytes. Lines must end in CRLF. */
  public void update(byte[] block, int offset, int count) {
    int end = offset + count;
    int position = offset;
    while (position < end) {
      switch (block[position]) {
        case '\r' -> position++; // The LF that follows ends the line.
        case '\n' -> {
          endLine();
          position++;
        }
        case ' ', '\t' -> {
          pendingSpace = true;
          position++;
        }
        default -> {
          int canonical = canonicalUntil(block, position, end);
          addText(block, position, canonical - position);
          position = canonical;
        }
      }
    }
  }

  /**
   * Returns the end of a section that is already canonical: text with single spaces, and line ends
   * between two characters of text. Most content is canonical and can be hashed without copying
   * byte by byte. The section begins and ends with text.
   */
  private static int canonicalUntil(byte[] block, int from, int to) {
    int position = from + 1;
    while (true) {
      while (position < to && (block[position] > ' ' || block[position] < 0)) {
        position++;
      }
      if (position == to) {
        return position;
      }
      int next =
          switch (block[position]) {
            case ' ' -> position + 1;
            case '\r' -> position + 1 < to && block[position + 1] == '\n' ? position + 2 : to;
            case '\n', '\t' -> to;
            default -> position;
          };
      if (next >= to || !isText(block[next])) {
        return position;
      }
      position = next + 1;
    }
  }

  private static boolean isText(byte b) {
    return b != ' ' && b != '\r' && b != '\n' && b != '\t';
  }

  private void addText(byte[] block, int offset, int count) {
    for (; emptyLines > 0; emptyLines--) {
      put('\r');
      put('\n');
    }
    if (pendingSpace) {
      put(' ');
      pendingSpace = false;
    }
    lineHasText = true;
    if (count > BUFFER_BYTES - filled) {
      digest.update(buffer, 0, filled);
      filled = 0;
    }
    if (count > BUFFER_BYTES) {
      digest.update(block, offset, count);
    } else {
      System.arraycopy(block, offset, buffer, filled, count);
      filled += count;
    }
  }

  private void endLine() {
    pendingSpace = false;
    if (lineHasText) {
      put('\r');
      put('\n');
      lineHasText = false;
    } else {
      emptyLines++;
    }
  }

  private void put(int b) {
    if (filled == BUFFER_BYTES) {
      digest.update(buffer, 0, filled);
      filled = 0;
    }
    buffer[filled++] = (byte) b;
  }

  /**
   * Completes the computation and returns the hash, 32 bytes. If the last line has no CRLF, one is
   * added.
   */
  public byte[] finish() {
    if (lineHasText) {
      endLine();
    }
    digest.update(buffer, 0, filled);
    filled = 0;
    return digest.digest();
  }
}
