package io.mailraft.ingress.http.v1.events;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import com.linecorp.armeria.common.MediaType;
import io.mailraft.api.ProtoJson;
import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.GetStatisticsResponse;
import io.mailraft.api.admin.StatisticsRow;
import io.mailraft.api.admin.StatisticsStep;
import io.mailraft.api.csv.StatisticsCsv;
import io.mailraft.events.format.EventJson;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.LongReads;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.ingress.http.v1.QueryParameters;
import io.mailraft.mail.InputException;
import java.io.IOException;
import java.io.OutputStream;
import java.util.OptionalLong;

/** GET /v1/statistics and /v1/statistics.csv: counts of the mail that the client may read. */
record StatisticsEndpoint(QueueAccess access) {
  private static final MediaType CSV = MediaType.parse("text/csv; charset=utf-8");

  /** Heap of a response for each byte of its protobuf form. */
  private static final int HEAP_FACTOR = 20;

  void json(HttpCall exchange) throws IOException {
    GetStatisticsResponse response = read(exchange, request(exchange, false));
    exchange.hold((long) response.getSerializedSize() * HEAP_FACTOR);
    exchange.jsonStream(json -> write(json, response));
  }

  /** Writes the response of the admin API, but with times in the format of {@code /v1}. */
  private static void write(JsonGenerator json, GetStatisticsResponse response) throws IOException {
    json.writeStartObject();
    json.writeStringField("after", EventJson.time(response.getFromMillis()));
    json.writeStringField("before", EventJson.time(response.getToMillis()));
    json.writeFieldName("total");
    writeRow(json, response.getTotal());
    json.writeArrayFieldStart("rows");
    for (StatisticsRow row : response.getRowsList()) {
      writeRow(json, row);
    }
    json.writeEndArray();
    json.writeNumberField("rowCount", response.getRowCount());
    json.writeBooleanField("sample", response.getSample());
    json.writeEndObject();
  }

  private static void writeRow(JsonGenerator json, StatisticsRow row) throws IOException {
    json.writeStartObject();
    json.writeStringField("name", row.getName());
    json.writeBooleanField("other", row.getOther());
    json.writeFieldName("sum");
    ProtoJson.write(json, row.getSum());
    json.writeArrayFieldStart("steps");
    for (StatisticsStep step : row.getStepsList()) {
      json.writeStartObject();
      json.writeStringField("time", EventJson.time(step.getFromMillis()));
      json.writeFieldName("sum");
      ProtoJson.write(json, step.getSum());
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeEndObject();
  }

  void csv(HttpCall exchange) throws IOException {
    StatisticsCsv csv = new StatisticsCsv(request(exchange, true));
    // An invalid request must get its error before the status 200. No later page has more rows.
    GetStatisticsResponse first = read(exchange, csv.request());
    exchange.hold((long) first.getSerializedSize() * HEAP_FACTOR);
    OutputStream out = exchange.stream(CSV, OptionalLong.empty());
    out.write(csv.add(first).getBytes(UTF_8));
    while (csv.hasNext()) {
      out.write(csv.add(read(exchange, csv.request())).getBytes(UTF_8));
    }
    // Not closed after an exception: the client would take a closed response for a complete one.
    out.close();
  }

  private static GetStatisticsRequest request(HttpCall exchange, boolean isExport)
      throws InputException {
    QueryParameters parameters =
        QueryParameters.of(exchange, "by", "receiver", "after", "before", "step", "limit");
    return GetStatisticsRequest.newBuilder()
        .setBy(parameters.filter("by").orElse(""))
        .setReceiver(parameters.filter("receiver").orElse(""))
        .setFromMillis(time(parameters, "after"))
        .setToMillis(time(parameters, "before"))
        .setStep(parameters.filter("step").orElse(""))
        .setLimit(isExport && parameters.text("limit").isEmpty() ? 0 : parameters.limit())
        .build();
  }

  private GetStatisticsResponse read(HttpCall exchange, GetStatisticsRequest request)
      throws IOException {
    try (LongReads.Read read = access.beginRead(exchange)) {
      return access.statistics(exchange, request, read);
    } catch (IllegalArgumentException e) {
      throw QueryParameters.invalid("invalid query:", String.valueOf(e.getMessage()), e);
    }
  }

  /** In a request, 0 stands for the default, and not for the year 1970. */
  private static long time(QueryParameters parameters, String name) throws InputException {
    long millis = parameters.time(name, -1);
    return millis < 0 ? 0 : Math.max(1, millis);
  }
}
