package io.mailraft.queue.model;

import io.mailraft.api.admin.StoredSuppression;
import io.mailraft.api.admin.Suppression;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.config.value.ListNames;
import io.mailraft.runtime.text.AsciiCase;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * Entry of the suppression list.
 *
 * @param address canonical address or domain
 * @param account id of the account whose mail is not sent there; empty if the entry applies to all
 *     mail, or with a list to mail without an account
 * @param list list whose mail is not sent there; {@code *} for all lists; empty if the entry
 *     applies to any mail of the account
 * @param stored reason, source, start and end
 */
public record SuppressionEntry(
    String address, String account, String list, StoredSuppression stored) {
  /** Reason of entries for bounces. */
  public static final String BOUNCE = ReplyCategory.RECIPIENT_UNKNOWN.id();

  /** Reason of entries for complaints. */
  public static final String COMPLAINT = "complaint";

  /** Reason of entries for unsubscriptions. */
  public static final String UNSUBSCRIBED = "unsubscribed";

  private static final String SINCE = " is on the suppression list since ";
  private static final String FOR_LISTS = ", for ";
  private static final String REASON = ", reason: ";

  /** Cause of a suppressed delivery; the strongest one first. */
  public enum Cause {
    COMPLAINT,
    /** The recipient has unsubscribed, or the entry is for a list. */
    UNSUBSCRIPTION,
    /** A bounce, or the decision of an account or an operator. */
    OTHER
  }

  /** Returns the entry with the id of its account. People get {@code SuppressionAccounts#shown}. */
  public Suppression toProto() {
    return Suppression.newBuilder()
        .setAddress(address)
        .setAccount(account)
        .setList(list)
        .setReason(stored.getReason())
        .setSource(stored.getSource())
        .setSinceMillis(stored.getSinceMillis())
        .setUntilMillis(stored.getUntilMillis())
        .build();
  }

  /** Returns the domain of the address, or the domain that the entry is for. */
  public String domain() {
    return SuppressedAddress.domainOf(address);
  }

  /** Returns whether the entry has ended at a time in Unix milliseconds. */
  public boolean hasEnded(long nowMillis) {
    return stored.getUntilMillis() != 0 && stored.getUntilMillis() <= nowMillis;
  }

  /** Returns whether the entry is in force, and stands for a complaint or an unsubscription. */
  public boolean isByRecipient(long nowMillis) {
    return !hasEnded(nowMillis) && hasReasonOfRecipient();
  }

  private boolean hasReasonOfRecipient() {
    return isReasonOfRecipient(stored.getReason());
  }

  public static boolean isReasonOfRecipient(String reason) {
    return isSameReason(reason, COMPLAINT) || isSameReason(reason, UNSUBSCRIBED);
  }

  /** Returns whether the entry has a reason, in any case. */
  public boolean hasReason(String reason) {
    return isSameReason(stored.getReason(), reason);
  }

  private static boolean isSameReason(String one, String other) {
    return AsciiCase.equal(one.strip(), other.strip());
  }

  /** Returns the cause of the deliveries that the entry suppresses. */
  public Cause cause() {
    if (hasReason(COMPLAINT)) {
      return Cause.COMPLAINT;
    }
    return isOptOut() ? Cause.UNSUBSCRIPTION : Cause.OTHER;
  }

  /**
   * Returns whether the recipient does not want the mail. An entry for a list counts with any
   * reason, because applications add such entries for their own unsubscriptions.
   */
  public boolean isOptOut() {
    return hasReasonOfRecipient() || !list.isEmpty();
  }

  /** Returns the reason of a suppressed delivery, in the form of an SMTP reply. */
  public String refusal() {
    StringBuilder text = new StringBuilder("550 5.7.1 Not sent: ").append(address);
    text.append(SINCE)
        .append(Instant.ofEpochMilli(stored.getSinceMillis()).truncatedTo(ChronoUnit.SECONDS));
    if (!list.isEmpty()) {
      text.append(FOR_LISTS).append(list.equals(ListNames.ANY) ? "all lists" : "the list " + list);
    }
    if (!stored.getReason().isEmpty()) {
      // causeOf reads the reason from this text.
      String reason = stored.getReason();
      text.append(REASON).append(hasReasonOfRecipient() ? AsciiCase.lower(reason.strip()) : reason);
    }
    if (!stored.getSource().isEmpty()) {
      text.append(", added by: ").append(stored.getSource());
    }
    return text.toString();
  }

  /** Returns the cause that a {@link #refusal} names. Timelines store only this text. */
  public static Cause causeOf(String refusal) {
    // The address comes before, and can contain commas.
    String details = refusal.substring(Math.max(0, refusal.indexOf(SINCE))) + ",";
    if (details.contains(REASON + COMPLAINT + ",")) {
      return Cause.COMPLAINT;
    }
    return details.contains(REASON + UNSUBSCRIBED + ",")
            || details.startsWith(FOR_LISTS, details.indexOf(','))
        ? Cause.UNSUBSCRIPTION
        : Cause.OTHER;
  }
}
