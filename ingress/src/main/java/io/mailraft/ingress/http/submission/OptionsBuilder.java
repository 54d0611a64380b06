package io.mailraft.ingress.http.submission;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.mailraft.ingress.submission.IncomingMessage;
import io.mailraft.ingress.submission.SubmissionOptions;
import io.mailraft.mail.InputException;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.runtime.json.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Builder of the {@link SubmissionOptions} of one message, for the APIs of other providers. Each
 * parameter {@code path} is the client's name of the field, for the {@link InputException} of a
 * value that exceeds a limit.
 */
public final class OptionsBuilder {
  private final InstantSource clock;
  private final Set<String> tags = new LinkedHashSet<>();
  private final ObjectNode metadata = Json.object();

  /** Length of the metadata as JSON. A value that was replaced still counts (I13). */
  private int metadataBytes = "{".length();

  private long sendAtMillis;

  public OptionsBuilder(InstantSource clock) {
    this.clock = clock;
  }

  /** Returns whether {@link #tag} accepts a text. */
  public boolean accepts(String tag) {
    return !tag.isBlank()
        && tag.length() <= SubmissionOptions.TAG_CHARS_MAX
        && tag.chars().noneMatch(Character::isISOControl)
        && (tags.size() < SubmissionOptions.TAGS_MAX || tags.contains(tag));
  }

  /** Adds a tag, unless the message has it. */
  public void tag(String path, String tag) throws InputException {
    if (!accepts(tag)) {
      throw InputException.field(
          path,
          "cannot store the tag %s; at most %d tags are possible, each with 1 to %d characters"
              .formatted(
                  InputException.quoted(tag),
                  SubmissionOptions.TAGS_MAX,
                  SubmissionOptions.TAG_CHARS_MAX));
    }
    tags.add(tag);
  }

  /** Sets a value of the metadata. */
  public void metadata(String path, String name, String value) throws InputException {
    set(path, name, TextNode.valueOf(value));
  }

  /** Adds all values of a JSON object to the metadata. */
  public void metadata(String path, String object) throws InputException {
    ObjectNode values =
        parseMetadata(object)
            .orElseThrow(() ->
                InputException.field(
                    path,
                    "must be a JSON object of at most "
                        + SubmissionOptions.METADATA_BYTES_MAX
                        + " bytes"));
    for (Map.Entry<String, JsonNode> value : values.properties()) {
      set(path, value.getKey(), value.getValue());
    }
  }

  /** Parses metadata. Returns empty if the text is no JSON object, or is too long. */
  public static Optional<ObjectNode> parseMetadata(String object) {
    byte[] text = object.getBytes(StandardCharsets.UTF_8);
    if (text.length > SubmissionOptions.METADATA_BYTES_MAX) {
      return Optional.empty();
    }
    try {
      return Optional.of(Json.parse(text));
    } catch (IOException e) {
      return Optional.empty(); // The caller decides whether this is an error.
    }
  }

  private void set(String path, String name, JsonNode value) throws InputException {
    int bytes = metadataBytes + Json.bytes(Json.of(Map.of(name, value))).length - "{".length();
    if (bytes > SubmissionOptions.METADATA_BYTES_MAX) {
      throw InputException.field(
          path,
          "the metadata of the message is larger than "
              + SubmissionOptions.METADATA_BYTES_MAX
              + " bytes");
    }
    metadataBytes = bytes;
    metadata.set(name, value);
  }

  /** Sets the time of the first attempt. A time in the past means at once. */
  public void sendAt(String path, Instant time) throws InputException {
    Instant now = clock.instant();
    if (time.isAfter(now.plus(IncomingMessage.SCHEDULED_MAX))) {
      throw InputException.field(
          path, "is more than " + IncomingMessage.SCHEDULED_MAX.toDays() + " days in the future");
    }
    sendAtMillis = time.isAfter(now) ? time.toEpochMilli() : 0;
  }

  /**
   * Returns the options.
   *
   * @param key idempotency key of the message, if it has one
   */
  public SubmissionOptions build(Optional<RequestKey> key) {
    return new SubmissionOptions(
        List.copyOf(tags),
        metadata.isEmpty() ? "" : Json.text(Json.of(metadata)),
        sendAtMillis,
        0,
        Optional.empty(),
        key);
  }
}
