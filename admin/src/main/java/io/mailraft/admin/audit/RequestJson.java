package io.mailraft.admin.audit;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.mailraft.queue.shard.row.StoredTexts;
import java.util.ArrayList;
import java.util.List;

/** Request of the admin API as the detail of an audit entry. */
final class RequestJson {
  private static final int CHARS_MAX = 2000;

  private RequestJson() {}

  /** Returns the beginning of a request whose secret fields are removed already. */
  static String of(Message request) {
    return StoredTexts.shortened(json(abridged(request)), CHARS_MAX);
  }

  /**
   * Leaves out what cannot be in the detail of an entry. As JSON, a text can grow sixfold (I13).
   */
  private static Message abridged(Message request) {
    Message.Builder copy = request.toBuilder();
    request.getAllFields().forEach((field, value) -> copy.setField(field, abridgedValue(value)));
    return copy.build();
  }

  private static Object abridgedValue(Object value) {
    return switch (value) {
      case String text -> AuditSecrets.hidden(StoredTexts.shortened(text, CHARS_MAX));
      case Message message -> abridged(message);
      case List<?> elements -> {
        List<Object> first = new ArrayList<>();
        int chars = 0;
        for (int i = 0; i < elements.size() && chars < CHARS_MAX; i++) {
          Object element = abridgedValue(elements.get(i));
          first.add(element);
          chars +=
              1
                  + (element instanceof Message message ? json(message) : element.toString())
                      .length();
        }
        yield first;
      }
      default -> value;
    };
  }

  private static String json(Message request) {
    try {
      return JsonFormat.printer().omittingInsignificantWhitespace().print(request);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("request without a JSON form", e);
    }
  }
}
