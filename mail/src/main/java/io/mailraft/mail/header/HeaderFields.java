package io.mailraft.mail.header;

import com.google.common.base.Utf8;
import io.mailraft.mail.InputException;
import io.mailraft.mail.address.AddressLimit;
import io.mailraft.mail.address.AddressList;
import io.mailraft.mail.address.Mailbox;
import io.mailraft.runtime.text.AsciiCase;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The parser of header sections (RFC 5322 2.2), for messages, MIME parts and reports. All code that
 * reads a section uses this class, so the sender check, hooks and the signer see the same fields.
 *
 * <p>A field begins with a name of visible ASCII characters and a colon. Blanks before the colon
 * are allowed (RFC 5322 4.5). Lines that begin with a blank continue the line before them. Other
 * lines are skipped, and the first empty line ends the section. Lines end with CRLF or LF.
 *
 * <p>An instance is an immutable view of bytes and needs no heap for its fields. Each search reads
 * the bytes once. Names are compared without the case of ASCII letters.
 */
public final class HeaderFields implements Iterable<HeaderFields.Field> {
  private static final byte[] BYTE_ORDER_MARK = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf};

  private final byte[] section;
  private final int length;

  /** Creates a view of the first bytes of an array. */
  HeaderFields(byte[] section, int length) {
    this.section = section;
    this.length = length;
  }

  /**
   * Returns the fields of a section. Accepts any bytes.
   *
   * @param section bytes that begin with the section; not copied, so they must not change
   */
  public static HeaderFields parse(byte[] section) {
    return new HeaderFields(section, section.length);
  }

  /** Like {@link #parse}, for a message from a client, which can begin with a byte order mark. */
  public static HeaderFields ofReceived(byte[] section) {
    int mark = byteOrderMarkBytes(section, section.length);
    return parse(mark == 0 ? section : Arrays.copyOfRange(section, mark, section.length));
  }

  /** Returns the length of the byte order mark of UTF-8 at the start of some bytes; 0 for none. */
  static int byteOrderMarkBytes(byte[] bytes, int length) {
    int mark = BYTE_ORDER_MARK.length;
    return length >= mark && Arrays.equals(bytes, 0, mark, BYTE_ORDER_MARK, 0, mark) ? mark : 0;
  }

  /** Field at a position of a section. Offsets are in bytes from the start of the section. */
  public static final class Field {
    private final byte[] section;
    private final int start;
    private final int nameEnd;
    private final int end;

    Field(byte[] section, int start, int nameEnd, int end) {
      this.section = section;
      this.start = start;
      this.nameEnd = nameEnd;
      this.end = end;
    }

    /** Returns the offset of the name. */
    public int start() {
      return start;
    }

    /** Returns the offset after the colon. */
    public int valueStart() {
      int colon = nameEnd;
      while (section[colon] != ':') {
        colon++;
      }
      return colon + 1;
    }

    /** Returns the offset after the last line end of the field. */
    public int end() {
      return end;
    }

    /** Returns the name as it is written. */
    public String name() {
      return new String(section, start, nameEnd - start, StandardCharsets.ISO_8859_1);
    }

    /** Returns the name in lower case. */
    public String lowerCaseName() {
      return AsciiCase.lower(name());
    }

    /** Returns whether the field has a name. */
    public boolean hasName(String name) {
      return isName(section, start, nameEnd, name);
    }

    /** Returns the unfolded and trimmed value. Bytes that are not UTF-8 become U+FFFD. */
    public String value() {
      return value(StandardCharsets.UTF_8);
    }

    /** Returns the unfolded and trimmed value in a charset. */
    public String value(Charset charset) {
      return foldedValue(charset).replace("\r", "").replace("\n", "").strip();
    }

    /** Returns all text between the colon and the last line end. */
    String foldedValue(Charset charset) {
      int from = valueStart();
      int to = end;
      while (to > from && (section[to - 1] == '\n' || section[to - 1] == '\r')) {
        to--;
      }
      return new String(section, from, to - from, charset);
    }

    /** Returns the value as UTF-8 if that is valid, or else as Latin-1, which old programs send. */
    public String readableValue() {
      return value(readableCharset());
    }

    /** Returns the charset of {@link #readableValue}. */
    Charset readableCharset() {
      return Utf8.isWellFormed(section, start, end - start)
          ? StandardCharsets.UTF_8
          : StandardCharsets.ISO_8859_1;
    }

    /** Returns the whole field as UTF-8, with its folding, but without white space at its end. */
    public String line() {
      return new String(section, start, end - start, StandardCharsets.UTF_8).stripTrailing();
    }
  }

  /** Returns the array that {@link #parse} has got. It must not be changed. */
  public byte[] section() {
    return section;
  }

  /** Returns the fields from top to bottom. */
  @Override
  public Iterator<Field> iterator() {
    return new Iterator<>() {
      private @Nullable Field next = fieldFrom(0);

      @Override
      public boolean hasNext() {
        return next != null;
      }

      @Override
      public Field next() {
        Field field = next;
        if (field == null) {
          throw new NoSuchElementException();
        }
        next = fieldFrom(field.end);
        return field;
      }
    };
  }

  /** Returns the first field with a name. */
  public Optional<Field> first(String name) {
    for (Field field : this) {
      if (field.hasName(name)) {
        return Optional.of(field);
      }
    }
    return Optional.empty();
  }

  /** Returns whether there is a field with a name. */
  public boolean has(String name) {
    return first(name).isPresent();
  }

  /** Returns the {@linkplain Field#value() value} of the first field with a name. */
  public Optional<String> value(String name) {
    return first(name).map(Field::value);
  }

  /**
   * Returns the {@linkplain Field#value() values} of all fields with a name, from top to bottom.
   */
  public List<String> values(String name) {
    List<String> values = new ArrayList<>(1);
    for (Field field : this) {
      if (field.hasName(name)) {
        values.add(field.value());
      }
    }
    return values;
  }

  /**
   * Returns the mailboxes in all fields with a name.
   *
   * @param limit address limit of the message
   * @throws InputException if a value is not an address list; the message names the field
   */
  public List<Mailbox> mailboxes(String name, AddressLimit limit) throws InputException {
    List<Mailbox> mailboxes = new ArrayList<>();
    for (Field field : this) {
      if (field.hasName(name)) {
        AddressList.parse("the header " + field.name(), field.value(), limit, hasRecipients(name))
            .forEach(address -> mailboxes.addAll(address.mailboxes()));
      }
    }
    return mailboxes;
  }

  /** Returns whether the field with this name lists recipients. */
  public static boolean hasRecipients(String name) {
    return List.of("to", "cc", "bcc").contains(AsciiCase.lower(name));
  }

  /** Returns the addresses in all fields with a name; none if one of these fields is invalid. */
  public List<String> addresses(String name) {
    try {
      return mailboxes(name, AddressLimit.unreserved()).stream().map(Mailbox::address).toList();
    } catch (InputException e) {
      return List.of(); // The result is for display only. The API also shows the original field.
    }
  }

  /** Returns the first field from the start of a line on; null at the end of the section. */
  private @Nullable Field fieldFrom(int lineStart) {
    int start = lineStart;
    while (start < length && !isEmptyLine(start)) {
      int nameEnd = nameEnd(section, start, length);
      int end = Math.max(start, nameEnd);
      do {
        end = lineEnd(section, end, length);
      } while (end < length && isBlank(section[end]));
      if (nameEnd >= 0) {
        return new Field(section, start, nameEnd, end);
      }
      start = end;
    }
    return null;
  }

  /** Returns the offset after the next LF, or else the end. */
  private static int lineEnd(byte[] bytes, int from, int end) {
    for (int i = from; i < end; i++) {
      if (bytes[i] == '\n') {
        return i + 1;
      }
    }
    return end;
  }

  private boolean isEmptyLine(int start) {
    int feed = section[start] == '\r' ? start + 1 : start;
    return feed < length && section[feed] == '\n';
  }

  /** Returns the end of the name with which a line begins; -1 if the line begins no field. */
  static int nameEnd(byte[] bytes, int start, int end) {
    int nameEnd = start;
    while (nameEnd < end
        && bytes[nameEnd] > ' '
        && bytes[nameEnd] < 0x7f
        && bytes[nameEnd] != ':') {
      nameEnd++;
    }
    int colon = nameEnd;
    while (colon < end && isBlank(bytes[colon])) {
      colon++;
    }
    return nameEnd > start && colon < end && bytes[colon] == ':' ? nameEnd : -1;
  }

  /** Returns whether a range of bytes is a name, without allocating memory. */
  static boolean isName(byte[] bytes, int start, int end, String name) {
    if (end - start != name.length()) {
      return false;
    }
    for (int i = 0; i < name.length(); i++) {
      if (lower(bytes[start + i]) != lower(name.charAt(i))) {
        return false;
      }
    }
    return true;
  }

  private static int lower(int c) {
    return c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c;
  }

  /** Returns whether a byte is a space or a tab. */
  static boolean isBlank(byte b) {
    return b == ' ' || b == '\t';
  }
}
