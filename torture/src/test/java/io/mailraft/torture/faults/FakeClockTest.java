package io.mailraft.torture.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Needs(Prerequisite.FAKETIME)
class FakeClockTest {
  private static final long WAIT_MILLIS = 50;

  @TempDir Path directory;

  /**
   * Prints one line for each line that it reads: the wall clock in ms, the monotonic clock in ms,
   * and the duration in ms of the shorter one of two timed waits.
   */
  static final class ClockPrinter {
    private ClockPrinter() {}

    public static void main(String[] arguments) throws Exception {
      while (System.in.read() >= 0) {
        long wait = Math.min(timedMonitorWait(), timedQueuePoll());
        System.out.println(
            System.currentTimeMillis()
                + " "
                + TimeUnit.NANOSECONDS.toMillis(System.nanoTime())
                + " "
                + wait);
      }
    }

    private static long timedMonitorWait() throws InterruptedException {
      Object lock = new Object();
      long begin = System.nanoTime();
      synchronized (lock) {
        TimeUnit.MILLISECONDS.timedWait(lock, WAIT_MILLIS);
      }
      return millisSince(begin);
    }

    private static long timedQueuePoll() throws InterruptedException {
      long begin = System.nanoTime();
      new LinkedBlockingQueue<Integer>().poll(WAIT_MILLIS, TimeUnit.MILLISECONDS);
      return millisSince(begin);
    }

    private static long millisSince(long begin) {
      return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
    }
  }

  private record Reading(long wall, long monotonic, long waited) {}

  private static Reading query(Process process) throws Exception {
    process.outputWriter().write("\n");
    process.outputWriter().flush();
    String[] words = process.inputReader().readLine().split(" ", -1);
    return new Reading(
        Long.parseLong(words[0]), Long.parseLong(words[1]), Long.parseLong(words[2]));
  }

  @Test
  void a_jump_changes_the_wall_clock_but_not_monotonic_time_or_timed_waits() throws Exception {
    long pid;
    try (FakeClock clock = FakeClock.create(directory.resolve("clock"))) {
      ProcessBuilder builder =
          new ProcessBuilder(
              Path.of(System.getProperty("java.home"), "bin", "java").toString(),
              "-XX:TieredStopAtLevel=1",
              "-cp",
              System.getProperty("java.class.path"),
              ClockPrinter.class.getName());
      builder.environment().putAll(clock.environment());
      builder.redirectError(ProcessBuilder.Redirect.INHERIT);
      Process process = builder.start();
      pid = process.pid();
      try {
        Reading first = query(process);
        assertOffset(first, Duration.ZERO);
        clock.jump(Duration.ofDays(1));
        Reading second = queryUntilChanged(process, first);
        assertOffset(second, Duration.ofDays(1));
        clock.jump(Duration.ofDays(-2));
        assertThat(clock.offset()).isEqualTo(Duration.ofDays(-1));
        Reading third = queryUntilChanged(process, second);
        assertOffset(third, Duration.ofDays(-1));
        assertThat(third.monotonic() - first.monotonic()).isBetween(0L, 60_000L);
      } finally {
        process.destroyForcibly().waitFor();
      }
    }
    assertThat(Path.of("/dev/shm/faketime_shm_" + pid)).doesNotExist();
    assertThat(Path.of("/dev/shm/sem.faketime_sem_" + pid)).doesNotExist();
  }

  private static Reading queryUntilChanged(Process process, Reading before) throws Exception {
    Reading reading = query(process);
    long begin = System.nanoTime();
    while (Math.abs(reading.wall() - before.wall()) < Duration.ofHours(1).toMillis()) {
      assertThat(Duration.ofNanos(System.nanoTime() - begin)).isLessThan(Duration.ofSeconds(30));
      reading = query(process);
    }
    return reading;
  }

  private static void assertOffset(Reading reading, Duration offset) {
    long expected = System.currentTimeMillis() + offset.toMillis();
    assertThat(reading.wall()).isBetween(expected - 60_000, expected + 60_000);
    assertThat(reading.waited()).isGreaterThanOrEqualTo(WAIT_MILLIS);
  }
}
