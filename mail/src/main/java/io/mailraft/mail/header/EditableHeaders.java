package io.mailraft.mail.header;

import io.mailraft.config.value.AsciiCase;
import io.mailraft.mail.InputException;
import io.mailraft.mail.syntax.HeaderEncoder;
import io.mailraft.plugin.HeaderSection;
import java.io.ByteArrayOutputStream;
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
public final class EditableHeaders implements HeaderSection {
  /** Field with its bytes, which include the last CRLF. Nobody changes the array. */
  @SuppressWarnings("ArrayRecordComponent") // Lines are never compared.
  private record Line(Field field, byte[] bytes) {}

  /** Immutable list, which is replaced at each change. */
  private List<Line> lines;

  private EditableHeaders(List<Line> lines) {
    this.lines = lines;
  }

  /** Returns a section with the fields of a parsed one. */
  public static EditableHeaders of(HeaderFields fields) {
    List<Line> lines = new ArrayList<>();
    for (HeaderFields.Field field : fields) {
      // Names in Latin-1 must survive if a hook changes the field.
      lines.add(
          new Line(
              new Field(field.name(), field.readableValue()),
              Arrays.copyOfRange(fields.section(), field.start(), field.end())));
    }
    return new EditableHeaders(List.copyOf(lines));
  }

  /** Returns an independent copy. */
  public EditableHeaders copy() {
    return new EditableHeaders(lines);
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
    return AsciiCase.equal(line.field().name(), name);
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
    return of(HeaderFields.parse(writer.bytes())).lines.getFirst();
  }
}
