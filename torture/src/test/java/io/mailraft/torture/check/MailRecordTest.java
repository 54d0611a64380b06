package io.mailraft.torture.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class MailRecordTest {
  private final Violations violations = new Violations();

  private static long at(int seconds) {
    return Duration.ofSeconds(seconds).toNanos();
  }

  /** Returns a message that was submitted at second 0, and accepted at second 1. */
  private MailRecord accepted(MailKind kind) {
    MailRecord record = new MailRecord("m-1", kind, at(0), violations);
    record.onAccepted("a1", at(1));
    record.onEvent("e1", "accepted", "a1");
    return record;
  }

  private List<Check> failed() {
    return violations.findings().stream().map(CheckFailure::check).toList();
  }

  @Test
  void repeated_requests_and_repeated_events_are_correct() {
    MailRecord record = accepted(MailKind.ORDINARY);
    record.onAccepted("a1", at(2));
    record.onFinalDot("n1", at(2), at(2), at(3));
    assertThat(record.isSettled()).isFalse();
    record.onEvent("e2", "delivered", "a1");
    record.onEvent("e2", "delivered", "a1");
    assertThat(record.isSettled()).isTrue();
    record.checkEnd();
    assertThat(failed()).isEmpty();
  }

  @Test
  void a_second_id_is_found_unless_a_shard_was_added() {
    MailRecord excused = accepted(MailKind.ORDINARY);
    excused.allowCopies();
    excused.onAccepted("a2", at(2));
    assertThat(failed()).isEmpty();
    accepted(MailKind.ORDINARY).onEvent("e2", "accepted", "a2");
    assertThat(failed()).containsExactly(Check.IDEMPOTENT);
  }

  @Test
  void an_attempt_before_send_at_is_found() {
    accepted(MailKind.SCHEDULED).onAttempt(at(0), at(6));
    assertThat(failed()).isEmpty();
    accepted(MailKind.SCHEDULED).onAttempt(at(0), at(2));
    assertThat(failed()).containsExactly(Check.SCHEDULED);
  }

  @Test
  void an_attempt_after_deliver_by_is_found_but_not_a_delayed_command() {
    accepted(MailKind.EXPIRING).onAttempt(at(2), at(100));
    assertThat(failed()).isEmpty();
    accepted(MailKind.EXPIRING).onAttempt(at(99), at(100));
    assertThat(failed()).containsExactly(Check.DEADLINE);
  }

  @Test
  void i5_a_dot_is_found_if_it_was_invited_after_the_delivery_by_another_node() {
    MailRecord record = accepted(MailKind.LINGERING);
    record.onFinalDot("n2", at(8), at(8), at(9));
    // A dot that a fault has delayed, and a repetition that has begun before it arrived.
    record.onFinalDot("n1", at(2), at(3), at(12));
    record.onFinalDot("n3", at(11), at(13), at(14));
    assertThat(failed()).isEmpty();
    MailRecord overlapping = accepted(MailKind.LINGERING);
    overlapping.onFinalDot("n2", at(8), at(8), at(9));
    overlapping.onFinalDot("n1", at(2), at(10), at(11));
    assertThat(failed()).containsExactly(Check.FENCED);
  }

  @Test
  void i10_mail_that_is_sent_between_hold_and_release_is_found() {
    MailRecord record = accepted(MailKind.HELD);
    record.onStopped("held", at(5));
    record.onFinalDot("n1", at(3), at(4), at(6));
    record.onRelease();
    record.onFinalDot("n1", at(20), at(20), at(21));
    assertThat(failed()).isEmpty();
    MailRecord held = accepted(MailKind.HELD);
    held.onStopped("held", at(5));
    held.onFinalDot("n1", at(6), at(6), at(7));
    assertThat(failed()).containsExactly(Check.OPERATIONS);
  }

  @Test
  void missing_double_and_untrue_final_events_are_found() {
    accepted(MailKind.ORDINARY).checkEnd();
    MailRecord twice = accepted(MailKind.ORDINARY);
    twice.onFinalDot("n1", at(2), at(2), at(3));
    twice.onEvent("e2", "delivered", "a1");
    twice.onEvent("e3", "delivered", "a1");
    twice.checkEnd();
    MailRecord neverArrived = accepted(MailKind.ORDINARY);
    neverArrived.onEvent("e2", "delivered", "a1");
    neverArrived.checkEnd();
    MailRecord cancelled = accepted(MailKind.CANCELLED);
    cancelled.onStopped("cancelled", at(2));
    cancelled.onEvent("e2", "bounced", "a1");
    cancelled.checkEnd();
    assertThat(failed()).containsExactly(Check.WEBHOOKS);
    assertThat(violations.findings().getFirst().text()).endsWith("; 3 more");
  }

  @Test
  void i10_mail_to_a_recipient_who_unsubscribed_has_no_attempt_and_no_notification() {
    MailRecord record = accepted(MailKind.SUPPRESSED);
    record.onEvent("e2", "suppressed", "a1");
    assertThat(record.isSettled()).isTrue();
    record.checkEnd();
    assertThat(failed()).isEmpty();
    record.onAttempt(at(0), at(1));
    record.onNotification("<1@example.com>");
    record.checkEnd();
    assertThat(failed()).containsExactlyInAnyOrder(Check.OPERATIONS, Check.NOTIFIED);
  }

  @Test
  void i2_expired_mail_needs_exactly_one_notification() {
    MailRecord record = accepted(MailKind.EXPIRING);
    record.onEvent("e2", "expired", "a1");
    assertThat(record.isSettled()).isFalse();
    record.onNotification("<1@example.com>");
    record.onNotification("<1@example.com>");
    record.checkEnd();
    assertThat(failed()).isEmpty();
    record.onNotification("<2@example.com>");
    record.checkEnd();
    assertThat(failed()).containsExactly(Check.NOTIFIED);
  }
}
