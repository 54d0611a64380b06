package io.mailraft.replication.raft.group;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.mailraft.api.link.FailedRecord;
import io.mailraft.api.log.CloseNotification;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Probe;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.SkippedRecord;
import io.mailraft.api.log.StoreMessage;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Predicate;

/**
 * Search for the record on which an entry fails, and its removal. A record can concern many
 * messages. Only its part for one of them is removed.
 */
final class RecordSkips {
  private static final Record NOTHING =
      Record.newBuilder().setProbe(Probe.getDefaultInstance()).build();

  private RecordSkips() {}

  /** Returns an entry without a skipped record. The other records keep their positions. */
  static Entry without(Entry entry, SkippedRecord skipped) {
    Entry.Builder rest = entry.toBuilder();
    if (skipped.getNumber() >= entry.getRecordsCount()) {
      rest.getSkippedBuilderList().forEach(SkippedRecord.Builder::clearId);
    } else {
      Record record = entry.getRecords(skipped.getNumber());
      rest.setRecords(
          skipped.getNumber(),
          skipped.getId().isEmpty() ? NOTHING : retain(record, id -> !id.equals(skipped.getId())));
    }
    return rest.addSkipped(skipped).build();
  }

  /**
   * Finds the shortest start of an entry that fails, and returns its last part.
   *
   * @param place group and index of the entry
   * @param fails tries an entry without an effect
   */
  static FailedRecord.Builder find(SkippedRecord place, Entry entry, Predicate<Entry> fails) {
    FailedRecord.Builder failed = FailedRecord.newBuilder().setPlace(place);
    if (!fails.test(entry) || fails.test(start(entry, 0).build())) {
      return failed;
    }
    int number = first(entry.getRecordsCount(), last -> fails.test(start(entry, last + 1).build()));
    failed.getPlaceBuilder().setNumber(number);
    if (number == entry.getRecordsCount()) {
      return failed
          .setKind("hold")
          .setLoss("the hold of the message whose record was skipped before.");
    }
    Record record = entry.getRecords(number);
    List<ByteString> ids = ids(record);
    int count =
        first(
            ids.size(),
            kept ->
                fails.test(
                    start(entry, number)
                        .addRecords(retain(record, Set.copyOf(ids.subList(0, kept))::contains))
                        .build()));
    if (count > 0) {
      failed.getPlaceBuilder().setId(ids.get(count - 1));
    }
    return failed.setKind(kind(record).getName()).setLoss(loss(record, count > 0));
  }

  /** Returns the lowest number below a limit that matches, or else the limit, by bisection. */
  private static int first(int limit, IntPredicate matches) {
    int low = 0;
    int high = limit;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (matches.test(middle)) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  private static Entry.Builder start(Entry entry, int records) {
    return Entry.newBuilder()
        .setStampMillis(entry.getStampMillis())
        .addAllRecords(entry.getRecordsList().subList(0, records));
  }

  private static FieldDescriptor kind(Record record) {
    return Record.getDescriptor().findFieldByNumber(record.getKindCase().getNumber());
  }

  /** Returns the message id of a record or of an item in it. */
  private static Optional<ByteString> id(Object part) {
    return part instanceof Message message
        ? Optional.ofNullable(message.getDescriptorForType().findFieldByName("id"))
            .map(message::getField)
            .filter(ByteString.class::isInstance)
            .map(ByteString.class::cast)
        : Optional.empty();
  }

  private static List<ByteString> ids(Record record) {
    Message body = (Message) record.getField(kind(record));
    List<Object> parts = new ArrayList<>(List.of(body));
    for (Object value : body.getAllFields().values()) {
      if (value instanceof List<?> items) {
        parts.addAll(items);
      }
    }
    return parts.stream().flatMap(part -> id(part).stream()).distinct().toList();
  }

  private static Record retain(Record record, Predicate<ByteString> isKept) {
    Message body = (Message) record.getField(kind(record));
    if (!id(body).map(isKept::test).orElse(true)) {
      Envelope envelope = record.getStoreMessage().getEnvelope();
      // The leader would write an open notification again.
      return envelope.hasNotification()
          ? Record.newBuilder()
              .setCloseNotification(
                  CloseNotification.newBuilder().setNotification(envelope.getNotification()))
              .build()
          : NOTHING;
    }
    Message.Builder rest = body.toBuilder();
    body.getAllFields()
        .forEach((field, value) -> {
          if (value instanceof List<?> items) {
            rest.setField(
                field,
                items.stream().filter(item -> id(item).map(isKept::test).orElse(true)).toList());
          }
        });
    return record.toBuilder().setField(kind(record), rest.build()).build();
  }

  private static String loss(Record record, boolean hasMessage) {
    StoreMessage message = record.getStoreMessage();
    Envelope envelope = message.getEnvelope();
    if (envelope.hasNotification()) {
      return "a notification to the sender of message "
          + HexFormat.of().formatHex(envelope.getNotification().getId().toByteArray())
          + ".";
    }
    if (record.hasStoreMessage()) {
      return "the message from <%s> (client %s, recipients: %d). Its client has got a temporary error. If it sends the message again, a shard stops again."
          .formatted(envelope.getSender(), envelope.getOrigin(), message.getRecipientsCount());
    }
    if (record.hasStoreChunk()) {
      return "a message whose upload was not complete. If its client sends it again, a shard stops again.";
    }
    return hasMessage
        ? "this change of the message, and the results of its attempts in progress. The message is held. If you release it, it can arrive twice."
        : "this change of the queue. No message is deleted.";
  }
}
