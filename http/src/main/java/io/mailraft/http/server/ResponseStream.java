package io.mailraft.http.server;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponseWriter;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Body of a response, for one writing thread. Writes block until the client has received the data.
 */
final class ResponseStream extends OutputStream {
  private static final int BLOCK_BYTES = 32 << 10;

  private final HttpResponseWriter writer;
  private final long stallTimeoutNanos;
  private final byte[] block = new byte[BLOCK_BYTES];
  private int filled;

  /**
   * @param writer writer of the response; its headers are already written
   * @param stallTimeout longest time without progress of the client
   */
  ResponseStream(HttpResponseWriter writer, Duration stallTimeout) {
    this.writer = writer;
    this.stallTimeoutNanos = stallTimeout.toNanos();
  }

  @Override
  public void write(int b) throws IOException {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] from, int offset, int count) throws IOException {
    Objects.checkFromIndexSize(offset, count, from.length);
    int position = offset;
    while (position < offset + count) {
      if (filled == BLOCK_BYTES) {
        send();
      }
      int step = Math.min(offset + count - position, BLOCK_BYTES - filled);
      System.arraycopy(from, position, block, filled, step);
      filled += step;
      position += step;
    }
  }

  private void send() throws IOException {
    if (filled == 0) {
      return;
    }
    byte[] full = Arrays.copyOf(block, filled);
    filled = 0;
    if (!writer.tryWrite(HttpData.wrap(full))) {
      throw new ClientDisconnectedException(
          "client closed the connection during the response", new IOException("closed"));
    }
    try {
      writer.whenConsumed().get(stallTimeoutNanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while writing a response");
    } catch (ExecutionException | TimeoutException e) {
      throw new ClientDisconnectedException(
          "client disconnected or stalled during the response", e);
    }
  }

  /** Sends the buffered data. */
  @Override
  public void flush() throws IOException {
    send();
  }

  /** Completes the response. */
  @Override
  public void close() throws IOException {
    send();
    writer.close();
  }

  /** Aborts the response visibly, so that the client does not take it for complete. */
  void abort(Throwable cause) {
    writer.close(cause);
  }
}
