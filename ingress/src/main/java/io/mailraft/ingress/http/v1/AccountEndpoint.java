package io.mailraft.ingress.http.v1;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.hook.SelfServiceLimits;
import io.mailraft.config.value.EnumNames;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.BlockingCalls;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.queue.ClusterControl;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.grants.QuotaCounter;
import io.mailraft.queue.grants.QuotaUsage;
import io.mailraft.runtime.json.Json;
import io.mailraft.security.account.Account;
import java.io.IOException;

/** GET /v1/account: the limits of the caller, their use, and why its mail is stopped. */
public final class AccountEndpoint implements BlockingCalls.Call {
  private final SubmissionEndpoints shared;
  private final ClusterControl queue;

  private AccountEndpoint(SubmissionEndpoints shared, ClusterControl queue) {
    this.shared = shared;
    this.queue = queue;
  }

  /** Registers the call with a server. */
  public static void register(
      ServerBuilder server, SubmissionEndpoints shared, ClusterControl queue) {
    server
        .route()
        .get("/v1/account")
        .build(shared.statusService(new AccountEndpoint(shared, queue), ProblemDetails.FORMAT));
  }

  @Override
  public void serve(HttpCall exchange) throws IOException {
    QueryParameters.of(exchange);
    Account account =
        Account.of(exchange.context())
            .orElseThrow(() ->
                new ApiException(
                    HttpStatus.FORBIDDEN,
                    "Forbidden",
                    "this call describes an account; authenticate as one"));
    ObjectNode json = Json.object().put("id", account.id()).put("name", account.name());
    account.rights().stream().sorted().map(EnumNames::of).forEach(json.putArray("roles")::add);
    KeyEndpoints.time(json, "until", account.limits().untilMillis());
    SelfServiceLimits own = queue.settings().orElse(ClusterDocumentSettings.NONE).selfService();
    json.putObject("limits")
        .put("messageBytes", shared.context().maxMessageBytes())
        .put("recipients", shared.context().maxRecipients())
        .put("keys", own.keysMax())
        .put("domains", own.domainsMax())
        .put("webhooks", own.webhooksMax());
    ArrayNode quotas = json.putArray("quotas");
    for (QuotaUsage usage :
        QuotaUsage.ofAccount(
            queue.control().quotas(),
            queue.quotas(),
            account.id(),
            shared.context().clock().millis())) {
      KeyEndpoints.time(
          quotas
              .addObject()
              .put("scope", QuotaCounter.word(usage.counter().scope()))
              .put("unit", QuotaCounter.word(usage.counter().unit()))
              .put("period", QuotaCounter.word(usage.counter().period()))
              .put("limit", usage.limit())
              .put("used", usage.used()),
          "until",
          usage.untilMillis());
    }
    queue
        .cluster()
        .targets()
        .find(SuspensionTarget.Kind.ACCOUNT, account.name())
        .ifPresent(stop ->
            describe(
                json.putObject("suspension"),
                stop.reason(),
                stop.stampMillis(),
                stop.untilMillis()));
    ArrayNode restrictions = json.putArray("restrictions");
    queue.senderActions().active().stream()
        .filter(action ->
            action.getAccount().equals(account.id()) && !action.getAction().equals("alert"))
        .forEach(action ->
            describe(
                restrictions.addObject().put("action", action.getAction()),
                action.getTrigger() + ": " + action.getReason(),
                action.getSinceMillis(),
                action.getUntilMillis()));
    exchange.json(HttpStatus.OK, Json.of(json));
  }

  private static void describe(ObjectNode json, String reason, long sinceMillis, long untilMillis) {
    json.put("reason", reason);
    KeyEndpoints.time(json, "since", sinceMillis);
    KeyEndpoints.time(json, "until", untilMillis);
  }
}
