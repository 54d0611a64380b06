package io.mailraft.queue.query;

import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Table;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * View that reports its reads to a meter. A scan holds locks, so it ends before each wait and
 * continues with the next key. Its later rows can therefore be newer than the first ones.
 */
record MeteredView(ReadView view, ReadMeter meter) implements ReadView {
  /** Cost of a row besides its value: its key, and its objects. */
  private static final int ROW_BYTES = 256;

  /** Estimate for a row that is read ahead. The largest ones have four times this size. */
  private static final int PREFETCHED_BYTES = 4 << 10;

  private void spend(long bytes) {
    if (meter.count(bytes)) {
      meter.await();
    }
  }

  @Override
  public Optional<byte[]> get(Table table, byte[] key) {
    Optional<byte[]> value = view.get(table, key);
    spend(ROW_BYTES + value.map(row -> row.length).orElse(0));
    return value;
  }

  @Override
  public boolean contains(Table table, byte[] key) {
    spend(ROW_BYTES);
    return view.contains(table, key);
  }

  @Override
  public void prefetch(Table table, List<byte[]> keys) {
    spend((long) PREFETCHED_BYTES * keys.size());
    view.prefetch(table, keys);
  }

  @Override
  public void scan(Table table, byte[] from, byte[] to, Visitor visitor) {
    Part part = new Part(visitor);
    view.scan(table, from, to, part);
    for (Optional<byte[]> last = part.resume(); last.isPresent(); last = part.resume()) {
      view.scan(table, Arrays.copyOf(last.get(), last.get().length + 1), to, part);
    }
  }

  @Override
  public void scanDown(Table table, byte[] from, byte[] to, Visitor visitor) {
    Part part = new Part(visitor);
    view.scanDown(table, from, to, part);
    for (Optional<byte[]> last = part.resume(); last.isPresent(); last = part.resume()) {
      view.scanDown(table, from, last.get(), part);
    }
  }

  /** Visitor that ends a scan when the meter demands a wait. */
  private final class Part implements Visitor {
    private final Visitor visitor;
    private Optional<byte[]> stoppedAt = Optional.empty();

    Part(Visitor visitor) {
      this.visitor = visitor;
    }

    @Override
    public boolean visit(byte[] key, byte[] value) {
      boolean waits = meter.count(ROW_BYTES + value.length);
      if (!visitor.visit(key, value)) {
        return false;
      }
      stoppedAt = waits ? Optional.of(key) : Optional.empty();
      return !waits;
    }

    /** Waits if necessary. Returns the last visited key; empty if the scan is complete. */
    Optional<byte[]> resume() {
      Optional<byte[]> last = stoppedAt;
      stoppedAt = Optional.empty();
      spend(ROW_BYTES);
      return last;
    }
  }
}
