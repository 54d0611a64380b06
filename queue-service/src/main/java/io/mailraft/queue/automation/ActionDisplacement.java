package io.mailraft.queue.automation;

import io.mailraft.api.actions.StoredAction;
import io.mailraft.config.value.SitePattern;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Choice of the automatic action that ends if a new one would exceed the limit. Anybody can create
 * many MX hosts that refuse mail. So an action of the domain with the most actions ends.
 */
final class ActionDisplacement {
  private static final int LABELS = 2;

  /** Actions for one recipient domain come first, because a site can have any number of them. */
  private static final Comparator<StoredAction> LEAST_NEEDED =
      Comparator.<StoredAction, Boolean>comparing(action -> action.getDomain().isEmpty())
          .thenComparingLong(StoredAction::getUntilMillis);

  private ActionDisplacement() {}

  /**
   * Returns the key of the action that ends; empty if no domain has more actions than that of the
   * new action.
   *
   * @param actions all actions by key
   * @param site site of the new action
   */
  static Optional<String> of(Map<String, StoredAction> actions, String site) {
    Map<String, Integer> byDomain = new HashMap<>();
    actions.values().forEach(action -> byDomain.merge(domain(action.getSite()), 1, Integer::sum));
    return byDomain.entrySet().stream()
        .max(Map.Entry.comparingByValue())
        .filter(largest -> largest.getValue() > byDomain.getOrDefault(domain(site), 0))
        .flatMap(largest ->
            actions.entrySet().stream()
                .filter(action -> domain(action.getValue().getSite()).equals(largest.getKey()))
                .min(Map.Entry.comparingByValue(LEAST_NEEDED)))
        .map(Map.Entry::getKey);
  }

  /** Returns the last two labels of a host name, or an address. */
  private static String domain(String site) {
    String host = SitePattern.withoutPort(site);
    if (host.isEmpty()
        || host.indexOf(':') >= 0
        || Character.isDigit(host.charAt(host.length() - 1))) {
      return host;
    }
    int start = host.length();
    for (int label = 0; label < LABELS && start > 0; label++) {
      start = host.lastIndexOf('.', start - 1);
    }
    return host.substring(start + 1);
  }
}
