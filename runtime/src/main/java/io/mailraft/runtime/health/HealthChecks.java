package io.mailraft.runtime.health;

import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Checks of a node, and their last findings. Logs each new problem. Thread-safe. */
public final class HealthChecks {
  /** Time between two calls of {@link #runDue}. */
  public static final Duration INTERVAL = Duration.ofSeconds(2);

  private static final Logger LOG = LoggerFactory.getLogger(HealthChecks.class);

  /** A check that reads many rows pauses for this multiple of its duration, up to a limit. */
  private static final int PAUSE_FACTOR = 50;

  private static final long PAUSE_MAX_NANOS = Duration.ofMinutes(1).toNanos();

  /** A check can fail for a moment, as while a snapshot replaces the replica. */
  private static final long FAILURE_TOLERATED_NANOS = Duration.ofMinutes(1).toNanos();

  private final InstantSource clock;
  private final LongSupplier nanoClock;
  private final List<Entry> entries = new CopyOnWriteArrayList<>();

  /** Search for problems. */
  @FunctionalInterface
  public interface Check {
    /** Adds all that is wrong now. May read the database, but must not wait for the network. */
    void check(Findings findings);
  }

  private final class Entry {
    private final String name;
    private final Check check;
    private volatile Findings last = new Findings(clock.instant());
    private long dueNanos = nanoClock.getAsLong();
    private long lastNanos;
    private boolean isFailing;
    private boolean hasResult;
    private long firstFailureNanos;
    private volatile Optional<Problem> failure = Optional.empty();

    Entry(String name, Check check) {
      this.name = name;
      this.check = check;
    }

    void runIfDue() {
      long start = nanoClock.getAsLong();
      if (start - dueNanos < 0) {
        return;
      }
      Findings next = new Findings(clock.instant());
      try {
        check.check(next);
      } catch (RuntimeException e) {
        onFailure(e, start);
        throw e;
      }
      isFailing = false;
      hasResult = true;
      failure = Optional.empty();
      long end = nanoClock.getAsLong();
      // A single slow run can be due to a busy machine, or to the loading of classes.
      dueNanos = end + Math.min(PAUSE_MAX_NANOS, Math.min(end - start, lastNanos) * PAUSE_FACTOR);
      lastNanos = end - start;
      next.problems().stream().filter(each -> !last.problems().contains(each)).forEach(this::log);
      last = next;
    }

    /** A node that cannot look for problems must not appear healthy. */
    private void onFailure(RuntimeException cause, long nowNanos) {
      if (!isFailing) {
        isFailing = true;
        firstFailureNanos = nowNanos;
      }
      boolean isTolerated = hasResult && nowNanos - firstFailureNanos < FAILURE_TOLERATED_NANOS;
      if (failure.isEmpty() && !isTolerated) {
        String text = "The check " + name + " fails, so its problems are not known";
        failure =
            Optional.of(
                Problem.ofNode(Kind.FILE, Severity.WARNING, text)
                    .withCause(cause.toString())
                    .withRemedy("search the log of the node for health-checks"));
        failure.ifPresent(this::log);
      }
    }

    Stream<Problem> problems() {
      return Stream.concat(last.problems().stream(), failure.stream());
    }

    private void log(Problem problem) {
      LOG.atLevel(problem.severity() == Severity.INFO ? Level.INFO : Level.WARN)
          .log(
              "problem found check={} severity={}: {}: {}",
              name,
              problem.severity().label(),
              problem.text(),
              problem.cause());
    }
  }

  /**
   * @param clock time of the cluster
   * @param nanoClock monotonic clock
   */
  public HealthChecks(InstantSource clock, LongSupplier nanoClock) {
    this.clock = clock;
    this.nanoClock = nanoClock;
  }

  /**
   * Adds a check. It can run before the node has joined its cluster.
   *
   * @param name name in log lines
   */
  public void add(String name, Check check) {
    entries.add(new Entry(name, check));
  }

  /**
   * Runs the checks that are due. Called by one thread.
   *
   * @throws RuntimeException of a failed check, after the others have run; the failed check keeps
   *     its last findings, and is a problem itself after a minute, or at once if it has none yet
   */
  public void runDue() {
    RuntimeException failure = null;
    for (Entry entry : entries) {
      try {
        entry.runIfDue();
      } catch (RuntimeException e) {
        failure = e;
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  /** Returns the problems that the checks have found last. Does not block. */
  public List<Problem> problems() {
    return entries.stream().flatMap(Entry::problems).distinct().toList();
  }

  /** Returns all that expires, as the checks have found it last. Does not block. */
  public List<Expiry> expiries() {
    return entries.stream().flatMap(entry -> entry.last.expiries().stream()).toList();
  }
}
