package io.mailraft.mail.mime;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.mailraft.config.address.FieldTokenizer;
import io.mailraft.config.address.FieldTokenizer.Kind;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.mail.syntax.HeaderEncoder;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.runtime.text.TextForm;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Value of a Content-Type field (RFC 2045 5.1) in received mail. The parser reads as much as it
 * can, because real mail has errors such as boundaries without the necessary quotes.
 *
 * @param type top-level type in lower case
 * @param subtype subtype in lower case
 * @param parameters values without quotes, by their names in lower case; of equal names, the first
 * @param wellFormed whether the field is missing or has no syntax error
 */
public record ContentType(
    String type, String subtype, Map<String, String> parameters, boolean wellFormed) {
  /** The type of a part without the field (RFC 2045 5.2). */
  public static final ContentType DEFAULT = new ContentType("text", "plain", Map.of(), true);

  private static final ContentType INVALID = new ContentType("text", "plain", Map.of(), false);
  private static final TextForm TOKEN = TextForm.of("!#-'*+.0-9A-Z^-~-", 1, Integer.MAX_VALUE);

  /** Token other than blanks and comments. */
  private record Item(Kind kind, String content, int start, int end) {
    boolean is(String special) {
      return kind == Kind.SPECIAL && content.equals(special);
    }

    boolean isToken() {
      return kind == Kind.WORD && TOKEN.matches(content);
    }
  }

  /** Returns the type in a header section. Each byte of a parameter becomes one character. */
  public static ContentType of(HeaderFields header) {
    return header
        .first("content-type")
        .map(field -> parse(field.value(ISO_8859_1)))
        .orElse(DEFAULT);
  }

  /** Parses an unfolded value. The result is text/plain if the value has no type and subtype. */
  public static ContentType parse(String value) {
    FieldTokenizer token = new FieldTokenizer(value, FieldTokenizer.Syntax.MIME);
    List<Item> names = new ArrayList<>();
    boolean wellFormed = readToSemicolon(token, names);
    if (names.size() < 3
        || names.get(0).kind() != Kind.WORD
        || !names.get(1).is("/")
        || names.get(2).kind() != Kind.WORD) {
      return INVALID;
    }
    wellFormed &= names.size() == 3 && names.get(0).isToken() && names.get(2).isToken();
    Map<String, String> parameters = new LinkedHashMap<>();
    List<Item> items = new ArrayList<>();
    while (!token.atEnd()) {
      items.clear();
      wellFormed &= readToSemicolon(token, items);
      wellFormed &= items.isEmpty() || addParameter(value, items, parameters);
    }
    return new ContentType(
        AsciiCase.lower(names.get(0).content()),
        AsciiCase.lower(names.get(2).content()),
        Collections.unmodifiableMap(parameters),
        wellFormed);
  }

  /** Collects the items before the next semicolon. Returns false if a token is not closed. */
  private static boolean readToSemicolon(FieldTokenizer token, List<Item> items) {
    boolean closed = true;
    for (; !token.atEnd() && !token.isAnyOf(";"); token.next()) {
      closed &= !token.isUnclosed();
      if (token.kind() != Kind.BLANKS && token.kind() != Kind.COMMENT) {
        items.add(new Item(token.kind(), token.content(), token.start(), token.end()));
      }
    }
    token.next();
    return closed;
  }

  /** Adds a parameter if the items begin with one. Returns whether they are well-formed. */
  private static boolean addParameter(
      String text, List<Item> items, Map<String, String> parameters) {
    if (items.size() < 3 || !items.get(0).isToken() || !items.get(1).is("=")) {
      return false;
    }
    Item first = items.get(2);
    // A value without quotes continues up to a blank or comment, also across special characters.
    int last = 2;
    while (last + 1 < items.size() && items.get(last + 1).start() == items.get(last).end()) {
      last++;
    }
    parameters.putIfAbsent(
        AsciiCase.lower(items.get(0).content()),
        first.kind() == Kind.QUOTED
            ? first.content()
            : text.substring(first.start(), items.get(last).end()));
    return items.size() == 3 && (first.kind() == Kind.QUOTED || first.isToken());
  }

  /** Returns type and subtype in lower case, such as {@code text/plain}. */
  public String mediaType() {
    return type + "/" + subtype;
  }

  /** Returns the boundary of a multipart; empty if it is missing or has no characters. */
  public Optional<String> boundary() {
    return parameter("boundary").filter(boundary -> !boundary.isEmpty());
  }

  /**
   * Returns the value of a parameter, which can be split or encoded (RFC 2231). Each encoded byte
   * becomes one character.
   *
   * @param name name in lower case
   */
  public Optional<String> parameter(String name) {
    String whole = parameters.get(name);
    if (whole != null) {
      return Optional.of(whole);
    }
    String extended = parameters.get(name + "*");
    if (extended != null) {
      return Optional.of(decoded(extended, true));
    }
    StringBuilder joined = new StringBuilder();
    for (int i = 0; ; i++) {
      String plain = parameters.get(name + "*" + i);
      String encoded = parameters.get(name + "*" + i + "*");
      if (plain != null) {
        joined.append(plain);
      } else if (encoded != null) {
        joined.append(decoded(encoded, i == 0));
      } else {
        return i == 0 ? Optional.empty() : Optional.of(joined.toString());
      }
    }
  }

  /**
   * Decodes a piece of a value.
   *
   * @param isFirst whether the piece begins with a charset and a language
   */
  private static String decoded(String piece, boolean isFirst) {
    StringBuilder value = new StringBuilder();
    int i = isFirst ? piece.indexOf('\'', piece.indexOf('\'') + 1) + 1 : 0;
    while (i < piece.length()) {
      boolean escaped =
          piece.charAt(i) == '%'
              && i + 2 < piece.length()
              && HexFormat.isHexDigit(piece.charAt(i + 1))
              && HexFormat.isHexDigit(piece.charAt(i + 2));
      value.append(escaped ? (char) HexFormat.fromHexDigits(piece, i + 1, i + 3) : piece.charAt(i));
      i += escaped ? 3 : 1;
    }
    return value.toString();
  }

  /** Returns this type with another charset. */
  public ContentType withCharset(String charset) {
    Map<String, String> changed = new LinkedHashMap<>(parameters);
    changed.keySet().removeIf(name -> name.startsWith("charset*"));
    changed.put("charset", charset);
    return new ContentType(type, subtype, Collections.unmodifiableMap(changed), wellFormed);
  }

  /** Returns the value for a field, not folded. */
  @Override
  public String toString() {
    StringBuilder text = new StringBuilder(mediaType());
    parameters.forEach((name, value) ->
        text.append("; ")
            .append(name)
            .append('=')
            .append(TOKEN.matches(value) ? value : HeaderEncoder.quoted(value)));
    return text.toString();
  }
}
