package io.mailraft.replication.raft;

import io.mailraft.api.log.Record;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Batcher of requests to the leader of a group. The leader decides about them, and each decision is
 * a log record. Requests that arrive while a decision is in progress, or within the minimum
 * interval after it, share the next decision.
 *
 * @param <Q> type of the requests
 */
public final class DecisionBatcher<Q> implements RaftGroupHandle.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(DecisionBatcher.class);

  private final Function<Record, CompletableFuture<ApplyResult>> proposer;
  private final Supplier<? extends Decider<Q>> deciderFactory;
  private final long minIntervalNanos;
  private final LongSupplier nanoClock;
  private final ScheduledExecutorService timer;

  /** Present while this node is the leader. */
  private Optional<Decider<Q>> decider = Optional.empty();

  private boolean decisionInProgress;
  private boolean timerRunning;
  private long lastDecisionNanos;

  /** Makes the decisions of one term as leader. Called by one thread at a time. */
  public interface Decider<Q> extends AutoCloseable {
    /** Adds a request. It may be dropped if too many are waiting, because the sender repeats it. */
    void add(Q request, long nowNanos);

    /** Returns whether there are requests without a decision. */
    boolean waits();

    /** Decides about the waiting requests; empty if no decision is possible now. */
    Optional<Record> decide(long nowNanos);

    /** Called when this node is no longer the leader. */
    @Override
    void close();
  }

  DecisionBatcher(
      Function<Record, CompletableFuture<ApplyResult>> proposer,
      Supplier<? extends Decider<Q>> deciderFactory,
      Duration minInterval,
      LongSupplier nanoClock,
      ScheduledExecutorService timer) {
    this.proposer = proposer;
    this.deciderFactory = deciderFactory;
    this.minIntervalNanos = minInterval.toNanos();
    this.nanoClock = nanoClock;
    this.timer = timer;
    this.lastDecisionNanos = nanoClock.getAsLong() - minIntervalNanos;
  }

  /**
   * Creates a batcher for a group. The batcher is active while this node is the leader.
   *
   * @param deciderFactory creates a decider for each time that this node becomes leader
   * @param minInterval minimum time between two decisions
   * @param nanoClock monotonic time, nanoseconds
   * @param timer runs delayed decisions, which do not block its threads
   */
  public static <Q> DecisionBatcher<Q> of(
      RaftGroupHandle group,
      Supplier<? extends Decider<Q>> deciderFactory,
      Duration minInterval,
      LongSupplier nanoClock,
      ScheduledExecutorService timer) {
    DecisionBatcher<Q> batcher =
        new DecisionBatcher<>(group::propose, deciderFactory, minInterval, nanoClock, timer);
    group.onLeadership(batcher);
    return batcher;
  }

  @Override
  public synchronized void leading(long term) {
    decider.ifPresent(Decider::close);
    decisionInProgress = false;
    decider = Optional.of(deciderFactory.get());
  }

  @Override
  public synchronized void following(Optional<String> leader) {
    decider.ifPresent(Decider::close);
    decider = Optional.empty();
  }

  /**
   * Adds a request. The request is ignored if this node is not the leader, because the sender
   * repeats it.
   */
  public void add(Q request) {
    synchronized (this) {
      if (decider.isEmpty()) {
        return;
      }
      decider.get().add(request, nanoClock.getAsLong());
    }
    decide();
  }

  private synchronized void decide() {
    if (decider.isEmpty() || decisionInProgress || timerRunning || !decider.get().waits()) {
      return;
    }
    Decider<Q> leading = decider.get();
    long now = nanoClock.getAsLong();
    long waitNanos = lastDecisionNanos + minIntervalNanos - now;
    if (waitNanos > 0) {
      scheduleDecision(waitNanos);
      return;
    }
    lastDecisionNanos = now;
    Optional<Record> decision = leading.decide(now);
    if (decision.isEmpty()) {
      if (leading.waits()) {
        scheduleDecision(minIntervalNanos);
      }
      return;
    }
    // The next decision reads the state. So this one must be applied before, or have failed.
    decisionInProgress = true;
    var _ =
        propose(decision.get())
            .whenComplete((result, error) -> {
              if (error != null) {
                LOG.debug(
                    "proposal failed kind={} error=\"{}\"",
                    decision.get().getKindCase(),
                    error.toString());
              }
              onProposed(leading);
            });
  }

  /**
   * Proposes a decision. The future completes in any case. Otherwise no further decision would be
   * made.
   */
  private CompletableFuture<ApplyResult> propose(Record decision) {
    try {
      return proposer.apply(decision);
    } catch (RuntimeException e) {
      LOG.error("proposal failed with an internal error kind={}", decision.getKindCase(), e);
      return CompletableFuture.failedFuture(e);
    }
  }

  private void onProposed(Decider<Q> from) {
    synchronized (this) {
      if (decider.filter(from::equals).isEmpty()) {
        return; // From an earlier term. The current decider may have its own proposal in progress.
      }
      decisionInProgress = false;
    }
    decide();
  }

  private void scheduleDecision(long nanos) {
    try {
      timerRunning = true;
      var _ =
          timer.schedule(
              () -> {
                synchronized (this) {
                  timerRunning = false;
                }
                decide();
              },
              nanos,
              TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      LOG.trace("stopping", e);
    }
  }
}
