package io.mailraft.queue.model;

import io.mailraft.api.stored.StoredEvent;

/**
 * An event of a message.
 *
 * @param message the message
 * @param position position in the timeline, from which a client can request the following events
 * @param recipient address of the delivery; empty if the event belongs to a whole message with
 *     several recipients
 * @param what the stored event
 */
public record MessageEvent(
    MessageSummary message, String position, String recipient, StoredEvent what) {

  /** Returns whether the event concerns a blind copy, which only operators may know of. */
  public boolean isCopy() {
    return what.getSeq() > message.recipients();
  }

  /**
   * Returns whether the event concerns mail that a client has submitted. Blind copies,
   * notifications, forwarded reports and events of the cluster do not.
   */
  public boolean isAboutSubmittedMail() {
    return !message.id().equals(MessageId.CLUSTER)
        && !isCopy()
        && !MessageOwner.isReport(message.envelope());
  }
}
