package io.mailraft.config.quota;

import io.mailraft.config.value.Rate;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.Function;

/**
 * One entry of {@code quotas}: limits on the mail that an account or a sender domain may submit.
 *
 * @param entry key of the entry in the document: an account, a domain pattern, or {@code default}
 * @param messages limits on messages per minute, hour and day; each period at most once
 * @param recipients limits on recipients, likewise
 * @param highPriority limits on recipients with the priority high, likewise; only for accounts
 * @param kibibytes limits on the size of the messages, likewise
 */
public record Quota(
    String entry,
    List<Rate> messages,
    List<Rate> recipients,
    List<Rate> highPriority,
    List<Rate> kibibytes) {

  /** Units that a quota counts. */
  public enum Unit {
    /** Counts each message once. */
    MESSAGES,
    /** Counts each delivery of a message. */
    RECIPIENTS,
    /** Counts the size of each message once, rounded up. */
    KIBIBYTES,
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
    kibibytes = List.copyOf(kibibytes);
  }

  /** Creates an entry without limits on the size. */
  public Quota(String entry, List<Rate> messages, List<Rate> recipients, List<Rate> highPriority) {
    this(entry, messages, recipients, highPriority, List.of());
  }

  /**
   * Returns this entry with the limits of another one for the units without own limits. An
   * unlimited entry stays so.
   */
  Quota completedBy(Quota other) {
    Function<Unit, List<Rate>> merged =
        unit -> (limits(unit).isEmpty() ? other : this).limits(unit);
    return unlimited()
        ? this
        : new Quota(
            entry,
            merged.apply(Unit.MESSAGES),
            merged.apply(Unit.RECIPIENTS),
            merged.apply(Unit.HIGH_PRIORITY),
            merged.apply(Unit.KIBIBYTES));
  }

  /** Returns the limits of a unit. */
  public List<Rate> limits(Unit unit) {
    return switch (unit) {
      case MESSAGES -> messages;
      case RECIPIENTS -> recipients;
      case HIGH_PRIORITY -> highPriority;
      case KIBIBYTES -> kibibytes;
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
    return messages.isEmpty()
        && recipients.isEmpty()
        && highPriority.isEmpty()
        && kibibytes.isEmpty();
  }
}
