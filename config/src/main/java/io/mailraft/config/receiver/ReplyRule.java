package io.mailraft.config.receiver;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.DomainPattern;
import java.util.Locale;
import java.util.Optional;

/**
 * The operator's own rule for refusals: an entry of {@code replies}.
 *
 * @param host MX hosts to which the rule applies; empty: all
 * @param expression as the operator wrote it
 * @param pattern found anywhere in the reply, which is given in lower case
 * @param category empty: as the shipped rules say
 * @param action empty: the usual action for the category
 */
public record ReplyRule(
    Optional<DomainPattern> host,
    String expression,
    Pattern pattern,
    Optional<ReplyCategory> category,
    Optional<ReplyAction> action) {

  static final int EXPRESSION_CHARS_MAX = 500;

  /**
   * Limit of the compiled expression, in instructions. The time for a reply grows with it, and a
   * host can send replies that take the longest time. Only repetitions with counts exceed it.
   */
  private static final int INSTRUCTIONS_MAX = 600;

  /**
   * Compiles an expression in the syntax of RE2. Its time is linear in the length of the reply.
   *
   * @throws IllegalArgumentException if the expression is invalid; the message says why
   */
  public static Pattern compile(String expression) {
    if (expression.isBlank() || expression.length() > EXPRESSION_CHARS_MAX) {
      throw new IllegalArgumentException(
          "expected 1 to " + EXPRESSION_CHARS_MAX + " characters, found " + expression.length());
    }
    Pattern pattern;
    try {
      pattern = Pattern.compile(lowerCase(expression));
    } catch (PatternSyntaxException e) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(expression)
              + " is not a valid RE2 expression: "
              + e.getDescription(),
          e);
    }
    if (pattern.programSize() > INSTRUCTIONS_MAX) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(expression)
              + " takes too much time; use * or smaller numbers for repetitions");
    }
    if (pattern.matcher("").find()) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(expression) + " matches every reply; name words of the reply");
    }
    return pattern;
  }

  /**
   * Returns an expression for text in lower case. Case-insensitive expressions would do the same,
   * but take five times as long.
   */
  private static String lowerCase(String expression) {
    StringBuilder lower = new StringBuilder(expression.length());
    for (int i = 0; i < expression.length(); i++) {
      char c = expression.charAt(i);
      if (c == '\\' && i + 1 < expression.length()) {
        // Escapes like \S differ from \s.
        lower.append(c).append(expression.charAt(++i));
      } else if (expression.startsWith("(?P<", i)) {
        lower.append("(?P<");
        i += 3;
      } else {
        lower.append(Character.toString(c).toLowerCase(Locale.ROOT));
      }
    }
    return lower.toString();
  }
}
