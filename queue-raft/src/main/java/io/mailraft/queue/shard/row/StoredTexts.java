package io.mailraft.queue.shard.row;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.Map;

/**
 * Limits of the texts in the rows of a shard (I13). Readers load hundreds of rows at once, so no
 * row may be large.
 *
 * <p>A message above a limit is refused, because its client can react. The texts of outcomes,
 * reports and events are shortened, because a refusal would lose what has happened.
 */
public final class StoredTexts {
  /** Limit of the encoded envelope of a message, and of each of its recipients. */
  public static final int ENVELOPE_BYTES_MAX = 16 << 10;

  /** Limit of each text of an operation, a report or an event of the cluster. */
  public static final int TEXT_CHARS_MAX = 1_000;

  /** Limit of each text of an outcome: a reply of 1,000 characters, and its explanation. */
  public static final int OUTCOME_CHARS_MAX = 2_000;

  private static final String ELLIPSIS = "...";

  private StoredTexts() {}

  /** Returns a text of at most {@code maxChars} characters, with an ellipsis if it was longer. */
  public static String shortened(String text, int maxChars) {
    if (text.length() <= maxChars) {
      return text;
    }
    int end = maxChars - ELLIPSIS.length();
    return text.substring(0, Character.isHighSurrogate(text.charAt(end - 1)) ? end - 1 : end)
        + ELLIPSIS;
  }

  /**
   * Returns a record whose texts have at most {@code maxChars} characters, also in nested records.
   * Repeated fields are not changed.
   */
  @SuppressWarnings("unchecked") // The builder of a message builds the same type.
  public static <M extends Message> M shortened(M record, int maxChars) {
    if (record.getSerializedSize() <= maxChars) {
      return record;
    }
    Message.Builder changed = record.toBuilder();
    for (Map.Entry<FieldDescriptor, Object> field : record.getAllFields().entrySet()) {
      if (field.getValue() instanceof String text) {
        changed.setField(field.getKey(), shortened(text, maxChars));
      } else if (field.getValue() instanceof Message nested) {
        changed.setField(field.getKey(), shortened(nested, maxChars));
      }
    }
    return (M) changed.build();
  }

  /** Returns whether {@link #shortened} leaves a record unchanged. */
  static boolean fits(Message record, int maxChars) {
    return shortened(record, maxChars).equals(record);
  }
}
