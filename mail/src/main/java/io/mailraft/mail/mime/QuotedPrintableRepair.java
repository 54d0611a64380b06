package io.mailraft.mail.mime;

import java.io.ByteArrayOutputStream;

/**
 * Corrects content that is declared as quoted-printable but has 8-bit characters or long lines.
 * Valid content remains unchanged.
 */
final class QuotedPrintableRepair implements PartEncoder {
  /** Length at which a long line is continued, with room for one escape. */
  private static final int COLUMNS = 900;

  private int column;

  /** Number of hexadecimal digits that the current escape still needs. */
  private int digits;

  @Override
  public void text(byte[] bytes, int offset, int count, ByteArrayOutputStream out) {
    for (int i = offset; i < offset + count; i++) {
      byte b = bytes[i];
      if (column >= COLUMNS && digits == 0) {
        out.write('=');
        lineEnd(out);
      }
      if (b < 0) {
        QuotedPrintableEncoder.writeEscaped(b, out);
        column += 3;
      } else {
        out.write(b);
        column++;
        digits = b == '=' ? 2 : Math.max(0, digits - 1);
      }
    }
  }

  @Override
  public void lineEnd(ByteArrayOutputStream out) {
    out.write('\r');
    out.write('\n');
    column = 0;
    digits = 0;
  }

  @Override
  public void end(boolean atBoundary, ByteArrayOutputStream out) {
    // Nothing is held back.
  }
}
