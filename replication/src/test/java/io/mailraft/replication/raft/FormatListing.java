package io.mailraft.replication.raft;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.mailraft.api.log.Record;
import io.mailraft.api.stored.StoredMessage;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** List of the fields and enum values in the replicated formats, one per line. */
final class FormatListing {
  private FormatListing() {}

  /**
   * Returns the declared format level of each line. A line contains type, number, name and shape.
   */
  static Map<String, Integer> current() {
    return of(Record.getDescriptor().getFile(), StoredMessage.getDescriptor().getFile());
  }

  static Map<String, Integer> of(FileDescriptor... files) {
    Map<String, Integer> lines = new TreeMap<>();
    Stream.of(files).forEach(file -> file.getMessageTypes().forEach(type -> add(type, lines)));
    Stream.of(files).forEach(file -> file.getEnumTypes().forEach(type -> add(type, lines)));
    return lines;
  }

  private static void add(Descriptor type, Map<String, Integer> lines) {
    for (FieldDescriptor field : type.getFields()) {
      lines.put(line(field), Formats.since(field));
    }
    type.getNestedTypes().forEach(nested -> add(nested, lines));
    type.getEnumTypes().forEach(nested -> add(nested, lines));
  }

  private static void add(EnumDescriptor type, Map<String, Integer> lines) {
    for (EnumValueDescriptor value : type.getValues()) {
      lines.put(
          type.getFullName() + " " + value.getNumber() + " " + value.getName(),
          Formats.since(value));
    }
  }

  private static String line(FieldDescriptor field) {
    String type =
        switch (field.getJavaType()) {
          case MESSAGE -> field.getMessageType().getFullName();
          case ENUM -> field.getEnumType().getFullName();
          default -> field.getType().name().toLowerCase(Locale.ROOT);
        };
    return field.getContainingType().getFullName()
        + " "
        + field.getNumber()
        + " "
        + field.getName()
        + " "
        + (field.isRepeated() ? "repeated " : "")
        + type;
  }
}
