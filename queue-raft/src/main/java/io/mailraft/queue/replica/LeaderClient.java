package io.mailraft.queue.replica;

import io.mailraft.api.log.Record;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.peer.DiskFullException;
import io.mailraft.queue.peer.PeerService;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.BusyException;
import io.mailraft.replication.raft.BusyException.TooManyDomainsException;
import io.mailraft.replication.raft.OlderNodeException;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.runtime.task.Failures;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Client that submits records to the leader of one group, on this node or another one.
 *
 * <p>If the leader is lost, the record is submitted again to the next leader until it is applied or
 * the timeout is over. A record can therefore be applied twice. All record kinds that are submitted
 * by this class are idempotent.
 */
public final class LeaderClient implements RaftGroupHandle.Listener {
  private static final Duration RETRY = Duration.ofMillis(50);

  private final int number;
  private final RaftGroupHandle group;
  private final PeerService own;
  private final Map<String, ? extends PeerService> others;
  private final ScheduledExecutorService timer;
  private final Set<Pending> pending = ConcurrentHashMap.newKeySet();
  private final AtomicLong shortestWaitNanos = new AtomicLong(Long.MAX_VALUE);
  private volatile boolean closed;

  /**
   * @param number 0 for the control group, n for shard n - 1
   * @param own service of this node
   * @param others services of the other nodes by node id
   * @param timer for retries; its threads must not be blocked
   */
  public LeaderClient(
      int number,
      RaftGroupHandle group,
      PeerService own,
      Map<String, ? extends PeerService> others,
      ScheduledExecutorService timer) {
    this.number = number;
    this.group = group;
    this.own = own;
    this.others = others;
    this.timer = timer;
    group.onLeadership(this);
  }

  public RaftGroupHandle group() {
    return group;
  }

  /** Returns the service of the node that leads the group; empty if the leader is unknown. */
  public Optional<PeerService> leaderPeer() {
    if (group.leading()) {
      return Optional.of(own);
    }
    return group.leader().map(others::get);
  }

  /**
   * Submits a record to the leader.
   *
   * <p>Completes exceptionally with a {@link QueueException}:
   *
   * <ul>
   *   <li>{@code NO_MAJORITY} or {@code BUSY} after the timeout; {@code BUSY} at once for {@link
   *       TooManyDomainsException}
   *   <li>{@code DISK_FULL}, {@code INVALID} or {@code OLDER_NODE} (a node does not support the
   *       record) if the leader rejects the record. The record is then certainly not stored. If an
   *       earlier attempt may have stored it, the reason is {@code NO_MAJORITY} instead
   *   <li>{@code STOPPING} if this node is stopping
   * </ul>
   */
  public CompletableFuture<ApplyResult> submit(Record record, Duration timeout) {
    Pending next = new Pending(record, System.nanoTime() + timeout.toNanos());
    pending.add(next);
    var _ = next.result.whenComplete((result, failure) -> pending.remove(next));
    if (closed) {
      next.result.completeExceptionally(stopping());
      return next.result;
    }
    next.attempt();
    return next.result;
  }

  /**
   * Submits a record to the leader. Returns after this replica has applied the record.
   *
   * @throws QueueException if the result is unknown after the timeout; the record may still be
   *     applied later
   */
  public ApplyResult decide(Record record, Duration timeout) throws QueueException {
    long end = System.nanoTime() + timeout.toNanos();
    ApplyResult decided = decideRemotely(record, timeout);
    try {
      group
          .awaitApplied(decided.index())
          .get(Math.max(0, end - System.nanoTime()), TimeUnit.NANOSECONDS);
      return decided;
    } catch (InterruptedException e) {
      throw QueueException.interrupted(e);
    } catch (TimeoutException e) {
      throw new QueueException(
          Reason.NO_MAJORITY,
          "the change is committed, but this node has not applied it within "
              + timeout.toMillis()
              + " ms",
          e);
    } catch (ExecutionException e) {
      throw failed(e);
    }
  }

  /**
   * Submits a record to the leader. Returns after the leader has applied the record; this replica
   * can be behind.
   *
   * @throws QueueException as for {@link #decide}
   */
  public ApplyResult decideRemotely(Record record, Duration timeout) throws QueueException {
    return await(submit(record, timeout));
  }

  /** Waits for a result of {@link #submit}, and throws its error. */
  public static ApplyResult await(CompletableFuture<ApplyResult> result) throws QueueException {
    try {
      return result.get();
    } catch (InterruptedException e) {
      throw QueueException.interrupted(e);
    } catch (ExecutionException e) {
      throw failed(e);
    }
  }

  private static QueueException failed(ExecutionException e) {
    return e.getCause() instanceof QueueException refused
        ? new QueueException(refused.reason(), String.valueOf(refused.getMessage()), e)
        : new QueueException(Reason.STOPPING, "this replica stopped: " + e.getCause(), e);
  }

  private static QueueException stopping() {
    return new QueueException(Reason.STOPPING, "this node is stopping");
  }

  /** Fails the records whose timeout is over. Called periodically. */
  public void expire() {
    pending.forEach(Pending::expire);
  }

  /** Returns the number of records without a result. */
  public int waiting() {
    return pending.size();
  }

  /** Returns the age of the oldest record without a result; zero if there is none. */
  Duration longestWait() {
    long now = System.nanoTime();
    long longest = 0;
    for (Pending each : pending) {
      longest = Math.max(longest, now - each.startNanos);
    }
    return Duration.ofNanos(longest);
  }

  /**
   * Returns whether a leader has confirmed a record since the last call, after at most this wait.
   */
  boolean takeCommitWithin(Duration wait) {
    return shortestWaitNanos.getAndSet(Long.MAX_VALUE) <= wait.toNanos();
  }

  public void close() {
    closed = true;
    pending.forEach(waiting -> waiting.result.completeExceptionally(stopping()));
  }

  @Override
  public void leading(long term) {
    pending.forEach(Pending::attempt);
  }

  @Override
  public void following(Optional<String> leader) {
    if (leader.isPresent()) {
      pending.forEach(Pending::attempt);
    }
  }

  /**
   * A submitted record without a result. If the leader changes before it has answered, two attempts
   * overlap.
   */
  private final class Pending {
    private final Record record;
    private final long startNanos = System.nanoTime();
    private final long deadlineNanos;
    private final CompletableFuture<ApplyResult> result = new CompletableFuture<>();
    private final AtomicBoolean retryScheduled = new AtomicBoolean();
    private volatile Optional<Throwable> lastFailure = Optional.empty();

    /** Number of attempts without an answer. */
    private final AtomicInteger attemptsInFlight = new AtomicInteger();

    /** Whether an attempt failed in a way that leaves open whether the record was stored. */
    private volatile boolean mayBeStored;

    Pending(Record record, long deadlineNanos) {
      this.record = record;
      this.deadlineNanos = deadlineNanos;
    }

    void attempt() {
      if (result.isDone()) {
        return;
      }
      if (System.nanoTime() - deadlineNanos >= 0) {
        timeOut();
        return;
      }
      send();
    }

    void expire() {
      if (System.nanoTime() - deadlineNanos >= 0) {
        timeOut();
      }
    }

    private void send() {
      Optional<PeerService> peer = leaderPeer();
      if (peer.isEmpty()) {
        scheduleRetry();
        return;
      }
      attemptsInFlight.incrementAndGet();
      var _ =
          propose(peer.get())
              .whenComplete((value, failure) -> {
                if (failure == null) {
                  shortestWaitNanos.accumulateAndGet(System.nanoTime() - startNanos, Math::min);
                  result.complete(value);
                  return;
                }
                handleFailure(Failures.unwrap(failure));
                // Only after handleFailure has set mayBeStored, which another attempt may read.
                attemptsInFlight.decrementAndGet();
              });
    }

    private void handleFailure(Throwable cause) {
      lastFailure = Optional.of(cause);
      switch (cause) {
        case DiskFullException _ -> reject(Reason.DISK_FULL, cause);
        case OlderNodeException _ -> reject(Reason.OLDER_NODE, cause);
        case IllegalArgumentException _ -> reject(Reason.INVALID, cause);
        // This lasts too long for retries, and the record can have megabytes.
        case TooManyDomainsException _ -> reject(Reason.BUSY, cause);
        // The leader has not stored the record.
        case BusyException _ -> scheduleRetry();
        default -> {
          mayBeStored = true;
          scheduleRetry();
        }
      }
    }

    /**
     * Handles a rejection by the leader. Only if no other attempt can have stored the record is it
     * certainly not stored.
     */
    private void reject(Reason reason, Throwable cause) {
      if (attemptsInFlight.get() > 1) {
        scheduleRetry(); // The other attempt may still succeed.
      } else {
        result.completeExceptionally(
            new QueueException(
                mayBeStored ? Reason.NO_MAJORITY : reason,
                cause.getMessage() + (mayBeStored ? "; an earlier attempt may have stored it" : ""),
                cause));
      }
    }

    private CompletableFuture<ApplyResult> propose(PeerService peer) {
      try {
        // Checked here too, because a leader of an older version does not reject newer fields.
        return peer.propose(number, group.supported(record));
      } catch (OlderNodeException | BusyException e) {
        return CompletableFuture.failedFuture(e);
      } catch (RuntimeException e) {
        return CompletableFuture.failedFuture(new IllegalStateException(e));
      }
    }

    /** Schedules a retry, unless one is scheduled already. */
    private void scheduleRetry() {
      if (closed) {
        result.completeExceptionally(stopping());
        return;
      }
      if (retryScheduled.compareAndSet(false, true)) {
        try {
          var _ = timer.schedule(this::retry, RETRY.toMillis(), TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
          result.completeExceptionally(stopping());
        }
      }
    }

    private void retry() {
      retryScheduled.set(false);
      attempt();
    }

    private void timeOut() {
      Throwable cause =
          lastFailure.orElseGet(() -> new IllegalStateException("the leader is unknown"));
      Reason reason = cause instanceof BusyException ? Reason.BUSY : Reason.NO_MAJORITY;
      result.completeExceptionally(
          new QueueException(
              reason,
              "timeout while waiting for " + group.name() + ": " + cause.getMessage(),
              cause));
    }
  }
}
