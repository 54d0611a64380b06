package io.mailraft.config.problem;

import java.util.Collection;
import java.util.Locale;
import java.util.NoSuchElementException;
import java.util.Optional;

/**
 * Refusal of a name that does not exist, with the nearest name as a hint.
 *
 * <p>The hint comes from the parameter {@code known}, so it must contain only names that the caller
 * may see. A customer sees its own domains and zones, and no other account.
 */
public enum UnknownName {
  ACCOUNT("\"mailraft account list\" shows all accounts"),
  DOMAIN("\"mailraft domain list\" shows all domains"),
  ZONE("\"mailraft status\" shows all zones");

  private static final int LISTED_MAX = 10;
  private static final int QUOTED_CHARS_MAX = 255;

  private final String listAdvice;

  UnknownName(String listAdvice) {
    this.listAdvice = listAdvice;
  }

  /**
   * Checks that a name is known.
   *
   * @throws NoSuchElementException with {@link #text(String, Collection)} if it is not
   */
  public void check(String name, Collection<String> known) {
    if (!known.contains(name)) {
      throw new NoSuchElementException(text(name, known));
    }
  }

  /** Returns the refusal for an operator. Without a similar name, it says where the names are. */
  public String text(String name, Collection<String> known) {
    boolean listed = this == ZONE && !known.isEmpty() && known.size() <= LISTED_MAX;
    return text(
        name,
        known,
        listed
            ? "the zones are " + String.join(", ", known.stream().sorted().toList())
            : listAdvice);
  }

  /**
   * Returns a refusal like {@code there is no account PhoneCo; did you mean phoneco?}.
   *
   * @param advice replaces the question if no name is similar
   */
  public String text(String name, Collection<String> known, String advice) {
    return "there is no %s %s%s"
        .formatted(
            name().toLowerCase(Locale.ROOT), quoted(name), hint(name, known).orElse("; " + advice));
  }

  /**
   * Returns an end like {@code ; did you mean bulk?} for another text; empty if none is similar.
   */
  public static Optional<String> hint(String name, Collection<String> known) {
    return Suggestion.question(name, known.stream().sorted().toList()).map("; "::concat);
  }

  /** Quotes a name whose ends would not be visible. */
  private static String quoted(String name) {
    String shown =
        name.length() > QUOTED_CHARS_MAX ? name.substring(0, QUOTED_CHARS_MAX) + "..." : name;
    StringBuilder printable = new StringBuilder();
    shown.codePoints().forEach(c -> printable.appendCodePoint(Character.isISOControl(c) ? '?' : c));
    return shown.isEmpty() || shown.contains(" ") ? "'" + printable + "'" : printable.toString();
  }
}
