package io.mailraft.torture.check;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Check that single messages do not wait for a campaign to the same throttled receiver (I15).
 * Thread-safe.
 *
 * <p>The wait of a message is counted in deliveries of the campaign, so neither an outage nor a
 * busy machine lengthens it. A fault can still delay one message while other nodes continue the
 * campaign. The check therefore fails only if most messages of a kind have waited too long.
 */
public final class FairnessCheck {
  /** Deliveries of a campaign that may arrive while a single message waits. */
  public static final int WAIT_DELIVERIES_MAX = 50;

  private static final int MESSAGES_MIN = 3;
  private static final int LATE_PERCENT_MIN = 75;

  /** Kinds of messages that must not wait for a campaign. */
  public enum Kind {
    OTHER_SENDER("of another sender"),
    HIGH_PRIORITY("with the priority high");

    private final String description;

    Kind(String description) {
      this.description = description;
    }
  }

  private final Violations violations;
  private final Map<Kind, Integer> messages = new EnumMap<>(Kind.class);
  private final Map<Kind, Integer> late = new EnumMap<>(Kind.class);

  public FairnessCheck(Violations violations) {
    this.violations = violations;
  }

  /**
   * Records a message that was submitted during a campaign.
   *
   * @param deliveries deliveries of the campaign between the acceptance and the arrival of the
   *     message
   */
  public synchronized void onWaited(Kind kind, int deliveries) {
    messages.merge(kind, 1, Integer::sum);
    late.merge(kind, deliveries > WAIT_DELIVERIES_MAX ? 1 : 0, Integer::sum);
  }

  /** Runs the check, and returns the numbers for the log. Call this method once. */
  public synchronized String checkEnd() {
    List<String> results = new ArrayList<>();
    messages.forEach((kind, count) -> {
      int lateCount = late.getOrDefault(kind, 0);
      String result =
          "%d of %d messages %s waited for more than %d deliveries of a campaign"
              .formatted(lateCount, count, kind.description, WAIT_DELIVERIES_MAX);
      results.add(result);
      if (count >= MESSAGES_MIN && 100 * lateCount >= LATE_PERCENT_MIN * count) {
        violations.add(Check.FAIR, result);
      }
    });
    return results.isEmpty() ? "no campaign was measured" : String.join("; ", results);
  }
}
