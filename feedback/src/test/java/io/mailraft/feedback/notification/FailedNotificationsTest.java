package io.mailraft.feedback.notification;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.NotificationRef;
import org.junit.jupiter.api.Test;

final class FailedNotificationsTest {
  private final FailedNotifications failed = new FailedNotifications();

  @Test
  void a_notification_is_retried_after_a_minute_and_given_up_after_an_hour() {
    NotificationRef ref = NotificationRef.newBuilder().setFirstSeq(1).build();
    NotificationRef grown = ref.toBuilder().setDeliveries(2).build();
    long now = Long.MAX_VALUE - 5; // System.nanoTime can overflow.
    assertThat(failed.waits(ref, now)).isFalse();
    for (int attempt = 1; attempt < FailedNotifications.ATTEMPTS_MAX; attempt++) {
      assertThat(failed.add(ref, now)).isTrue();
      assertThat(failed.waits(grown, now + 10)).isTrue();
      now += FailedNotifications.RETRY.toNanos();
      assertThat(failed.waits(grown, now)).isFalse();
    }
    assertThat(failed.add(grown, now)).isFalse();
    failed.remove(ref);
    assertThat(failed.add(ref, now)).isTrue();
  }
}
