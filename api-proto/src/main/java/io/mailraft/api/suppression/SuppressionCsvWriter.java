package io.mailraft.api.suppression;

import de.siegmar.fastcsv.writer.CsvWriter;
import de.siegmar.fastcsv.writer.LineDelimiter;
import io.mailraft.api.admin.Suppression;
import io.mailraft.api.csv.FormulaEscapes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.time.Instant;
import java.util.Arrays;

/** Writer of suppression entries as CSV that {@link SuppressionCsvReader} reads. */
public final class SuppressionCsvWriter {
  /** Account of entries that apply to all mail. An empty account stands for the default. */
  public static final String ALL_ACCOUNTS = "*";

  private final CsvWriter csv;

  /** Writes the line with the names of the columns. */
  public SuppressionCsvWriter(Writer out) throws IOException {
    this.csv = CsvWriter.builder().lineDelimiter(LineDelimiter.LF).build(out);
    write("address", "account", "reason", "source", "since", "until", "list");
  }

  /** Writes an entry. */
  public void write(Suppression entry) throws IOException {
    write(
        entry.getAddress(),
        entry.getAccount().isEmpty() ? ALL_ACCOUNTS : entry.getAccount(),
        entry.getReason(),
        entry.getSource(),
        time(entry.getSinceMillis()),
        time(entry.getUntilMillis()),
        entry.getList());
  }

  private void write(String... fields) throws IOException {
    try {
      csv.writeRecord(Arrays.stream(fields).map(FormulaEscapes::add).toList());
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private static String time(long millis) {
    return millis == 0 ? "" : Instant.ofEpochMilli(millis).toString();
  }

  /** Passes buffered entries to the output. */
  public void flush() throws IOException {
    csv.flush();
  }
}
