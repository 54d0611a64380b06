package io.mailraft.config.address;

import io.mailraft.runtime.text.TextForm;
import java.util.BitSet;

/**
 * The tokenizer of structured header fields (RFC 5322 3.2), such as address lists and Content-Type.
 * All code that reads such a field uses this class, and so agrees on quotes, comments and escapes.
 *
 * <p>The tokenizer is a cursor that starts at the first token. Tokens cover the text without gaps,
 * and any text has tokens. Positions are indexes of characters. Belongs to one thread.
 */
public final class FieldTokenizer {
  private static final String ADDRESS_SPECIALS = " \t\"()<>[],;:\\";
  private static final TextForm CHARSET = TextForm.of("!->@-~", 1, 60);

  /** Kind of a token. */
  public enum Kind {
    /** Characters without a special meaning. In addresses, dots and {@code @} belong to words. */
    WORD,
    /** Spaces and tabs. */
    BLANKS,
    /** Text in double quotes. */
    QUOTED,
    /** Text in parentheses, which can be nested. */
    COMMENT,
    /** Text in square brackets. */
    LITERAL,
    /** One special character that begins none of the other tokens. */
    SPECIAL,
    /** The end of the text. */
    END
  }

  /** Variant of the lexical rules. */
  @SuppressWarnings("ImmutableEnumChecker") // Only the constructor changes the set.
  public enum Syntax {
    /** Address lists (RFC 5322 3.4). */
    ADDRESSES(ADDRESS_SPECIALS, true),
    /** Address lists in which encoded words contain special characters, as some programs send. */
    ADDRESSES_WITH_ENCODED_WORDS(ADDRESS_SPECIALS, true),
    /** Address lists as programs read them that look for quotes and comments first. */
    ADDRESSES_WITHOUT_LITERALS(ADDRESS_SPECIALS, false),
    /** Fields of MIME (RFC 2045 5.1). */
    MIME(ADDRESS_SPECIALS + "@/?=", false);

    private final BitSet specials = new BitSet();
    private final boolean hasLiterals;

    Syntax(String specials, boolean hasLiterals) {
      specials.chars().forEach(this.specials::set);
      this.hasLiterals = hasLiterals;
    }
  }

  private final String text;
  private final Syntax syntax;
  private Kind kind = Kind.END;
  private int start;
  private int end;
  private int depth;
  private boolean unclosed;

  /**
   * Creates a tokenizer at the first token.
   *
   * @param text unfolded value of a field
   */
  public FieldTokenizer(String text, Syntax syntax) {
    this.text = text;
    this.syntax = syntax;
    next();
  }

  /** Returns the value of a MIME field without comments, and without blanks around it. */
  public static String withoutComments(String text) {
    StringBuilder rest = new StringBuilder();
    for (var token = new FieldTokenizer(text, Syntax.MIME); !token.atEnd(); token.next()) {
      if (token.kind != Kind.COMMENT) {
        rest.append(text, token.start, token.end);
      }
    }
    return rest.toString().strip();
  }

  /** Moves to the next token. At the end of the text, the tokenizer stays there. */
  public void next() {
    start = end;
    unclosed = false;
    if (start == text.length()) {
      kind = Kind.END;
      return;
    }
    char first = text.charAt(start);
    if (first == ' ' || first == '\t') {
      kind = Kind.BLANKS;
      do {
        end++;
      } while (end < text.length() && (text.charAt(end) == ' ' || text.charAt(end) == '\t'));
    } else if (first == '"') {
      kind = Kind.QUOTED;
      closeAt(closing('"'));
    } else if (first == '(') {
      kind = Kind.COMMENT;
      closeAt(closing(')'));
    } else if (first == '[' && syntax.hasLiterals) {
      kind = Kind.LITERAL;
      closeAt(text.indexOf(']', start));
    } else if (isSpecial(first)) {
      kind = Kind.SPECIAL;
      end++;
    } else {
      kind = Kind.WORD;
      boolean encodedWords = syntax == Syntax.ADDRESSES_WITH_ENCODED_WORDS;
      while (end < text.length() && !isSpecial(text.charAt(end))) {
        end = Math.max(end + 1, encodedWords ? encodedWordEnd(text, end) : 0);
      }
    }
  }

  private boolean isSpecial(char c) {
    return syntax.specials.get(c);
  }

  /** Returns the position of the character that closes a quoted string or a comment, or -1. */
  private int closing(char closing) {
    int open = 1;
    depth = 1;
    for (int i = start + 1; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '\\') {
        i++;
      } else if (c == '(' && kind == Kind.COMMENT) {
        depth = Math.max(depth, ++open);
      } else if (c == closing && --open == 0) {
        return i;
      }
    }
    return -1;
  }

  private void closeAt(int closing) {
    unclosed = closing < 0;
    end = unclosed ? text.length() : closing + 1;
  }

  /** Returns the position after the encoded word (RFC 2047 2) at a position; 0 if there is none. */
  public static int encodedWordEnd(String text, int start) {
    int charsetEnd = text.startsWith("=?", start) ? text.indexOf('?', start + 2) : -1;
    if (charsetEnd < 0
        || !text.startsWith("?", charsetEnd + 2)
        || "BbQq".indexOf(text.charAt(charsetEnd + 1)) < 0
        || !CHARSET.matches(text.substring(start + 2, charsetEnd))) {
      return 0;
    }
    int end = text.indexOf('?', charsetEnd + 3);
    return text.startsWith("?=", end) ? end + 2 : 0;
  }

  /** Returns the kind of the token. */
  public Kind kind() {
    return kind;
  }

  /** Returns whether no token is left. */
  public boolean atEnd() {
    return kind == Kind.END;
  }

  /** Returns whether the token is one of some special characters. */
  public boolean isAnyOf(String specials) {
    return kind == Kind.SPECIAL && specials.indexOf(text.charAt(start)) >= 0;
  }

  /** Returns whether the token is a quoted string, comment or literal that the text ends in. */
  public boolean isUnclosed() {
    return unclosed;
  }

  /** Returns the levels of parentheses in a comment, which are at least 1. */
  public int depth() {
    return depth;
  }

  /** Returns the position of the token. */
  public int start() {
    return start;
  }

  /** Returns the position after the token. */
  public int end() {
    return end;
  }

  /** Returns the token as it is written. */
  public String text() {
    return text.substring(start, end);
  }

  /** Returns the token without the quotes, parentheses and escapes of its kind. */
  public String content() {
    if (kind != Kind.QUOTED && kind != Kind.COMMENT) {
      return text();
    }
    String delimiters = kind == Kind.QUOTED ? "\"" : "()";
    StringBuilder content = new StringBuilder(end - start);
    for (int i = start; i < end; i++) {
      char c = text.charAt(i);
      if (c == '\\' && i + 1 < end) {
        content.append(text.charAt(++i));
      } else if (delimiters.indexOf(c) < 0) {
        content.append(c);
      }
    }
    return content.toString();
  }
}
