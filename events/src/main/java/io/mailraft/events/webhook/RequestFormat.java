package io.mailraft.events.webhook;

import com.google.common.hash.Hashing;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.QueryParams;
import io.mailraft.api.EventNames;
import io.mailraft.api.StandardWebhooks;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.stored.EventKind;
import io.mailraft.api.stored.StoredEvent;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.events.format.EventJson;
import io.mailraft.events.format.ListmonkBounces;
import io.mailraft.events.format.MailgunEvents;
import io.mailraft.events.format.ResendEvents;
import io.mailraft.events.format.SesEvents;
import io.mailraft.queue.model.MessageEvent;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageSummary;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.query.StreamPage;
import io.mailraft.runtime.json.Json;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;

/**
 * Formats of requests: Standard Webhooks, the form that ZoneMTA sends for each bounce, the events
 * of Resend, Mailgun and Amazon SES, and listmonk's bounces.
 */
record RequestFormat(EventJson events, MessageHistory history) {
  private static final String ID_PREFIX = "msg_";
  private static final int ID_BYTES = 16;
  private static final int SEQ_DIGITS = 3;

  /** Recipients in the event of a whole message. Resend accepts no more. */
  private static final int RECIPIENTS_MAX = 150;

  /**
   * Encoded event of a batch.
   *
   * @param body JSON object, or a complete form
   */
  @SuppressWarnings("ArrayRecordComponent") // Events are never compared.
  record Entry(String id, int shard, long millis, Subject subject, byte[] body) {}

  /**
   * What an event is about.
   *
   * @param message id of the message; empty if the event has none
   */
  record Subject(String type, String message, String recipient) {
    static final Subject TEST = new Subject("test", "", "");
    static final Subject GAP = new Subject("gap", "", "");

    static Subject of(MessageEvent event) {
      AddClusterEvent cluster = event.what().getCluster();
      return event.message().id().equals(MessageId.CLUSTER)
          ? new Subject(EventNames.of(event.what()), cluster.getMessage(), cluster.getRecipient())
          : new Subject(
              EventNames.of(event.what()), event.message().id().toString(), event.recipient());
    }
  }

  /** Returns whether a format has requests for an event. */
  static boolean includes(WebhookConfig.Format format, MessageEvent event) {
    EventKind kind = event.what().getKind();
    return switch (format) {
      case STANDARD -> true;
      case RESEND -> ResendEvents.includes(kind);
      case MAILGUN -> MailgunEvents.includes(event);
      case SES -> SesEvents.includes(event);
      case LISTMONK ->
          kind == EventKind.EVENT_COMPLAINED || includes(WebhookConfig.Format.ZONEMTA, event);
      case ZONEMTA ->
          kind == EventKind.EVENT_BOUNCED
              || kind == EventKind.EVENT_EXPIRED
              || kind == EventKind.EVENT_BOUNCE_REPORTED;
    };
  }

  Entry encode(WebhookConfig endpoint, StreamPage.Item item) {
    return new Entry(
        item.id(),
        item.shard(),
        item.event().what().getStampMillis(),
        Subject.of(item.event()),
        switch (endpoint.format()) {
          case STANDARD ->
              Json.bytes(
                  json -> events.write(json, item.event(), item.id(), endpoint.headerFields()));
          case LISTMONK -> ListmonkBounces.of(item.event());
          case RESEND ->
              ResendEvents.of(item.event(), history.recipients(item.event(), RECIPIENTS_MAX));
          case MAILGUN -> mailgun(item.event(), item.id(), history.recipients(item.event(), 1));
          case SES ->
              SesEvents.of(
                  item.event(), id(item.id()), history.recipients(item.event(), RECIPIENTS_MAX));
          case ZONEMTA ->
              form(
                  item.event().message().id().toString(),
                  item.event().recipient(),
                  item.event().what().getSeq(),
                  item.event().message().envelope().getSender(),
                  category(item.event().what().getCategory()),
                  item.event().what().getStampMillis(),
                  item.event().what().getReply());
        });
  }

  /** Returns the event that reports the loss of other events. */
  static Entry gap(long fromMillis, long untilMillis) {
    String id = Long.toHexString(fromMillis) + "-" + Long.toHexString(untilMillis) + "-gap";
    return new Entry(
        id,
        0,
        untilMillis,
        Subject.GAP,
        Json.bytes(json -> {
          json.writeStartObject();
          json.writeStringField("id", id);
          json.writeStringField("type", "gap");
          json.writeStringField("time", Instant.ofEpochMilli(untilMillis).toString());
          json.writeStringField("after", Instant.ofEpochMilli(fromMillis).toString());
          json.writeStringField("before", Instant.ofEpochMilli(untilMillis).toString());
          json.writeEndObject();
        }));
  }

  /** Returns a request with an invented event, which an operator uses for a test. */
  static WebhookRequest sample(WebhookConfig.Format format, Instant now) {
    MessageEvent delivery = sampleDelivery(now);
    List<String> recipients = List.of(delivery.recipient());
    Entry standard = sampleEvent(now);
    String id = standard.id();
    byte[] body =
        switch (format) {
          case STANDARD -> standard.body();
          case LISTMONK -> ListmonkBounces.sample();
          case RESEND -> ResendEvents.of(delivery, recipients);
          case MAILGUN -> mailgun(delivery, id, recipients);
          case SES -> SesEvents.of(delivery, id(id), recipients);
          case ZONEMTA ->
              form(
                  "000000000000000000",
                  "recipient@example.com",
                  1,
                  "sender@example.com",
                  "other",
                  now.toEpochMilli(),
                  "550 5.0.0 Test of the webhook, not a bounce");
        };
    Entry event = new Entry(id, 0, now.toEpochMilli(), Subject.TEST, body);
    return requests(format, List.of(event), id(id)).getFirst();
  }

  /** Returns an invented delivery, for formats that have no type for tests. */
  private static MessageEvent sampleDelivery(Instant now) {
    Envelope envelope =
        Envelope.newBuilder()
            .setSender("sender@example.com")
            .setSubject("Test of the webhook")
            .setMessageId("<test@example.com>")
            .setAcceptedMillis(now.toEpochMilli())
            .build();
    return new MessageEvent(
        new MessageSummary(new MessageId(0, 0), envelope, 0, 1, OptionalLong.empty()),
        "",
        "recipient@example.com",
        StoredEvent.newBuilder()
            .setKind(EventKind.EVENT_DELIVERED)
            .setStampMillis(now.toEpochMilli())
            .setSeq(1)
            .setReply("250 2.0.0 Test of the webhook")
            .build());
  }

  private static byte[] mailgun(MessageEvent event, String id, List<String> recipients) {
    return Json.bytes(
        Json.of(MailgunEvents.item(event, id, event.what().getStampMillis(), recipients)));
  }

  /** Returns an event of the type test. */
  static Entry sampleEvent(Instant now) {
    String id = Long.toHexString(now.toEpochMilli()) + "-test";
    return new Entry(
        id,
        0,
        now.toEpochMilli(),
        Subject.TEST,
        Json.bytes(json -> {
          json.writeStartObject();
          json.writeStringField("id", id);
          json.writeStringField("type", "test");
          json.writeStringField("time", now.toString());
          json.writeStringField("reason", "requested with mailraft webhook test");
          json.writeEndObject();
        }));
  }

  /**
   * Returns the requests for a batch.
   *
   * @param batchId id of the batch; a format with one request for each event derives ids from those
   *     of the events
   */
  static List<WebhookRequest> requests(
      WebhookConfig.Format format, List<Entry> entries, String batchId) {
    return switch (format) {
      case STANDARD -> List.of(new WebhookRequest(batchId, MediaType.JSON, body(entries)));
      case RESEND, MAILGUN, SES, LISTMONK ->
          entries.stream()
              .map(entry -> new WebhookRequest(id(entry.id()), MediaType.JSON, entry.body()))
              .toList();
      case ZONEMTA ->
          entries.stream()
              .map(entry -> new WebhookRequest(id(entry.id()), MediaType.FORM_DATA, entry.body()))
              .toList();
    };
  }

  private static byte[] body(List<Entry> entries) {
    long newest = entries.stream().mapToLong(Entry::millis).max().orElse(0);
    return StandardWebhooks.body(
        Instant.ofEpochMilli(newest), entries.stream().map(Entry::body).toList());
  }

  /** Returns a request id for a text. */
  static String id(String identity) {
    byte[] hash = Hashing.sha256().hashString(identity, StandardCharsets.UTF_8).asBytes();
    return ID_PREFIX + HexFormat.of().formatHex(hash, 0, ID_BYTES);
  }

  private static byte[] form(
      String id, String to, int seq, String from, String category, long millis, String response) {
    return QueryParams.builder()
        .add("id", id)
        .add("to", to)
        .add("seq", String.format("%0" + SEQ_DIGITS + "x", seq))
        .add("returnPath", from)
        .add("category", category)
        .add("time", String.valueOf(millis))
        .add("response", response)
        .build()
        .toQueryString()
        .getBytes(StandardCharsets.UTF_8);
  }

  /** Returns the name of a category in ZoneMTA. */
  private static String category(ReplyCategory category) {
    return switch (category) {
      case RECIPIENT_UNKNOWN, INACTIVE -> "recipient";
      case MAILBOX_FULL -> "capacity";
      case SPAM_CONTENT -> "spam";
      case IP_BLOCKLISTED -> "blacklist";
      case DOMAIN_REPUTATION -> "block";
      case AUTHENTICATION -> "dmarc";
      case RATE_LIMITED -> "rate";
      case GREYLISTED -> "greylist";
      case ROUTING_DNS, SENDER_DNS -> "dns";
      case MESSAGE_TOO_LARGE -> "message";
      case PROTOCOL_ERROR, TLS_REQUIRED -> "protocol";
      case POLICY -> "policy";
      case TEMPORARY_SYSTEM, SIGNING_FAILED, OTHER, REPLY_CATEGORY_UNSPECIFIED, UNRECOGNIZED ->
          "other";
    };
  }
}
