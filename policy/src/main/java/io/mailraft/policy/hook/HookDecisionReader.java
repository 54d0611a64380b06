package io.mailraft.policy.hook;

import com.fasterxml.jackson.databind.JsonNode;
import io.mailraft.api.log.DkimChoice;
import io.mailraft.config.address.MailAddress;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.json.Json;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Parser of the JSON answers of ZoneMTA's http-config. Ignores unknown fields. */
final class HookDecisionReader {
  private static final int KEYS_MAX = 8;
  private static final int KEY_CHARS_MAX = 8 << 10;
  private static final Duration DEFER_MAX = Duration.ofDays(365);

  private HookDecisionReader() {}

  /**
   * Parses an answer. An empty one changes nothing. Stores the DKIM keys of a valid answer that is
   * no refusal.
   *
   * @throws HookException if the application refuses the message
   * @throws IOException if the answer is invalid; the exception text contains nothing of the
   *     answer, which can hold a private key
   */
  static HookDecision read(byte[] answer, DkimKeyStorage storage)
      throws IOException, HookException {
    if (answer.length == 0) {
      return HookDecision.NONE;
    }
    JsonNode json = Json.parse(answer);
    int code = Math.clamp(number(json, "code"), -1, 999);
    Optional<String> sender = text(json, "rewriteFrom").map(HookDecisionReader::sender);
    if (sender.filter(String::isEmpty).isPresent()) {
      throw new IOException("rewriteFrom: expected an email address");
    }
    long millis = Math.min(number(json, "deferDelivery"), DEFER_MAX.toMillis());
    JsonNode dkim = json.path("dkim");
    List<Key> keys = keys(dkim);
    String hashAlgo = text(dkim, "hashAlgo").orElse("");
    HookDecision decision =
        new HookDecision(
            sender,
            millis <= 0 ? Optional.empty() : Optional.of(Duration.ofMillis(millis)),
            text(json, "sendingZone").filter(zone -> !zone.isBlank()),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            priority(json),
            List.of());
    // Any value except null, false and the empty string is an error, for example true.
    JsonNode error = json.path("error");
    boolean hasError = error.isTextual() ? !error.textValue().isEmpty() : !isAbsent(error);
    if (hasError || (code >= 400 && code <= 599)) {
      throw HookException.refused(code, error.isTextual() ? error.textValue() : "");
    }
    if (isAbsent(dkim)) {
      return decision;
    }
    DkimChoice.Builder choice = DkimChoice.newBuilder().setHashAlgo(hashAlgo);
    for (Key key : keys) {
      choice.addKeys(storage.store(key.domain(), key.selector(), key.pem()));
    }
    return decision.withDkim(choice.build());
  }

  private static Optional<Priority> priority(JsonNode json) throws IOException {
    Optional<String> name = text(json, "queuePriority");
    if (name.isPresent() && Priority.find(name.get()).isEmpty()) {
      throw new IOException("queuePriority: expected high, normal or low");
    }
    return name.flatMap(Priority::find);
  }

  /** Returns a valid address in its normal form, or the empty string. */
  private static String sender(String text) {
    return MailAddress.of(text).map(MailAddress::text).orElse("");
  }

  private record Key(String domain, String selector, String pem) {}

  private static List<Key> keys(JsonNode dkim) throws IOException {
    if (!isAbsent(dkim) && !dkim.isObject()) {
      throw new IOException("dkim: expected an object");
    }
    JsonNode given = dkim.path("keys");
    if (!given.isArray()) {
      return isAbsent(given) ? List.of() : List.of(key(given));
    }
    if (given.size() > KEYS_MAX) {
      throw new IOException("dkim.keys: more than " + KEYS_MAX);
    }
    List<Key> keys = new ArrayList<>();
    for (JsonNode key : given) {
      keys.add(key(key));
    }
    return keys;
  }

  private static Key key(JsonNode key) throws IOException {
    return new Key(
        keyField(key, "domainName"), keyField(key, "keySelector"), keyField(key, "privateKey"));
  }

  private static String keyField(JsonNode key, String name) throws IOException {
    return text(key, name)
        .filter(text -> !text.isEmpty())
        .orElseThrow(() ->
            new IOException("a key of dkim.keys needs domainName, keySelector and privateKey"));
  }

  /** Returns whether a field is missing, null or false, which all mean that it is not set. */
  private static boolean isAbsent(JsonNode value) {
    return value.isMissingNode() || value.isNull() || (value.isBoolean() && !value.booleanValue());
  }

  private static Optional<String> text(JsonNode object, String name) throws IOException {
    JsonNode value = object.path(name);
    if (isAbsent(value)) {
      return Optional.empty();
    }
    if (!value.isTextual()) {
      throw new IOException(name + ": expected a string");
    }
    if (value.textValue().length() > KEY_CHARS_MAX) {
      throw new IOException(name + ": more than " + KEY_CHARS_MAX + " characters");
    }
    return Optional.of(value.textValue());
  }

  /** Returns a number, which can be in quotes; 0 if it is not set. */
  private static long number(JsonNode object, String name) throws IOException {
    JsonNode value = object.path(name);
    if (isAbsent(value) || value.isNumber()) {
      return (long) value.doubleValue();
    }
    try {
      return Long.parseLong(value.asText().strip());
    } catch (NumberFormatException _) {
      throw new IOException(name + ": expected a number");
    }
  }
}
