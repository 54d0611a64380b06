package io.mailraft.runtime.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.demo.cluster.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ComputePoolTest {
  private static final long WAIT_SECONDS = 60;

  private volatile boolean released;

  @AfterEach
  void release() {
    released = true;
  }

  private boolean spin() {
    while (!released) {
      Thread.onSpinWait();
    }
    return true;
  }

  private static <T> Future<T> onVirtualThread(Callable<T> code) {
    FutureTask<T> task = new FutureTask<>(code);
    Thread.ofVirtual().start(task);
    return task;
  }

  @Test
  void i13_long_computations_leave_the_carriers_to_other_virtual_threads() throws Exception {
    int carriers = Runtime.getRuntime().availableProcessors();
    ComputePool pool = new ComputePool(carriers, Duration.ofHours(1));
    CountDownLatch started = new CountDownLatch(carriers);
    for (int i = 0; i < carriers; i++) {
      var _ =
          onVirtualThread(() ->
              pool.run(
                  "loop",
                  () -> {
                    started.countDown();
                    return spin();
                  }));
    }
    assertThat(started.await(WAIT_SECONDS, TimeUnit.SECONDS)).isTrue();

    assertThat(onVirtualThread(() -> "runs").get(WAIT_SECONDS, TimeUnit.SECONDS)).isEqualTo("runs");
  }

  @Test
  void i13_a_computation_without_end_is_given_up_and_its_thread_is_replaced() throws Exception {
    ComputePool pool = new ComputePool(1, Duration.ofMillis(100));

    Future<Boolean> endless = onVirtualThread(() -> pool.run("loop", this::spin));

    assertThatThrownBy(() -> endless.get(WAIT_SECONDS, TimeUnit.SECONDS))
        .cause()
        .isInstanceOf(RunawayException.class)
        .hasMessageStartingWith("loop did not end")
        .hasStackTraceContaining("spin");
    assertThat(onVirtualThread(() -> pool.run("sum", () -> 2)).get(WAIT_SECONDS, TimeUnit.SECONDS))
        .isEqualTo(2);
    assertThat(RunawayThreads.count()).isEqualTo(1);
    released = true;
    Await.until(
        Duration.ofSeconds(WAIT_SECONDS),
        "the thread has ended",
        () -> RunawayThreads.count() == 0);
  }

  @Test
  void time_without_the_processor_does_not_count() throws Exception {
    ComputePool pool = new ComputePool(1, Duration.ofMillis(100));

    Future<Boolean> waiting =
        onVirtualThread(
            () -> pool.run("wait", () -> new CountDownLatch(1).await(1, TimeUnit.SECONDS)));

    assertThat(waiting.get(WAIT_SECONDS, TimeUnit.SECONDS)).isFalse();
  }

  @Test
  void the_caller_gets_the_exception_of_the_computation() {
    IOException failure = new IOException("invalid");

    Future<Object> failed =
        onVirtualThread(() ->
            ComputePool.SHARED.run(
                "failure",
                () -> {
                  throw failure;
                }));

    assertThatThrownBy(() -> failed.get(WAIT_SECONDS, TimeUnit.SECONDS)).cause().isSameAs(failure);
  }
}
