package io.mailraft.api;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Requests of Standard Webhooks: body, and symmetric signatures of version {@code v1}. */
public final class StandardWebhooks {
  /** Name of the header with the id of the request, which repetitions keep. */
  public static final String ID = "webhook-id";

  /** Name of the header with the time of the attempt, Unix seconds. */
  public static final String TIMESTAMP = "webhook-timestamp";

  /** Name of the header with the signatures. */
  public static final String SIGNATURE = "webhook-signature";

  private static final String SECRET_PREFIX = "whsec_";
  private static final String ALGORITHM = "HmacSHA256";

  /** Limits of the specification. */
  private static final int KEY_BYTES_MIN = 24;

  private static final int KEY_BYTES = 32;

  private StandardWebhooks() {}

  /** Returns a new random secret. */
  public static String newSecret() {
    byte[] key = new byte[KEY_BYTES];
    new SecureRandom().nextBytes(key);
    return SECRET_PREFIX + Base64.getEncoder().encodeToString(key);
  }

  /**
   * Returns the key of a secret: {@code whsec_}, which can be missing, and at least 24 bytes in
   * base64.
   *
   * @throws IllegalArgumentException if the text is no such secret; the message does not contain it
   */
  public static byte[] key(String secret) {
    String text = secret.strip();
    byte[] key;
    try {
      key =
          Base64.getDecoder()
              .decode(
                  text.startsWith(SECRET_PREFIX) ? text.substring(SECRET_PREFIX.length()) : text);
    } catch (IllegalArgumentException e) {
      // The message of the cause can contain a part of the secret.
      key = new byte[0];
    }
    if (key.length < KEY_BYTES_MIN) {
      throw new IllegalArgumentException(
          "expected whsec_ and at least " + KEY_BYTES_MIN + " bytes in base64");
    }
    return key;
  }

  /**
   * Returns the body of a request with events.
   *
   * @param newest time of the newest event
   * @param events JSON objects
   */
  public static byte[] body(Instant newest, List<byte[]> events) {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    write("{\"type\":\"events\",\"timestamp\":\"" + newest + "\",\"data\":[", body);
    String separator = "";
    for (byte[] event : events) {
      write(separator, body);
      body.writeBytes(event);
      separator = ",";
    }
    write("]}", body);
    return body.toByteArray();
  }

  private static void write(String text, ByteArrayOutputStream out) {
    out.writeBytes(text.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Returns the value of the signature header.
   *
   * @param keys keys that sign the request, the newest first
   * @param seconds value of the timestamp header
   */
  public static String sign(List<byte[]> keys, String id, long seconds, byte[] body) {
    return keys.stream()
        .map(key -> "v1," + Base64.getEncoder().encodeToString(mac(key, id, seconds, body)))
        .collect(Collectors.joining(" "));
  }

  private static byte[] mac(byte[] key, String id, long seconds, byte[] body) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(key, ALGORITHM));
      mac.update((id + "." + seconds + ".").getBytes(StandardCharsets.UTF_8));
      return mac.doFinal(body);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("no " + ALGORITHM, e);
    }
  }
}
