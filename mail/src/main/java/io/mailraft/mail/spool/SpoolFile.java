package io.mailraft.mail.spool;

import io.mailraft.runtime.file.BlockInputStream;
import io.mailraft.runtime.task.Turn;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Spool file of one request. Small content stays in memory; larger content is moved to disk. Writes
 * are sequential. Any written range can be read.
 */
public final class SpoolFile implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SpoolFile.class);

  /** Most bytes kept in memory. */
  static final int MEMORY_BYTES = 256 << 10;

  /** Size of a write to the file. The estimates for a request and a session include this buffer. */
  private static final int BLOCK_BYTES = 16 << 10;

  private static final long SPACE_CHECK_BYTES = 4L << 20;

  private final Spool spool;
  private byte[] buffer = new byte[0];
  private int filled;
  private int reservedBytes;
  private long fileBytes;
  private long checkedBytes;
  private Optional<FileChannel> file = Optional.empty();
  private boolean closed;

  SpoolFile(Spool spool) {
    this.spool = spool;
  }

  /** Returns the number of bytes written so far. */
  public long size() {
    return fileBytes + filled;
  }

  /**
   * Appends bytes.
   *
   * @throws SpoolFullException if the disk is almost full
   * @throws IOException if the file cannot be written
   */
  public void write(byte[] bytes, int offset, int count) throws IOException {
    if (closed) {
      throw new IOException("the spool file is closed");
    }
    int from = offset;
    int end = offset + count;
    while (from < end) {
      if (filled == buffer.length) {
        makeRoom();
      }
      int step = Math.min(end - from, buffer.length - filled);
      System.arraycopy(bytes, from, buffer, filled, step);
      filled += step;
      from += step;
    }
  }

  /** Returns a stream that appends to the file. Closing the stream does not close the file. */
  public OutputStream output() {
    return new OutputStream() {
      @Override
      public void write(int b) throws IOException {
        write(new byte[] {(byte) b}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int offset, int count) throws IOException {
        Objects.checkFromIndexSize(offset, count, bytes.length);
        SpoolFile.this.write(bytes, offset, count);
      }
    };
  }

  /**
   * Makes room in the buffer. The buffer grows up to {@link #MEMORY_BYTES} if memory is available.
   * Otherwise, its content moves to the file. The write buffer of the file does not count against
   * the shared memory limit.
   */
  private void makeRoom() throws IOException {
    int larger = Math.max(Spool.PIECE_BYTES, buffer.length * 2);
    if (file.isEmpty() && larger <= MEMORY_BYTES && spool.takeMemory(larger - buffer.length)) {
      reservedBytes += larger - buffer.length;
      buffer = Arrays.copyOf(buffer, larger);
      return;
    }
    if (file.isEmpty()) {
      file = Optional.of(spool.openFile());
    }
    flush();
    if (buffer.length != BLOCK_BYTES) {
      spool.giveBackMemory(reservedBytes);
      reservedBytes = 0;
      buffer = new byte[BLOCK_BYTES];
    }
  }

  private void flush() throws IOException {
    if (filled == 0) {
      return;
    }
    if (fileBytes - checkedBytes >= SPACE_CHECK_BYTES) {
      spool.checkRoom();
      checkedBytes = fileBytes;
    }
    ByteBuffer block = ByteBuffer.wrap(buffer, 0, filled);
    FileChannel out = file.orElseThrow();
    while (block.hasRemaining()) {
      fileBytes += out.write(block, fileBytes);
    }
    filled = 0;
  }

  /**
   * Returns a stream of {@code length} bytes from {@code offset}. Several streams can be open at
   * the same time. While the file is being written, only the writing thread can read; afterwards,
   * any thread can.
   */
  public InputStream read(long offset, long length) {
    Objects.checkFromIndexSize(offset, /* size= */ length, /* length= */ size());
    return new Reader(offset, offset + length);
  }

  /**
   * Returns a view for threads that can be interrupted. Must be called after the last write.
   *
   * @throws IOException if the file cannot be read
   */
  public SpooledView view() throws IOException {
    MemorySegment onDisk =
        file.isPresent()
            ? file.get().map(MapMode.READ_ONLY, 0, fileBytes, Arena.ofAuto())
            : MemorySegment.ofArray(new byte[0]);
    return new SpooledView(onDisk, buffer, filled);
  }

  /** Copies bytes from the file or the buffer. Returns the number of bytes. */
  private int copy(long position, byte[] to, int offset, int count) throws IOException {
    if (closed) {
      throw new IOException("the spool file is closed");
    }
    if (position >= fileBytes) {
      int step = (int) Math.min(count, fileBytes + filled - position);
      System.arraycopy(buffer, (int) (position - fileBytes), to, offset, step);
      return step;
    }
    int step = (int) Math.min(count, fileBytes - position);
    int read = file.orElseThrow().read(ByteBuffer.wrap(to, offset, step), position);
    if (read < 0) {
      throw new EOFException("spool file truncated at byte " + position);
    }
    return read;
  }

  /** Releases memory and file. Throws no exception. Further calls have no effect. */
  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    spool.giveBackMemory(reservedBytes);
    buffer = new byte[0];
    if (file.isPresent()) {
      try {
        file.get().close();
      } catch (IOException e) {
        // The content was already read, and its message may be stored. So the request must not
        // fail.
        LOG.warn("cannot close spool file", e);
      }
    }
  }

  private final class Reader extends BlockInputStream {
    private final Turn turn = new Turn();
    private final long end;
    private long position;

    Reader(long position, long end) {
      this.position = position;
      this.end = end;
    }

    @Override
    protected int readBlock(byte[] to, int offset, int count) throws IOException {
      if (position == end) {
        return -1;
      }
      int step = copy(position, to, offset, (int) Math.min(count, end - position));
      position += step;
      turn.spend(step);
      return step;
    }
  }
}
