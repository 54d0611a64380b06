package io.mailraft.queue.model;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.QueuePriority;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.runtime.flow.Flow;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.flow.Sender;

/** Conversions between flows and their stored forms. */
public final class Flows {
  private Flows() {}

  /** Returns the sender of a message. */
  public static Sender sender(Envelope envelope) {
    return new Sender(envelope.getUser(), envelope.getSenderDomain());
  }

  /** Returns the sender of a new delivery. */
  public static Sender sender(Envelope envelope, Recipient recipient) {
    return recipient.getCopy() ? sender(envelope).ofCopies() : sender(envelope);
  }

  /** Returns the flow of an open delivery. */
  public static Flow of(StoredDelivery row) {
    return new Flow(Sender.parse(row.getSender()), priority(row.getPriority()));
  }

  /** Returns a stored priority; normal if it is not set. */
  public static Priority priority(QueuePriority stored) {
    return switch (stored) {
      case PRIORITY_HIGH -> Priority.HIGH;
      case PRIORITY_LOW -> Priority.LOW;
      case PRIORITY_NORMAL, QUEUE_PRIORITY_UNSPECIFIED, UNRECOGNIZED -> Priority.NORMAL;
    };
  }

  /** Returns the priority of a new delivery. */
  public static Priority priority(Envelope envelope, Recipient recipient) {
    return priority(
        recipient.getPriority() == QueuePriority.QUEUE_PRIORITY_UNSPECIFIED
            ? envelope.getPriority()
            : recipient.getPriority());
  }

  /** Returns the stored form of a priority. */
  public static QueuePriority stored(Priority priority) {
    return switch (priority) {
      case HIGH -> QueuePriority.PRIORITY_HIGH;
      case NORMAL -> QueuePriority.PRIORITY_NORMAL;
      case LOW -> QueuePriority.PRIORITY_LOW;
    };
  }
}
