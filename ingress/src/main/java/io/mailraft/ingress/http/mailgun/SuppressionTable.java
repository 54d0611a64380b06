package io.mailraft.ingress.http.mailgun;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.net.UrlEscapers;
import com.google.common.primitives.Ints;
import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.api.admin.Suppression;
import io.mailraft.config.value.ListNames;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.ingress.http.submission.SuppressionAccess;
import io.mailraft.ingress.http.v1.QueryParameters;
import io.mailraft.mail.InputException;
import io.mailraft.policy.suppression.SuppressionList;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.SuppressionEntry;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.text.AsciiCase;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Calls for one of Mailgun's tables of bounces, complaints and unsubscriptions. A table has the
 * entries of the client's account with one reason. Entries for whole domains are in none.
 *
 * @param name name of the table in the path
 */
record SuppressionTable(
    SubmissionEndpoints shared, SuppressionAccess access, String name, String reason) {
  /** Reasons of the entries, by the name of their table. */
  static final Map<String, String> REASONS =
      Map.of(
          "bounces", SuppressionEntry.BOUNCE,
          "complaints", SuppressionEntry.COMPLAINT,
          "unsubscribes", SuppressionEntry.UNSUBSCRIBED);

  /** Mailgun's tag for all mail. */
  private static final String ALL_MAIL = "*";

  private static final int LIMIT_DEFAULT = 100;

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("EEE, dd MMM uuuu HH:mm:ss 'UTC'", Locale.ENGLISH)
          .withZone(ZoneOffset.UTC);

  /** GET of the table. Clients follow {@code paging.next} until a page is empty. */
  void list(HttpCall exchange) throws IOException {
    QueryParameters query = QueryParameters.of(exchange, "limit", "term", "page", "address");
    String term = AsciiCase.lower(query.text("term").orElse(""));
    int limit = limit(query);
    Optional<String> account = Optional.of(account(exchange));
    SuppressionList.Page page = new SuppressionList.Page(List.of(), "");
    Optional<String> after = start(query);
    while (after.isPresent() && page.entries().isEmpty()) {
      page =
          access
              .list()
              .list(
                  account,
                  entry -> has(entry) && entry.address().startsWith(term),
                  after.get(),
                  limit);
      after = Optional.of(page.next()).filter(next -> !next.isEmpty());
    }
    exchange.hold(page.entries(), entry -> entry.toProto().getSerializedSize());
    String first =
        EventsEndpoint.url(exchange, name)
            + "?limit="
            + limit
            + (term.isEmpty() ? "" : "&term=" + UrlEscapers.urlFormParameterEscaper().escape(term));
    String next =
        first
            + after
                .map(key -> "&page=next&address=" + access.cursors().encrypt(key))
                .orElse("&page=end");
    exchange.jsonStream(
        Json.of(
            Map.of(
                "items", items(page.entries()), "paging", Map.of("first", first, "next", next))));
  }

  /** Mailgun allows larger pages than this API returns. */
  private static int limit(QueryParameters query) throws InputException {
    Integer limit = Ints.tryParse(query.text("limit").orElse(String.valueOf(LIMIT_DEFAULT)));
    if (limit == null || limit < 1) {
      throw QueryParameters.invalid("limit", "must be a number of entries, like 100");
    }
    return Math.min(limit, MessageHistory.PAGE_MAX);
  }

  /** Returns the position after which a page begins; empty after the last page. */
  private Optional<String> start(QueryParameters query) throws InputException {
    String problem = "must be as in paging.next of the previous page";
    try {
      return switch (query.text("page").orElse("first")) {
        case "first" -> Optional.of("");
        case "next" -> Optional.of(access.cursors().decrypt(query.text("address").orElse("")));
        case "end" -> Optional.empty();
        default -> throw QueryParameters.invalid("page", problem);
      };
    } catch (IllegalArgumentException e) {
      throw QueryParameters.invalid("address", problem, e);
    }
  }

  private boolean has(SuppressionEntry entry) {
    return entry.hasReason(reason)
        && entry.address().contains("@")
        && !entry.hasEnded(shared.context().clock().millis());
  }

  /** Returns an item for each address. The entries of an address differ in their lists. */
  private List<ObjectNode> items(List<SuppressionEntry> entries) {
    Map<String, ObjectNode> items = new LinkedHashMap<>();
    for (SuppressionEntry entry : entries) {
      ObjectNode item =
          items.computeIfAbsent(entry.address(), address -> Json.object().put("address", address));
      item.put("created_at", TIME.format(Instant.ofEpochMilli(entry.stored().getSinceMillis())));
      if (reason.equals(SuppressionEntry.BOUNCE)) {
        item.put("code", "550").put("error", entry.stored().getSource());
      } else if (reason.equals(SuppressionEntry.UNSUBSCRIBED)) {
        ArrayNode tags = item.withArrayProperty("tags");
        // The entries for all mail and for all lists have the same tag.
        if (tags.valueStream().noneMatch(tag -> tag.asText().equals(tag(entry)))) {
          tags.add(tag(entry));
        }
      }
    }
    return List.copyOf(items.values());
  }

  private static String tag(SuppressionEntry entry) {
    return entry.list().isEmpty() ? ALL_MAIL : entry.list();
  }

  /** GET of one address. */
  void get(HttpCall exchange) throws IOException {
    var _ = QueryParameters.of(exchange);
    List<ObjectNode> items = items(ofAddress(exchange).filter(this::has).toList());
    exchange.json(
        HttpStatus.OK, Json.of(items.stream().findFirst().orElseThrow(() -> notFound(exchange))));
  }

  private Stream<SuppressionEntry> ofAddress(HttpCall exchange) throws ApiException {
    return access.list().covering(exchange.path("address"), account(exchange)).stream()
        .flatMap(List::stream)
        .filter(entry -> entry.address().contains("@") && entry.hasReason(reason));
  }

  /** POST of one address in a form, or of several in JSON. */
  void add(HttpCall exchange) throws IOException, QueueException {
    Suppression common =
        Suppression.newBuilder()
            .setAccount(account(exchange))
            .setReason(reason)
            .setSource(source(exchange))
            .build();
    List<Suppression> entries = new ArrayList<>();
    List<SuppressionItems.Item> items = SuppressionItems.read(exchange, shared);
    for (SuppressionItems.Item item : items) {
      List<String> tags = reason.equals(SuppressionEntry.UNSUBSCRIBED) ? item.tags() : List.of();
      Suppression.Builder entry =
          common.toBuilder().setAddress(item.address()).setSinceMillis(item.createdMillis());
      if (tags.isEmpty() || tags.contains(ALL_MAIL)) {
        entries.add(entry.build());
      } else {
        tags.forEach(tag -> entries.add(entry.setList(ListNames.ofTag(tag)).build()));
      }
    }
    SuppressionList.Changed changed = access.add(exchange, entries);
    for (Map.Entry<Integer, String> problem : changed.problems().entrySet()) {
      // A complaint or unsubscription that the account must keep stops the mail already.
      if (!problem.getValue().equals(SuppressionList.PROTECTED)) {
        throw InputException.field(
            "address",
            InputException.quoted(entries.get(problem.getKey()).getAddress())
                + " "
                + problem.getValue()
                + (changed.count() > 0 ? "; the valid addresses were added" : ""));
      }
    }
    String table = " been added to the " + name + " table";
    exchange.json(
        HttpStatus.OK,
        Json.of(
            items.size() == 1
                ? Map.of("message", "Address has" + table, "address", items.getFirst().address())
                : Map.of("message", items.size() + " addresses have" + table)));
  }

  /** DELETE of one address, from all lists or from that of the parameter {@code tag}. */
  void remove(HttpCall exchange) throws IOException, QueueException {
    Optional<String> tag =
        QueryParameters.of(exchange, "tag")
            .filter("tag")
            .map(text -> text.equals(ALL_MAIL) ? text : ListNames.ofTag(text));
    String address = exchange.path("address");
    String source = source(exchange);
    List<Suppression> entries =
        ofAddress(exchange)
            .filter(entry -> tag.map(tag(entry)::equals).orElse(true))
            .map(entry -> entry.toProto().toBuilder().setSource(source).build())
            .toList();
    SuppressionList.Changed changed = access.removeWithReason(exchange, entries);
    SuppressionAccess.refuseProtected(changed, address);
    if (changed.count() == 0) {
      throw notFound(exchange);
    }
    exchange.json(
        HttpStatus.OK, Json.of(Map.of("message", "Address has been removed", "address", address)));
  }

  private String account(HttpCall exchange) throws ApiException {
    return access.writable(exchange, Optional.empty());
  }

  private String source(HttpCall exchange) throws InputException {
    return SuppressionAccess.source(exchange, shared.context().trusted());
  }

  private ApiException notFound(HttpCall exchange) {
    return new ApiException(
        HttpStatus.NOT_FOUND,
        "NotFound",
        "%s is not on the suppression list with the reason %s"
            .formatted(InputException.quoted(exchange.path("address")), reason));
  }
}
