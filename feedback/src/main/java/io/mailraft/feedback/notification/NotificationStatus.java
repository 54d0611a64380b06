package io.mailraft.feedback.notification;

import static java.util.Objects.requireNonNull;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.api.log.NotificationKind;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.mail.smtp.Xtext;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;

/** Fields of one recipient in a delivery status report (RFC 3464 2.3, RFC 6533 4). */
final class NotificationStatus {
  private static final Pattern REPLY = Pattern.compile("(?s)([245])\\d\\d[ -].*");
  private static final Pattern ENHANCED =
      Pattern.compile("\\d{3}[ -]([245]\\.\\d{1,3}\\.\\d{1,3})\\b.*", Pattern.DOTALL);
  private static final Pattern UNICODE = Pattern.compile("\\\\x\\{([0-9A-F]{1,6})}");
  private static final DateTimeFormatter DATE =
      DateTimeFormatter.ofPattern("EEE, d MMM yyyy HH:mm:ss '+0000'", Locale.ENGLISH)
          .withZone(ZoneOffset.UTC);

  /** Longest line of a folded field, in characters. */
  private static final int LINE_CHARS = 76;

  /**
   * Longest word, in characters. Longer ones are divided, because a host can refuse a message with
   * a line of more than 998 octets, and the text of a remote reply can be one word.
   */
  private static final int WORD_CHARS_MAX = 900;

  private static final Splitter WORDS =
      Splitter.on(CharMatcher.anyOf(" \t\n\u000b\f\r")).omitEmptyStrings();

  private NotificationStatus() {}

  /** Returns a date as in header fields. */
  static String date(long millis) {
    return DATE.format(Instant.ofEpochMilli(millis));
  }

  /** Returns whether the reason of the state is a reply. An operation of an operator has none. */
  static boolean isReply(StoredDelivery delivery) {
    return delivery.getState() != DeliveryState.END_CANCELLED
        && REPLY.matcher(delivery.getReply()).matches();
  }

  /**
   * Returns the fields, with an empty line before them.
   *
   * @param utf8 whether addresses beyond ASCII are allowed
   */
  static String of(NotificationKind kind, StoredDelivery delivery, boolean utf8) {
    StringBuilder fields = new StringBuilder("\r\n");
    if (!delivery.getOriginal().isEmpty()) {
      field(fields, "Original-Recipient", original(delivery.getOriginal(), utf8));
    }
    boolean ascii = delivery.getAddress().chars().allMatch(c -> c < 0x80);
    field(fields, "Final-Recipient", (ascii ? "rfc822; " : "utf-8; ") + delivery.getAddress());
    field(
        fields,
        "Action",
        switch (kind) {
          case DELAYED -> "delayed";
          case RELAYED -> "relayed";
          case FAILED, NOTIFICATION_KIND_UNSPECIFIED, UNRECOGNIZED -> "failed";
        });
    field(fields, "Status", status(kind, delivery));
    if (!delivery.getHost().isEmpty()) {
      // The stored text is the name and the address in brackets.
      field(
          fields,
          "Remote-MTA",
          "dns; " + Splitter.on(' ').limit(2).splitToList(delivery.getHost()).getFirst());
    }
    if (isReply(delivery)) {
      field(
          fields,
          "Diagnostic-Code",
          (delivery.getHost().isEmpty() ? "x-mailraft; " : "smtp; ") + delivery.getReply());
    }
    // If an operator or the leader ended the delivery, the row has the time of that.
    if (delivery.getAttempts() > 0
        && delivery.getState() != DeliveryState.END_CANCELLED
        && delivery.getState() != DeliveryState.END_SUPPRESSED
        && delivery.getState() != DeliveryState.END_EXPIRED) {
      field(fields, "Last-Attempt-Date", date(delivery.getLastMillis()));
    }
    return fields.toString();
  }

  private static String status(NotificationKind kind, StoredDelivery delivery) {
    Matcher enhanced = ENHANCED.matcher(delivery.getReply());
    if (isReply(delivery) && enhanced.matches()) {
      return requireNonNull(enhanced.group(1));
    }
    return switch (kind) {
      case DELAYED -> "4.0.0";
      case RELAYED -> "2.0.0";
      case FAILED, NOTIFICATION_KIND_UNSPECIFIED, UNRECOGNIZED -> "5.0.0";
    };
  }

  /** Returns the value of ORCPT with its address decoded from xtext. */
  private static String original(String parameter, boolean utf8) {
    int semicolon = parameter.indexOf(';');
    String type = parameter.substring(0, semicolon);
    String address = decoded(parameter.substring(semicolon + 1));
    if (utf8) {
      StringBuilder decoded = new StringBuilder();
      Matcher match = UNICODE.matcher(address);
      while (match.find()) {
        match.appendReplacement(
            decoded, Matcher.quoteReplacement(character(Integer.parseInt(match.group(1), 16))));
      }
      address = match.appendTail(decoded).toString();
    }
    return type + "; " + address;
  }

  /** Returns a character as text. Clients can give any number. */
  private static String character(int codePoint) {
    return Character.isDefined(codePoint)
            && !Character.isISOControl(codePoint)
            && Character.getType(codePoint) != Character.SURROGATE
        ? Character.toString(codePoint)
        : "?";
  }

  /** Decodes xtext. Characters that could end the field are replaced. */
  static String decoded(String xtext) {
    StringBuilder clean = new StringBuilder(xtext.length());
    Xtext.decode(xtext).chars().forEach(c -> clean.append(c >= ' ' && c <= '~' ? (char) c : '?'));
    return clean.toString();
  }

  /** Appends a field, folded at spaces. Existing folds are removed. */
  static void field(StringBuilder to, String name, String value) {
    int column = name.length() + 1;
    to.append(name).append(':');
    List<String> words =
        WORDS
            .splitToStream(value.strip())
            .flatMap(Splitter.fixedLength(WORD_CHARS_MAX)::splitToStream)
            .toList();
    for (String word : words) {
      if (column + 1 + word.length() > LINE_CHARS && column > name.length() + 1) {
        to.append("\r\n");
        column = 0;
      }
      to.append(' ').append(word);
      column += 1 + word.length();
    }
    to.append("\r\n");
  }
}
