package io.mailraft.queue.shard.row;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.RescheduleDeliveries;
import io.mailraft.api.log.StoreMessage;
import java.util.function.LongUnaryOperator;

/**
 * Times of day that clients name: {@code sendAt} and {@code deliverBy}. A shard compares them with
 * the time of its log. If the log is ahead, they must be converted, or mail would leave or expire
 * at once.
 */
public final class RequestedTimes {
  private RequestedTimes() {}

  /**
   * Returns a record with converted times.
   *
   * @param toLogTime converts Unix milliseconds. It must keep 0, which stands for no time
   */
  public static Record converted(Record record, LongUnaryOperator toLogTime) {
    Record.Builder converted = record.toBuilder();
    if (record.hasStoreMessage()) {
      StoreMessage.Builder message = converted.getStoreMessageBuilder();
      Envelope.Builder envelope = message.getEnvelopeBuilder();
      envelope.setSendAtMillis(toLogTime.applyAsLong(envelope.getSendAtMillis()));
      envelope.setDeliverByMillis(toLogTime.applyAsLong(envelope.getDeliverByMillis()));
      for (Recipient.Builder recipient : message.getRecipientsBuilderList()) {
        recipient.setSendAtMillis(toLogTime.applyAsLong(recipient.getSendAtMillis()));
      }
    } else if (record.hasReschedule()) {
      RescheduleDeliveries.Builder change = converted.getRescheduleBuilder();
      change.setSendAtMillis(toLogTime.applyAsLong(change.getSendAtMillis()));
    }
    return converted.build();
  }
}
