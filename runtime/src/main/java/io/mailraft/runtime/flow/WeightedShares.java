package io.mailraft.runtime.flow;

import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;

/**
 * Record of how far the members of a pool are behind their shares of the messages, for each
 * receiver. This is smooth weighted round-robin with a limit on the credit. Not thread-safe.
 *
 * <p>Callers pass the weights of the members that can be used now. Other members earn no credit, so
 * they do not catch up later.
 *
 * @param <K> member of the pool
 */
public final class WeightedShares<K> {
  /** Number of sent messages by which a member can be behind. */
  public static final int CREDIT_MAX = 32;

  /** Credits that are kept. The receiver without mail for the longest time is dropped. */
  private static final int CREDITS_MAX = 2000;

  private static final int RECEIVERS_MIN = 16;

  private final SequencedMap<String, Map<K, Double>> credits = new LinkedHashMap<>(16, 0.75f, true);

  /** Credits with which the next new receiver starts, so that first messages follow the weights. */
  private final Map<K, Double> start = new HashMap<>();

  /**
   * Returns the messages that each member is owed, including its share of the next message.
   *
   * @param weights positive weights, at least one
   * @return a new map, in the order of the weights
   */
  public Map<K, Double> owed(String receiver, Map<K, Double> weights) {
    return owed(of(receiver, weights), weights);
  }

  private static <K> Map<K, Double> owed(Map<K, Double> credit, Map<K, Double> weights) {
    double total = weights.values().stream().mapToDouble(Double::doubleValue).sum();
    Map<K, Double> owed = new LinkedHashMap<>();
    weights.forEach(
        (each, weight) -> owed.put(each, credit.getOrDefault(each, 0.0) + weight / total));
    return owed;
  }

  /**
   * Counts a message of a member. Does nothing if the member has no weight.
   *
   * @param unsent counted messages of all members that are not yet sent, at least 0. They raise the
   *     limit of the credit, so that a member that takes many at once does not exceed its share.
   */
  public void count(String receiver, K member, Map<K, Double> weights, int unsent) {
    if (weights.containsKey(member)) {
      count(of(receiver, weights), member, weights, CREDIT_MAX + unsent);
    }
  }

  /**
   * Takes back a counted message that the member has not sent.
   *
   * @param unsent as for {@link #count(String, Object, Map, int)}
   */
  public void refund(String receiver, K member, Map<K, Double> weights, int unsent) {
    Map<K, Double> credit = of(receiver, weights);
    if (weights.containsKey(member) && credit.getOrDefault(member, 0.0) < CREDIT_MAX + unsent) {
      owed(Map.of(), weights).forEach((each, share) -> credit.merge(each, -share, Double::sum));
      credit.merge(member, 1.0, Double::sum);
    }
  }

  private static <K> void count(
      Map<K, Double> credit, K member, Map<K, Double> weights, int limit) {
    // The limit falls as messages are sent. Scaling keeps the sum of the credits at zero.
    double highest = credit.values().stream().mapToDouble(Double::doubleValue).max().orElse(0);
    if (highest > limit + 1) {
      credit.replaceAll((_, each) -> each * limit / highest);
    }
    Map<K, Double> earning = new HashMap<>(weights);
    earning
        .keySet()
        .removeIf(each -> !each.equals(member) && credit.getOrDefault(each, 0.0) >= limit);
    credit.putAll(owed(credit, earning));
    credit.merge(member, -1.0, Double::sum);
  }

  private Map<K, Double> of(String receiver, Map<K, Double> weights) {
    Map<K, Double> credit = credits.get(receiver);
    if (credit == null) {
      while (credits.size()
          >= Math.max(RECEIVERS_MIN, CREDITS_MAX / Math.max(start.size(), weights.size()))) {
        credits.pollFirstEntry();
      }
      credit = new HashMap<>(start);
      credits.put(receiver, credit);
      K first =
          Collections.max(owed(start, weights).entrySet(), Map.Entry.comparingByValue()).getKey();
      count(start, first, weights, CREDIT_MAX);
    }
    return credit;
  }
}
