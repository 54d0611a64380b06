package io.mailraft.admin.domain.dns;

import java.util.stream.Collectors;

/** TXT records in the form of zone files. */
public final class TxtRecord {
  /** Limit of one string (RFC 1035 3.3). Receivers join the strings of a record. */
  private static final int STRING_CHARS_MAX = 255;

  private TxtRecord() {}

  /**
   * Returns a record. A long text is split into several strings.
   *
   * @param name name of the record, without a dot at its end
   * @param text text, which can come from DNS
   */
  public static String of(String name, String text) {
    StringBuilder record = new StringBuilder(name).append(". TXT");
    for (int from = 0; from < text.length(); from += STRING_CHARS_MAX) {
      int end = Math.min(text.length(), from + STRING_CHARS_MAX);
      record.append(' ').append(quoted(text.substring(from, end)));
    }
    return record.toString();
  }

  /** Returns one string of a record in quotes, with only printable characters. */
  public static String quoted(String text) {
    return text.chars()
        .mapToObj(c ->
            c < ' ' || c > '~' || c == '"' || c == '\\'
                ? "\\%03d".formatted(c)
                : Character.toString(c))
        .collect(Collectors.joining("", "\"", "\""));
  }
}
