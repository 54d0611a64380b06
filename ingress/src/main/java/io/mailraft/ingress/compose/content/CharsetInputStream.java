package io.mailraft.ingress.compose.content;

import io.mailraft.mail.InputException;
import io.mailraft.runtime.file.BlockInputStream;
import java.io.IOException;
import java.io.InputStream;

/** Base class of streams that decode bytes from a text encoding. */
abstract class CharsetInputStream extends BlockInputStream {
  private static final int BLOCK_BYTES = 8 << 10;

  private final String path;
  private final InputStream in;
  private final byte[] block = new byte[BLOCK_BYTES];
  private final byte[] out = new byte[2 * BLOCK_BYTES + 4];
  private int outStart;
  private int outEnd;
  private boolean ended;

  /**
   * @param path JSON path of the text, for error messages
   */
  CharsetInputStream(String path, InputStream in) {
    this.path = path;
    this.in = in;
  }

  /**
   * Decodes the next byte of the text. May {@link #put} up to two bytes for each byte of the text
   * so far.
   */
  abstract void decode(int b) throws IOException;

  /** Called at the end of the text. May {@link #put} up to four remaining bytes. */
  abstract void end() throws IOException;

  final void put(int b) {
    out[outEnd++] = (byte) b;
  }

  final InputException invalid(String problem) {
    return InputException.field(path, problem);
  }

  @Override
  protected final int readBlock(byte[] to, int offset, int count) throws IOException {
    while (outStart == outEnd && !ended) {
      outStart = 0;
      outEnd = 0;
      int read = in.read(block);
      for (int i = 0; i < read; i++) {
        decode(block[i] & 0xff);
      }
      if (read < 0) {
        ended = true;
        end();
      }
    }
    if (outStart == outEnd) {
      return -1;
    }
    int step = Math.min(count, outEnd - outStart);
    System.arraycopy(out, outStart, to, offset, step);
    outStart += step;
    return step;
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
