package io.mailraft.mail.header;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Header fields of a message or MIME part, as bytes. Names are in lower case; everything else is as
 * received, including line ends and bytes that are not ASCII.
 */
public final class FormerHeaderFields {
  private final byte[] section;
  private final List<Field> fields;

  /**
   * Position of a field in the section.
   *
   * @param name name in lower case
   * @param start offset of the name
   * @param value offset of the first byte after the colon
   * @param end offset of the next field; the field ends in CRLF
   */
  public record Field(String name, int start, int value, int end) {}

  private FormerHeaderFields(byte[] section, List<Field> fields) {
    this.section = section;
    this.fields = fields;
  }

  /**
   * Parses a section.
   *
   * @param section fields that end in CRLF, without the empty line at the end; not copied. Lines
   *     without a colon belong to the field before them
   */
  public static FormerHeaderFields parse(byte[] section) {
    List<Field> fields = new ArrayList<>();
    int position = 0;
    while (position < section.length) {
      int colon = position;
      while (colon < section.length && section[colon] != ':' && section[colon] != '\n') {
        colon++;
      }
      int end = fieldEnd(section, colon);
      if (colon < section.length && section[colon] == ':') {
        String name =
            new String(section, position, colon - position, StandardCharsets.ISO_8859_1)
                .stripTrailing()
                .toLowerCase(Locale.ROOT);
        fields.add(new Field(name, position, colon + 1, end));
      }
      position = end;
    }
    return new FormerHeaderFields(section, fields);
  }

  private static int fieldEnd(byte[] section, int from) {
    int position = from;
    while (position < section.length) {
      if (section[position++] == '\n'
          && (position == section.length
              || (section[position] != ' ' && section[position] != '\t'))) {
        break;
      }
    }
    return position;
  }

  /** Returns the bytes of the section. Must not be changed. */
  public byte[] section() {
    return section;
  }

  /** Returns all fields from top to bottom. */
  public List<Field> fields() {
    return fields;
  }

  /** Returns whether there is a field with a name in lower case. */
  public boolean has(String name) {
    return fields.stream().anyMatch(field -> field.name().equals(name));
  }

  /**
   * Returns the unfolded and trimmed value of the first field with a name. One character stands for
   * one byte.
   *
   * @param name name in lower case
   */
  public Optional<String> value(String name) {
    for (Field field : fields) {
      if (field.name().equals(name)) {
        String raw =
            new String(
                section, field.value(), field.end() - field.value(), StandardCharsets.ISO_8859_1);
        return Optional.of(raw.replace("\r\n", "").strip());
      }
    }
    return Optional.empty();
  }
}
