package io.mailraft.queue.submit;

import io.mailraft.queue.model.MessageId;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Generator of unique message ids. Ids stay unique if the clock stops or goes back.
 *
 * <p>An id contains a millisecond and a counter with 4,096 values. Within a process ids only grow:
 * if the clock stops or goes back, the generator uses the remaining counter values of the last
 * millisecond, then continues with the next millisecond ahead of the clock. Across restarts {@link
 * IdHighWaterMark} stores a millisecond that no id has reached yet, and the next process does not
 * start before that millisecond.
 *
 * <p>The mark is {@link #AHEAD_MILLIS} ahead. Once half of that is used up, a background thread
 * moves the mark, so that submissions do not wait for the disk. Only an id beyond the mark waits:
 * the first one after a minute without mail, or after a jump of the clock.
 *
 * <p><b>Crash.</b> No id beyond the mark is given out before the new mark is on disk. A crash skips
 * at most {@link #AHEAD_MILLIS} and {@link IdHighWaterMark#SPREAD_MILLIS} of ids.
 */
public final class MessageIdGenerator implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MessageIdGenerator.class);
  static final long AHEAD_MILLIS = 60_000;
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int COUNTER_MAX = 0xfff;

  private final IdHighWaterMark mark;
  private final InstantSource clock;
  private final int node;
  private long millis;
  private int counter;
  private boolean moving;
  private boolean closed;

  /** Error of the last attempt to move the mark; null if it succeeded. */
  private @Nullable IOException failure;

  private long failedNanos;

  /**
   * @param floorMillis no id is made for this millisecond or an earlier one
   * @param node node number, 0 to 255
   */
  public MessageIdGenerator(IdHighWaterMark mark, InstantSource clock, long floorMillis, int node) {
    this.mark = mark;
    this.clock = clock;
    this.node = node;
    long known = Math.max(clock.millis(), floorMillis);
    this.millis = Math.max(mark.startMillis(known) - 1, floorMillis);
    this.counter = COUNTER_MAX;
    // Not relative to the last id: ids of a node that restarts again and again would run away from
    // the clock.
    moveIfClose(clock.millis());
  }

  /**
   * Returns the next id.
   *
   * @throws IOException if the mark cannot be moved; no id is used then
   */
  synchronized MessageId next(int shard) throws IOException {
    long now = clock.millis();
    if (now > millis) {
      millis = now;
      counter = 0;
    } else if (counter < COUNTER_MAX) {
      counter++;
    } else {
      millis++;
      counter = 0;
    }
    long idMillis = millis;
    MessageId id = new MessageId(idMillis << 20 | (long) counter << 8 | node, shard);
    moveIfClose(idMillis);
    while (idMillis >= mark.millis()) {
      awaitMark();
      moveIfClose(idMillis);
    }
    return id;
  }

  private void awaitMark() throws IOException {
    try {
      while (moving) {
        wait();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the mark of message ids");
    }
    if (failure != null) {
      throw new IOException(failure.getMessage(), failure);
    }
    if (closed) {
      throw new IOException("this node is stopping");
    }
  }

  /** Moves the mark in the background if less than half of its lead is left. */
  private synchronized void moveIfClose(long usedMillis) {
    boolean justFailed = failure != null && System.nanoTime() - failedNanos < RETRY_NANOS;
    if (moving
        || closed
        || mark.millis() - usedMillis > AHEAD_MILLIS / 2
        || (justFailed && usedMillis < mark.millis())) {
      return;
    }
    // A platform thread, because a virtual one would hold its carrier during the fsync.
    var _ =
        Thread.ofPlatform()
            .daemon()
            .name("message-ids")
            .start(() -> move(usedMillis + AHEAD_MILLIS));
    moving = true;
  }

  private void move(long next) {
    IOException thrown = null;
    try {
      mark.move(next);
    } catch (IOException e) {
      thrown = e;
    }
    synchronized (this) {
      if (thrown != null && failure == null) {
        LOG.warn("cannot reserve message ids, retrying error=\"{}\"", thrown.toString());
      }
      failure = thrown;
      failedNanos = System.nanoTime();
      moving = false;
      notifyAll();
    }
  }

  /** Waits for the background thread. Afterwards no id beyond the mark is returned. */
  @Override
  public synchronized void close() {
    closed = true;
    boolean interrupted = false;
    while (moving) {
      try {
        wait();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
