package io.mailraft.ingress.compose.content;

import io.mailraft.http.json.JsonStrings;
import io.mailraft.mail.InputException;
import io.mailraft.mail.syntax.HeaderEncoder;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;

/**
 * Content in a {@code data:} URL (RFC 2397).
 *
 * @param contentType media type; empty if the URL has none
 * @param content decoded content
 */
public record DataUrl(String contentType, PartContent content) {
  private static final String SCHEME = "data:";
  private static final String BASE64 = ";base64";
  private static final int PREFIX_BYTES_MAX = 1_000;

  /**
   * Parses a URL without loading its content.
   *
   * @return empty if the text is not a data URL
   * @throws InputException if the URL is invalid
   */
  public static Optional<DataUrl> of(JsonStrings url) throws IOException {
    String start;
    try (InputStream in = url.utf8()) {
      start = new String(in.readNBytes(PREFIX_BYTES_MAX), StandardCharsets.ISO_8859_1);
    }
    if (!start.regionMatches(true, 0, SCHEME, 0, SCHEME.length())) {
      return Optional.empty();
    }
    int comma = start.indexOf(',');
    if (comma < 0) {
      throw InputException.field(
          url.path(), "is not a data URL such as data:text/plain;base64,SGVsbG8=");
    }
    String type = start.substring(SCHEME.length(), comma);
    boolean base64 = type.toLowerCase(Locale.ROOT).endsWith(BASE64);
    String contentType = type.substring(0, type.length() - (base64 ? BASE64.length() : 0));
    HeaderEncoder.check(url.path(), contentType, PREFIX_BYTES_MAX);
    return Optional.of(
        new DataUrl(
            contentType.startsWith(";") ? "" : contentType,
            PartContent.of(
                url, comma + 1, base64 ? PartContent.Coding.BASE64 : PartContent.Coding.PERCENT)));
  }
}
