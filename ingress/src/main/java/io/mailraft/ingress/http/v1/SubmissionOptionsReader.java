package io.mailraft.ingress.http.v1;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonToken;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.config.value.ListNames;
import io.mailraft.http.json.JsonReader;
import io.mailraft.ingress.http.submission.ApiClient;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.QueueIOException;
import io.mailraft.ingress.submission.SubmissionOptions;
import io.mailraft.mail.InputException;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.json.Json;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Reader of the fields in which {@code /v1} differs from Nodemailer's format: the {@link
 * SubmissionOptions}.
 */
final class SubmissionOptionsReader implements ApiFieldReader {
  private static final int METADATA_BYTES_MAX = SubmissionOptions.METADATA_BYTES_MAX;
  private static final int WORD_CHARS_MAX = 100;

  private final JsonReader reader;
  private final HttpSubmissionContext context;
  private final ApiClient client;
  private final Supplier<Set<String>> zones;
  private final List<String> tags = new ArrayList<>();
  private String metadata = "";
  private Optional<Instant> sendAt = Optional.empty();
  private Optional<Instant> deliverBy = Optional.empty();
  private Optional<String> zone = Optional.empty();
  private Optional<Priority> priority = Optional.empty();
  private Optional<String> unsubscribeList = Optional.empty();

  /**
   * @param zones returns the names of all zones
   */
  SubmissionOptionsReader(
      JsonReader reader,
      HttpSubmissionContext context,
      ApiClient client,
      Supplier<Set<String>> zones) {
    this.reader = reader;
    this.context = context;
    this.client = client;
    this.zones = zones;
  }

  @Override
  public boolean read(String field) throws IOException {
    switch (field) {
      case "sendAt" -> sendAt();
      case "deliverBy" -> deliverBy();
      case "tags" -> tags();
      case "metadata" -> metadata();
      case "zone" -> zone();
      case "queuePriority" -> priority = word(Priority::find, "must be high, normal or low");
      case "unsubscribeList" ->
          unsubscribeList = word(ListNames::find, "must have " + ListNames.FORM);
      case BatchEndpoint.DATA, "template" ->
          throw reader.invalid("only batches have this field; use POST /v1/messages/batch");
      default -> {
        return false;
      }
    }
    return true;
  }

  @Override
  public List<String> names() {
    return List.of(
        "sendAt", "deliverBy", "tags", "metadata", "zone", "queuePriority", "unsubscribeList");
  }

  @Override
  public boolean attachmentsAreBase64() {
    return true;
  }

  @Override
  public boolean attachmentsNeedContent() {
    return true;
  }

  private void sendAt() throws IOException {
    if (reader.isAbsent()) {
      return;
    }
    sendAt = Optional.of(SendAt.read(reader, context.clock().instant()));
  }

  private void deliverBy() throws IOException {
    if (reader.isAbsent()) {
      return;
    }
    Instant now = context.clock().instant();
    deliverBy = Optional.of(SendAt.read(reader, now));
    if (!deliverBy.get().isAfter(now)) {
      // Names the time, because the clocks of client and node can differ.
      throw reader.invalid(
          "is in the past; the clock of this node shows " + now.truncatedTo(ChronoUnit.SECONDS));
    }
  }

  private void tags() throws IOException {
    if (reader.isAbsent()) {
      return;
    }
    if (reader.token() != JsonToken.START_ARRAY) {
      throw reader.invalid("must be a list of strings");
    }
    while (reader.next() != JsonToken.END_ARRAY) {
      String tag = reader.text().string(SubmissionOptions.TAG_CHARS_MAX);
      if (tag.isBlank() || tag.chars().anyMatch(Character::isISOControl)) {
        throw reader.invalid(
            "a tag must have 1 to " + SubmissionOptions.TAG_CHARS_MAX + " visible characters");
      }
      if (tags.contains(tag)) {
        throw reader.invalid("duplicate tag " + InputException.quoted(tag));
      }
      if (tags.size() == SubmissionOptions.TAGS_MAX) {
        throw reader.invalid("a message can have at most " + SubmissionOptions.TAGS_MAX + " tags");
      }
      tags.add(tag);
    }
  }

  private void metadata() throws IOException {
    if (reader.isAbsent()) {
      return;
    }
    String path = reader.path();
    if (reader.token() != JsonToken.START_OBJECT) {
      throw reader.invalid("must be an object such as {\"order\": 17}");
    }
    StringWriter text = new StringWriter();
    try (JsonGenerator json = Json.generator(text)) {
      int depth = 0;
      do {
        depth += copy(json);
        json.flush();
        if (text.getBuffer().length() > METADATA_BYTES_MAX) {
          throw tooLarge(path);
        }
      } while (depth > 0 && reader.next() != JsonToken.NOT_AVAILABLE);
    }
    if (text.toString().getBytes(StandardCharsets.UTF_8).length > METADATA_BYTES_MAX) {
      throw tooLarge(path);
    }
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(text.toString())) {
      throw InputException.field(
          path, "contains an unpaired surrogate, which is not valid Unicode");
    }
    metadata = text.toString().equals("{}") ? "" : text.toString();
  }

  private static InputException tooLarge(String path) {
    return InputException.field(path, "is larger than " + METADATA_BYTES_MAX + " bytes");
  }

  /** Copies the current token. Returns the change of the nesting depth. */
  private int copy(JsonGenerator json) throws IOException {
    switch (reader.token()) {
      case START_OBJECT -> json.writeStartObject();
      case START_ARRAY -> json.writeStartArray();
      case END_OBJECT -> json.writeEndObject();
      case END_ARRAY -> json.writeEndArray();
      case FIELD_NAME -> json.writeFieldName(reader.name());
      case VALUE_STRING -> json.writeString(reader.text().string(METADATA_BYTES_MAX));
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> json.writeNumber(reader.numberText());
      case VALUE_TRUE -> json.writeBoolean(true);
      case VALUE_FALSE -> json.writeBoolean(false);
      case VALUE_NULL -> json.writeNull();
      case NOT_AVAILABLE, VALUE_EMBEDDED_OBJECT -> throw reader.invalid("a value is required");
    }
    return switch (reader.token()) {
      case START_OBJECT, START_ARRAY -> 1;
      case END_OBJECT, END_ARRAY -> -1;
      default -> 0;
    };
  }

  private <T> Optional<T> word(Function<String, Optional<T>> parser, String problem)
      throws IOException {
    if (reader.isAbsent()) {
      return Optional.empty();
    }
    Optional<T> value = parser.apply(reader.text().string(WORD_CHARS_MAX));
    if (value.isEmpty()) {
      throw reader.invalid(problem);
    }
    return value;
  }

  private void zone() throws IOException {
    if (reader.isAbsent()) {
      return;
    }
    String name = reader.text().string(WORD_CHARS_MAX).strip().toLowerCase(Locale.ROOT);
    if (!client.trusted()) {
      throw reader.invalid("this client may not choose the zone; see http.trustRouting");
    }
    Predicate<String> open = openZones();
    if (!zones.get().contains(name) || !open.test(name)) {
      List<String> usable =
          zones.get().stream().filter(open.and(client.rights().limits()::allowsZone)).toList();
      throw reader.invalid(
          "unknown zone "
              + InputException.quoted(name)
              + UnknownName.hint(name, usable).orElse(""));
    }
    Optional<String> own = client.rights().limits().policy().ownZone();
    if (own.isPresent() && !own.get().equals(name)) {
      throw reader.invalid("all mail of the account uses its own zone " + own.get());
    }
    zone = Optional.of(name);
  }

  /** The error must not reveal the zones of other accounts. */
  private Predicate<String> openZones() throws IOException {
    try {
      return client.rights().openZones();
    } catch (QueueException e) {
      throw new QueueIOException(e);
    }
  }

  @Override
  public Optional<Instant> sendAtGiven() {
    return sendAt;
  }

  @Override
  public SubmissionOptions options(Optional<RequestKey> key) throws InputException {
    if (sendAt.isPresent() && deliverBy.filter(by -> !by.isAfter(sendAt.get())).isPresent()) {
      throw InputException.field("deliverBy", "must be later than sendAt");
    }
    long millis =
        sendAt.filter(context.clock().instant()::isBefore).map(Instant::toEpochMilli).orElse(0L);
    return new SubmissionOptions(
        tags,
        metadata,
        millis,
        deliverBy.map(Instant::toEpochMilli).orElse(0L),
        zone,
        key,
        priority,
        unsubscribeList,
        true,
        false);
  }
}
