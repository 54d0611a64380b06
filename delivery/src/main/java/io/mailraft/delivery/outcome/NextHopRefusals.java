package io.mailraft.delivery.outcome;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.mailraft.config.zone.RefusedMail;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.reply.RefusalCause;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Decision whether mail that a fixed next hop refuses with 5yz waits or bounces. Thread-safe.
 *
 * <p>All nodes keep one {@link RefusedMail} for each host of a zone. Each node applies its results
 * to its copy at once, and to the stored balance about once a second.
 *
 * <p>Each copy has a lock, under which no other lock is taken.
 */
public final class NextHopRefusals {
  private static final int MESSAGES_MAX = 10_000;

  /** Limit of the results that are kept while the balance cannot be stored. */
  private static final int UNSTORED_MAX = 100_000;

  /** Time for which transactions can continue with a host that the settings have lost. */
  private static final Duration REMOVED_HOP_KEPT = Duration.ofMinutes(15);

  private final InstantSource clock;
  private final Map<Hop, Balance> balances = new ConcurrentHashMap<>();

  /** Whether recent messages were refused, so that each counts once, whatever its recipients. */
  private final Cache<Message, Boolean> refused =
      Caffeine.newBuilder().maximumSize(MESSAGES_MAX).build();

  /** Host of a zone. Zones do not share their results, because each can have its own login. */
  public record Hop(String zone, String host) {}

  /** Stored balance of a host. It is empty until the host refuses mail. */
  @FunctionalInterface
  public interface Store<E extends Exception> {
    /** Changes the balance, and returns the new one. Can call the change several times. */
    Optional<RefusedMail> update(UnaryOperator<Optional<RefusedMail>> change) throws E;
  }

  /**
   * Decision that a refused delivery waits.
   *
   * @param text reply of the deferral
   * @param atMost latest time of the next attempt, from now; empty: the retry schedule decides
   */
  record Wait(String text, Optional<Duration> atMost) {}

  private record Message(Hop hop, String id) {}

  private sealed interface Result {
    record Refusal(long millis, boolean isFirst, String reply) implements Result {}

    record Acceptance(long beginMillis) implements Result {}

    /** Acceptance that was stored before, possibly ahead of an earlier refusal on another node. */
    record Reminder(long beginMillis) implements Result {}

    record Reversal(long beginMillis) implements Result {}

    default Optional<RefusedMail> applyTo(Optional<RefusedMail> balance) {
      return switch (this) {
        case Refusal(long millis, boolean isFirst, String reply) ->
            Optional.of(
                balance
                    .orElseGet(() -> RefusedMail.beginningAt(millis))
                    .afterRefusal(millis, isFirst, reply));
        case Acceptance(long begin) -> balance.map(known -> known.afterAcceptance(begin));
        case Reminder(long begin) ->
            balance.map(
                known -> begin > known.acceptedMillis() ? known.afterAcceptance(begin) : known);
        case Reversal(long begin) -> balance.map(known -> known.afterReversal(begin));
      };
    }
  }

  /** Copy of a stored balance, with the results of this node that it lacks. */
  private static final class Balance {
    private final List<Result> unstored = new ArrayList<>();
    private Optional<RefusedMail> current;
    private volatile Instant listed;

    private Balance(Optional<RefusedMail> stored, Instant listed) {
      this.listed = listed;
      this.current = stored;
    }

    synchronized Optional<RefusedMail> current() {
      return current;
    }

    synchronized void add(Result result) {
      current = result.applyTo(current);
      if (unstored.size() < UNSTORED_MAX) {
        unstored.add(result);
      }
    }

    synchronized List<Result> unstored() {
      return List.copyOf(unstored);
    }

    synchronized void onStored(List<Result> results, Optional<RefusedMail> stored) {
      unstored.subList(0, results.size()).clear();
      results.stream()
          .flatMap(result ->
              switch (result) {
                case Result.Acceptance(long begin) -> Stream.of(begin);
                case Result.Reminder(long begin) -> Stream.of(begin);
                case Result.Refusal _, Result.Reversal _ -> Stream.empty();
              })
          .max(Long::compare)
          .ifPresent(begin -> unstored.addFirst(new Result.Reminder(begin)));
      current = applyAll(unstored, stored);
    }
  }

  public NextHopRefusals(InstantSource clock) {
    this.clock = clock;
  }

  private static Optional<RefusedMail> applyAll(List<Result> results, Optional<RefusedMail> to) {
    Optional<RefusedMail> balance = to;
    for (Result result : results) {
      balance = result.applyTo(balance);
    }
    return balance;
  }

  /**
   * Sets the fixed next hops. Refusals of other hosts never wait.
   *
   * @param stored the stored balance of each
   */
  public void follow(Map<Hop, Optional<RefusedMail>> stored) {
    Instant now = clock.instant();
    stored.forEach((hop, balance) ->
        balances.computeIfAbsent(hop, _ -> new Balance(balance, now)).listed = now);
    balances.values().removeIf(balance -> balance.listed.plus(REMOVED_HOP_KEPT).isBefore(now));
  }

  /** Stores the results of this node, and reads those of the others. Called by one thread. */
  public <E extends Exception> void share(Hop hop, Store<E> store) throws E {
    Balance balance = balances.get(hop);
    if (balance != null) {
      List<Result> results = balance.unstored();
      balance.onStored(results, store.update(stored -> applyAll(results, stored)));
    }
  }

  /** Returns whether a host is a fixed next hop of the zone of a delivery. */
  boolean isNextHop(Claim claim, String host) {
    return !claim.isProbe() && balances.containsKey(new Hop(claim.zone(), host));
  }

  /**
   * Counts an accepted delivery.
   *
   * @param took time since the begin of its transaction
   */
  void onAccepted(Claim claim, String host, Duration took) {
    Hop hop = new Hop(claim.zone(), host);
    Balance balance = balances.get(hop);
    if (balance == null || claim.isProbe()) {
      return;
    }
    long beginMillis = clock.instant().minus(took).toEpochMilli();
    if (WaitingText.firstRefusal(claim).isPresent()) {
      balance.add(new Result.Reversal(beginMillis));
    } else if (refused.asMap().putIfAbsent(new Message(hop, claim.messageId()), false) == null) {
      balance.add(new Result.Acceptance(beginMillis));
    }
  }

  /**
   * Counts a refusal with 5yz that does not clearly concern its delivery.
   *
   * @param canBounce false if the rules for replies defer this refusal at any host
   * @return empty if the delivery bounces
   */
  Optional<Wait> onRefused(
      Claim claim, String host, String reply, RefusalCause cause, boolean canBounce) {
    Hop hop = new Hop(claim.zone(), host);
    Instant now = Instant.ofEpochMilli(clock.millis());
    // The host can have been forgotten since the caller has asked for it.
    Balance balance = balances.getOrDefault(hop, new Balance(Optional.empty(), now));
    Instant first = WaitingText.firstRefusal(claim).orElse(now);
    boolean isRepeated = WaitingText.wasRefusedBy(claim, host);
    Optional<Duration> left =
        Optional.of(RefusedMail.WAIT_MAX.minus(Duration.between(first, now)))
            .filter(_ -> canBounce);
    boolean isSingledOut =
        canBounce
            && cause == RefusalCause.UNKNOWN
            && isRepeated
            && balance
                .current()
                .filter(known -> known.acceptsOtherMailSince(first.toEpochMilli()))
                .isPresent();
    if (isSingledOut || left.filter(time -> !time.isPositive()).isPresent()) {
      return Optional.empty();
    }
    boolean isNewMessage =
        !Objects.equals(refused.asMap().put(new Message(hop, claim.messageId()), true), true);
    balance.add(new Result.Refusal(now.toEpochMilli(), isNewMessage && !isRepeated, reply));
    return Optional.of(new Wait(WaitingText.of(claim, host, reply, first), left));
  }
}
