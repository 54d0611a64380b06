package io.mailraft.ingress.smtp.socket;

import io.mailraft.runtime.task.Turn;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * Input of a socket that lets other virtual threads run between reads (I13).
 *
 * <p>A virtual thread keeps its carrier until it waits. If its client sends faster than it reads,
 * it never waits, and one such client for each processor stops all virtual threads of the node.
 * This stream is below TLS, so it also covers records without content, such as key updates.
 */
final class YieldingInput extends FilterInputStream {
  /** A slower read has waited for the client, so other threads have had their turn. */
  private static final long WAITED_NANOS = 500_000;

  private final Turn turn = new Turn();

  YieldingInput(InputStream in) {
    super(in);
  }

  @Override
  public int read() throws IOException {
    pauseAfterTurn();
    turn.count(1);
    return in.read();
  }

  @Override
  public int read(byte[] target, int offset, int count) throws IOException {
    pauseAfterTurn();
    long start = System.nanoTime();
    int received = in.read(target, offset, count);
    if (System.nanoTime() - start > WAITED_NANOS) {
      turn.restart();
    }
    turn.count(received);
    return received;
  }

  private void pauseAfterTurn() throws IOException {
    if (!turn.isOver()) {
      return;
    }
    // Without input, the read waits anyway.
    if (in.available() > 0) {
      Turn.pause();
    }
    turn.restart();
  }
}
