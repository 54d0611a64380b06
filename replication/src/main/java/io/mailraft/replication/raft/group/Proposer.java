package io.mailraft.replication.raft.group;

import io.mailraft.api.log.Record;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.BusyException;
import io.mailraft.replication.raft.NotLeaderException;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.group.ProposedEntry.Proposal;
import io.mailraft.replication.raft.ratis.RatisProperties;
import io.mailraft.runtime.memory.HeapShare;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Group commit: combines proposed records into log entries.
 *
 * <p>If no entry is in progress, the waiting records become the next entry immediately. Otherwise
 * records are collected until that entry is done. So a single record needs no timer, and under load
 * entries grow to what arrives during an fsync. If {@link #LARGE_BYTES} are waiting, as with large
 * messages, a second entry is proposed meanwhile. The log then writes while the state machine
 * applies. Outcomes are not latency-sensitive: they join the next entry, or get their own after
 * {@link #OUTCOME_WAIT_MAX}.
 *
 * <p>One thread at a time creates entries and passes them to Raft, which keeps the order of the
 * calls. So records of one caller keep their order. If a message arrives while nothing is in
 * progress, the caller's thread creates the entry, which saves the time to wake another thread.
 * Otherwise the proposer's thread does.
 *
 * <p>The proposer's thread is a platform thread, and may block only for Raft.
 */
final class Proposer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Proposer.class);

  /**
   * Entries in progress at a time. Measurements with two and four entries of any size, on one node
   * and on three, with 1, 20 and 200 callers, gave more and smaller entries. They cost more than
   * the overlap gains.
   */
  private static final int ENTRIES_MAX = 1;

  /** Entries in progress at a time if at least {@link #LARGE_BYTES} are waiting. */
  private static final int LARGE_ENTRIES_MAX = 2;

  private static final int LARGE_BYTES = 512 << 10;

  /** Maximum number of deliveries that an entry with more than one record creates or changes. */
  private static final int ENTRY_DELIVERIES_MAX = 5_000;

  /** Longest time that outcomes wait for an entry to join. */
  private static final Duration OUTCOME_WAIT_MAX = Duration.ofMillis(5);

  private static final long PENDING_BYTES_MAX = HeapShare.PROPOSALS.limit();

  /** Access of the proposer to its Raft group. */
  interface Raft {
    /** Returns whether this node is the leader and accepts proposals. */
    boolean leading();

    /** Returns the reason to reject a proposal. It names the leader, if known. */
    NotLeaderException notLeader();

    /** Proposes an entry. The future completes with null after the entry was applied, or fails. */
    CompletableFuture<@Nullable Void> submit(ProposedEntry entry);
  }

  private final Raft raft;
  private final InstantSource clock;
  private final Thread thread;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition work = lock.newCondition();
  private final ArrayDeque<Proposal> waiting = new ArrayDeque<>();
  private final ArrayDeque<Proposal> outcomes = new ArrayDeque<>();
  private final Set<ProposedEntry> inFlight = new HashSet<>();
  private final String group;
  private volatile RaftGroupHandle.EntryContributor contributor =
      RaftGroupHandle.EntryContributor.NONE;
  private long outcomesSinceNanos;
  private boolean creatingEntry;
  private long bytes;
  private long waitingBytes;
  private long lastStampMillis;
  private @Nullable Throwable endReason;

  Proposer(String group, Raft raft, InstantSource clock) {
    this.group = group;
    this.raft = raft;
    this.clock = clock;
    this.thread = Thread.ofPlatform().daemon().name("propose-" + group).unstarted(this::work);
  }

  void start() {
    HeapShare.PROPOSALS.observe(this, proposer -> proposer.bytes);
    thread.start();
  }

  /** Sets the contributor to all further entries. */
  void setContributor(RaftGroupHandle.EntryContributor next) {
    contributor = next;
  }

  /**
   * Adds a record to the waiting ones.
   *
   * @return future that completes on the group's apply thread, or immediately if the record is
   *     rejected
   * @throws IllegalArgumentException if the record is too large
   */
  CompletableFuture<ApplyResult> propose(Record record) {
    int size = record.getSerializedSize();
    if (size > RatisProperties.RECORD_BYTES_MAX) {
      throw new IllegalArgumentException(
          "record has " + size + " bytes; the limit is " + RatisProperties.RECORD_BYTES_MAX);
    }
    if (!raft.leading()) {
      return CompletableFuture.failedFuture(raft.notLeader());
    }
    CompletableFuture<ApplyResult> result = new CompletableFuture<>();
    boolean inline;
    lock.lock();
    try {
      if (endReason != null) {
        return CompletableFuture.failedFuture(endReason);
      }
      if (!HeapShare.PROPOSALS.admits(bytes + size <= PENDING_BYTES_MAX)) {
        return CompletableFuture.failedFuture(
            new BusyException(
                "group "
                    + group
                    + " is overloaded: "
                    + bytes
                    + " bytes of records in progress (limit "
                    + PENDING_BYTES_MAX
                    + ")"));
      }
      bytes += size;
      Proposal proposal = new Proposal(record, size, result);
      if (record.hasOutcomes()) {
        if (outcomes.isEmpty()) {
          outcomesSinceNanos = System.nanoTime();
        }
        outcomes.add(proposal);
      } else {
        waiting.add(proposal);
        waitingBytes += size;
      }
      inline = record.hasStoreMessage() && canPropose();
      if (inline) {
        creatingEntry = true;
      } else {
        signalIfDue();
      }
    } finally {
      lock.unlock();
    }
    if (inline) {
      createEntry();
    }
    return result;
  }

  /**
   * Fails the waiting records, because this node is no longer the leader. Raft completes the
   * entries in progress.
   */
  void leadershipLost() {
    List<Proposal> refused = new ArrayList<>();
    lock.lock();
    try {
      refused.addAll(waiting);
      refused.addAll(outcomes);
      waiting.clear();
      waitingBytes = 0;
      outcomes.clear();
      refused.forEach(proposal -> bytes -= proposal.bytes());
    } finally {
      lock.unlock();
    }
    if (!refused.isEmpty()) {
      NotLeaderException reason = raft.notLeader();
      refused.forEach(proposal -> proposal.result().completeExceptionally(reason));
    }
  }

  /** Returns whether the next entry follows as soon as the one in progress is done. */
  boolean hasWaiting() {
    lock.lock();
    try {
      return !waiting.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /** Returns whether records wait or are in progress. */
  boolean hasOpen() {
    lock.lock();
    try {
      return bytes > 0;
    } finally {
      lock.unlock();
    }
  }

  /** Fails all records, present and future. */
  void end(Throwable reason) {
    List<Proposal> refused = new ArrayList<>();
    lock.lock();
    try {
      if (endReason == null) {
        endReason = reason;
      }
      refused.addAll(waiting);
      refused.addAll(outcomes);
      inFlight.forEach(entry -> refused.addAll(entry.proposals()));
      waiting.clear();
      waitingBytes = 0;
      outcomes.clear();
      work.signalAll();
    } finally {
      lock.unlock();
    }
    refused.forEach(proposal -> proposal.result().completeExceptionally(reason));
  }

  @Override
  public void close() {
    end(raft.notLeader());
  }

  private void signalIfDue() {
    if (canPropose() && nanosUntilDue() < Long.MAX_VALUE) {
      work.signal();
    }
  }

  private boolean canPropose() {
    return !creatingEntry
        && inFlight.size() < (waitingBytes < LARGE_BYTES ? ENTRIES_MAX : LARGE_ENTRIES_MAX);
  }

  /** Returns the nanoseconds until an entry is due: 0 or less if it is due now. */
  private long nanosUntilDue() {
    if (!waiting.isEmpty()) {
      return 0;
    }
    return outcomes.isEmpty()
        ? Long.MAX_VALUE
        : outcomesSinceNanos + OUTCOME_WAIT_MAX.toNanos() - System.nanoTime();
  }

  private void work() {
    while (awaitWork()) {
      createEntry();
    }
  }

  /** Waits until this thread must create an entry; false after the end. */
  private boolean awaitWork() {
    lock.lock();
    try {
      while (endReason == null) {
        long due = nanosUntilDue();
        if (!canPropose() || due == Long.MAX_VALUE) {
          work.awaitUninterruptibly();
        } else if (due > 0) {
          var _ = work.awaitNanos(due);
        } else {
          creatingEntry = true;
          return true;
        }
      }
      return false;
    } catch (InterruptedException e) {
      throw new IllegalStateException(
          "BUG: the proposer of group " + group + " was interrupted", e);
    } finally {
      lock.unlock();
    }
  }

  /** Creates an entry from the waiting records, if there still are any. */
  private void createEntry() {
    try {
      List<Proposal> next = takeWaiting();
      if (!next.isEmpty()) {
        createEntry(next);
      }
    } finally {
      lock.lock();
      try {
        creatingEntry = false;
        signalIfDue();
      } finally {
        lock.unlock();
      }
    }
  }

  private void createEntry(List<Proposal> next) {
    ProposedEntry entry;
    try {
      addContributed(next);
      lastStampMillis = Math.max(lastStampMillis, clock.millis());
      entry = new ProposedEntry(next, lastStampMillis);
    } catch (RuntimeException e) {
      LOG.error("cannot create an entry group={}", group, e);
      fail(next, e);
      return;
    }
    submit(entry);
  }

  private void fail(List<Proposal> next, Throwable reason) {
    lock.lock();
    try {
      next.forEach(proposal -> bytes -= proposal.bytes());
    } finally {
      lock.unlock();
    }
    next.forEach(proposal -> proposal.result().completeExceptionally(reason));
  }

  private List<Proposal> takeWaiting() {
    lock.lock();
    try {
      List<Proposal> next = new ArrayList<>();
      if (endReason == null) {
        // Outcomes first, so that they are not postponed again, however many other records wait.
        long size = move(outcomes, next, 0);
        if (outcomes.isEmpty()) {
          waitingBytes -= move(waiting, next, size) - size;
        }
      }
      return next;
    } finally {
      lock.unlock();
    }
  }

  private static long move(ArrayDeque<Proposal> from, List<Proposal> to, long size) {
    long sum = size;
    int deliveries = 0;
    for (Proposal head = from.peek();
        head != null && to.size() < RatisProperties.ENTRY_RECORDS_MAX;
        head = from.peek()) {
      deliveries += EntryApplier.deliveries(head.record());
      if (!to.isEmpty()
          && (sum + head.bytes() > RatisProperties.ENTRY_BYTES_MAX
              || deliveries > ENTRY_DELIVERIES_MAX)) {
        break;
      }
      sum += head.bytes();
      to.add(from.remove());
    }
    return sum;
  }

  private void addContributed(List<Proposal> entry) {
    if (entry.stream().mapToLong(Proposal::bytes).sum() > RatisProperties.RECORD_BYTES_MAX / 2) {
      return; // Ratis might reject an entry that has more than this large record.
    }
    List<RaftGroupHandle.Added> added;
    try {
      added = contributor.join(entry.stream().map(Proposal::record).toList());
    } catch (RuntimeException e) {
      LOG.error("cannot add claims to an entry group={}", group, e);
      return;
    }
    long size = 0;
    for (RaftGroupHandle.Added each : added) {
      int recordBytes = each.record().getSerializedSize();
      size += recordBytes;
      entry.add(new Proposal(each.record(), recordBytes, each.result()));
    }
    lock.lock();
    try {
      bytes += size;
    } finally {
      lock.unlock();
    }
  }

  private void submit(ProposedEntry entry) {
    lock.lock();
    try {
      inFlight.add(entry);
      if (endReason != null) {
        entry.fail(endReason);
      }
    } finally {
      lock.unlock();
    }
    CompletableFuture<@Nullable Void> done;
    try {
      done = raft.submit(entry);
    } catch (RuntimeException e) {
      done = CompletableFuture.failedFuture(e);
    }
    CompletableFuture<@Nullable Void> _ =
        done.whenComplete((_, failure) -> onSubmitted(entry, failure));
  }

  private void onSubmitted(ProposedEntry entry, @Nullable Throwable failure) {
    lock.lock();
    try {
      inFlight.remove(entry);
      entry.proposals().forEach(proposal -> bytes -= proposal.bytes());
      signalIfDue();
    } finally {
      lock.unlock();
    }
    if (failure != null) {
      entry.fail(failure);
    }
  }
}
