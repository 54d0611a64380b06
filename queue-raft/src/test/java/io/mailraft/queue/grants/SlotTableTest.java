package io.mailraft.queue.grants;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.mailraft.api.log.GrantSlots;
import io.mailraft.api.log.GrantedSlots;
import io.mailraft.api.log.LeaseRef;
import io.mailraft.api.stored.StoredSlots;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class SlotTableTest {
  private static final LeaseRef LIVE = LeaseRef.newBuilder().setNode(1).setEpoch(7).build();

  private final MemoryStore store = new MemoryStore(List.of(SlotTable.SLOTS, SlotTable.CLOCK));
  private long monotonic = 1000;
  private final ThrottleClock clock = new ThrottleClock(() -> monotonic);
  private final SlotTable table = new SlotTable(clock);
  private long index;

  SlotTableTest() {
    table.load(store);
  }

  private GrantSlots apply(GrantSlots.Builder decision) {
    AppliedPosition at = new AppliedPosition(1, ++index, index);
    Batch batch = store.begin();
    GrantSlots valid = table.apply(decision.build(), LIVE::equals, batch);
    store.commit(batch, at);
    table.applied(valid);
    return valid;
  }

  private static GrantedSlots.Builder grant(String counter, long first, int count) {
    return GrantedSlots.newBuilder()
        .setCounter(counter)
        .setNode(1)
        .setEpoch(7)
        .setFirstNanos(first)
        .setSpacingNanos(10)
        .setCount(count);
  }

  @Test
  void i7_a_slot_is_granted_once() {
    apply(GrantSlots.newBuilder().setClockNanos(100).addGrants(grant("a", 100, 5)));
    assertThat(
            apply(GrantSlots.newBuilder().setClockNanos(101).addGrants(grant("a", 149, 1)))
                .getGrantsCount())
        .isZero();
    assertThat(
            apply(
                    GrantSlots.newBuilder()
                        .setClockNanos(102)
                        .addGrants(grant("a", 150, 1))
                        .addGrants(grant("b", 0, 1)))
                .getGrantsCount())
        .isEqualTo(2);
    assertThat(Maps.transformValues(table.next(), StoredSlots::getNextNanos))
        .isEqualTo(Map.of("a", 160L, "b", 10L));
  }

  @Test
  void i7_the_gap_after_a_grant_stays_free() {
    apply(GrantSlots.newBuilder().addGrants(grant("a", 100, 5).setGapNanos(30)));
    assertThat(table.next("a")).hasValue(180);
  }

  @Test
  void a_node_without_a_lease_gets_no_slots_and_uses_up_none() {
    assertThat(
            apply(GrantSlots.newBuilder().setClockNanos(5).addGrants(grant("a", 0, 5).setEpoch(6)))
                .getGrantsCount())
        .isZero();
    assertThat(table.next()).isEmpty();
  }

  @Test
  void the_state_and_the_clock_are_restored_from_the_database() {
    apply(GrantSlots.newBuilder().setClockNanos(500).addGrants(grant("a", 500, 3)));
    monotonic += 10_000;
    ThrottleClock fresh = new ThrottleClock(() -> monotonic);
    SlotTable again = new SlotTable(fresh);
    again.load(store);
    assertThat(Maps.transformValues(again.next(), StoredSlots::getNextNanos))
        .isEqualTo(Map.of("a", 530L));
    // The duration of the downtime is unknown, so the clock continues from the stored reading.
    assertThat(fresh.read()).isEqualTo(500);
    monotonic += 7;
    assertThat(fresh.read()).isEqualTo(507);
  }

  @Test
  void a_counter_is_deleted_only_after_its_slots_have_passed() {
    apply(GrantSlots.newBuilder().setClockNanos(100).addGrants(grant("a", 100, 5)));
    apply(GrantSlots.newBuilder().setClockNanos(140).addForgotten("a"));
    assertThat(table.next()).containsKey("a");
    apply(GrantSlots.newBuilder().setClockNanos(151).addForgotten("a").addForgotten("unknown"));
    assertThat(table.next()).isEmpty();
    SlotTable again = new SlotTable(clock);
    again.load(store);
    assertThat(again.next()).isEmpty();
  }

  @Test
  void i7_a_followers_reading_is_never_ahead_of_the_leaders() {
    apply(GrantSlots.newBuilder().setClockNanos(1000));
    monotonic += 50;
    assertThat(clock.read()).isEqualTo(1050);
    // The clock of a later leader is behind, so the reading is set back.
    apply(GrantSlots.newBuilder().setClockNanos(1020));
    assertThat(clock.read()).isEqualTo(1020);
    clock.lead();
    monotonic += 30;
    // The leader's own decisions do not change its clock.
    apply(GrantSlots.newBuilder().setClockNanos(1040));
    assertThat(clock.read()).isEqualTo(1050);
    monotonic += 5;
    clock.follow();
    assertThat(clock.read()).isEqualTo(1045);
  }
}
