package io.mailraft.policy.hook;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.LoginResult;
import io.mailraft.plugin.Message;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Answer of an application to an event: a JSON object with the decision, and with changes of the
 * message.
 *
 * @param fields fields of the object: strings, numbers, booleans, lists and objects
 */
record PolicyAnswer(Map<String, Object> fields) {
  private static final int DEPTH_MAX = 5;

  /** Limit of header fields in each of setHeaders, addHeaders and removeHeaders. */
  private static final int HEADERS_MAX = 100;

  static final JsonFactory JSON =
      new JsonFactoryBuilder()
          .streamReadConstraints(StreamReadConstraints.builder().maxNestingDepth(DEPTH_MAX).build())
          .build();

  /** No decision and no changes. */
  static final PolicyAnswer NONE = new PolicyAnswer(Map.of());

  private static final Set<String> DECISION_FIELDS =
      Set.of(
          "action", "code", "status", "text", "seconds", "reason", "zone", "account", "domains",
          "zones");

  /** Fields that change the message. */
  private static final Set<String> CHANGE_FIELDS =
      Set.of(
          "sender",
          "setHeaders",
          "addHeaders",
          "removeHeaders",
          "addRecipients",
          "removeRecipients",
          "replaceRecipients",
          "signWith");

  /**
   * Parses an answer. An unknown field is an error, because a decision could depend on it.
   *
   * @throws IOException if the answer is invalid; the message says what is expected
   */
  static PolicyAnswer parse(byte[] body) throws IOException {
    try (JsonParser json = JSON.createParser(body)) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        throw new IOException("the answer must be a JSON object, or have status 204");
      }
      Map<String, Object> fields = object(json);
      if (json.nextToken() != null) {
        throw new IOException("unexpected data after the JSON object");
      }
      for (String name : fields.keySet()) {
        if (!DECISION_FIELDS.contains(name) && !CHANGE_FIELDS.contains(name)) {
          throw new IOException("unknown field " + name + " in the answer");
        }
      }
      return new PolicyAnswer(fields);
    } catch (NumberFormatException e) {
      throw new IOException("a number in the answer is out of range", e);
    } catch (JsonProcessingException e) {
      throw new IOException("the answer is not valid JSON: " + e.getOriginalMessage(), e);
    }
  }

  private static Map<String, Object> object(JsonParser json) throws IOException {
    Map<String, Object> fields = new LinkedHashMap<>();
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String name = json.currentName();
      if (json.nextToken() != JsonToken.VALUE_NULL) {
        fields.put(name, value(json));
      }
    }
    return fields;
  }

  private static Object value(JsonParser json) throws IOException {
    return switch (json.currentToken()) {
      case START_OBJECT -> object(json);
      case START_ARRAY -> {
        List<Object> items = new ArrayList<>();
        while (json.nextToken() != JsonToken.END_ARRAY) {
          items.add(value(json));
        }
        yield items;
      }
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> json.getDecimalValue();
      case VALUE_TRUE -> true;
      case VALUE_FALSE -> false;
      default -> json.getText();
    };
  }

  /** Returns a text; empty if the field is missing. */
  Optional<String> text(String name) throws IOException {
    Object value = fields.get(name);
    if (value != null && !(value instanceof String)) {
      throw new IOException("field " + name + ": expected a string");
    }
    return Optional.ofNullable((String) value);
  }

  private String required(String name) throws IOException {
    return text(name).orElseThrow(() -> new IOException("field " + name + " is missing"));
  }

  private int number(String name, int fallback) throws IOException {
    Object value = fields.getOrDefault(name, BigDecimal.valueOf(fallback));
    if (!(value instanceof BigDecimal number)) {
      throw new IOException("field " + name + ": expected a number");
    }
    return number.intValue();
  }

  /**
   * Returns the decision.
   *
   * @throws IOException if the answer contains no valid one
   */
  Decision decision() throws IOException {
    String action = text("action").orElse("continue");
    try {
      return switch (action) {
        case "continue" -> Decision.CONTINUE;
        case "refuse" -> {
          int code = number("code", 550);
          yield Decision.refuse(
              code, text("status").orElse(code / 100 + ".7.1"), text("text").orElse(""));
        }
        case "defer" -> Decision.defer(Duration.ofSeconds(number("seconds", 0)));
        case "hold" -> Decision.hold(text("reason").orElse(""));
        case "zone" -> Decision.zone(required("zone"));
        case "discard" -> Decision.discard(text("reason").orElse(""));
        default ->
            throw new IOException(
                "unknown action "
                    + action
                    + "; expected continue, refuse, defer, hold, zone or"
                    + " discard");
      };
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /**
   * Returns the accepted login.
   *
   * @param user name from the client, which is the default for the account
   * @throws IOException if a field is invalid
   */
  LoginResult login(String user) throws IOException {
    try {
      LoginResult.Accepted login = LoginResult.accept(text("account").orElse(user));
      login = fields.containsKey("domains") ? login.withDomains(list("domains")) : login;
      return fields.containsKey("zones") ? login.withZones(list("zones")) : login;
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /**
   * Checks the answer to an event at which the message cannot be changed.
   *
   * @throws IOException if the answer has changes, which would be lost
   */
  void checkUnchanged() throws IOException {
    for (String name : fields.keySet()) {
      if (CHANGE_FIELDS.contains(name)) {
        throw new IOException("field " + name + " is only possible for the event headers");
      }
    }
  }

  /** Applies the changes to a message. */
  void change(Message message) throws IOException {
    for (int count :
        List.of(list("removeHeaders").size(), map("setHeaders").size(), map("addHeaders").size())) {
      if (count > HEADERS_MAX) {
        throw new IOException(
            "the answer changes " + count + " header fields; the limit is " + HEADERS_MAX);
      }
    }
    try {
      text("sender").ifPresent(message::setSender);
      for (String address : list("removeRecipients")) {
        message.removeRecipient(address);
      }
      map("replaceRecipients").forEach(message::replaceRecipient);
      list("addRecipients").forEach(message::addRecipient);
      list("removeHeaders").forEach(message.headers()::remove);
      map("setHeaders").forEach(message.headers()::set);
      map("addHeaders").forEach(message.headers()::add);
      map("signWith").forEach(message::signWith);
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private List<String> list(String name) throws IOException {
    List<String> texts = new ArrayList<>();
    if (fields.getOrDefault(name, List.of()) instanceof List<?> items) {
      for (Object item : items) {
        texts.add(text(name, item));
      }
      return texts;
    }
    throw new IOException("field " + name + ": expected a list of strings");
  }

  private Map<String, String> map(String name) throws IOException {
    Map<String, String> texts = new LinkedHashMap<>();
    if (fields.getOrDefault(name, Map.of()) instanceof Map<?, ?> entries) {
      for (Map.Entry<?, ?> entry : entries.entrySet()) {
        texts.put(String.valueOf(entry.getKey()), text(name, entry.getValue()));
      }
      return texts;
    }
    throw new IOException("field " + name + ": expected an object with strings");
  }

  private static String text(String name, Object value) throws IOException {
    if (value instanceof String text) {
      return text;
    }
    throw new IOException("field " + name + ": expected strings");
  }
}
