package io.mailraft.ingress.compose.content;

import java.io.IOException;
import java.io.InputStream;

/** Hex decoder. */
final class HexInputStream extends CharsetInputStream {
  private int high = -1;

  HexInputStream(String path, InputStream in) {
    super(path, in);
  }

  @Override
  void decode(int b) throws IOException {
    int digit = b < 0x80 ? Character.digit(b, 16) : -1;
    if (digit < 0) {
      throw invalid("is not valid hex");
    }
    if (high < 0) {
      high = digit;
    } else {
      put((high << 4) | digit);
      high = -1;
    }
  }

  @Override
  void end() throws IOException {
    if (high >= 0) {
      throw invalid("is not valid hex: odd number of digits");
    }
  }
}
