package io.mailraft.ingress.http.v1;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.CharMatcher;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.api.StandardWebhooks;
import io.mailraft.api.credentials.StoredAccountWebhook;
import io.mailraft.api.stored.StoredRefusedEvent;
import io.mailraft.api.stored.StoredWebhook;
import io.mailraft.config.hook.EventTypes;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.config.hook.WebhookReader;
import io.mailraft.config.value.HttpUrls;
import io.mailraft.events.webhook.AccountWebhooks;
import io.mailraft.events.webhook.EndpointAddresses;
import io.mailraft.events.webhook.WebhookControl;
import io.mailraft.events.webhook.WebhookResponse;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.CallAudit;
import io.mailraft.mail.InputException;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls below /v1/webhooks, with which an account manages its endpoints. No response has the text
 * of an endpoint's answer, because the URL can name a server that trusts the addresses of the
 * nodes.
 */
public final class AccountWebhookEndpoints {
  private static final Logger LOG = LoggerFactory.getLogger(AccountWebhookEndpoints.class);
  private static final int URL_CHARS_MAX = 500;
  private static final int TAGS_MAX = 10;

  /**
   * Requests to the ports of mail and other services could put the address of a node on a
   * blocklist.
   */
  private static final int OTHER_PORT_MIN = 1024;

  private static final int PORT_MAX = 65_535;
  private static final Set<Integer> WEB_PORTS = Set.of(-1, 80, 443);

  private final SelfService calls;
  private final AccountWebhooks webhooks;
  private final WebhookControl control;

  private AccountWebhookEndpoints(
      SelfService calls, AccountWebhooks webhooks, WebhookControl control) {
    this.calls = calls;
    this.webhooks = webhooks;
    this.control = control;
  }

  /** Registers the calls with a server. */
  public static void register(
      ServerBuilder server, SelfService calls, AccountWebhooks webhooks, WebhookControl control) {
    AccountWebhookEndpoints endpoints = new AccountWebhookEndpoints(calls, webhooks, control);
    server.route().get("/v1/webhooks").build(calls.reading(endpoints::list));
    server.route().post("/v1/webhooks").build(calls.changing(endpoints::add));
    server.route().patch("/v1/webhooks/{id}").build(calls.changing(endpoints::change));
    server.route().delete("/v1/webhooks/{id}").build(calls.changing(endpoints::remove));
    server.route().post("/v1/webhooks/{id}/test").build(calls.changing(endpoints::test));
    server.route().post("/v1/webhooks/{id}/retry").build(calls.changing(endpoints::retry));
    server.route().get("/v1/webhooks/{id}/refused").build(calls.reading(endpoints::listRefused));
    server
        .route()
        .delete("/v1/webhooks/{id}/refused")
        .build(calls.changing(endpoints::clearRefused));
  }

  private WebhookConfig endpoint(HttpCall exchange, Account account) throws AccountException {
    return webhooks.get(account.id(), exchange.path("id"));
  }

  private void list(HttpCall exchange, Account account) throws IOException {
    exchange.json(
        HttpStatus.OK,
        Json.of(Map.of("webhooks", webhooks.of(account.id()).stream().map(this::json).toList())));
  }

  private void add(HttpCall exchange, Account account)
      throws IOException, QueueException, AccountException {
    Request request = read(exchange);
    if (request.url().isEmpty()) {
      throw InputException.field("url", "is missing; give the URL that receives the events");
    }
    String secret = StandardWebhooks.newSecret();
    String id;
    try {
      id =
          webhooks.add(
              account.id(), settings(request, account), secret, request.authorization().orElse(""));
    } catch (SecretsUnavailableException e) {
      throw unavailable(e);
    }
    WebhookConfig added = webhooks.get(account.id(), id);
    CallAudit.name("add own webhook", describe(added));
    exchange.json(HttpStatus.CREATED, Json.of(json(added).put("secret", secret)));
  }

  /**
   * The key that sets the URL counts as the creator, because a leaked one could redirect the
   * events.
   */
  private Consumer<StoredAccountWebhook.Builder> settings(Request request, Account account)
      throws AccountException {
    List<String> lineage = calls.lineage(account);
    return webhook -> {
      String before = webhook.getUrl();
      request.applyTo(webhook);
      if (!webhook.getUrl().equals(before)) {
        webhook.clearCreatedBy().addAllCreatedBy(lineage);
      }
    };
  }

  private void change(HttpCall exchange, Account account)
      throws IOException, QueueException, AccountException {
    Request request = read(exchange);
    try {
      webhooks.change(
          account.id(), exchange.path("id"), settings(request, account), request.authorization());
    } catch (SecretsUnavailableException e) {
      throw unavailable(e);
    }
    WebhookConfig changed = endpoint(exchange, account);
    CallAudit.name("change own webhook", describe(changed));
    exchange.json(HttpStatus.OK, Json.of(json(changed)));
  }

  private static ApiException unavailable(SecretsUnavailableException cause) {
    LOG.warn("webhook of an account not stored cause=\"{}\"", cause.getMessage());
    return new ApiException(
        HttpStatus.SERVICE_UNAVAILABLE,
        "Busy",
        "secrets cannot be stored at present; try again later",
        Optional.of(Duration.ofMinutes(1)));
  }

  private void remove(HttpCall exchange, Account account)
      throws IOException, QueueException, AccountException {
    WebhookConfig endpoint = endpoint(exchange, account);
    webhooks.remove(account.id(), endpoint.name());
    CallAudit.name("remove own webhook", describe(endpoint));
    exchange.json(HttpStatus.OK, Json.of(Map.of("removed", 1)));
  }

  private void test(HttpCall exchange, Account account) throws IOException, AccountException {
    WebhookResponse response;
    try {
      response = control.test(endpoint(exchange, account));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the node is stopping", e);
    }
    ObjectNode json = Json.object().put("accepted", response.isSuccess());
    if (!response.isSuccess()) {
      json.put("error", WebhookResponse.withoutAnswer(response.failure()));
    }
    exchange.json(HttpStatus.OK, Json.of(json));
  }

  private void retry(HttpCall exchange, Account account)
      throws IOException, QueueException, AccountException {
    exchange.json(
        HttpStatus.OK, Json.of(Map.of("changed", control.retry(endpoint(exchange, account)))));
  }

  private void listRefused(HttpCall exchange, Account account)
      throws IOException, AccountException {
    exchange.json(
        HttpStatus.OK,
        Json.of(
            Map.of(
                "events",
                control.refused(endpoint(exchange, account)).stream()
                    .map(AccountWebhookEndpoints::json)
                    .toList())));
  }

  private void clearRefused(HttpCall exchange, Account account)
      throws IOException, QueueException, AccountException {
    exchange.json(
        HttpStatus.OK,
        Json.of(Map.of("removed", control.clearRefused(endpoint(exchange, account)))));
  }

  /** Fields of a request. A missing field keeps its value. */
  private record Request(
      Optional<URI> url,
      Optional<WebhookConfig.Format> format,
      Optional<List<String>> events,
      Optional<List<String>> tags,
      Optional<List<String>> headerFields,
      Optional<String> authorization) {
    void applyTo(StoredAccountWebhook.Builder webhook) {
      url.ifPresent(value -> webhook.setUrl(value.toString()));
      format.ifPresent(value -> webhook.setFormat(AsciiCase.lower(value.name())));
      events.ifPresent(values -> webhook.clearEvents().addAllEvents(values));
      tags.ifPresent(values -> webhook.clearTags().addAllTags(values));
      headerFields.ifPresent(values -> webhook.clearHeaderFields().addAllHeaderFields(values));
    }
  }

  private Request read(HttpCall exchange) throws IOException {
    SelfService.Fields fields =
        calls.body(exchange, "url", "format", "events", "tags", "headerFields", "authorization");
    return new Request(
        fields.value("url", this::url),
        fields.value("format", AccountWebhooks::format),
        fields.list("events", EventTypes.ALL.size(), EventTypes::parse),
        fields.list("tags", TAGS_MAX, WebhookReader::tag),
        fields.list("headerFields", WebhookReader.HEADER_FIELDS_MAX, WebhookReader::headerField),
        fields.value("authorization", AccountWebhookEndpoints::authorization));
  }

  private URI url(String text) {
    if (text.length() > URL_CHARS_MAX || !CharMatcher.ascii().matchesAllOf(text)) {
      throw new IllegalArgumentException(
          "a URL has at most " + URL_CHARS_MAX + " ASCII characters");
    }
    URI url = HttpUrls.parse(text, "https://example.com/mail-events");
    if (!WEB_PORTS.contains(url.getPort())
        && (url.getPort() < OTHER_PORT_MIN || url.getPort() > PORT_MAX)) {
      throw new IllegalArgumentException(
          "the port must be 80, 443, or " + OTHER_PORT_MIN + " to " + PORT_MAX);
    }
    if (EndpointAddresses.problem(url, calls.limits().allowedNetworks()).isPresent()) {
      throw new IllegalArgumentException(EndpointAddresses.notPublic(url));
    }
    return url;
  }

  private static String authorization(String text) {
    if (!CharMatcher.inRange(' ', '~').matchesAllOf(text)) {
      throw new IllegalArgumentException("must be one line of printable ASCII");
    }
    return text.strip();
  }

  private static String describe(WebhookConfig endpoint) {
    return "webhook " + endpoint.name() + " at " + endpoint.url().getHost();
  }

  private ObjectNode json(WebhookConfig endpoint) {
    WebhookControl.Status status = control.status(endpoint);
    ObjectNode json =
        Json.object()
            .put("id", endpoint.name())
            .put("url", endpoint.url().toString())
            .put("format", AsciiCase.lower(endpoint.format().name()));
    endpoint.events().types().forEach(json.putArray("events")::add);
    endpoint.events().tags().forEach(json.putArray("tags")::add);
    endpoint.headerFields().forEach(json.putArray("headerFields")::add);
    json.put("hasAuthorization", !endpoint.secretHeaders().secrets().isEmpty())
        .put("created", time(endpoint.owner().orElseThrow().createdMillis()))
        .put("state", status.word())
        .put("refused", control.refused(endpoint).size());
    StoredWebhook state = status.state();
    if (state.getFailures() > 0) {
      json.put("failingSince", time(state.getFailingSinceMillis()))
          .put("error", WebhookResponse.withoutAnswer(state.getError()));
    }
    if (state.getNextMillis() > 0 && !status.disabled()) {
      json.put("next", time(state.getNextMillis()));
    }
    return json;
  }

  private static ObjectNode json(StoredRefusedEvent event) {
    return Json.object()
        .put("id", event.getId())
        .put("type", event.getType())
        .put("time", time(event.getTimeMillis()))
        .put("message", event.getMessage())
        .put("recipient", event.getRecipient())
        .put("refused", time(event.getRefusedMillis()))
        .put("error", WebhookResponse.withoutAnswer(event.getError()));
  }

  private static String time(long millis) {
    return Instant.ofEpochMilli(millis).toString();
  }
}
