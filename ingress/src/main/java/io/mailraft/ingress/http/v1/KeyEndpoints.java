package io.mailraft.ingress.http.v1;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.api.admin.AddKeyResponse;
import io.mailraft.api.admin.KeyInfo;
import io.mailraft.api.admin.Role;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.Dates;
import io.mailraft.config.value.DomainName;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.CallAudit;
import io.mailraft.mail.InputException;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.account.KeyRemoval;
import io.mailraft.security.account.OwnKeys;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Calls below /v1/keys, with which an account manages its API keys. */
public final class KeyEndpoints {
  private static final List<Role> ROLES =
      List.of(Role.SEND, Role.MANAGE, Role.READ, Role.OPERATE, Role.ADMIN);

  private static final String KEEP = "keepCreated";
  private static final String DOMAINS = "removeDomains";
  private static final int LIST_MAX = 50;

  private final SelfService calls;
  private final OwnKeys keys;

  private KeyEndpoints(SelfService calls) {
    this.calls = calls;
    this.keys = new OwnKeys(calls.accounts());
  }

  /** Registers the calls with a server. */
  public static void register(ServerBuilder server, SelfService calls) {
    KeyEndpoints endpoints = new KeyEndpoints(calls);
    server.route().get("/v1/keys").build(calls.reading(endpoints::list));
    server.route().post("/v1/keys").build(calls.changing(endpoints::add));
    server.route().patch("/v1/keys/{id}").build(calls.changing(endpoints::change));
    server
        .route()
        .delete("/v1/keys/{id}")
        .build(calls.changing(endpoints::remove, ProblemDetails.FORMAT, KEEP, DOMAINS));
  }

  private void list(HttpCall exchange, Account account) throws IOException, AccountException {
    exchange.json(
        HttpStatus.OK,
        Json.of(Map.of("keys", keys.list(account).stream().map(KeyEndpoints::json).toList())));
  }

  private void add(HttpCall exchange, Account account)
      throws IOException, QueueException, AccountException {
    SelfService.Fields fields =
        calls.body(exchange, "name", "roles", "until", "priority", "domains", "networks", "ses");
    AddKeyResponse added =
        keys.add(account, values(fields), fields.flag("ses"), calls.limits().keysMax());
    CallAudit.name("add own key", describe(added.getKey()));
    exchange.json(
        HttpStatus.CREATED, Json.of(json(added.getKey()).put("secret", added.getSecret())));
  }

  private void change(HttpCall exchange, Account account)
      throws IOException, QueueException, AccountException {
    SelfService.Fields fields =
        calls.body(exchange, "name", "roles", "until", "priority", "domains", "networks");
    KeyInfo changed = keys.change(account, exchange.path("id"), values(fields));
    CallAudit.name("change own key", describe(changed));
    exchange.json(HttpStatus.OK, Json.of(json(changed)));
  }

  private void remove(HttpCall exchange, Account account)
      throws IOException, QueueException, AccountException {
    boolean keep = flag(exchange, KEEP);
    KeyRemoval.Result result =
        keys.remove(account, exchange.path("id"), KeyRemoval.of(keep, flag(exchange, DOMAINS)));
    CallAudit.name(
        "remove own key",
        "key "
            + exchange.path("id")
            + (result.removed().isEmpty() ? "" : " with " + String.join(", ", result.removed())));
    ObjectNode response = Json.object().put("removed", 1);
    if (!keep) {
      result.removed().forEach(response.putArray("alsoRemoved")::add);
    }
    result.kept().forEach(response.putArray("kept")::add);
    exchange.json(HttpStatus.OK, Json.of(response));
  }

  private static boolean flag(HttpCall exchange, String name) throws IOException {
    String text = QueryParameters.of(exchange, KEEP, DOMAINS).text(name).orElse("false");
    if (!List.of("true", "false").contains(text)) {
      throw QueryParameters.invalid(name, "must be true or false");
    }
    return Boolean.parseBoolean(text);
  }

  private static OwnKeys.Values values(SelfService.Fields fields) throws InputException {
    Optional<List<Role>> roles = fields.list("roles", ROLES.size(), KeyEndpoints::role);
    if (roles.filter(List::isEmpty).isPresent()) {
      throw InputException.field("roles", "must have at least one role");
    }
    return new OwnKeys.Values(
        fields.value("name", name -> name),
        roles,
        fields.value("until", KeyEndpoints::millis),
        fields.value("priority", Priority::parse),
        fields.list("domains", LIST_MAX, DomainName::ofSenders),
        fields.list("networks", LIST_MAX, network -> Cidr.parse(network).toString()));
  }

  private static Role role(String text) {
    return ROLES.stream()
        .filter(role -> name(role).equals(text))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "unknown role; expected send, manage, read, operate or admin"));
  }

  private static String name(Role role) {
    return AsciiCase.lower(role.name());
  }

  private static long millis(String text) {
    try {
      // The value 0 would mean that the key never expires.
      return Math.max(1, Dates.withZoneOrDay(text).toInstant().toEpochMilli());
    } catch (DateTimeException e) {
      throw new IllegalArgumentException("is not a time such as 2030-01-31T08:00:00Z", e);
    }
  }

  private static String describe(KeyInfo key) {
    return (key.getSes() ? "SES key " : "key ")
        + key.getId()
        + " with roles "
        + key.getRolesList().stream().map(KeyEndpoints::name).toList();
  }

  private static ObjectNode json(KeyInfo key) {
    ObjectNode json = Json.object().put("id", key.getId()).put("name", key.getName());
    ArrayNode roles = json.putArray("roles");
    key.getRolesList().forEach(role -> roles.add(name(role)));
    key.getDomainsList().forEach(json.putArray("domains")::add);
    key.getNetworksList().forEach(json.putArray("networks")::add);
    key.getHasCreatedList().forEach(json.putArray("hasCreated")::add);
    if (key.getSes()) {
      json.put("ses", true);
    }
    if (key.getCreatedByCount() > 0) {
      json.put("createdBy", key.getCreatedByList().getLast());
    }
    if (!key.getPriority().isEmpty()) {
      json.put("priority", key.getPriority());
    }
    time(json, "created", key.getCreatedMillis());
    time(json, "until", key.getUntilMillis());
    time(json, "lastUsed", key.getLastUsedMillis());
    return json;
  }

  static void time(ObjectNode json, String name, long millis) {
    if (millis > 0) {
      json.put(name, Instant.ofEpochMilli(millis).toString());
    }
  }
}
