package io.mailraft.ingress.compose.content;

import java.io.IOException;
import java.io.InputStream;

/** Decoder of percent-encoded bytes (RFC 3986 2.1). Other text is not changed. */
final class PercentInputStream extends CharsetInputStream {
  /** Digits that are still missing after a percent sign. */
  private int missing;

  private int value;

  PercentInputStream(String path, InputStream in) {
    super(path, in);
  }

  @Override
  void decode(int b) throws IOException {
    if (missing == 0) {
      if (b == '%') {
        missing = 2;
        value = 0;
      } else {
        put(b);
      }
      return;
    }
    int digit = b < 0x80 ? Character.digit(b, 16) : -1;
    if (digit < 0) {
      throw invalid("is not valid: % must be followed by two hexadecimal digits");
    }
    value = value << 4 | digit;
    missing--;
    if (missing == 0) {
      put(value);
    }
  }

  @Override
  void end() throws IOException {
    if (missing > 0) {
      throw invalid("is not valid: % must be followed by two hexadecimal digits");
    }
  }
}
