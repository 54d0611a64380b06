package io.mailraft.queue.grants;

import io.mailraft.api.link.QuotaRequest;
import io.mailraft.api.log.GrantQuota;
import io.mailraft.api.log.QuotaGrant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;

/**
 * A node's shares of quotas, the messages that wait for more units, and the requests to the control
 * leader. {@link QuotaRequestThread} runs it. Thread-safe.
 *
 * <p>Listeners are notified after the lock is released.
 */
final class NodeQuotas {
  private static final long SWEEP_NANOS = Duration.ofSeconds(30).toNanos();
  private static final int REQUESTS_MAX = 5000;
  private static final int WAITERS_MAX = 20_000;

  private final LongSupplier nanoClock;
  private final Runnable changed;
  private final Map<String, QuotaShare> shares = new HashMap<>();

  /** Shares that may need a request to the control leader. */
  private final Set<QuotaShare> active = new LinkedHashSet<>();

  private final Set<Waiter> waiters = new LinkedHashSet<>();
  private long lastRequest;
  private long sweptAt;

  /** A message that waits for units of all its counters. */
  static final class Waiter {
    private final Map<QuotaCounter, Long> needs;
    private final CompletableFuture<QuotaReservation> done = new CompletableFuture<>();

    private Waiter(Map<QuotaCounter, Long> needs) {
      this.needs = needs;
    }

    CompletableFuture<QuotaReservation> done() {
      return done;
    }

    long units(QuotaCounter counter) {
      return needs.getOrDefault(counter, 0L);
    }
  }

  /** Units that a message has used. */
  private final class Reserved implements QuotaReservation {
    record Use(QuotaShare share, long windowMillis, long units) {}

    private final List<Use> uses = new ArrayList<>(4);

    @Override
    public void giveBack() {
      synchronized (NodeQuotas.this) {
        uses.forEach(NodeQuotas.this::giveBack);
        uses.clear();
      }
    }
  }

  /**
   * Returns units to their share. Units from an earlier lease are lost: under the new lease they
   * must not be reported as unused.
   */
  private void giveBack(Reserved.Use use) {
    QuotaShare share = use.share();
    if (share.equals(shares.get(share.counter.name()))) {
      share.release(use.units(), use.windowMillis());
      retry(share, nanoClock.getAsLong());
      activate(share);
    }
  }

  /**
   * @param nanoClock monotonic time, nanoseconds
   * @param changed called, under the lock, if {@link #step} has work to do
   */
  NodeQuotas(LongSupplier nanoClock, Runnable changed) {
    this.nanoClock = nanoClock;
    this.changed = changed;
    this.sweptAt = nanoClock.getAsLong();
  }

  /**
   * Uses units of several counters, either of all or of none. If units are missing, the result
   * completes when they are granted. It completes exceptionally with {@link OverQuotaException} if
   * a quota is exhausted, and with {@link RejectedExecutionException} if too many messages are
   * waiting.
   *
   * @param needs positive number of units by counter
   */
  synchronized Waiter take(Map<QuotaCounter, Long> needs) {
    Waiter waiter = new Waiter(new LinkedHashMap<>(needs));
    if (waiters.size() >= WAITERS_MAX) {
      waiter.done.completeExceptionally(
          new RejectedExecutionException(
              "too many messages are waiting for quota units (limit " + WAITERS_MAX + ")"));
    } else {
      attempt(waiter, nanoClock.getAsLong());
    }
    return waiter;
  }

  /** Cancels a wait. Units that were granted in the meantime are returned. */
  synchronized void forget(Waiter waiter) {
    removeWaiter(waiter);
    if (!waiter.done.cancel(false) && !waiter.done.isCompletedExceptionally()) {
      waiter.done.join().giveBack();
    }
  }

  private void attempt(Waiter waiter, long now) {
    boolean missing = false;
    for (Map.Entry<QuotaCounter, Long> need : waiter.needs.entrySet()) {
      QuotaShare share = share(need.getKey(), now);
      if (share.free(now) >= need.getValue()) {
        share.waiters.remove(waiter);
        continue;
      }
      if (share.refuses(need.getValue(), now)) {
        reject(waiter, share, now);
        return;
      }
      missing = true;
      share.waiters.putIfAbsent(waiter, share.request());
      activate(share);
    }
    if (missing) {
      waiters.add(waiter);
      return;
    }
    Reserved reserved = new Reserved();
    waiter.needs.forEach((counter, units) -> {
      QuotaShare share = share(counter, now);
      share.use(units, now);
      reserved.uses.add(new Reserved.Use(share, share.windowMillis(), units));
      activate(share);
    });
    removeWaiter(waiter);
    waiter.done.complete(reserved);
  }

  private void reject(Waiter waiter, QuotaShare share, long now) {
    removeWaiter(waiter);
    waiter.done.completeExceptionally(share.refusal(now));
  }

  private void removeWaiter(Waiter waiter) {
    waiters.remove(waiter);
    for (QuotaCounter counter : waiter.needs.keySet()) {
      QuotaShare share = shares.get(counter.name());
      if (share != null) {
        share.waiters.remove(waiter);
      }
    }
  }

  private void retry(QuotaShare share, long now) {
    for (Waiter waiter : List.copyOf(share.waiters.keySet())) {
      attempt(waiter, now);
    }
  }

  private QuotaShare share(QuotaCounter counter, long now) {
    return shares.computeIfAbsent(counter.name(), name -> new QuotaShare(counter, now));
  }

  private void activate(QuotaShare share) {
    if (active.add(share) || !share.waiters.isEmpty()) {
      changed.run();
    }
  }

  /**
   * Processes a decision of the control leader.
   *
   * @param decision the applied decision, which can contain grants for other nodes
   */
  synchronized void onDecision(GrantQuota decision, int node, long epoch) {
    long now = nanoClock.getAsLong();
    active.forEach(share -> share.passed(decision.getMillis(), now));
    for (QuotaGrant grant : decision.getGrantsList()) {
      QuotaShare share = shares.get(grant.getCounter());
      if (share != null && grant.getNode() == node && grant.getEpoch() == epoch) {
        onGrant(share, grant, decision.getMillis(), now);
      }
    }
    for (String counter : decision.getRecalledList()) {
      QuotaShare share = shares.get(counter);
      if (share != null) {
        share.markRecalled();
        activate(share);
        changed.run();
      }
    }
  }

  private void onGrant(QuotaShare share, QuotaGrant grant, long millis, long now) {
    if (!share.onGrant(grant, millis, now)) {
      return;
    }
    for (Map.Entry<Waiter, Long> entry : List.copyOf(share.waiters.entrySet())) {
      Waiter waiter = entry.getKey();
      boolean requestedAfterWait = entry.getValue() < grant.getRequestNumber();
      attempt(waiter, now);
      if (requestedAfterWait && grant.getLast() && share.waiters.containsKey(waiter)) {
        reject(waiter, share, now);
      }
    }
    activate(share);
  }

  /** Returns the requests that are due. */
  synchronized List<QuotaRequest> step() {
    long now = nanoClock.getAsLong();
    List<QuotaRequest> due = new ArrayList<>();
    for (Iterator<QuotaShare> all = active.iterator();
        all.hasNext() && due.size() < REQUESTS_MAX; ) {
      QuotaShare share = all.next();
      if (share.due(now)) {
        due.add(share.nextRequest(++lastRequest, now));
      }
      if (!share.active(now)) {
        all.remove();
      }
    }
    if (now - sweptAt > SWEEP_NANOS) {
      sweptAt = now;
      shares.values().removeIf(share -> share.idle(now));
    }
    return due;
  }

  /** Returns whether {@link #step} must be called again soon, even if nothing changes. */
  synchronized boolean busy() {
    return !active.isEmpty();
  }

  /** Returns the start of the window of a counter's share, in Unix milliseconds. */
  synchronized long windowMillis(QuotaCounter counter) {
    return share(counter, nanoClock.getAsLong()).windowMillis();
  }

  /** Makes the next {@link #step} return all unused units. */
  synchronized void giveBack() {
    shares.values().stream()
        .filter(share -> share.free(nanoClock.getAsLong()) > 0)
        .forEach(share -> {
          share.markRecalled();
          active.add(share);
        });
    changed.run();
  }

  /** Drops all shares, because their lease has ended. Waiting messages continue to wait. */
  synchronized void reset() {
    long now = nanoClock.getAsLong();
    shares.clear();
    active.clear();
    List.copyOf(waiters).forEach(waiter -> attempt(waiter, now));
  }
}
