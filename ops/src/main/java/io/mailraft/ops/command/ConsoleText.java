package io.mailraft.ops.command;

import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import com.google.protobuf.MessageOrBuilder;
import io.mailraft.api.ProtoJson;
import io.mailraft.runtime.json.Json;
import java.io.PrintWriter;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Output of the commands: tables, times, JSON, and untrusted text without control characters. */
public final class ConsoleText {
  private ConsoleText() {}

  /** Returns the state of a delivery, together with the reports about it. */
  public static String state(String state, boolean lateBounce, boolean complained) {
    return state + (lateBounce ? " after acceptance" : "") + (complained ? ", complained" : "");
  }

  /** Replaces control characters, which a terminal would interpret. */
  public static String printable(String text) {
    StringBuilder result = new StringBuilder(text.length());
    text.codePoints()
        .map(point -> Character.isISOControl(point) ? '?' : point)
        .forEach(result::appendCodePoint);
    return result.toString();
  }

  /**
   * Replaces control characters except line ends. Tabs become blanks, and the last line end is
   * removed.
   */
  public static String printableLines(String text) {
    return text.lines()
        .map(line -> ConsoleText.printable(line.replace('\t', ' ')))
        .collect(Collectors.joining("\n"));
  }

  /** Returns at most the first characters of a text, and dots if there are more. */
  public static String shortened(String text, int charsMax) {
    return text.length() <= charsMax ? text : text.substring(0, charsMax) + "...";
  }

  /** Returns a word with a capital first letter. */
  public static String capitalized(String word) {
    return word.substring(0, 1).toUpperCase(Locale.ROOT) + word.substring(1);
  }

  /** Returns a time in UTC, to the second. */
  public static String time(long millis) {
    return Instant.ofEpochMilli(millis).truncatedTo(ChronoUnit.SECONDS).toString();
  }

  /** Returns a message as the JSON of the admin API, with one field on each line. */
  public static String json(MessageOrBuilder message) {
    Separators separators =
        Separators.createDefaultInstance()
            .withObjectFieldValueSpacing(Separators.Spacing.AFTER)
            .withArrayValueSpacing(Separators.Spacing.AFTER)
            .withObjectEmptySeparator("")
            .withArrayEmptySeparator("");
    DefaultPrettyPrinter layout =
        new DefaultPrettyPrinter(separators)
            .withArrayIndenter(DefaultPrettyPrinter.NopIndenter.instance);
    return Json.text(json -> ProtoJson.write(json.setPrettyPrinter(layout), message));
  }

  /** Table with a heading. Columns of numbers are aligned to the right. */
  public static final class Table {
    private final List<List<String>> rows = new ArrayList<>();
    private final int columns;

    public Table(String... headings) {
      columns = headings.length;
      row((Object[]) headings);
    }

    public void row(Object... cells) {
      if (cells.length != columns) {
        throw new IllegalArgumentException(cells.length + " cells for " + columns + " columns");
      }
      List<String> row = new ArrayList<>(columns);
      for (Object cell : cells) {
        String text = printable(String.valueOf(cell));
        row.add(text.isEmpty() ? "-" : text);
      }
      rows.add(row);
    }

    public void print(PrintWriter out) {
      int[] widths = new int[columns];
      boolean[] right = new boolean[columns];
      for (int column = 0; column < columns; column++) {
        right[column] = rows.size() > 1;
        for (int line = 0; line < rows.size(); line++) {
          String cell = rows.get(line).get(column);
          widths[column] = Math.max(widths[column], cell.codePointCount(0, cell.length()));
          right[column] &= line == 0 || cell.chars().allMatch(c -> c >= '0' && c <= '9');
        }
      }
      for (List<String> row : rows) {
        StringBuilder line = new StringBuilder();
        for (int column = 0; column < columns; column++) {
          String cell = row.get(column);
          String space = " ".repeat(widths[column] - cell.codePointCount(0, cell.length()));
          line.append(column == 0 ? "" : "  ").append(right[column] ? space + cell : cell + space);
        }
        out.println(line.toString().stripTrailing());
      }
    }
  }
}
