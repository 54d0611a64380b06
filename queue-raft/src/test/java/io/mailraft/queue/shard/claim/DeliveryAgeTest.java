package io.mailraft.queue.shard.claim;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.shard.row.ExpiryClock;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class DeliveryAgeTest {
  private static final long START = 1_000_000;
  private static final StoredMessage MESSAGE =
      StoredMessage.newBuilder().setStampMillis(START).build();

  private static long age(long elapsed, StoredDelivery.Builder row) {
    return elapsed
        - new DeliveryAge(new ExpiryClock(), SuspendedTargets.NONE, START + elapsed)
            .uncountedMillis(MESSAGE, row.build());
  }

  private static StoredDelivery.Builder attemptedAfter(long millis) {
    return StoredDelivery.newBuilder().setAttempts(1).setLastMillis(START + millis);
  }

  @Test
  void a_weekend_without_power_does_not_count_even_before_the_leader_has_recorded_it() {
    long weekend = TimeUnit.HOURS.toMillis(63);
    assertThat(age(weekend, StoredDelivery.newBuilder())).isZero();
    assertThat(age(weekend, attemptedAfter(100))).isEqualTo(100);
  }

  @Test
  void holds_are_subtracted_so_that_repeated_ones_do_not_keep_mail_forever() {
    assertThat(age(600, attemptedAfter(100).setReleasedMillis(START + 500))).isEqualTo(200);
    assertThat(
            age(1000, attemptedAfter(600).setUncountedMillis(400).setReleasedMillis(START + 900)))
        .isEqualTo(300);
  }

  @Test
  void earlier_pauses_extend_the_life_of_mail_by_at_most_30_days() {
    long days = TimeUnit.DAYS.toMillis(36);
    assertThat(age(days, attemptedAfter(days).setUncountedMillis(days)))
        .isEqualTo(TimeUnit.DAYS.toMillis(6));
  }

  @Test
  void a_rescheduled_delivery_ages_from_its_own_time() {
    assertThat(age(1000, StoredDelivery.newBuilder().setSendAtMillis(START + 900))).isEqualTo(100);
  }
}
