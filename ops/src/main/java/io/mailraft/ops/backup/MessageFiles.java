package io.mailraft.ops.backup;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import com.google.protobuf.ByteString;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreChunk;
import io.mailraft.api.log.StoreMessage;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Writer of the messages of a backup as files. The envelope is written last, so its message is
 * complete.
 */
final class MessageFiles implements AutoCloseable {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final Path directory;
  private final Path partial;
  private final Instant now;
  private final Predicate<String> shards;
  private final Map<Path, Integer> counts = new TreeMap<>();

  /**
   * @param now decides which mail is scheduled or expired
   * @param shards selects shards by their names
   */
  MessageFiles(Path directory, Instant now, Predicate<String> shards) {
    this.shards = shards;
    this.directory = directory;
    this.partial = directory.resolve(".partial");
    this.now = now;
    counts.put(directory, 0);
  }

  /** Handles the next record. The chunks of a message directly precede it. */
  void add(Record record) throws IOException {
    if (record.hasStoreChunk()) {
      StoreChunk chunk = record.getStoreChunk();
      append(chunk.getBody(), chunk.getCompressed(), chunk.getNumber() == 0);
    } else if (record.hasStoreMessage()) {
      write(record.getStoreMessage());
    }
  }

  private void append(ByteString bytes, boolean isCompressed, boolean isFirst) throws IOException {
    try (InputStream in =
            isCompressed ? new ZstdInputStreamNoFinalizer(bytes.newInput()) : bytes.newInput();
        OutputStream out =
            Files.newOutputStream(
                partial,
                StandardOpenOption.CREATE,
                isFirst ? StandardOpenOption.TRUNCATE_EXISTING : StandardOpenOption.APPEND)) {
      in.transferTo(out);
    }
  }

  private void write(StoreMessage message) throws IOException {
    String id = HexFormat.of().formatHex(message.getId().toByteArray());
    if (!shards.test("shard-" + HexFormat.fromHexDigits(id, id.length() - 2, id.length()))) {
      return;
    }
    if (message.getChunks() == 0) {
      append(message.getBody(), message.getCompressed(), true);
    }
    if (Files.size(partial) != message.getBodyBytes()) {
      throw new IOException("the content of message " + id + " is incomplete");
    }
    Map<String, List<Recipient>> byPlace =
        message.getRecipientsList().stream()
            .filter(recipient -> recipient.getEnded() == 0)
            .collect(
                Collectors.groupingBy(recipient -> subdirectory(message.getEnvelope(), recipient)));
    for (Map.Entry<String, List<Recipient>> recipients : byPlace.entrySet()) {
      Path place = Files.createDirectories(directory.resolve(recipients.getKey()));
      Files.copy(partial, place.resolve(id + ".eml"));
      Files.writeString(
          place.resolve(id + ".json"),
          envelope(message.getEnvelope(), recipients.getValue()) + "\n");
      counts.merge(directory.resolve(recipients.getKey()), 1, Integer::sum);
    }
  }

  private String subdirectory(Envelope envelope, Recipient recipient) {
    if (!recipient.getHeld().isEmpty()) {
      return "held";
    }
    if (!recipient.getCopy()
        && envelope.getDeliverByMillis() > 0
        && envelope.getDeliverByMillis() < now.toEpochMilli()) {
      return "expired";
    }
    return recipient.getSendAtMillis() > now.toEpochMilli() ? "scheduled" : "";
  }

  private static ObjectNode envelope(Envelope envelope, List<Recipient> recipients) {
    ObjectNode json =
        JSON.createObjectNode()
            .put("from", envelope.getSender())
            .put("accepted", Instant.ofEpochMilli(envelope.getAcceptedMillis()).toString());
    putText(json, "ret", envelope.getReturned());
    putText(json, "envid", envelope.getEnvelopeId());
    putTime(json, "deliverBy", envelope.getDeliverByMillis());
    ArrayNode to = json.putArray("to");
    for (Recipient recipient : recipients) {
      ObjectNode item =
          to.addObject().put("address", recipient.getAddress()).put("zone", recipient.getZone());
      putText(item, "notify", recipient.getNotify());
      putText(item, "orcpt", recipient.getOriginal());
      putTime(item, "sendAt", recipient.getSendAtMillis());
      putText(item, "reason", recipient.getHeld());
    }
    return json;
  }

  private static void putText(ObjectNode json, String name, String text) {
    if (!text.isEmpty()) {
      json.put(name, text);
    }
  }

  private static void putTime(ObjectNode json, String name, long millis) {
    putText(json, name, millis == 0 ? "" : Instant.ofEpochMilli(millis).toString());
  }

  /** Returns the number of messages in each directory. */
  Map<Path, Integer> counts() {
    return counts;
  }

  @Override
  public void close() throws IOException {
    Files.deleteIfExists(partial);
  }
}
