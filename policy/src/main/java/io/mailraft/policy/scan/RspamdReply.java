package io.mailraft.policy.scan;

import com.fasterxml.jackson.databind.JsonNode;
import io.mailraft.config.hook.CheckResult;
import io.mailraft.config.hook.CheckResult.Kind;
import io.mailraft.plugin.Decision;
import io.mailraft.runtime.json.Json;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Reader of the JSON replies of rspamd. */
record RspamdReply(MessageEdits edits) {
  private static final int TEXT_CHARS_MAX = 400;
  private static final String SPAM_HEADER = "X-Spam";

  /**
   * Reads a reply.
   *
   * @throws IOException if it is no valid reply
   */
  ScanResult read(byte[] text) throws IOException {
    JsonNode reply = Json.parse(text);
    String action = CheckResult.action(reply.path("action").asText());
    if (action.isEmpty()) {
      throw new IOException("the reply of rspamd has no action");
    }
    JsonNode milter = reply.path("milter");
    headers(milter);
    envelope(milter);
    for (JsonNode signature : values(reply.path("dkim-signature"))) {
      edits.insertHeader(0, "DKIM-Signature", signature.asText());
    }
    String message = reply.path("messages").path("smtp_message").asText();
    return new ScanResult(
        action,
        milter.path("no_action").asBoolean()
            ? CheckResult.header("X-Rspamd-Action", action)
            : usual(action, reply),
        refusal(action, message),
        "score " + reply.path("score").asText() + (message.isEmpty() ? "" : ", " + message));
  }

  private static CheckResult usual(String action, JsonNode reply) {
    JsonNode milter = reply.path("milter");
    return switch (action) {
      case "reject" ->
          CheckResult.of(
              switch (milter.path("reject").asText()) {
                case "discard" -> Kind.DISCARD;
                case "quarantine" -> Kind.HOLD;
                default -> Kind.REFUSE;
              });
      case "soft reject" -> CheckResult.of(Kind.DEFER);
      case "quarantine" -> CheckResult.of(Kind.HOLD);
      case "discard" -> CheckResult.of(Kind.DISCARD);
      case "add header" ->
          CheckResult.header(
              SPAM_HEADER,
              milter.path("spam_header").isTextual() ? milter.path("spam_header").asText() : "Yes");
      case "rewrite subject" ->
          reply.path("subject").isTextual()
              ? CheckResult.header("Subject", reply.path("subject").asText())
              : CheckResult.of(Kind.ACCEPT);
      default -> CheckResult.of(Kind.ACCEPT);
    };
  }

  private static Optional<Decision.Refuse> refusal(String action, String message) {
    String text =
        message
            .codePoints()
            .limit(TEXT_CHARS_MAX)
            .map(c -> c >= ' ' && c <= '~' ? c : '?')
            .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
            .toString();
    return switch (action) {
      case "reject" ->
          Optional.of(
              new Decision.Refuse(554, "5.7.1", text.isBlank() ? "Spam message rejected" : text));
      case "soft reject" ->
          Optional.of(new Decision.Refuse(451, "4.7.1", text.isBlank() ? "Try again later" : text));
      default -> Optional.empty();
    };
  }

  private void headers(JsonNode milter) {
    milter
        .path("remove_headers")
        .properties()
        .forEach(field ->
            values(field.getValue())
                .forEach(number -> edits.removeHeader(number.asInt(), field.getKey())));
    milter
        .path("add_headers")
        .properties()
        .forEach(
            field -> values(field.getValue()).forEach(value -> addHeader(field.getKey(), value)));
  }

  /** Adds a field with a value, or with {@code {"value": ..., "order": ...}}. */
  private void addHeader(String name, JsonNode value) {
    if (value.isTextual()) {
      edits.addHeader(name, value.asText());
      return;
    }
    String text = value.path("value").asText();
    int order = value.has("order") ? value.path("order").asInt() : value.path("index").asInt(-1);
    if (order < 0) {
      edits.insertHeaderFromEnd(-order - 1, name, text);
    } else {
      // The Received field of this host is added when the message is sent.
      edits.insertHeader(order - 1, name, text);
    }
  }

  private void envelope(JsonNode milter) throws IOException {
    if (milter.path("change_from").isTextual()) {
      edits.changeSender(milter.path("change_from").asText());
    }
    for (JsonNode recipient : milter.path("add_rcpt")) {
      edits.addRecipient(recipient.asText());
    }
    for (JsonNode recipient : milter.path("del_rcpt")) {
      edits.removeRecipient(recipient.asText());
    }
  }

  /** Returns the entries of a list, a single value, or nothing if it is absent. */
  private static Iterable<JsonNode> values(JsonNode node) {
    return node.isMissingNode() ? List.of() : node.isArray() ? node : List.of(node);
  }
}
