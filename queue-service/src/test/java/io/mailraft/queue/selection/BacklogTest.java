package io.mailraft.queue.selection;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.traffic.TrafficHistory.LastDelivery;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class BacklogTest {
  private static final long NOW = Duration.ofDays(20_000).toMillis();
  private static final String TIMEOUT = "451 4.4.1 Connection timed out";

  private static long ago(long seconds) {
    return NOW - Duration.ofSeconds(seconds).toMillis();
  }

  /** Returns the last of 1,000 deliveries of a campaign. */
  private static LastDelivery delivered(long secondsAgo) {
    return new LastDelivery(ago(secondsAgo), 1000);
  }

  private static StoredDelivery.Builder failed(long firstMillis) {
    return StoredDelivery.newBuilder().setAttempts(3).setFirstMillis(firstMillis).setReply(TIMEOUT);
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

    assertThat(campaign.standstill(delivered(50))).map(Backlog.Waiting::reply).contains("");
    assertThat(campaign.standstill(delivered(10))).isEmpty();
  }

  @Test
  void a_little_new_mail_stands_still_beside_older_failures() {
    Backlog backlog = of(2000, failed(ago(89_000)).setReply("451 old"), ago(90_000));

    add(backlog, 4, failed(ago(1990)), ago(2000));
    assertThat(backlog.standstill(delivered(3000))).isEmpty();
    add(backlog, 1, failed(ago(1990)), ago(2000));
    assertThat(backlog.standstill(delivered(3000))).map(Backlog.Waiting::reply).contains(TIMEOUT);
  }

  @Test
  void a_single_failure_counts_only_until_the_next_delivery() {
    Backlog backlog = of(1, failed(ago(60)), ago(90));

    assertThat(backlog.newFailure(delivered(100))).map(Backlog.Waiting::reply).contains(TIMEOUT);
    assertThat(backlog.newFailure(delivered(80))).isEmpty();
    assertThat(of(1, StoredDelivery.newBuilder(), ago(90)).newFailure(delivered(100))).isEmpty();
  }

  @Test
  void an_outage_in_the_middle_of_a_campaign_is_a_standstill_for_all_of_its_retries() {
    assertThat(of(100, failed(ago(89_000)), ago(90_000)).standstill(delivered(89_030))).isPresent();
  }

  @Test
  void an_attempt_that_succeeds_late_does_not_hide_the_failures_of_its_time() {
    Backlog backlog = of(17, failed(ago(90)), ago(110));

    assertThat(backlog.standstill(new LastDelivery(ago(50), 7)))
        .map(Backlog.Waiting::reply)
        .contains(TIMEOUT);
    assertThat(backlog.standstill(new LastDelivery(ago(40), 7))).as("too early").isEmpty();
    assertThat(backlog.standstill(delivered(50))).as("a small part of a campaign").isEmpty();
  }

  @Test
  void a_few_failures_before_the_last_delivery_do_not_explain_much_mail_without_an_attempt() {
    Backlog campaign = of(500, StoredDelivery.newBuilder(), ago(200));

    add(campaign, 9, failed(ago(90)), ago(200));
    assertThat(campaign.standstill(delivered(50))).map(Backlog.Waiting::reply).contains("");
  }

  @Test
  void failures_long_before_the_last_delivery_are_no_standstill() {
    assertThat(of(17, failed(ago(400)), ago(420)).standstill(new LastDelivery(ago(100), 1)))
        .isEmpty();
  }

  @Test
  void in_a_large_campaign_only_failures_after_the_last_delivery_count() {
    LastDelivery last = new LastDelivery(ago(60), 500_000);

    assertThat(of(2000, failed(ago(70)), ago(100)).standstill(last)).isEmpty();
    assertThat(of(2000, failed(ago(50)), ago(100)).standstill(last)).isPresent();
  }

  @Test
  void dead_hosts_at_the_end_of_a_campaign_are_no_standstill() {
    assertThat(of(30, StoredDelivery.newBuilder(), ago(100)).standstill(delivered(50))).isEmpty();
    assertThat(of(30, failed(ago(20)), ago(100)).standstill(delivered(50))).isEmpty();
  }

  @Test
  void scheduled_mail_does_not_count_as_waiting() {
    Backlog scheduled = of(100, StoredDelivery.newBuilder(), ago(-3600));

    assertThat(add(scheduled, 5, failed(ago(50)), ago(60)).dueCount()).isEqualTo(5);
  }

  @Test
  void new_scheduled_released_and_greylisted_mail_is_no_standstill() {
    LastDelivery last = delivered(90_000);
    StoredDelivery.Builder released = StoredDelivery.newBuilder().setReleasedMillis(ago(1));
    StoredDelivery.Builder greylisted = failed(ago(60)).setCategory(ReplyCategory.GREYLISTED);

    assertThat(of(9, StoredDelivery.newBuilder(), ago(10)).standstill(last)).isEmpty();
    assertThat(of(9, StoredDelivery.newBuilder(), ago(-3600)).standstill(last)).isEmpty();
    assertThat(of(9, released, ago(3600)).standstill(last)).isEmpty();
    assertThat(of(9, greylisted, ago(61)).standstill(last)).isEmpty();
  }
}
