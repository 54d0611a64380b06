package io.mailraft.events.format;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import com.google.common.base.CharMatcher;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.stored.EventKind;
import io.mailraft.api.stored.StoredEvent;
import io.mailraft.config.address.MailAddress;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.queue.model.MessageEvent;
import io.mailraft.queue.model.SuppressionEntry;
import io.mailraft.runtime.json.Json;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Events in the format of Mailgun, for its list of events and for its webhooks. */
public final class MailgunEvents {
  /**
   * Name in the metadata of the address as a batch has written it, if the queue has another form.
   */
  public static final String SPELLING = "mailraft-to";

  private static final String FAILED = "failed";
  private static final Map<EventKind, String> NAMES =
      Map.of(
          EventKind.EVENT_ACCEPTED, "accepted",
          EventKind.EVENT_DELIVERED, "delivered",
          EventKind.EVENT_DEFERRED, FAILED,
          EventKind.EVENT_BOUNCED, FAILED,
          EventKind.EVENT_BOUNCE_REPORTED, FAILED,
          EventKind.EVENT_EXPIRED, FAILED,
          EventKind.EVENT_SUPPRESSED, FAILED,
          EventKind.EVENT_CANCELLED, FAILED,
          EventKind.EVENT_COMPLAINED, "complained",
          EventKind.EVENT_UNSUBSCRIBED, "unsubscribed");

  /** Older versions of Symfony reject a time without a fraction. */
  private static final BigDecimal FRACTION_MIN = new BigDecimal("0.0001");

  private MailgunEvents() {}

  /** Returns whether Mailgun has such an event. */
  public static boolean includes(MessageEvent event) {
    return NAMES.containsKey(event.what().getKind()) && event.isAboutSubmittedMail();
  }

  /** Returns Mailgun's name for an {@linkplain #includes included} event. */
  public static String name(MessageEvent event) {
    return Objects.requireNonNull(NAMES.get(event.what().getKind()));
  }

  /** Returns whether events with a name can occur. */
  public static boolean isOwnName(String name) {
    return NAMES.containsValue(name);
  }

  /** Returns whether a failed delivery is attempted again; empty for other events. */
  public static Optional<String> severity(MessageEvent event) {
    return Optional.of(
            event.what().getKind() == EventKind.EVENT_DEFERRED ? "temporary" : "permanent")
        .filter(_ -> name(event).equals(FAILED));
  }

  public static String withoutBrackets(String messageId) {
    return CharMatcher.anyOf("<> ").trimFrom(messageId);
  }

  /** Returns the Message-ID without brackets. Ghost drops events that have none. */
  public static String messageId(MessageEvent event) {
    String id = withoutBrackets(event.message().envelope().getMessageId());
    return id.isEmpty() ? event.message().id().toString() : id;
  }

  /**
   * Returns an {@linkplain #includes included} event.
   *
   * @param millis time of the event, Unix milliseconds
   * @param recipients recipients of the event; the item names the first one
   */
  public static ObjectNode item(
      MessageEvent event, String id, long millis, List<String> recipients) {
    Envelope envelope = event.message().envelope();
    String recipient = recipients.isEmpty() ? "" : spelling(recipients.getFirst(), envelope);
    BigDecimal seconds = BigDecimal.valueOf(millis, 3);
    ObjectNode item =
        Json.object()
            .put("id", id)
            .put("event", name(event))
            .put("mailraft-message", event.message().id().toString())
            .put("timestamp", millis % 1000 == 0 ? seconds.add(FRACTION_MIN) : seconds)
            .put("recipient", recipient)
            .put("recipient-domain", recipient.substring(recipient.lastIndexOf('@') + 1));
    envelope.getTagsList().forEach(item.putArray("tags")::add);
    // The metadata was validated as JSON when the message was accepted.
    item.putRawValue(
        "user-variables",
        new RawValue(envelope.getMetadata().isEmpty() ? "{}" : envelope.getMetadata()));
    item.putObject("envelope").put("sender", envelope.getSender()).put("targets", recipient);
    item.putObject("message")
        .put("size", event.message().contentBytes())
        .putObject("headers")
        .put("message-id", messageId(event))
        .put("subject", envelope.getSubject());
    severity(event).ifPresent(severity -> item.put("severity", severity));
    addResult(item, event);
    return item;
  }

  /** Ghost finds a member only by the exact address, such as one with a domain in Unicode. */
  private static String spelling(String address, Envelope envelope) {
    if (!envelope.getMetadata().contains(SPELLING)) {
      return address;
    }
    return Json.parseObject(envelope.getMetadata())
        .map(metadata -> metadata.path(SPELLING).asText())
        .filter(written -> MailAddress.normalized(written).equals(address))
        .orElse(address);
  }

  private static void addResult(ObjectNode item, MessageEvent event) {
    StoredEvent what = event.what();
    switch (what.getKind()) {
      // Older versions of Symfony read the status of this event, too.
      case EVENT_ACCEPTED -> addStatus(item, what, 250).put("description", "Queued");
      case EVENT_DELIVERED -> addStatus(item, what, code(what, 250));
      case EVENT_DEFERRED -> addStatus(item.put("reason", "generic"), what, code(what, 451));
      case EVENT_CANCELLED -> addStatus(item.put("reason", "generic"), what, 550);
      case EVENT_EXPIRED -> addStatus(item.put("reason", "old"), what, code(what, 451));
      case EVENT_BOUNCED, EVENT_BOUNCE_REPORTED ->
          addStatus(
              item.put("reason", EventJson.isPermanent(event) ? "bounce" : "generic"),
              what,
              code(what, 550));
      case EVENT_SUPPRESSED -> {
        switch (SuppressionEntry.causeOf(what.getReply())) {
          case COMPLAINT -> addStatus(item.put("reason", "suppress-complaint"), what, 607);
          case UNSUBSCRIPTION -> addStatus(item.put("reason", "suppress-unsubscribe"), what, 606);
          case OTHER -> addStatus(item.put("reason", "suppress-bounce"), what, 605);
        }
      }
      default -> {
        // Complaints and unsubscriptions have no status.
      }
    }
  }

  private static int code(StoredEvent what, int missing) {
    return SmtpReply.find(what.getReply()).map(SmtpReply::code).orElse(missing);
  }

  private static ObjectNode addStatus(ObjectNode item, StoredEvent what, int code) {
    return item.putObject("delivery-status")
        .put("code", code)
        .put("enhanced-code", EventJson.enhancedCode(what.getReply()).orElse(""))
        .put("message", what.getReply())
        .put("description", "")
        .put("attempt-no", what.getNumber())
        .put("mx-host", what.getHost());
  }
}
