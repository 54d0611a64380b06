package io.mailraft.queue.grants;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.link.RequestSlots;
import io.mailraft.api.link.SlotRequest;
import io.mailraft.api.log.GrantSlots;
import io.mailraft.api.log.GrantedSlots;
import io.mailraft.api.log.LeaseRef;
import io.mailraft.api.log.Record;
import io.mailraft.config.value.Rate;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class SlotGranterTest {
  private long now = 1;
  private final ThrottleClock clock = new ThrottleClock(() -> now);
  private final SlotTable table = new SlotTable(clock);

  @Test
  void i7_a_request_is_decided_once_and_by_a_clock_that_only_the_leader_announces() {
    table.load(new MemoryStore(List.of(SlotTable.SLOTS, SlotTable.CLOCK)));
    SlotSpacing spacing = SlotSpacing.of(Rate.parse("10/second"), 11);
    SlotGranter granter = new SlotGranter(table, clock, _ -> Optional.of(spacing));
    granter.add(
        RequestSlots.newBuilder()
            .addRequests(SlotRequest.newBuilder().setCounter("example.com").setSends(1))
            .build(),
        now);
    assertThat(granter.waits()).isTrue();
    GrantSlots decision = granter.decide(now).orElseThrow().getGrantSlots();
    assertThat(decision.getGrantsCount()).isEqualTo(1);
    assertThat(decision.getClockId()).isEqualTo(clock.time().orElseThrow().getClockId());
    assertThat(granter.waits()).isFalse();
    granter.close();
    assertThat(clock.time()).isEmpty();
  }

  @Test
  void a_decision_that_only_deletes_counters_is_logged() {
    MemoryStore store = new MemoryStore(List.of(SlotTable.SLOTS, SlotTable.CLOCK));
    table.load(store);
    Batch batch = store.begin();
    table.apply(
        GrantSlots.newBuilder()
            .setClockNanos(1)
            .addGrants(
                GrantedSlots.newBuilder()
                    .setCounter("gone.example")
                    .setFirstNanos(1)
                    .setSpacingNanos(10)
                    .setCount(3))
            .build(),
        (LeaseRef lease) -> true,
        batch);
    store.commit(batch, new AppliedPosition(1, 1, 1));
    SlotGranter granter = new SlotGranter(table, clock, counter -> Optional.empty());
    now += Duration.ofMinutes(2).toNanos();
    granter.add(
        RequestSlots.newBuilder()
            .setNode(1)
            .setEpoch(1)
            .addRequests(
                SlotRequest.newBuilder().setCounter("free.example").setRequestNumber(1).setSends(1))
            .build(),
        now);
    Optional<Record> decision = granter.decide(now);
    assertThat(decision).isPresent();
    assertThat(decision.orElseThrow().getGrantSlots().getForgottenList())
        .containsExactly("gone.example");
  }
}
