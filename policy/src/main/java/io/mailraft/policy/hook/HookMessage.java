package io.mailraft.policy.hook;

import io.mailraft.mail.header.EditableHeaders;
import io.mailraft.plugin.Client;
import java.util.List;

/**
 * State of a message between two hooks. Nobody changes it: each hook gets a copy, and its changes
 * become a new state after it has returned.
 *
 * @param id id that the message gets in the queue
 * @param sender reverse path without brackets; empty for the null sender
 * @param recipients at least one, without duplicates
 * @param recipientsMax limit for the number of recipients
 * @param headers header section, which must only be copied
 * @param routes routes of the cluster document for the message as it was received
 * @param decision decision about the whole message
 * @param copies blind copies for the operator, without duplicates
 */
public record HookMessage(
    String id,
    Client client,
    String sender,
    List<RecipientAddress> recipients,
    int recipientsMax,
    EditableHeaders headers,
    Routes routes,
    HookDecision decision,
    List<RecipientAddress> copies) {

  /**
   * Recipients that hooks can add to a message that has as many as its listener allows. Also the
   * limit of its blind copies.
   */
  public static final int ADDED_RECIPIENTS_MAX = 1_000;

  /** Routes of a message. */
  @FunctionalInterface
  public interface Routes {
    /** Returns the name of the zone for a recipient. */
    String zone(RecipientAddress recipient);
  }

  public HookMessage {
    recipients = List.copyOf(recipients);
    copies = List.copyOf(copies);
  }
}
