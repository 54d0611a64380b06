package io.mailraft.delivery;

import io.mailraft.runtime.flow.Flow;
import java.time.Duration;
import java.util.Optional;

/**
 * A delivery that is assigned to this node for one attempt.
 *
 * @param messageId 18 hex digits
 * @param seq 1-based number of the recipient within the message
 * @param epoch lease epoch of the claim
 * @param zone sending zone
 * @param domain recipient domain, lower case A-label, or an address literal in brackets
 * @param recipient recipient address
 * @param message data that all deliveries of the message share; claims that arrive together share
 *     the instance if possible
 * @param attempts number of attempts before this one
 * @param lastSource source of the previous attempt if the host deferred it by greylisting, so that
 *     the same source is used again if possible; empty otherwise
 * @param others other nodes that may still get the delivery in this attempt
 * @param zoneChanges how often the delivery has changed its zone since the last attempt that kept
 *     the zone
 * @param keepsZone whether only an operator can move the delivery, as in the own zone of an account
 * @param dsn parameters for delivery status notifications
 * @param incidents crashes and stalls during earlier attempts of the message
 * @param flow sender and priority
 * @param weight weight of its tenant
 * @param uncounted part of the age of the message that does not count towards the expiry
 * @param lastReply reply of the previous attempt; empty if there was none
 */
public record Claim(
    String messageId,
    int seq,
    long epoch,
    String zone,
    String domain,
    String recipient,
    MessageMetadata message,
    int attempts,
    Optional<String> lastSource,
    OtherSources others,
    int zoneChanges,
    boolean keepsZone,
    DsnParameters dsn,
    Incidents incidents,
    Flow flow,
    int weight,
    Duration uncounted,
    String lastReply) {

  /**
   * Crashes and stalls of processes that worked on a message.
   *
   * @param round how often the message was released after it was held because of them
   * @param count incidents since then
   * @param isBlamed whether the last incident is blamed on this recipient, and there are others
   */
  public record Incidents(int round, int count, boolean isBlamed) {
    /** The state of almost all messages. */
    public static final Incidents NONE = new Incidents(0, 0, false);
  }

  /** Limits the effect of zones that pass mail to each other. */
  private static final int ZONE_CHANGES_MAX = 5;

  /** Creates a claim without parameters for delivery status notifications. */
  public Claim(
      String messageId,
      int seq,
      long epoch,
      String zone,
      String domain,
      String recipient,
      MessageMetadata message,
      int attempts,
      Optional<String> lastSource,
      OtherSources others) {
    this(
        messageId,
        seq,
        epoch,
        zone,
        domain,
        recipient,
        message,
        attempts,
        lastSource,
        others,
        0,
        false,
        DsnParameters.NONE,
        Incidents.NONE,
        Flow.DEFAULT,
        1,
        Duration.ZERO,
        "");
  }

  /**
   * Returns this claim with other data for its attempt.
   *
   * @param source source that is used if possible
   */
  public Claim with(MessageMetadata changed, Optional<String> source) {
    return new Claim(
        messageId,
        seq,
        epoch,
        zone,
        domain,
        recipient,
        changed,
        attempts,
        source,
        others,
        zoneChanges,
        keepsZone,
        dsn,
        incidents,
        flow,
        weight,
        uncounted,
        lastReply);
  }

  /** Begin of the message ids of probes. Ids of messages are hexadecimal. */
  private static final String PROBE = "probe-";

  /**
   * Returns a claim without a message, which ends with the reply to RCPT.
   *
   * @param number unique number of the probe
   * @param message envelope sender, and an empty message
   */
  public static Claim probe(
      long number,
      long epoch,
      String zone,
      String domain,
      String recipient,
      MessageMetadata message) {
    return new Claim(
        PROBE + number,
        1,
        epoch,
        zone,
        domain,
        recipient,
        message,
        0,
        Optional.empty(),
        OtherSources.NONE);
  }

  /** Returns whether the delivery can continue in another zone. */
  public boolean mayChangeZone() {
    return !isProbe() && !keepsZone && zoneChanges < ZONE_CHANGES_MAX;
  }

  /** Returns whether the delivery is a blind copy for the operator. */
  public boolean isCopy() {
    return flow.sender().isCopy();
  }

  /** Returns whether the claim has no message and ends with the reply to RCPT. */
  public boolean isProbe() {
    return messageId.startsWith(PROBE);
  }

  /** Other nodes that may still get a delivery in this attempt. */
  public enum OtherSources {
    /** No other node. This node attempts the delivery or defers it. */
    NONE,
    /**
     * Other nodes may be left. They get the delivery only if this node has no usable source, or
     * gets no answer from the receiver.
     */
    LEFT,
    /** All nodes that serve the zone. No node has returned the delivery yet. */
    ALL
  }

  /**
   * Returns the recipient as a transaction names it: with A-labels, unless it needs SMTPUTF8
   * anyway.
   */
  public String forwardPath() {
    return MessageMetadata.isBeyondAscii(recipient) && !message.needsSmtpUtf8(recipient)
        ? recipient.substring(0, recipient.lastIndexOf('@') + 1) + domain
        : recipient;
  }
}
