package io.mailraft.mail.header;

import com.google.common.base.CharMatcher;
import io.mailraft.mail.address.AddressFieldEditor;
import io.mailraft.runtime.text.TextForm;
import java.util.Optional;

/** Completion of a From field without a mail address, like {@code root (Cron Daemon)}. */
final class FromCompletion {
  /** Longer fields stay, so that the result fits into a line. */
  private static final int VALUE_CHARS_MAX = 500;

  private static final TextForm LOGIN_NAME = TextForm.of("A-Za-z0-9._+-", 1, 64);
  private static final CharMatcher SEPARATORS = CharMatcher.anyOf("<>,;:");
  private static final String EMPTY_ADDRESS = "<>";

  private FromCompletion() {}

  /**
   * Returns the completed value; empty if the value stays. The sender check sees the result.
   *
   * @param sender envelope sender, which gives a login name its domain, and a display name its
   *     address
   */
  static Optional<String> of(String value, String sender) {
    // An address in an encoded word is for the sender check to judge, too.
    if (value.length() > VALUE_CHARS_MAX
        || CharMatcher.anyOf("@,").matchesAnyOf(value)
        || SubjectText.of(value).contains("@")) {
      return Optional.empty();
    }
    String domain = sender.substring(sender.lastIndexOf('@'));
    String completed =
        AddressFieldEditor.replace(
            value,
            name -> LOGIN_NAME.matches(name) ? Optional.of(name + domain) : Optional.empty());
    if (!completed.equals(value)) {
      return Optional.of(completed);
    }
    String name =
        value.endsWith(EMPTY_ADDRESS)
            ? value.substring(0, value.length() - EMPTY_ADDRESS.length())
            : value;
    return SEPARATORS.matchesAnyOf(name)
        ? Optional.empty()
        : Optional.of((name.trim() + " <" + sender + ">").trim());
  }
}
