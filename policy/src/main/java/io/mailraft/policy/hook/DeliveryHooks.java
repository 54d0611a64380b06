package io.mailraft.policy.hook;

import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.OutcomeSink;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.DeliveryOutcome;
import io.mailraft.plugin.DeliveryOutcome.Result;
import io.mailraft.queue.model.Operation;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.task.IncidentException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls of hooks for attempts and outcomes. Without such hooks, claims and outcomes pass directly.
 *
 * <p>A call blocks only a thread of its own. The number of claims on a node is limited, and so are
 * the calls for attempts.
 */
public final class DeliveryHooks implements OutcomeSink {
  private static final Logger LOG = LoggerFactory.getLogger(DeliveryHooks.class);

  /** Delay after a temporary refusal, or if a hook is unavailable. */
  private static final Duration RETRY = Duration.ofMinutes(5);

  /** Outcomes that wait for hooks. Further ones are not passed to hooks. */
  private static final int OUTCOMES_MAX = 10_000;

  private final Supplier<HookChain> hooks;
  private final CompletableFuture<Void> firstApplied;
  private final Function<String, List<String>> sources;
  private final Predicate<String> isZone;
  private final OutcomeSink outcomes;
  private final Operations operations;
  private final HookWork work;
  private final Semaphore waitingOutcomes = new Semaphore(OUTCOMES_MAX);

  /** Operations for claimed deliveries. */
  @FunctionalInterface
  public interface Operations {
    /**
     * Holds or cancels a delivery as soon as its claim ends.
     *
     * @throws QueueException if the operation is not stored; the claim must then not end in an
     *     attempt
     */
    void apply(Claim claim, Operation operation, String reason) throws QueueException;
  }

  /**
   * @param hooks returns the current hooks, which the caller closes
   * @param firstApplied completes when the hooks of the first cluster document are current
   * @param sources returns the source addresses of this node in a zone
   * @param isZone returns whether a zone exists; others are ignored, as in routing
   * @param outcomes receives all outcomes
   */
  public DeliveryHooks(
      Supplier<HookChain> hooks,
      CompletableFuture<Void> firstApplied,
      Function<String, List<String>> sources,
      Predicate<String> isZone,
      OutcomeSink outcomes,
      Operations operations,
      HookWork work) {
    this.hooks = hooks;
    this.firstApplied = firstApplied;
    this.sources = sources;
    this.isZone = isZone;
    this.outcomes = outcomes;
    this.operations = operations;
    this.work = work;
  }

  /**
   * Passes claims on, after hooks have decided about them.
   *
   * @param engine receives the claims to attempt
   */
  public void offer(List<Claim> claims, Consumer<List<Claim>> engine) {
    if (!firstApplied.isDone()) {
      // After a restart, the first claims can arrive while plugins and scripts still start.
      Thread.ofVirtual()
          .name("attempt-hooks")
          .start(() -> {
            firstApplied.join();
            offer(claims, engine);
          });
      return;
    }
    try (HookChain chain = hooks.get()) {
      if (!chain.hasAttemptHooks()) {
        engine.accept(claims);
        return;
      }
    }
    for (Claim claim : claims) {
      Thread.ofVirtual().name("attempt-hooks").start(() -> decide(claim, engine));
    }
  }

  private void decide(Claim claim, Consumer<List<Claim>> engine) {
    try (HookChain chain = hooks.get()) {
      AttemptView.State state =
          work.attemptHooks(
              claim,
              () ->
                  chain.attempt(
                      new AttemptView.State(
                          claim, sources.apply(claim.zone()), Decision.CONTINUE, "")));
      String by = "by hook " + state.hook();
      switch (state.decision()) {
        case Decision.Continue _, Decision.Prioritize _ -> engine.accept(List.of(state.claim()));
        case Decision.Refuse refusal -> {
          // Bounces contain the reply in a header field, so it must be one line of ASCII.
          String text =
              HookException.refused(refusal.code(), refusal.enhancedCode(), refusal.text()).text();
          String reply = refusal.code() + " " + refusal.enhancedCode() + " " + text;
          if (refusal.code() < 500) {
            defer(claim, reply, RETRY);
          } else {
            report(
                new Outcome.Bounced(claim, reply, "", "", Optional.empty(), ReplyCategory.POLICY),
                Duration.ZERO);
          }
        }
        case Decision.Defer(Duration delay) -> defer(claim, "451 4.7.1 Deferred " + by, delay);
        case Decision.ChangeZone(String zone) -> {
          if (zone.equals(claim.zone()) || claim.keepsZone() || !isZone.test(zone)) {
            engine.accept(List.of(state.claim()));
          } else if (claim.mayChangeZone()) {
            report(
                new Outcome.Returned(
                    claim, "451 4.7.1 Zone changed " + by, new Outcome.ToZone(zone)));
          } else {
            defer(claim, "451 4.7.1 Zone changed too often " + by, RETRY);
          }
        }
        case Decision.Hold(String reason) -> {
          operations.apply(claim, Operation.HOLD, "hook " + state.hook() + ": " + reason);
          report(new Outcome.Returned(claim, "451 4.7.1 Held " + by));
        }
        case Decision.Discard(String reason) -> {
          operations.apply(claim, Operation.CANCEL, "hook " + state.hook() + ": " + reason);
          report(new Outcome.Returned(claim, "451 4.7.1 Discarded " + by));
        }
      }
    } catch (HookException e) {
      defer(claim, "451 4.3.0 A hook is unavailable on this node", RETRY);
    } catch (IncidentException e) {
      report(new Outcome.Returned(claim, "451 4.3.0 Attempt given up: " + e.getMessage()));
    } catch (QueueException | InterruptedException | RuntimeException e) {
      LOG.error("attempt deferred after an error id={}", claim.messageId(), e);
      defer(claim, "451 4.3.0 Internal error", RETRY);
    }
  }

  private void defer(Claim claim, String reply, Duration delay) {
    report(new Outcome.Deferred(claim, reply, delay, ReplyCategory.POLICY), Duration.ZERO);
  }

  @Override
  public void report(Outcome outcome, Duration took) {
    outcomes.report(outcome, took);
    inform(outcome);
  }

  @Override
  public void report(Outcome outcome) {
    outcomes.report(outcome);
    inform(outcome);
  }

  @Override
  public CompletableFuture<Void> written() {
    return outcomes.written();
  }

  /** Passes an outcome to the hooks. Does not wait, because the caller can be an event loop. */
  private void inform(Outcome outcome) {
    try (HookChain chain = hooks.get()) {
      if (!chain.hasOutcomeHooks() || outcome instanceof Outcome.Returned) {
        return;
      }
    }
    if (!waitingOutcomes.tryAcquire()) {
      LOG.debug("outcome not passed to hooks, too many wait id={}", outcome.claim().messageId());
      return;
    }
    Thread.ofVirtual()
        .name("outcome-hooks")
        .start(() -> {
          try (HookChain chain = hooks.get()) {
            // If a hook ends the process, the outcome must survive, or the mail is sent again.
            outcomes.written().join();
            work.outcomeHooks(outcome.claim(), () -> chain.outcome(converted(outcome)));
          } catch (IncidentException e) {
            LOG.warn(
                "outcome not passed to all hooks id={} reason=\"{}\"",
                outcome.claim().messageId(),
                e.getMessage());
          } finally {
            waitingOutcomes.release();
          }
        });
  }

  private static DeliveryOutcome converted(Outcome outcome) {
    Claim claim = outcome.claim();
    Result result =
        switch (outcome) {
          case Outcome.Delivered _ -> Result.DELIVERED;
          case Outcome.Deferred _, Outcome.Returned _ -> Result.DEFERRED;
          case Outcome.Bounced _, Outcome.Expired _ -> Result.BOUNCED;
          case Outcome.Suppressed _ -> Result.SUPPRESSED;
        };
    String category =
        switch (outcome) {
          case Outcome.Deferred deferred -> deferred.category().id();
          case Outcome.Bounced bounced -> bounced.category().id();
          case Outcome.Expired expired -> expired.category().id();
          case Outcome.Delivered _, Outcome.Returned _, Outcome.Suppressed _ -> "";
        };
    return new DeliveryOutcome(
        claim.messageId(),
        claim.message().account(),
        claim.message().sender(),
        claim.recipient(),
        claim.zone(),
        result,
        category,
        outcome.reply());
  }
}
