package io.mailraft.security.domain;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.common.base.Strings;
import com.google.common.hash.Hashing;
import io.mailraft.config.value.AsciiCase;

/**
 * Values of the field Feedback-ID: {@code ACCOUNT.TAG:ACCOUNT:PROVIDER}. Gmail shows a complaint
 * rate for each part, and counts equal parts together. So the tag includes its account.
 */
final class FeedbackId {
  private static final CharMatcher PLAIN =
      CharMatcher.inRange('a', 'z').or(CharMatcher.inRange('0', '9'));
  private static final int TAG_CHARS_MAX = 40;
  private static final int HASH_CHARS = 10;

  /** Gmail requires a last part of this length. */
  private static final int PROVIDER_CHARS_MIN = 5;

  private static final int PROVIDER_CHARS_MAX = 15;

  private FeedbackId() {}

  /**
   * Returns the value for a message.
   *
   * @param tag empty if the message has none
   * @param accountId empty if the message has no account
   * @param provider signing domain of the provider
   */
  static String of(String tag, String accountId, String provider) {
    String account = account(accountId);
    String plainTag = PLAIN.negate().replaceFrom(AsciiCase.lower(tag), '-');
    String sender = Ascii.truncate(PLAIN.retainFrom(provider), PROVIDER_CHARS_MAX, "");
    return (tag.isEmpty() ? "" : account + '.' + Ascii.truncate(plainTag, TAG_CHARS_MAX, "") + ':')
        + account
        + ':'
        + Strings.padEnd(sender, PROVIDER_CHARS_MIN, '0');
  }

  /** The name of an account is its login, which recipients must not learn. */
  private static String account(String id) {
    String random = id.substring(id.indexOf(':') + 1);
    if (id.isEmpty()) {
      return "none";
    }
    return id.contains(":") && !random.isEmpty() && PLAIN.matchesAllOf(random)
        ? random
        : Hashing.sha256().hashString(id, UTF_8).toString().substring(0, HASH_CHARS);
  }
}
