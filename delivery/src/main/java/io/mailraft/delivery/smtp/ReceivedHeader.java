package io.mailraft.delivery.smtp;

import com.google.common.collect.Lists;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.MessageMetadata;
import io.mailraft.delivery.ReturnPaths;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Generator of the Received header that is added to a message when it is sent (RFC 5321 4.4).
 *
 * <p>The header has no account names, because attackers collect login names from headers. The
 * message log has them with the id.
 */
public final class ReceivedHeader {
  private static final DateTimeFormatter DATE =
      DateTimeFormatter.ofPattern("EEE, d MMM yyyy HH:mm:ss '+0000'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private final String helo;
  private final InstantSource clock;
  private volatile Stamp stamp = new Stamp(-1, "");

  public ReceivedHeader(String helo, InstantSource clock) {
    this.clock = clock;
    this.helo = helo;
  }

  /**
   * Returns the header's bytes, folded, with CRLF at the end.
   *
   * @param identifier identifier of the delivery, which becomes a field of its own
   */
  byte[] of(List<? extends Recipient> recipients, Optional<String> identifier) {
    return ofClaims(Lists.transform(recipients, Recipient::claim), identifier);
  }

  /** Like {@link #of}, for content that leaves without a transaction. */
  public byte[] ofClaims(List<Claim> claims, Optional<String> identifier) {
    Claim first = claims.getFirst();
    MessageMetadata message = first.message();
    boolean single = claims.size() == 1;
    boolean utf8 = claims.stream().anyMatch(claim -> message.needsSmtpUtf8(claim.recipient()));
    StringBuilder text = new StringBuilder(256);
    text.append("Received: ");
    if (!message.origin().isEmpty()) {
      client(text, message, utf8);
      text.append("\r\n\t");
    }
    text.append("by ").append(helo);
    if (!message.listener().isEmpty()) {
      text.append(" (listener ");
      comment(text, message.listener(), false);
      text.append(')');
    }
    text.append("\r\n\twith ");
    clean(text, message.protocol(), false);
    if (!message.tls().isEmpty()) {
      text.append(" (");
      comment(text, message.tls(), false);
      text.append(")\r\n\t");
    } else {
      text.append(' ');
    }
    text.append("id ").append(first.messageId());
    if (single) {
      text.append('.').append(hex(first.seq()));
      text.append("\r\n\tfor <");
      clean(text, first.forwardPath(), utf8);
      text.append('>');
    }
    text.append(";\r\n\t").append(now()).append("\r\n");
    identifier.ifPresent(id ->
        text.append(ReturnPaths.IDENTIFIER_FIELD + ": ")
            .append(id.replace(" ", "\r\n "))
            .append("\r\n"));
    return text.toString().getBytes(StandardCharsets.UTF_8);
  }

  private static void client(StringBuilder text, MessageMetadata message, boolean utf8) {
    text.append("from ");
    clean(text, message.helo().isEmpty() ? "unknown" : message.helo(), utf8);
    text.append(" (");
    if (!message.originHost().isEmpty() && !message.originHost().startsWith("[")) {
      comment(text, message.originHost(), utf8);
      text.append(' ');
    }
    text.append('[').append(message.origin().indexOf(':') >= 0 ? "IPv6:" : "");
    comment(text, message.origin(), false);
    text.append("])");
  }

  private static String hex(int seq) {
    return seq < 0x1000 ? HexFormat.of().toHexDigits(seq, 3) : Integer.toHexString(seq);
  }

  private String now() {
    long second = clock.millis() / 1000;
    Stamp last = stamp;
    if (last.second != second) {
      last = new Stamp(second, DATE.format(Instant.ofEpochSecond(second)));
      stamp = last;
    }
    return last.text;
  }

  private static void comment(StringBuilder text, String part, boolean utf8) {
    int start = text.length();
    clean(text, part, utf8);
    for (int i = start; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '(' || c == ')' || c == '\\') {
        text.setCharAt(i, '?');
      }
    }
  }

  private static void clean(StringBuilder text, String part, boolean utf8) {
    for (int i = 0; i < part.length(); i++) {
      char c = part.charAt(i);
      text.append((c >= ' ' && c <= '~') || (utf8 && c > 0x9f) ? c : '?');
    }
  }

  private record Stamp(long second, String text) {}
}
