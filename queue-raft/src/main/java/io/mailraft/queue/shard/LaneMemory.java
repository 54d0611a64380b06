package io.mailraft.queue.shard;

import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.Record;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.BusyException;
import io.mailraft.replication.raft.BusyException.TooManyDomainsException;
import io.mailraft.runtime.memory.HeapShare;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Limit of the heap for the active lanes of a shard (I9). Clients choose the domains, and every
 * replica holds the lanes, so the leader delays what would activate more of them. Thread-safe.
 */
final class LaneMemory {
  /** Heap for a lane in the counters and in the rotation of the leader, without its names. */
  private static final int LANE_BYTES = 400;

  /**
   * An account can have this many times the memory that is still free for due deliveries, which
   * leaves a third to others (Choudhury and Hahne, 1998).
   */
  private static final int ACCOUNT_FACTOR = 2;

  /** Accounts with at most this part of the memory can also use the room for new mail. */
  private static final int SMALL_ACCOUNTS = 100;

  private static final int DOMAIN_CHARS_MAX = 255;

  private final Counters counters;
  private final LongSupplier bytesMax;

  /** Heap that the proposals in progress can need. */
  private final AtomicLong proposed = new AtomicLong();

  LaneMemory(Counters counters, LongSupplier bytesMax) {
    this.counters = counters;
    this.bytesMax = bytesMax;
    HeapShare.QUEUED_DOMAINS.observe(counters, Counters::bytes);
  }

  static long bytes(Lane lane) {
    return bytes(lane.chars());
  }

  private static long bytes(int domainChars) {
    return LANE_BYTES + 2L * domainChars;
  }

  /** Returns whether due deliveries can be queued. They leave a quarter of the room to new mail. */
  boolean hasRoomForDue() {
    return counters.bytes() <= dueBytesMax(bytesMax.getAsLong());
  }

  /**
   * Returns a test of whether a due delivery of a lane can be queued. It counts the lanes that it
   * has accepted. Small accounts can also use half of the room for new mail.
   */
  Predicate<Lane> roomForDue() {
    long max = bytesMax.getAsLong();
    Set<Lane> accepted = new HashSet<>();
    Map<String, Long> ofAccounts = new HashMap<>();
    long[] total = {counters.bytes()};
    return lane -> {
      if (counters.lanes().containsKey(lane) || accepted.contains(lane)) {
        return true;
      }
      String account = lane.flow().sender().owner();
      boolean small =
          !account.isEmpty()
              && ofAccounts.computeIfAbsent(account, counters::bytes) <= max / SMALL_ACCOUNTS;
      if (total[0] > (small ? max / 8 * 7 : dueBytesMax(max))) {
        return false;
      }
      accepted.add(lane);
      total[0] += bytes(lane);
      ofAccounts.merge(account, bytes(lane), Long::sum);
      return true;
    };
  }

  private static long dueBytesMax(long bytesMax) {
    return bytesMax / 4 * 3;
  }

  /**
   * Proposes a record. Fails with {@link BusyException} if it can activate further lanes and their
   * memory is used up.
   */
  CompletableFuture<ApplyResult> propose(
      Record record, Function<Record, CompletableFuture<ApplyResult>> group) {
    long needed = needed(record);
    if (needed == 0) {
      return group.apply(record);
    }
    boolean started = false;
    try {
      long before = proposed.getAndAdd(needed);
      if (counters.bytes() >= bytesMax.getAsLong()) {
        HeapShare.QUEUED_DOMAINS.countRefusal();
        return CompletableFuture.failedFuture(
            new TooManyDomainsException(
                "queued mail has too many recipient domains: "
                    + counters.lanes().size()
                    + " in this shard; wait, cancel mail or increase the heap"));
      }
      long ofAccount =
          MessageOwner.of(record.getStoreMessage().getEnvelope()).map(counters::bytes).orElse(0L);
      if (ofAccount > bytesMax.getAsLong() / SMALL_ACCOUNTS
          && ofAccount / ACCOUNT_FACTOR >= dueBytesMax(bytesMax.getAsLong()) - counters.bytes()) {
        HeapShare.QUEUED_DOMAINS.countRefusal();
        return CompletableFuture.failedFuture(
            new TooManyDomainsException(
                "queued mail has too many recipient domains of this account; wait or cancel mail"));
      }
      if (before + counters.bytes() >= bytesMax.getAsLong()) {
        HeapShare.QUEUED_DOMAINS.countRefusal();
        return CompletableFuture.failedFuture(
            new BusyException("proposals in progress may need all memory for recipient domains"));
      }
      CompletableFuture<ApplyResult> result = group.apply(record);
      var _ = result.whenComplete((_, _) -> proposed.addAndGet(-needed));
      started = true;
      return result;
    } finally {
      if (!started) {
        proposed.addAndGet(-needed);
      }
    }
  }

  private long needed(Record record) {
    if (record.hasStoreMessage()) {
      return record.getStoreMessage().getRecipientsList().stream()
          .map(recipient -> Lane.of(record.getStoreMessage().getEnvelope(), recipient))
          .filter(lane -> !counters.lanes().containsKey(lane))
          .distinct()
          .mapToLong(LaneMemory::bytes)
          .sum();
    }
    OperationKind operation = record.getOperation().getKind();
    List<DeliveryRef> queued =
        operation == OperationKind.RETRY || operation == OperationKind.RELEASE
            ? record.getOperation().getDeliveriesList()
            : record.getReschedule().getDeliveriesList();
    return queued.size() * bytes(DOMAIN_CHARS_MAX);
  }
}
