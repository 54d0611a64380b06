package io.mailraft.ingress.compose.content;

import java.io.IOException;
import java.io.InputStream;

/**
 * Properties of content that determine its transfer encoding (RFC 2045 6).
 *
 * @param ascii whether all bytes are ASCII
 * @param plain whether no encoding is needed: visible ASCII in lines of at most 76 characters
 * @param latin number of ASCII letters
 * @param other number of characters and controls that quoted-printable must encode
 */
public record ContentAnalysis(boolean ascii, boolean plain, long latin, long other) {
  public static final ContentAnalysis NOTHING = new ContentAnalysis(true, true, 0, 0);

  private static final int LINE_OCTETS_MAX = 76;

  /** Analyzes content by reading it once. */
  public static ContentAnalysis of(PartContent content) throws IOException {
    boolean ascii = true;
    boolean plain = true;
    long latin = 0;
    long other = 0;
    int line = 0;
    byte[] block = new byte[8192];
    try (InputStream in = content.open()) {
      for (int count = in.read(block); count >= 0; count = in.read(block)) {
        for (int i = 0; i < count; i++) {
          int b = block[i];
          boolean lineEnd = b == '\n' || b == '\r';
          line = lineEnd ? 0 : line + 1;
          ascii &= b >= 0;
          boolean control = (b >= 0 && b < ' ' && !lineEnd && b != '\t') || b == 0x7f;
          plain &= b >= 0 && !control && line <= LINE_OCTETS_MAX;
          latin += (b | 0x20) >= 'a' && (b | 0x20) <= 'z' ? 1 : 0;
          // Counts the first byte of each character; the others have the form 10xxxxxx.
          other += control || (b < 0 && (b & 0xc0) == 0xc0) ? 1 : 0;
        }
      }
    }
    return new ContentAnalysis(ascii, plain, latin, other);
  }

  /** Returns the encoding that keeps the text most readable in its encoded form. */
  public String bestEncoding() {
    if (plain) {
      return "7bit";
    }
    return other <= latin ? "quoted-printable" : "base64";
  }
}
