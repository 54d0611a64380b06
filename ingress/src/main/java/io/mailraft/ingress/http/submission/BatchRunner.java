package io.mailraft.ingress.http.submission;

import io.mailraft.http.server.HttpCall;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.memory.HeapShare;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntUnaryOperator;

/**
 * Runner of the messages of batches. A few messages are submitted at a time, so that they share log
 * entries. The batches of all APIs have one limit of memory.
 */
public final class BatchRunner {
  private static final BatchMemoryLimiter MEMORY =
      new BatchMemoryLimiter(HeapShare.BATCH_TEMPLATES.limit() + HeapShare.BATCH_MESSAGES.limit());

  private BatchRunner() {}

  /** Work for one message of a batch. */
  @FunctionalInterface
  public interface Step {
    /** Does the work for the message at a position, counted from 0. */
    void run(int index) throws IOException;
  }

  /**
   * Acquires memory for a parsed template if it is available immediately.
   *
   * @param client account or network that the memory counts for
   * @param length length of the template's JSON text in bytes; 0 without a template
   */
  public static Optional<HeapReservation> tryAcquireTemplate(String client, int length) {
    return MEMORY.tryAcquireTemplate(client, length);
  }

  /**
   * Runs a step for all messages, and waits for its end. Starts no further message if the client
   * has left, because a template lets a small request cause a long time of work.
   *
   * @param jsonBytes returns the length of the JSON text that the step parses for a position
   */
  public static void forEach(HttpCall exchange, int messages, IntUnaryOperator jsonBytes, Step step)
      throws IOException {
    List<Future<?>> running = new ArrayList<>();
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("batch-", 0).factory())) {
      for (int i = 0; i < messages; i++) {
        exchange.checkClientWaits();
        int index = i;
        int bytes = jsonBytes.applyAsInt(index);
        // Before the thread starts, because a waiting thread for each message would fill the heap.
        MEMORY.acquireMessage(bytes);
        running.add(
            threads.submit(() -> {
              try {
                step.run(index);
              } finally {
                MEMORY.releaseMessage(bytes);
              }
              return index;
            }));
      }
      await(running);
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  /** Returns the exception for an interrupted batch, and keeps the thread interrupted. */
  public static IOException interrupted(InterruptedException cause) {
    Thread.currentThread().interrupt();
    return new IOException("interrupted while processing a batch", cause);
  }

  /** Waits for the work for messages of a batch. */
  public static void await(List<Future<?>> running) throws IOException {
    try {
      for (Future<?> future : running) {
        future.get();
      }
    } catch (InterruptedException e) {
      throw interrupted(e);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw new IOException("cannot write the results of a batch", failure);
      }
      throw new IllegalStateException("submission of a batch message failed", e);
    }
  }
}
