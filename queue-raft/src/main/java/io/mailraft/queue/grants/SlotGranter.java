package io.mailraft.queue.grants;

import io.mailraft.api.link.RequestSlots;
import io.mailraft.api.log.GrantSlots;
import io.mailraft.api.log.Record;
import io.mailraft.replication.raft.DecisionBatcher;
import io.mailraft.replication.raft.RaftGroupHandle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import java.util.function.LongSupplier;

/** Decisions of the control leader about requests for send slots, in the order of the requests. */
public final class SlotGranter implements DecisionBatcher.Decider<RequestSlots> {
  private static final Duration MIN_INTERVAL = Duration.ofMillis(50);
  private static final int GRANTS_MAX = 5000;

  /** Maximum number of waiting requests. Further ones are dropped, and their nodes repeat them. */
  private static final int WAITING_MAX = 200_000;

  private final ThrottleClock clock;
  private final SlotAllocator allocator;
  private final List<SlotAllocator.Request> waiting = new ArrayList<>();

  SlotGranter(
      SlotTable table, ThrottleClock clock, Function<String, Optional<SlotSpacing>> spacings) {
    this.clock = clock;
    clock.lead();
    this.allocator = new SlotAllocator(table.next(), spacings, clock.read());
  }

  /**
   * Returns a batcher that decides about requests while this node leads the control group.
   *
   * @param spacings returns the rate of a counter in the current cluster document
   * @param nanoClock monotonic time, nanoseconds
   * @param timer timer for decisions, which do not block its threads
   */
  public static DecisionBatcher<RequestSlots> of(
      RaftGroupHandle group,
      SlotTable table,
      ThrottleClock clock,
      Function<String, Optional<SlotSpacing>> spacings,
      LongSupplier nanoClock,
      ScheduledExecutorService timer) {
    return DecisionBatcher.of(
        group, () -> new SlotGranter(table, clock, spacings), MIN_INTERVAL, nanoClock, timer);
  }

  @Override
  public void add(RequestSlots request, long nowNanos) {
    request.getRequestsList().stream()
        .limit(WAITING_MAX - waiting.size())
        .forEach(demand ->
            waiting.add(
                new SlotAllocator.Request(
                    request.getNode(), request.getEpoch(), demand, nowNanos)));
  }

  @Override
  public boolean waits() {
    return !waiting.isEmpty();
  }

  @Override
  public Optional<Record> decide(long nowNanos) {
    List<SlotAllocator.Request> first = waiting.subList(0, Math.min(GRANTS_MAX, waiting.size()));
    GrantSlots decision = allocator.decide(first, clock.read(), nowNanos);
    first.clear();
    return decision.getGrantsCount() > 0 || decision.getForgottenCount() > 0
        ? Optional.of(
            Record.newBuilder().setGrantSlots(decision.toBuilder().setClockId(clock.id())).build())
        : Optional.empty();
  }

  @Override
  public void close() {
    clock.follow();
  }
}
