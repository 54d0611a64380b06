package io.mailraft.config.value;

import io.mailraft.config.problem.ConfigProblems;
import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/** Names of enum constants in files: {@code opportunistic}. */
public final class EnumNames {

  private EnumNames() {}

  public static String of(Enum<?> constant) {
    return constant instanceof DocumentName named
        ? named.id()
        : constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Returns the constant with a name.
   *
   * @throws IllegalArgumentException if there is none; the message lists the valid names
   */
  public static <E extends Enum<E>> E parse(Class<E> type, String word) {
    return Arrays.stream(type.getEnumConstants())
        .filter(constant -> of(constant).equals(word))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                ConfigProblems.quoted(word)
                    + " is not one of "
                    + Arrays.stream(type.getEnumConstants())
                        .map(EnumNames::of)
                        .collect(Collectors.joining(", "))));
  }
}
