package io.mailraft.ingress.http.resend;

import com.fasterxml.jackson.core.JsonToken;
import io.mailraft.config.value.TextForm;
import io.mailraft.ingress.http.v1.ApiFieldReader;
import io.mailraft.ingress.http.v1.SendAt;
import io.mailraft.ingress.json.JsonReader;
import io.mailraft.ingress.submission.OptionsBuilder;
import io.mailraft.ingress.submission.SubmissionOptions;
import io.mailraft.queue.model.RequestKey;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/**
 * Reader of the fields in which Resend's format differs from Nodemailer's. A tag with name and
 * value is stored as {@code NAME:VALUE}.
 */
final class ResendFields implements ApiFieldReader {
  private static final TextForm TAG = TextForm.of("A-Za-z0-9_-", 1, Integer.MAX_VALUE);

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
    switch (field) {
      case "scheduled_at" -> {
        if (!reader.isAbsent()) {
          sendAt = Optional.of(SendAt.read(reader, clock.instant()));
          options.sendAt(reader.path(), sendAt.get());
        }
      }
      case "tags" -> readTags();
      case "template", "topic_id" -> {
        if (!reader.isAbsent()) {
          throw reader.invalid("is not supported; send html or text");
        }
      }
      default -> {
        return false;
      }
    }
    return true;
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
    if (reader.isAbsent()) {
      return;
    }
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
