package io.mailraft.policy.hook;

import io.mailraft.config.hook.HookLimits;
import io.mailraft.runtime.task.RunawayException;
import io.mailraft.runtime.task.WatchedTask;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * Runner of the calls of one hook, on threads of its own. Each listener has its own threads, so
 * that the mail of one cannot delay that of others. A call that waits for a free thread uses its
 * own time. After the deadline, the thread is interrupted and the result is ignored. If the call
 * ignores the interrupt, the thread is lost until it returns.
 */
final class HookRunner implements AutoCloseable {
  /** Calls that can wait for a thread. Each of them belongs to a client with a deadline. */
  private static final int WAITING_MAX = 10_000;

  private static final Duration IDLE_THREAD_TIME = Duration.ofSeconds(30);

  /** Name of the threads for events without a listener. No listener can have it. */
  static final String DELIVERY = "(delivery)";

  private final String name;
  private final long timeoutNanos;
  private final Function<String, ThreadPoolExecutor> factory;
  private final Map<String, ThreadPoolExecutor> threads = new ConcurrentHashMap<>();
  private volatile boolean closed;

  /**
   * @param name name of the hook, for its threads
   * @param classes context class loader of the threads
   */
  HookRunner(String name, HookLimits limits, ClassLoader classes) {
    this.name = name;
    this.timeoutNanos = limits.timeout().toNanos();
    this.factory = listener -> pool(name + "-" + listener, limits.maxCalls(), classes);
  }

  private static ThreadPoolExecutor pool(String name, int threads, ClassLoader classes) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            IDLE_THREAD_TIME.toNanos(),
            TimeUnit.NANOSECONDS,
            new LinkedBlockingQueue<>(WAITING_MAX),
            threads(name, classes));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  private static ThreadFactory threads(String name, ClassLoader classes) {
    ThreadFactory factory = Thread.ofPlatform().daemon().name("hook-" + name + "-", 0).factory();
    return task -> {
      Thread thread = factory.newThread(task);
      thread.setContextClassLoader(classes);
      return thread;
    };
  }

  /**
   * Runs a call and waits for its result. Must not be called on an event loop.
   *
   * @param listener name of the listener that the call is for
   * @throws HookFailedException if the call fails, or has no result in time
   * @throws RunawayException if a call for {@link #DELIVERY} continues to compute after its
   *     timeout; its thread is replaced
   */
  <T> T call(String listener, Callable<T> call) throws HookFailedException {
    WatchedTask<T> task = new WatchedTask<>(call);
    ThreadPoolExecutor pool = threads.computeIfAbsent(listener, factory);
    try {
      if (closed) {
        throw new RejectedExecutionException("the hook has ended");
      }
      pool.execute(task);
      return task.get(timeoutNanos, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      throw new HookFailedException(
          HookFailedException.Kind.BUSY, String.valueOf(e.getMessage()), e);
    } catch (ExecutionException e) {
      throw HookFailedException.of(e.getCause() == null ? e : e.getCause());
    } catch (TimeoutException e) {
      task.cancel(true);
      // A task that has not started stays in the queue otherwise.
      boolean waited = pool.remove(task);
      if (listener.equals(DELIVERY)) {
        task.checkStopped(pool, "hook " + name); // No client waits for the answer.
      }
      throw new HookFailedException(
          waited ? HookFailedException.Kind.BUSY : HookFailedException.Kind.TIMEOUT,
          (waited ? "all calls in use for " : "no result after ")
              + TimeUnit.NANOSECONDS.toMillis(timeoutNanos)
              + " ms",
          e);
    } catch (InterruptedException e) {
      task.cancel(true);
      Thread.currentThread().interrupt();
      throw new HookFailedException(HookFailedException.Kind.TIMEOUT, "the node stops", e);
    }
  }

  /** Interrupts all calls. */
  @Override
  public void close() {
    closed = true;
    threads.values().forEach(ThreadPoolExecutor::shutdownNow);
  }
}
