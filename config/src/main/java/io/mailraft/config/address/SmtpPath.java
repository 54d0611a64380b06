package io.mailraft.config.address;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Path of a MAIL or RCPT command (RFC 5321 4.1.2, RFC 6531 3.3).
 *
 * <p>Addresses that occur in practice are accepted although the RFC forbids them: long local parts,
 * dots at odd places, underscores and a final dot in domains, and paths without brackets. The
 * result is always a valid path, except for its length: {@code a..b} becomes {@code "a..b"}.
 *
 * @param address mailbox without brackets and source route; the local part is quoted only if
 *     necessary; empty for the null path
 * @param hasDomain whether the mailbox has a domain; true for the null path
 * @param needsUtf8 whether the mailbox contains characters outside of ASCII
 * @param end position after the path
 */
public record SmtpPath(String address, boolean hasDomain, boolean needsUtf8, int end) {
  /**
   * The RFC limits the local part to 64 octets, but the senders of mailing lists (VERP) and
   * forwarders (SRS) contain complete addresses.
   */
  private static final int ADDRESS_OCTETS_MAX = 320;

  /** Character that a decoder has put in the place of invalid bytes. */
  private static final char REPLACEMENT = '\ufffd';

  private static final int DOMAIN_OCTETS_MAX = 255;
  private static final int LABEL_OCTETS_MAX = 63;

  /** Parses the path at a position. Returns empty if the path is invalid. */
  public static Optional<SmtpPath> parse(String text, int start) {
    return new Parser(text, start).path();
  }

  /**
   * Parses the path of a command like {@link #parse}. Also accepts a mailbox of a header field in
   * the brackets, like {@code <Ann <ann@example.com>>} or {@code <ann@example.com (Ann)>}, because
   * programs pass on what their users have configured.
   */
  public static Optional<SmtpPath> parseOfClient(String text, int start) {
    return parse(text, start).or(() -> mailbox(text, start));
  }

  private static Optional<SmtpPath> mailbox(String text, int start) {
    if (!text.startsWith("<", start)) {
      return Optional.empty();
    }
    StringBuilder address = new StringBuilder("<");
    List<String> words = new ArrayList<>();
    int nameWords = 0;
    int depth = 0;
    boolean isComplete = false;
    boolean hasSeparator = false;
    FieldTokenizer token =
        new FieldTokenizer(
            text.substring(start), FieldTokenizer.Syntax.ADDRESSES_WITH_ENCODED_WORDS);
    for (; !token.atEnd(); token.next()) {
      if (token.isAnyOf(">")) {
        isComplete = true;
        if (--depth == 0) {
          int end = start + token.end();
          List<String> name = words.subList(0, nameWords);
          return parse(address.append('>').toString(), 0)
              .filter(path ->
                  name.stream().noneMatch(word -> MailAddress.isOtherAddress(word, path.address)))
              .map(path -> new SmtpPath(path.address, path.hasDomain, path.needsUtf8, end));
        }
      } else if (token.kind() == FieldTokenizer.Kind.COMMENT) {
        // RFC 5322 4.4 allows it beside a dot or the at sign. Elsewhere, it must not join two
        // words.
        boolean isAllowed =
            isDelimiter(address, address.length() - 1) || isDelimiter(text, start + token.end());
        address.append(isAllowed ? "" : " ");
      } else if (token.kind() == FieldTokenizer.Kind.BLANKS) {
        address.append(' ');
      } else if (isComplete || (hasSeparator && token.isAnyOf("<"))) {
        break; // A second mailbox.
      } else if (token.isAnyOf("<")) {
        depth++;
        address.setLength(1);
        nameWords = words.size();
      } else {
        if (token.kind() == FieldTokenizer.Kind.WORD) {
          words.add(token.text());
        }
        hasSeparator |= token.isAnyOf(",;");
        address.append(text, start + token.start(), start + token.end());
      }
    }
    return Optional.empty();
  }

  private static boolean isDelimiter(CharSequence text, int position) {
    return position < text.length() && ".@".indexOf(text.charAt(position)) >= 0;
  }

  /** Returns the local part. */
  public String localPart() {
    return address.substring(0, Math.max(0, address.lastIndexOf('@')));
  }

  private static int octets(CharSequence text) {
    int octets = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      // A surrogate pair has four octets, so each half counts two.
      octets += c < 0x80 ? 1 : c < 0x800 || Character.isSurrogate(c) ? 2 : 3;
    }
    return octets;
  }

  /**
   * Recursive descent parser. Methods that succeed leave the position after the text that they
   * parsed.
   */
  private static final class Parser {
    private final String text;
    private int position;
    private boolean hasUtf8;

    Parser(String text, int start) {
      this.text = text;
      this.position = start;
    }

    Optional<SmtpPath> path() {
      boolean bracketed = consume('<');
      skipSpaces();
      if (bracketed && consume('>')) {
        return Optional.of(new SmtpPath("", true, false, position));
      }
      if (peek('@') && !sourceRoute()) {
        return Optional.empty();
      }
      hasUtf8 = false;
      Optional<String> local = localPart();
      if (local.isEmpty()) {
        return Optional.empty();
      }
      String address = local.get();
      boolean hasDomain = consume('@');
      if (hasDomain) {
        int domainStart = position;
        if (!(peek('[') ? literal() : domain())) {
          return Optional.empty();
        }
        String domain = text.substring(domainStart, position);
        if (octets(domain) > DOMAIN_OCTETS_MAX) {
          return Optional.empty();
        }
        consume('.'); // The name of the root, which no canonical domain has.
        address = address + '@' + domain;
      }
      boolean ended = atEnd() || peek(' ');
      if (bracketed) {
        skipSpaces();
        ended = consume('>');
      }
      return ended && octets(address) <= ADDRESS_OCTETS_MAX
          ? Optional.of(new SmtpPath(address, hasDomain, hasUtf8, position))
          : Optional.empty();
    }

    /** Skips a source route such as {@code @a,@b:} (RFC 5321 appendix C). */
    private boolean sourceRoute() {
      do {
        if (!consume('@') || !domain()) {
          return false;
        }
      } while (consume(','));
      return consume(':');
    }

    private Optional<String> localPart() {
      if (peek('"')) {
        return quotedString();
      }
      int start = position;
      boolean dotString = true;
      do {
        dotString &= atom();
      } while (consume('.'));
      String local = text.substring(start, position);
      if (local.isEmpty()) {
        return Optional.empty();
      }
      return Optional.of(dotString ? local : '"' + local + '"');
    }

    private boolean atom() {
      int start = position;
      while (position < text.length() && isAtomCharacter()) {
        position += Character.charCount(text.codePointAt(position));
      }
      return position > start;
    }

    private boolean isAtomCharacter() {
      int c = text.codePointAt(position);
      if (c < 0x80) {
        return isLetterOrDigit(c) || "!#$%&'*+-/=?^_`{|}~".indexOf(c) >= 0;
      }
      return isBeyondAscii(c);
    }

    /** Parses a quoted string. Returns only its content if that is valid without quotes. */
    private Optional<String> quotedString() {
      consume('"');
      StringBuilder content = new StringBuilder();
      while (position < text.length() && text.charAt(position) != '"') {
        int c = text.codePointAt(position);
        if (c == '\\') {
          position++;
          if (position == text.length()) {
            return Optional.empty();
          }
          c = text.codePointAt(position);
          if (c < ' ' || c > '~') {
            return Optional.empty();
          }
        } else if (c < 0x80 ? (c < ' ' || c == 0x7f) : !isBeyondAscii(c)) {
          return Optional.empty();
        }
        content.appendCodePoint(c);
        position += Character.charCount(c);
      }
      if (!consume('"')) {
        return Optional.empty();
      }
      Parser plain = new Parser(content.toString(), 0);
      if (!plain.peek('"')
          && plain.localPart().equals(Optional.of(content.toString()))
          && plain.atEnd()) {
        return Optional.of(content.toString());
      }
      String escaped = content.toString().replace("\\", "\\\\").replace("\"", "\\\"");
      return Optional.of('"' + escaped + '"');
    }

    /** Parses a domain up to its final dot, if there is one. */
    private boolean domain() {
      while (true) {
        int start = position;
        while (position < text.length() && isLabelCharacter()) {
          position += Character.charCount(text.codePointAt(position));
        }
        if (position == start
            || octets(text.substring(start, position)) > LABEL_OCTETS_MAX
            || text.charAt(start) == '-'
            || text.charAt(position - 1) == '-') {
          return false;
        }
        int next = position + 1;
        if (!peek('.') || next == text.length() || " >".indexOf(text.charAt(next)) >= 0) {
          return true;
        }
        position = next;
      }
    }

    private boolean isLabelCharacter() {
      int c = text.codePointAt(position);
      return c < 0x80 ? isLetterOrDigit(c) || c == '-' || c == '_' : isBeyondAscii(c);
    }

    /** Parses an address literal such as {@code [192.0.2.1]} or {@code [IPv6:2001:db8::1]}. */
    private boolean literal() {
      int start = position;
      int close = text.indexOf(']', start);
      if (close < 0) {
        return false;
      }
      position = close + 1;
      return MailDomain.of(text.substring(start, position)).isPresent();
    }

    /**
     * Records that the address contains non-ASCII characters. Returns whether the character is
     * allowed in an address.
     */
    private boolean isBeyondAscii(int c) {
      hasUtf8 = true;
      return switch (Character.getType(c)) {
        case Character.CONTROL,
            Character.FORMAT,
            Character.LINE_SEPARATOR,
            Character.PARAGRAPH_SEPARATOR,
            Character.SPACE_SEPARATOR,
            Character.SURROGATE,
            Character.UNASSIGNED ->
            false;
        default -> c != REPLACEMENT;
      };
    }

    private boolean peek(char c) {
      return position < text.length() && text.charAt(position) == c;
    }

    private boolean consume(char c) {
      if (!peek(c)) {
        return false;
      }
      position++;
      return true;
    }

    private void skipSpaces() {
      while (consume(' ')) {
        // Some clients write spaces inside of the brackets.
      }
    }

    private boolean atEnd() {
      return position == text.length();
    }
  }

  private static boolean isLetterOrDigit(int c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  }
}
