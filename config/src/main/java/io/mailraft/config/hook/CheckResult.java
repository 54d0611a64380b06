package io.mailraft.config.hook;

import static java.util.Objects.requireNonNull;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.EnumNames;
import java.util.Locale;

/**
 * What happens to a message after a content check.
 *
 * @param kind kind of the result
 * @param zone zone for {@link Kind#ZONE}; otherwise empty
 * @param headerName name of the field for {@link Kind#HEADER}; otherwise empty
 * @param headerValue value of the field; otherwise empty
 */
public record CheckResult(Kind kind, String zone, String headerName, String headerValue) {
  private static final Pattern HEADER =
      Pattern.compile("header +(?<name>[!-9;-~]{1,76}): *(?<value>[ -~]+)");
  private static final int VALUE_CHARS_MAX = 900;

  /** Kind of a result. */
  public enum Kind {
    /** The message is queued. */
    ACCEPT,
    /** The message is refused permanently. */
    REFUSE,
    /** The message is refused temporarily. */
    DEFER,
    /** The message is queued, but not delivered until an operator releases it. */
    HOLD,
    /** The client gets a success reply, but the message is not delivered. */
    DISCARD,
    /** The message is queued in another zone. */
    ZONE,
    /** The message is queued with another header field. */
    HEADER
  }

  /** Returns a result without a zone or header field. */
  public static CheckResult of(Kind kind) {
    return new CheckResult(kind, "", "", "");
  }

  /** Returns the result that adds a header field. */
  public static CheckResult header(String name, String value) {
    return new CheckResult(Kind.HEADER, "", name, value);
  }

  /**
   * Returns the canonical name of an action of a scanner. Configurations of rspamd write {@code
   * add_header}, but its replies {@code add header}.
   */
  public static String action(String name) {
    return name.toLowerCase(Locale.ROOT).replace('_', ' ').replace('-', ' ');
  }

  /**
   * Parses {@code accept}, {@code refuse}, {@code defer}, {@code hold}, {@code discard}, {@code
   * zone NAME} or {@code header NAME: VALUE}.
   *
   * @throws IllegalArgumentException if the text is not a valid result
   */
  static CheckResult parse(String text) {
    if (text.startsWith("zone ")) {
      return new CheckResult(Kind.ZONE, text.substring(5).strip(), "", "");
    }
    Matcher header = HEADER.matcher(text);
    if (header.matches() && requireNonNull(header.group("value")).length() <= VALUE_CHARS_MAX) {
      return header(requireNonNull(header.group("name")), header.group("value").strip());
    }
    for (Kind kind : Kind.values()) {
      if (kind != Kind.ZONE && kind != Kind.HEADER && EnumNames.of(kind).equals(text)) {
        return of(kind);
      }
    }
    throw new IllegalArgumentException(
        ConfigProblems.quoted(text)
            + " is not one of accept, refuse, defer, hold, discard, 'zone NAME', 'header NAME:"
            + " VALUE'");
  }

  @Override
  public String toString() {
    return switch (kind) {
      case ZONE -> "zone " + zone;
      case HEADER -> "header " + headerName + ": " + headerValue;
      default -> kind.name().toLowerCase(Locale.ROOT);
    };
  }
}
