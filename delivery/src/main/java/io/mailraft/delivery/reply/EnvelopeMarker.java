package io.mailraft.delivery.reply;

import static io.mailraft.delivery.reply.MarkedText.isLetter;
import static io.mailraft.delivery.reply.MarkedText.isLetterOrDigit;

import io.mailraft.runtime.text.AsciiCase;

/**
 * Marker of the values of an envelope in a reply.
 *
 * <p>Hosts remove quotes and backslashes, replace characters beyond ASCII, wrap lines inside an
 * address, and cut it. The search therefore ignores these characters, and finds beginnings of
 * values, too. Its time is linear for each value (Knuth, Morris and Pratt).
 */
final class EnvelopeMarker {
  private static final int CUT_CHARS_MIN = 3;

  private final MarkedText text;

  /** Characters of the text that are compared, and the index of each in the text. */
  private final String compared;

  private final int[] indexes;
  private final int firstAt;
  private final int firstLetter;
  private final int lastLetter;

  /** Receiver of places where a value, or its beginning, occurs. */
  @FunctionalInterface
  private interface Occurrence {
    void found(int start, int end, int comparedChars);
  }

  EnvelopeMarker(MarkedText text) {
    this.text = text;
    this.compared = compared(text.lower());
    this.indexes = new int[compared.length()];
    int count = 0;
    for (int i = 0; i < text.length(); i++) {
      if (isCompared(text.at(i))) {
        indexes[count++] = i;
      }
    }
    this.firstAt = text.skip(0, c -> c != '@');
    this.firstLetter = text.skip(0, c -> !isLetter(c));
    this.lastLetter = text.skipBack(text.length(), c -> !isLetter(c)) - 1;
  }

  private static boolean isCompared(int c) {
    return c > ' ' && c < 0x7f && c != '"' && c != '\\' && c != '?';
  }

  private static String compared(String value) {
    StringBuilder kept = new StringBuilder(value.length());
    AsciiCase.lower(value)
        .chars()
        .filter(EnvelopeMarker::isCompared)
        .forEach(kept::appendCodePoint);
    return kept.toString();
  }

  /** Marks a local part or an id, before an {@code @} or on its own. */
  void markName(String name, Placeholder placeholder) {
    String pattern = compared(name);
    int subaddress = pattern.indexOf('+');
    boolean hasBlank = name.indexOf(' ') >= 0;
    boolean isNoWord = name.chars().anyMatch(c -> c == '=' || c == '+' || c == '|');
    search(
        pattern + '@',
        (start, end, chars) -> {
          if (chars > pattern.length()) {
            text.mark(
                text.at(start - 1) == '"' && name.startsWith("\"") ? start - 1 : start,
                end,
                Placeholder.ADDRESS);
            return;
          }
          boolean bare = (chars == pattern.length() || chars == subaddress) && endsWord(end);
          boolean found =
              (bare && chars == pattern.length() && isNoWord && text.at(end) != '@')
                  || (bare && (isQuoted(start, end) || standsAfterColon(start, end)))
                  || (chars >= CUT_CHARS_MIN && isCut(start, end));
          // Otherwise userunknown@ would replace "User unknown".
          if (found && (hasBlank || text.lower().indexOf(' ', start, end) < 0)) {
            text.mark(start, end, placeholder);
          }
        });
  }

  /** Marks a domain with at least two labels. */
  void markDomain(String domain) {
    String pattern = compared(domain);
    search(
        pattern,
        (start, end, chars) -> {
          if (chars == pattern.length() && endsWord(end)) {
            text.mark(start, end, Placeholder.DOMAIN);
          }
        });
  }

  private boolean endsWord(int end) {
    return !isLetterOrDigit(text.at(end));
  }

  /** Returns whether a range is in quotes or brackets, and is not the whole text. */
  private boolean isQuoted(int start, int end) {
    return "\"'<([".indexOf(text.at(start - 1)) >= 0
        && "\"'>)]".indexOf(text.at(end)) >= 0
        && (firstLetter < start || lastLetter >= end);
  }

  /**
   * Returns whether a range follows a colon as a name, and not as the beginning of a reason. In
   * {@code <a@b>: Recipient address rejected: Blocked}, the reason follows the address. "From:
   * header" names a field.
   */
  private boolean standsAfterColon(int start, int end) {
    int colon = text.before(start);
    boolean beginsReason =
        firstAt < colon
            && (text.at(colon - 1) == '>'
                || text.lower().startsWith("rejected", colon - "rejected".length()));
    return text.at(colon) == ':'
        && !beginsReason
        && !text.lower().startsWith("from", colon - "from".length())
        && "-_.@".indexOf(isLetterOrDigit(text.at(end + 1)) ? text.at(end) : ' ') < 0
        && !isLetter(text.at(text.skip(end, c -> c == ' ')));
  }

  private boolean isCut(int start, int end) {
    char before = text.at(text.before(start));
    boolean opened = before == '<' || before == '"';
    return (opened && (end == text.length() || text.at(end) == '>'))
        || ((opened || before == '\'' || before == ':') && text.lower().startsWith("...", end));
  }

  /** Reports the longest beginning of a pattern that ends at each character and begins a word. */
  private void search(String pattern, Occurrence occurrence) {
    if (pattern.isEmpty()) {
      return;
    }
    int[] borders = new int[pattern.length()];
    for (int i = 1; i < pattern.length(); i++) {
      borders[i] = advance(pattern, borders, borders[i - 1], pattern.charAt(i));
    }
    int matched = 0;
    for (int i = 0; i < compared.length(); i++) {
      matched = advance(pattern, borders, matched, compared.charAt(i));
      if (matched > 0 && !isLetterOrDigit(text.at(indexes[i - matched + 1] - 1))) {
        occurrence.found(indexes[i - matched + 1], indexes[i] + 1, matched);
      }
    }
  }

  private static int advance(String pattern, int[] borders, int matched, char next) {
    int length = matched;
    while (length > 0 && (length == pattern.length() || pattern.charAt(length) != next)) {
      length = borders[length - 1];
    }
    return pattern.charAt(length) == next ? length + 1 : 0;
  }
}
