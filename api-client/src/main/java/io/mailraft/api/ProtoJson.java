package io.mailraft.api;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import java.io.IOException;
import java.math.BigInteger;
import java.util.List;

/**
 * Protobuf messages as JSON, for the HTTP APIs and for commands. Differs from the standard mapping
 * in two points that make clients simpler: 64-bit integers are numbers instead of strings, and
 * fields with their default value are present. All integers of the admin API are below 2^53, so
 * JavaScript reads them exactly.
 */
public final class ProtoJson {
  private ProtoJson() {}

  /** Writes a message as an object. */
  public static void write(JsonGenerator json, MessageOrBuilder message) throws IOException {
    json.writeStartObject();
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (field.hasPresence() && !message.hasField(field)) {
        continue;
      }
      json.writeFieldName(field.getJsonName());
      Object value = message.getField(field);
      if (field.isMapField()) {
        writeMap(json, (List<?>) value);
      } else if (field.isRepeated()) {
        json.writeStartArray();
        for (Object element : (List<?>) value) {
          writeValue(json, field, element);
        }
        json.writeEndArray();
      } else {
        writeValue(json, field, value);
      }
    }
    json.writeEndObject();
  }

  private static void writeMap(JsonGenerator json, List<?> entries) throws IOException {
    json.writeStartObject();
    for (Object entry : entries) {
      Message pair = (Message) entry;
      List<FieldDescriptor> fields = pair.getDescriptorForType().getFields();
      json.writeFieldName(pair.getField(fields.getFirst()).toString());
      writeValue(json, fields.getLast(), pair.getField(fields.getLast()));
    }
    json.writeEndObject();
  }

  private static void writeValue(JsonGenerator json, FieldDescriptor field, Object value)
      throws IOException {
    switch (value) {
      case Message message -> write(json, message);
      case String text -> json.writeString(text);
      case Boolean bool -> json.writeBoolean(bool);
      case Integer number when isUnsigned(field) ->
          json.writeNumber(Integer.toUnsignedLong(number));
      case Integer number -> json.writeNumber(number);
      case Long number when isUnsigned(field) && number < 0 ->
          json.writeNumber(new BigInteger(Long.toUnsignedString(number)));
      case Long number -> json.writeNumber(number);
      case Double number -> json.writeNumber(number);
      case Float number -> json.writeNumber(number);
      case ByteString bytes -> json.writeBinary(bytes.toByteArray());
      case EnumValueDescriptor constant -> json.writeString(constant.getName());
      default ->
          throw new IllegalStateException("no JSON for " + field + " of " + value.getClass());
    }
  }

  private static boolean isUnsigned(FieldDescriptor field) {
    return switch (field.getType()) {
      case UINT32, UINT64, FIXED32, FIXED64 -> true;
      default -> false;
    };
  }
}
