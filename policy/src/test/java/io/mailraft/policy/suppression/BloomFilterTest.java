package io.mailraft.policy.suppression;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class BloomFilterTest {
  private static final int COUNT = 100_000;

  @Test
  void each_added_string_is_reported_and_few_others() {
    BloomFilter filter = new BloomFilter(COUNT);
    IntStream.range(0, COUNT).forEach(i -> filter.add("\tann" + i + "@example.com"));
    assertThat(IntStream.range(0, COUNT))
        .allMatch(i -> filter.mayContain("\tann" + i + "@example.com"));
    long wrong =
        IntStream.range(0, COUNT)
            .filter(i -> filter.mayContain("\tbob" + i + "@x.example"))
            .count();
    assertThat(wrong).isLessThan(COUNT * 2 / 100);
  }
}
