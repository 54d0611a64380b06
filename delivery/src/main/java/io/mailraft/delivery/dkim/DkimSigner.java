package io.mailraft.delivery.dkim;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.mailraft.mail.dkim.BodyHash;
import io.mailraft.mail.header.HeaderFields;
import java.io.ByteArrayOutputStream;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.Signature;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Generator of DKIM signatures (RFC 6376, RFC 8463) with relaxed canonicalization of header and
 * body.
 *
 * <p>All instances of the signed fields are covered. Fields that receivers show or act on are
 * over-signed: nobody can add another instance, or a missing field, without breaking the signature.
 * List fields are signed but not over-signed, because mailing lists add them. There is no tag
 * {@code l}, with which anyone could append content.
 */
public final class DkimSigner {
  /** Fields that are signed once more than they occur (RFC 6376 5.4.2). */
  private static final List<String> OVERSIGNED =
      List.of(
          "from",
          "to",
          "cc",
          "subject",
          "date",
          "message-id",
          "reply-to",
          "mime-version",
          "content-type",
          "content-transfer-encoding");

  /** Fields that are signed as often as they occur. */
  private static final List<String> SIGNED =
      List.of(
          "sender",
          "in-reply-to",
          "references",
          "list-id",
          "list-unsubscribe",
          "list-unsubscribe-post",
          "list-subscribe",
          "list-post",
          "list-owner",
          "list-archive",
          "list-help",
          "feedback-id",
          "cfbl-address",
          "cfbl-feedback-id");

  /**
   * Time after which a signature expires, which limits its replay. Each attempt is signed anew, so
   * the time only has to cover the queues of later hosts, usually five days.
   */
  public static final Duration VALIDITY = Duration.ofDays(7);

  /** Line length at which the field is folded (RFC 5322 2.1.1). */
  private static final int LINE_CHARS = 76;

  private static final String FOLD = "\r\n\t";

  private DkimSigner() {}

  /**
   * Signs a message.
   *
   * @param header header section as it is sent
   * @param bodyHash {@link BodyHash} of the body as it is sent, in base64
   * @param keys keys, each for one signature
   * @param validity time from now until the signatures expire (RFC 6376 3.5, tag x)
   * @return one DKIM-Signature field for each key, to be sent immediately above the header section
   * @throws GeneralSecurityException if a key cannot sign
   */
  public static byte[] sign(
      HeaderFields header, String bodyHash, List<SigningKey> keys, Instant now, Duration validity)
      throws GeneralSecurityException {
    Map<String, List<HeaderFields.Field>> byName = new HashMap<>();
    for (HeaderFields.Field field : header) {
      byName.computeIfAbsent(field.lowerCaseName(), name -> new ArrayList<>(1)).add(field);
    }
    List<String> names = new ArrayList<>();
    ByteArrayOutputStream signed = new ByteArrayOutputStream(1024);
    for (String name : OVERSIGNED) {
      cover(header, name, byName.getOrDefault(name, List.of()), names, signed);
      names.add(name);
    }
    for (String name : SIGNED) {
      cover(header, name, byName.getOrDefault(name, List.of()), names, signed);
    }
    // Receivers would count a copy with another Feedback-ID for another customer.
    if (byName.containsKey("feedback-id")) {
      names.add("feedback-id");
    }
    byte[] fields = signed.toByteArray();
    ByteArrayOutputStream result = new ByteArrayOutputStream(640 * keys.size());
    for (SigningKey key : keys) {
      result.writeBytes(field(key, names, bodyHash, fields, now, validity).getBytes(US_ASCII));
    }
    return result.toByteArray();
  }

  /** Adds all instances of a field, from the bottom to the top (RFC 6376 5.4.2). */
  private static void cover(
      HeaderFields header,
      String name,
      List<HeaderFields.Field> instances,
      List<String> names,
      ByteArrayOutputStream signed) {
    for (HeaderFields.Field field : instances.reversed()) {
      names.add(name);
      canonicalize(name, header.section(), field.valueStart(), field.end(), signed);
      signed.write('\r');
      signed.write('\n');
    }
  }

  /** Writes a field in relaxed canonical form (RFC 6376 3.4.2), without the CRLF at its end. */
  static void canonicalize(String name, byte[] from, int start, int end, ByteArrayOutputStream to) {
    to.writeBytes(name.getBytes(US_ASCII));
    to.write(':');
    boolean begun = false;
    boolean space = false;
    for (int i = start; i < end; i++) {
      byte b = from[i];
      if (b == ' ' || b == '\t') {
        space = true;
      } else if (b != '\r' && b != '\n') {
        if (space && begun) {
          to.write(' ');
        }
        space = false;
        begun = true;
        to.write(b);
      }
    }
  }

  private static String field(
      SigningKey key,
      List<String> names,
      String bodyHash,
      byte[] fields,
      Instant now,
      Duration validity)
      throws GeneralSecurityException {
    StringBuilder text = new StringBuilder(640);
    text.append("DKIM-Signature: v=1; a=").append(key.algorithm().tag());
    text.append("; c=relaxed/relaxed;").append(FOLD);
    text.append("d=").append(key.domain()).append(";").append(FOLD);
    text.append("s=").append(key.selector()).append("; t=").append(now.getEpochSecond());
    text.append(";").append(FOLD).append("x=").append(now.plus(validity).getEpochSecond());
    text.append(";").append(FOLD).append("h=");
    int line = "\th=".length();
    for (int i = 0; i < names.size(); i++) {
      String name = names.get(i) + (i < names.size() - 1 ? ":" : ";");
      if (line + name.length() > LINE_CHARS) {
        text.append(FOLD).append(' ');
        line = 2;
      }
      text.append(name);
      line += name.length();
    }
    text.append(FOLD).append("bh=").append(bodyHash);
    text.append(";").append(FOLD).append("b=");

    // The field is signed as it is sent, with an empty tag b.
    ByteArrayOutputStream self = new ByteArrayOutputStream(text.length());
    byte[] sent = text.toString().getBytes(US_ASCII);
    canonicalize("dkim-signature", sent, "DKIM-Signature:".length(), sent.length, self);
    String signature = Base64.getEncoder().encodeToString(sign(key, fields, self.toByteArray()));
    int from = 0;
    for (int room = LINE_CHARS - "\tb=".length(); from < signature.length(); room = LINE_CHARS) {
      int to = Math.min(signature.length(), from + room);
      text.append(from == 0 ? "" : FOLD + " ").append(signature, from, to);
      from = to;
    }
    return text.append("\r\n").toString();
  }

  private static byte[] sign(SigningKey key, byte[] fields, byte[] self)
      throws GeneralSecurityException {
    Signature engine = Cryptography.signature(key.algorithm());
    engine.initSign(key.key());
    if (key.algorithm() == KeyAlgorithm.ED25519) {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      digest.update(fields);
      digest.update(self);
      engine.update(digest.digest());
    } else {
      engine.update(fields);
      engine.update(self);
    }
    return engine.sign();
  }
}
