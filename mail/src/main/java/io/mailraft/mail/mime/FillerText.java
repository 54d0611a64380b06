package io.mailraft.mail.mime;

import java.io.ByteArrayOutputStream;

/**
 * Text before the first and after the last part of a multipart, which readers ignore (RFC 2046
 * 5.1.1). It has no encoding, so that 8-bit characters are replaced and long lines broken.
 */
final class FillerText implements PartEncoder {
  private static final int COLUMNS = 900;

  private int column;

  @Override
  public void text(byte[] bytes, int offset, int count, ByteArrayOutputStream out) {
    for (int i = offset; i < offset + count; i++) {
      if (column == COLUMNS) {
        lineEnd(out);
      }
      out.write(bytes[i] < 0 ? '?' : bytes[i]);
      column++;
    }
  }

  @Override
  public void lineEnd(ByteArrayOutputStream out) {
    out.write('\r');
    out.write('\n');
    column = 0;
  }

  @Override
  public void end(boolean atBoundary, ByteArrayOutputStream out) {
    // Nothing is held back.
  }
}
