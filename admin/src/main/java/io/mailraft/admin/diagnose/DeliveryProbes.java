package io.mailraft.admin.diagnose;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.MessageMetadata;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.OutcomeSink;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Deliveries without a message, which end after the reply to RCPT. The delivery engine treats them
 * like all others, so they wait for the same permits and connections. Their outcomes do not reach
 * the queue.
 */
public final class DeliveryProbes implements OutcomeSink {
  /** Limit of probes without an outcome. */
  private static final int OPEN_MAX = 100;

  private static final String PROTOCOL = "HTTP";

  private final OutcomeSink queue;
  private final AtomicLong numbers = new AtomicLong();
  private final Map<String, CompletableFuture<Outcome>> open = new ConcurrentHashMap<>();

  /**
   * Creates the probes of a node.
   *
   * @param queue receives the outcomes of all other deliveries
   */
  public DeliveryProbes(OutcomeSink queue) {
    this.queue = queue;
  }

  /**
   * Recipient to probe.
   *
   * @param sender envelope sender; empty for the null sender
   */
  record Target(String zone, String domain, String recipient, String sender) {}

  /** Thrown if too many probes wait for their outcomes. */
  static final class BusyException extends Exception {
    private static final long serialVersionUID = 1L;

    BusyException() {
      super(OPEN_MAX + " probes have no result yet; try again later");
    }
  }

  /**
   * Runs a probe.
   *
   * @param epoch epoch of the node's lease
   * @param engine takes the claim
   * @return empty if there is no outcome in time
   */
  Optional<Outcome> run(Target target, long epoch, Consumer<List<Claim>> engine, Duration timeout)
      throws BusyException, InterruptedException {
    if (open.size() >= OPEN_MAX) {
      throw new BusyException();
    }
    MessageMetadata message =
        new MessageMetadata(
            target.sender(),
            0,
            false,
            false,
            false,
            "",
            "",
            "",
            PROTOCOL,
            "",
            "",
            System.nanoTime());
    Claim claim =
        Claim.probe(
            numbers.incrementAndGet(),
            epoch,
            target.zone(),
            target.domain(),
            target.recipient(),
            message);
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    open.put(claim.messageId(), outcome);
    engine.accept(List.of(claim));
    try {
      return Optional.of(outcome.get(timeout.toMillis(), TimeUnit.MILLISECONDS));
    } catch (TimeoutException e) {
      return Optional.empty();
    } catch (ExecutionException e) {
      throw new IllegalStateException("a probe never fails", e);
    }
  }

  @Override
  public void report(Outcome outcome) {
    if (!completes(outcome)) {
      queue.report(outcome);
    }
  }

  @Override
  public void report(Outcome outcome, Duration took) {
    if (!completes(outcome)) {
      queue.report(outcome, took);
    }
  }

  /** Completes a probe. Returns false if the outcome belongs to a message. */
  private boolean completes(Outcome outcome) {
    if (!outcome.claim().isProbe()) {
      return false;
    }
    Optional.ofNullable(open.remove(outcome.claim().messageId()))
        .ifPresent(probe -> probe.complete(outcome));
    return true;
  }

  @Override
  public CompletableFuture<Void> written() {
    return queue.written();
  }
}
