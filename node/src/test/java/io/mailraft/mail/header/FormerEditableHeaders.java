package io.mailraft.mail.header;

import io.mailraft.mail.InputException;
import io.mailraft.mail.syntax.HeaderEncoder;
import io.mailraft.plugin.HeaderSection;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Header section that hooks can change. Unchanged fields keep their bytes. Belongs to one thread,
 * but its {@link #copy} is independent at any time.
 */
public final class FormerEditableHeaders implements HeaderSection {
  /** Character in place of bytes that are not UTF-8. */
  private static final char REPLACEMENT = '\ufffd';

  /** Field with its bytes, which include the last CRLF. Nobody changes the array. */
  @SuppressWarnings("ArrayRecordComponent") // Lines are never compared.
  private record Line(Field field, byte[] bytes) {}

  /** Immutable list, which is replaced at each change. */
  private List<Line> lines;

  private FormerEditableHeaders(List<Line> lines) {
    this.lines = lines;
  }

  /**
   * Parses a header section, in which each line belongs to a field.
   *
   * @param length length of the section in bytes, without the empty line after it
   */
  public static FormerEditableHeaders parse(byte[] section, int length) {
    List<Line> lines = new ArrayList<>();
    int start = 0;
    while (start < length) {
      int end = start;
      do {
        while (end < length && section[end] != '\n') {
          end++;
        }
        end = Math.min(end + 1, length);
      } while (end < length && (section[end] == ' ' || section[end] == '\t'));
      lines.add(line(Arrays.copyOfRange(section, start, end)));
      start = end;
    }
    return new FormerEditableHeaders(List.copyOf(lines));
  }

  private static Line line(byte[] bytes) {
    int nameEnd = 0;
    while (bytes[nameEnd] > ' ' && bytes[nameEnd] != ':') {
      nameEnd++;
    }
    String value = FormerParsedHeaders.value(bytes, nameEnd, bytes.length);
    if (value.indexOf(REPLACEMENT) >= 0) {
      // Old programs send names in Latin-1. They must survive if a hook changes the field.
      value = FormerParsedHeaders.value(bytes, nameEnd, bytes.length, StandardCharsets.ISO_8859_1);
    }
    return new Line(
        new Field(new String(bytes, 0, nameEnd, StandardCharsets.ISO_8859_1), value), bytes);
  }

  /** Returns an independent copy. */
  public FormerEditableHeaders copy() {
    return new FormerEditableHeaders(lines);
  }

  /** Returns the section, including the empty line at its end. */
  public byte[] bytes() {
    ByteArrayOutputStream section = new ByteArrayOutputStream();
    for (Line line : lines) {
      section.writeBytes(line.bytes());
    }
    section.write('\r');
    section.write('\n');
    return section.toByteArray();
  }

  @Override
  public List<Field> fields() {
    return lines.stream().map(Line::field).toList();
  }

  @Override
  public List<String> values(String name) {
    return lines.stream()
        .filter(line -> hasName(line, name))
        .map(line -> line.field().value())
        .toList();
  }

  @Override
  public void add(String name, String value) {
    List<Line> changed = new ArrayList<>(lines.size() + 1);
    changed.add(encoded(name, value));
    changed.addAll(lines);
    lines = List.copyOf(changed);
  }

  @Override
  public void set(String name, String value) {
    Line line = encoded(name, value);
    List<Line> changed = new ArrayList<>(lines.size() + 1);
    boolean found = false;
    for (Line existing : lines) {
      if (!hasName(existing, name)) {
        changed.add(existing);
      } else if (!found) {
        found = true;
        changed.add(line);
      }
    }
    if (!found) {
      changed.addFirst(line);
    }
    lines = List.copyOf(changed);
  }

  @Override
  public int remove(String name) {
    List<Line> rest = lines.stream().filter(line -> !hasName(line, name)).toList();
    int removed = lines.size() - rest.size();
    if (removed > 0) {
      lines = rest;
    }
    return removed;
  }

  @Override
  public void replace(List<Field> fields) {
    Map<Field, Deque<Line>> known =
        new TreeMap<>(Comparator.comparing(Field::name).thenComparing(Field::value));
    lines.forEach(line -> known.computeIfAbsent(line.field(), _ -> new ArrayDeque<>(1)).add(line));
    List<Line> changed = new ArrayList<>(fields.size());
    for (Field field : fields) {
      Deque<Line> same = known.get(field);
      changed.add(
          same == null || same.isEmpty() ? encoded(field.name(), field.value()) : same.remove());
    }
    lines = List.copyOf(changed);
  }

  private static boolean hasName(Line line, String name) {
    return line.field().name().equalsIgnoreCase(name);
  }

  private static Line encoded(String name, String value) {
    HeaderWriter writer = new HeaderWriter();
    try {
      // A list of recipients can be as long as the header section.
      int maxChars =
          AddressFieldEncoder.isAddressField(name) ? value.length() : HeaderField.VALUE_CHARS_MAX;
      HeaderField field = HeaderField.checked(name, name, value, true, maxChars);
      if (value.indexOf('\n') >= 0 && HeaderEncoder.isAscii(value)) {
        writer.addFolded(name, name, value.replace("\r\n", "\n").replace("\n", "\r\n"));
      } else if (AddressFieldEncoder.isAddressField(name) && !HeaderEncoder.isAscii(value)) {
        writer.add(name, name, AddressFieldEncoder.encode(name, field.value()));
      } else {
        writer.add(name, name, field.encoded());
      }
    } catch (InputException | IllegalStateException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
    return line(writer.bytes());
  }
}
