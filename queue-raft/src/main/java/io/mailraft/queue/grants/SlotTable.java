package io.mailraft.queue.grants;

import io.mailraft.api.log.GrantSlots;
import io.mailraft.api.log.GrantedSlots;
import io.mailraft.api.log.LeaseRef;
import io.mailraft.api.stored.StoredSlots;
import io.mailraft.api.stored.StoredThrottleClock;
import io.mailraft.replication.raft.Rows;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Table;
import io.mailraft.replication.store.Table.Removal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Replicated table of the next free slot of each throttle counter. Part of the state of the control
 * group.
 *
 * <p>The table checks that a decision grants no slot twice, and that the receiving node has a valid
 * lease. It does not check rates. The table needs two numbers per active counter in memory and on
 * disk.
 */
public final class SlotTable {
  /** Next slot by counter. */
  public static final Table SLOTS = new Table("slots", Removal.ANY, false);

  /** Table with one row: the reading of the throttle clock. */
  public static final Table CLOCK = new Table("throttle-clock", Removal.ANY, false);

  private static final byte[] FIRST = new byte[0];
  private static final byte[] END = {(byte) 0xff};
  private static final byte[] ONLY = {0};

  private final Map<String, StoredSlots> next = new ConcurrentHashMap<>();
  private final ThrottleClock clock;
  private long clockNanos;

  public SlotTable(ThrottleClock clock) {
    this.clock = clock;
  }

  /** Replaces the state by the content of a database. */
  public void load(ReadView view) {
    next.clear();
    clockNanos = 0;
    view.scan(
        SLOTS,
        FIRST,
        END,
        (key, value) -> {
          next.put(new String(key, StandardCharsets.UTF_8), slots(value));
          return true;
        });
    var row = view.get(CLOCK, ONLY);
    if (row.isPresent()) {
      clockNanos =
          Rows.parse(StoredThrottleClock.parser(), row.get(), "the row of table throttle-clock")
              .getNanos();
    }
    clock.observe(clockNanos);
  }

  private static StoredSlots slots(byte[] value) {
    return Rows.parse(StoredSlots.parser(), value, "a row of table slots");
  }

  /**
   * Applies a decision.
   *
   * @param live returns whether a lease is valid
   * @return the decision with only its valid grants
   */
  public GrantSlots apply(GrantSlots decision, Predicate<LeaseRef> live, Batch batch) {
    List<GrantedSlots> valid = new ArrayList<>(decision.getGrantsCount());
    for (GrantedSlots grant : decision.getGrantsList()) {
      StoredSlots before = next.get(grant.getCounter());
      // A higher rate replaces the future slots of the old one, which the nodes drop.
      boolean isFree =
          before == null
              || grant.getFirstNanos() >= before.getNextNanos()
              || grant.getSpacingNanos() < before.getSpacingNanos();
      LeaseRef lease =
          LeaseRef.newBuilder().setNode(grant.getNode()).setEpoch(grant.getEpoch()).build();
      if (isFree && live.test(lease)) {
        long after =
            grant.getFirstNanos()
                + grant.getCount() * grant.getSpacingNanos()
                + grant.getGapNanos();
        StoredSlots row =
            StoredSlots.newBuilder()
                .setNextNanos(after)
                .setSpacingNanos(grant.getSpacingNanos())
                .build();
        next.put(grant.getCounter(), row);
        batch.put(SLOTS, key(grant.getCounter()), row.toByteArray());
        valid.add(grant);
      }
    }
    for (String counter : decision.getForgottenList()) {
      StoredSlots slot = next.get(counter);
      if (slot != null && slot.getNextNanos() < decision.getClockNanos()) {
        next.remove(counter);
        batch.delete(SLOTS, key(counter));
      }
    }
    clockNanos = decision.getClockNanos();
    batch.put(
        CLOCK, ONLY, StoredThrottleClock.newBuilder().setNanos(clockNanos).build().toByteArray());
    return decision.toBuilder().clearGrants().addAllGrants(valid).build();
  }

  /** Sets the throttle clock after the batch of a decision has been written. */
  public void applied(GrantSlots decision) {
    clock.observe(decision.getClockNanos());
  }

  private static byte[] key(String counter) {
    return counter.getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Returns the time of a counter's next free slot. For a daily limit this is the number of granted
   * slots. The result is empty if no slots were granted recently.
   */
  public OptionalLong next(String counter) {
    StoredSlots slot = next.get(counter);
    return slot == null ? OptionalLong.empty() : OptionalLong.of(slot.getNextNanos());
  }

  /** Returns a copy of the next slots by counter. */
  Map<String, StoredSlots> next() {
    return new HashMap<>(next);
  }
}
