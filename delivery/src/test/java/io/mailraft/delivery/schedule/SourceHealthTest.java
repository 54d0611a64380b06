package io.mailraft.delivery.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.mail.smtp.SmtpReply;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SourceHealthTest {
  private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);

  @Test
  void a_dead_source_is_paused_longer_each_time_until_it_works() {
    SourceHealth health = new SourceHealth();
    SmtpReply reply = SmtpReply.of(451, "4.4.1", "No");
    long now = 0;
    List<Double> minutes = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      health.dead(reply, "mx.example", now);
      health.dead(reply, "mx.example", now + 1);
      SourceHealth.Pause off = health.activePause(now).orElseThrow();
      assertThat(off.cause()).isEqualTo(SourceHealth.Cause.DEAD);
      minutes.add((double) (off.untilNanos() - now) / MINUTE);
      now = off.untilNanos();
      assertThat(health.activePause(now)).isEmpty();
    }
    assertThat(minutes.get(0)).isBetween(1.0, 1.2);
    assertThat(minutes.get(1)).isBetween(2.0, 2.3);
    assertThat(minutes.get(2)).isBetween(4.0, 4.6);
    assertThat(minutes.get(5)).isBetween(10.0, 11.1);
    health.works();
    health.dead(reply, "mx.example", now);
    assertThat(health.activePause(now).orElseThrow().untilNanos() - now).isLessThan(2 * MINUTE);
  }

  @Test
  void i13_the_addresses_of_refused_mailboxes_are_not_kept() {
    SourceHealth health = new SourceHealth();
    WeakReference<String> mailbox = refuse(health, 1);

    System.gc();

    assertThat(mailbox.get()).isNull();
    assertThat(health.onRefused(ReplyCategory.OTHER, List.of("b@example.com", "b@example.com")))
        .isFalse();
    assertThat(health.onRefused(ReplyCategory.RATE_LIMITED, List.of("c@example.com"))).isFalse();
    assertThat(health.onRefused(ReplyCategory.OTHER, List.of("c@example.com", "d@example.com")))
        .isTrue();
  }

  private static WeakReference<String> refuse(SourceHealth health, int number) {
    String mailbox = number + "@example.com";
    assertThat(health.onRefused(ReplyCategory.OTHER, List.of(mailbox))).isFalse();
    return new WeakReference<>(mailbox);
  }

  @Test
  void a_connection_that_works_does_not_end_a_blocklisting() {
    SourceHealth health = new SourceHealth();
    health.blocklisted(SmtpReply.of(554, "5.7.1", "Listed"), "mx.example", Duration.ofHours(6), 0);
    health.works();
    assertThat(health.activePause(MINUTE).orElseThrow().cause())
        .isEqualTo(SourceHealth.Cause.BLOCKLISTED);
    assertThat(health.activePause(TimeUnit.HOURS.toNanos(7))).isEmpty();
  }
}
