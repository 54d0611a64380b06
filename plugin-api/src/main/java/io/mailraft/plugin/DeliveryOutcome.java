package io.mailraft.plugin;

/**
 * Outcome of an attempt to deliver a message to one recipient.
 *
 * @param id id of the message
 * @param account account that submitted the message; empty if none
 * @param sender reverse path without brackets; empty for the null sender
 * @param recipient address of the recipient
 * @param zone name of the zone
 * @param result what happened
 * @param category category of a refusal, such as {@code recipient_unknown}; otherwise empty
 * @param reply last reply of the remote host, or the reason without one
 */
public record DeliveryOutcome(
    String id,
    String account,
    String sender,
    String recipient,
    String zone,
    Result result,
    String category,
    String reply) {

  /** Result of an attempt. */
  public enum Result {
    /** The remote host has accepted the message. */
    DELIVERED,
    /** Another attempt follows. */
    DEFERRED,
    /** The delivery has failed for ever. */
    BOUNCED,
    /** The mail was not sent, because the recipient is on the suppression list. */
    SUPPRESSED
  }
}
