package io.mailraft.runtime.task;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.mailraft.demo.cluster.Await;
import io.mailraft.testkit.FatalErrors;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Failures, threads and the end of periodic tasks. */
final class PeriodicTasksTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration OFTEN = Duration.ofMillis(1);
  private static final Logger LOG = (Logger) LoggerFactory.getLogger(PeriodicTasks.class);

  @AutoClose private final FatalErrors errors = new FatalErrors();
  private final Map<String, Supplier<Duration>> observed = new ConcurrentHashMap<>();
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final AtomicInteger runs = new AtomicInteger();

  @AutoClose
  private final PeriodicTasks tasks =
      new PeriodicTasks(
          (_, error) -> errors.accept(error),
          new PeriodicTasks.Observer() {
            @Override
            public void onStart(String task, Supplier<Duration> sinceSuccess) {
              observed.put(task, sinceSuccess);
            }

            @Override
            public void onStop(String task) {
              observed.remove(task);
            }
          });

  PeriodicTasksTest() {
    log.start();
    LOG.addAppender(log);
  }

  @AfterEach
  void detachLog() {
    LOG.detachAppender(log);
  }

  private void awaitRuns(int count) throws Exception {
    Await.until(TIMEOUT, count + " runs", () -> runs.get() >= count);
  }

  /** Returns the warnings and errors about a task. Other tests can log at the same time. */
  private List<ILoggingEvent> warnings(String task) {
    synchronized (log) {
      return log.list.stream()
          .filter(event -> event.getLevel().isGreaterOrEqual(Level.WARN))
          .filter(event -> event.getFormattedMessage().contains("task=" + task + " "))
          .toList();
    }
  }

  private void everyRunThrows(String name, Exception failure) {
    tasks.every(
        name,
        OFTEN,
        () -> {
          runs.incrementAndGet();
          throw failure;
        });
  }

  @Test
  void an_error_reaches_the_handler() throws Exception {
    Error error = new NoClassDefFoundError("sample");
    tasks
        .group()
        .every(
            "broken",
            OFTEN,
            () -> {
              throw error;
            });
    assertThat(errors.take()).isSameAs(error);
  }

  @Test
  void a_task_runs_again_after_an_exception_which_is_logged_once() throws Exception {
    everyRunThrows("buggy", new IllegalStateException("sample"));
    awaitRuns(20);
    assertThat(warnings("buggy"))
        .singleElement()
        .satisfies(event -> {
          assertThat(event.getLevel()).isEqualTo(Level.ERROR);
          assertThat(event.getThrowableProxy().getMessage()).isEqualTo("sample");
        });
    errors.assertNone();
  }

  @Test
  void an_earlier_warning_does_not_hide_a_bug() throws Exception {
    tasks.every(
        "mixed",
        OFTEN,
        () -> {
          throw runs.incrementAndGet() == 1
              ? new IOException("sample")
              : new IllegalStateException("sample");
        });
    awaitRuns(20);
    assertThat(warnings("mixed"))
        .extracting(ILoggingEvent::getLevel)
        .containsExactly(Level.WARN, Level.ERROR);
  }

  @Test
  void a_task_runs_again_after_a_stack_overflow_which_does_not_stop_a_node() throws Exception {
    tasks.every(
        "deep",
        OFTEN,
        () -> {
          runs.incrementAndGet();
          throw new StackOverflowError();
        });
    awaitRuns(3);
    assertThat(warnings("deep")).hasSize(1);
    errors.assertNone();
  }

  @Test
  void a_short_unavailability_of_the_queue_causes_no_warning() throws Exception {
    everyRunThrows("writer", new ElectionException());
    awaitRuns(3);
    assertThat(warnings("writer")).isEmpty();
  }

  @Test
  void only_a_run_without_an_exception_is_a_success() throws Exception {
    everyRunThrows("failing", new IOException("sample"));
    long failingSince = System.nanoTime();
    AtomicInteger successes = new AtomicInteger();
    tasks.every("working", OFTEN, successes::incrementAndGet);
    long workingSince = System.nanoTime();
    int before = successes.get();
    awaitRuns(runs.get() + 5);
    Await.until(TIMEOUT, "successes", () -> successes.get() > before + 2);
    Duration failed = Duration.ofNanos(System.nanoTime() - failingSince);
    assertThat(sinceSuccess("failing")).isGreaterThanOrEqualTo(failed);
    assertThat(sinceSuccess("working"))
        .isLessThan(Duration.ofNanos(System.nanoTime() - workingSince));
  }

  private Duration sinceSuccess(String task) {
    return Objects.requireNonNull(observed.get(task)).get();
  }

  @ParameterizedTest
  @CsvSource({"1003,200,197", "1049,100,51", "1050,100,150", "-1003,1000,1003", "1003,99,99"})
  void a_run_begins_at_the_nearest_multiple_of_100_ms(long now, long interval, long delay) {
    assertThat(PeriodicTasks.delayToTick(now * 1_000_000, interval * 1_000_000))
        .isEqualTo(delay * 1_000_000);
  }

  @Test
  void a_blocked_task_does_not_delay_others() throws Exception {
    tasks.every("blocked", OFTEN, new CountDownLatch(1)::await);
    tasks.every("other", OFTEN, runs::incrementAndGet);
    awaitRuns(3);
  }

  @Test
  void the_tasks_of_a_group_can_share_a_platform_thread() throws Exception {
    PeriodicTasks group = tasks.group(Thread.ofPlatform().daemon().name("shared"));
    Map<String, Thread> threads = new ConcurrentHashMap<>();
    for (String name : List.of("first", "second")) {
      group.every(name, OFTEN, () -> threads.put(name, Thread.currentThread()));
    }
    Await.until(TIMEOUT, "both tasks", () -> threads.size() == 2);
    assertThat(Set.copyOf(threads.values())).singleElement().returns(false, Thread::isVirtual);
  }

  @Test
  void a_group_stops_alone() throws Exception {
    PeriodicTasks group = tasks.group();
    group.every("early", OFTEN, () -> {});
    tasks.every("late", OFTEN, runs::incrementAndGet);
    group.close();
    assertThat(observed).containsOnlyKeys("late");
    awaitRuns(runs.get() + 3);
  }

  @Test
  void close_interrupts_all_tasks_without_a_warning_and_no_task_starts_afterwards()
      throws Exception {
    CompletableFuture<Thread> running = new CompletableFuture<>();
    tasks
        .group()
        .every(
            "waiting",
            OFTEN,
            () -> {
              running.complete(Thread.currentThread());
              new CountDownLatch(1).await();
            });
    Thread thread = running.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    tasks.close();
    assertThat(thread.join(TIMEOUT)).isTrue();
    assertThat(warnings("waiting")).isEmpty();
    tasks.every("too-late", OFTEN, () -> {});
    tasks.group().every("too-late-in-a-group", OFTEN, () -> {});
    assertThat(observed).isEmpty();
  }

  private static final class ElectionException extends Exception implements TemporaryFailure {
    private static final long serialVersionUID = 1L;

    ElectionException() {
      super("sample");
    }
  }
}
