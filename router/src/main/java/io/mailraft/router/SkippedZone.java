package io.mailraft.router;

/**
 * A zone that a rule selected but that could not be used.
 *
 * @param zone name of the zone; if the message names it, shortened and without control characters
 * @param rule the rule that selected it
 * @param reason why it was skipped
 */
public record SkippedZone(String zone, RoutingRule rule, Reason reason) {

  /** Reasons for skipping a zone. */
  public enum Reason {
    /** No zone has this name, or the zone belongs to other accounts. */
    UNKNOWN("unknown"),
    /** X-Sending-Zone is not evaluated for messages from this client. */
    NOT_TRUSTED("not trusted"),
    /** Nothing takes mail out of the own zone of its account. */
    OWN_ZONE("the account has its own zone");

    private final String text;

    Reason(String text) {
      this.text = text;
    }

    /** Returns the reason as text. */
    public String text() {
      return text;
    }
  }
}
