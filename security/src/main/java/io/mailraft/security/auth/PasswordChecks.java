package io.mailraft.security.auth;

import java.util.Comparator;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Threads that compute password hashes. Each rank of clients has its own line, so that guesses from
 * many addresses do not keep other clients out. Thread-safe.
 */
final class PasswordChecks implements AutoCloseable {
  /** Length of each line. One check takes some ten milliseconds. */
  private static final int WAITING_MAX = 1000;

  /** Order in which logins are checked. */
  enum Rank {
    /** The account has logged in from this client, and has no recent failure there. */
    KNOWN,
    /** The client has no recent failure. */
    NEW,
    FAILED
  }

  private final class Check implements Runnable {
    private final Rank rank;
    private final long number;
    private final Runnable task;

    Check(Rank rank, long number, Runnable task) {
      this.rank = rank;
      this.number = number;
      this.task = task;
    }

    @Override
    public void run() {
      leaveLine(rank);
      task.run();
    }
  }

  private final ThreadPoolExecutor threads;
  private final Map<Rank, Integer> waiting = new EnumMap<>(Rank.class);
  private long nextNumber;

  PasswordChecks(int threadCount) {
    Comparator<Check> order =
        Comparator.<Check, Rank>comparing(check -> check.rank)
            .thenComparingLong(check -> check.number);
    threads =
        new ThreadPoolExecutor(
            threadCount,
            threadCount,
            1,
            TimeUnit.MINUTES,
            new PriorityBlockingQueue<>(
                WAITING_MAX, Comparator.comparing(Check.class::cast, order)),
            Thread.ofPlatform().daemon().name("password-check-", 0).factory());
    threads.allowCoreThreadTimeOut(true);
  }

  /** Returns an executor that rejects tasks if the line of this rank is full. */
  Executor line(Rank rank) {
    return task -> threads.execute(enterLine(rank, task));
  }

  private synchronized Check enterLine(Rank rank, Runnable task) {
    if (waiting.getOrDefault(rank, 0) >= WAITING_MAX) {
      throw new RejectedExecutionException(WAITING_MAX + " checks of rank " + rank + " wait");
    }
    waiting.merge(rank, 1, Integer::sum);
    return new Check(rank, nextNumber++, task);
  }

  private synchronized void leaveLine(Rank rank) {
    waiting.merge(rank, -1, Integer::sum);
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
