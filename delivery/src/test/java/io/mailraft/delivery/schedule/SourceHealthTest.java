package io.mailraft.delivery.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.delivery.schedule.counter.RefusalWitnesses;
import io.mailraft.delivery.schedule.counter.RefusalWitnesses.Reach;
import io.mailraft.mail.smtp.SmtpReply;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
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
    Random random = new Random(1);
    long now = 0;
    List<Double> seconds = new ArrayList<>();
    while (now < 60 * MINUTE) {
      health.dead(reply, "mx.example", isLast, now, random);
      long end = health.activePause(now).orElseThrow().untilNanos();
      health.dead(reply, "mx.example", isLast, end - 1, random);
      assertThat(health.activePause(end)).isEmpty();
      seconds.add((end - now) / 1e9);
      now = end;
    }
    assertThat(seconds.getFirst()).isBetween(first, 1.1 * first);
    assertThat(seconds.getLast()).isBetween(longest, 1.1 * longest);
    health.dead(reply, "mx.example", isLast, now, random);
    health.probeNow(now);
    assertThat(health.activePause(now)).isEmpty();
    health.dead(reply, "mx.example", isLast, now, random);
    assertThat(health.activePause(now + (long) (0.9e9 * longest))).isPresent();
    health.works();
    health.dead(reply, "mx.example", isLast, now, random);
    assertThat(health.activePause(now + (long) (1.2e9 * first))).isEmpty();
  }

  @Test
  void i13_the_addresses_of_refused_mailboxes_are_not_kept() {
    RefusalWitnesses witnesses = new RefusalWitnesses();
    WeakReference<String> mailbox = refuse(witnesses, 1);

    System.gc();

    assertThat(mailbox.get()).isNull();
    assertThat(refuse(witnesses, "b@example.com")).isEqualTo(Reach.DELIVERY);
    assertThat(refuse(witnesses, "b@example.com")).isEqualTo(Reach.DELIVERY);
    assertThat(witnesses.onRefused(ReplyCategory.RATE_LIMITED, "example.com", "c@example.com"))
        .isEqualTo(Reach.DELIVERY);
    assertThat(refuse(witnesses, "c@example.com")).isEqualTo(Reach.DOMAIN);
  }

  private static WeakReference<String> refuse(RefusalWitnesses witnesses, int number) {
    String mailbox = number + "@example.com";
    assertThat(refuse(witnesses, mailbox)).isEqualTo(Reach.DELIVERY);
    return new WeakReference<>(mailbox);
  }

  private static Reach refuse(RefusalWitnesses witnesses, String mailbox) {
    return witnesses.onRefused(
        ReplyCategory.OTHER, mailbox.substring(mailbox.indexOf('@') + 1), mailbox);
  }

  @Test
  void a_site_is_concerned_if_three_registered_domains_refuse_and_none_accepts() {
    RefusalWitnesses witnesses = new RefusalWitnesses();
    for (String domain : List.of("a.example.com", "b.example.com", "example.com", "example.net")) {
      assertThat(refuse(witnesses, "ada@" + domain)).isEqualTo(Reach.DELIVERY);
    }
    witnesses.onDelivered("other.example");
    assertThat(refuse(witnesses, "ada@example.org")).isEqualTo(Reach.DELIVERY);
    assertThat(refuse(witnesses, "bob@example.net")).isEqualTo(Reach.DELIVERY);
    assertThat(refuse(witnesses, "eve@example.net")).isEqualTo(Reach.DOMAIN);
    assertThat(refuse(witnesses, "ada@example.com")).isEqualTo(Reach.SITE);
    witnesses.onPaused(Optional.empty());
    assertThat(refuse(witnesses, "eve@example.net")).isEqualTo(Reach.DELIVERY);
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
