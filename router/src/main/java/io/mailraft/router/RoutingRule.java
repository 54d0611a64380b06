package io.mailraft.router;

/** Rules that select a zone, in their default order. */
public enum RoutingRule {
  /** The account of the message has its own zone. */
  OWN_ZONE("own zone of the account"),
  /** The X-Sending-Zone header names a zone. */
  SENDING_ZONE("X-Sending-Zone"),

  /** A header has a value that a zone lists. */
  ROUTING_HEADERS("routingHeaders"),
  /** A zone lists the envelope sender. */
  SENDERS("senders"),
  /** A zone lists the sender's domain. */
  SENDER_DOMAINS("senderDomains"),
  /** A zone lists the recipient. */
  RECIPIENTS("recipients"),
  /** A zone lists the recipient's domain. */
  RECIPIENT_DOMAINS("recipientDomains"),
  /** The client's address is in a network that a zone lists. */
  ORIGIN_ADDRESSES("originAddresses"),
  /** No other rule matched. */
  DEFAULT("default");

  private final String key;

  RoutingRule(String key) {
    this.key = key;
  }

  /** Returns the name of the rule for operators: the header, the key of a zone, or the zone. */
  public String key() {
    return key;
  }
}
