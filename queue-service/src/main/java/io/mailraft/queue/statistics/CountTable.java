package io.mailraft.queue.statistics;

import com.google.protobuf.ByteString;
import io.mailraft.api.stored.StoredCountRow;
import io.mailraft.api.stored.StoredCounts;
import io.mailraft.queue.shard.row.Counts;
import io.mailraft.queue.shard.row.EventRow;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Counts of one view in an hour or a day. If there are too many rows, the smallest ones are summed
 * in one row, so that memory and stored size are bounded, and the total stays exact. Half of the
 * space is for the largest rows. The accounts share the other half equally, so the many values of
 * one account do not displace the few of another (I15). Not thread-safe.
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

  /** For each row, the hash of the first account that had its value. */
  private final Map<String, Integer> accounts = new HashMap<>();

  private final int bytesMax;

  CountTable(View view) {
    this.bytesMax = view.bytesMax();
  }

  /**
   * @param account id of the account that the counts belong to
   */
  void add(String name, String account, ByteString counts) {
    add(name, Short.toUnsignedInt(EventRow.hash(account)), counts);
  }

  private void add(String name, int accountHash, ByteString counts) {
    accounts.putIfAbsent(name, accountHash);
    rows.computeIfAbsent(name, _ -> new Counts()).add(counts);
    if (rows.size() > bytesMax / ROW_BYTES) {
      shrink(bytesMax / ROW_BYTES * 3 / 4, bytesMax);
    }
  }

  void add(StoredCounts stored) {
    for (StoredCountRow row : stored.getRowsList()) {
      accounts.remove(row.getName()); // The stored row is older than the counts in memory.
      add(row.getName(), row.getAccountHash(), row.getCounts());
    }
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

  private StoredCountRow row(String name, Counts counts) {
    return StoredCountRow.newBuilder()
        .setName(name)
        .setCounts(counts.toByteString())
        .setAccountHash(accounts.getOrDefault(name, 0))
        .build();
  }

  private void shrink(int rowsKept, int bytesKept) {
    Counts other = Objects.requireNonNullElseGet(rows.remove(OTHER), Counts::new);
    int kept = 0;
    int bytes = 0;
    for (String name : keptFirst()) {
      Counts counts = Objects.requireNonNull(rows.get(name));
      bytes += row(name, counts).getSerializedSize() + ROW_OVERHEAD_BYTES;
      if (++kept > rowsKept || bytes > bytesKept) {
        other.add(counts);
        rows.remove(name);
        accounts.remove(name);
      }
    }
    rows.put(OTHER, other);
  }

  /** Returns the names of all rows: in turn the next largest, and the next one of an account. */
  private Set<String> keptFirst() {
    List<String> bySize = largestFirst(rows).stream().map(Map.Entry::getKey).toList();
    Map<Integer, Integer> rowsOfAccount = new HashMap<>();
    Map<String, Integer> ranks = new HashMap<>();
    for (String name : bySize) {
      ranks.put(name, rowsOfAccount.merge(accounts.getOrDefault(name, 0), 1, Integer::sum));
    }
    List<String> byRank =
        bySize.stream()
            .sorted(Comparator.comparingInt(name -> ranks.getOrDefault(name, 0)))
            .toList();
    Set<String> names = new LinkedHashSet<>();
    for (int i = 0; i < bySize.size(); i++) {
      names.add(bySize.get(i));
      names.add(byRank.get(i));
    }
    return names;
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
