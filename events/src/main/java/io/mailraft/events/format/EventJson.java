package io.mailraft.events.format;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.common.base.Splitter;
import io.mailraft.api.EventNames;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.Attempt;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.KeptField;
import io.mailraft.api.log.NotificationKind;
import io.mailraft.api.log.ZoneSkip;
import io.mailraft.api.stored.EventKind;
import io.mailraft.api.stored.StoredEvent;
import io.mailraft.config.value.ListNames;
import io.mailraft.mail.smtp.NoMailReply;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.model.Flows;
import io.mailraft.queue.model.MessageEvent;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.model.ReplyCategories;
import io.mailraft.queue.model.SuppressedAddress;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.text.TextForm;
import io.mailraft.runtime.tls.TlsParameters;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Writer of events as JSON objects. */
public final class EventJson {
  private static final Set<EventKind> BOUNCES =
      Set.of(EventKind.EVENT_BOUNCED, EventKind.EVENT_EXPIRED, EventKind.EVENT_BOUNCE_REPORTED);

  private static final TextForm STATUS_PART = TextForm.digits(3);

  private final Supplier<ClusterState> cluster;

  /**
   * @param cluster returns the cluster state, which contains the names of nodes
   */
  public EventJson(Supplier<ClusterState> cluster) {
    this.cluster = cluster;
  }

  public void write(JsonGenerator json, MessageEvent event) throws IOException {
    write(json, event, "");
  }

  /**
   * Writes an event.
   *
   * @param id id of the event; empty: none
   */
  public void write(JsonGenerator json, MessageEvent event, String id) throws IOException {
    write(json, event, id, List.of());
  }

  /**
   * Writes an event with header fields of its message.
   *
   * @param id id of the event; empty: none
   * @param headerFields names in lower case; other stored fields belong to other endpoints
   */
  public void write(JsonGenerator json, MessageEvent event, String id, List<String> headerFields)
      throws IOException {
    StoredEvent what = event.what();
    Envelope envelope = event.message().envelope();
    json.writeStartObject();
    Json.writeText(json, "id", id);
    json.writeStringField("type", EventNames.of(what));
    json.writeStringField("time", time(what.getStampMillis()));
    if (event.message().id().equals(MessageId.CLUSTER)) {
      writeClusterEvent(json, what.getCluster());
      json.writeEndObject();
      return;
    }
    json.writeStringField("message", event.message().id().toString());
    json.writeStringField("from", envelope.getSender());
    Json.writeText(json, "subject", envelope.getSubject());
    Json.writeText(json, "account", MessageOwner.of(envelope).map(AccountIds::name).orElse(""));
    json.writeStringField(
        "priority",
        Flows.priority(what.getSeq() == 0 ? envelope.getPriority() : what.getPriority()).text());
    Json.writeText(json, "recipient", event.recipient());
    if (what.getSeq() == 0) {
      json.writeNumberField("recipients", event.message().recipients());
    }
    if (what.getKind() != EventKind.EVENT_ACCEPTED) {
      Json.writeText(json, "messageId", envelope.getMessageId());
    }
    if (BOUNCES.contains(what.getKind())) {
      json.writeBooleanField("permanent", isPermanent(event));
    }
    if (what.getKind() == EventKind.EVENT_NOTIFIED) {
      json.writeStringField("notification", MessageId.of(what.getNotification()).toString());
      json.writeStringField("about", about(what.getNotificationKind()));
    } else if (what.getSeq() == 0) {
      writeSubmission(json, envelope);
    } else {
      json.writeNumberField("seq", what.getSeq());
      if (event.isCopy()) {
        json.writeBooleanField("copy", true);
      }

      json.writeStringField("zone", what.getZone());
      writeDetails(json, what);
      if (what.getKind() == EventKind.EVENT_UNSUBSCRIBED) {
        // The mail of one list can also have a link for all lists.
        boolean isForAll = what.getReply().equals(ListNames.LEFT_ALL);
        Json.writeText(json, "list", isForAll ? ListNames.ANY : envelope.getUnsubscribeList());
      }
    }
    writeClientData(json, envelope);
    if (!headerFields.isEmpty()) {
      json.writeObjectFieldStart("headers");
      for (KeptField field : envelope.getKeptFieldsList()) {
        if (headerFields.contains(field.getName())) {
          json.writeStringField(field.getName(), field.getValue());
        }
      }
      json.writeEndObject();
    }
    json.writeEndObject();
  }

  /**
   * Returns whether an event is a bounce after which no more mail should be sent to the address.
   */
  public static boolean isPermanent(MessageEvent event) {
    StoredEvent what = event.what();
    // A reply without a transaction is that of this node, so no host has chosen its words.
    boolean takesNoMail =
        what.getKind() == EventKind.EVENT_BOUNCED
            && !what.hasAttempt()
            && NoMailReply.matches(what.getReply());
    return (what.getAddressUnknown() || takesNoMail)
        && SuppressedAddress.isBadAddress(event.message().envelope(), event.recipient());
  }

  /** Returns the enhanced status code of a reply. A late bounce can begin with this code. */
  public static Optional<String> enhancedCode(String reply) {
    return Splitter.on(' ')
        .splitToStream(reply)
        .limit(2)
        .filter(word -> {
          List<String> parts = Splitter.on('.').limit(4).splitToList(word);
          return parts.size() == 3 && parts.stream().allMatch(STATUS_PART::matches);
        })
        .findFirst();
  }

  private static void writeClusterEvent(JsonGenerator json, AddClusterEvent event)
      throws IOException {
    Json.writeText(json, "action", event.getAction());
    Json.writeText(json, "zone", event.getZone());
    Json.writeText(json, "receiver", event.getReceiver());
    Json.writeText(json, "source", event.getSource());
    Json.writeText(json, "account", event.getAccount());
    Json.writeText(json, "message", event.getMessage());
    Json.writeText(json, "recipient", event.getRecipient());
    Json.writeText(json, "list", event.getList());
    Json.writeText(json, "domain", event.getDomain());
    Json.writeText(json, "category", ReplyCategories.name(event.getCategory()));
    Json.writeText(json, "reason", event.getText());
    if (event.getUntilMillis() > 0) {
      json.writeStringField("until", time(event.getUntilMillis()));
    }
  }

  private void writeDetails(JsonGenerator json, StoredEvent what) throws IOException {
    if (what.getNumber() == 0) {
      Json.writeText(json, "host", what.getHost());
      Json.writeText(json, "category", ReplyCategories.name(what.getCategory()));
      boolean byOperator = !what.getOperation().isEmpty();
      Json.writeText(json, "reply", byOperator ? what.getReply() : "");
      Json.writeText(json, "reason", byOperator ? what.getOperation() : what.getReply());
    } else {
      json.writeNumberField("attempt", what.getNumber());
      Json.writeText(json, "node", node(what.getNode()));
      Json.writeText(json, "source", what.getSource());
      Json.writeText(json, "host", what.getHost());
      Json.writeText(json, "receiver", what.getReceiver());
      Json.writeText(json, "reply", what.getReply());
      Json.writeText(json, "category", ReplyCategories.name(what.getCategory()));
      if (what.hasAttempt()) {
        attempt(json, what.getAttempt());
      }
    }
    if (what.getNextMillis() > 0) {
      json.writeStringField("next", time(what.getNextMillis()));
    }
    Json.writeText(json, "nextZone", what.getNextZone());
    if (what.getCut()) {
      json.writeBooleanField("cut", true);
    }
  }

  private static void attempt(JsonGenerator json, Attempt attempt) throws IOException {
    if (!attempt.getTlsVersion().isEmpty()) {
      json.writeObjectFieldStart("tls");
      json.writeStringField("version", attempt.getTlsVersion());
      json.writeStringField("cipher", attempt.getTlsCipher());
      Json.writeText(json, "verifiedName", attempt.getTlsName());
      json.writeEndObject();
    }
    Json.writeText(json, "tlsPolicy", attempt.getTlsPolicy());
    Json.writeText(json, "signature", attempt.getSignature());
    json.writeBooleanField("reused", attempt.getReused());
    json.writeObjectFieldStart("millis");
    if (!attempt.getReused()) {
      json.writeNumberField("connect", attempt.getConnectMillis());
      json.writeNumberField("greeting", attempt.getGreetingMillis());
      json.writeNumberField("tls", attempt.getTlsMillis());
    }
    json.writeNumberField("envelope", attempt.getEnvelopeMillis());
    json.writeNumberField("content", attempt.getContentMillis());
    json.writeNumberField("reply", attempt.getReplyMillis());
    json.writeEndObject();
  }

  private static String about(NotificationKind kind) {
    return kind.name().toLowerCase(Locale.ROOT);
  }

  private String node(int number) {
    return cluster
        .get()
        .numbered()
        .filter(node -> node.number() == number)
        .findFirst()
        .map(NodeRecord::lastName)
        .orElse("");
  }

  /** Writes how the message was submitted: node, listener and client. */
  public static void writeSubmission(JsonGenerator json, Envelope envelope) throws IOException {
    Json.writeText(json, "node", envelope.getNode());
    Json.writeText(json, "listener", envelope.getListener());
    Json.writeText(json, "origin", envelope.getOrigin());
    Json.writeText(json, "helo", envelope.getHelo());
    Json.writeText(json, "protocol", envelope.getProtocol());
    Json.writeText(json, "user", MessageOwner.userName(envelope));
    Optional<TlsParameters> tls = TlsParameters.of(envelope.getTls());
    if (tls.isPresent()) {
      json.writeObjectFieldStart("tls");
      json.writeStringField("version", tls.get().version());
      json.writeStringField("cipher", tls.get().cipher());
      json.writeEndObject();
    }
    Json.writeText(json, "messageId", envelope.getMessageId());
    if (envelope.getSendAtMillis() > 0) {
      json.writeStringField("sendAt", time(envelope.getSendAtMillis()));
    }
    if (envelope.getDeliverByMillis() > 0) {
      json.writeStringField("deliverBy", time(envelope.getDeliverByMillis()));
    }
    if (envelope.hasNotification()) {
      json.writeStringField(
          "notificationOf", MessageId.of(envelope.getNotification().getId()).toString());
      json.writeStringField("about", about(envelope.getNotification().getKind()));
    }
    if (envelope.getNotesCount() > 0) {
      json.writeArrayFieldStart("notes");
      for (String note : envelope.getNotesList()) {
        json.writeString(note);
      }
      json.writeEndArray();
    }
    if (envelope.getSkippedZonesCount() > 0) {
      json.writeArrayFieldStart("skippedZones");
      for (ZoneSkip zone : envelope.getSkippedZonesList()) {
        json.writeStartObject();
        json.writeStringField("rule", zone.getRule());
        json.writeStringField("zone", zone.getZone());
        json.writeStringField("reason", zone.getReason());
        json.writeEndObject();
      }
      json.writeEndArray();
    }
  }

  /** Writes the tags and metadata of the client. */
  public static void writeClientData(JsonGenerator json, Envelope envelope) throws IOException {
    json.writeArrayFieldStart("tags");
    for (String tag : envelope.getTagsList()) {
      json.writeString(tag);
    }
    json.writeEndArray();
    json.writeFieldName("metadata");
    // The metadata was validated as JSON when the message was accepted.
    json.writeRawValue(
        Optional.of(envelope.getMetadata()).filter(text -> !text.isEmpty()).orElse("{}"));
  }

  /** Returns a time in the format of the API. */
  public static String time(long millis) {
    return Instant.ofEpochMilli(millis).toString();
  }
}
