package io.mailraft.runtime.shell;

import java.util.Arrays;
import java.util.Optional;

/** Check of the arguments of all commands. */
public final class CommandArguments {
  /** Character that the JVM puts in the place of bytes that are invalid in the locale. */
  private static final char REPLACEMENT = '\ufffd';

  private CommandArguments() {}

  /**
   * Returns an error message if an argument has lost characters. A command would use another
   * address, name or text than its user has typed.
   */
  public static Optional<String> problem(String... arguments) {
    int position =
        Arrays.stream(arguments).takeWhile(text -> text.indexOf(REPLACEMENT) < 0).toList().size();
    return position == arguments.length
        ? Optional.empty()
        : Optional.of(
            "argument %d has characters that are invalid in the locale; type it in UTF-8, and set LC_ALL=C.UTF-8"
                .formatted(position + 1));
  }
}
