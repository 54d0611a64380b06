package io.mailraft.feedback.notification;

import com.google.common.base.Splitter;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.NotificationKind;
import io.mailraft.api.stored.StoredDelivery;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Text of a notification for people: what happened, what to do, then technical details. */
final class NotificationText {
  /** Maximum number of recipients in the text. The report in the next part has all of them. */
  static final int RECIPIENTS_MAX = 20;

  private static final int LINE_CHARS = 72;
  private static final int REPLY_CHARS_MAX = 500;
  private static final String INDENT = "    ";
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("d MMMM yyyy, HH:mm 'UTC'", Locale.ENGLISH)
          .withZone(ZoneOffset.UTC);

  private final StringBuilder text = new StringBuilder();
  private final NotificationIdentity identity;

  private NotificationText(NotificationIdentity identity) {
    this.identity = identity;
  }

  /** Returns the subject of a notification. */
  static String subject(NotificationKind kind, Envelope original) {
    String state =
        switch (kind) {
          case DELAYED -> "Not delivered yet";
          case RELAYED -> "Passed on";
          case FAILED, NOTIFICATION_KIND_UNSPECIFIED, UNRECOGNIZED -> "Not delivered";
        };
    String subject = original.getSubject();
    return state + ": " + (subject.isEmpty() ? "your message" : subject);
  }

  /**
   * Returns the text with CRLF at the end of lines.
   *
   * @param shown the first deliveries, at most {@link #RECIPIENTS_MAX}
   * @param count number of all deliveries
   * @param expireAfter age at which the first delivery fails
   * @param id id of the original message
   */
  static String of(
      NotificationKind kind,
      Envelope original,
      List<StoredDelivery> shown,
      int count,
      Duration expireAfter,
      String id,
      NotificationIdentity identity) {
    NotificationText text = new NotificationText(identity);
    switch (kind) {
      case DELAYED -> text.delayed(shown, expireAfter);
      case RELAYED -> text.relayed(shown);
      case FAILED, NOTIFICATION_KIND_UNSPECIFIED, UNRECOGNIZED -> text.failed(shown);
    }
    if (count > shown.size()) {
      text.paragraph("", "and " + (count - shown.size()) + " more; the attached report has all.");
    }
    text.message(original);
    text.details(shown, id);
    return text.text.toString();
  }

  private void failed(List<StoredDelivery> shown) {
    paragraph("", "Your message could not be delivered to:");
    Map<Explanation, List<String>> reasons = new LinkedHashMap<>();
    shown.forEach(delivery ->
        reasons
            .computeIfAbsent(
                Explanation.of(delivery, identity.postmaster()), _ -> new ArrayList<>())
            .add(delivery.getAddress()));
    reasons.forEach((explanation, addresses) -> {
      addresses(addresses);
      paragraph("", explanation.reason() + " " + explanation.advice());
    });
  }

  private void delayed(List<StoredDelivery> shown, Duration expireAfter) {
    paragraph("", "Your message has not been delivered yet to:");
    addresses(shown.stream().map(StoredDelivery::getAddress).toList());
    paragraph(
        "",
        "You do not need to do anything. Delivery is attempted for "
            + words(expireAfter)
            + ". If that fails, you get another message.");
  }

  private void relayed(List<StoredDelivery> shown) {
    paragraph("", "Your message was passed on to the mail servers of:");
    addresses(shown.stream().map(StoredDelivery::getAddress).toList());
    paragraph("", "These servers do not confirm the delivery, so you get no further confirmation.");
  }

  private void addresses(List<String> addresses) {
    addresses.forEach(address -> text.append(INDENT).append(address).append("\r\n"));
    text.append("\r\n");
  }

  private void message(Envelope original) {
    String subject = original.getSubject();
    paragraph(
        "",
        "The message "
            + (subject.isEmpty() ? "" : "\"" + subject + "\" ")
            + "was sent on "
            + TIME.format(Instant.ofEpochMilli(original.getAcceptedMillis()))
            + ". Questions? Please forward this message to "
            + identity.postmaster()
            + ".");
  }

  private void details(List<StoredDelivery> shown, String id) {
    text.append("Technical details\r\n\r\n");
    for (StoredDelivery delivery : shown) {
      if (!delivery.getReply().isEmpty() && NotificationStatus.isReply(delivery)) {
        String reply = delivery.getReply();
        String host = delivery.getHost().isEmpty() ? identity.host() : delivery.getHost();
        text.append(delivery.getAddress()).append("\r\n");
        wrap(
            INDENT,
            host
                + ": "
                + (reply.length() <= REPLY_CHARS_MAX
                    ? reply
                    : reply.substring(0, REPLY_CHARS_MAX) + "..."));
      }
    }
    text.append("Message ").append(id).append(" on ").append(identity.host()).append("\r\n");
  }

  private void paragraph(String indent, String sentences) {
    wrap(indent, sentences);
    text.append("\r\n");
  }

  private void wrap(String indent, String words) {
    int column = 0;
    for (String word : Splitter.on(' ').split(words)) {
      if (column > 0 && column + 1 + word.length() > LINE_CHARS) {
        text.append("\r\n");
        column = 0;
      }
      if (column == 0) {
        text.append(indent).append(word);
        column = indent.length() + word.length();
      } else {
        text.append(' ').append(word);
        column += 1 + word.length();
      }
    }
    text.append("\r\n");
  }

  /** Returns a duration as people say it, rounded down. */
  static String words(Duration duration) {
    if (duration.toHours() >= 48) {
      return duration.toDays() + " days";
    }
    if (duration.toMinutes() >= 120) {
      return duration.toHours() + " hours";
    }
    return Math.max(2, duration.toMinutes()) + " minutes";
  }
}
