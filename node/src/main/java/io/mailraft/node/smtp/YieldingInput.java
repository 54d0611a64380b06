package io.mailraft.node.smtp;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Input of a socket that lets other virtual threads run between reads (I13).
 *
 * <p>A virtual thread keeps its carrier until it waits. If its client sends faster than it reads,
 * it never waits, and one such client for each processor stops all virtual threads of the node.
 * This stream is below TLS, so it also covers records without content, such as key updates.
 *
 * <p>{@link Thread#yield} is not enough: a carrier serves one queue as long as it has tasks.
 * Sessions therefore pause, one after the other, so that they cannot keep a queue filled.
 */
final class YieldingInput extends FilterInputStream {
  private static final int TURN_BYTES = 16 << 10;
  private static final long TURN_NANOS = Duration.ofMillis(2).toNanos();
  private static final long PAUSE_NANOS = 100_000;
  private static final ReentrantLock PAUSE = new ReentrantLock(true);

  private long turnStartNanos = System.nanoTime();
  private long turnBytes;

  YieldingInput(InputStream in) {
    super(in);
  }

  @Override
  public int read() throws IOException {
    pauseAfterTurn();
    turnBytes++;
    return in.read();
  }

  @Override
  public int read(byte[] target, int offset, int count) throws IOException {
    pauseAfterTurn();
    int received = in.read(target, offset, count);
    turnBytes += received;
    return received;
  }

  private void pauseAfterTurn() throws IOException {
    if (turnBytes < TURN_BYTES || System.nanoTime() - turnStartNanos < TURN_NANOS) {
      return;
    }
    // Without input, the read waits anyway.
    if (in.available() > 0) {
      PAUSE.lock();
      try {
        LockSupport.parkNanos(PAUSE_NANOS);
      } finally {
        PAUSE.unlock();
      }
    }
    turnBytes = 0;
    turnStartNanos = System.nanoTime();
  }
}
