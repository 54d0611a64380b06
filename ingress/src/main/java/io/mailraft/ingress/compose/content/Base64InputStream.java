package io.mailraft.ingress.compose.content;

import java.io.IOException;
import java.io.InputStream;

/**
 * Base64 decoder (RFC 4648 4 and 5). Accepts both alphabets, optional padding, and whitespace
 * anywhere.
 */
final class Base64InputStream extends CharsetInputStream {
  private int bits;
  private int digits;
  private int padding;

  Base64InputStream(String path, InputStream in) {
    super(path, in);
  }

  @Override
  void decode(int b) throws IOException {
    if (b == ' ' || b == '\t' || b == '\r' || b == '\n') {
      return;
    }
    if (b == '=') {
      padding++;
      return;
    }
    int value = value(b);
    if (value < 0 || padding > 0) {
      throw invalid(
          value < 0
              ? "is not valid base64; for text, add \"encoding\": \"utf-8\""
              : "is not valid base64: unexpected content after the padding");
    }
    bits = (bits << 6) | value;
    digits++;
    switch (digits & 3) {
      case 2 -> put(bits >> 4);
      case 3 -> put(bits >> 2);
      case 0 -> put(bits);
      default -> {} // The first of four digits does not complete a byte.
    }
  }

  private static int value(int b) {
    if (b >= 'A' && b <= 'Z') {
      return b - 'A';
    }
    if (b >= 'a' && b <= 'z') {
      return b - 'a' + 26;
    }
    if (b >= '0' && b <= '9') {
      return b - '0' + 52;
    }
    return switch (b) {
      case '+', '-' -> 62;
      case '/', '_' -> 63;
      default -> -1;
    };
  }

  @Override
  void end() throws IOException {
    int remainder = digits & 3;
    boolean padded = padding == 0 || padding == (4 - remainder) % 4;
    if (remainder == 1 || !padded) {
      throw invalid("is not valid base64: unexpected end; for text, add \"encoding\": \"utf-8\"");
    }
  }
}
