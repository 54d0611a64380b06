package io.mailraft.config.value;

import io.mailraft.config.problem.ConfigProblems;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;

/** Parser of the URLs that a node calls. */
public final class HttpUrls {
  /** Replacement of a hidden text. */
  public static final String HIDDEN = "<hidden>";

  private static final int CHARS_MAX = 2000;

  private HttpUrls() {}

  /**
   * Parses a URL with the scheme http or https.
   *
   * @param example valid URL for the message
   * @throws IllegalArgumentException if the text is not such a URL, or has a user name or fragment
   */
  public static URI parse(String text, String example) {
    IllegalArgumentException invalid =
        new IllegalArgumentException(
            text.contains(HIDDEN)
                ? "a part of the URL is hidden; get the document again with the role admin"
                : ConfigProblems.quoted(withoutCredentials(text))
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

  /** Returns a URL, which can be invalid, with only its scheme, host and port. */
  public static String withoutCredentials(String url) {
    int scheme = url.indexOf("://");
    int start =
        scheme > 0 && url.chars().limit(scheme).allMatch(Character::isLetter) ? scheme + 3 : 0;
    int end = start;
    while (end < url.length() && "/?#".indexOf(url.charAt(end)) < 0) {
      end++;
    }
    int user = url.lastIndexOf('@', end);
    String origin =
        user < start
            ? url.substring(0, end)
            : url.substring(0, start) + HIDDEN + url.substring(user, Math.max(user, end));
    String rest = url.substring(end);
    return origin + (rest.isEmpty() || rest.equals("/") ? rest : "/" + HIDDEN);
  }
}
