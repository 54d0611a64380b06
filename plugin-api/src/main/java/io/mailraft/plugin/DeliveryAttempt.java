package io.mailraft.plugin;

import java.util.List;
import java.util.Map;

/** Attempt to deliver a message to one recipient, before the connection. */
public interface DeliveryAttempt {

  /** Returns the id of the message. */
  String id();

  /** Returns the account that submitted the message; empty if none. */
  String account();

  /** Returns the reverse path without brackets; empty for the null sender. */
  String sender();

  /** Returns the address of the recipient. */
  String recipient();

  /** Returns the name of the zone. */
  String zone();

  /** Returns the number of earlier attempts. */
  int earlierAttempts();

  /** Returns the source addresses of this node in the zone, as text. */
  List<String> sources();

  /**
   * Selects the source address.
   *
   * @throws IllegalArgumentException if it is not one of {@link #sources}
   */
  void useSource(String address);

  /**
   * Adds fields at the top of the header section, for this attempt only. They are signed.
   *
   * @throws IllegalArgumentException if a name or value is not valid in a header section
   */
  void addHeaders(Map<String, String> fields);

  /**
   * Selects the DKIM key that signs the message.
   *
   * @param domain signing domain
   * @param selector selector of a stored key of this domain; an empty selector has no effect
   */
  void signWith(String domain, String selector);
}
