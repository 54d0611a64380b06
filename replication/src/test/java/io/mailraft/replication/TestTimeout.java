package io.mailraft.replication;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Timeout of the tests of replication and of the queue. */
public final class TestTimeout {
  /**
   * Maximum wait for any operation of a cluster in this process, for example an election or a
   * start. Each takes one or two seconds. On a machine with two cores that other builds share, 30
   * seconds were sometimes too short. Successful tests do not wait longer because of this value.
   */
  public static final Duration MAX = Duration.ofSeconds(60);

  private TestTimeout() {}

  /** Waits for a condition, for at most {@link #MAX}. */
  public static void await(String what, BooleanSupplier condition) {
    long end = System.nanoTime() + MAX.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - end > 0) {
        throw new AssertionError("no " + what + " within " + MAX);
      }
      LockSupport.parkNanos(5_000_000);
    }
  }
}
