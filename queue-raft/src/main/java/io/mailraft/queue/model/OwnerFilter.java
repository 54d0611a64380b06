package io.mailraft.queue.model;

import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import java.util.Optional;

/**
 * Selection of messages by their owner. {@code QueueBrowser}, {@code MessageHistory} and {@code
 * MessageOperations} treat messages outside their selection as unknown. Only {@link #ALL} includes
 * the blind copies of messages.
 *
 * @param all whether all messages are selected
 * @param owner otherwise, their owner; empty for messages without one
 * @param apiKey the only API key of their submissions, or an empty text for those without one.
 *     Counts of messages ignore it
 */
public record OwnerFilter(boolean all, Optional<String> owner, Optional<String> apiKey) {
  /** All messages. */
  public static final OwnerFilter ALL = new OwnerFilter(true, Optional.empty(), Optional.empty());

  /** Messages that clients without an account submitted. */
  public static final OwnerFilter WITHOUT_OWNER =
      new OwnerFilter(false, Optional.empty(), Optional.empty());

  /** Returns a filter for the messages of the account with an id. */
  public static OwnerFilter of(String account) {
    return new OwnerFilter(false, Optional.of(account), Optional.empty());
  }

  /** Returns a filter for the messages that an account has submitted with one API key. */
  public static OwnerFilter of(String account, String apiKey) {
    return new OwnerFilter(false, Optional.of(account), Optional.of(apiKey));
  }

  /** Returns whether a message is in the selection. */
  public boolean includes(Envelope envelope) {
    return all
        || (MessageOwner.of(envelope).equals(owner)
            && apiKey.map(envelope.getApiKey()::equals).orElse(true));
  }

  /** Returns whether a delivery of a message in the selection is in the selection, too. */
  public boolean includes(StoredDelivery delivery) {
    return all || !delivery.getCopy();
  }

  /**
   * Returns whether the selection has a part of a message.
   *
   * @param seq sequence number of a delivery; 0 for the message as a whole
   */
  public boolean includes(StoredMessage message, int seq) {
    return all || (includes(message.getEnvelope()) && seq <= ownDeliveries(message));
  }

  /**
   * Returns the end of the selected deliveries of a message, Unix milliseconds; 0 if it is open.
   */
  public long endedMillis(StoredMessage message) {
    return all || message.getOwnEndedMillis() == 0
        ? message.getEndedMillis()
        : message.getOwnEndedMillis();
  }

  /**
   * Returns the number of the deliveries of a message without its blind copies, which come last.
   */
  public static int ownDeliveries(StoredMessage message) {
    return message.getRecipients() - message.getCopies();
  }

  /** Returns whether an event without a message is in the selection. */
  public boolean includes(AddClusterEvent event) {
    return all || event.getAccountId().equals(owner.orElse(""));
  }
}
