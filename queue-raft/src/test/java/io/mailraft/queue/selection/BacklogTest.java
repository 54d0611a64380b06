package io.mailraft.queue.selection;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.DeliveryId;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class BacklogTest {
  private static final long NOW = Duration.ofDays(20_000).toMillis();
  private static final String TIMEOUT = "451 4.4.1 Connection timed out";

  private static long ago(long seconds) {
    return NOW - Duration.ofSeconds(seconds).toMillis();
  }

  private static StoredDelivery.Builder failed(int attempts, long lastMillis) {
    return StoredDelivery.newBuilder()
        .setAttempts(attempts)
        .setLastMillis(lastMillis)
        .setReply(TIMEOUT);
  }

  private static Backlog add(
      Backlog backlog, int count, StoredDelivery.Builder delivery, long dueMillis) {
    for (int seq = 1; seq <= count; seq++) {
      backlog.add(
          new DeliveryId(MessageId.parse("0199c5d0a1b0010000"), seq), delivery.build(), dueMillis);
    }
    return backlog;
  }

  private static Backlog of(int count, StoredDelivery.Builder delivery, long dueMillis) {
    return add(new Backlog(NOW), count, delivery, dueMillis);
  }

  @Test
  void mail_without_an_attempt_stands_still_if_nothing_is_delivered() {
    Backlog campaign = of(1000, StoredDelivery.newBuilder(), ago(3600));

    assertThat(campaign.standstill(ago(50))).isPresent();
    assertThat(campaign.standstill(ago(10))).isEmpty();
  }

  @Test
  void mail_that_has_failed_since_the_last_delivery_stands_still_between_its_retries() {
    Backlog backlog =
        add(of(100, failed(9, ago(5)), ago(90_000)), 5, failed(3, ago(600)), ago(2000));

    assertThat(backlog.standstill(ago(3000))).map(Backlog.Waiting::reply).contains(TIMEOUT);
  }

  @Test
  void an_outage_in_the_middle_of_a_campaign_is_a_standstill() {
    assertThat(of(5, failed(1, ago(20)), ago(3600)).standstill(ago(100))).isPresent();
  }

  @Test
  void scheduled_mail_does_not_count_as_waiting() {
    Backlog scheduled = of(100, StoredDelivery.newBuilder(), ago(-3600));

    assertThat(add(scheduled, 5, failed(1, ago(50)), ago(60)).dueCount()).isEqualTo(5);
  }

  @Test
  void dead_hosts_of_a_quiet_zone_are_no_standstill() {
    assertThat(of(100, failed(2, ago(5)), ago(4000)).standstill(ago(3600))).isEmpty();
    assertThat(of(4, failed(1, ago(5)), ago(100)).standstill(ago(3600))).isEmpty();
  }

  @Test
  void new_scheduled_released_and_greylisted_mail_is_no_standstill() {
    long idle = ago(90_000);

    assertThat(of(9, StoredDelivery.newBuilder(), ago(10)).standstill(idle)).isEmpty();
    assertThat(of(9, StoredDelivery.newBuilder(), ago(-3600)).standstill(idle)).isEmpty();
    assertThat(
            of(9, StoredDelivery.newBuilder().setReleasedMillis(ago(1)), ago(3600))
                .standstill(idle))
        .isEmpty();
    assertThat(
            of(9, failed(1, ago(60)).setCategory(ReplyCategory.GREYLISTED), ago(61))
                .standstill(idle))
        .isEmpty();
  }
}
