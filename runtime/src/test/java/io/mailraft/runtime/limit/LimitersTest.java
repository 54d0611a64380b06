package io.mailraft.runtime.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LimitersTest {
  @Test
  void i13_a_key_gets_as_many_permits_as_are_left_free() {
    KeyedPermits permits = new KeyedPermits(8);
    List<KeyedPermits.Permit> held =
        Stream.generate(() -> permits.acquire("a")).limit(8).flatMap(Optional::stream).toList();
    assertThat(held).hasSize(4);
    assertThat(permits.hasFairShare("a")).isTrue();
    assertThat(permits.acquire("b", 1)).isPresent();
    assertThat(permits.acquire("b", 1)).isEmpty();
    held.forEach(KeyedPermits.Permit::release);
    assertThat(permits.acquire("a")).isPresent();
  }

  @Test
  void i13_a_new_key_displaces_the_oldest_permit_of_the_busiest_one() {
    KeyedPermits permits = new KeyedPermits(4);
    List<String> displaced = new ArrayList<>();
    for (String name : List.of("a1", "a2", "b1", "c1", "d1")) {
      assertThat(permits.acquireOrDisplace(name.substring(0, 1), () -> displaced.add(name)))
          .isPresent();
    }
    assertThat(displaced).containsExactly("a1");
    assertThat(permits.acquire("e")).isEmpty();
    assertThat(permits.hasFairShare("e")).isFalse();
  }

  @Test
  void i13_a_full_window_keeps_its_busy_keys_until_its_end() {
    AtomicLong nanos = new AtomicLong();
    WindowCounter<Integer> counter = new WindowCounter<>(Duration.ofNanos(10), nanos::get);
    for (int key = 1; key <= WindowCounter.KEYS_MAX; key++) {
      counter.add(0);
      counter.add(key);
    }
    nanos.set(9);
    assertThat(counter.count(0)).isEqualTo(WindowCounter.KEYS_MAX);
    assertThat(counter.count(1)).isZero();
    nanos.set(10);
    assertThat(counter.add(0)).isOne();
    assertThat(counter.total()).isOne();
  }

  @Test
  void a_repeated_line_passes_once_in_each_interval() throws Exception {
    LogThrottle hourly = new LogThrottle(Duration.ofHours(1));
    assertThat(hourly.admit()).isTrue();
    assertThat(hourly.admit()).isFalse();
    LogThrottle brief = new LogThrottle(Duration.ofMillis(20));
    assertThat(brief.admit()).isTrue();
    Await.until(Duration.ofMinutes(1), "the next line passes", brief::admit);
  }
}
