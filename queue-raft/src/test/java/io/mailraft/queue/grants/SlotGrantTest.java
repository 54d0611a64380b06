package io.mailraft.queue.grants;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.GrantedSlots;
import org.junit.jupiter.api.Test;

/**
 * The node requests slots at 1,000 on its clock, and has them at 1,100. The request waits for 20,
 * and is decided at 5,000 on the throttle clock. So this clock is 3,900 to 3,980 ahead of the node.
 */
final class SlotGrantTest {
  private static final long UNKNOWN = Long.MIN_VALUE;

  /** Returns the slots 6,000, 6,100 and 6,200. A node may use each of them for 400. */
  private static SlotGrant grant(long knownOffset, long gapNanos) {
    GrantedSlots slots =
        GrantedSlots.newBuilder()
            .setFirstNanos(6000)
            .setSpacingNanos(100)
            .setCount(3)
            .setLatenessNanos(500)
            .setWaitedNanos(20)
            .setGapNanos(gapNanos)
            .build();
    return new SlotGrant(slots, 5000, 1000, 1100, knownOffset);
  }

  private static int remaining(SlotGrant grant, long now) {
    grant.expire(now);
    return grant.count();
  }

  @Test
  void i7_a_slot_is_usable_only_when_it_is_due_by_the_lower_bound_of_the_clock() {
    SlotGrant grant = grant(UNKNOWN, 0);
    assertThat(grant.usableAt()).isEqualTo(2100);
    assertThat(grant.usable(2099)).isZero();
    assertThat(grant.usable(2100)).isEqualTo(1);
    assertThat(grant.usable(2199)).isEqualTo(1);
    assertThat(grant.usable(2200)).isEqualTo(2);
  }

  @Test
  void i7_a_slot_expires_by_the_upper_bound_of_the_clock() {
    SlotGrant grant = grant(UNKNOWN, 0);
    assertThat(remaining(grant, 2420)).isEqualTo(3);
    assertThat(remaining(grant, 2421)).isEqualTo(2);
    assertThat(remaining(grant, 2521)).isEqualTo(1);
  }

  @Test
  void i7_an_earlier_reading_narrows_the_bounds_unless_it_contradicts_them() {
    assertThat(grant(3950, 0).usableAt()).isEqualTo(2050);
    assertThat(grant(3981, 0).usableAt()).isEqualTo(2100);
  }

  @Test
  void i7_a_gap_extends_the_validity_by_at_most_the_uncertainty() {
    assertThat(remaining(grant(UNKNOWN, 30), 2450)).isEqualTo(3);
    assertThat(remaining(grant(UNKNOWN, 30), 2451)).isEqualTo(2);
    assertThat(remaining(grant(UNKNOWN, 1000), 2500)).isEqualTo(3);
    assertThat(remaining(grant(UNKNOWN, 1000), 2501)).isEqualTo(2);
  }
}
