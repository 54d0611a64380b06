package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.RequeueDue;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.ShardKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Mail that becomes due does not wait for the due mail of other accounts. */
class DueSearchTest {
  private static final long NINE = 1_000_000;
  private static final int RECIPIENTS = 1000;

  private final ShardStateMachine stateMachine = new ShardStateMachine(0);
  private final Counters counters = stateMachine.counters();
  private final LocalGroup group = new LocalGroup(stateMachine);
  private final AtomicLong bytesMax = new AtomicLong(Long.MAX_VALUE);
  private final List<String> requeued = new ArrayList<>();
  private boolean logFails;
  private final DueSearch search =
      new DueSearch(group, counters, new LaneMemory(counters, bytesMax::get), this::requeue);
  private int messages;

  @AfterEach
  void stop() {
    group.close();
  }

  private boolean requeue(RequeueDue record) {
    List<DeliveryRef> due = record.getDeliveriesList();
    assertThat(due).hasSizeBetween(1, DueSearch.BATCH_MAX);
    if (!logFails) {
      group.propose(Record.newBuilder().setRequeue(record).build()).join();
      due.forEach(ref -> requeued.add(ref.getDomain()));
    }
    return !logFails;
  }

  private void schedule(String account, int deliveries, long millis, IntFunction<String> domains) {
    for (int first = 0; first < deliveries; first += RECIPIENTS) {
      StoreMessage.Builder message =
          StoreMessage.newBuilder()
              .setId(new MessageId(++messages, 0).toByteString())
              .setEnvelope(Envelope.newBuilder().setUser(account).setSendAtMillis(millis));
      for (int i = first; i < Math.min(deliveries, first + RECIPIENTS); i++) {
        message.addRecipients(
            Recipient.newBuilder()
                .setSeq(i - first + 1)
                .setAddress("a@" + domains.apply(i))
                .setZone("default")
                .setDomain(domains.apply(i)));
      }
      group.propose(Record.newBuilder().setStoreMessage(message).build()).join();
    }
  }

  private void requeueAll(long millis) throws InterruptedException {
    boolean more = true;
    while (more) {
      more = search.requeueSome(millis);
    }
  }

  @Test
  void i15_due_mail_passes_a_campaign_of_another_account_with_the_same_or_an_earlier_time()
      throws Exception {
    int campaign = DueSearch.AHEAD_ROWS_MAX + 10_000;
    schedule("campaign", campaign, NINE, _ -> "campaign.example");
    schedule("shop", 1, NINE, _ -> "same.example");
    schedule("shop", 1, NINE + 500, _ -> "later.example");

    assertThat(search.requeueSome(NINE)).isTrue();
    assertThat(search.requeueSome(NINE)).isTrue();
    assertThat(requeued).contains("same.example").doesNotContain("later.example");
    assertThat(search.requeueSome(NINE + 500)).isTrue();
    assertThat(requeued).contains("later.example").hasSizeLessThan(campaign / 10);

    requeueAll(NINE + 500);
    assertThat(requeued).hasSize(campaign + 2);
    assertThat(group.rows(ShardKeys.DUE)).isZero();
  }

  @Test
  void i15_due_mail_of_a_small_account_does_not_wait_for_the_memory_that_a_campaign_uses()
      throws Exception {
    bytesMax.set(1_000_000);
    schedule("campaign", 5000, NINE, i -> "d" + i + ".example");
    requeueAll(NINE);
    int ofCampaign = requeued.size();
    assertThat(ofCampaign).isLessThan(2000);

    schedule("shop", 1, NINE + 1, _ -> "shop.example");
    schedule("second", 500, NINE + 1, i -> "s" + i + ".example");
    requeueAll(NINE + 1);
    assertThat(requeued).contains("shop.example").hasSizeBetween(ofCampaign + 2, ofCampaign + 50);
    assertThat(counters.bytes()).isLessThan(bytesMax.get());

    bytesMax.set(Long.MAX_VALUE);
    requeueAll(NINE + 1);
    assertThat(requeued).hasSize(5501).doesNotHaveDuplicates();
  }

  @Test
  void i15_due_mail_that_found_no_room_does_not_wait_for_the_end_of_a_campaign() throws Exception {
    bytesMax.set(1_000_000);
    schedule("campaign", 5000, NINE, i -> "d" + i + ".example");
    requeueAll(NINE);
    long used = counters.bytes();
    bytesMax.set(used);
    schedule("shop", 1, NINE + 1, _ -> "shop.example");
    requeueAll(NINE + 1);
    requeueAll(NINE + 2);
    assertThat(requeued).doesNotContain("shop.example");

    bytesMax.set(used / 4 * 5);
    requeueAll(NINE + DueSearch.AGAIN_MILLIS + 2);
    requeueAll(NINE + DueSearch.AGAIN_MILLIS + 3);
    assertThat(requeued).contains("shop.example").hasSizeLessThan(2000);
  }

  @Test
  void a_delivery_with_a_later_time_than_the_search_stays_deferred() throws Exception {
    schedule("shop", 1, NINE, _ -> "shop.example");
    DueSearch late =
        new DueSearch(
            group,
            counters,
            new LaneMemory(counters, bytesMax::get),
            due -> requeue(due.toBuilder().setDueMillis(NINE - 1).build()));
    assertThat(late.requeueSome(NINE)).isFalse();
    assertThat(requeued).hasSize(1);
    assertThat(group.rows(ShardKeys.DUE)).isEqualTo(1);
  }

  @Test
  void deliveries_of_a_failed_proposal_are_found_again() throws Exception {
    schedule("campaign", 2500, NINE, i -> "d" + i + ".example");
    logFails = true;
    assertThat(search.requeueSome(NINE)).isFalse();
    logFails = false;
    requeueAll(NINE);
    assertThat(requeued).hasSize(2500).doesNotHaveDuplicates();
  }
}
