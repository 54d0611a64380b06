package io.mailraft.queue.grants;

import io.mailraft.api.link.QuotaRequest;
import io.mailraft.api.log.GrantQuota;
import io.mailraft.api.log.QuotaGrant;
import io.mailraft.queue.grants.QuotaTable.Row;
import io.mailraft.queue.grants.QuotaTable.Share;
import io.mailraft.runtime.memory.HeapShare;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;

/**
 * Allocation of quota units to nodes by the leader of the control group. Decisions are based on the
 * applied {@link QuotaTable}. The next decision is made after the previous one was applied.
 *
 * <p>Units for waiting messages are granted as long as any remain. In addition, a node gets units
 * for about one second of its mail. These are at most a quarter of the node's equal share of the
 * remaining units, so that a small quota is granted in small portions.
 *
 * <p>If too few units remain, the leader recalls the unused units of the other nodes. The request
 * waits until all these nodes have answered, but at most {@link #RECALL_TIMEOUT_NANOS}. Only then
 * is the quota regarded as exhausted.
 */
final class QuotaAllocator {
  /** Maximum time that a request waits for unused units of other nodes. */
  static final long RECALL_TIMEOUT_NANOS = Duration.ofSeconds(3).toNanos();

  private static final long RECALL_NANOS = Duration.ofMillis(500).toNanos();
  private static final long FORGET_NANOS = Duration.ofMinutes(1).toNanos();
  private static final int ANSWERS_MAX = 5000;
  private static final int WAITING_MAX = 50_000;
  private static final int AHEAD_PART = 4;

  /** Maximum number of counters. */
  static final int COUNTERS_MAX = 200_000;

  /** Heap for a counter of a long domain: its row, the state of the leader, and a node's share. */
  private static final int COUNTER_BYTES = 1500;

  /**
   * Number of counters above which sender domains get no further ones. Clients choose these
   * domains, and must use up neither the heap nor the room for the counters of accounts.
   */
  static final long DOMAIN_COUNTERS_MAX =
      Math.min(COUNTERS_MAX / 4 * 3, HeapShare.QUOTA_COUNTERS.capacity(COUNTER_BYTES));

  /**
   * A node's request.
   *
   * @param node node number
   * @param epoch lease epoch of the node
   * @param atNanos arrival time of the request, or of the earlier request that it repeats
   */
  record Request(int node, long epoch, QuotaRequest demand, long atNanos) {}

  private record Requester(String counter, int node) {}

  /** State of a counter that is not replicated and exists only on this leader. */
  private static final class LeaderState {
    /**
     * Shares that are completely used, by node: the size of the share when the node reported it.
     */
    private final Map<Integer, Long> exhausted = new HashMap<>(4);

    private long windowMillis;
    private long recalledAt;
    private boolean recalled;
  }

  /** State of a counter during one decision. */
  private static final class Work {
    private final long windowMillis;
    private final long limit;
    private final Map<Integer, Share> before;
    private final Map<Integer, Long> units = new HashMap<>(4);
    private final Map<Integer, Long> epochs = new HashMap<>(4);
    private final LeaderState leaderState;
    private long lost;

    private Work(Row row, long windowMillis, long limit, LeaderState leaderState) {
      boolean same = row.windowMillis() == windowMillis;
      this.windowMillis = windowMillis;
      this.limit = limit;
      this.before = same ? row.parts() : Map.of();
      this.lost = same ? row.lost() : 0;
      this.leaderState = leaderState;
      before.forEach((node, part) -> {
        units.put(node, part.units());
        epochs.put(node, part.epoch());
      });
    }

    private boolean isOutdated(Request request) {
      Share part = before.get(request.node());
      return part != null
          && (request.epoch() < part.epoch()
              || (request.epoch() == part.epoch()
                  && request.demand().getRequestNumber() <= part.requestNumber()));
    }

    /**
     * Lowers the share of the requesting node to the units that it keeps, and returns that share.
     */
    private long keep(Request request) {
      int node = request.node();
      long had = units.getOrDefault(node, 0L);
      if (epochs.getOrDefault(node, request.epoch()) != request.epoch()) {
        lost += had;
        had = 0;
      }
      boolean same = request.demand().getWindowMillis() == windowMillis;
      long kept = same ? Math.min(request.demand().getKeep(), had) : 0;
      units.put(node, kept);
      epochs.put(node, request.epoch());
      if (!same || request.demand().getUsed() >= kept) {
        leaderState.exhausted.put(node, kept);
      } else {
        leaderState.exhausted.remove(node);
      }
      return kept;
    }

    private long room() {
      return Math.max(0, limit - lost - units.values().stream().mapToLong(Long::longValue).sum());
    }

    /** Returns whether another live node may have unused units. */
    private boolean others(int requester, Map<Integer, Long> live) {
      return units.entrySet().stream()
          .anyMatch(entry ->
              entry.getKey() != requester
                  && entry.getValue() > 0
                  && Objects.equals(epochs.get(entry.getKey()), live.get(entry.getKey()))
                  && !entry.getValue().equals(leaderState.exhausted.get(entry.getKey())));
    }
  }

  private final QuotaTable table;
  private final Function<QuotaCounter, OptionalInt> limits;
  private final Map<Requester, Request> waiting = new LinkedHashMap<>();
  private final Map<String, LeaderState> leaderStates = new HashMap<>();
  private long forgotAt;

  /**
   * @param limits returns the limit of a counter in the current cluster document
   * @param nowNanos monotonic time
   */
  QuotaAllocator(QuotaTable table, Function<QuotaCounter, OptionalInt> limits, long nowNanos) {
    this.table = table;
    HeapShare.QUOTA_COUNTERS.observe(table, all -> (long) all.rows().size() * COUNTER_BYTES);
    this.limits = limits;
    this.forgotAt = nowNanos;
  }

  /** Adds a request. It replaces the node's earlier request for the same counter. */
  void add(Request request) {
    Requester requester = new Requester(request.demand().getCounter(), request.node());
    Request before = waiting.get(requester);
    if (before != null && before.epoch() == request.epoch()) {
      if (before.demand().getRequestNumber() >= request.demand().getRequestNumber()) {
        return;
      }
      boolean repeats = before.demand().getLeast() > 0 && request.demand().getLeast() > 0;
      waiting.put(
          requester,
          new Request(
              request.node(),
              request.epoch(),
              request.demand(),
              repeats ? before.atNanos() : request.atNanos()));
    } else if (waiting.size() < WAITING_MAX) {
      waiting.put(requester, request);
    }
  }

  /** Returns whether there are unanswered requests. */
  boolean waits() {
    return !waiting.isEmpty();
  }

  /**
   * Decides about the waiting requests.
   *
   * @param millis time of the control group, Unix milliseconds
   * @param nowNanos monotonic time
   * @param live epochs of the live nodes by number
   */
  GrantQuota decide(long millis, long nowNanos, Map<Integer, Long> live) {
    Map<String, Work> works = new HashMap<>();
    List<PendingRequest> open = new ArrayList<>();
    for (Iterator<Request> all = waiting.values().iterator();
        all.hasNext() && open.size() < ANSWERS_MAX; ) {
      Request request = all.next();
      Optional<Work> work = work(works, request.demand().getCounter(), millis);
      if (work.isPresent() && !work.get().isOutdated(request)) {
        long kept = work.get().keep(request);
        open.add(new PendingRequest(request, work.get(), kept));
      } else if (work.isPresent() || nowNanos - request.atNanos() > RECALL_TIMEOUT_NANOS) {
        all.remove();
      }
    }
    List<QuotaGrant> lowered = new ArrayList<>();
    List<QuotaGrant> raised = new ArrayList<>();
    Set<String> recalled = new LinkedHashSet<>();
    for (PendingRequest pending : open) {
      answer(pending, nowNanos, live, recalled)
          .ifPresent(grant -> {
            boolean raises = grant.getPart() > pending.had();
            (raises ? raised : lowered).add(grant);
          });
    }
    GrantQuota.Builder decision =
        GrantQuota.newBuilder()
            .setMillis(millis)
            .addAllGrants(lowered)
            .addAllGrants(raised)
            .addAllRecalled(recalled);
    forget(decision, millis, nowNanos);
    return decision.build();
  }

  private record PendingRequest(Request request, Work work, long kept) {
    /** Returns the replicated share of the requesting node. */
    long had() {
      Share part = work.before.get(request.node());
      return part == null || part.epoch() != request.epoch() ? 0 : part.units();
    }
  }

  private Optional<Work> work(Map<String, Work> works, String name, long millis) {
    Work known = works.get(name);
    if (known != null) {
      return Optional.of(known);
    }
    Optional<QuotaCounter> counter = QuotaCounter.parse(name);
    OptionalInt limit = counter.isPresent() ? limits.apply(counter.get()) : OptionalInt.empty();
    Optional<Row> row = table.row(name);
    if (limit.isEmpty() || (row.isEmpty() && !hasRoom(counter.get(), works.size()))) {
      return Optional.empty();
    }
    Row current = row.orElse(new Row(0, 0, Map.of()));
    // Never return to an earlier window: the clock of the previous leader may have been ahead.
    long window = Math.max(counter.get().windowMillis(millis), current.windowMillis());
    LeaderState leaderState = leaderStates.computeIfAbsent(name, key -> new LeaderState());
    if (leaderState.windowMillis != window) {
      leaderState.windowMillis = window;
      leaderState.exhausted.clear();
    }
    Work work = new Work(current, window, limit.getAsInt(), leaderState);
    works.put(name, work);
    return Optional.of(work);
  }

  /**
   * @param deciding number of counters in the current decision, which may all be new
   */
  private boolean hasRoom(QuotaCounter counter, int deciding) {
    return HeapShare.QUOTA_COUNTERS.admits(
        table.rows().size() + deciding
            < (counter.scope() == QuotaCounter.Scope.DOMAIN ? DOMAIN_COUNTERS_MAX : COUNTERS_MAX));
  }

  private Optional<QuotaGrant> answer(
      PendingRequest pending, long nowNanos, Map<Integer, Long> live, Set<String> recalled) {
    Request request = pending.request();
    QuotaRequest demand = request.demand();
    Work work = pending.work();
    if (demand.getLeast() == 0) {
      waiting.remove(new Requester(demand.getCounter(), request.node()));
      return pending.kept() < pending.had()
          ? Optional.of(grant(pending, 0, false))
          : Optional.empty();
    }
    long room = work.room();
    long ahead = Math.min(demand.getWanted(), room / (AHEAD_PART * Math.max(1L, live.size())));
    long granted = Math.min(room, Math.max(demand.getWaiting(), ahead));
    if (granted < demand.getLeast()) {
      granted = 0;
    }
    boolean last = false;
    if (granted < demand.getWaiting()) {
      boolean impossible = demand.getLeast() > work.limit;
      boolean mayWait = nowNanos - request.atNanos() < RECALL_TIMEOUT_NANOS;
      last = impossible || !mayWait || !work.others(request.node(), live);
      if (!last) {
        recall(demand.getCounter(), work.leaderState, nowNanos, recalled);
        if (granted == 0 && pending.kept() >= pending.had()) {
          return Optional.empty();
        }
      }
    }
    waiting.remove(new Requester(demand.getCounter(), request.node()));
    return Optional.of(grant(pending, granted, last));
  }

  private static void recall(
      String counter, LeaderState leaderState, long nowNanos, Set<String> recalled) {
    if (!leaderState.recalled || nowNanos - leaderState.recalledAt >= RECALL_NANOS) {
      leaderState.recalled = true;
      leaderState.recalledAt = nowNanos;
      recalled.add(counter);
    }
  }

  private static QuotaGrant grant(PendingRequest pending, long granted, boolean last) {
    Request request = pending.request();
    Work work = pending.work();
    long part = pending.kept() + granted;
    work.units.put(request.node(), part);
    return QuotaGrant.newBuilder()
        .setCounter(request.demand().getCounter())
        .setNode(request.node())
        .setEpoch(request.epoch())
        .setRequestNumber(request.demand().getRequestNumber())
        .setWindowMillis(work.windowMillis)
        .setPart(part)
        .setLimit(work.limit)
        .setLast(last)
        .build();
  }

  /**
   * Adds the counters whose window has ended to the decision, which deletes their rows. The maximum
   * is as high as the number of rows that one decision can add.
   */
  private void forget(GrantQuota.Builder decision, long millis, long nowNanos) {
    decision.addAllForgotten(table.over(millis, ANSWERS_MAX));
    if (nowNanos - forgotAt >= FORGET_NANOS) {
      forgotAt = nowNanos;
      leaderStates.keySet().retainAll(table.rows().keySet());
    }
  }
}
