package io.mailraft.ingress.submission;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.common.collect.Sets;
import io.mailraft.config.value.Dates;
import io.mailraft.mail.InputException;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.runtime.json.Json;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Builder of the {@link SubmissionOptions} of one message, for the APIs and header fields of other
 * providers. Each parameter {@code path} is the client's name of the field, for the {@link
 * InputException} of a value that exceeds a limit.
 */
public final class OptionsBuilder {
  /** The name under which SES shows the configuration set among the tags of its events. */
  private static final String CONFIGURATION_SET = "ses:configuration-set:";

  private final InstantSource clock;
  private final SubmissionOptions given;
  private final Set<String> tags = new LinkedHashSet<>();
  private final ObjectNode metadata = Json.object();

  /** Length of the metadata as JSON. A value that was replaced still counts (I13). */
  private int metadataBytes = "{".length();

  private long sendAtMillis;
  private Optional<Duration> period = Optional.empty();

  public OptionsBuilder(InstantSource clock) {
    this(clock, SubmissionOptions.NONE);
  }

  /** Creates a builder that adds to options. */
  OptionsBuilder(InstantSource clock, SubmissionOptions given) {
    this.clock = clock;
    this.given = given;
    this.sendAtMillis = given.sendAtMillis();
    tags.addAll(given.tags());
    offerMetadata(given.metadata());
  }

  /** Returns whether {@link #tag} accepts a text. */
  private boolean accepts(String tag) {
    return !tag.isBlank()
        && tag.chars().noneMatch(Character::isISOControl)
        && SubmissionOptions.fit(Sets.union(tags, Set.of(tag)));
  }

  /** Adds a tag, unless the message has it. */
  public void tag(String path, String tag) throws InputException {
    if (!accepts(tag)) {
      throw InputException.field(
          path,
          "cannot store the tag %s; a message can have %s"
              .formatted(InputException.quoted(tag), SubmissionOptions.TAG_LIMITS));
    }
    tags.add(tag);
  }

  /** Adds a tag if it fits. */
  public void offerTag(String tag) {
    if (accepts(tag)) {
      tags.add(tag);
    }
  }

  /** Adds the tag for a configuration set of SES if it fits. The set has no other effect. */
  public void configurationSet(String name) {
    if (!name.isEmpty()) {
      offerTag(CONFIGURATION_SET + name);
    }
  }

  /** Sets a value of the metadata. */
  public void metadata(String path, String name, String value) throws InputException {
    if (!offer(name, TextNode.valueOf(value))) {
      throw InputException.field(
          path,
          "the metadata of the message is larger than "
              + SubmissionOptions.METADATA_BYTES_MAX
              + " bytes");
    }
  }

  /** Adds the values of a JSON object that fit and are new. Any other text is ignored. */
  public void offerMetadata(String object) {
    for (Map.Entry<String, JsonNode> value :
        parseMetadata(object).map(ObjectNode::properties).orElse(Set.of())) {
      if (!metadata.has(value.getKey())) {
        offer(value.getKey(), value.getValue());
      }
    }
  }

  /** Parses metadata. Returns empty if the text is no JSON object, or is too long. */
  public static Optional<ObjectNode> parseMetadata(String object) {
    return object.getBytes(StandardCharsets.UTF_8).length > SubmissionOptions.METADATA_BYTES_MAX
        ? Optional.empty()
        : Json.parseObject(object);
  }

  private boolean offer(String name, JsonNode value) {
    int bytes = metadataBytes + Json.bytes(Json.of(Map.of(name, value))).length - "{".length();
    if (bytes > SubmissionOptions.METADATA_BYTES_MAX) {
      return false;
    }
    metadataBytes = bytes;
    metadata.set(name, value);
    return true;
  }

  /** Sets the time of the first attempt from a date with a time zone. */
  public void sendAt(String path, String date) throws InputException {
    try {
      sendAt(path, Dates.withZone(date).toInstant());
    } catch (DateTimeException e) {
      InputException invalid =
          InputException.field(path, "must be a date such as Sat, 31 Jan 2026 12:00:00 +0000");
      invalid.initCause(e);
      throw invalid;
    }
  }

  /** Sets the time of the first attempt, unless a later one is set. A past time means at once. */
  public void sendAt(String path, Instant time) throws InputException {
    Instant now = clock.instant();
    if (time.isAfter(now.plus(IncomingMessage.SCHEDULED_MAX))) {
      throw InputException.field(
          path, "is more than " + IncomingMessage.SCHEDULED_MAX.toDays() + " days in the future");
    }
    if (given.deliverByMillis() > 0 && time.toEpochMilli() >= given.deliverByMillis()) {
      throw InputException.field(path, "must be earlier than deliverBy");
    }
    sendAtMillis = Math.max(sendAtMillis, time.isAfter(now) ? time.toEpochMilli() : 0);
  }

  /** Limits the period of all attempts, from a text like {@code 1h30m}. */
  public void deliverWithin(String path, String text) throws InputException {
    InputException invalid =
        InputException.field(path, "must be a period such as 1h30m, from 5m to 24h");
    Duration limit;
    try {
      limit = Duration.parse("PT" + text);
    } catch (DateTimeException e) {
      invalid.initCause(e);
      throw invalid;
    }
    if (limit.toMinutes() < 5 || limit.compareTo(Duration.ofDays(1)) > 0) {
      throw invalid;
    }
    period = Optional.of(limit);
  }

  private long deliverByMillis() {
    if (period.isEmpty()) {
      return given.deliverByMillis();
    }
    long end = Math.max(clock.millis(), sendAtMillis) + period.get().toMillis();
    return given.deliverByMillis() == 0 ? end : Math.min(end, given.deliverByMillis());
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
        deliverByMillis(),
        given.zone(),
        key,
        given.priority(),
        given.unsubscribeList(),
        given.notifiesSender(),
        given.isOfMailgun());
  }
}
