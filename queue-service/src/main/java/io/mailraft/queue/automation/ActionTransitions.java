package io.mailraft.queue.automation;

import static io.mailraft.config.receiver.AutomationRule.FIRST_PAUSE;

import io.mailraft.api.actions.AutomationRule;
import io.mailraft.api.actions.RefusalCount;
import io.mailraft.api.actions.StoredAction;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.config.receiver.AutomationRule.Action;
import io.mailraft.config.value.Durations;
import io.mailraft.queue.control.AutomaticActionState;
import io.mailraft.runtime.flow.Sender;
import java.time.Duration;
import java.util.Optional;

/** Changes of automatic actions by refusals and by time, and their events. */
final class ActionTransitions {
  /** Steps in which a reduced rate doubles within the duration of its rule. */
  private static final int STEPS = 4;

  private static final double STEP_FACTOR = Math.pow(2, 1.0 / STEPS);
  private static final String TIME_OVER = "its time is over";

  /**
   * The rates of all receivers rise at multiples of this time, because all nodes review their
   * connections after each change.
   */
  private static final long STEP_MILLIS = Duration.ofSeconds(10).toMillis();

  /** Time by which a node may start a test earlier than the leader expects it. */
  private static final long CLOCK_DIFFERENCE_MILLIS = 1000;

  private ActionTransitions() {}

  private static long stepEnd(long nowMillis, long durationMillis) {
    long end = nowMillis + durationMillis / STEPS;
    return durationMillis / STEPS < STEP_MILLIS
        ? end
        : Math.ceilDiv(end, STEP_MILLIS) * STEP_MILLIS;
  }

  /** Returns an action that has started, or was in force and continues. */
  static StoredAction started(Optional<StoredAction> current, RefusalCount count, long nowMillis) {
    Optional<StoredAction> active = current.filter(action -> action.getEndedBy().isEmpty());
    if (active.isPresent()
        && nowMillis - active.get().getChangedMillis() < RefusalWindows.SETTLING.toMillis()) {
      return active.get(); // Another leader was faster.
    }
    boolean endsByTest = endsByTest(count.getRule());
    if (endsByTest && active.isPresent() && nowMillis < active.get().getUntilMillis()) {
      return active.get(); // No test has failed: the mail was sent before the pause.
    }
    StoredAction.Builder action =
        active
            .map(StoredAction::toBuilder)
            .orElseGet(() -> StoredAction.newBuilder().setSinceMillis(nowMillis))
            .setRule(count.getRule())
            .setZone(count.getZone())
            .setSite(count.getSite())
            .setSource(count.getSource())
            .setSender(count.getSender())
            .setDomain(count.getDomain())
            .setReply(count.getReply())
            .setChangedMillis(nowMillis);
    long durationMillis = count.getRule().getDurationMillis();
    if (endsByTest) {
      long pauseMillis =
          active
              .map(before -> 2 * (before.getUntilMillis() - before.getChangedMillis()))
              .orElse(FIRST_PAUSE.toMillis());
      return action.setUntilMillis(nowMillis + Math.min(pauseMillis, durationMillis)).build();
    }
    if (!count.getRule().getAction().equals(Action.SLOW_DOWN.id())) {
      return action.setUntilMillis(durationMillis == 0 ? 0 : nowMillis + durationMillis).build();
    }
    int rate =
        active.isPresent()
            ? active.get().getRatePerMinute() / 2
            : Math.max(count.getSentPerMinute() / 2, count.getAcceptedPerMinute());
    return action
        .setRatePerMinute(Math.max(1, rate))
        .setFullPerMinute(Math.max(action.getFullPerMinute(), count.getSentPerMinute()))
        .setUntilMillis(stepEnd(nowMillis, durationMillis))
        .build();
  }

  private static boolean endsByTest(AutomationRule rule) {
    return AutomaticActionState.rule(rule).filter(known -> known.endsByTest()).isPresent();
  }

  /**
   * Returns an action after its site has accepted a message from its source. A report that is older
   * than the last failed test changes nothing.
   */
  static StoredAction passedTest(StoredAction action, long nowMillis) {
    return action.getEndedBy().isEmpty()
            && action.getUntilMillis() <= nowMillis + CLOCK_DIFFERENCE_MILLIS
        ? action.toBuilder().setEndedBy("the receiver has accepted mail from the source").build()
        : action;
  }

  /**
   * Returns whether an action ends, or its rate rises. Without mail for a test, a pause is
   * forgotten after the duration of its rule.
   */
  static boolean isTimeOver(StoredAction action, long nowMillis) {
    return action.getUntilMillis() != 0
        && action.getUntilMillis() <= nowMillis
        && (!endsByTest(action.getRule())
            || action.getUntilMillis() + action.getRule().getDurationMillis() <= nowMillis);
  }

  /** Returns an action after the time that it has reached. */
  static StoredAction next(StoredAction action, long nowMillis) {
    if (!action.getEndedBy().isEmpty() || !isTimeOver(action, nowMillis)) {
      return action;
    }
    int rate =
        (int) Math.min(Integer.MAX_VALUE, Math.ceil(action.getRatePerMinute() * STEP_FACTOR));
    if (action.getRatePerMinute() == 0 || rate >= action.getFullPerMinute()) {
      return action.toBuilder().setEndedBy(TIME_OVER).build();
    }
    return action.toBuilder()
        .setRatePerMinute(rate)
        .setUntilMillis(stepEnd(nowMillis, action.getRule().getDurationMillis()))
        .build();
  }

  /** Returns the reason of an action, for people. */
  static String reason(AutomationRule rule, String domain, String reply) {
    String category = AutomaticActionState.when(rule) + (domain.isEmpty() ? "" : " at " + domain);
    String time = Durations.format(Duration.ofMillis(rule.getWithinMillis()));
    if (!rule.getOutage().isEmpty()) {
      return "%s for %s: %s".formatted(category, time, reply);
    }
    return rule.getTimes() == 1
        ? category + ": " + reply
        : "%d times %s within %s: %s".formatted(rule.getTimes(), category, time, reply);
  }

  /** Returns the event for the start or end of an action. */
  static AddClusterEvent event(StoredAction action, ClusterEventKind kind) {
    Sender sender = Sender.parse(action.getSender());
    AddClusterEvent.Builder event =
        AddClusterEvent.newBuilder()
            .setKind(kind)
            .setAction(action.getRule().getAction())
            .setZone(action.getZone())
            .setReceiver(action.getSite())
            .setSource(action.getSource())
            .setDomain(sender.domain())
            .setAccount(sender.userName())
            .setCategory(action.getRule().getCategory());
    return kind == ClusterEventKind.ACTION_ENDED
        ? event
            .setText(
                action.getEndedBy()
                    + (action.getDomain().isEmpty() ? "" : " (at " + action.getDomain() + ")"))
            .build()
        : event
            .setText(reason(action.getRule(), action.getDomain(), action.getReply()))
            .setUntilMillis(
                action.getRatePerMinute() > 0 || endsByTest(action.getRule())
                    ? 0
                    : action.getUntilMillis())
            .build();
  }
}
