package io.mailraft.events.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import com.google.common.hash.Hashing;
import io.mailraft.runtime.json.Json;
import java.security.SecureRandom;
import java.util.HexFormat;

/** Signature of Mailgun's webhooks, which is a part of the body. */
final class MailgunSignature {
  static final int SECRET_CHARS_MIN = 16;

  /** Discourse demands a token of exactly 50 characters. */
  private static final int TOKEN_BYTES = 25;

  private static final SecureRandom RANDOM = new SecureRandom();

  private MailgunSignature() {}

  /**
   * Returns the body of one attempt. Each attempt has a new token, because applications refuse a
   * token that they have seen.
   *
   * @param event JSON object
   * @param seconds time of the attempt, Unix seconds
   */
  static byte[] body(byte[] event, String secret, long seconds) {
    byte[] random = new byte[TOKEN_BYTES];
    RANDOM.nextBytes(random);
    String token = HexFormat.of().formatHex(random);
    ObjectNode body = Json.object();
    body.putObject("signature")
        .put("timestamp", String.valueOf(seconds))
        .put("token", token)
        .put(
            "signature",
            Hashing.hmacSha256(secret.getBytes(UTF_8))
                .hashString(seconds + token, UTF_8)
                .toString());
    body.putRawValue("event-data", new RawValue(new String(event, UTF_8)));
    return Json.bytes(Json.of(body));
  }
}
