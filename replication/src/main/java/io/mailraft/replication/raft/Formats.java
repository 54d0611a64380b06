package io.mailraft.replication.raft;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.mailraft.api.format.Format;
import io.mailraft.api.log.Record;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.config.problem.DocumentKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Format levels of the fields, record kinds and enum values in the Raft logs, as the options in the
 * .proto files declare them (docs/internals/format-changes.md).
 */
public final class Formats {
  private static final Map<Descriptor, Integer> NEWEST = new ConcurrentHashMap<>();

  /** The highest format level that this version supports. */
  public static final int LEVEL =
      Stream.of(Record.getDescriptor(), StoredMessage.getDescriptor())
          .flatMap(type -> type.getFile().getMessageTypes().stream())
          .mapToInt(Formats::newest)
          .reduce(DocumentKeys.LEVEL, Math::max);

  private Formats() {}

  /**
   * Returns a record in the form that a format level allows: newer optional fields are omitted.
   *
   * @throws NewerFormatException if the record's kind, an enum value or a field with a {@code
   *     feature} is newer than the level
   */
  public static Record reduce(Record record, int level) throws NewerFormatException {
    return level >= LEVEL ? record : (Record) reduce((Message) record, level);
  }

  static Message reduce(Message message, int level) throws NewerFormatException {
    if (newest(message.getDescriptorForType()) <= level) {
      return message;
    }
    Message.Builder reduced = message.toBuilder();
    for (Map.Entry<FieldDescriptor, Object> entry : message.getAllFields().entrySet()) {
      FieldDescriptor field = entry.getKey();
      if (since(field) <= level) {
        reduced.setField(field, reduce(field, entry.getValue(), level));
      } else if (feature(field).isEmpty() && field.getRealContainingOneof() == null) {
        reduced.clearField(field);
      } else {
        throw new NewerFormatException(since(field), feature(field).orElseGet(field::getFullName));
      }
    }
    return reduced.build();
  }

  private static Object reduce(FieldDescriptor field, Object value, int level)
      throws NewerFormatException {
    if (value instanceof List<?> values) {
      List<Object> reduced = new ArrayList<>(values.size());
      for (Object one : values) {
        reduced.add(reduce(field, one, level));
      }
      return reduced;
    }
    if (value instanceof EnumValueDescriptor enumValue && since(enumValue) > level) {
      throw new NewerFormatException(
          since(enumValue), field.getFullName() + " = " + enumValue.getName());
    }
    return value instanceof Message message ? reduce(message, level) : value;
  }

  /** Returns the name of a record kind or field for operators, if it has one. */
  private static Optional<String> feature(FieldDescriptor field) {
    return Optional.of(field.getOptions().getExtension(Format.feature))
        .filter(text -> !text.isEmpty());
  }

  static int since(FieldDescriptor field) {
    return field.getOptions().getExtension(Format.since);
  }

  static int since(EnumValueDescriptor value) {
    return value.getOptions().getExtension(Format.valueSince);
  }

  /**
   * Returns the highest level that a message type or its field types declare. No type contains
   * itself.
   */
  private static int newest(Descriptor type) {
    Integer known = NEWEST.get(type);
    if (known != null) {
      return known;
    }
    int newest = 0;
    for (FieldDescriptor field : type.getFields()) {
      newest = Math.max(newest, since(field));
      if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
        newest = Math.max(newest, newest(field.getMessageType()));
      } else if (field.getJavaType() == FieldDescriptor.JavaType.ENUM) {
        for (EnumValueDescriptor value : field.getEnumType().getValues()) {
          newest = Math.max(newest, since(value));
        }
      }
    }
    NEWEST.put(type, newest);
    return newest;
  }
}
