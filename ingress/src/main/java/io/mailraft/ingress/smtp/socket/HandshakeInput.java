package io.mailraft.ingress.smtp.socket;

import io.mailraft.runtime.memory.HeapReservation;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * Input of a TLS socket that limits the handshake (I13). The JDK turns the lists of a ClientHello
 * into objects, and keeps some of them as long as the session.
 */
final class HandshakeInput extends FilterInputStream {
  private static final int BYTES_MAX = 16 << 10;

  /** Size of an ordinary handshake with a post-quantum key. {@code SessionLimit} covers it. */
  private static final int FREE_BYTES = 2 << 10;

  /** A list of signature algorithms, the most expensive one, was measured with 27. */
  private static final int HEAP_PER_BYTE = 32;

  private final HeapReservation heap;
  private int bytes;
  private boolean complete;

  HandshakeInput(InputStream in, HeapReservation heap) {
    super(in);
    this.heap = heap;
  }

  /** Ends the limit, after the handshake. */
  void complete() {
    complete = true;
  }

  @Override
  public int read() throws IOException {
    count(1);
    return in.read();
  }

  @Override
  public int read(byte[] target, int offset, int count) throws IOException {
    int received = in.read(target, offset, count);
    count(received);
    return received;
  }

  private void count(int received) throws IOException {
    if (complete || received <= 0) {
      return;
    }
    bytes += received;
    if (bytes > BYTES_MAX) {
      throw new IOException("the TLS handshake has more than " + BYTES_MAX + " bytes");
    }
    long charged = Math.clamp(bytes - FREE_BYTES, 0, received);
    if (heap.take(charged * HEAP_PER_BYTE) != HeapReservation.Result.TAKEN) {
      throw new IOException("the heap budget has no room for a TLS handshake of this size");
    }
  }
}
