package io.mailraft.queue.statistics;

import io.mailraft.api.stored.StoredWarmUpCounts;
import io.mailraft.api.stored.StoredWarmUpDay;
import io.mailraft.api.stored.Witness;
import io.mailraft.queue.shard.row.Evidence;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;

/**
 * Results of one source at one receiver on one day, and the decision about its step
 * (docs/reference/automatic-actions.md). Not thread-safe.
 */
public final class WarmUpDay {
  /** Witnesses that are remembered. One of them counts again only after as many others. */
  static final int WITNESSES_MAX = 256;

  /** Accounts whose own counts are stored: those with the worst results. */
  static final int ACCOUNTS_MAX = 16;

  /** A source counts as shared if the other accounts have sent 1 in this many messages. */
  private static final int SHARED_FROM = 10;

  private final Results total;
  private final Map<Integer, Results> accounts = new HashMap<>();
  private final SequencedSet<Integer> witnesses;
  private boolean paused;

  /** Kinds of bad results. Their order is a part of the stored form. */
  enum Signal {
    RATE_LIMITS("rate limits and blocks", 0, 1),
    COMPLAINTS("complaints", 0.1, 0.3),
    FAILURES("permanent failures", 2, 5),
    DEFERRALS("deferrals", 5, 20);

    private final String text;
    private final double keepPercent;
    private final double lowerPercent;

    Signal(String text, double keepPercent, double lowerPercent) {
      this.text = text;
      this.keepPercent = keepPercent;
      this.lowerPercent = lowerPercent;
    }

    /**
     * Returns the signal of an event; empty if it is not trusted or says nothing about the source.
     */
    static Optional<Signal> of(Witness witness) {
      if (Evidence.TRUSTED_COMPLAINT.isIn(witness)) {
        return Optional.of(COMPLAINTS);
      }
      boolean isDeferral = Evidence.DEFERRAL.isIn(witness);
      if (!isDeferral && !Evidence.TRUSTED_BOUNCE.isIn(witness)) {
        return Optional.empty();
      }
      return switch (witness.getCategory()) {
        case RATE_LIMITED, IP_BLOCKLISTED, SENDER_DNS -> Optional.of(RATE_LIMITS);
        case GREYLISTED, MAILBOX_FULL, MESSAGE_TOO_LARGE, ROUTING_DNS, SIGNING_FAILED ->
            Optional.empty();
        default -> Optional.of(isDeferral ? DEFERRALS : FAILURES);
      };
    }
  }

  /**
   * Decision about a step.
   *
   * @param change -1, 0 or 1
   * @param unused whether only the lack of mail keeps the step
   */
  public record Decision(int change, boolean unused, String reason) {}

  private static final class Results {
    private final Map<Signal, Long> signals = new EnumMap<>(Signal.class);
    private long sent;

    Results(StoredWarmUpCounts stored) {
      sent = stored.getSent();
      for (Signal signal : Signal.values()) {
        if (signals.size() < stored.getSignalsCount()) {
          signals.put(signal, stored.getSignals(signals.size()));
        }
      }
    }

    long of(Signal signal) {
      return signals.getOrDefault(signal, 0L);
    }

    /** Returns the bad results, each weighted by the share at which its signal lowers a step. */
    double harm() {
      return signals.entrySet().stream()
          .filter(entry -> entry.getKey() != Signal.RATE_LIMITS)
          .mapToDouble(entry -> entry.getValue() / entry.getKey().lowerPercent)
          .sum();
    }

    StoredWarmUpCounts stored() {
      StoredWarmUpCounts.Builder stored = StoredWarmUpCounts.newBuilder().setSent(sent);
      for (Signal signal : Signal.values()) {
        stored.addSignals(of(signal));
      }
      return stored.build();
    }
  }

  public WarmUpDay(StoredWarmUpDay stored) {
    total = new Results(stored.getTotal());
    stored.getAccountsMap().forEach((hash, counts) -> accounts.put(hash, new Results(counts)));
    witnesses = new LinkedHashSet<>(stored.getWitnessesList());
    paused = stored.getPaused();
  }

  private Results ofAccount(String account) {
    return accounts.computeIfAbsent(
        account.hashCode(), _ -> new Results(StoredWarmUpCounts.getDefaultInstance()));
  }

  /** Counts deliveries that the receiver has accepted. */
  void addSent(String account, long deliveries) {
    total.sent += deliveries;
    ofAccount(account).sent += deliveries;
  }

  /**
   * Counts an event, unless its witness has caused one of the same signal.
   *
   * @param byDomain whether the witness is the recipient domain instead of the mailbox
   */
  public void add(String account, Witness witness, boolean byDomain) {
    // Only a bounce in SMTP has both kinds. A reported one was counted as delivered.
    if (Evidence.BOUNCE.isIn(witness) && Evidence.TRUSTED_BOUNCE.isIn(witness)) {
      addSent(account, 1);
    }
    int hash = byDomain ? witness.getDomain() : witness.getMailbox();
    Optional<Signal> signal = Signal.of(witness);
    if (signal.isPresent() && witnesses.add(hash ^ signal.get().text.hashCode())) {
      total.signals.merge(signal.get(), 1L, Long::sum);
      ofAccount(account).signals.merge(signal.get(), 1L, Long::sum);
      if (witnesses.size() > WITNESSES_MAX) {
        witnesses.removeFirst();
      }
    }
  }

  /** Records that the receiver has refused the source, so that an automatic action pauses it. */
  void markPaused() {
    paused = true;
  }

  public StoredWarmUpDay.Builder stored() {
    StoredWarmUpDay.Builder stored =
        StoredWarmUpDay.newBuilder()
            .setTotal(total.stored())
            .addAllWitnesses(witnesses)
            .setPaused(paused);
    Comparator<Results> order =
        Comparator.comparingDouble(Results::harm).thenComparingLong(results -> results.sent);
    accounts.entrySet().stream()
        .sorted(Map.Entry.comparingByValue(order.reversed()))
        .limit(ACCOUNTS_MAX)
        .forEach(account -> stored.putAccounts(account.getKey(), account.getValue().stored()));
    return stored;
  }

  /** Decides about the step of a day with a limit. The worst signal counts. */
  public Decision decide(int limit) {
    if (paused) {
      return new Decision(-1, false, "the receiver refused the source, which was paused");
    }
    int needed = Math.ceilDiv(limit, 2);
    Optional<Decision> worst = Optional.empty();
    for (Signal signal : Signal.values()) {
      Optional<Decision> decision = judge(signal, needed);
      if (decision.isPresent()
          && (worst.isEmpty() || decision.get().change() < worst.get().change())) {
        worst = decision;
      }
    }
    if (worst.isPresent()) {
      return worst.get();
    }
    String used = "%d of %d sends were used".formatted(total.sent, limit);
    return total.sent < needed
        ? new Decision(0, true, used + "; the next step needs " + needed + " on one day")
        : new Decision(1, false, used + ", with good results");
  }

  /**
   * Returns the decision that a signal demands; empty if it is good.
   *
   * @param sentMin least number of messages for a share, because reports also arrive on quiet days
   */
  private Optional<Decision> judge(Signal signal, int sentMin) {
    long count = total.of(signal);
    long sent = total.sent;
    // Rate limits concern the address, whichever account has met them.
    Optional<Results> leftOut =
        accounts.values().stream()
            .filter(_ -> signal != Signal.RATE_LIMITS)
            .filter(one -> one.sent < total.sent)
            .filter(one -> (total.sent - one.sent) * SHARED_FROM >= total.sent)
            .filter(one -> one.of(signal) * total.sent > total.of(signal) * one.sent)
            .min(
                Comparator.comparingDouble(one ->
                    percent(total.of(signal) - one.of(signal), total.sent - one.sent, sentMin)));
    if (leftOut.isPresent()) {
      count -= leftOut.get().of(signal);
      sent -= leftOut.get().sent;
    }
    double percent = percent(count, sent, sentMin);
    if (count <= 1 || percent < signal.keepPercent) {
      return Optional.empty();
    }
    return Optional.of(
        new Decision(
            percent < signal.lowerPercent ? 0 : -1,
            false,
            String.format(
                Locale.ROOT,
                "%d %s with %d messages sent%s",
                count,
                signal.text,
                sent,
                leftOut.isPresent() ? ", without the worst account" : "")));
  }

  /** The first witness does not count, because one in 50 messages is above nearly every limit. */
  private static double percent(long witnesses, long sent, int sentMin) {
    return 100.0 * (witnesses - 1) / Math.max(sent, sentMin);
  }
}
