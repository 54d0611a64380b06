package io.mailraft.queue.health;

import io.mailraft.api.link.HealthReport;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.value.ByteSizes;
import io.mailraft.config.value.Durations;
import io.mailraft.config.value.EnumNames;
import io.mailraft.queue.model.QueueSettings;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Settings of a node that must be equal on all nodes, because they affect mail that other nodes
 * have accepted. A difference is only reported, so that a setting can be changed on one node after
 * the other.
 */
public final class SharedSettings {
  /** Key of the number of shards that a node has. The setting applies only at the first start. */
  public static final String SHARDS = "cluster.shards";

  private SharedSettings() {}

  /** Returns the values by their keys in {@code mailraft.yaml}. Equal values have equal texts. */
  public static Map<String, String> of(QueueSettings settings) {
    return Map.of(
        "cluster.electionTimeout", Durations.format(settings.cluster().electionTimeout()),
        "cluster.leaseTerm", Durations.format(settings.cluster().leaseTerm()),
        "delivery.expireAfter",
            Durations.format(settings.receivers().get(ReceiverKey.EXPIRE_AFTER)),
        "delivery.retry",
            settings.receivers().get(ReceiverKey.RETRY).waits().stream()
                .map(Durations::format)
                .toList()
                .toString(),
        "delivery.tls", EnumNames.of(settings.receivers().get(ReceiverKey.TLS)),
        "queue.keepCompletedIds", Durations.format(settings.queue().keepCompletedIds()),
        "queue.timeline.keep", Durations.format(settings.queue().timeline().keep()),
        "queue.timeline.maxBytes", ByteSizes.format(settings.queue().timeline().maxBytes()),
        "queue.uploadTimeout", Durations.format(settings.queue().uploadTimeout()));
  }

  /** Returns a notice for each key whose value differs between those nodes that have a report. */
  public static List<String> differences(Collection<String> nodes, HealthReports reports) {
    Map<String, Map<String, List<String>>> nodesByKeyAndValue = new TreeMap<>();
    for (String node : nodes) {
      reports
          .of(node)
          .map(HealthReport::getSettingsMap)
          .orElse(Map.of())
          .forEach((key, value) ->
              nodesByKeyAndValue
                  .computeIfAbsent(key, _ -> new TreeMap<>())
                  .computeIfAbsent(value, _ -> new ArrayList<>())
                  .add(node));
    }
    return nodesByKeyAndValue.entrySet().stream()
        .filter(key -> key.getValue().size() > 1)
        .map(key -> notice(key.getKey(), key.getValue()))
        .toList();
  }

  private static String notice(String key, Map<String, List<String>> nodesByValue) {
    return nodesByValue.entrySet().stream()
        .map(value -> value.getKey() + " on " + String.join(", ", value.getValue()))
        .collect(
            Collectors.joining(
                " and ",
                key + " is ",
                key.equals(SHARDS)
                    ? "; if this lasts, run \"mailraft shard increase --to N\" with the largest number, on a node that has fewer"
                    : "; set the same value on all nodes, and restart those that you change, one at a time"));
  }
}
