package io.mailraft.admin.watchdog;

import io.mailraft.runtime.task.ComputePool;
import io.mailraft.runtime.task.RunawayThreads;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watchdog of the threads that all mail needs: the carriers of virtual threads, the pools for
 * computations, and the event loops.
 *
 * <p>The watchdog asks no other node. It counts its own checks instead of reading a clock, so the
 * time of a freeze does not count.
 *
 * <p>The checks run on a platform thread, which must never block.
 */
public final class ProgressWatchdog implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ProgressWatchdog.class);

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

  /** Threads that have not answered for 10 s are stalled, if the process has had CPU time. */
  private static final int SPINNING_CHECKS = 20;

  private static final Duration SPINNING_CPU_TIME = Duration.ofSeconds(5);

  /** Without CPU time, a busy machine can be the reason, so the limit is 60 s. */
  private static final int BLOCKED_CHECKS = 120;

  /** The process ends after two minutes, because not all service managers check its health. */
  private static final int STALLED_CHECKS_MAX = 240;

  private final Runnable onCarriersStalled;
  private final Consumer<Throwable> onFatalError;
  private final Probe carriers;
  private final List<Probe> probes = new ArrayList<>();
  private final Thread thread = Thread.ofPlatform().daemon().name("watchdog").unstarted(this::run);

  private volatile Optional<String> stall = Optional.empty();

  // Used only by the thread of the watchdog.
  private long queuedThreads;
  private int stalledChecks;
  private boolean carriersStalled;

  /**
   * @param onCarriersStalled called when virtual threads stop running; may block
   * @param onFatalError called if a stall does not end
   */
  public ProgressWatchdog(
      Runnable onCarriersStalled,
      List<Executor> eventLoops,
      Consumer<Throwable> onFatalError,
      MeterRegistry metrics) {
    this.onCarriersStalled = onCarriersStalled;
    this.onFatalError = onFatalError;
    BooleanSupplier started = answered(task -> Thread.ofVirtual().name("probe").start(task));
    this.carriers =
        new Probe(
            "virtual threads do not run", true, () -> started.getAsBoolean() || hasShorterQueue());
    probes.add(carriers);
    // Long computations are in order as long as they keep their own limit.
    for (ComputePool pool : List.of(ComputePool.SHARED, ComputePool.DELIVERY)) {
      probes.add(new Probe("no computation ends", false, computed(pool)));
    }
    eventLoops.forEach(
        loop -> probes.add(new Probe("an event loop does not run", true, answered(loop))));
    Gauge.builder("mailraft.runaway.threads", RunawayThreads::count)
        .description("threads that were given up, but still compute")
        .register(metrics);
  }

  /** Progress of some threads. */
  private static final class Probe {
    private final String problem;
    private final boolean mustNotSpin;
    private final BooleanSupplier hasProgressed;
    private int missed;
    private Duration cpuTimeBefore = Duration.ZERO;

    Probe(String problem, boolean mustNotSpin, BooleanSupplier hasProgressed) {
      this.problem = problem;
      this.mustNotSpin = mustNotSpin;
      this.hasProgressed = hasProgressed;
    }

    /** Returns whether the threads are stalled. */
    boolean check() {
      missed = hasProgressed.getAsBoolean() ? 0 : missed + 1;
      if (missed == 1) {
        cpuTimeBefore = cpuTime();
      }
      return missed >= BLOCKED_CHECKS
          || (mustNotSpin
              && missed >= SPINNING_CHECKS
              && cpuTime().minus(cpuTimeBefore).compareTo(SPINNING_CPU_TIME) >= 0);
    }

    private static Duration cpuTime() {
      return ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
    }
  }

  /** Returns a check whether an executor has run the previous task. If so, it gets the next one. */
  private static BooleanSupplier answered(Executor executor) {
    AtomicBoolean done = new AtomicBoolean(true);
    return () -> {
      if (!done.getAndSet(false)) {
        return false;
      }
      try {
        executor.execute(() -> done.set(true));
      } catch (RejectedExecutionException stopping) {
        done.set(true);
      }
      return true;
    };
  }

  /** Under load, the probe can wait long behind other threads that do run. */
  private boolean hasShorterQueue() {
    long before = queuedThreads;
    queuedThreads =
        ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class)
            .getQueuedVirtualThreadCount();
    return queuedThreads < before;
  }

  /** Returns a check whether a computation has ended since the previous check, or none waits. */
  private static BooleanSupplier computed(ComputePool pool) {
    AtomicLong completed = new AtomicLong();
    return () -> {
      long now = pool.completed();
      return completed.getAndSet(now) != now || !pool.hasWaiting();
    };
  }

  public void start() {
    thread.start();
  }

  /** Returns why this node makes no progress; empty if it does. Does not block. */
  public Optional<String> stall() {
    return stall;
  }

  private void run() {
    try {
      while (stalledChecks < STALLED_CHECKS_MAX) {
        Thread.sleep(CHECK_INTERVAL); // A lack of progress can only be polled.
        check();
      }
      onFatalError.accept(
          new StallException(
              "no progress for "
                  + CHECK_INTERVAL.multipliedBy(STALLED_CHECKS_MAX).toSeconds()
                  + " s: "
                  + stall.orElse("")));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void check() {
    List<Probe> stalled = probes.stream().filter(Probe::check).toList();
    Optional<String> found =
        RunawayThreads.count() >= RunawayThreads.THREADS_MAX
            ? Optional.of("too many computations do not end")
            : stalled.stream().map(probe -> probe.problem).findFirst();
    boolean changed = found.isPresent() != stall.isPresent();
    stall = found;
    stalledChecks = found.isPresent() ? stalledChecks + 1 : 0;
    if (changed) {
      aside(() -> log(found));
    }
    // Work runs on virtual threads and in the pool, which reports its own incidents.
    if (stalled.contains(carriers) && !carriersStalled) {
      aside(onCarriersStalled);
    }
    carriersStalled = stalled.contains(carriers);
  }

  /** Runs code that takes locks. A stalled thread may hold them. */
  private static void aside(Runnable code) {
    Thread.ofPlatform().daemon().name("watchdog-report").start(code);
  }

  private static void log(Optional<String> stall) {
    if (stall.isPresent()) {
      LOG.error("node stalled, other nodes take over its mail reason=\"{}\"", stall.get());
    } else {
      LOG.info("node makes progress again");
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
