package io.mailraft.queue.remote;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.mailraft.api.link.ReadRows;
import io.mailraft.api.link.Row;
import io.mailraft.api.link.Rows;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Table;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Read access to the database of a replica on another node. A scan reads the rows in pages, so that
 * later rows can be newer than the first ones. Belongs to one thread and one request, because it
 * keeps the rows of {@link #prefetch}.
 */
final class RemoteView implements ReadView {
  /** Number of rows on the first page of a scan. Most scans end there. */
  private static final int FIRST_ROWS = 32;

  private static final int GROWTH = 4;

  private final Function<ReadRows.Builder, Rows> replica;

  /** Rows of the last prefetch of each table, by table and key. */
  private final Map<Table, Map<ByteString, Optional<byte[]>>> prefetched = new HashMap<>();

  /**
   * @param replica reads rows of a replica
   */
  RemoteView(Function<ReadRows.Builder, Rows> replica) {
    this.replica = replica;
  }

  @Override
  public Optional<byte[]> get(Table table, byte[] key) {
    Optional<byte[]> known =
        prefetched.getOrDefault(table, Map.of()).get(UnsafeByteOperations.unsafeWrap(key));
    return known != null ? known : value(read(table, List.of(key)).getRows(0));
  }

  @Override
  public void prefetch(Table table, List<byte[]> keys) {
    Map<ByteString, Optional<byte[]>> found = new HashMap<>();
    int read = 0;
    while (read < keys.size()) {
      List<byte[]> left = keys.subList(read, Math.min(keys.size(), read + ReplicaReads.ROWS_MAX));
      List<Row> rows = read(table, left).getRowsList();
      for (int i = 0; i < rows.size(); i++) {
        found.put(UnsafeByteOperations.unsafeWrap(left.get(i)), value(rows.get(i)));
      }
      read += rows.size();
    }
    prefetched.put(table, found);
  }

  private Rows read(Table table, List<byte[]> keys) {
    ReadRows.Builder request = ReadRows.newBuilder().setTable(table.name());
    keys.forEach(key -> request.addKeys(UnsafeByteOperations.unsafeWrap(key)));
    Rows rows = replica.apply(request);
    if (rows.getRowsCount() == 0 || rows.getRowsCount() > keys.size()) {
      throw new IllegalStateException(
          "a replica returned " + rows.getRowsCount() + " rows for " + keys.size() + " keys");
    }
    return rows;
  }

  private static Optional<byte[]> value(Row row) {
    return row.getMissing() ? Optional.empty() : Optional.of(row.getValue().toByteArray());
  }

  @Override
  public void scan(Table table, byte[] from, byte[] to, Visitor visitor) {
    scan(table, from, to, false, visitor);
  }

  @Override
  public void scanDown(Table table, byte[] from, byte[] to, Visitor visitor) {
    scan(table, from, to, true, visitor);
  }

  private void scan(Table table, byte[] from, byte[] to, boolean descending, Visitor visitor) {
    ByteString start = UnsafeByteOperations.unsafeWrap(from);
    ByteString end = UnsafeByteOperations.unsafeWrap(to);
    int limit = FIRST_ROWS;
    while (true) {
      Rows page =
          replica.apply(
              ReadRows.newBuilder()
                  .setTable(table.name())
                  .setFrom(start)
                  .setTo(end)
                  .setDescending(descending)
                  .setRowsMax(limit));
      for (Row row : page.getRowsList()) {
        if (!visitor.visit(row.getKey().toByteArray(), row.getValue().toByteArray())) {
          return;
        }
      }
      if (!page.getMore()) {
        return;
      }
      byte[] last = page.getRows(page.getRowsCount() - 1).getKey().toByteArray();
      if (descending) {
        end = UnsafeByteOperations.unsafeWrap(last);
      } else {
        // The smallest key after the last one.
        start = UnsafeByteOperations.unsafeWrap(Arrays.copyOf(last, last.length + 1));
      }
      limit = Math.min(limit * GROWTH, ReplicaReads.ROWS_MAX);
    }
  }
}
