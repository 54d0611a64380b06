package io.mailraft.policy.suppression;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.OutcomeSink;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.model.SuppressionEntry;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Filter between the queue and the delivery engine. Deliveries to suppressed recipients end as
 * suppressed when this node claims them.
 *
 * <p>The engine keeps claims that wait for a connection. If an entry is added that concerns one of
 * them, the claim returns to the queue, and the next claim ends the delivery. An attempt in
 * progress is completed.
 */
public final class SuppressionFilter implements KeyValueTable.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(SuppressionFilter.class);

  /** Time in which changes are collected, because each check visits all waiting claims. */
  private static final long CHECK_DELAY_MILLIS = 200;

  /** Limit of collected changes. After more changes, all waiting claims return to the queue. */
  private static final int CHANGES_MAX = 50_000;

  private static final Executor THREADS =
      task -> Thread.ofVirtual().name("suppression-changes").start(task);

  private final SuppressionList list;
  private final OutcomeSink outcomes;
  private final Consumer<Predicate<Claim>> returnWaiting;
  private final Counter suppressed;

  /** Keys of changed entries. Guards itself and {@code all}. */
  private final Set<String> changed = new HashSet<>();

  /** Whether the collected changes concern all waiting claims. */
  private boolean all;

  /**
   * @param outcomes receives the outcomes of suppressed deliveries
   * @param returnWaiting returns matching claims that wait in the engine to the queue
   */
  public SuppressionFilter(
      SuppressionList list,
      OutcomeSink outcomes,
      Consumer<Predicate<Claim>> returnWaiting,
      MeterRegistry metrics) {
    this.list = list;
    this.outcomes = outcomes;
    this.returnWaiting = returnWaiting;
    this.suppressed =
        Counter.builder("mailraft.delivery.suppressed")
            .description("Deliveries that ended without an attempt because of the suppression list")
            .register(metrics);
  }

  /**
   * Ends the deliveries to suppressed recipients, and returns the other claims. If this method
   * throws, it has ended no delivery. Blocks for reads of the local database.
   */
  public List<Claim> filter(List<Claim> claims) {
    List<Claim> allowed = new ArrayList<>(claims.size());
    List<Outcome> refused = new ArrayList<>(0);
    for (Claim claim : claims) {
      Optional<SuppressionEntry> entry = list.find(claim);
      if (entry.isEmpty()) {
        allowed.add(claim);
      } else {
        refused.add(new Outcome.Suppressed(claim, entry.get().refusal(), entry.get().isOptOut()));
      }
    }
    refused.forEach(outcome -> outcomes.report(outcome, Duration.ZERO));
    suppressed.increment(refused.size());
    return allowed;
  }

  @Override
  public void onChange(List<String> keys) {
    collect(keys);
  }

  /** A snapshot can contain any number of new entries. */
  @Override
  public void onReplaced() {
    collect(List.of());
  }

  /**
   * @param keys changed keys; empty if any entry can have changed
   */
  private void collect(List<String> keys) {
    synchronized (changed) {
      boolean scheduled = all || !changed.isEmpty();
      changed.addAll(keys);
      if (keys.isEmpty() || changed.size() > CHANGES_MAX) {
        all = true;
        changed.clear();
      }
      if (scheduled) {
        return;
      }
    }
    CompletableFuture.delayedExecutor(CHECK_DELAY_MILLIS, TimeUnit.MILLISECONDS, THREADS)
        .execute(this::check);
  }

  private void check() {
    Predicate<Claim> concerned;
    synchronized (changed) {
      Set<String> keys = new HashSet<>(changed);
      concerned = all ? _ -> true : claim -> SuppressionList.concerns(keys, claim);
      changed.clear();
      all = false;
    }
    try {
      returnWaiting.accept(concerned);
    } catch (RuntimeException e) {
      LOG.error("returning the claims of suppressed recipients failed", e);
    }
  }
}
