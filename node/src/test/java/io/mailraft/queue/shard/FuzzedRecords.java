package io.mailraft.queue.shard;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.mailraft.api.log.CloseNotification;
import io.mailraft.api.log.Record;
import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.queue.model.MessageId;
import io.mailraft.replication.raft.Formats;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;

/**
 * Turns the bytes of a fuzzer into records of the log. The fields come from the descriptors, so new
 * ones are covered at once. Most values come from small sets, so that records refer to each other;
 * the others are extreme.
 */
final class FuzzedRecords {
  /** A byte from this value on selects an extreme value. */
  private static final int EXTREME = 232;

  private static final List<Long> NUMBERS =
      List.of(
          0L,
          1L,
          255L,
          256L,
          65_536L,
          (long) Integer.MAX_VALUE,
          1L << 31,
          1L << 62,
          Long.MAX_VALUE,
          Long.MIN_VALUE,
          -1L);
  private static final List<String> TEXTS =
      List.of(
          "",
          " ",
          "\u0001",
          "\uffff",
          "\u0130\u212a",
          "\ud83d\ude00",
          "@",
          "a/",
          "[IPv6:::1]",
          "a".repeat(1_000),
          "a".repeat(70_000));

  private final ByteBuffer bytes;
  private long stampMillis = 1_000_000;

  /** Whether the record comes from another node. The leader's own ones have no malformed names. */
  private boolean proposed;

  FuzzedRecords(byte[] bytes) {
    this.bytes = ByteBuffer.wrap(bytes);
  }

  boolean hasMore() {
    return bytes.hasRemaining();
  }

  /** Returns a number below the bound, which is at most 256. */
  int next(int bound) {
    return bytes.hasRemaining() ? (bytes.get() & 0xff) % bound : 0;
  }

  <T> T oneOf(List<T> values) {
    return values.get(next(values.size()));
  }

  long nextStampMillis() {
    stampMillis += oneOf(List.of(0L, 0L, 0L, 1L, 1_000L, 60_000L, 86_400_000L));
    return stampMillis;
  }

  Record record(Record.KindCase kind, boolean fromOtherNode) {
    proposed = fromOtherNode;
    FieldDescriptor field = Record.getDescriptor().findFieldByNumber(kind.getNumber());
    Record.Builder record = Record.newBuilder();
    return record.setField(field, fill(record.newBuilderForField(field), 0)).build();
  }

  Message fill(Message.Builder message, int position) {
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (field.isRepeated()) {
        int count = oneOf(List.of(1, 1, 2, 3, 0));
        for (int i = 0; i < count; i++) {
          message.addRepeatedField(field, value(message, field, i));
        }
      } else if (isSet(field)) {
        message.setField(field, value(message, field, position));
      }
    }
    return message.build();
  }

  /** Leaves out most of the fields that keep a record from having its usual effect. */
  private boolean isSet(FieldDescriptor field) {
    return switch (field.getName()) {
      case "notification" ->
          field.getContainingType().equals(CloseNotification.getDescriptor()) || next(8) == 7;
      case "chunks",
          "claim",
          "held",
          "discarded",
          "send_at_millis",
          "idempotency",
          "restored_version",
          "revision" ->
          next(4) == 3;
      default -> true;
    };
  }

  private Object value(Message.Builder message, FieldDescriptor field, int position) {
    if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
      return fill(message.newBuilderForField(field), position);
    }
    int choice = next(256);
    boolean extreme = choice >= EXTREME;
    String name = field.getName();
    return switch (field.getJavaType()) {
      case BOOLEAN -> choice % 3 != 2;
      case INT -> (int) (extreme ? oneOf(NUMBERS) : number(name, choice, position));
      case LONG -> extreme ? oneOf(NUMBERS) : number(name, choice, position);
      case STRING -> extreme ? extremeText() : text(name, choice);
      case BYTE_STRING ->
          extreme && proposed ? ByteString.copyFrom(new byte[next(40)]) : binary(name, choice);
      case ENUM -> {
        List<EnumValueDescriptor> values = field.getEnumType().getValues();
        yield extreme
            ? field.getEnumType().findValueByNumberCreatingIfUnknown(next(256))
            : values.get((choice + 1) % values.size());
      }
      case FLOAT, DOUBLE, MESSAGE -> throw new AssertionError("no values for " + field);
    };
  }

  private long number(String name, int choice, int position) {
    return switch (name) {
      case "seq" -> position + 1;
      case "node", "number" -> choice % 4 / 3;
      case "epoch" -> 1 + choice % 8 / 7;
      case "level" -> Formats.LEVEL;
      case "token" -> choice;
      default ->
          name.endsWith("millis") && choice % 4 > 0
              ? stampMillis + (choice % 4 - 2) * 1_000L
              : choice % 4;
    };
  }

  private static String text(String name, int choice) {
    List<String> values =
        switch (name) {
          case "zone", "next_zone", "suspended_zones" -> List.of("default", "default", "bulk", "");
          case "address" -> List.of("192.0.2.1:7100");
          case "domain" -> List.of("example.com");
          case "notify" -> List.of("", "SUCCESS,FAILURE,DELAY", "NEVER");
          case "name" -> List.of("n1", "n2", "n3");
          case "counter", "forgotten" -> List.of("account:a messages/minute", "b");
          case "namespace" -> List.of("a", "b");
          case "action" ->
              Stream.of(AutomationRule.Action.values()).map(AutomationRule.Action::id).toList();
          default -> List.of("a", "", "b@example.com", "550 5.1.1 No such user");
        };
    return values.get(choice % values.size());
  }

  private String extremeText() {
    return proposed && next(4) == 0 ? oneOf(List.of("\0", "a\0b", "\0a\0b")) : oneOf(TEXTS);
  }

  private static ByteString binary(String name, int choice) {
    return switch (name) {
      case "id", "ids", "next_id" -> new MessageId(1 + choice % 3, 0).toByteString();
      default -> ByteString.copyFromUtf8(String.valueOf(choice % 2).repeat(32));
    };
  }
}
