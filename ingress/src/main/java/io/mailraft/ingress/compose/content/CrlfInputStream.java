package io.mailraft.ingress.compose.content;

import io.mailraft.runtime.file.BlockInputStream;
import java.io.IOException;
import java.io.InputStream;

/** Input stream that converts all line ends of a text (CRLF, LF or CR) to CRLF. */
public final class CrlfInputStream extends BlockInputStream {
  private static final int BLOCK_BYTES = 8 << 10;

  private final InputStream in;
  private final byte[] block = new byte[BLOCK_BYTES];
  private final byte[] out = new byte[2 * BLOCK_BYTES];
  private int outStart;
  private int outEnd;
  private boolean afterCr;

  public CrlfInputStream(InputStream in) {
    this.in = in;
  }

  @Override
  protected int readBlock(byte[] to, int offset, int count) throws IOException {
    while (outStart == outEnd) {
      int read = in.read(block);
      if (read < 0) {
        return -1;
      }
      outStart = 0;
      outEnd = 0;
      for (int i = 0; i < read; i++) {
        convert(block[i]);
      }
    }
    int step = Math.min(count, outEnd - outStart);
    System.arraycopy(out, outStart, to, offset, step);
    outStart += step;
    return step;
  }

  private void convert(byte b) {
    if (b == '\n' && afterCr) {
      afterCr = false;
      return;
    }
    afterCr = b == '\r';
    if (b == '\r' || b == '\n') {
      out[outEnd++] = '\r';
      out[outEnd++] = '\n';
    } else {
      out[outEnd++] = b;
    }
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
