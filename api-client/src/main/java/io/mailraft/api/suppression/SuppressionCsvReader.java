package io.mailraft.api.suppression;

import de.siegmar.fastcsv.reader.CloseableIterator;
import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import de.siegmar.fastcsv.reader.CsvRecordHandler;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import io.mailraft.api.admin.Suppression;
import io.mailraft.api.csv.FormulaEscapes;
import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * Reader of suppression entries from CSV, or from a list with one address per line.
 *
 * <p>A first line with the column {@code address} or {@code email} names the columns. The columns
 * {@code account}, {@code list}, {@code reason}, {@code source}, {@code since} (or {@code created},
 * {@code created_at}) and {@code until} are optional, and others are ignored. So exports of other
 * mail services can be read.
 */
public final class SuppressionCsvReader implements AutoCloseable {
  /** Limit of one field. A longer one has a quote without an end. */
  private static final int FIELD_CHARS_MAX = 64 << 10;

  /** Limit of all fields of a record. */
  private static final int RECORD_CHARS_MAX = 2 * FIELD_CHARS_MAX;

  /** Length of all fields at which {@link #next} returns. */
  private static final int BATCH_CHARS_MAX = 256 << 10;

  private static final Map<String, Column> NAMES =
      Map.of(
          "address",
          Column.ADDRESS,
          "email",
          Column.ADDRESS,
          "account",
          Column.ACCOUNT,
          "list",
          Column.LIST,
          "reason",
          Column.REASON,
          "source",
          Column.SOURCE,
          "since",
          Column.SINCE,
          "created",
          Column.SINCE,
          "created_at",
          Column.SINCE,
          "until",
          Column.UNTIL);

  private enum Column {
    ADDRESS,
    ACCOUNT,
    LIST,
    REASON,
    SOURCE,
    SINCE,
    UNTIL
  }

  /**
   * Record of the input.
   *
   * @param line number of its first line, from 1
   * @param problem why the record is no entry; empty if it is one
   */
  public record Line(long line, Suppression entry, String problem) {}

  private final CsvReader<CsvRecord> reader;
  private final CloseableIterator<CsvRecord> records;
  private final Suppression defaults;
  private final ToLongFunction<String> millis;
  private Map<Column, Integer> columns = Map.of();

  /**
   * @param defaults values of columns that are missing or empty
   * @param millis reader of a date, which returns Unix milliseconds or throws {@link
   *     DateTimeException}
   */
  @SuppressWarnings("removal") // Otherwise, text after a closing quote would end the whole import.
  public SuppressionCsvReader(Reader in, Suppression defaults, ToLongFunction<String> millis) {
    this.reader =
        CsvReader.builder()
            .maxBufferSize(FIELD_CHARS_MAX)
            .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
            .missingFieldStrategy(FieldMismatchStrategy.IGNORE)
            .allowExtraCharsAfterClosingQuote(true)
            .build(
                CsvRecordHandler.builder()
                    .maxFieldSize(FIELD_CHARS_MAX)
                    .maxRecordSize(RECORD_CHARS_MAX)
                    .build(),
                in);
    this.records = reader.iterator();
    this.defaults = defaults;
    this.millis = millis;
  }

  /**
   * Returns the next records; empty at the end of the input.
   *
   * @param limit maximum number of records; there are fewer if they are long
   * @throws InvalidCsvException if the input is invalid as a whole; the message names the line
   * @throws IOException if the input cannot be read
   */
  public List<Line> next(int limit) throws IOException {
    List<Line> lines = new ArrayList<>();
    int chars = 0;
    try {
      while (lines.size() < limit && chars < BATCH_CHARS_MAX && records.hasNext()) {
        CsvRecord record = records.next();
        if (!columns.isEmpty() || !readHeader(record)) {
          lines.add(line(record));
          chars += record.getFields().stream().mapToInt(String::length).sum();
        }
      }
    } catch (UncheckedIOException e) {
      throw e.getCause();
    } catch (CsvParseException e) {
      throw new InvalidCsvException(
          "invalid CSV: " + e.getMessage() + "; a quote may be missing before", e);
    }
    return lines;
  }

  /** Reads the names of the columns. Returns false if the first record is an entry. */
  private boolean readHeader(CsvRecord first) throws IOException {
    Map<Column, Integer> named = new TreeMap<>();
    for (int i = 0; i < first.getFieldCount(); i++) {
      String name = first.getField(i).strip().toLowerCase(Locale.ROOT);
      Optional<Column> column = Optional.ofNullable(NAMES.get(withoutMark(name)));
      if (column.isPresent()) {
        named.putIfAbsent(column.get(), i);
      }
    }
    if (named.containsKey(Column.ADDRESS)) {
      columns = named;
      return true;
    }
    if (first.getFieldCount() > 1) {
      throw new InvalidCsvException(
          "line 1: the first line must name the columns, one of which is \"address\"");
    }
    columns = Map.of(Column.ADDRESS, 0);
    return false;
  }

  /** Removes the byte order mark that some programs write at the start of a file. */
  private static String withoutMark(String text) {
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }

  private Line line(CsvRecord record) {
    Suppression.Builder entry = defaults.toBuilder();
    String problem = "";
    for (Map.Entry<Column, Integer> column : columns.entrySet()) {
      String value =
          column.getValue() < record.getFieldCount()
              ? withoutMark(record.getField(column.getValue()).strip())
              : "";
      if (!value.isEmpty()) {
        try {
          set(entry, column.getKey(), FormulaEscapes.remove(value));
        } catch (DateTimeException e) {
          problem = "'" + value + "' is no time such as 2026-01-31T12:00:00Z";
        }
      }
    }
    return new Line(
        record.getStartingLineNumber(),
        entry.build(),
        problem.isEmpty() && entry.getAddress().isEmpty() ? "has no address" : problem);
  }

  private void set(Suppression.Builder entry, Column column, String value) {
    switch (column) {
      case ADDRESS -> entry.setAddress(value);
      case ACCOUNT ->
          entry.setAccount(value.equals(SuppressionCsvWriter.ALL_ACCOUNTS) ? "" : value);
      case LIST -> entry.setList(value);
      case REASON -> entry.setReason(value);
      case SOURCE -> entry.setSource(value);
      case SINCE -> entry.setSinceMillis(millis.applyAsLong(value));
      case UNTIL -> entry.setUntilMillis(millis.applyAsLong(value));
    }
  }

  @Override
  public void close() throws IOException {
    reader.close();
  }
}
