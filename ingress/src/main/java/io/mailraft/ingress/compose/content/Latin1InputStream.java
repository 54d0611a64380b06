package io.mailraft.ingress.compose.content;

import java.io.IOException;
import java.io.InputStream;

/** Decoder of characters U+0000 to U+00FF in UTF-8 to one byte each. */
final class Latin1InputStream extends CharsetInputStream {
  private int lead = -1;

  Latin1InputStream(String path, InputStream in) {
    super(path, in);
  }

  @Override
  void decode(int b) throws IOException {
    if (lead >= 0) {
      put((lead << 6) | (b & 0x3f));
      lead = -1;
    } else if (b < 0x80) {
      put(b);
    } else if (b == 0xc2 || b == 0xc3) {
      lead = b & 0x03;
    } else {
      throw invalid("contains a character above U+00FF, which latin1 does not have");
    }
  }

  @Override
  void end() {
    // The text is valid UTF-8, so it cannot end within a character.
  }
}
