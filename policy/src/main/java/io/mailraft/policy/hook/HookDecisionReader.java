package io.mailraft.policy.hook;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import io.mailraft.api.log.DkimChoice;
import io.mailraft.api.log.DkimKey;
import io.mailraft.mail.smtp.SmtpPath;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/** Parser of the JSON answers of ZoneMTA's http-config. Ignores unknown fields. */
final class HookDecisionReader {
  private static final int KEYS_MAX = 8;
  private static final int KEY_CHARS_MAX = 8 << 10;
  private static final int DEPTH_MAX = 16;
  private static final Duration DEFER_MAX = Duration.ofDays(365);
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .disable(StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION)
          // A second "error" field must not override the first one.
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          // Field names must not stay in a table that all answers share.
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(DEPTH_MAX)
                  .maxNumberLength(20)
                  .build())
          .build();

  private Optional<String> sender = Optional.empty();
  private Optional<Duration> defer = Optional.empty();
  private Optional<String> zone = Optional.empty();
  private Optional<DkimChoice> dkim = Optional.empty();
  private Optional<String> error = Optional.empty();
  private int code;

  private HookDecisionReader() {}

  /**
   * Parses an answer. An empty one changes nothing.
   *
   * @throws HookException if the application refuses the message
   * @throws IOException if the answer is invalid; the exception text contains nothing of the
   *     answer, which can hold a private key
   */
  static HookDecision read(byte[] answer) throws IOException, HookException {
    if (answer.length == 0) {
      return HookDecision.NONE;
    }
    HookDecisionReader reader = new HookDecisionReader();
    try (JsonParser json = JSON.createParser(answer)) {
      expect(json.nextToken(), JsonToken.START_OBJECT, "the answer", "an object");
      reader.fields(json);
      if (json.nextToken() != null) {
        throw new IOException("unexpected data after the JSON object");
      }
    } catch (JsonParseException e) {
      throw new IOException("invalid JSON at line " + e.getLocation().getLineNr());
    } catch (JsonProcessingException e) {
      throw new IOException("JSON exceeds a limit: " + e.getClass().getSimpleName());
    }
    if (reader.error.isPresent() || (reader.code >= 400 && reader.code <= 599)) {
      throw HookException.refused(reader.code, reader.error.orElse(""));
    }
    return new HookDecision(
        reader.sender, reader.defer, reader.zone, reader.dkim, Optional.empty(), Optional.empty());
  }

  private void fields(JsonParser json) throws IOException {
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String name = json.currentName();
      JsonToken value = json.nextToken();
      switch (name) {
        case "error" -> error = error(json, value);
        case "code" -> code = Math.clamp(number(json, value, name), -1, 999);
        case "rewriteFrom" -> sender = text(json, value, name).map(HookDecisionReader::sender);
        case "deferDelivery" -> {
          long millis = number(json, value, name);
          defer =
              millis <= 0
                  ? Optional.empty()
                  : Optional.of(Duration.ofMillis(Math.min(millis, DEFER_MAX.toMillis())));
        }
        case "sendingZone" -> zone = text(json, value, name).filter(given -> !given.isBlank());
        case "dkim" -> dkim = dkim(json, value);
        default -> json.skipChildren();
      }
    }
    if (sender.filter(String::isEmpty).isPresent()) {
      throw new IOException("rewriteFrom: expected an email address");
    }
  }

  /** Any value except null, false and the empty string is an error, for example {@code true}. */
  private static Optional<String> error(JsonParser json, JsonToken value) throws IOException {
    return switch (value) {
      case VALUE_NULL, VALUE_FALSE -> Optional.empty();
      case VALUE_STRING ->
          json.getText().isEmpty() ? Optional.empty() : Optional.of(json.getText());
      case VALUE_TRUE -> Optional.of("");
      default -> {
        json.skipChildren();
        yield Optional.of("");
      }
    };
  }

  /** Returns a valid address in the form of a reverse path, or the empty string. */
  private static String sender(String text) {
    String path = text.startsWith("<") ? text : "<" + text + ">";
    return SmtpPath.parse(path, 0)
        .filter(parsed -> parsed.hasDomain() && parsed.end() == path.length())
        .map(SmtpPath::address)
        .orElse("");
  }

  private static Optional<DkimChoice> dkim(JsonParser json, JsonToken value) throws IOException {
    if (value == JsonToken.VALUE_NULL || value == JsonToken.VALUE_FALSE) {
      return Optional.empty();
    }
    expect(value, JsonToken.START_OBJECT, "dkim", "an object");
    DkimChoice.Builder choice = DkimChoice.newBuilder();
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String name = json.currentName();
      JsonToken inner = json.nextToken();
      switch (name) {
        case "hashAlgo" -> text(json, inner, "dkim.hashAlgo").ifPresent(choice::setHashAlgo);
        case "keys" -> keys(json, inner, choice);
        default -> json.skipChildren();
      }
    }
    return Optional.of(choice.build());
  }

  private static void keys(JsonParser json, JsonToken value, DkimChoice.Builder choice)
      throws IOException {
    if (value == JsonToken.VALUE_NULL || value == JsonToken.VALUE_FALSE) {
      return;
    }
    if (value != JsonToken.START_ARRAY) {
      choice.addKeys(key(json, value));
      return;
    }
    for (JsonToken entry = json.nextToken();
        entry != JsonToken.END_ARRAY;
        entry = json.nextToken()) {
      if (choice.getKeysCount() == KEYS_MAX) {
        throw new IOException("dkim.keys: more than " + KEYS_MAX);
      }
      choice.addKeys(key(json, entry));
    }
  }

  private static DkimKey key(JsonParser json, JsonToken value) throws IOException {
    expect(value, JsonToken.START_OBJECT, "a key of dkim.keys", "an object");
    DkimKey.Builder key = DkimKey.newBuilder();
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String name = json.currentName();
      JsonToken inner = json.nextToken();
      switch (name) {
        case "domainName" -> text(json, inner, name).ifPresent(key::setDomainName);
        case "keySelector" -> text(json, inner, name).ifPresent(key::setKeySelector);
        case "privateKey" -> text(json, inner, name).ifPresent(key::setPrivateKey);
        default -> json.skipChildren();
      }
    }
    if (key.getDomainName().isEmpty()
        || key.getKeySelector().isEmpty()
        || key.getPrivateKey().isEmpty()) {
      throw new IOException("a key of dkim.keys needs domainName, keySelector and privateKey");
    }
    return key.build();
  }

  private static Optional<String> text(JsonParser json, JsonToken value, String name)
      throws IOException {
    if (value == JsonToken.VALUE_NULL || value == JsonToken.VALUE_FALSE) {
      return Optional.empty();
    }
    expect(value, JsonToken.VALUE_STRING, name, "a string");
    String text = json.getText();
    if (text.length() > KEY_CHARS_MAX) {
      throw new IOException(name + ": more than " + KEY_CHARS_MAX + " characters");
    }
    return Optional.of(text);
  }

  private static long number(JsonParser json, JsonToken value, String name) throws IOException {
    return switch (value) {
      case VALUE_NULL, VALUE_FALSE -> 0;
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> (long) json.getDoubleValue();
      case VALUE_STRING -> {
        try {
          yield Long.parseLong(json.getText().strip());
        } catch (NumberFormatException e) {
          throw new IOException(name + ": expected a number", e);
        }
      }
      default -> throw new IOException(name + ": expected a number");
    };
  }

  private static void expect(JsonToken found, JsonToken expected, String what, String kind)
      throws IOException {
    if (found != expected) {
      throw new IOException(what + ": expected " + kind);
    }
  }
}
