package io.mailraft.events.format;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.stored.EventKind;
import io.mailraft.queue.model.MessageEvent;
import io.mailraft.runtime.json.Json;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Events in the format of Resend's webhooks. Each is about one recipient, except for the first. */
public final class ResendEvents {
  private static final Map<EventKind, String> TYPES =
      Map.of(
          EventKind.EVENT_ACCEPTED,
          "email.sent",
          EventKind.EVENT_DELIVERED,
          "email.delivered",
          EventKind.EVENT_DEFERRED,
          "email.delivery_delayed",
          EventKind.EVENT_BOUNCED,
          "email.bounced",
          EventKind.EVENT_BOUNCE_REPORTED,
          "email.bounced",
          EventKind.EVENT_EXPIRED,
          "email.bounced",
          EventKind.EVENT_SUPPRESSED,
          "email.suppressed",
          EventKind.EVENT_COMPLAINED,
          "email.complained");

  private ResendEvents() {}

  public static boolean includes(EventKind kind) {
    return TYPES.containsKey(kind);
  }

  /** Returns the body of the request for an event of a kind that Resend has. */
  public static byte[] of(MessageEvent event, List<String> recipients) {
    Envelope envelope = event.message().envelope();
    ObjectNode data = data(event.message().id().toString(), envelope, recipients);
    String type = Objects.requireNonNull(TYPES.get(event.what().getKind()));
    String reply = event.what().getReply();
    if (event.what().getKind() == EventKind.EVENT_SUPPRESSED) {
      data.putObject("suppressed").put("type", "OnAccountSuppressionList").put("message", reply);
    } else if (type.equals("email.bounced")) {
      ReplyCategory category = event.what().getCategory();
      // Applications delete the addresses of permanent bounces.
      boolean permanent =
          EventJson.isPermanent(event)
              || (event.what().getKind() != EventKind.EVENT_EXPIRED
                  && category == ReplyCategory.INACTIVE);
      data.putObject("bounce")
          .put("type", permanent ? "Permanent" : "Transient")
          .put("subType", subType(category))
          .put("message", reply)
          .putArray("diagnosticCode")
          .add("smtp; " + reply);
    } else if (event.what().getKind() == EventKind.EVENT_ACCEPTED
        && envelope.getSendAtMillis() > 0) {
      type = "email.scheduled";
    }
    return body(type, event.what().getStampMillis(), data);
  }

  /** Returns the name of a category in the bounces of Resend and of Amazon SES. */
  static String subType(ReplyCategory category) {
    return switch (category) {
      case MAILBOX_FULL -> "MailboxFull";
      case MESSAGE_TOO_LARGE -> "MessageTooLarge";
      case SPAM_CONTENT -> "ContentRejected";
      default -> "General";
    };
  }

  private static ObjectNode data(String id, Envelope envelope, List<String> recipients) {
    ObjectNode data =
        Json.object()
            .put("email_id", id)
            .put("message_id", envelope.getMessageId())
            .put("created_at", Instant.ofEpochMilli(envelope.getAcceptedMillis()).toString())
            .put("from", envelope.getSender())
            .put("subject", envelope.getSubject());
    recipients.forEach(data.putArray("to")::add);
    ObjectNode tags = data.putObject("tags");
    for (String tag : envelope.getTagsList()) {
      int colon = tag.indexOf(':');
      tags.put(
          colon < 0 ? tag : tag.substring(0, colon), colon < 0 ? "" : tag.substring(colon + 1));
    }
    return data;
  }

  private static byte[] body(String type, long millis, ObjectNode data) {
    return Json.bytes(
        Json.of(
            Json.object()
                .put("type", type)
                .put("created_at", Instant.ofEpochMilli(millis).toString())
                .set("data", data)));
  }
}
