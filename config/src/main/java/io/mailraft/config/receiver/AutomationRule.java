package io.mailraft.config.receiver;

import io.mailraft.config.value.Durations;
import java.time.Duration;
import java.util.Optional;

/**
 * Rule of {@code automation}: what follows if a receiver refuses mail repeatedly, or during an
 * outage.
 *
 * @param when category of the refusals, or the outage
 * @param times number of refusals in the whole cluster, at least 1
 * @param within time in which they must occur, or for which the outage must last
 * @param action what follows
 * @param duration how long the action lasts, or the longest time between two tests; empty: {@code
 *     blocklistPause}, or as long as the zone is unserved
 * @param zone zone through which the mail continues; only for {@link Action#CHANGE_ZONE}
 */
public record AutomationRule(
    RuleTrigger when,
    int times,
    Duration within,
    Action action,
    Optional<Duration> duration,
    Optional<String> zone) {

  /**
   * Registered domains whose refusals after RCPT or the content concern their whole site. Fewer
   * domains speak only for themselves, because providers let their customers write refusals.
   */
  public static final int CONFIRMING_DOMAINS = 3;

  /** Mailboxes whose refusals show that other mail for their domain would be refused, too. */
  public static final int CONFIRMING_MAILBOXES = 3;

  /** Time until the first test of a blocklisted source. */
  public static final Duration FIRST_PAUSE = Duration.ofMinutes(2);

  /** What a rule does. */
  public enum Action {
    /** Sends less mail of the zone to the receiver. The rate then recovers step by step. */
    SLOW_DOWN,
    /** Does not use the refused source for the receiver. */
    PAUSE_SOURCE,
    /** Delivers the mail of the zone for the receiver through another zone. */
    CHANGE_ZONE,
    /** Suspends the site: no zone delivers to it. */
    SUSPEND,
    /** Raises an event, and changes nothing else. */
    ALERT,
    /** Nothing. Replaces a built-in rule. */
    NOTHING;

    /** Returns the name in the cluster document, like {@code slow_down}. */
    public String id() {
      return name().toLowerCase(java.util.Locale.ROOT);
    }
  }

  /**
   * Returns whether the action is a pause that an accepted message ends. One message says nothing
   * about refusals of other categories, such as spam.
   */
  public boolean endsByTest() {
    return action == Action.PAUSE_SOURCE && when == ReplyCategory.IP_BLOCKLISTED;
  }

  /** Returns the rule as it is written in a document. */
  @Override
  public String toString() {
    StringBuilder text = new StringBuilder("{ when: ").append(when.id());
    if (when instanceof Outage) {
      return "%s, after: %s, do: %s, zone: %s }"
          .formatted(text, Durations.format(within), action.id(), zone.orElseThrow());
    }
    if (action != Action.NOTHING) {
      text.append(", times: ").append(times).append(", within: ").append(Durations.format(within));
    }
    text.append(", do: ").append(action.id());
    zone.ifPresent(name -> text.append(", zone: ").append(name));
    duration.ifPresent(time -> text.append(", for: ").append(Durations.format(time)));
    return text.append(" }").toString();
  }
}
