package io.mailraft.ingress.http.submission;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.runtime.memory.HeapReservation;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Limits of memory for batches. */
class BatchMemoryLimiterTest {
  private static final int SMALL = 2 << 10;
  private static final int LARGE = 8 << 20;

  @Test
  void i9_few_large_or_many_small_templates_fit_into_the_limit() {
    BatchMemoryLimiter limiter = new BatchMemoryLimiter(64 << 20);
    HeapReservation first = limiter.tryAcquireTemplate("a", LARGE).orElseThrow();
    assertThat(limiter.tryAcquireTemplate("b", LARGE)).isPresent();
    assertThat(limiter.tryAcquireTemplate("c", LARGE)).isEmpty();
    first.close();
    int count = 0;
    while (limiter.tryAcquireTemplate("client" + count, SMALL).isPresent()) {
      count++;
    }
    assertThat(count).isBetween(100, 400);
    assertThat(limiter.tryAcquireTemplate("a", 0)).as("a batch without a template").isPresent();
  }

  @Test
  void i13_one_client_leaves_memory_for_the_templates_of_others() {
    BatchMemoryLimiter limiter = new BatchMemoryLimiter(64 << 20);
    int count = 0;
    while (limiter.tryAcquireTemplate("a", SMALL).isPresent()) {
      count++;
    }
    assertThat(count).isGreaterThan(100);
    assertThat(limiter.tryAcquireTemplate("b", LARGE)).isPresent();
  }

  @Test
  void i9_a_large_message_waits_for_memory_and_small_ones_do_not() throws Exception {
    BatchMemoryLimiter limiter = new BatchMemoryLimiter(64 << 20);
    limiter.acquireMessage(LARGE);
    limiter.acquireMessage(SMALL);
    CountDownLatch acquired = new CountDownLatch(1);
    Thread large =
        Thread.ofVirtual()
            .start(() -> {
              try {
                limiter.acquireMessage(LARGE);
                acquired.countDown();
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            });
    assertThat(acquired.await(50, TimeUnit.MILLISECONDS)).isFalse();
    limiter.releaseMessage(LARGE);
    assertThat(acquired.await(60, TimeUnit.SECONDS)).isTrue();
    large.join();
  }

  @Test
  void the_largest_message_fits_into_any_heap() throws Exception {
    BatchMemoryLimiter limiter = new BatchMemoryLimiter(1);
    limiter.acquireMessage(Integer.MAX_VALUE);
    limiter.releaseMessage(Integer.MAX_VALUE);
    assertThat(limiter.tryAcquireTemplate("a", Integer.MAX_VALUE)).isPresent();
  }
}
