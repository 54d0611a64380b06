package io.mailraft.queue.control;

import io.mailraft.api.actions.StoredAction;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.config.receiver.Outage;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.config.receiver.ReceiverActions;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.config.receiver.RuleTrigger;
import io.mailraft.config.value.Rate;
import io.mailraft.runtime.flow.Sender;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Automatic actions for receivers. Immutable.
 *
 * @param all values of the key-value store by key, including actions that have ended
 * @param active actions that are in force
 */
public record AutomaticActionState(Map<String, StoredAction> all, ReceiverActions active) {
  /** Namespace in the key-value store. */
  public static final Namespace<StoredAction> NAMESPACE =
      Namespace.of("actions", StoredAction.parser(), EntryBackup.BACKUP_INCLUDED);

  /** No action. */
  public static final AutomaticActionState NONE = of(Map.of());

  static AutomaticActionState of(Map<String, StoredAction> all) {
    return new AutomaticActionState(
        // Map.copyOf needs quadratic time for sites with the same hash.
        Collections.unmodifiableMap(new HashMap<>(all)),
        new ReceiverActions(
            new TreeMap<>(all)
                .entrySet().stream()
                    .filter(entry -> entry.getValue().getEndedBy().isEmpty())
                    .flatMap(entry -> action(entry.getKey(), entry.getValue()).stream())
                    .toList()));
  }

  /** Returns the stored form of a rule. */
  public static io.mailraft.api.actions.AutomationRule stored(AutomationRule rule) {
    var row = io.mailraft.api.actions.AutomationRule.newBuilder();
    switch (rule.when()) {
      case ReplyCategory category ->
          row.setCategory(io.mailraft.api.log.ReplyCategory.valueOf(category.name()));
      case Outage outage -> row.setOutage(outage.id());
    }
    return row.setTimes(rule.times())
        .setWithinMillis(rule.within().toMillis())
        .setAction(rule.action().id())
        .setDurationMillis(rule.duration().map(Duration::toMillis).orElse(0L))
        .setZone(rule.zone().orElse(""))
        .build();
  }

  /** Returns the category or the outage of a rule, as in the cluster document. */
  public static String when(io.mailraft.api.actions.AutomationRule row) {
    return row.getOutage().isEmpty()
        ? row.getCategory().name().toLowerCase(Locale.ROOT)
        : row.getOutage();
  }

  /** Returns a rule; empty if a newer version has written it. */
  public static Optional<AutomationRule> rule(io.mailraft.api.actions.AutomationRule row) {
    String id = when(row);
    Optional<RuleTrigger> when =
        RuleTrigger.all().stream().filter(one -> one.id().equals(id)).findFirst();
    Optional<AutomationRule.Action> action =
        Arrays.stream(AutomationRule.Action.values())
            .filter(one -> one.id().equals(row.getAction()))
            .findFirst();
    return when.isEmpty() || action.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new AutomationRule(
                when.get(),
                row.getTimes(),
                Duration.ofMillis(row.getWithinMillis()),
                action.get(),
                Optional.of(row.getDurationMillis())
                    .filter(millis -> millis > 0)
                    .map(Duration::ofMillis),
                Optional.of(row.getZone()).filter(zone -> !zone.isEmpty())));
  }

  private static Optional<ReceiverAction> action(String key, StoredAction row) {
    return rule(row.getRule())
        .map(rule ->
            new ReceiverAction(
                key,
                rule,
                row.getZone(),
                row.getSite(),
                row.getSource(),
                row.getRatePerMinute() == 0
                    ? Optional.empty()
                    : Optional.of(new Rate(row.getRatePerMinute(), Duration.ofMinutes(1))),
                row.getReply(),
                row.getSinceMillis(),
                row.getUntilMillis(),
                Optional.of(row.getSender()).filter(text -> !text.isEmpty()).map(Sender::parse),
                Optional.of(row.getDomain()).filter(domain -> !domain.isEmpty())));
  }
}
