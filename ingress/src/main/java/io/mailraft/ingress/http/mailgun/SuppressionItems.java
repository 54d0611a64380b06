package io.mailraft.ingress.http.mailgun;

import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.MediaType;
import io.mailraft.config.value.Dates;
import io.mailraft.http.json.JsonReader;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.form.FormField;
import io.mailraft.ingress.http.form.FormReader;
import io.mailraft.ingress.http.submission.RequestPreconditions;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.mail.InputException;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.IOException;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Reader of the addresses that a request adds to a {@link SuppressionTable}. */
final class SuppressionItems {
  /** Addresses in one request at most, as at Mailgun. */
  private static final int ITEMS_MAX = 1_000;

  private static final int TAGS_MAX = 10;
  private static final int BODY_BYTES_MAX = 2 << 20;
  private static final int TEXT_CHARS_MAX = 10_000;

  /**
   * Address of a request.
   *
   * @param createdMillis 0 if the request has no valid time, which is only informative
   */
  record Item(String address, List<String> tags, long createdMillis) {}

  private SuppressionItems() {}

  /** Reads a form, a JSON object, or a list of objects. Other fields than the known are ignored. */
  static List<Item> read(HttpCall exchange, SubmissionEndpoints shared) throws IOException {
    try (HeapReservation heap = shared.context().heap().share(exchange.clientName());
        SpoolFile spool = shared.spools().begin()) {
      if (exchange.contentType().filter(type -> type.is(MediaType.JSON)).isPresent()) {
        RequestPreconditions.json(exchange, shared.context());
        try (JsonReader json = new JsonReader(exchange.body(), spool, heap, BODY_BYTES_MAX)) {
          return items(json);
        }
      }
      RequestPreconditions.form(exchange, shared.context());
      ObjectNode fields = Json.object();
      for (FormField field : FormReader.read(exchange, spool, heap, BODY_BYTES_MAX)) {
        fields.withArrayProperty(field.name()).add(field.text().string(TEXT_CHARS_MAX, heap));
      }
      return List.of(item(fields));
    }
  }

  private static List<Item> items(JsonReader json) throws IOException {
    List<Item> items = new ArrayList<>();
    if (json.next() != JsonToken.START_ARRAY) {
      items.add(item(json.tree(TEXT_CHARS_MAX)));
    } else {
      while (json.next() != JsonToken.END_ARRAY) {
        if (items.size() == ITEMS_MAX) {
          throw json.invalid("is beyond the limit of " + ITEMS_MAX + " addresses in a request");
        }
        items.add(item(json.tree(TEXT_CHARS_MAX)));
      }
    }
    json.end();
    return items;
  }

  private static Item item(JsonNode fields) throws InputException {
    List<String> addresses = texts(fields, "address").toList();
    // An entry for a domain would stop the mail to all its addresses.
    if (addresses.size() != 1 || addresses.getFirst().indexOf('@') < 1) {
      throw InputException.field("address", "must be one address, like ada@example.net");
    }
    List<String> tags = Stream.concat(texts(fields, "tag"), texts(fields, "tags")).toList();
    if (tags.size() > TAGS_MAX) {
      throw InputException.field("tags", "an address can have " + TAGS_MAX + " in a request");
    }
    return new Item(
        addresses.getFirst(),
        tags,
        texts(fields, "created_at").findFirst().map(SuppressionItems::millis).orElse(0L));
  }

  private static Stream<String> texts(JsonNode fields, String name) {
    JsonNode value = fields.path(name);
    return (value.isArray() ? value.valueStream() : Stream.of(value))
        .map(item -> item.asText("").strip())
        .filter(text -> !text.isEmpty());
  }

  private static long millis(String text) {
    try {
      return Math.max(0, Dates.exportedMillis(text));
    } catch (DateTimeException _) {
      return 0; // The address matters more than its time.
    }
  }
}
