package io.mailraft.queue.shard;

import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Table;
import java.util.Optional;

/** View that counts the rows that are read. */
public final class CountingView implements ReadView {
  private final ReadView to;
  private long rows;

  public CountingView(ReadView to) {
    this.to = to;
  }

  public long rows() {
    return rows;
  }

  @Override
  public Optional<byte[]> get(Table table, byte[] key) {
    rows++;
    return to.get(table, key);
  }

  @Override
  public void scan(Table table, byte[] from, byte[] end, Visitor visitor) {
    to.scan(
        table,
        from,
        end,
        (key, value) -> {
          rows++;
          return visitor.visit(key, value);
        });
  }

  @Override
  public void scanDown(Table table, byte[] from, byte[] end, Visitor visitor) {
    throw new UnsupportedOperationException("scanDown is not counted");
  }
}
