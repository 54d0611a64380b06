package io.mailraft.delivery;

import java.util.List;

/**
 * Permits to start sends under the cluster's rate limits. Counters are named by {@link
 * io.mailraft.config.receiver.Throttle#counter} and {@link
 * io.mailraft.config.receiver.Throttle#zoneCounter}; only counters with a rate are passed.
 *
 * <p>All methods can be called from any thread and under locks. They do not block, and do not run
 * callbacks before they return.
 */
public interface SendPermits {

  /**
   * Takes permits to start sends now, under all of the counters. The sends must start at once;
   * permits cannot be stored.
   *
   * @param most maximum number of permits, at least 1
   * @return 0 to most
   */
  int take(List<String> counters, int most);

  /**
   * Returns whether {@link #take} would return a permit now. No connection is opened without
   * permits.
   */
  boolean ready(List<String> counters);

  /**
   * Requests permits, after {@link #take} returned fewer than were needed or {@link #ready}
   * returned false.
   *
   * @param sends total number of waiting sends, at least 1; called again if the number changes much
   * @param room called once, on another thread, when {@link #take} should be tried again; replaces
   *     an earlier callback for the same counters
   */
  void await(List<String> counters, int sends, Runnable room);

  /**
   * Returns whether a warm-up has no sends left for the day, as far as this node knows.
   *
   * @param warmUpCounter name from {@link io.mailraft.config.zone.WarmUpKey#counter}
   */
  boolean spent(String warmUpCounter);

  /**
   * Lets this node use sends of a warm-up again on the same day, because they delivered nothing.
   */
  default void giveBack(String warmUpCounter, int sends) {}
}
