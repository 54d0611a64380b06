package io.mailraft.queue.statistics;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.stored.StoredWarmUpDay;
import io.mailraft.api.stored.Witness;
import io.mailraft.queue.shard.row.Evidence;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The decision about the step of a warm-up. */
final class WarmUpDayTest {
  private WarmUpDay day = new WarmUpDay(StoredWarmUpDay.getDefaultInstance());
  private int nextMailbox;

  private static Witness witness(Evidence kind, ReplyCategory category, int mailbox) {
    return Witness.newBuilder()
        .setKinds(kind.bit())
        .setCategory(category)
        .setMailbox(mailbox)
        .setDomain(7)
        .build();
  }

  private void add(String account, Evidence kind, ReplyCategory category, int mailboxes) {
    for (int i = 0; i < mailboxes; i++) {
      day.add(account, witness(kind, category, nextMailbox++), false);
    }
    day = new WarmUpDay(day.stored().build());
  }

  @ParameterizedTest
  @CsvSource({
    "TRUSTED_COMPLAINT, OTHER, 1, 1",
    "TRUSTED_COMPLAINT, OTHER, 2, 0",
    "TRUSTED_COMPLAINT, OTHER, 4, -1",
    "COMPLAINT, OTHER, 100, 1",
    "BOUNCE, RECIPIENT_UNKNOWN, 100, 1",
    "TRUSTED_BOUNCE, RECIPIENT_UNKNOWN, 20, 1",
    "TRUSTED_BOUNCE, RECIPIENT_UNKNOWN, 21, 0",
    "TRUSTED_BOUNCE, RECIPIENT_UNKNOWN, 51, -1",
    "DEFERRAL, TEMPORARY_SYSTEM, 50, 1",
    "DEFERRAL, TEMPORARY_SYSTEM, 51, 0",
    "DEFERRAL, TEMPORARY_SYSTEM, 201, -1",
    "DEFERRAL, GREYLISTED, 1000, 1",
    "DEFERRAL, MAILBOX_FULL, 1000, 1",
    "DEFERRAL, RATE_LIMITED, 1, 1",
    "DEFERRAL, RATE_LIMITED, 2, 0",
    "DEFERRAL, IP_BLOCKLISTED, 11, -1"
  })
  void mailboxes_among_a_thousand_messages_change_the_step(
      Evidence kind, ReplyCategory category, int mailboxes, int change) {
    day.addSent("shop", 1000);
    add("shop", kind, category, mailboxes);
    assertThat(day.decide(1000).change()).isEqualTo(change);
  }

  @Test
  void a_step_counts_if_half_of_it_was_used() {
    day.addSent("shop", 24);
    assertThat(day.decide(50))
        .isEqualTo(
            new WarmUpDay.Decision(
                0, true, "24 of 50 sends were used; the next step needs 25 on one day"));
    day.addSent("shop", 1);
    assertThat(day.decide(50).change()).isOne();
  }

  @Test
  void one_mailbox_or_one_small_domain_changes_nothing() {
    day.addSent("shop", 50);
    for (int i = 0; i < 40; i++) {
      day.add("shop", witness(Evidence.DEFERRAL, ReplyCategory.RATE_LIMITED, 1), false);
      day.add("shop", witness(Evidence.TRUSTED_COMPLAINT, ReplyCategory.OTHER, 1), false);
      day.add("shop", witness(Evidence.TRUSTED_BOUNCE, ReplyCategory.POLICY, i), true);
      day = new WarmUpDay(day.stored().build());
    }
    assertThat(day.decide(50).change()).isOne();
  }

  @Test
  void one_account_does_not_hold_back_a_shared_source_but_two_do() {
    day.addSent("bad", 80);
    add("bad", Evidence.TRUSTED_BOUNCE, ReplyCategory.RECIPIENT_UNKNOWN, 30);
    add("bad", Evidence.TRUSTED_COMPLAINT, ReplyCategory.OTHER, 5);
    assertThat(day.decide(100).change()).as("alone").isEqualTo(-1);
    for (int i = 0; i < 20; i++) {
      day.addSent("good" + i, 1);
    }
    day = new WarmUpDay(day.stored().build());
    assertThat(day.decide(100).change()).as("shared").isOne();
    add("good1", Evidence.TRUSTED_COMPLAINT, ReplyCategory.OTHER, 3);
    assertThat(day.decide(100))
        .isEqualTo(
            new WarmUpDay.Decision(
                -1, false, "5 complaints with 99 messages sent, without the worst account"));
  }

  @Test
  void rate_limits_count_whichever_account_has_met_them() {
    day.addSent("first", 50);
    day.addSent("last", 50);
    add("last", Evidence.DEFERRAL, ReplyCategory.RATE_LIMITED, 10);
    assertThat(day.decide(100).change()).isEqualTo(-1);
  }

  @Test
  void i13_the_stored_results_have_a_limited_size() {
    for (int i = 0; i < 10_000; i++) {
      day.addSent("account" + i, 1L << 40);
      day.add("account" + i, witness(Evidence.DEFERRAL, ReplyCategory.OTHER, i), false);
    }
    assertThat(day.stored().build().getSerializedSize()).isLessThan(2048);
  }
}
