package io.mailraft.http.json;

import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.mail.spool.SpoolFile;
import java.io.IOException;
import java.util.Optional;

/**
 * Writer of the content of a JSON string (RFC 8259 7) to a spool file, as UTF-8 and without
 * escapes. The input must be valid UTF-8.
 */
final class SpooledStringWriter {
  private static final int BUFFER_BYTES = 8 << 10;
  private static final int NO_SURROGATE = -1;

  private final SpoolFile spool;
  private final long start;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private int filled;
  private boolean escaped;
  private int hexDigits;
  private int unit;
  private int highSurrogate = NO_SURROGATE;
  private boolean hasUnpairedSurrogate;

  SpooledStringWriter(SpoolFile spool) {
    this.spool = spool;
    this.start = spool.size();
  }

  /** Adds the next raw byte of the string, except the closing quote. */
  void put(byte b) throws IOException {
    if (hexDigits > 0) {
      hex(b);
    } else if (escaped) {
      escaped = false;
      escape(b);
    } else if (b == '\\') {
      escaped = true;
    } else if (b >= 0 && b < ' ') {
      throw new InputException(
          Fault.INVALID_CONTENT,
          "the body is not valid JSON: control character %d in a string; write it as \\u%04x"
              .formatted(b, b));
    } else {
      literal(b);
    }
  }

  /** Returns whether a quote at this position ends the string. */
  boolean atCharacter() {
    return !escaped && hexDigits == 0;
  }

  private void literal(byte b) throws IOException {
    checkPendingSurrogate();
    write(b);
  }

  private void escape(byte b) throws IOException {
    switch (b) {
      case '"', '\\', '/' -> literal(b);
      case 'b' -> literal((byte) '\b');
      case 'f' -> literal((byte) '\f');
      case 'n' -> literal((byte) '\n');
      case 'r' -> literal((byte) '\r');
      case 't' -> literal((byte) '\t');
      case 'u' -> {
        hexDigits = 4;
        unit = 0;
      }
      default ->
          throw new InputException(
              Fault.INVALID_CONTENT, "the body is not valid JSON: unknown escape in a string");
    }
  }

  private void hex(byte b) throws IOException {
    int digit = b < 0 ? -1 : Character.digit(b, 16);
    if (digit < 0) {
      throw new InputException(
          Fault.INVALID_CONTENT, "the body is not valid JSON: \\u must have four hex digits");
    }
    unit = (unit << 4) | digit;
    if (--hexDigits == 0) {
      unit((char) unit);
    }
  }

  private void unit(char c) throws IOException {
    if (Character.isLowSurrogate(c) && highSurrogate != NO_SURROGATE) {
      int combined = Character.toCodePoint((char) highSurrogate, c);
      highSurrogate = NO_SURROGATE;
      codePoint(combined);
      return;
    }
    checkPendingSurrogate();
    if (Character.isHighSurrogate(c)) {
      highSurrogate = c;
    } else if (Character.isLowSurrogate(c)) {
      hasUnpairedSurrogate = true;
    } else {
      codePoint(c);
    }
  }

  private void checkPendingSurrogate() {
    if (highSurrogate != NO_SURROGATE) {
      hasUnpairedSurrogate = true;
      highSurrogate = NO_SURROGATE;
    }
  }

  private void codePoint(int c) throws IOException {
    if (c < 0x80) {
      write(c);
    } else if (c < 0x800) {
      write(0xc0 | (c >> 6));
      write(0x80 | (c & 0x3f));
    } else if (c < 0x10000) {
      write(0xe0 | (c >> 12));
      write(0x80 | ((c >> 6) & 0x3f));
      write(0x80 | (c & 0x3f));
    } else {
      write(0xf0 | (c >> 18));
      write(0x80 | ((c >> 12) & 0x3f));
      write(0x80 | ((c >> 6) & 0x3f));
      write(0x80 | (c & 0x3f));
    }
  }

  private void write(int b) throws IOException {
    if (filled == BUFFER_BYTES) {
      flush();
    }
    buffer[filled++] = (byte) b;
  }

  private void flush() throws IOException {
    spool.write(buffer, 0, filled);
    filled = 0;
  }

  /** Completes the string. */
  SpooledString finish() throws IOException {
    checkPendingSurrogate();
    flush();
    return new SpooledString(
        start,
        spool.size() - start,
        hasUnpairedSurrogate ? Optional.of(JsonStrings.UNPAIRED_SURROGATE) : Optional.empty());
  }
}
