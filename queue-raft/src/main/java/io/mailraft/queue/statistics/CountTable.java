package io.mailraft.queue.statistics;

import com.google.protobuf.ByteString;
import io.mailraft.api.stored.StoredCountRow;
import io.mailraft.api.stored.StoredCounts;
import io.mailraft.queue.shard.row.Counts;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Counts of one view in an hour or a day. If there are too many rows, the smallest ones are summed
 * in one row, so that memory and stored size are bounded, and the total stays exact. Not
 * thread-safe.
 */
final class CountTable {
  /** Name of the row of rare values. */
  static final String OTHER = "\1";

  /**
   * Fewer bytes than a usual row has, so that the limit in memory drops few rows that could be
   * stored.
   */
  private static final int ROW_BYTES = 24;

  /** Tag and length of a row in its list. */
  private static final int ROW_OVERHEAD_BYTES = 3;

  private final Map<String, Counts> rows = new HashMap<>();
  private final int bytesMax;

  CountTable(View view) {
    this.bytesMax = view.bytesMax();
  }

  void add(String name, ByteString counts) {
    rows.computeIfAbsent(name, _ -> new Counts()).add(counts);
    if (rows.size() > bytesMax / ROW_BYTES) {
      shrink(bytesMax / ROW_BYTES * 3 / 4, bytesMax);
    }
  }

  void add(StoredCounts stored) {
    stored.getRowsList().forEach(row -> add(row.getName(), row.getCounts()));
  }

  boolean isEmpty() {
    return rows.isEmpty();
  }

  /** Returns the stored form. After an overflow it has room, in which new values can grow. */
  StoredCounts stored() {
    StoredCounts all = rows();
    if (all.getSerializedSize() <= bytesMax) {
      return all;
    }
    shrink(rows.size(), bytesMax * 7 / 8);
    return rows();
  }

  private StoredCounts rows() {
    StoredCounts.Builder stored = StoredCounts.newBuilder();
    rows.forEach((name, counts) -> stored.addRows(row(name, counts)));
    return stored.build();
  }

  private static StoredCountRow row(String name, Counts counts) {
    return StoredCountRow.newBuilder().setName(name).setCounts(counts.toByteString()).build();
  }

  private void shrink(int rowsKept, int bytesKept) {
    Counts other = Objects.requireNonNullElseGet(rows.remove(OTHER), Counts::new);
    int kept = 0;
    int bytes = 0;
    for (Map.Entry<String, Counts> row : largestFirst(rows)) {
      bytes += row(row.getKey(), row.getValue()).getSerializedSize() + ROW_OVERHEAD_BYTES;
      if (++kept > rowsKept || bytes > bytesKept) {
        other.add(row.getValue());
        rows.remove(row.getKey());
      }
    }
    rows.put(OTHER, other);
  }

  /** Returns copies of the entries of a map, those with the most events first. */
  static List<Map.Entry<String, Counts>> largestFirst(Map<String, Counts> rows) {
    record Ranked(long events, Map.Entry<String, Counts> row) {}
    return rows.entrySet().stream()
        .map(row -> new Ranked(row.getValue().events(), Map.entry(row.getKey(), row.getValue())))
        .sorted(
            Comparator.comparingLong(Ranked::events)
                .reversed()
                .thenComparing(ranked -> ranked.row().getKey()))
        .map(Ranked::row)
        .toList();
  }
}
