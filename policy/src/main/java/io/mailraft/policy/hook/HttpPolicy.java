package io.mailraft.policy.hook;

import com.fasterxml.jackson.core.JsonGenerator;
import io.mailraft.config.hook.HttpHookConfig;
import io.mailraft.config.hook.HttpHookConfig.Event;
import io.mailraft.plugin.AttemptHook;
import io.mailraft.plugin.AuthenticationHook;
import io.mailraft.plugin.Client;
import io.mailraft.plugin.ConnectHook;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.DeliveryAttempt;
import io.mailraft.plugin.DeliveryOutcome;
import io.mailraft.plugin.HeaderHook;
import io.mailraft.plugin.HeaderSection;
import io.mailraft.plugin.LoginResult;
import io.mailraft.plugin.Message;
import io.mailraft.plugin.OutcomeHook;
import io.mailraft.plugin.RecipientHook;
import io.mailraft.plugin.RoutingHook;
import io.mailraft.plugin.SenderHook;
import io.mailraft.policy.http.HookClient;
import io.mailraft.security.secrets.StoredSecrets;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.util.List;
import java.util.Locale;

/**
 * Application that decides about mail by HTTP. Each event is a POST request with a JSON object. The
 * answer is a {@link PolicyAnswer}.
 */
final class HttpPolicy implements AutoCloseable {
  private static final int NO_CONTENT = 204;
  private static final int UNAUTHORIZED = 401;
  private static final int FORBIDDEN = 403;
  private static final int NOT_FOUND = 404;

  private final HookClient client;

  /** Writer of the fields of a request. */
  private interface Fields {
    void writeTo(JsonGenerator json) throws IOException;
  }

  HttpPolicy(HttpHookConfig config, StoredSecrets secrets) {
    this.client = new HookClient(config, secrets);
  }

  /** Returns the hook for an event. */
  Object hook(Event event) {
    return switch (event) {
      case CONNECT -> (ConnectHook) by -> ask(event, json -> client(json, by)).decision();
      case AUTH -> (AuthenticationHook) this::authenticate;
      case SENDER ->
          (SenderHook)
              (by, sender) ->
                  ask(
                          event,
                          json -> {
                            client(json, by);
                            json.writeStringField("sender", sender);
                          })
                      .decision();
      case RECIPIENT ->
          (RecipientHook)
              (by, sender, recipient) ->
                  ask(
                          event,
                          json -> {
                            client(json, by);
                            json.writeStringField("sender", sender);
                            json.writeStringField("recipient", recipient);
                          })
                      .decision();
      case HEADERS -> (HeaderHook) this::headers;
      case ROUTE ->
          (RoutingHook)
              (message, recipient, zone) ->
                  ask(
                          event,
                          json -> {
                            message(json, message);
                            json.writeStringField("recipient", recipient);
                            json.writeStringField("zone", zone);
                          })
                      .decision();
      case ATTEMPT -> (AttemptHook) this::attempt;
      case OUTCOME -> (OutcomeHook) this::outcome;
    };
  }

  private Decision headers(Message message) throws IOException {
    PolicyAnswer answer = ask(Event.HEADERS, json -> message(json, message));
    answer.change(message);
    return answer.decision();
  }

  private Decision attempt(DeliveryAttempt attempt) throws IOException {
    return ask(
            Event.ATTEMPT,
            json -> {
              json.writeStringField("id", attempt.messageId());
              json.writeStringField("account", attempt.account());
              json.writeStringField("sender", attempt.sender());
              json.writeStringField("recipient", attempt.recipient());
              json.writeStringField("zone", attempt.zone());
              json.writeNumberField("earlierAttempts", attempt.earlierAttempts());
              list(json, "sources", attempt.sources());
            })
        .decision();
  }

  private void outcome(DeliveryOutcome outcome) throws IOException {
    var _ =
        ask(
            Event.OUTCOME,
            json -> {
              json.writeStringField("id", outcome.messageId());
              json.writeStringField("account", outcome.account());
              json.writeStringField("sender", outcome.sender());
              json.writeStringField("recipient", outcome.recipient());
              json.writeStringField("zone", outcome.zone());
              json.writeStringField("result", name(outcome.result()));
              json.writeStringField("category", outcome.category());
              json.writeStringField("reply", outcome.reply());
            });
  }

  private LoginResult authenticate(Client by, String user, String password) throws IOException {
    HookClient.Answer answer =
        send(
            Event.AUTH,
            json -> {
              client(json, by);
              json.writeStringField("user", user);
              json.writeStringField("password", password);
            });
    return switch (answer.status()) {
      case UNAUTHORIZED, FORBIDDEN -> LoginResult.REFUSED;
      case NOT_FOUND -> LoginResult.UNKNOWN;
      default -> read(answer).login(user);
    };
  }

  private static String name(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }

  private static void client(JsonGenerator json, Client client) throws IOException {
    json.writeObjectFieldStart("client");
    json.writeStringField("listener", client.listener());
    json.writeStringField("address", client.address().getHostAddress());
    json.writeStringField("protocol", client.protocol());
    json.writeStringField("helo", client.helo());
    json.writeStringField("account", client.account());
    json.writeStringField("tls", client.tls());
    json.writeEndObject();
  }

  private static void message(JsonGenerator json, Message message) throws IOException {
    client(json, message.client());
    json.writeStringField("sender", message.sender());
    list(json, "recipients", message.recipients());
    json.writeArrayFieldStart("headers");
    for (HeaderSection.Field field : message.headers().fields()) {
      json.writeStartObject();
      json.writeStringField("name", field.name());
      json.writeStringField("value", field.value());
      json.writeEndObject();
    }
    json.writeEndArray();
  }

  private static void list(JsonGenerator json, String name, List<String> values)
      throws IOException {
    json.writeArrayFieldStart(name);
    for (String value : values) {
      json.writeString(value);
    }
    json.writeEndArray();
  }

  private PolicyAnswer ask(Event event, Fields fields) throws IOException {
    PolicyAnswer answer = read(send(event, fields));
    if (event != Event.HEADERS) {
      answer.checkUnchanged();
    }
    return answer;
  }

  private static PolicyAnswer read(HookClient.Answer answer) throws IOException {
    if (!answer.isSuccess()) {
      throw new IOException("status " + answer.status() + "; expected 200 or 204");
    }
    return answer.status() == NO_CONTENT ? PolicyAnswer.NONE : PolicyAnswer.parse(answer.body());
  }

  /** Sends a request and waits for the answer, on a thread of the hook. */
  private HookClient.Answer send(Event event, Fields fields) throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    try (JsonGenerator json = PolicyAnswer.JSON.createGenerator(body)) {
      json.writeStartObject();
      json.writeStringField("event", name(event));
      fields.writeTo(json);
      json.writeEndObject();
    }
    return client.call(
        HttpRequest.newBuilder(client.url())
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofByteArray(body.toByteArray())));
  }

  @Override
  public void close() {
    client.close();
  }
}
