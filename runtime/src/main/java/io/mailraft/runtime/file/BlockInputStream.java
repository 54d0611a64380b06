package io.mailraft.runtime.file;

import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;

/** Base of input streams that implement only the reading of blocks. */
public abstract class BlockInputStream extends InputStream {
  /** Reads from 1 to {@code count} bytes, and returns their number; -1 at the end. */
  protected abstract int readBlock(byte[] to, int offset, int count) throws IOException;

  @Override
  public final int read() throws IOException {
    byte[] one = new byte[1];
    return readBlock(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public final int read(byte[] to, int offset, int count) throws IOException {
    Objects.checkFromIndexSize(offset, count, to.length);
    return count == 0 ? 0 : readBlock(to, offset, count);
  }
}
