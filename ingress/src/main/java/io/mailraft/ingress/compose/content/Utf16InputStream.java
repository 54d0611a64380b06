package io.mailraft.ingress.compose.content;

import java.io.InputStream;

/** Input stream that converts text from UTF-8 to UTF-16 with the low byte first. */
final class Utf16InputStream extends CharsetInputStream {
  private int codePoint;

  /** Bytes of the character that are still missing. */
  private int missing;

  Utf16InputStream(String path, InputStream in) {
    super(path, in);
  }

  @Override
  void decode(int b) {
    if (missing > 0) {
      codePoint = codePoint << 6 | (b & 0x3f);
      missing--;
    } else {
      missing = b < 0x80 ? 0 : b < 0xe0 ? 1 : b < 0xf0 ? 2 : 3;
      codePoint = missing == 0 ? b : b & (0x3f >> missing);
    }
    if (missing == 0) {
      for (char unit : Character.toChars(codePoint)) {
        put(unit & 0xff);
        put(unit >> 8);
      }
    }
  }

  @Override
  void end() {
    // The text is valid UTF-8, so it cannot end within a character.
  }
}
