package io.mailraft.http.json;

/**
 * Validator of UTF-8, byte by byte (RFC 3629 4): no overlong forms, no surrogates, no code points
 * above U+10FFFF.
 */
final class Utf8Validator {
  private int expected;
  private int min = 0x80;
  private int max = 0xbf;

  /** Checks the next byte. Returns false if it is invalid at this position. */
  boolean accepts(byte raw) {
    int b = raw & 0xff;
    if (expected > 0) {
      if (b < min || b > max) {
        return false;
      }
      expected--;
      min = 0x80;
      max = 0xbf;
      return true;
    }
    if (b < 0x80) {
      return true;
    }
    if (b < 0xc2 || b > 0xf4) {
      return false;
    }
    expected = b < 0xe0 ? 1 : b < 0xf0 ? 2 : 3;
    min = b == 0xe0 ? 0xa0 : b == 0xf0 ? 0x90 : 0x80;
    max = b == 0xed ? 0x9f : b == 0xf4 ? 0x8f : 0xbf;
    return true;
  }

  /** Returns whether the bytes so far end with a complete character. */
  boolean isComplete() {
    return expected == 0;
  }
}
