package io.mailraft.queue.grants;

import io.mailraft.api.link.QuotaRequest;
import io.mailraft.api.log.GrantQuota;
import io.mailraft.config.quota.Quotas;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Thread that requests quota units from the control leader for a {@link NodeQuotas}. */
public final class QuotaRequestThread implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(QuotaRequestThread.class);
  private static final long CHECK_MILLIS = 100;

  private final Semaphore work = new Semaphore(0);
  private final NodeQuotas nodeQuotas = new NodeQuotas(System::nanoTime, work::release);
  private final Supplier<Quotas> quotas;
  private final Consumer<List<QuotaRequest>> sender;
  private final Thread thread;
  private volatile boolean closed;

  /**
   * @param quotas returns the quotas of the current cluster document
   * @param sender sends requests to the control leader; must not block
   */
  public QuotaRequestThread(Supplier<Quotas> quotas, Consumer<List<QuotaRequest>> sender) {
    this.quotas = quotas;
    this.sender = sender;
    this.thread = Thread.ofVirtual().name("quotas").unstarted(this::run);
  }

  /** Starts the thread. */
  public void start() {
    thread.start();
  }

  /**
   * Charges a message to some counters. If this node's shares are too small, the call waits for
   * more units.
   *
   * @param recipients number of deliveries, at least 1
   * @throws OverQuotaException if a quota is exhausted, or smaller than the message
   * @throws TimeoutException if the control leader did not answer before the timeout
   * @throws ExecutionException if too many messages are already waiting
   */
  public QuotaReservation reservation(
      Set<QuotaCounter> counters, int recipients, long bytes, Duration timeout)
      throws OverQuotaException, TimeoutException, InterruptedException, ExecutionException {
    Map<QuotaCounter, Long> needs = new LinkedHashMap<>();
    for (QuotaCounter counter : counters) {
      long units =
          switch (counter.unit()) {
            case MESSAGES -> 1L;
            case RECIPIENTS, HIGH_PRIORITY -> (long) recipients;
            case KIBIBYTES -> Math.max(1, Math.ceilDiv(bytes, 1024));
          };
      OptionalInt limit = counter.limit(quotas.get());
      if (limit.isPresent() && units > limit.getAsInt()) {
        throw new OverQuotaException(counter, limit.getAsInt(), Optional.empty());
      }
      needs.put(counter, units);
    }
    if (needs.isEmpty()) {
      return QuotaReservation.NONE;
    }
    NodeQuotas.Waiter waiter = nodeQuotas.take(needs);
    boolean completed = false;
    try {
      QuotaReservation reservation = waiter.done().get(timeout.toNanos(), TimeUnit.NANOSECONDS);
      completed = true;
      return reservation;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof OverQuotaException over) {
        throw over;
      }
      throw e;
    } finally {
      if (!completed) {
        nodeQuotas.forget(waiter);
      }
    }
  }

  /** Processes a decision that this node has applied. */
  public void onDecision(GrantQuota decision, int node, long epoch) {
    nodeQuotas.onDecision(decision, node, epoch);
  }

  /** Drops all shares, because this node has a new lease. */
  public void reset() {
    nodeQuotas.reset();
  }

  /** Returns all unused units, because this node is stopping. */
  public void giveBack() {
    nodeQuotas.giveBack();
  }

  private void run() {
    try {
      while (!closed) {
        if (nodeQuotas.busy()) {
          var _ = work.tryAcquire(CHECK_MILLIS, TimeUnit.MILLISECONDS);
        } else {
          work.acquire();
        }
        work.drainPermits();
        step();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Sends the due requests. Catches exceptions, because mail with a quota depends on this thread.
   */
  private void step() {
    try {
      List<QuotaRequest> requests = nodeQuotas.step();
      if (!requests.isEmpty()) {
        sender.accept(requests);
      }
    } catch (RuntimeException e) {
      LOG.error("quota request failed, retrying", e);
    }
  }

  @Override
  public void close() {
    closed = true;
    thread.interrupt();
  }
}
