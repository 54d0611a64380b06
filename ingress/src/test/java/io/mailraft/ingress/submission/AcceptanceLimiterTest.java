package io.mailraft.ingress.submission;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.Await;
import io.mailraft.queue.model.MessageId;
import io.mailraft.runtime.flow.Flow;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.flow.Sender;
import io.mailraft.runtime.task.Overload;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class AcceptanceLimiterTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final MessageId ID = MessageId.parse("1a228e1d3a30000000");

  private final AtomicLong nanos = new AtomicLong();
  private final Semaphore commits = new Semaphore(0);
  private final List<String> started = new CopyOnWriteArrayList<>();
  private final ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor();
  private volatile Overload overload = Overload.NONE;
  private AcceptanceLimiter limiter =
      new AcceptanceLimiter(_ -> overload, Duration.ofHours(1), nanos::get);
  private int submitted;

  @AfterEach
  void finish() {
    commits.release(submitted);
    clients.close();
  }

  private static Flow flow(String account, Priority priority) {
    return new Flow(new Sender(account, "example.com"), priority);
  }

  /** Submits messages whose commits last until the test ends them. */
  private void submit(String account, Priority priority, int count) throws Exception {
    submitted += count;
    for (int i = 0; i < count; i++) {
      var _ =
          clients.submit(() ->
              limiter.commit(
                  flow(account, priority),
                  1,
                  () -> {
                    started.add(account);
                    commits.acquireUninterruptibly();
                    return ID;
                  }));
    }
    Await.until(TIMEOUT, "submissions", () -> started.size() + limiter.waiting() == submitted);
  }

  /** Leaves one commit running, and the smallest window for an overload. */
  private void cause(Overload next) throws Exception {
    submit("bulk", Priority.NORMAL, 1);
    overload = next;
    nanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
    assertThat(limiter.commit(flow("bulk", Priority.NORMAL), 1, () -> ID)).isEqualTo(ID);
  }

  @ParameterizedTest
  @CsvSource({"NONE, 100", "SLOWS_DELIVERY, 16", "DELAYS_URGENT_MAIL, 1"})
  void the_window_follows_the_shortage_and_ends_with_it(Overload level, int window)
      throws Exception {
    cause(level);
    submit("bulk", Priority.NORMAL, 99);
    assertThat(started).hasSize(window);
    overload = Overload.NONE;
    nanos.addAndGet(TimeUnit.SECONDS.toNanos(20));
    commits.release();
    Await.until(TIMEOUT, "all messages pass", () -> started.size() == submitted);
  }

  @Test
  void i15_another_account_does_not_wait_behind_a_campaign() throws Exception {
    cause(Overload.DELAYS_URGENT_MAIL);
    submit("bulk", Priority.NORMAL, 50);
    submit("shop", Priority.NORMAL, 1);
    commits.release(2);
    Await.until(TIMEOUT, "two turns", () -> started.size() == 3);
    submit("codes", Priority.HIGH, 1);
    assertThat(started).contains("shop", "codes");
  }

  @Test
  void a_commit_that_hangs_delays_others_only_for_a_limited_time() throws Exception {
    limiter = new AcceptanceLimiter(_ -> overload, Duration.ofMillis(10), nanos::get);
    cause(Overload.DELAYS_URGENT_MAIL);
    submit("bulk", Priority.NORMAL, 5);
    Await.until(TIMEOUT, "all messages pass", () -> started.size() == submitted);
  }
}
