package io.mailraft.testkit;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Callback for errors that would end the process of a node. Each error fails the test, unless the
 * test takes it. Thread-safe.
 */
public final class FatalErrors implements Consumer<Throwable>, AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final BlockingQueue<Throwable> errors = new LinkedBlockingQueue<>();

  @Override
  public void accept(Throwable error) {
    errors.add(error);
  }

  /** Waits for an error that the test expects, and removes it. */
  public Throwable take() throws InterruptedException {
    Throwable error = errors.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    if (error == null) {
      throw new AssertionError("no fatal error within " + TIMEOUT.toSeconds() + " s");
    }
    return error;
  }

  /** Removes and returns the errors so far. */
  public List<Throwable> takeAll() {
    List<Throwable> taken = new ArrayList<>();
    errors.drainTo(taken);
    return taken;
  }

  /**
   * Reports and removes the errors that the test has not taken.
   *
   * @throws AssertionError with the first error as its cause
   */
  public void assertNone() {
    List<Throwable> taken = takeAll();
    if (!taken.isEmpty()) {
      AssertionError failure =
          new AssertionError("unexpected fatal error: " + taken.getFirst(), taken.getFirst());
      taken.stream().skip(1).forEach(failure::addSuppressed);
      throw failure;
    }
  }

  /** Calls {@link #assertNone}. */
  @Override
  public void close() {
    assertNone();
  }
}
