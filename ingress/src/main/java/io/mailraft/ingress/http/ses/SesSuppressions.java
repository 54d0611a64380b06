package io.mailraft.ingress.http.ses;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.api.admin.Suppression;
import io.mailraft.config.node.AccessRight;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.ingress.http.submission.SuppressionAccess;
import io.mailraft.ingress.http.v1.QueryParameters;
import io.mailraft.ingress.http.v1.SelfService;
import io.mailraft.mail.InputException;
import io.mailraft.policy.suppression.SuppressionList;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.SuppressionEntry;
import io.mailraft.runtime.json.Json;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Calls of version 2 for the suppression list of the client's account. SES has no entries for
 * single mailing lists, so these calls ignore them.
 *
 * @param bodies reads the bodies of requests
 */
record SesSuppressions(SubmissionEndpoints shared, SuppressionAccess access, SelfService bodies) {
  private static final String PATH = "/v2/email/suppression/addresses";
  private static final String ADDRESS = "EmailAddress";
  private static final String REASON = "Reason";
  private static final String NEXT = "NextToken";
  private static final String BOUNCE = "BOUNCE";
  private static final String COMPLAINT = "COMPLAINT";
  private static final String REASONS = "must be " + BOUNCE + " or " + COMPLAINT;

  /** Registers the calls with a server. */
  void register(ServerBuilder server) {
    server
        .route()
        .get(PATH)
        .build(shared.service(AccessRight.READ, this::list, SesErrors.V2))
        .route()
        .put(PATH)
        .build(shared.service(AccessRight.OPERATE, this::put, SesErrors.V2))
        .route()
        .get(PATH + "/{address}")
        .build(shared.service(AccessRight.READ, this::get, SesErrors.V2))
        .route()
        .delete(PATH + "/{address}")
        .build(shared.service(AccessRight.OPERATE, this::delete, SesErrors.V2));
  }

  private void list(HttpCall exchange) throws IOException {
    QueryParameters query =
        QueryParameters.of(
            exchange, Set.of(REASON), REASON, "StartDate", "EndDate", "PageSize", NEXT);
    List<String> reasons = exchange.queries(REASON);
    if (!List.of(BOUNCE, COMPLAINT).containsAll(reasons)) {
      throw QueryParameters.invalid(REASON, REASONS);
    }
    long startMillis = query.time("StartDate", 0);
    long endMillis = query.time("EndDate", Long.MAX_VALUE);
    String after;
    try {
      after = query.text(NEXT).map(access.cursors()::decrypt).orElse("");
    } catch (IllegalArgumentException e) {
      throw QueryParameters.invalid(NEXT, "must be the value from the previous page", e);
    }
    SuppressionList.Page page =
        access.list().list(Optional.of(account(exchange)), after, query.limit("PageSize"));
    exchange.hold(page.entries(), entry -> entry.toProto().getSerializedSize());
    ObjectNode json = Json.object();
    json.putArray("SuppressedDestinationSummaries")
        .addAll(
            page.entries().stream()
                .filter(entry -> stopsAllMail(entry) && entry.address().contains("@"))
                .filter(entry -> reasons.isEmpty() || reasons.contains(reason(entry)))
                .filter(entry -> entry.stored().getSinceMillis() >= startMillis)
                .filter(entry -> entry.stored().getSinceMillis() <= endMillis)
                .map(entry -> json(entry.address(), entry))
                .toList());
    if (!page.next().isEmpty()) {
      json.put(NEXT, access.cursors().encrypt(page.next()));
    }
    exchange.jsonStream(Json.of(json));
  }

  private void get(HttpCall exchange) throws IOException {
    QueryParameters.of(exchange);
    String address = address(exchange.path("address"));
    SuppressionEntry entry =
        access.list().covering(address, account(exchange)).stream()
            .flatMap(List::stream)
            .filter(this::stopsAllMail)
            .findFirst()
            .orElseThrow(() -> notFound(address));
    exchange.json(HttpStatus.OK, Json.of(Map.of("SuppressedDestination", json(address, entry))));
  }

  private void put(HttpCall exchange) throws IOException, QueueException {
    QueryParameters.of(exchange);
    SelfService.Fields fields = bodies.body(exchange, ADDRESS, REASON);
    String address = address(fields.value(ADDRESS, text -> text).orElse(""));
    String reason =
        switch (fields.value(REASON, text -> text).orElse("")) {
          case BOUNCE -> SuppressionEntry.BOUNCE;
          case COMPLAINT -> SuppressionEntry.COMPLAINT;
          default -> throw InputException.field(REASON, REASONS);
        };
    check(
        access.add(exchange, List.of(entry(exchange, address).setReason(reason).build())), address);
    exchange.json(HttpStatus.OK, Json.of(Map.of()));
  }

  private void delete(HttpCall exchange) throws IOException, QueueException {
    QueryParameters.of(exchange);
    String address = address(exchange.path("address"));
    SuppressionList.Changed changed =
        access.remove(exchange, List.of(entry(exchange, address).build()));
    check(changed, address);
    if (changed.count() == 0) {
      throw notFound(address);
    }
    exchange.json(HttpStatus.OK, Json.of(Map.of()));
  }

  private String account(HttpCall exchange) throws ApiException {
    return access.writable(exchange, Optional.empty());
  }

  /** Refuses a domain, whose entry would stop the mail for all its addresses. */
  private static String address(String text) throws InputException {
    if (text.indexOf('@') < 1) {
      throw InputException.field(ADDRESS, InputException.quoted(text) + " is not an address");
    }
    return text;
  }

  private Suppression.Builder entry(HttpCall exchange, String address) throws IOException {
    return Suppression.newBuilder()
        .setAddress(address)
        .setAccount(account(exchange))
        .setSource(SuppressionAccess.source(exchange, shared.context().trusted()));
  }

  private static void check(SuppressionList.Changed changed, String address) throws IOException {
    SuppressionAccess.refuseProtected(changed, address);
    if (!changed.problems().isEmpty()) {
      throw InputException.field(
          ADDRESS, InputException.quoted(address) + " " + changed.problems().get(0));
    }
  }

  private boolean stopsAllMail(SuppressionEntry entry) {
    return entry.list().isEmpty() && !entry.hasEnded(shared.context().clock().millis());
  }

  private static String reason(SuppressionEntry entry) {
    return entry.isOptOut() ? COMPLAINT : BOUNCE;
  }

  private static ObjectNode json(String address, SuppressionEntry entry) {
    return Json.object()
        .put(ADDRESS, address)
        .put(REASON, reason(entry))
        .put("LastUpdateTime", BigDecimal.valueOf(entry.stored().getSinceMillis(), 3));
  }

  private static ApiException notFound(String address) {
    return new ApiException(
        HttpStatus.NOT_FOUND,
        "NotFound",
        InputException.quoted(address) + " is not on the suppression list");
  }
}
