package io.mailraft.node.extract;

import com.fasterxml.jackson.core.JsonGenerator;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.ContentConverter.Converted;
import io.mailraft.delivery.MessageContentReader;
import io.mailraft.delivery.smtp.ReceivedHeader;
import io.mailraft.node.extract.Obstacle.Kind;
import io.mailraft.node.extract.OfflineDelivery.Form;
import io.mailraft.node.extract.OfflineDelivery.Prepared;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.runtime.json.Json;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writer of messages as files. The envelope is written last, so its message is complete. */
record MessageFiles(
    Path directory,
    OfflineDelivery delivery,
    MessageContentReader contents,
    ReceivedHeader received,
    Summary summary) {
  private static final String AS_STORED =
      Summary.UNSIGNED + "the file has the content as it was stored";

  /** Writes a pair of files for each form in which recipients get a message. */
  void write(StoreMessage message) throws IOException {
    Map<Form, List<Prepared>> forms =
        delivery.prepare(message).stream()
            .collect(
                Collectors.groupingBy(Prepared::form, LinkedHashMap::new, Collectors.toList()));
    Set<String> used = new HashSet<>();
    for (List<Prepared> recipients : forms.values()) {
      Prepared first = recipients.getFirst();
      Converted content;
      try {
        content =
            first.form().signatures().isPresent() ? delivery.convert(first.claim()) : stored(first);
      } catch (IOException | RuntimeException e) {
        // One message must not stop the rescue of the others. A failed disk fails again below.
        Obstacle failure = new Obstacle(Kind.REFUSED, "cannot convert or sign: " + e.getMessage());
        write(message, recipients, Optional.of(failure), stored(first), used);
        continue;
      }
      write(message, recipients, Optional.empty(), content, used);
    }
  }

  private Converted stored(Prepared recipient) throws IOException {
    return new Converted(contents.open(recipient.claim().messageId()), AS_STORED);
  }

  /**
   * @param used subdirectories that have a file of this message
   */
  private void write(
      StoreMessage message,
      List<Prepared> recipients,
      Optional<Obstacle> failure,
      Converted content,
      Set<String> used)
      throws IOException {
    try (content) {
      Prepared first = recipients.getFirst();
      Optional<Obstacle> obstacle = failure.or(() -> first.obstacles().stream().findFirst());
      String subdirectory = obstacle.map(Obstacle::directory).orElse("");
      MessageId id = MessageId.of(message.getId());
      String name =
          used.add(subdirectory)
              ? id.toString()
              : new DeliveryId(id, first.claim().seq()).toString();
      Path place = Files.createDirectories(directory.resolve(subdirectory));
      List<Claim> claims = recipients.stream().map(Prepared::claim).toList();
      try (OutputStream out = Files.newOutputStream(place.resolve(name + ".eml"))) {
        out.write(received.ofClaims(claims, first.form().identifier()));
        for (byte[] chunk = content.next(); chunk.length > 0; chunk = content.next()) {
          out.write(chunk);
        }
      }
      try (OutputStream out = Files.newOutputStream(place.resolve(name + ".json"));
          JsonGenerator json = Json.generator(out)) {
        writeEnvelope(json, message.getEnvelope(), recipients, failure, content.signature());
        json.writeRaw('\n');
      }
      summary.add(obstacle, content.signature());
    }
  }

  private static void writeEnvelope(
      JsonGenerator json,
      Envelope envelope,
      List<Prepared> recipients,
      Optional<Obstacle> failure,
      String signature)
      throws IOException {
    String sender = recipients.getFirst().form().sender();
    json.writeStartObject();
    json.writeStringField("from", sender);
    Json.writeText(
        json, "originalFrom", sender.equals(envelope.getSender()) ? "" : envelope.getSender());
    json.writeStringField(
        "accepted", Instant.ofEpochMilli(envelope.getAcceptedMillis()).toString());
    json.writeStringField("dkim", signature);
    Json.writeText(json, "ret", envelope.getReturned());
    Json.writeText(json, "envid", envelope.getEnvelopeId());
    writeTime(json, "deliverBy", envelope.getDeliverByMillis());
    json.writeArrayFieldStart("to");
    for (Prepared prepared : recipients) {
      Recipient recipient = prepared.recipient();
      json.writeStartObject();
      json.writeStringField("address", recipient.getAddress());
      json.writeStringField("zone", recipient.getZone());
      Json.writeText(json, "notify", recipient.getNotify());
      Json.writeText(json, "orcpt", recipient.getOriginal());
      writeTime(json, "sendAt", recipient.getSendAtMillis());
      Json.writeText(
          json,
          "reason",
          Stream.concat(failure.stream(), prepared.obstacles().stream())
              .map(Obstacle::text)
              .collect(Collectors.joining("; ")));
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeEndObject();
  }

  private static void writeTime(JsonGenerator json, String name, long millis) throws IOException {
    Json.writeText(json, name, millis == 0 ? "" : Instant.ofEpochMilli(millis).toString());
  }
}
