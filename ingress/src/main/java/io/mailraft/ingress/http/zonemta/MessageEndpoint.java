package io.mailraft.ingress.http.zonemta;

import com.fasterxml.jackson.core.JsonGenerator;
import io.mailraft.api.log.DkimKey;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.http.server.BlockingCalls;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.model.OpenMessage;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.query.QueueBrowser;
import io.mailraft.queue.shard.ShardReader;
import io.mailraft.runtime.memory.HeapBudget;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.IOException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;

/** GET /message/{id}: details of a message and its open deliveries. */
record MessageEndpoint(QueueAccess access, HeapBudget budget) implements BlockingCalls.Call {
  /** Usual deliveries of one page need no reservation of heap. */
  private static final int DELIVERIES_PAGE = 100;

  @Override
  public void serve(HttpCall exchange) throws IOException, QueueException {
    QueueBrowser browser = access.browser(exchange);
    OpenMessage message = MessageLookup.find(exchange, browser);
    if (!access.mayReadContent(exchange, message)) {
      long bytes = StoredHeader.length(browser.content(message.id()));
      respond(exchange, message, new StoredHeader(HeaderFields.parse(new byte[0]), bytes), browser);
      return;
    }
    access.beginContentRead(exchange, message);
    try (HeapReservation heap = budget.share(exchange.clientName())) {
      respond(exchange, message, StoredHeader.read(browser.content(message.id()), heap), browser);
    }
  }

  private static void respond(
      HttpCall exchange, OpenMessage message, StoredHeader header, QueueBrowser browser)
      throws IOException {
    exchange.jsonStream(json -> {
      json.writeStartObject();
      json.writeObjectFieldStart("meta");
      meta(exchange, json, message, header, browser);
      json.writeEndObject();
      json.writeArrayFieldStart("messages");
      deliveries(
          exchange,
          message,
          browser,
          listed -> {
            if (ShardReader.isOpen(listed.delivery())) {
              delivery(json, listed);
            }
          });
      json.writeEndArray();
      json.writeEndObject();
    });
  }

  private static void meta(
      HttpCall exchange,
      JsonGenerator json,
      OpenMessage message,
      StoredHeader header,
      QueueBrowser browser)
      throws IOException {
    Envelope envelope = message.envelope();
    HeaderFields fields = header.fields();
    json.writeStringField("id", message.id().toString());
    json.writeStringField("interface", envelope.getListener());
    json.writeStringField("from", envelope.getSender());
    json.writeArrayFieldStart("to");
    deliveries(
        exchange, message, browser, listed -> json.writeString(listed.delivery().getAddress()));
    json.writeEndArray();
    json.writeStringField("origin", envelope.getOrigin());
    json.writeStringField("originhost", envelope.getOriginHost());
    json.writeStringField("transhost", envelope.getHelo());
    json.writeStringField("transtype", envelope.getProtocol());
    if (!envelope.getUser().isEmpty()) {
      json.writeStringField("user", MessageOwner.userName(envelope));
    }
    json.writeNumberField("time", message.id().millis());
    json.writeObjectFieldStart("dkim");
    String hashAlgo = envelope.getDkim().getHashAlgo();
    json.writeStringField("hashAlgo", hashAlgo.isEmpty() ? "sha256" : hashAlgo);
    if (!envelope.getBodyHash().isEmpty()) {
      json.writeStringField(
          "bodyHash", Base64.getEncoder().encodeToString(envelope.getBodyHash().toByteArray()));
    }
    if (envelope.getDkim().getKeysCount() > 0) {
      json.writeArrayFieldStart("keys");
      for (DkimKey key : envelope.getDkim().getKeysList()) {
        json.writeStartObject();
        json.writeStringField("domainName", key.getDomainName());
        json.writeStringField("keySelector", key.getKeySelector());
        json.writeEndObject(); // The private key is never shown.
      }
      json.writeEndArray();
    }
    json.writeEndObject();
    json.writeArrayFieldStart("headers");
    for (HeaderFields.Field field : fields) {
      json.writeStartObject();
      json.writeStringField("key", field.lowerCaseName());
      json.writeStringField("line", field.line());
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeStringField("messageId", envelope.getMessageId());
    json.writeStringField("date", fields.value("date").orElse(""));
    json.writeStringField("subject", envelope.getSubject()); // ZoneMTA does not have this field.
    json.writeObjectFieldStart("parsedEnvelope");
    writeFirst(json, "from", fields.addresses("from"));
    writeAll(json, "to", fields.addresses("to"));
    writeAll(json, "cc", fields.addresses("cc"));
    writeAll(json, "bcc", fields.addresses("bcc"));
    writeFirst(json, "replyTo", fields.addresses("reply-to"));
    writeFirst(json, "sender", fields.addresses("sender"));
    json.writeEndObject();
    json.writeNumberField("bodySize", message.contentBytes() - header.bytes());
    json.writeNumberField("created", envelope.getAcceptedMillis());
  }

  /** Writes the first address, or false if there is none, as ZoneMTA does. */
  private static void writeFirst(JsonGenerator json, String name, List<String> addresses)
      throws IOException {
    if (addresses.isEmpty()) {
      json.writeBooleanField(name, false);
    } else {
      json.writeStringField(name, addresses.getFirst());
    }
  }

  private static void writeAll(JsonGenerator json, String name, List<String> addresses)
      throws IOException {
    json.writeArrayFieldStart(name);
    for (String address : addresses) {
      json.writeString(address);
    }
    json.writeEndArray();
  }

  private static void delivery(JsonGenerator json, ListedDelivery listed) throws IOException {
    StoredDelivery row = listed.delivery();
    json.writeStartObject();
    json.writeStringField("id", listed.id().toString());
    json.writeStringField("seq", hex(listed.seq()));
    json.writeStringField("zone", row.getZone());
    json.writeStringField("recipient", row.getAddress());
    json.writeStringField("status", status(listed));
    if (row.getState() == DeliveryState.DELIVERY_DEFERRED) {
      json.writeObjectFieldStart("deferred");
      json.writeNumberField("first", row.getFirstMillis());
      json.writeNumberField("count", row.getAttempts());
      json.writeNumberField("last", row.getLastMillis());
      json.writeNumberField("next", row.getNextMillis());
      json.writeStringField("response", row.getReply());
      json.writeEndObject();
    }
    json.writeEndObject();
  }

  private static String hex(int seq) {
    return seq < 0x1000 ? HexFormat.of().toHexDigits(seq, 3) : Integer.toHexString(seq);
  }

  private static String status(ListedDelivery listed) {
    return switch (listed.delivery().getState()) {
      case QUEUED -> listed.claimed() ? "ACTIVE" : "QUEUED";
      case DELIVERY_DEFERRED -> "DEFERRED";
      case HELD -> "HELD";
      case END_DELIVERED,
          END_BOUNCED,
          END_EXPIRED,
          END_CANCELLED,
          END_SUPPRESSED,
          DELIVERY_STATE_UNSPECIFIED,
          UNRECOGNIZED ->
          throw new IllegalArgumentException("the delivery is not open");
    };
  }

  /** Callback for each delivery. */
  @FunctionalInterface
  private interface DeliveryVisitor {
    void visit(ListedDelivery listed) throws IOException;
  }

  /** Visits all deliveries of a message, page by page, because a message can have many. */
  private static void deliveries(
      HttpCall exchange, OpenMessage message, QueueBrowser browser, DeliveryVisitor visitor)
      throws IOException {
    int next = 1;
    while (next > 0) {
      List<ListedDelivery> page = browser.deliveries(message.id(), next, DELIVERIES_PAGE);
      exchange.hold(page, listed -> listed.delivery().getSerializedSize());
      for (ListedDelivery listed : page) {
        visitor.visit(listed);
      }
      next = page.size() < DELIVERIES_PAGE ? 0 : page.getLast().seq() + 1;
    }
  }
}
