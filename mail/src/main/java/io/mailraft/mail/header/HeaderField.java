package io.mailraft.mail.header;

import com.google.re2j.Pattern;
import io.mailraft.mail.InputException;
import io.mailraft.mail.syntax.HeaderEncoder;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.runtime.text.TextForm;
import java.util.Locale;
import java.util.Set;

/**
 * Header field that the client specified.
 *
 * @param path JSON path of the field
 * @param name name as specified
 * @param value text without line breaks
 * @param prepared whether the value is already encoded and written unchanged if it is ASCII
 */
public record HeaderField(String path, String name, String value, boolean prepared) {
  public static final int VALUE_CHARS_MAX = 16_000;
  private static final TextForm NAME = TextForm.of("!-9;-~", 1, 100);

  /** Fields with URLs, ids or other syntax, which encoded words would destroy (RFC 2047 5). */
  private static final Pattern STRUCTURED =
      Pattern.compile(
          "(arc|dkim|list|original|resent)-.*|.*-(id|to|url)|authentication-results|auto-submitted"
              + "|autocrypt|bimi-selector|precedence|received|references|return-path|tls-required"
              + "|x-report-abuse|x-smtpapi",
          Pattern.CASE_INSENSITIVE);

  /** Start of a URL, an id or a JSON document, in any other field. */
  private static final Pattern STRUCTURED_VALUE =
      Pattern.compile("[<{\\[]|[a-z][a-z0-9+.-]{1,20}://|mailto:", Pattern.CASE_INSENSITIVE);

  /** Fields that are generated from the structure of the message. */
  private static final Set<String> GENERATED =
      Set.of("content-type", "content-transfer-encoding", "content-disposition", "content-id");

  /**
   * Creates a field after checking its name and value.
   *
   * @throws InputException if the name is invalid (RFC 5322 2.2) or belongs to a generated field
   */
  public static HeaderField of(String path, String name, String value, boolean prepared)
      throws InputException {
    if (isGenerated(name)) {
      throw InputException.field(
          path, "the header " + name + " is generated from the texts and files; remove it");
    }
    return ofPart(path, name, value, prepared);
  }

  /** Returns whether a field describes the MIME structure, so that a client cannot set it. */
  public static boolean isGenerated(String name) {
    return GENERATED.contains(name.toLowerCase(Locale.ROOT));
  }

  /**
   * Creates a field of a part, which can also describe the part.
   *
   * @throws InputException if the name is invalid (RFC 5322 2.2)
   */
  public static HeaderField ofPart(String path, String name, String value, boolean prepared)
      throws InputException {
    return checked(path, name, value, prepared, VALUE_CHARS_MAX);
  }

  /** Creates a field like {@link #ofPart}, with another limit for the value. */
  static HeaderField checked(String path, String name, String value, boolean prepared, int maxChars)
      throws InputException {
    if (!NAME.matches(name)) {
      throw InputException.field(
          path,
          InputException.quoted(name)
              + " is not a header name; use 1 to 100 visible ASCII characters without ':'");
    }
    String text = HeaderEncoder.text(path, value, maxChars).strip();
    return new HeaderField(path, name, text, prepared);
  }

  /** Returns the name in lower case. */
  public String lowerCaseName() {
    return name.toLowerCase(Locale.ROOT);
  }

  /** Returns the encoded value, not folded. */
  public String encoded() {
    if (HeaderEncoder.isAscii(value) && (prepared || !HeaderEncoder.hasUnfoldableText(value))) {
      return value;
    }
    return hasSyntax(name, value)
        ? HeaderEncoder.structured(value)
        : HeaderEncoder.unstructured(value);
  }

  /** Returns whether a field has URLs, ids or other syntax instead of free text. */
  static boolean hasSyntax(String name, String value) {
    return STRUCTURED.matcher(name).matches()
        || (!AsciiCase.equal(name, "subject") && STRUCTURED_VALUE.matcher(value).lookingAt());
  }
}
