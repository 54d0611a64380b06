package io.mailraft.replication.store;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * Store in memory: the reference for {@link RocksStore}, and the store of fast tests.
 *
 * <p>This store is stricter than RocksDB. It rejects a put over an existing row of a {@link
 * Table.Removal#ONCE} table. RocksDB would accept the put and return wrong results later.
 */
public final class MemoryStore implements Store {
  private static final String FILE = "rows";

  private final ReentrantReadWriteLock rowsLock = new ReentrantReadWriteLock();
  private final Map<String, NavigableMap<byte[], byte[]>> rows = new HashMap<>();
  private AppliedPosition applied = AppliedPosition.START;
  private boolean closed;

  /** Creates an empty store. */
  public MemoryStore(List<Table> tables) {
    tables.forEach(table -> rows.put(table.name(), new TreeMap<>(Arrays::compareUnsigned)));
  }

  private MemoryStore(MemoryStore other) {
    other.rows.forEach((name, tableRows) -> rows.put(name, new TreeMap<>(tableRows)));
    applied = other.applied;
  }

  /** Opens a directory that {@link #checkpoint} created. */
  public static MemoryStore open(Path directory, List<Table> tables) {
    MemoryStore store = new MemoryStore(tables);
    Path file = directory.resolve(FILE);
    try (DataInputStream in = new DataInputStream(Files.newInputStream(file))) {
      store.applied = new AppliedPosition(in.readLong(), in.readLong(), in.readLong());
      for (int table = in.readInt(); table > 0; table--) {
        NavigableMap<byte[], byte[]> rowsOfTable = store.rowsOf(in.readUTF());
        for (int row = in.readInt(); row > 0; row--) {
          byte[] key = in.readNBytes(in.readInt());
          rowsOfTable.put(key, in.readNBytes(in.readInt()));
        }
      }
      return store;
    } catch (IOException e) {
      throw new StoreException("cannot read " + file + ": " + e, e);
    }
  }

  @Override
  public AppliedPosition applied() {
    rowsLock.readLock().lock();
    try {
      return applied;
    } finally {
      rowsLock.readLock().unlock();
    }
  }

  @Override
  public Optional<byte[]> get(Table table, byte[] key) {
    rowsLock.readLock().lock();
    try {
      checkOpen();
      return Optional.ofNullable(rowsOf(table.name()).get(key)).map(byte[]::clone);
    } finally {
      rowsLock.readLock().unlock();
    }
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
    rowsLock.readLock().lock();
    try {
      checkOpen();
      if (Arrays.compareUnsigned(from, to) >= 0) {
        return;
      }
      NavigableMap<byte[], byte[]> between = rowsOf(table.name()).subMap(from, true, to, false);
      for (Map.Entry<byte[], byte[]> row :
          (descending ? between.descendingMap() : between).entrySet()) {
        if (!visitor.visit(row.getKey().clone(), row.getValue().clone())) {
          return;
        }
      }
    } finally {
      rowsLock.readLock().unlock();
    }
  }

  @Override
  public Batch begin() {
    return new BufferedBatch(this);
  }

  @Override
  public void commit(Batch batch, AppliedPosition position) {
    if (!(batch instanceof BufferedBatch bufferedBatch)) {
      throw new IllegalArgumentException("the batch belongs to another store");
    }
    rowsLock.writeLock().lock();
    try {
      checkOpen();
      bufferedBatch.drain(new TreeSink());
      applied = position;
    } finally {
      rowsLock.writeLock().unlock();
    }
  }

  @Override
  public Frozen freeze() {
    rowsLock.readLock().lock();
    try {
      checkOpen();
      return new MemoryFrozen(new MemoryStore(this));
    } finally {
      rowsLock.readLock().unlock();
    }
  }

  @Override
  public AppliedPosition checkpoint(Path directory) {
    rowsLock.readLock().lock();
    try {
      checkOpen();
      Files.createDirectory(directory);
      try (DataOutputStream out =
          new DataOutputStream(Files.newOutputStream(directory.resolve(FILE)))) {
        write(out);
      }
      return applied;
    } catch (IOException e) {
      throw new StoreException("cannot write to " + directory + ": " + e, e);
    } finally {
      rowsLock.readLock().unlock();
    }
  }

  @Override
  public void close() {
    rowsLock.writeLock().lock();
    try {
      closed = true;
    } finally {
      rowsLock.writeLock().unlock();
    }
  }

  private void write(DataOutputStream out) throws IOException {
    out.writeLong(applied.term());
    out.writeLong(applied.index());
    out.writeLong(applied.stampMillis());
    out.writeInt(rows.size());
    for (Map.Entry<String, NavigableMap<byte[], byte[]>> table : rows.entrySet()) {
      out.writeUTF(table.getKey());
      out.writeInt(table.getValue().size());
      for (Map.Entry<byte[], byte[]> row : table.getValue().entrySet()) {
        out.writeInt(row.getKey().length);
        out.write(row.getKey());
        out.writeInt(row.getValue().length);
        out.write(row.getValue());
      }
    }
  }

  private NavigableMap<byte[], byte[]> rowsOf(String table) {
    NavigableMap<byte[], byte[]> tableRows = rows.get(table);
    if (tableRows == null) {
      throw new IllegalArgumentException("the store was opened without table " + table);
    }
    return tableRows;
  }

  private void checkOpen() {
    if (closed) {
      throw new StoreClosedException("the store is closed");
    }
  }

  /** Applies the changes of a batch to the trees. */
  private final class TreeSink implements BufferedBatch.Sink {
    @Override
    public void put(Table table, byte[] key, byte[] value) {
      byte[] previous = rowsOf(table.name()).put(key.clone(), value.clone());
      if (previous != null && table.removal() == Table.Removal.ONCE) {
        throw new IllegalStateException(
            "a row of table " + table.name() + " was put twice without a delete in between");
      }
    }

    @Override
    public void remove(Table table, byte[] key) {
      rowsOf(table.name()).remove(key);
    }
  }

  /** Copy of the trees. */
  private record MemoryFrozen(MemoryStore copy) implements Frozen {
    @Override
    public AppliedPosition applied() {
      return copy.applied();
    }

    @Override
    public Optional<byte[]> get(Table table, byte[] key) {
      return copy.get(table, key);
    }

    @Override
    public void scan(Table table, byte[] from, byte[] to, Visitor visitor) {
      copy.scan(table, from, to, visitor);
    }

    @Override
    public void scanDown(Table table, byte[] from, byte[] to, Visitor visitor) {
      copy.scanDown(table, from, to, visitor);
    }

    @Override
    public void close() {
      copy.close();
    }
  }
}
