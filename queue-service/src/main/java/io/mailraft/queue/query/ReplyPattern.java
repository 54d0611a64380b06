package io.mailraft.queue.query;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.mailraft.runtime.text.AsciiCase;
import java.util.StringJoiner;

/** The words that similar replies share: no addresses, host names with numbers, ids or times. */
final class ReplyPattern {
  private static final CharMatcher DIGIT = CharMatcher.inRange('0', '9');
  private static final CharMatcher CAPITAL = CharMatcher.inRange('A', 'Z');
  private static final CharMatcher STATUS = DIGIT.or(CharMatcher.anyOf(".-"));
  private static final CharMatcher VARIABLE = DIGIT.or(CharMatcher.is('@'));
  private static final Splitter WORDS =
      Splitter.on(CharMatcher.whitespace())
          .trimResults(CharMatcher.anyOf("<>[](){}\"'.,:;!-"))
          .omitEmptyStrings();

  /** The reply code and the enhanced status code (RFC 3463). */
  private static final int STATUS_WORDS = 2;

  /** Length of the error codes of large receivers, like TSS04 or S3150. Ids are longer. */
  private static final int ERROR_CODE_CHARS_MAX = 5;

  private static final int CHARS_MAX = 300;

  private ReplyPattern() {}

  /**
   * Returns a text that is equal for replies that differ only in such details.
   *
   * @param domain domain of the recipient
   */
  static String of(String reply, String domain) {
    StringJoiner pattern = new StringJoiner(" ");
    int position = 0;
    for (String word : WORDS.split(reply)) {
      boolean isStatus = position++ < STATUS_WORDS && STATUS.matchesAllOf(word);
      String lower = AsciiCase.lower(word);
      boolean namesDomain = lower.equals(domain) || lower.endsWith("." + domain);
      if (isStatus || isErrorCode(word) || (VARIABLE.matchesNoneOf(word) && !namesDomain)) {
        // A reply with several lines begins like 550-5.7.1.
        pattern.add(isStatus ? word.replace('-', ' ') : lower);
      }
    }
    return pattern.toString().substring(0, Math.min(CHARS_MAX, pattern.length()));
  }

  private static boolean isErrorCode(String word) {
    return word.length() <= ERROR_CODE_CHARS_MAX
        && CAPITAL.matches(word.charAt(0))
        && CAPITAL.or(DIGIT).matchesAllOf(word);
  }
}
