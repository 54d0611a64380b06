package io.mailraft.policy.hook;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.LoginResult;
import io.mailraft.plugin.Message;
import io.mailraft.runtime.json.Json;
import java.io.IOException;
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
 * @param fields the object, without fields whose value is null
 */
record PolicyAnswer(ObjectNode fields) {
  /** Limit of header fields in each of setHeaders, addHeaders and removeHeaders. */
  private static final int HEADERS_MAX = 100;

  /** No decision and no changes. */
  static final PolicyAnswer NONE = new PolicyAnswer(Json.object());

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
    ObjectNode fields = Json.parse(body).removeNulls();
    for (Map.Entry<String, JsonNode> field : fields.properties()) {
      if (!DECISION_FIELDS.contains(field.getKey()) && !CHANGE_FIELDS.contains(field.getKey())) {
        throw new IOException("unknown field " + field.getKey() + " in the answer");
      }
    }
    return new PolicyAnswer(fields);
  }

  /** Returns a text; empty if the field is missing. */
  Optional<String> text(String name) throws IOException {
    if (fields.has(name) && !fields.path(name).isTextual()) {
      throw new IOException("field " + name + ": expected a string");
    }
    return Optional.ofNullable(fields.path(name).textValue());
  }

  private String required(String name) throws IOException {
    return text(name).orElseThrow(() -> new IOException("field " + name + " is missing"));
  }

  private int number(String name, int fallback) throws IOException {
    if (fields.has(name) && !fields.path(name).canConvertToInt()) {
      throw new IOException("field " + name + ": expected a number of at most 9 digits");
    }
    return fields.path(name).asInt(fallback);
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
      login = fields.has("domains") ? login.withDomains(list("domains")) : login;
      return fields.has("zones") ? login.withZones(list("zones")) : login;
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
    for (String name : CHANGE_FIELDS) {
      if (fields.has(name)) {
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
    if (fields.has(name) && !fields.path(name).isArray()) {
      throw new IOException("field " + name + ": expected a list of strings");
    }
    List<String> texts = new ArrayList<>();
    for (JsonNode item : fields.path(name)) {
      texts.add(text(name, item));
    }
    return texts;
  }

  private Map<String, String> map(String name) throws IOException {
    if (fields.has(name) && !fields.path(name).isObject()) {
      throw new IOException("field " + name + ": expected an object with strings");
    }
    Map<String, String> texts = new LinkedHashMap<>();
    for (Map.Entry<String, JsonNode> entry : fields.path(name).properties()) {
      if (!entry.getValue().isNull()) {
        texts.put(entry.getKey(), text(name, entry.getValue()));
      }
    }
    return texts;
  }

  private static String text(String name, JsonNode value) throws IOException {
    if (!value.isTextual()) {
      throw new IOException("field " + name + ": expected strings");
    }
    return value.textValue();
  }
}
