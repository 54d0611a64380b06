package io.mailraft.config.quota;

import io.mailraft.config.value.Rate;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;

/**
 * One entry of {@code quotas}: limits on the mail that an account or a sender domain may submit.
 *
 * @param entry key of the entry in the document: an account, a domain pattern, or {@code default}
 * @param messages limits on messages per minute, hour and day; each period at most once
 * @param recipients limits on recipients, likewise
 * @param highPriority limits on recipients with the priority high, likewise; only for accounts
 */
public record Quota(
    String entry, List<Rate> messages, List<Rate> recipients, List<Rate> highPriority) {

  /** Units that a quota counts. */
  public enum Unit {
    /** Counts each message once. */
    MESSAGES,
    /** Counts each delivery of a message. */
    RECIPIENTS,
    /**
     * Counts each delivery with the priority high. Further ones get the normal priority instead of
     * a refusal.
     */
    HIGH_PRIORITY
  }

  /** Key of the entry for accounts or domains without an entry. */
  public static final String DEFAULT = "default";

  public Quota {
    messages = List.copyOf(messages);
    recipients = List.copyOf(recipients);
    highPriority = List.copyOf(highPriority);
  }

  /** Returns the limits of a unit. */
  public List<Rate> limits(Unit unit) {
    return switch (unit) {
      case MESSAGES -> messages;
      case RECIPIENTS -> recipients;
      case HIGH_PRIORITY -> highPriority;
    };
  }

  /** Returns the limit of a unit for a period; empty if there is none. */
  public OptionalInt limit(Unit unit, Duration period) {
    return limits(unit).stream()
        .filter(limit -> limit.period().equals(period))
        .mapToInt(Rate::count)
        .findFirst();
  }

  /** Returns whether this entry has no limits, which makes it an exception from {@code default}. */
  public boolean unlimited() {
    return messages.isEmpty() && recipients.isEmpty() && highPriority.isEmpty();
  }
}
