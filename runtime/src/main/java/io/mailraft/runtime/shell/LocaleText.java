package io.mailraft.runtime.shell;

import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Check of the texts that the JVM decodes by the locale: arguments, variables, and what is typed on
 * a terminal. With lost characters, a command would use another address, name or secret than its
 * user has typed.
 */
public final class LocaleText {
  /** Character that the JVM puts in the place of bytes that are invalid in the locale. */
  private static final char REPLACEMENT = '\ufffd';

  private LocaleText() {}

  /** Returns an error message if an argument has lost characters. */
  public static Optional<String> problemOfArguments(String... arguments) {
    return IntStream.range(0, arguments.length)
        .mapToObj(i -> problem("argument " + (i + 1), arguments[i]))
        .flatMap(Optional::stream)
        .findFirst();
  }

  /**
   * Returns an error message if a text has lost characters.
   *
   * @param name names the text in the message
   */
  public static Optional<String> problem(String name, CharSequence text) {
    return text.chars().anyMatch(c -> c == REPLACEMENT)
        ? Optional.of(
            name
                + " has characters that are invalid in the locale; write it in UTF-8, and set LC_ALL=C.UTF-8")
        : Optional.empty();
  }
}
