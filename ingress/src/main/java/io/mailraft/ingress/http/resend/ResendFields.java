package io.mailraft.ingress.http.resend;

import com.fasterxml.jackson.core.JsonToken;
import com.google.common.base.Splitter;
import io.mailraft.config.value.Durations;
import io.mailraft.http.json.JsonReader;
import io.mailraft.ingress.http.v1.ApiFieldReader;
import io.mailraft.ingress.http.v1.SendAt;
import io.mailraft.ingress.submission.OptionsBuilder;
import io.mailraft.ingress.submission.SubmissionOptions;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.runtime.text.TextForm;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Reader of the fields in which Resend's format differs from Nodemailer's. A tag with name and
 * value is stored as {@code NAME:VALUE}.
 */
final class ResendFields implements ApiFieldReader {
  private static final TextForm TAG = TextForm.of("A-Za-z0-9_-", 1, Integer.MAX_VALUE);

  /** Words for the units of {@link Durations}, which are their first letters. */
  private static final Set<String> UNITS =
      Set.of(
          "sec", "secs", "second", "seconds", "min", "mins", "minute", "minutes", "hour", "hours",
          "day", "days");

  private final JsonReader reader;
  private final InstantSource clock;
  private final OptionsBuilder options;
  private Optional<Instant> sendAt = Optional.empty();

  ResendFields(JsonReader reader, InstantSource clock) {
    this.reader = reader;
    this.clock = clock;
    this.options = new OptionsBuilder(clock);
  }

  @Override
  public String standardName(String field) {
    return switch (field) {
      case "reply_to" -> "replyTo";
      case "content_type" -> "contentType";
      case "content_id", "inline_content_id" -> "cid";
      default -> field;
    };
  }

  @Override
  public boolean read(String field) throws IOException {
    if (isEmpty()) {
      return true;
    }
    switch (field) {
      case "scheduled_at" -> {
        sendAt = Optional.of(scheduledAt(reader, clock.instant()));
        options.sendAt(reader.path(), sendAt.get());
      }
      case "tags" -> readTags();
      // The library for .NET has this field of a stored email in its requests, too.
      case "created_at" -> {
        var _ = reader.text();
      }
      case "template" -> throw reader.invalid("is not supported; send html or text");
      case "topic_id" ->
          throw reader.invalid(
              "is not supported, because Mailraft has no topics; name the list in the header"
                  + " X-Mailraft-Unsubscribe-List");
      default -> {
        return false;
      }
    }
    return true;
  }

  /** Returns whether the current value is not set. Whatever its name, it cannot change the mail. */
  private boolean isEmpty() throws IOException {
    return reader.isAbsent()
        || (reader.token() == JsonToken.VALUE_STRING && reader.text().isEmpty());
  }

  /** Reads a time as {@link SendAt} does, or a phrase such as "in 10 min". */
  static Instant scheduledAt(JsonReader reader, Instant now) throws IOException {
    String text = reader.text().string(SendAt.CHARS_MAX);
    List<String> words = Splitter.on(' ').splitToList(AsciiCase.lower(text));
    if (words.size() == 3 && words.getFirst().equals("in") && UNITS.contains(words.getLast())) {
      String duration = words.get(1) + words.getLast().charAt(0);
      return SendAt.read(reader, Durations.isDuration(duration) ? duration : text, now);
    }
    return SendAt.read(reader, text, now);
  }

  /** Ruby's library has passed on such fields, which describe a body that it does not send. */
  @Override
  public boolean ignoresHeader(String name) {
    return AsciiCase.equal(name, "content-type")
        || AsciiCase.equal(name, "content-transfer-encoding");
  }

  @Override
  public List<String> names() {
    return List.of("reply_to", "scheduled_at", "tags");
  }

  @Override
  public boolean attachmentsAreBase64() {
    return true;
  }

  @Override
  public boolean attachmentsNeedContent() {
    return true;
  }

  private void readTags() throws IOException {
    if (reader.token() != JsonToken.START_ARRAY) {
      throw reader.invalid(
          "must be a list such as [{\"name\": \"category\", \"value\": \"order\"}]");
    }
    while (reader.next() != JsonToken.END_ARRAY) {
      String tag = readTag();
      options.tag(reader.path(), tag);
    }
  }

  private String readTag() throws IOException {
    if (reader.token() != JsonToken.START_OBJECT) {
      throw reader.invalid("must be an object with name and value");
    }
    String name = "";
    String value = "";
    while (reader.next() != JsonToken.END_OBJECT) {
      String field = reader.name();
      reader.next();
      if (isEmpty()) {
        continue;
      }
      String text = reader.text().string(SubmissionOptions.TAG_CHARS_MAX);
      if (!TAG.matches(text)) {
        throw reader.invalid("must contain only ASCII letters, digits, underscores and hyphens");
      }
      switch (field) {
        case "name" -> name = text;
        case "value" -> value = text;
        default -> throw reader.invalid("unknown field; a tag has name and value");
      }
    }
    if (name.isEmpty()) {
      throw reader.invalid("the tag has no name");
    }
    return name + ":" + value;
  }

  @Override
  public Optional<Instant> sendAtGiven() {
    return sendAt;
  }

  @Override
  public SubmissionOptions options(Optional<RequestKey> key) {
    return options.build(key);
  }
}
