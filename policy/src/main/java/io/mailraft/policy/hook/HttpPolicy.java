package io.mailraft.policy.hook;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mailraft.config.hook.HttpHookConfig.Event;
import io.mailraft.plugin.AttemptHook;
import io.mailraft.plugin.AuthenticationHook;
import io.mailraft.plugin.Client;
import io.mailraft.plugin.ConnectHook;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.DeliveryAttempt;
import io.mailraft.plugin.DeliveryOutcome;
import io.mailraft.plugin.HeaderHook;
import io.mailraft.plugin.LoginResult;
import io.mailraft.plugin.Message;
import io.mailraft.plugin.OutcomeHook;
import io.mailraft.plugin.RecipientHook;
import io.mailraft.plugin.RoutingHook;
import io.mailraft.plugin.SenderHook;
import io.mailraft.policy.http.HookClient;
import io.mailraft.runtime.json.Json;
import java.io.IOException;
import java.net.http.HttpRequest;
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

  HttpPolicy(HookClient client) {
    this.client = client;
  }

  /** Returns the hook for an event. */
  Object hook(Event event) {
    return switch (event) {
      case CONNECT -> (ConnectHook) by -> decide(request(event, by));
      case AUTH -> (AuthenticationHook) this::authenticate;
      case SENDER -> (SenderHook) (by, sender) -> decide(request(event, by).put("sender", sender));
      case RECIPIENT ->
          (RecipientHook)
              (by, sender, recipient) ->
                  decide(request(event, by).put("sender", sender).put("recipient", recipient));
      case HEADERS -> (HeaderHook) this::headers;
      case ROUTE ->
          (RoutingHook)
              (message, recipient, zone) ->
                  decide(request(event, message).put("recipient", recipient).put("zone", zone));
      case ATTEMPT -> (AttemptHook) this::attempt;
      case OUTCOME -> (OutcomeHook) this::outcome;
    };
  }

  private Decision headers(Message message) throws IOException {
    PolicyAnswer answer = read(send(request(Event.HEADERS, message)));
    answer.change(message);
    return answer.decision();
  }

  private Decision attempt(DeliveryAttempt attempt) throws IOException {
    return decide(
        request(Event.ATTEMPT)
            .put("id", attempt.id())
            .put("account", attempt.account())
            .put("sender", attempt.sender())
            .put("recipient", attempt.recipient())
            .put("zone", attempt.zone())
            .put("earlierAttempts", attempt.earlierAttempts())
            .putPOJO("sources", attempt.sources()));
  }

  private void outcome(DeliveryOutcome outcome) throws IOException {
    ObjectNode request =
        request(Event.OUTCOME)
            .put("id", outcome.id())
            .put("account", outcome.account())
            .put("sender", outcome.sender())
            .put("recipient", outcome.recipient())
            .put("zone", outcome.zone())
            .put("result", name(outcome.result()))
            .put("category", outcome.category())
            .put("reply", outcome.reply());
    read(send(request)).checkUnchanged();
  }

  private LoginResult authenticate(Client by, String user, String password) throws IOException {
    HookClient.Answer answer =
        send(request(Event.AUTH, by).put("user", user).put("password", password));
    return switch (answer.status()) {
      case UNAUTHORIZED, FORBIDDEN -> LoginResult.REFUSED;
      case NOT_FOUND -> LoginResult.UNKNOWN;
      default -> read(answer).login(user);
    };
  }

  private static String name(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }

  private static ObjectNode request(Event event) {
    return Json.object().put("event", name(event));
  }

  private static ObjectNode request(Event event, Client client) {
    ObjectNode request = request(event);
    ObjectNode json = request.putObject("client");
    json.put("listener", client.listener())
        .put("address", client.address().getHostAddress())
        .put("protocol", client.protocol())
        .put("helo", client.helo())
        .put("account", client.account());
    client
        .tls()
        .ifPresent(
            tls -> json.putObject("tls").put("version", tls.version()).put("cipher", tls.cipher()));
    return request;
  }

  private static ObjectNode request(Event event, Message message) {
    return request(event, message.client())
        .put("sender", message.sender())
        .putPOJO("recipients", message.recipients())
        .putPOJO("headers", message.headers().fields());
  }

  /** Returns the decision about an event at which the message cannot be changed. */
  private Decision decide(ObjectNode request) throws IOException {
    PolicyAnswer answer = read(send(request));
    answer.checkUnchanged();
    return answer.decision();
  }

  private static PolicyAnswer read(HookClient.Answer answer) throws IOException {
    if (!answer.isSuccess()) {
      throw new IOException("status " + answer.status() + "; expected 200 or 204");
    }
    return answer.status() == NO_CONTENT ? PolicyAnswer.NONE : PolicyAnswer.parse(answer.body());
  }

  /** Sends a request and waits for the answer, on a thread of the hook. */
  private HookClient.Answer send(ObjectNode body) throws IOException {
    return client.call(
        HttpRequest.newBuilder(client.url())
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofByteArray(Json.bytes(Json.of(body)))));
  }

  @Override
  public void close() {
    client.close();
  }
}
