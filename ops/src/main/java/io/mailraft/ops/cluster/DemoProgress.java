package io.mailraft.ops.cluster;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Reports the steps of the demo, and repeats a step that takes long. Thread-safe. */
final class DemoProgress implements AutoCloseable {
  private final Consumer<String> lines;
  private final Executor afterSilence;
  private int currentStep;

  /**
   * @param silenceMax time without a line after which the current step is repeated
   */
  DemoProgress(Consumer<String> lines, Duration silenceMax) {
    this.lines = lines;
    this.afterSilence =
        CompletableFuture.delayedExecutor(silenceMax.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Ends the current step, and reports the next one. */
  synchronized void begin(String text) {
    int step = ++currentStep;
    lines.accept(text);
    afterSilence.execute(() -> repeat(step, text));
  }

  private synchronized void repeat(int step, String text) {
    if (step == currentStep) {
      lines.accept(text + " (still in progress)");
      afterSilence.execute(() -> repeat(step, text));
    }
  }

  /** Ends the current step. */
  @Override
  public synchronized void close() {
    currentStep++;
  }
}
