package io.mailraft.runtime.shell;

import static com.google.common.base.Preconditions.checkArgument;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Text of a command that an operator can paste into a shell. Each value reaches the program as one
 * argument, whoever has chosen it.
 *
 * <p>A template has words with single blanks between them. Each word {@code %s} stands for a value:
 * that of the option before it, or else an operand. So options without a value follow the operands.
 */
public final class ShellCommand {
  private static final String VALUE = "%s";
  private static final String HARMLESS_MARKS = "%+,-./:=@_";

  /** A shell interprets these characters between double quotes too. */
  private static final String ACTIVE_MARKS = "!\"$\\`";

  private ShellCommand() {}

  /** Returns a command for a line of its own, or for the end of a text. */
  public static String of(String template, Object... values) {
    return command(template, values, false);
  }

  /**
   * Returns a command between double quotes, for a sentence. No part of a value runs if these
   * quotes are pasted too.
   */
  public static String inQuotes(String template, Object... values) {
    return '"' + command(template, values, true) + '"';
  }

  private static String command(String template, Object[] values, boolean inQuotes) {
    List<String> parts = Splitter.on(' ').splitToList(template);
    checkArgument(
        Collections.frequency(parts, VALUE) == values.length,
        "%s values do not fit the command %s",
        values.length,
        template);
    List<String> words = new ArrayList<>();
    List<String> operands = new ArrayList<>();
    int next = 0;
    String previous = "";
    for (String part : parts) {
      if (part.equals(VALUE)) {
        String value = values[next++].toString();
        String word = word(value, inQuotes);
        boolean looksLikeOption = value.startsWith("-");
        if (previous.startsWith("-")) {
          words.add(looksLikeOption ? words.removeLast() + "=" + word : word);
        } else {
          (looksLikeOption || !operands.isEmpty() ? operands : words).add(word);
        }
      } else {
        words.add(part);
      }
      previous = part;
    }
    if (!operands.isEmpty()) {
      words.add("--");
      words.addAll(operands);
    }
    return String.join(" ", words);
  }

  private static String word(String value, boolean inQuotes) {
    // zsh replaces a word that begins with = by the path of a program.
    if (!value.isEmpty()
        && !value.startsWith("=")
        && value.codePoints().allMatch(ShellCommand::isHarmless)) {
      return value;
    }
    if (!value.codePoints().allMatch(ShellCommand::isVisible)) {
      return "$'" + escaped(value, ShellCommand::bytes) + "'";
    }
    if (inQuotes && value.chars().anyMatch(c -> ACTIVE_MARKS.indexOf(c) >= 0)) {
      return (value.startsWith("=") ? "\\" : "") + escaped(value, character -> "\\" + character);
    }
    // In fish, a backslash is special between single quotes too.
    return value
        .codePoints()
        .mapToObj(c -> c == '\'' || c == '\\' ? "'\\" + (char) c + "'" : Character.toString(c))
        .collect(Collectors.joining("", "'", "'"));
  }

  private static String escaped(String value, UnaryOperator<String> escape) {
    return value
        .codePoints()
        .mapToObj(c -> isHarmless(c) ? Character.toString(c) : escape.apply(Character.toString(c)))
        .collect(Collectors.joining());
  }

  private static String bytes(String character) {
    return HexFormat.of().withPrefix("\\x").formatHex(character.getBytes(UTF_8));
  }

  private static boolean isHarmless(int point) {
    return Character.isLetterOrDigit(point) || HARMLESS_MARKS.indexOf(point) >= 0;
  }

  /** Returns false for characters that a terminal interprets, or that a copy can lose. */
  private static boolean isVisible(int point) {
    return point == ' '
        || !(Character.isISOControl(point)
            || Character.isSpaceChar(point)
            || Character.getType(point) == Character.FORMAT);
  }
}
