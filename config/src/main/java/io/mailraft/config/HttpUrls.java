package io.mailraft.config;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;

/** Parser of the URLs that a node calls. */
final class HttpUrls {
  private static final int CHARS_MAX = 2000;

  private HttpUrls() {}

  /**
   * Parses a URL with the scheme http or https.
   *
   * @param example valid URL for the message
   * @throws IllegalArgumentException if the text is not such a URL, or has a user name or fragment
   */
  static URI parse(String text, String example) {
    IllegalArgumentException invalid =
        new IllegalArgumentException(
            text.contains(HiddenCredentials.MARK)
                ? "a part of the URL is hidden; get the document again with the role admin"
                : ConfigProblems.quoted(HiddenCredentials.url(text))
                    + " is not an HTTP URL, like "
                    + example);
    try {
      URI url = new URI(text);
      String scheme = url.getScheme() == null ? "" : url.getScheme().toLowerCase(Locale.ROOT);
      boolean web = scheme.equals("http") || scheme.equals("https");
      if (!web
          || url.getHost() == null
          || url.getRawUserInfo() != null
          || url.getRawFragment() != null
          || text.length() > CHARS_MAX) {
        throw invalid;
      }
      return url;
    } catch (URISyntaxException _) {
      throw invalid; // Without the cause, whose message has the complete URL.
    }
  }
}
