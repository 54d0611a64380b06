package io.mailraft.queue.grants;

import io.mailraft.api.link.RequestQuota;
import io.mailraft.api.log.GrantQuota;
import io.mailraft.api.log.Record;
import io.mailraft.replication.raft.DecisionBatcher;
import io.mailraft.replication.raft.RaftGroupHandle;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Decisions of the control leader about requests for quota units. */
public final class QuotaGranter implements DecisionBatcher.Decider<RequestQuota> {
  /** Minimum time between two decisions. */
  static final Duration MIN_INTERVAL = Duration.ofMillis(250);

  private final QuotaAllocator allocator;
  private final Supplier<Map<Integer, Long>> live;
  private final InstantSource time;

  private QuotaGranter(
      QuotaAllocator allocator, Supplier<Map<Integer, Long>> live, InstantSource time) {
    this.allocator = allocator;
    this.live = live;
    this.time = time;
  }

  /**
   * Returns a batcher that decides about requests while this node leads the control group.
   *
   * @param limits returns the limit of a counter in the current cluster document
   * @param live returns the epochs of the live nodes by number
   * @param time clock of the control group
   * @param nanoClock monotonic time, nanoseconds
   * @param timer timer for decisions, which do not block its threads
   */
  public static DecisionBatcher<RequestQuota> of(
      RaftGroupHandle group,
      QuotaTable table,
      Function<QuotaCounter, OptionalInt> limits,
      Supplier<Map<Integer, Long>> live,
      InstantSource time,
      LongSupplier nanoClock,
      ScheduledExecutorService timer) {
    return DecisionBatcher.of(
        group,
        () ->
            new QuotaGranter(new QuotaAllocator(table, limits, nanoClock.getAsLong()), live, time),
        MIN_INTERVAL,
        nanoClock,
        timer);
  }

  @Override
  public void add(RequestQuota request, long nowNanos) {
    request
        .getRequestsList()
        .forEach(demand ->
            allocator.add(
                new QuotaAllocator.Request(
                    request.getNode(), request.getEpoch(), demand, nowNanos)));
  }

  @Override
  public boolean waits() {
    return allocator.waits();
  }

  @Override
  public Optional<Record> decide(long nowNanos) {
    GrantQuota decision = allocator.decide(time.millis(), nowNanos, live.get());
    boolean hasContent =
        decision.getGrantsCount() > 0
            || decision.getRecalledCount() > 0
            || decision.getForgottenCount() > 0;
    return hasContent
        ? Optional.of(Record.newBuilder().setGrantQuota(decision).build())
        : Optional.empty();
  }

  @Override
  public void close() {
    // The state of the allocator is discarded. The next leader starts from the replicated table.
  }
}
