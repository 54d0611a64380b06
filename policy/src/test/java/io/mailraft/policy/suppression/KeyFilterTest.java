package io.mailraft.policy.suppression;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.Await;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** The filter never hides an entry. */
class KeyFilterTest {
  private static final String KEY = "\tada@example.com";

  @Test
  void an_entry_that_is_added_while_the_filter_is_built_counts() throws Exception {
    AtomicInteger reads = new AtomicInteger();
    // The entry is missing in the first read of the list, which counts the entries.
    KeyFilter filter =
        new KeyFilter(
            after -> reads.incrementAndGet() > 1 && after.isEmpty() ? List.of(KEY) : List.of());
    Await.until(
        Duration.ofSeconds(10), "the filter", () -> !filter.mayContain("\tother@example.com"));
    assertThat(filter.isEmpty()).isFalse();
    assertThat(filter.mayContain(KEY)).isTrue();
  }
}
