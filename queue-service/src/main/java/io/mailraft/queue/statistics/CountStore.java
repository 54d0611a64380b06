package io.mailraft.queue.statistics;

import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.stored.StoredCountRow;
import io.mailraft.api.stored.StoredCounts;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.replica.KeyValueStore;
import java.time.LocalDate;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ObjLongConsumer;

/**
 * Entries of the statistics in the key-value store. Thread-safe.
 *
 * <p>Each view has an entry for each hour with mail, like {@code zone/2030-01-31T10}. After the end
 * of a day, its hours are summed in {@code zone/2030-01-31}. A day without this entry is read from
 * its hours. Days and hours are those of UTC, and are numbered from the Unix epoch.
 */
public final class CountStore {
  public static final Namespace<StoredCounts> NAMESPACE =
      Namespace.of("statistics", StoredCounts.parser(), EntryBackup.BACKUP_INCLUDED);

  /** Key of an empty entry that marks invented counts. */
  static final String SAMPLE = "sample";

  public static final long HOUR_MILLIS = 3_600_000;
  static final int DAY_HOURS = 24;
  public static final long DAY_MILLIS = DAY_HOURS * HOUR_MILLIS;

  /** Number of days before the current one whose hours are kept. */
  static final int HOURS_KEPT_DAYS = 35;

  static final int DAYS_KEPT = 400;

  private final KeyValueStore entries;

  public CountStore(KeyValueStore entries) {
    this.entries = entries;
  }

  static String dayKey(View view, long day) {
    return view.prefix() + LocalDate.ofEpochDay(day);
  }

  static String hourKey(View view, long hour) {
    long ofDay = hour % DAY_HOURS;
    return dayKey(view, hour / DAY_HOURS) + (ofDay < 10 ? "T0" : "T") + ofDay;
  }

  Optional<Row<StoredCounts>> day(View view, long day) {
    return entries.get(NAMESPACE, dayKey(view, day));
  }

  Optional<Row<StoredCounts>> hour(View view, long hour) {
    return entries.get(NAMESPACE, hourKey(view, hour));
  }

  List<Row<StoredCounts>> hours(View view, long day) {
    return entries.list(NAMESPACE, dayKey(view, day) + "T", "", DAY_HOURS);
  }

  WitnessTable witnesses(long hour) {
    return new WitnessTable(entries, hour);
  }

  /** Returns the entries whose sum is a day. */
  List<Row<StoredCounts>> wholeDay(View view, long day) {
    return day(view, day).map(List::of).orElseGet(() -> hours(view, day));
  }

  /**
   * Visits the rows of some hours. Whole days are read at once.
   *
   * @param toHour exclusive
   * @param byHour whether the visitor needs the exact hour
   * @param visitor gets each row with its hour, or with the first hour of its day
   */
  void scan(
      View view,
      long fromHour,
      long toHour,
      boolean byHour,
      ObjLongConsumer<StoredCountRow> visitor) {
    view.parts().forEach(part -> scanPart(part, fromHour, toHour, byHour, visitor));
  }

  private void scanPart(
      View view,
      long fromHour,
      long toHour,
      boolean byHour,
      ObjLongConsumer<StoredCountRow> visitor) {
    for (long hour = fromHour; hour < toHour; ) {
      long start = hour;
      boolean isDay = !byHour && hour % DAY_HOURS == 0 && hour + DAY_HOURS <= toHour;
      for (Row<StoredCounts> entry :
          isDay ? wholeDay(view, hour / DAY_HOURS) : hour(view, hour).stream().toList()) {
        entry.value().getRowsList().forEach(row -> visitor.accept(row, start));
      }
      hour += isDay ? DAY_HOURS : 1;
    }
  }

  /** Returns the days with entries, and for each of them whether it has hours. */
  SortedMap<Long, Boolean> days() {
    String prefix = View.TOTAL.prefix();
    SortedMap<Long, Boolean> days = new TreeMap<>();
    for (Row<StoredCounts> row : entries.list(NAMESPACE, prefix, "", Integer.MAX_VALUE)) {
      int time = row.key().indexOf('T');
      String date = row.key().substring(prefix.length(), time < 0 ? row.key().length() : time);
      days.merge(LocalDate.parse(date).toEpochDay(), time >= 0, Boolean::logicalOr);
    }
    return days;
  }

  boolean isSample() {
    return entries.get(NAMESPACE, SAMPLE).isPresent();
  }
}
