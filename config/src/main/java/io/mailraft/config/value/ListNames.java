package io.mailraft.config.value;

import com.google.common.hash.Hashing;
import io.mailraft.runtime.text.AsciiCase;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;

/** Names of the lists from which recipients can unsubscribe. */
public final class ListNames {
  /** Maximum length of a name. */
  public static final int CHARS_MAX = 64;

  /** Stands for all lists of an account in the suppression list. No list has this name. */
  public static final String ANY = "*";

  /** Stored text of the event about an unsubscription from {@link #ANY}. */
  public static final String LEFT_ALL = "unsubscribed from all lists";

  /** Description of valid names, for error messages. */
  public static final String FORM =
      "1 to " + CHARS_MAX + " letters, digits, dots, hyphens or underscores";

  private ListNames() {}

  /** Returns the list of a tag of Mailgun. A tag that is no valid name gets one from its hash. */
  public static String ofTag(String tag) {
    return find(tag)
        .orElseGet(() -> {
          byte[] text = tag.toLowerCase(Locale.ROOT).getBytes(StandardCharsets.UTF_8);
          return "tag-" + Hashing.sha256().hashBytes(text).toString().substring(0, 16);
        });
  }

  /** Returns a name in lower case; empty if it does not have the {@link #FORM}. */
  public static Optional<String> find(String text) {
    String name = AsciiCase.lower(text);
    boolean valid =
        !name.isEmpty()
            && name.length() <= CHARS_MAX
            && name.chars()
                .allMatch(c ->
                    (c >= 'a' && c <= 'z')
                        || (c >= '0' && c <= '9')
                        || c == '.'
                        || c == '-'
                        || c == '_');
    return valid ? Optional.of(name) : Optional.empty();
  }
}
