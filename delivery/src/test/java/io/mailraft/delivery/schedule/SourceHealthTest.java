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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SourceHealthTest {
  private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);

  @ParameterizedTest
  @CsvSource({"true, 1, 60", "false, 60, 600"})
  void a_dead_source_is_paused_longer_as_the_outage_lasts(
      boolean isLast, double first, double longest) {
    SourceHealth health = new SourceHealth();
    SmtpReply reply = SmtpReply.of(451, "4.4.1", "No");
    long now = 0;
    List<Double> seconds = new ArrayList<>();
    while (now < 60 * MINUTE) {
      health.dead(reply, "mx.example", isLast, now);
      long end = health.activePause(now).orElseThrow().untilNanos();
      health.dead(reply, "mx.example", isLast, end - 1);
      assertThat(health.activePause(end)).isEmpty();
      seconds.add((end - now) / 1e9);
      now = end;
    }
    assertThat(seconds.getFirst()).isBetween(first, 1.1 * first);
    assertThat(seconds.getLast()).isBetween(longest, 1.1 * longest);
    health.dead(reply, "mx.example", isLast, now);
    health.probeNow(now);
    assertThat(health.activePause(now)).isEmpty();
    health.dead(reply, "mx.example", isLast, now);
    assertThat(health.activePause(now + (long) (0.9e9 * longest))).isPresent();
    health.works();
    health.dead(reply, "mx.example", isLast, now);
    assertThat(health.activePause(now + (long) (1.2e9 * first))).isEmpty();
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
