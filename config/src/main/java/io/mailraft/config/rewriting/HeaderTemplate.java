package io.mailraft.config.rewriting;

import static java.util.Objects.requireNonNull;

import com.google.common.base.Splitter;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.config.problem.ConfigProblems;
import java.util.Arrays;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Value of a header field with placeholders.
 *
 * @param text value as the operator wrote it, like {@code [{clientAddress}]}
 */
public record HeaderTemplate(String text) {
  private static final int CHARS_MAX = 4_000;

  /** Longer text without a space does not fit into a line (RFC 5322 2.1.1). */
  private static final int WORD_CHARS_MAX = 900;

  private static final Pattern PLACEHOLDER = Pattern.compile("\\{([A-Za-z]+)}");

  /** Text that depends on the message. */
  public enum Placeholder {
    /** Account of the client; empty if none. */
    ACCOUNT("account"),
    /** IP address of the client. */
    CLIENT_ADDRESS("clientAddress"),
    /** Name of the client from EHLO. */
    HELO("helo"),
    /** Name of the listener. */
    LISTENER("listener"),
    /** Envelope sender. */
    SENDER("sender"),
    /** Domain of the sender, as in the condition {@code senderDomains}. */
    SENDER_DOMAIN("senderDomain"),
    /** Value that the field had before. */
    VALUE("value");

    private final String id;

    Placeholder(String id) {
      this.id = id;
    }
  }

  /**
   * Parses a value.
   *
   * @throws IllegalArgumentException if it cannot be in a header field, or a placeholder is unknown
   */
  static HeaderTemplate parse(String text) {
    if (text.isBlank() || text.length() > CHARS_MAX) {
      throw new IllegalArgumentException("expected 1 to " + CHARS_MAX + " characters");
    }
    if (text.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + " contains a line break or another control character");
    }
    if (Splitter.on(' ').splitToStream(text).anyMatch(word -> word.length() > WORD_CHARS_MAX)) {
      throw new IllegalArgumentException(
          "has a part of more than 900 characters without a space, which no line can contain");
    }
    HeaderTemplate template = new HeaderTemplate(text);
    var _ = template.fill(_ -> "");
    return template;
  }

  private static Placeholder placeholder(String name) {
    return Arrays.stream(Placeholder.values())
        .filter(known -> known.id.equals(name))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "unknown placeholder {%s}; expected %s"
                    .formatted(
                        name,
                        Arrays.stream(Placeholder.values())
                            .map(known -> "{" + known.id + "}")
                            .collect(Collectors.joining(", ")))));
  }

  /** Returns whether the result contains the value that the field had before. */
  public boolean usesValue() {
    return text.contains("{" + Placeholder.VALUE.id + "}");
  }

  /** Returns the value for a message. */
  public String fill(Function<Placeholder, String> values) {
    StringBuilder filled = new StringBuilder();
    Matcher found = PLACEHOLDER.matcher(text);
    int end = 0;
    while (found.find()) {
      filled
          .append(text, end, found.start())
          .append(values.apply(placeholder(requireNonNull(found.group(1)))));
      end = found.end();
    }
    return filled.append(text, end, text.length()).toString();
  }
}
