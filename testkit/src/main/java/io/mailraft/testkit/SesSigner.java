package io.mailraft.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Client side of AWS Signature Version 4, for tests that change a request after it was signed, or
 * that have no SDK.
 */
public record SesSigner(String keyId, String secret) {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

  /** Returns a signed request without a body. */
  public HttpRequest get(String url) {
    // Wall clock, because a signature has the time of day.
    return sign("GET", url, "", Instant.now()).build();
  }

  /**
   * Begins a signed request. Its body is a form at the root, and JSON at other paths.
   *
   * @param url its query must be sorted and encoded as AWS requires
   */
  public HttpRequest.Builder sign(String method, String url, String body, Instant time) {
    URI uri = URI.create(url);
    String type =
        uri.getPath().equals("/") ? "application/x-www-form-urlencoded" : "application/json";
    String stamp = TIME.format(time);
    List<String> scope = List.of(stamp.substring(0, 8), "eu-west-1", "ses", "aws4_request");
    String names = "content-type;host;x-amz-date";
    String canonical =
        String.join(
            "\n",
            method,
            uri.getRawPath().replace("%", "%25").replace("@", "%40"),
            Objects.requireNonNullElse(uri.getRawQuery(), ""),
            "content-type:" + type,
            "host:" + uri.getAuthority(),
            "x-amz-date:" + stamp,
            "",
            names,
            sha256(body));
    byte[] key = ("AWS4" + secret).getBytes(UTF_8);
    for (String part : scope) {
      key = hmac(key, part);
    }
    String text =
        String.join("\n", "AWS4-HMAC-SHA256", stamp, String.join("/", scope), sha256(canonical));
    return HttpRequest.newBuilder(uri)
        .method(method, BodyPublishers.ofString(body))
        .header("Content-Type", type)
        .header("X-Amz-Date", stamp)
        .header(
            "Authorization",
            "AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%s"
                .formatted(
                    keyId,
                    String.join("/", scope),
                    names,
                    HexFormat.of().formatHex(hmac(key, text))));
  }

  private static String sha256(String text) {
    try {
      return HexFormat.of()
          .formatHex(MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  private static byte[] hmac(byte[] key, String text) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(key, mac.getAlgorithm()));
      return mac.doFinal(text.getBytes(UTF_8));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has HmacSHA256", e);
    }
  }
}
