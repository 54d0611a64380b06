package io.mailraft.ops.setup;

import java.time.Duration;

/** End of the time in which a condition is checked repeatedly. */
final class Deadline {
  private final long endNanoTime;

  Deadline(Duration time) {
    this.endNanoTime = System.nanoTime() + time.toNanos();
  }

  /** Waits before the next check. Returns false, at once, if the time is over. */
  boolean pause(Duration interval) throws InterruptedException {
    if (System.nanoTime() - endNanoTime >= 0) {
      return false;
    }
    Thread.sleep(interval); // DNS records and starting processes can only be polled.
    return true;
  }
}
