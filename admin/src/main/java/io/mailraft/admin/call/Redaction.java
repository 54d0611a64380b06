package io.mailraft.admin.call;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Removes secrets from messages: the fields with the option {@code debug_redact}. */
public final class Redaction {
  private Redaction() {}

  public static Message redact(Message message) {
    Message.Builder copy = message.toBuilder();
    for (Map.Entry<FieldDescriptor, Object> entry : message.getAllFields().entrySet()) {
      FieldDescriptor field = entry.getKey();
      if (field.getOptions().getDebugRedact()) {
        copy.clearField(field);
      } else if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
        copy.setField(field, redacted(entry.getValue()));
      }
    }
    return copy.build();
  }

  private static Object redacted(Object value) {
    if (value instanceof List<?> elements) {
      List<Message> redacted = new ArrayList<>();
      elements.forEach(element -> redacted.add(redact((Message) element)));
      return redacted;
    }
    return redact((Message) value);
  }
}
