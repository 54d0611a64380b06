package io.mailraft.config.address;

import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.HostNames;
import io.mailraft.config.value.TextForm;

/** Parser of mail addresses in settings. */
public final class MailAddress {
  private static final TextForm LOCAL_PART = TextForm.of("A-Za-z0-9._+=-", 1, 64);

  private MailAddress() {}

  /**
   * Returns the text if it is an address.
   *
   * @throws IllegalArgumentException if not
   */
  public static String parse(String text) {
    int at = text.lastIndexOf('@');
    if (at < 0
        || !LOCAL_PART.matches(text.substring(0, at))
        || !HostNames.isName(text.substring(at + 1))) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + " is not a mail address, like postmaster@example.com");
    }
    return text;
  }
}
