package io.mailraft.events.format;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.stored.EventKind;
import io.mailraft.api.stored.StoredEvent;
import io.mailraft.queue.model.MessageEvent;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.text.TextForm;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Events of Amazon SES in notifications of Amazon SNS, without Amazon's signature. */
public final class SesEvents {
  /** Type of all notifications. A header field of the request repeats it. */
  public static final String NOTIFICATION = "Notification";

  private static final String TOPIC = "arn:aws:sns:us-east-1:000000000000:mailraft";
  private static final String BOUNCE = "Bounce";
  private static final Map<EventKind, String> TYPES =
      Map.of(
          EventKind.EVENT_ACCEPTED,
          "Send",
          EventKind.EVENT_DELIVERED,
          "Delivery",
          EventKind.EVENT_DEFERRED,
          "DeliveryDelay",
          EventKind.EVENT_BOUNCED,
          BOUNCE,
          EventKind.EVENT_BOUNCE_REPORTED,
          BOUNCE,
          EventKind.EVENT_EXPIRED,
          BOUNCE,
          EventKind.EVENT_SUPPRESSED,
          BOUNCE,
          EventKind.EVENT_COMPLAINED,
          "Complaint");

  /** Characters of the name and the value of a tag of SES, and the colon between them. */
  private static final TextForm PAIR = TextForm.of("A-Za-z0-9_.@:-", 3, Integer.MAX_VALUE);

  private SesEvents() {}

  public static boolean includes(MessageEvent event) {
    return TYPES.containsKey(event.what().getKind()) && event.isAboutSubmittedMail();
  }

  /**
   * Returns the body of the request for an {@linkplain #includes included} event.
   *
   * @param id id of the request
   */
  public static byte[] of(MessageEvent event, String id, List<String> recipients) {
    StoredEvent what = event.what();
    String time = EventJson.time(what.getStampMillis());
    ObjectNode message =
        Json.object().put("eventType", Objects.requireNonNull(TYPES.get(what.getKind())));
    message.set("mail", mail(event, recipients));
    switch (what.getKind()) {
      case EVENT_ACCEPTED -> message.putObject("send");
      case EVENT_DELIVERED ->
          message
              .putObject("delivery")
              .put("timestamp", time)
              .put("smtpResponse", what.getReply())
              .putArray("recipients")
              .add(event.recipient());
      case EVENT_DEFERRED ->
          addRefusal(
              message.putObject("deliveryDelay").put("delayType", "General"),
              "delayedRecipients",
              event);
      case EVENT_COMPLAINED ->
          addRecipient(
              message.putObject("complaint").put("feedbackId", id), "complainedRecipients", event);
      default ->
          addRefusal(bounce(message, event).put("feedbackId", id), "bouncedRecipients", event)
              .put("action", "failed");
    }
    return Json.bytes(
        Json.of(
            Json.object()
                .put("Type", NOTIFICATION)
                .put("MessageId", id)
                .put("TopicArn", TOPIC)
                .put("Timestamp", time)
                .put("Message", Json.text(Json.of(message)))));
  }

  private static ObjectNode bounce(ObjectNode message, MessageEvent event) {
    // Applications delete the addresses of permanent bounces.
    return message
        .putObject("bounce")
        .put("bounceType", EventJson.isPermanent(event) ? "Permanent" : "Transient")
        .put(
            "bounceSubType",
            event.what().getKind() == EventKind.EVENT_SUPPRESSED
                ? "OnAccountSuppressionList"
                : ResendEvents.subType(event.what().getCategory()));
  }

  /** Adds the time and the recipient to the details of an event, and returns the recipient. */
  private static ObjectNode addRecipient(ObjectNode details, String field, MessageEvent event) {
    return details
        .put("timestamp", EventJson.time(event.what().getStampMillis()))
        .putArray(field)
        .addObject()
        .put("emailAddress", event.recipient());
  }

  /** Like {@link #addRecipient}, with the reply. */
  private static ObjectNode addRefusal(ObjectNode details, String field, MessageEvent event) {
    String reply = event.what().getReply();
    ObjectNode recipient = addRecipient(details, field, event);
    EventJson.enhancedCode(reply).ifPresent(status -> recipient.put("status", status));
    return recipient.put("diagnosticCode", "smtp; " + reply);
  }

  private static ObjectNode mail(MessageEvent event, List<String> recipients) {
    Envelope envelope = event.message().envelope();
    ObjectNode mail =
        Json.object()
            .put("timestamp", EventJson.time(envelope.getAcceptedMillis()))
            .put("messageId", event.message().id().toString())
            .put("source", envelope.getSender())
            .put("headersTruncated", true);
    recipients.forEach(mail.putArray("destination")::add);
    mail.putObject("commonHeaders")
        .put("messageId", envelope.getMessageId())
        .put("subject", envelope.getSubject());
    ArrayNode headers = mail.putArray("headers");
    addHeader(headers, "Message-ID", envelope.getMessageId());
    addHeader(headers, "Subject", envelope.getSubject());
    // Anymail takes its metadata and tags from these two fields.
    addHeader(headers, "X-Metadata", envelope.getMetadata());
    ObjectNode tags = mail.putObject("tags");
    for (String tag : envelope.getTagsList()) {
      int colon = tag.lastIndexOf(':');
      if (colon > 0 && PAIR.matches(tag)) {
        tags.withArrayProperty(tag.substring(0, colon)).add(tag.substring(colon + 1));
      } else {
        addHeader(headers, "X-Tag", tag);
      }
    }
    return mail;
  }

  private static void addHeader(ArrayNode headers, String name, String value) {
    if (!value.isEmpty()) {
      headers.addObject().put("name", name).put("value", value);
    }
  }
}
