package io.mailraft.ingress.http.submission;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Objects;

/** Output stream that collects small writes into blocks. */
final class BlockOutput extends OutputStream {
  private static final int BLOCK_BYTES = 16 << 10;

  private final LineEndNormalizer.Sink sink;
  private final byte[] block = new byte[BLOCK_BYTES];
  private int filled;

  BlockOutput(LineEndNormalizer.Sink sink) {
    this.sink = sink;
  }

  @Override
  public void write(int b) throws IOException {
    if (filled == BLOCK_BYTES) {
      flush();
    }
    block[filled++] = (byte) b;
  }

  @Override
  public void write(byte[] from, int offset, int count) throws IOException {
    Objects.checkFromIndexSize(offset, count, from.length);
    int position = offset;
    while (position < offset + count) {
      if (filled == BLOCK_BYTES) {
        flush();
      }
      int step = Math.min(offset + count - position, BLOCK_BYTES - filled);
      System.arraycopy(from, position, block, filled, step);
      filled += step;
      position += step;
    }
  }

  @Override
  public void flush() throws IOException {
    int count = filled;
    filled = 0;
    sink.write(block, 0, count);
  }
}
