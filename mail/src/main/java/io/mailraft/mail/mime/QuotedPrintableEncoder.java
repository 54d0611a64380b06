package io.mailraft.mail.mime;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayOutputStream;

/** Encoder of text as quoted-printable (RFC 2045 6.7). */
final class QuotedPrintableEncoder implements PartEncoder {
  private static final byte[] SOFT_BREAK = {'=', '\r', '\n'};
  private static final byte[] HEX = "0123456789ABCDEF".getBytes(US_ASCII);

  /** Line length without the equals sign of a soft break. */
  private static final int COLUMNS = 75;

  private int column;

  /** A blank or tab that is encoded if the line ends after it; 0 if there is none. */
  private byte blank;

  @Override
  public void text(byte[] bytes, int offset, int count, ByteArrayOutputStream out) {
    for (int i = offset; i < offset + count; i++) {
      byte b = bytes[i];
      flushBlank(false, out);
      if (b == ' ' || b == '\t') {
        blank = b;
      } else if (b > ' ' && b <= '~' && b != '=') {
        room(1, out);
        out.write(b);
        column++;
      } else {
        escape(b, out);
      }
    }
  }

  private void flushBlank(boolean escaped, ByteArrayOutputStream out) {
    if (blank != 0) {
      if (escaped) {
        escape(blank, out);
      } else {
        room(1, out);
        out.write(blank);
        column++;
      }
      blank = 0;
    }
  }

  private void escape(byte b, ByteArrayOutputStream out) {
    room(3, out);
    writeEscaped(b, out);
    column += 3;
  }

  static void writeEscaped(byte b, ByteArrayOutputStream out) {
    out.write('=');
    out.write(HEX[(b >> 4) & 0xf]);
    out.write(HEX[b & 0xf]);
  }

  private void room(int width, ByteArrayOutputStream out) {
    if (column + width > COLUMNS) {
      out.writeBytes(SOFT_BREAK);
      column = 0;
    }
  }

  @Override
  public void lineEnd(ByteArrayOutputStream out) {
    flushBlank(true, out);
    out.write('\r');
    out.write('\n');
    column = 0;
  }

  @Override
  public void end(boolean atBoundary, ByteArrayOutputStream out) {
    flushBlank(true, out);
  }
}
