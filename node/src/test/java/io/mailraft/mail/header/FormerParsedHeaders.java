package io.mailraft.mail.header;

import io.mailraft.mail.address.FormerFromDomain;
import io.mailraft.router.RoutingHeaders;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Header fields of a message that routing and the queue need. Values are unfolded and trimmed, but
 * otherwise unchanged.
 */
public final class FormerParsedHeaders implements RoutingHeaders {
  /** Length of a line (RFC 5322 2.1.1). An id cannot be folded. */
  private static final int MESSAGE_ID_BYTES_MAX = 998;

  private final byte[] section;
  private final int length;
  private final String messageId;
  private final String subjectValue;
  private final Optional<String> fromValue;
  private final Optional<String> sendingZone;
  private final List<String> tagValues;

  FormerParsedHeaders(
      byte[] section,
      int length,
      String messageId,
      String subjectValue,
      Optional<String> fromValue,
      Optional<String> sendingZone,
      List<String> tagValues) {
    this.section = section;
    this.length = length;
    this.messageId = messageId;
    this.subjectValue = subjectValue;
    this.fromValue = fromValue;
    this.sendingZone = sendingZone;
    this.tagValues = List.copyOf(tagValues);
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
    return fromValue.flatMap(FormerFromDomain::of);
  }

  /** Returns the value of X-Sending-Zone, a field that is removed before the message is stored. */
  @Override
  public Optional<String> sendingZone() {
    return sendingZone;
  }

  /** Returns the tags in X-Mailraft-Tag, a field that is removed before the message is stored. */
  public List<String> tags() {
    return tagValues.stream()
        .map(SubjectText::of)
        .filter(tag -> !tag.isEmpty())
        .distinct()
        .toList();
  }

  /** Returns the removed fields that still have an effect: X-Sending-Zone and X-Mailraft-Tag. */
  public byte[] removedFields() {
    StringBuilder fields = new StringBuilder();
    sendingZone.ifPresent(zone -> fields.append("X-Sending-Zone: ").append(zone).append("\r\n"));
    tagValues.forEach(tag -> fields.append("X-Mailraft-Tag: ").append(tag).append("\r\n"));
    return fields.toString().getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Returns the value of the first field for each name. Added and removed fields are not included.
   */
  @Override
  public Map<String, String> values(Set<String> names) {
    Map<String, String> values = new HashMap<>();
    int position = 0;
    while (position < length && values.size() < names.size()) {
      int nameEnd = position;
      while (nameEnd < length && section[nameEnd] > ' ' && section[nameEnd] != ':') {
        nameEnd++;
      }
      int end = fieldEnd(nameEnd);
      String name =
          new String(section, position, nameEnd - position, StandardCharsets.ISO_8859_1)
              .toLowerCase(Locale.ROOT);
      if (names.contains(name) && !values.containsKey(name)) {
        values.put(name, value(section, nameEnd, end));
      }
      position = end;
    }
    return values;
  }

  /** Returns the values of all fields with a name, which is in lower case. */
  public List<String> values(String name) {
    List<String> values = new ArrayList<>(1);
    int position = 0;
    while (position < length) {
      int nameEnd = position;
      while (nameEnd < length && section[nameEnd] > ' ' && section[nameEnd] != ':') {
        nameEnd++;
      }
      int end = fieldEnd(nameEnd);
      if (hasName(section, position, nameEnd, name)) {
        values.add(value(section, nameEnd, end));
      }
      position = end;
    }
    return values;
  }

  private int fieldEnd(int fromValue) {
    int position = fromValue;
    while (position < length) {
      if (section[position++] == '\n'
          && (position == length || (section[position] != ' ' && section[position] != '\t'))) {
        break;
      }
    }
    return position;
  }

  static boolean hasName(byte[] section, int start, int end, String lowerCase) {
    if (end - start != lowerCase.length()) {
      return false;
    }
    for (int i = 0; i < lowerCase.length(); i++) {
      int b = section[start + i];
      if (b >= 'A' && b <= 'Z') {
        b += 'a' - 'A';
      }
      if (b != lowerCase.charAt(i)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns the value of a field.
   *
   * @param nameEnd end of the field name
   * @param end end of the field
   */
  static String value(byte[] section, int nameEnd, int end) {
    return value(section, nameEnd, end, StandardCharsets.UTF_8);
  }

  /** Returns the value of a field in a charset. */
  static String value(byte[] section, int nameEnd, int end, Charset charset) {
    int start = nameEnd;
    while (section[start] != ':') {
      start++;
    }
    String raw = new String(section, start + 1, end - start - 1, charset);
    if (raw.indexOf('\r') == raw.length() - 2) {
      return raw.strip();
    }
    StringBuilder unfolded = new StringBuilder(raw.length());
    for (int i = 0; i < raw.length(); i++) {
      char c = raw.charAt(i);
      if (c != '\r' && c != '\n') {
        unfolded.append(c);
      }
    }
    return unfolded.toString().strip();
  }
}
