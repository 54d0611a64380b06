package io.mailraft.mail.header;

import io.mailraft.mail.InputException;
import io.mailraft.mail.syntax.HeaderEncoder;
import io.mailraft.plugin.HeaderSection;
import io.mailraft.runtime.text.AsciiCase;
import java.io.ByteArrayOutputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Header section that hooks can change. Unchanged fields keep their bytes, and so does the
 * unchanged text of a changed field ({@link FieldRevision}). Belongs to one thread, but its {@link
 * #copy} is independent at any time.
 */
public final class EditableHeaders implements HeaderSection {
  /** Field with its bytes, which include the last CRLF. Nobody changes the array. */
  @SuppressWarnings("ArrayRecordComponent") // Lines are never compared.
  private record Line(Field field, byte[] bytes) {}

  /** Limit of {@link #rawLines}, each of which is compared with each new value. */
  private static final int RAW_LINES_MAX = 16;

  /** Fields of the client with raw text, which a hook could copy to another field. */
  private final List<Line> rawLines;

  /** Immutable list, which is replaced at each change. */
  private List<Line> lines;

  private EditableHeaders(List<Line> rawLines, List<Line> lines) {
    this.rawLines = rawLines;
    this.lines = lines;
  }

  /** Returns a section with the fields of a parsed one. */
  public static EditableHeaders of(HeaderFields fields) {
    List<Line> lines = new ArrayList<>();
    for (HeaderFields.Field field : fields) {
      lines.add(line(field, fields.section()));
    }
    return new EditableHeaders(
        lines.stream()
            .filter(line -> !FieldRevision.isPlain(line.field().value()))
            .limit(RAW_LINES_MAX)
            .toList(),
        List.copyOf(lines));
  }

  private static Line line(HeaderFields.Field field, byte[] section) {
    return new Line(
        new Field(field.name(), field.readableValue()),
        Arrays.copyOfRange(section, field.start(), field.end()));
  }

  /** Returns an independent copy. */
  public EditableHeaders copy() {
    return new EditableHeaders(rawLines, lines);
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
    changed.add(written(name, value, Optional.empty()));
    changed.addAll(lines);
    lines = List.copyOf(changed);
  }

  @Override
  public void set(String name, String value) {
    Line line = written(name, value, lines.stream().filter(old -> hasName(old, name)).findFirst());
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
    List<Optional<Line>> kept = fields.stream().map(field -> take(known, field)).toList();
    // A field with a new value replaces the next one with its name that was not kept.
    Map<String, Deque<Line>> replaced = new HashMap<>();
    for (Line line : lines) {
      if (take(known, line.field()).isPresent()) {
        replaced
            .computeIfAbsent(AsciiCase.lower(line.field().name()), _ -> new ArrayDeque<>(1))
            .add(line);
      }
    }
    List<Line> changed = new ArrayList<>(fields.size());
    for (Field field : fields) {
      String name = field.name();
      changed.add(
          kept.get(changed.size())
              .orElseGet(
                  () -> written(name, field.value(), take(replaced, AsciiCase.lower(name)))));
    }
    lines = List.copyOf(changed);
  }

  private static <K> Optional<Line> take(Map<K, Deque<Line>> byKey, K key) {
    return Optional.ofNullable(byKey.get(key)).map(Deque::poll);
  }

  private static boolean hasName(Line line, String name) {
    return AsciiCase.equal(line.field().name(), name);
  }

  /**
   * Returns a new field. Its lines can be as long as those of clients, which are folded at
   * delivery.
   *
   * @param replaced the field whose place it takes
   */
  private Line written(String name, String value, Optional<Line> replaced) {
    try {
      // A list of recipients can be as long as the header section.
      int maxChars =
          AddressFieldEncoder.isAddressField(name) ? value.length() : HeaderField.VALUE_CHARS_MAX;
      HeaderField checked = HeaderField.checked(name, name, value, true, maxChars);
      byte[] bytes =
          origin(value, replaced)
              .flatMap(old -> new FieldRevision(parsed(old.bytes())).write(name, value))
              .orElseGet(() -> HeaderWriter.field(name, encoded(checked, value)));
      return line(parsed(bytes), bytes);
    } catch (InputException | IllegalStateException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  /** Returns the field from which a value probably has its text. */
  private Optional<Line> origin(String value, Optional<Line> replaced) {
    if (FieldRevision.isPlain(value)
        || value.length() > HeaderField.VALUE_CHARS_MAX
        || replaced.filter(line -> !FieldRevision.isPlain(line.field().value())).isPresent()) {
      return replaced;
    }
    return rawLines.stream()
        .filter(line -> value.contains(line.field().value()))
        .findFirst()
        .or(() -> replaced);
  }

  private static HeaderFields.Field parsed(byte[] field) {
    return HeaderFields.parse(field).iterator().next();
  }

  /** Returns the encoded and folded form of a new value. */
  private static String encoded(HeaderField checked, String value) {
    String name = checked.name();
    if (value.indexOf('\n') >= 0 && HeaderEncoder.isAscii(value)) {
      return value.replace("\r\n", "\n").replace("\n", "\r\n");
    }
    return HeaderWriter.fold(
        name,
        AddressFieldEncoder.isAddressField(name) && !HeaderEncoder.isAscii(value)
            ? AddressFieldEncoder.encode(name, checked.value())
            : checked.encoded());
  }
}
