package io.mailraft.mail.mime;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.Base64;

/** Encoder of content as base64 in lines of 76 characters (RFC 2045 6.8). */
final class Base64Encoder implements PartEncoder {
  private static final int LINE_BYTES = 57;

  private final byte[] line = new byte[LINE_BYTES];
  private int filled;
  private boolean lineEnded;

  @Override
  public void text(byte[] bytes, int offset, int count, ByteArrayOutputStream out) {
    flushLineEnd(out);
    for (int i = offset; i < offset + count; i++) {
      put(bytes[i], out);
    }
  }

  @Override
  public void lineEnd(ByteArrayOutputStream out) {
    flushLineEnd(out);
    lineEnded = true;
  }

  private void flushLineEnd(ByteArrayOutputStream out) {
    if (lineEnded) {
      put((byte) '\r', out);
      put((byte) '\n', out);
      lineEnded = false;
    }
  }

  private void put(byte b, ByteArrayOutputStream out) {
    line[filled++] = b;
    if (filled == LINE_BYTES) {
      flush(out);
    }
  }

  private void flush(ByteArrayOutputStream out) {
    byte[] exact = filled == LINE_BYTES ? line : Arrays.copyOf(line, filled);
    out.writeBytes(Base64.getEncoder().encode(exact));
    out.write('\r');
    out.write('\n');
    filled = 0;
  }

  @Override
  public void end(boolean atBoundary, ByteArrayOutputStream out) {
    if (!atBoundary) {
      flushLineEnd(out);
    }
    if (filled > 0) {
      flush(out);
    }
  }
}
