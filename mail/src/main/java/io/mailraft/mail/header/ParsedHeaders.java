package io.mailraft.mail.header;

import io.mailraft.config.value.MimeLimits;
import io.mailraft.config.zone.RoutingHeaders;
import io.mailraft.mail.address.FromDomain;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Header fields of a message that routing and the queue need. Values are unfolded and trimmed, but
 * otherwise unchanged.
 */
public final class ParsedHeaders implements RoutingHeaders {
  /** Length of a line (RFC 5322 2.1.1). An id cannot be folded. */
  private static final int MESSAGE_ID_BYTES_MAX = 998;

  private final HeaderFields fields;
  private final String messageId;
  private final String subjectValue;
  private final Optional<String> fromValue;
  private final List<HeaderField> providerFields;
  private final Removed removed;

  /** Values of the fields that are instructions for this relay, and are not stored. */
  record Removed(
      Optional<String> sendingZone,
      List<String> tags,
      Optional<String> priority,
      Optional<String> unsubscribeList,
      List<UnsubscribePlaceholder> placeholders) {}

  ParsedHeaders(
      HeaderFields fields,
      String messageId,
      String subjectValue,
      Optional<String> fromValue,
      List<HeaderField> providerFields,
      Removed removed) {
    this.fields = fields;
    this.messageId = messageId;
    this.subjectValue = subjectValue;
    this.fromValue = fromValue;
    this.providerFields = providerFields;
    this.removed = removed;
  }

  /**
   * Returns the Message-ID, which was added if the message had none. A value of more than 998
   * octets is cut between two characters.
   */
  public String messageId() {
    CharBuffer characters = CharBuffer.wrap(messageId);
    // The encoder stops before the first character that does not fit.
    var _ =
        StandardCharsets.UTF_8
            .newEncoder()
            .encode(
                characters,
                ByteBuffer.allocate(Math.min(MESSAGE_ID_BYTES_MAX, 3 * messageId.length())),
                true);
    return messageId.substring(0, characters.position());
  }

  /** Returns the subject, decoded and shortened to 250 characters; empty if there is none. */
  public String subject() {
    return SubjectText.of(subjectValue);
  }

  /** Returns the domain of the first mailbox in the From field, as an A-label in lower case. */
  @Override
  public Optional<String> fromDomain() {
    return fromValue.flatMap(FromDomain::of);
  }

  /** Returns the value of X-Sending-Zone, a field that is removed before the message is stored. */
  @Override
  public Optional<String> sendingZone() {
    return removed.sendingZone();
  }

  /** Returns the tags in X-Mailraft-Tag, a field that is removed before the message is stored. */
  public List<String> tags() {
    return removed.tags().stream()
        .map(tag -> SubjectText.of(tag, MimeLimits.PARSED_FIELD_BYTES_MAX))
        .filter(tag -> !tag.isEmpty())
        .distinct()
        .toList();
  }

  /**
   * Returns the value of X-Mailraft-Priority, a field that is removed before the message is stored.
   */
  public Optional<String> priority() {
    return removed.priority();
  }

  /**
   * Returns the value of X-Mailraft-Unsubscribe-List, a field that is removed before the message is
   * stored.
   */
  public Optional<String> unsubscribeList() {
    return removed.unsubscribeList();
  }

  /** Returns the placeholders of a List-Unsubscribe field that was removed because of them. */
  public List<UnsubscribePlaceholder> unsubscribePlaceholders() {
    return removed.placeholders();
  }

  /** Returns the fields as received, without the removed ones. */
  public HeaderFields fields() {
    return fields;
  }

  /** Returns the removed fields that still have an effect. */
  public byte[] removedFields() {
    StringBuilder text = new StringBuilder();
    BiConsumer<String, String> add =
        (name, value) -> text.append(name).append(": ").append(value).append("\r\n");
    removed.sendingZone().ifPresent(zone -> add.accept("X-Sending-Zone", zone));
    removed.tags().forEach(tag -> add.accept("X-Mailraft-Tag", tag));
    removed.priority().ifPresent(priority -> add.accept("X-Mailraft-Priority", priority));
    removed.unsubscribeList().ifPresent(list -> add.accept("X-Mailraft-Unsubscribe-List", list));
    return text.toString().getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Returns the value of the first field for each name. Added and removed fields are not included,
   * except those for providers, by which a zone can select its mail.
   */
  @Override
  public Map<String, String> values(Set<String> names) {
    Map<String, String> values = new HashMap<>();
    for (HeaderFields.Field field : fields) {
      String name = field.lowerCaseName();
      if (names.contains(name) && !values.containsKey(name)) {
        values.put(name, field.value());
      }
      if (values.size() == names.size()) {
        break;
      }
    }
    for (HeaderField field : providerFields) {
      if (names.contains(field.lowerCaseName())) {
        values.putIfAbsent(field.lowerCaseName(), field.value());
      }
    }
    return values;
  }

  /** Returns the values of all fields with a name. Added and removed fields are not included. */
  public List<String> values(String name) {
    return fields.values(name);
  }
}
