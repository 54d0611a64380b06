package io.mailraft.ingress.http.v1;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonToken;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import io.mailraft.api.admin.Suppression;
import io.mailraft.api.suppression.InvalidFileException;
import io.mailraft.api.suppression.SuppressionCsvWriter;
import io.mailraft.api.suppression.SuppressionFileReader;
import io.mailraft.config.value.Dates;
import io.mailraft.config.value.ListNames;
import io.mailraft.http.json.JsonReader;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.RequestPreconditions;
import io.mailraft.ingress.http.submission.SuppressionAccess;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.mail.spool.Spool;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.policy.suppression.SuppressionList;
import io.mailraft.policy.suppression.UnknownAccounts;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.SuppressionEntry;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.security.account.Account;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Calls for the suppression list: /v1/suppressions for single entries, /v1/suppressions.csv for
 * import and export, and /v1/suppressions/remove for the removal of many entries.
 */
final class SuppressionEndpoints {
  private static final int BODY_BYTES_MAX = 16 << 10;
  private static final int TEXT_CHARS_MAX = 1_000;
  private static final int BATCH = 5_000;

  /** Heap for one batch of an import, in bytes. */
  private static final int BATCH_HEAP_BYTES = 3 << 20;

  /** Number of invalid lines that the response to an import lists. */
  private static final int PROBLEMS_MAX = 1_000;

  private final HttpSubmissionContext context;
  private final Spool spools;
  private final SuppressionAccess access;

  SuppressionEndpoints(HttpSubmissionContext context, Spool spools, SuppressionAccess access) {
    this.context = context;
    this.spools = spools;
    this.access = access;
  }

  void list(HttpCall exchange) throws IOException {
    QueryParameters parameters =
        QueryParameters.of(exchange, "address", "account", "cursor", "limit");
    Optional<String> account = readable(exchange, parameters);
    Optional<String> address = parameters.filter("address");
    SuppressionList.Page page =
        address.isPresent()
            ? new SuppressionList.Page(covering(address.get(), account), "")
            : access.list().list(account, cursor(parameters), parameters.limit());
    write(exchange, page);
  }

  private Optional<String> readable(HttpCall exchange, QueryParameters parameters)
      throws IOException {
    Optional<String> account = access.readable(exchange, parameters.text("account"));
    if (parameters.text("cursor").isEmpty()) {
      checkAccount(exchange, parameters, false);
    }
    return account;
  }

  /** Call this after the check of the client's rights, because the hint names an account. */
  private void checkAccount(HttpCall exchange, QueryParameters parameters, boolean adds)
      throws InputException {
    Optional<String> refusal = unknown(exchange, parameters.text("account"), adds);
    if (refusal.isPresent()) {
      throw QueryParameters.invalid("account", "is unknown: " + refusal.get());
    }
  }

  private Optional<String> unknown(HttpCall exchange, Optional<String> name, boolean adds) {
    return name.filter(text -> !text.equals(SuppressionCsvWriter.ALL_ACCOUNTS))
        .filter(text -> !isOwn(exchange, text))
        .flatMap(access.unknownAccounts(adds)::refusal);
  }

  /** The client's own account exists, also if a hook or single sign-on has named it. */
  private static boolean isOwn(HttpCall exchange, String name) {
    return Account.of(exchange.context())
        .filter(own -> own.name().equals(name) || own.id().equals(name))
        .isPresent();
  }

  private void write(HttpCall exchange, SuppressionList.Page page) throws IOException {
    exchange.hold(page.entries(), entry -> entry.toProto().getSerializedSize());
    exchange.jsonStream(json -> {
      json.writeStartObject();
      json.writeArrayFieldStart("suppressions");
      for (SuppressionEntry entry : page.entries()) {
        write(json, access.shown(entry));
      }
      json.writeEndArray();
      if (!page.next().isEmpty()) {
        json.writeStringField("next", access.cursors().encrypt(page.next()));
      }
      json.writeEndObject();
    });
  }

  void show(HttpCall exchange) throws IOException {
    QueryParameters parameters = QueryParameters.of(exchange, "account");
    Optional<String> account = readable(exchange, parameters);
    String address = exchange.path("address");
    List<SuppressionEntry> entries = covering(address, account);
    if (entries.isEmpty()) {
      throw new ApiException(
          HttpStatus.NOT_FOUND,
          "NotFound",
          "no entry of the suppression list applies to " + InputException.quoted(address));
    }
    write(exchange, new SuppressionList.Page(entries, ""));
  }

  private List<SuppressionEntry> covering(String address, Optional<String> account)
      throws InputException {
    SuppressionList list = access.list();
    return (account.isPresent() ? list.covering(address, account.get()) : list.covering(address))
        .orElseThrow(() -> QueryParameters.invalid("address", "must be an address or a domain"));
  }

  private String cursor(QueryParameters parameters) throws InputException {
    try {
      return parameters.text("cursor").map(access.cursors()::decrypt).orElse("");
    } catch (IllegalArgumentException e) {
      throw QueryParameters.invalid(
          "cursor", "must be the value of next from the previous page", e);
    }
  }

  private static void write(JsonGenerator json, Suppression entry) throws IOException {
    json.writeStartObject();
    writeFields(json, entry);
    json.writeEndObject();
  }

  private static void writeFields(JsonGenerator json, Suppression entry) throws IOException {
    json.writeStringField("address", entry.getAddress());
    json.writeStringField(
        "account",
        entry.getAccount().isEmpty() ? SuppressionCsvWriter.ALL_ACCOUNTS : entry.getAccount());
    if (!entry.getList().isEmpty()) {
      json.writeStringField("list", entry.getList());
    }
    json.writeStringField("reason", entry.getReason());
    json.writeStringField("source", entry.getSource());
    json.writeStringField("since", time(entry.getSinceMillis()));
    if (entry.getUntilMillis() > 0) {
      json.writeStringField("until", time(entry.getUntilMillis()));
    }
  }

  private static String time(long millis) {
    return Instant.ofEpochMilli(millis).toString();
  }

  void add(HttpCall exchange) throws IOException, QueueException {
    QueryParameters.of(exchange);
    RequestPreconditions.json(exchange, context);
    Suppression.Builder entry = Suppression.newBuilder();
    Optional<String> account = Optional.empty();
    try (HeapReservation heap = context.heap().share(exchange.clientName());
        SpoolFile spool = spools.begin();
        JsonReader reader = new JsonReader(exchange.body(), spool, heap, BODY_BYTES_MAX)) {
      if (reader.next() != JsonToken.START_OBJECT) {
        throw new InputException(
            Fault.INVALID_CONTENT,
            "the body must be an object such as {\"address\": \"a@b.example\"}");
      }
      while (reader.next() != JsonToken.END_OBJECT) {
        String field = reader.name();
        reader.next();
        if (reader.isAbsent()) {
          continue;
        }
        String value = reader.text().string(TEXT_CHARS_MAX);
        switch (field) {
          case "address" -> entry.setAddress(value);
          case "account" -> account = Optional.of(value);
          case "list" -> entry.setList(value);
          case "reason" -> entry.setReason(value);
          case "source" -> entry.setSource(value);
          case "until" -> entry.setUntilMillis(millis(reader, value));
          default ->
              throw reader.invalid(
                  "is unknown; known are address, account, list, reason, source, until");
        }
      }
      reader.end();
    }
    entry.setAccount(access.writable(exchange, account));
    Optional<String> unknown = unknown(exchange, account, true);
    if (unknown.isPresent()) {
      throw InputException.field("account", "is unknown: " + unknown.get());
    }
    if (entry.getSource().isEmpty()) {
      entry.setSource(SuppressionAccess.source(exchange, context.trusted()));
    }
    SuppressionList.Changed changed = access.add(exchange, List.of(entry.build()));
    SuppressionAccess.refuseProtected(changed, entry.getAddress());
    refuseInvalid(changed, "address", entry.getAddress());
    SuppressionEntry stored = access.list().find(entry.build()).orElseThrow();
    exchange.json(
        HttpStatus.OK,
        json -> {
          json.writeStartObject();
          writeFields(json, access.shown(stored));
          if (changed.kept() > 0) {
            json.writeBooleanField("kept", true);
          }
          json.writeEndObject();
        });
  }

  private static long millis(JsonReader reader, String text) throws InputException {
    try {
      return Dates.exportedMillis(text);
    } catch (DateTimeException e) {
      InputException invalid = reader.invalid("is not a time such as 2026-01-31T08:00:00Z");
      invalid.initCause(e);
      throw invalid;
    }
  }

  private static void refuseInvalid(SuppressionList.Changed changed, String field, String value)
      throws InputException {
    if (!changed.problems().isEmpty()) {
      throw InputException.field(
          field, InputException.quoted(value) + " " + changed.problems().get(0));
    }
  }

  void remove(HttpCall exchange) throws IOException, QueueException {
    QueryParameters parameters = QueryParameters.of(exchange, "account", "list");
    String address = exchange.path("address");
    String account = access.writable(exchange, parameters.text("account"));
    String list = parameters.text("list").orElse("");
    SuppressionList.Changed changed =
        access.remove(
            exchange,
            List.of(
                Suppression.newBuilder()
                    .setAddress(address)
                    .setAccount(account)
                    .setList(list)
                    .setSource(SuppressionAccess.source(exchange, context.trusted()))
                    .build()));
    SuppressionAccess.refuseProtected(changed, address);
    if (changed.count() == 0) {
      Optional<String> unknown = unknown(exchange, parameters.text("account"), false);
      throw new ApiException(
          HttpStatus.NOT_FOUND,
          "NotFound",
          unknown.isPresent()
              ? unknown.get()
              : InputException.quoted(address)
                  + " is not on the suppression list "
                  + (account.isEmpty() ? "for all mail" : "of account " + AccountIds.name(account))
                  + (list.isEmpty()
                      ? "; to remove an entry of a list, set the parameter list"
                      : " for the list " + InputException.quoted(list)));
    }
    exchange.json(HttpStatus.OK, Json.of(Map.of("removed", changed.count())));
  }

  void exportCsv(HttpCall exchange) throws IOException {
    QueryParameters parameters = QueryParameters.of(exchange, "account");
    Optional<String> account = readable(exchange, parameters);
    Writer out =
        new OutputStreamWriter(
            exchange.stream(MediaType.CSV_UTF_8, OptionalLong.empty()), StandardCharsets.UTF_8);
    SuppressionCsvWriter csv = new SuppressionCsvWriter(out);
    String next = "";
    do {
      SuppressionList.Page page = access.list().list(account, next, SuppressionList.EXPORT_PAGE);
      for (SuppressionEntry entry : page.entries()) {
        csv.write(access.shown(entry));
      }
      next = page.next();
    } while (!next.isEmpty());
    csv.flush();
    // Not closed after an exception: the client would take a closed response for a complete one.
    out.close();
  }

  void importCsv(HttpCall exchange) throws IOException, QueueException {
    QueryParameters parameters = QueryParameters.of(exchange, "account", "list", "reason", "until");
    Suppression.Builder defaults =
        defaults(exchange, parameters, true).setReason(parameters.text("reason").orElse(""));
    Optional<String> until = parameters.text("until");
    if (until.isPresent()) {
      try {
        defaults.setUntilMillis(Dates.exportedMillis(until.get()));
      } catch (DateTimeException e) {
        throw QueryParameters.invalid("until", "must be a time such as 2026-01-31T08:00:00Z", e);
      }
    }
    change(
        exchange,
        defaults.build(),
        new CsvResult(true, entries -> access.importLines(exchange, entries)));
  }

  void removeCsv(HttpCall exchange) throws IOException, QueueException {
    Suppression defaults =
        defaults(exchange, QueryParameters.of(exchange, "account", "list"), false).build();
    // An exported file has the authors of the entries. The log needs the author of the removal.
    ListChange removal =
        entries ->
            access.undoImport(
                exchange,
                entries.stream()
                    .map(entry -> entry.toBuilder().setSource(defaults.getSource()).build())
                    .toList());
    change(exchange, defaults, new CsvResult(false, removal));
  }

  /** Returns the values of missing columns. */
  private Suppression.Builder defaults(HttpCall exchange, QueryParameters parameters, boolean adds)
      throws IOException {
    String id = access.writable(exchange, parameters.text("account"));
    checkAccount(exchange, parameters, adds);
    // Lines have names, which CsvResult converts.
    String name = id.isEmpty() ? "" : parameters.text("account").orElse(AccountIds.name(id));
    return Suppression.newBuilder()
        .setAccount(name)
        .setList(parameters.text("list").orElse(""))
        .setSource(SuppressionAccess.source(exchange, context.trusted()));
  }

  /** Reads a file, and changes the list part by part. */
  private void change(HttpCall exchange, Suppression defaults, CsvResult result)
      throws IOException, QueueException {
    RequestPreconditions.check(
        exchange,
        context,
        type ->
            type.is(MediaType.CSV_UTF_8.withoutParameters())
                || type.is(MediaType.PLAIN_TEXT_UTF_8.withoutParameters())
                || type.is(MediaType.JSON),
        "Content-Type: text/csv, text/plain or application/json");
    exchange.hold(BATCH_HEAP_BYTES);
    try (SuppressionFileReader csv =
        new SuppressionFileReader(
            exchange.body(), defaults, Dates::exportedMillis, ListNames::ofTag)) {
      List<SuppressionFileReader.Line> lines = csv.next(BATCH);
      while (!lines.isEmpty()) {
        result.apply(exchange, lines);
        lines = csv.next(BATCH);
      }
    } catch (InvalidFileException e) {
      throw new InputException(Fault.INVALID_CONTENT, String.valueOf(e.getMessage()), e);
    }
    exchange.json(HttpStatus.OK, result::write);
  }

  /** Change of the list by a part of a file. */
  private interface ListChange {
    SuppressionList.Changed apply(List<Suppression> entries) throws QueueException;
  }

  /** Sum of the results of all parts of a file. */
  private final class CsvResult {
    private final String verb;
    private final UnknownAccounts unknown;
    private final ListChange change;
    private final List<Map.Entry<Long, String>> problems = new ArrayList<>();
    private long changed;
    private long kept;
    private long skipped;

    CsvResult(boolean adds, ListChange change) {
      this.verb = adds ? "added" : "removed";
      this.unknown = access.unknownAccounts(adds);
      this.change = change;
    }

    void apply(HttpCall exchange, List<SuppressionFileReader.Line> lines)
        throws IOException, QueueException {
      List<SuppressionFileReader.Line> valid = new ArrayList<>(lines.size());
      List<Suppression> entries = new ArrayList<>(lines.size());
      for (SuppressionFileReader.Line line : lines) {
        String account = access.id(exchange, line.entry().getAccount());
        String problem =
            line.problem().isEmpty() && !access.isWritable(exchange, account)
                ? "belongs to another account"
                : line.problem();
        if (problem.isEmpty() && !isOwn(exchange, line.entry().getAccount())) {
          problem = unknown.problem(line.entry().getAccount()).orElse("");
        }
        if (problem.isEmpty()) {
          valid.add(line);
          entries.add(line.entry().toBuilder().setAccount(account).build());
        } else {
          skip(line, problem);
        }
      }
      SuppressionList.Changed result = change.apply(entries);
      changed += result.count();
      kept += result.kept();
      result.problems().forEach((index, problem) -> skip(valid.get(index), problem));
    }

    private void skip(SuppressionFileReader.Line line, String problem) {
      skipped++;
      if (problems.size() < PROBLEMS_MAX) {
        problems.add(
            Map.entry(
                line.line(), InputException.quoted(line.entry().getAddress()) + " " + problem));
      }
    }

    void write(JsonGenerator json) throws IOException {
      json.writeStartObject();
      json.writeNumberField(verb, changed);
      json.writeNumberField("kept", kept);
      json.writeNumberField("skipped", skipped);
      json.writeArrayFieldStart("problems");
      problems.sort(Map.Entry.comparingByKey());
      for (Map.Entry<Long, String> problem : problems) {
        json.writeStartObject();
        json.writeNumberField("line", problem.getKey());
        json.writeStringField("problem", problem.getValue());
        json.writeEndObject();
      }
      json.writeEndArray();
      json.writeEndObject();
    }
  }
}
