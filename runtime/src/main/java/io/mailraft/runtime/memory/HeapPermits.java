package io.mailraft.runtime.memory;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Fair semaphore for large pieces of a share of the heap. Thread-safe. */
public final class HeapPermits {
  private final HeapShare share;
  private final Semaphore free;

  /** Divides a share into pieces of a size. There is at least one piece. */
  public HeapPermits(HeapShare share, long bytesEach) {
    int count = share.capacity(bytesEach);
    this.share = share;
    this.free = new Semaphore(count, true);
    share.observe(free, left -> (count - left.availablePermits()) * bytesEach);
  }

  /** Waits for a piece, also after an interrupt. */
  public void acquire() {
    share.admits(free.availablePermits() > 0);
    free.acquireUninterruptibly();
  }

  /** Waits for a piece. Returns false after the timeout. */
  public boolean tryAcquire(Duration timeout) throws InterruptedException {
    return share.admits(free.tryAcquire(timeout.toNanos(), TimeUnit.NANOSECONDS));
  }

  /** Returns a piece. */
  public void release() {
    free.release();
  }
}
