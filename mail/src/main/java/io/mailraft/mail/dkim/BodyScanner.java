package io.mailraft.mail.dkim;

import io.mailraft.mail.mime.BodyProperties;
import java.util.Base64;

/**
 * Determines the hash of a body and whether all hosts accept it, while it is streamed. Must be used
 * by one thread.
 */
public final class BodyScanner {
  /** Maximum length of a line without its CRLF (RFC 5321 4.5.3.1.6). */
  private static final int LINE_BYTES_MAX = 998;

  private final BodyHash hash = new BodyHash();
  private boolean eightBit;
  private boolean longLines;

  /** Length of the current line so far. */
  private int lineBytes;

  /** Adds the next bytes. Lines must end in CRLF. */
  public void update(byte[] block, int offset, int count) {
    hash.update(block, offset, count);
    eightBit = eightBit || hasEightBit(block, offset, offset + count);
    if (!longLines) {
      findLongLine(block, offset, offset + count);
    }
  }

  private static boolean hasEightBit(byte[] block, int from, int to) {
    // A loop without branches, which the compiler turns into vector instructions.
    int all = 0;
    for (int i = from; i < to; i++) {
      all |= block[i];
    }
    return all < 0;
  }

  /**
   * Looks for line ends from the farthest allowed position backwards. So only a small part of a
   * body with short lines is read.
   */
  private void findLongLine(byte[] block, int from, int to) {
    int lineStart = from - lineBytes;
    while (true) {
      // The LF of the longest allowed line is two bytes after its text begins and ends.
      int farthest = lineStart + LINE_BYTES_MAX + 1;
      int last = Math.min(farthest, to - 1);
      int lineFeed = last;
      int lowest = Math.max(from, lineStart);
      while (lineFeed >= lowest && block[lineFeed] != '\n') {
        lineFeed--;
      }
      if (lineFeed >= lowest) {
        lineStart = lineFeed + 1;
      } else if (farthest < to) {
        longLines = true;
        return;
      } else {
        lineBytes = to - lineStart;
        return;
      }
    }
  }

  /** Ends the body. */
  public BodyProperties finish() {
    boolean isLastLong = lineBytes > LINE_BYTES_MAX;
    return new BodyProperties(
        Base64.getEncoder().encodeToString(hash.finish()), eightBit, longLines || isLastLong);
  }
}
