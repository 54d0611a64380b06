package io.mailraft.delivery.outcome;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.runtime.flow.Priority;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FirstRetriesTest {
  @ParameterizedTest
  @CsvSource({
    "0, NORMAL, GREYLISTED, 450 4.2.0 Greylisted for 10 seconds, 15",
    "0, HIGH, GREYLISTED, 451 Greylisted; try again in 2 minutes, 125",
    "0, NORMAL, GREYLISTED, 450 Greylisted for 99999s, 1200",
    "3, NORMAL, GREYLISTED, 450 Greylisted for 1 second, 400",
    "0, NORMAL, GREYLISTED, 450 4.7.1 Sender greylisted, 400",
    "0, NORMAL, TEMPORARY_SYSTEM, 451 No answer for 30 s, 400",
    "0, HIGH, OTHER, 451 Later, 50",
    "2, HIGH, OTHER, 451 Later, 200",
    "3, HIGH, OTHER, 451 Later, 400"
  })
  void only_the_first_retries_differ_from_the_schedule(
      int attempts, Priority priority, ReplyCategory category, String reply, int seconds) {
    assertThat(FirstRetries.delay(Duration.ofSeconds(400), attempts, priority, category, reply))
        .hasSeconds(seconds);
  }
}
