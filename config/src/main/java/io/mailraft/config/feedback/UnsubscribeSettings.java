package io.mailraft.config.feedback;

import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.HttpUrls;
import io.mailraft.config.yaml.YamlSection;
import java.net.URI;
import java.util.Optional;

/**
 * Settings of one-click unsubscribe (RFC 8058).
 *
 * @param url public address of the listeners for unsubscriptions, without a slash at its end
 */
public record UnsubscribeSettings(String url) {
  /** Leaves room for the token in a line of the header section. */
  private static final int URL_CHARS_MAX = 200;

  private static final String EXAMPLE = "https://unsubscribe.example.com";

  /** Reads the section {@code unsubscribe}; empty if it has no URL. */
  public static Optional<UnsubscribeSettings> read(YamlSection section) {
    Optional<String> url = section.value("url", UnsubscribeSettings::url);
    section.end();
    return url.map(UnsubscribeSettings::new);
  }

  private static String url(String text) {
    URI url = HttpUrls.parse(text, EXAMPLE);
    String ascii = url.toASCIIString();
    if (!ascii.startsWith("https://")
        || url.getRawQuery() != null
        || ascii.length() > URL_CHARS_MAX) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text)
              + " is not an HTTPS URL without a query and with at most "
              + URL_CHARS_MAX
              + " characters, like "
              + EXAMPLE);
    }
    return ascii.endsWith("/") ? ascii.substring(0, ascii.length() - 1) : ascii;
  }
}
