package io.mailraft.api.suppression;

import io.mailraft.api.admin.Suppression;
import io.mailraft.api.suppression.FileRows.Row;
import io.mailraft.api.suppression.SuppressionFileReader.Line;
import java.time.DateTimeException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;

/**
 * Converts records into entries. A value that is only informative, such as the time of a bounce, is
 * shortened or left out, and never makes a record invalid.
 */
record RowEntries(
    Suppression defaults, ToLongFunction<String> millis, UnaryOperator<String> listOfTag) {
  private static final String BOUNCE = "recipient_unknown";
  private static final String COMPLAINT = "complaint";
  private static final String UNSUBSCRIBED = "unsubscribed";

  /** Limit of the suppression list for reason and source. */
  private static final int TEXT_CHARS_MAX = 200;

  private static final int TAGS_MAX = 100;
  private static final char UNDECODED = '\uFFFD';

  /** Exports without a reason, by their columns: those of Mailgun, and those of SendGrid. */
  private static final Map<Set<Column>, String> EXPORTS =
      Map.of(
          Set.of(Column.ADDRESS, Column.CREATED), COMPLAINT,
          Set.of(Column.ADDRESS, Column.COUNT, Column.CREATED), COMPLAINT,
          Set.of(Column.ADDRESS, Column.TAGS), UNSUBSCRIBED,
          Set.of(Column.ADDRESS, Column.TAGS, Column.CREATED), UNSUBSCRIBED,
          Set.of(Column.EMAIL, Column.IP, Column.CREATED), COMPLAINT,
          Set.of(Column.EMAIL, Column.CREATED), UNSUBSCRIBED);

  /** Returns our reason for a word of another service. */
  static Optional<String> knownReason(String text) {
    return switch (Column.word(text)) {
      case "bounce", "bounced", "hardbounce", "recipientunknown" -> Optional.of(BOUNCE);
      case "complaint", "complained", "spamcomplaint", "spamreport" -> Optional.of(COMPLAINT);
      case "unsubscribe", "unsubscribed" -> Optional.of(UNSUBSCRIBED);
      default -> Optional.empty();
    };
  }

  /** Returns an entry for each list of a record, or the problem of the record. */
  List<Line> of(Row row) {
    Suppression.Builder entry = defaults.toBuilder();
    entry.setAddress(
        Cells.address(
            row.value(row.values().containsKey(Column.EMAIL) ? Column.EMAIL : Column.ADDRESS)));
    given(row, Column.ACCOUNT)
        .ifPresent(
            name -> entry.setAccount(name.equals(SuppressionCsvWriter.ALL_ACCOUNTS) ? "" : name));
    setReasonAndSource(entry, row);
    given(row, Column.SINCE)
        .or(() -> given(row, Column.CREATED))
        .flatMap(this::time)
        .ifPresent(entry::setSinceMillis);
    Optional<Long> until = given(row, Column.UNTIL).flatMap(this::time);
    until.ifPresent(entry::setUntilMillis);
    List<String> tags = tags(row);
    List<String> lists =
        tags.isEmpty()
            ? List.of(given(row, Column.LIST).orElse(defaults.getList()))
            : tags.stream().map(listOfTag).toList();
    String problem = row.problem();
    if (problem.isEmpty() && entry.getAddress().isEmpty()) {
      problem = "has no address";
    } else if ((entry.getAddress() + entry.getAccount() + row.value(Column.LIST) + tags)
            .indexOf(UNDECODED)
        >= 0) {
      problem = "has bytes that are not UTF-8; save the file as \"CSV UTF-8\"";
    } else if (until.isEmpty() && given(row, Column.UNTIL).isPresent()) {
      problem = "has an end that is no time such as 2026-01-31T12:00:00Z";
    } else if (lists.size() > TAGS_MAX) {
      problem = "has more than " + TAGS_MAX + " tags";
    } else if (!tags.isEmpty() && entry.getAccount().isEmpty()) {
      // Such an entry would stop only mail without an account.
      problem = "has left a tag or group, and each account has its own; name the account";
    }
    return problem.isEmpty()
        ? lists.stream().map(list -> new Line(row.line(), entry.setList(list).build(), "")).toList()
        : List.of(new Line(row.line(), shown(entry), problem));
  }

  /** Returns an entry for a report, which need not repeat the lines that a quote has hidden. */
  private static Suppression shown(Suppression.Builder entry) {
    return entry.setAddress(entry.getAddress().lines().findFirst().orElse("")).build();
  }

  private static Optional<String> given(Row row, Column column) {
    return Optional.of(row.value(column)).filter(value -> !value.isEmpty());
  }

  private Optional<Long> time(String text) {
    try {
      return Optional.of(millis.applyAsLong(text)).filter(time -> time > 0);
    } catch (DateTimeException _) {
      return Optional.empty(); // The caller decides whether the record needs this time.
    }
  }

  private void setReasonAndSource(Suppression.Builder entry, Row row) {
    String text = row.value(Column.REASON);
    String source = given(row, Column.SOURCE).orElse(defaults.getSource());
    Optional<String> known = knownReason(text).or(() -> knownReason(row.value(Column.STATUS)));
    String reason;
    if (row.values().containsKey(Column.UNTIL) && !text.isEmpty()) {
      reason = text; // Our own exports are read back unchanged.
    } else if (known.isPresent()) {
      reason = known.get();
    } else if (Column.word(text).equals("manualsuppression")
        && Column.word(row.value(Column.ORIGIN)).equals("recipient")) {
      reason = UNSUBSCRIBED;
    } else if (text.isEmpty() && !defaults.getReason().isEmpty()) {
      reason = defaults.getReason();
    } else if (row.values().containsKey(Column.ERROR) || isFailure(row.value(Column.STATUS))) {
      reason = BOUNCE;
      String reply = given(row, Column.ERROR).orElse(text);
      source += reply.isEmpty() ? "" : ": " + reply;
    } else if (text.isEmpty()) {
      reason = given(row, Column.GROUP).map(_ -> UNSUBSCRIBED).orElseGet(() -> kindOfExport(row));
    } else {
      reason = text;
    }
    entry
        .setReason(Cells.oneLine(reason, TEXT_CHARS_MAX))
        .setSource(Cells.oneLine(source, TEXT_CHARS_MAX));
  }

  /** Returns whether a status is like 550 or 5.1.1. */
  private static boolean isFailure(String status) {
    return status.startsWith("5") && status.chars().allMatch(c -> c == '.' || Character.isDigit(c));
  }

  /**
   * Returns the reason of all entries in the file of a record; empty if its columns do not tell.
   */
  private static String kindOfExport(Row row) {
    Set<Column> columns = new HashSet<>(row.values().keySet());
    columns.remove(Column.ID);
    // A list of customers can also have addresses and tags.
    return row.hasOtherColumns() && !columns.contains(Column.CREATED)
        ? ""
        : EXPORTS.getOrDefault(columns, "");
  }

  /** Returns the tags or the group that a recipient has left; none stands for all mail. */
  private static List<String> tags(Row row) {
    if (given(row, Column.LIST).isPresent()) {
      return List.of();
    }
    // In other files than those of Mailgun, tags describe the recipient, and must limit nothing.
    boolean areLeft = kindOfExport(row).equals(UNSUBSCRIBED);
    List<String> tags =
        given(row, Column.GROUP).map(List::of).orElse(areLeft ? row.tags() : List.of()).stream()
            .filter(tag -> !tag.isEmpty())
            .distinct()
            .toList();
    return tags.contains("*") ? List.of() : tags;
  }
}
