package io.mailraft.api.csv;

import de.siegmar.fastcsv.writer.CsvWriter;
import de.siegmar.fastcsv.writer.LineDelimiter;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.stream.Stream;

/** One record of CSV (RFC 4180), for lists that are exported page by page. */
public final class CsvLine {
  private CsvLine() {}

  /** Returns the record without its line end. The cells have {@link FormulaEscapes}. */
  public static String of(Stream<String> cells) {
    StringWriter text = new StringWriter();
    try (CsvWriter csv = CsvWriter.builder().lineDelimiter(LineDelimiter.LF).build(text)) {
      csv.writeRecord(cells.map(FormulaEscapes::add).toList());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write to memory", e);
    }
    return text.getBuffer().substring(0, text.getBuffer().length() - 1);
  }

  /** Returns the cell for a time in Unix milliseconds, in UTC; empty for 0. */
  public static String time(long millis) {
    return millis == 0 ? "" : Instant.ofEpochMilli(millis).toString();
  }
}
