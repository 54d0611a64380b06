package io.mailraft.mail.header;

import io.mailraft.mail.InputException;
import io.mailraft.mail.address.AddressLimit;
import io.mailraft.mail.address.FormerAddressList;
import io.mailraft.mail.address.Mailbox;
import io.mailraft.mail.address.NamedAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Parsed header section of a message. Immutable. */
public final class FormerHeaderList {
  private final List<Line> lines;

  /**
   * A header field.
   *
   * @param key name in lower case
   * @param line complete field as received, with the line breaks of folding but without the last
   *     one
   */
  public record Line(String key, String line) {
    /** Returns the value, unfolded and trimmed. */
    public String value() {
      return line.substring(line.indexOf(':') + 1).replace("\r", "").replace("\n", "").strip();
    }
  }

  private FormerHeaderList(List<Line> lines) {
    this.lines = List.copyOf(lines);
  }

  /**
   * Parses a header section. Lines that are not fields are skipped. Bytes that are not valid UTF-8
   * become U+FFFD.
   *
   * @param length length of the section in bytes, with or without the empty line after it
   */
  public static FormerHeaderList parse(byte[] section, int length) {
    List<Line> lines = new ArrayList<>();
    String text = new String(section, 0, length, StandardCharsets.UTF_8);
    int start = 0;
    while (start < text.length()) {
      int end = fieldEnd(text, start);
      String field = text.substring(start, end).stripTrailing();
      int colon = field.indexOf(':');
      if (colon > 0) {
        lines.add(new Line(field.substring(0, colon).strip().toLowerCase(Locale.ROOT), field));
      }
      start = end;
    }
    return new FormerHeaderList(lines);
  }

  private static int fieldEnd(String text, int start) {
    int position = start;
    while (position < text.length()) {
      if (text.charAt(position++) == '\n'
          && (position == text.length()
              || (text.charAt(position) != ' ' && text.charAt(position) != '\t'))) {
        break;
      }
    }
    return position;
  }

  /** Returns all fields in order. */
  public List<Line> lines() {
    return lines;
  }

  /** Returns the value of the first field with a name in lower case. */
  public Optional<String> value(String key) {
    return lines.stream().filter(line -> line.key().equals(key)).findFirst().map(Line::value);
  }

  /**
   * Returns the mailboxes in all fields with a name.
   *
   * @param limit address limit of the message
   * @throws InputException if a value is not an address list; the message names the field
   */
  public List<Mailbox> mailboxes(String key, AddressLimit limit) throws InputException {
    List<Mailbox> result = new ArrayList<>();
    for (Line line : lines) {
      if (line.key().equals(key)) {
        String name = line.line().substring(0, line.line().indexOf(':')).strip();
        for (NamedAddress namedAddress :
            FormerAddressList.parse("the header " + name, line.value(), limit)) {
          result.addAll(namedAddress.mailboxes());
        }
      }
    }
    return result;
  }

  /** Returns the addresses in all fields with a name; none if one of these fields is invalid. */
  public List<String> addresses(String key) {
    try {
      return mailboxes(key, AddressLimit.unreserved()).stream().map(Mailbox::address).toList();
    } catch (InputException e) {
      return List.of(); // The result is for display only. The API also shows the original field.
    }
  }
}
