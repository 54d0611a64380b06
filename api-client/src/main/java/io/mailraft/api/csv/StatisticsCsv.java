package io.mailraft.api.csv;

import com.google.protobuf.Descriptors.FieldDescriptor;
import de.siegmar.fastcsv.writer.CsvWriter;
import de.siegmar.fastcsv.writer.LineDelimiter;
import io.mailraft.api.admin.DeliveryStatistics;
import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.GetStatisticsResponse;
import io.mailraft.api.admin.StatisticsRow;
import io.mailraft.api.admin.StatisticsStep;
import io.mailraft.api.log.ReplyCategory;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Export of the statistics as CSV (RFC 4180), page by page. It has a line for each row, or for each
 * step of each row, and always the same columns.
 */
public final class StatisticsCsv {
  /** Name of the row of rare values, for people. */
  public static final String OTHER = "(other)";

  /** Upper bounds of {@code DeliveryStatistics.times}. */
  public static final List<String> TIMES =
      List.of("1s", "5s", "15s", "1m", "5m", "15m", "1h", "6h", "1d", "later");

  private static final List<FieldDescriptor> NUMBERS =
      DeliveryStatistics.getDescriptor().getFields().stream()
          .filter(field -> !field.isRepeated())
          .toList();

  private static final List<String> CATEGORIES =
      Stream.of(ReplyCategory.values())
          .filter(category -> category != ReplyCategory.UNRECOGNIZED && category.getNumber() > 0)
          .map(category -> category.name().toLowerCase(Locale.ROOT))
          .toList();

  private GetStatisticsRequest request;
  private boolean hasNext = true;

  /** Starts an export. It has all rows, unless the request has a limit. */
  public StatisticsCsv(GetStatisticsRequest wanted) {
    this.request = wanted.toBuilder().setPaged(wanted.getLimit() == 0).clearCursor().build();
  }

  /** Returns whether a page is missing. */
  public boolean hasNext() {
    return hasNext;
  }

  /** Returns the request for the next page. */
  public GetStatisticsRequest request() {
    return request;
  }

  /** Returns the lines for the response to {@link #request}, and continues with the next page. */
  public String add(GetStatisticsResponse response) {
    String text = lines(response);
    hasNext = !response.getNext().isEmpty();
    // The default period moves with the time.
    request =
        request.toBuilder()
            .setFromMillis(response.getFromMillis())
            .setToMillis(response.getToMillis())
            .setCursor(response.getNext())
            .build();
    return text;
  }

  private String lines(GetStatisticsResponse response) {
    StringWriter text = new StringWriter();
    try (CsvWriter csv = CsvWriter.builder().lineDelimiter(LineDelimiter.LF).build(text)) {
      List<String> header =
          new ArrayList<>(
              List.of(request.getBy().isEmpty() ? "name" : request.getBy(), "from", "to"));
      NUMBERS.forEach(field -> header.add(field.getName()));
      TIMES.forEach(time -> header.add("time_" + time));
      CATEGORIES.forEach(category -> header.add("bounced_" + category));
      CATEGORIES.forEach(category -> header.add("deferred_" + category));
      if (request.getCursor().isEmpty()) {
        csv.writeRecord(header);
      }
      long stepMillis =
          (request.getStep().equals("hour") ? Duration.ofHours(1) : Duration.ofDays(1)).toMillis();
      for (StatisticsRow row :
          request.getBy().isEmpty() ? List.of(response.getTotal()) : response.getRowsList()) {
        if (request.getStep().isEmpty()) {
          csv.writeRecord(
              line(row, response.getFromMillis(), response.getToMillis(), row.getSum()));
        }
        for (StatisticsStep step : row.getStepsList()) {
          csv.writeRecord(
              line(row, step.getFromMillis(), step.getFromMillis() + stepMillis, step.getSum()));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write to memory", e);
    }
    return text.toString();
  }

  private static List<String> line(
      StatisticsRow row, long fromMillis, long toMillis, DeliveryStatistics sum) {
    List<Object> cells = new ArrayList<>();
    cells.add(row.getOther() ? OTHER : FormulaEscapes.add(row.getName()));
    cells.add(Instant.ofEpochMilli(fromMillis));
    cells.add(Instant.ofEpochMilli(toMillis));
    NUMBERS.forEach(field -> cells.add(sum.getField(field)));
    cells.addAll(sum.getTimesList());
    CATEGORIES.forEach(category -> cells.add(sum.getBouncesOrDefault(category, 0)));
    CATEGORIES.forEach(category -> cells.add(sum.getDeferralsOrDefault(category, 0)));
    return cells.stream().map(String::valueOf).toList();
  }
}
