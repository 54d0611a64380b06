package io.mailraft.policy.hook;

import io.mailraft.config.hook.HookLimits.OnError;
import io.mailraft.runtime.limit.LogThrottle;
import io.mailraft.runtime.task.ComputePool;
import io.mailraft.runtime.task.RunawayException;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Hook with its threads, its metrics, and the consequence of its failures. */
final class BoundHook implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BoundHook.class);

  private final String name;
  private final Object hook;
  private final Optional<HookRunner> runner;
  private final OnError onError;
  private final AutoCloseable resource;
  private final Timer successes;
  private final Map<HookFailedException.Kind, Timer> failures =
      new EnumMap<>(HookFailedException.Kind.class);
  private final LogThrottle warnings = new LogThrottle(Duration.ofSeconds(10));
  private final AtomicInteger users = new AtomicInteger();
  private final AtomicBoolean stopped = new AtomicBoolean();
  private final AtomicLong unloggedFailures = new AtomicLong();

  /**
   * @param hook implements interfaces of {@link io.mailraft.plugin}
   * @param runner threads of the hook; empty if it only computes, like a script
   * @param resource closed after the last call
   */
  BoundHook(
      String name,
      Object hook,
      Optional<HookRunner> runner,
      OnError onError,
      AutoCloseable resource,
      MeterRegistry metrics) {
    this.name = name;
    this.hook = hook;
    this.runner = runner;
    this.onError = onError;
    this.resource = resource;
    this.successes = timer("success", metrics);
    for (HookFailedException.Kind kind : HookFailedException.Kind.values()) {
      failures.put(kind, timer(kind.name().toLowerCase(Locale.ROOT), metrics));
    }
  }

  private Timer timer(String result, MeterRegistry metrics) {
    return Timer.builder("mailraft.hook.calls")
        .description("Calls of hooks, with the time that mail waited for them")
        .tag("hook", name)
        .tag("result", result)
        .register(metrics);
  }

  /** Returns the name in logs and metrics. */
  String name() {
    return name;
  }

  /** Returns the object that implements the hook. */
  Object hook() {
    return hook;
  }

  /**
   * Calls the hook and waits for its result. Returns nothing if the hook has failed and mail passes
   * without it.
   *
   * @param listener name of the listener that the call is for
   * @throws HookException if the hook has failed and mail must not pass without it
   */
  <T> Optional<T> call(String listener, Callable<T> call) throws HookException {
    long start = System.nanoTime();
    try {
      T result = runner.isPresent() ? runner.get().call(listener, call) : compute(call);
      successes.record(System.nanoTime() - start, TimeUnit.NANOSECONDS);
      return Optional.of(result);
    } catch (HookFailedException e) {
      Optional.ofNullable(failures.get(e.kind()))
          .ifPresent(timer -> timer.record(System.nanoTime() - start, TimeUnit.NANOSECONDS));
      log(e);
      if (onError == OnError.DEFER) {
        throw HookException.unavailable();
      }
      return Optional.empty();
    } catch (RunawayException e) {
      Optional.ofNullable(failures.get(HookFailedException.Kind.TIMEOUT))
          .ifPresent(timer -> timer.record(System.nanoTime() - start, TimeUnit.NANOSECONDS));
      LOG.error("call of a hook given up hook={}", name, e);
      throw e;
    }
  }

  private <T> T compute(Callable<T> call) throws HookFailedException {
    try {
      return ComputePool.current().run("hook " + name, call::call);
    } catch (RunawayException e) {
      throw e; // Whatever onError says, because the next call would take another thread.
    } catch (Exception | StackOverflowError e) {
      throw HookFailedException.of(e);
    }
  }

  /** Logs a failure, but not more often than every 10 seconds. */
  private void log(HookFailedException failure) {
    if (!warnings.admit()) {
      unloggedFailures.incrementAndGet();
      return;
    }
    LOG.warn(
        "hook failed, mail {} hook={} result={} error=\"{}\" unlogged={}",
        onError == OnError.DEFER ? "gets a temporary error" : "passes without it",
        name,
        failure.kind().name().toLowerCase(Locale.ROOT),
        failure.getMessage(),
        unloggedFailures.getAndSet(0),
        isProgramError(failure) ? failure.getCause() : null);
  }

  /**
   * Returns whether a stack trace helps: the cause is in the code of the hook, not in its network.
   */
  private static boolean isProgramError(HookFailedException failure) {
    return failure.kind() == HookFailedException.Kind.ERROR
        && !(failure.getCause() instanceof IOException);
  }

  /** Adds a chain that uses the hook. */
  void retain() {
    users.incrementAndGet();
  }

  /** Removes a chain that uses the hook. After the last one, the hook is stopped. */
  void release() {
    if (users.decrementAndGet() == 0) {
      stop();
    }
  }

  /**
   * Starts to stop the hook. The caller may be the session of a client, and the hook may take long.
   */
  Thread stop() {
    return Thread.ofPlatform().daemon().name("hook-stop-" + name).start(this::close);
  }

  /** Interrupts the calls and stops the hook. Further calls have no effect. */
  @Override
  public void close() {
    if (!stopped.compareAndSet(false, true)) {
      return;
    }
    runner.ifPresent(HookRunner::close);
    try {
      resource.close();
    } catch (Exception | LinkageError e) {
      LOG.warn("cannot stop hook name={}", name, e);
    }
  }
}
