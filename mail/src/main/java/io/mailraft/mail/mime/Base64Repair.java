package io.mailraft.mail.mime;

import java.io.ByteArrayOutputStream;

/**
 * Breaks content that is already base64 into lines of 76 characters. Bytes outside of the alphabet
 * are removed, because decoders ignore them (RFC 2045 6.8).
 */
final class Base64Repair implements PartEncoder {
  private static final int COLUMNS = 76;

  private int column;

  @Override
  public void text(byte[] bytes, int offset, int count, ByteArrayOutputStream out) {
    for (int i = offset; i < offset + count; i++) {
      byte b = bytes[i];
      boolean isDigit =
          (b >= 'a' && b <= 'z')
              || (b >= 'A' && b <= 'Z')
              || (b >= '0' && b <= '9')
              || b == '+'
              || b == '/'
              || b == '=';
      if (isDigit) {
        if (column == COLUMNS) {
          breakLine(out);
        }
        out.write(b);
        column++;
      }
    }
  }

  private void breakLine(ByteArrayOutputStream out) {
    out.write('\r');
    out.write('\n');
    column = 0;
  }

  @Override
  public void lineEnd(ByteArrayOutputStream out) {
    // Lines are formed anew.
  }

  @Override
  public void end(boolean atBoundary, ByteArrayOutputStream out) {
    if (column > 0) {
      breakLine(out);
    }
  }
}
