package io.mailraft.queue.peer;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import io.mailraft.replication.store.Table;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Checksums of replicas whose versions have different tables (I8). */
class ReplicaChecksumsTest {
  private static final Table FIRST = new Table("first", Table.Removal.ANY, false);
  private static final Table SECOND = new Table("second", Table.Removal.ANY, false);
  private static final Table ADDED = new Table("added", Table.Removal.ANY, false);

  /** Returns the checksum of a store in which some tables have one row. */
  private static ByteString checksum(List<Table> tables, Table... filled) {
    try (MemoryStore store = new MemoryStore(tables);
        ReplicaChecksums checksums = new ReplicaChecksums(tables)) {
      Batch batch = store.begin();
      for (Table table : filled) {
        batch.put(table, new byte[] {1}, new byte[] {2});
      }
      store.commit(batch, new AppliedPosition(1, 1, 1));
      checksums.take(1, store.freeze());
      return checksums.of(1).join().getChecksum().getDigest();
    }
  }

  @Test
  void i8_a_comparison_is_due_ten_minutes_after_the_last_one() {
    AtomicLong nanos = new AtomicLong();
    try (MemoryStore store = new MemoryStore(List.of(FIRST));
        ReplicaChecksums checksums = new ReplicaChecksums(List.of(FIRST), nanos::get)) {
      assertThat(checksums.isDue()).isFalse();
      nanos.set(Duration.ofMinutes(10).toNanos());
      assertThat(checksums.isDue()).isTrue();

      checksums.take(1, store.freeze());

      assertThat(checksums.of(1).join().getChecksum().getDigest())
          .isEqualTo(checksums.last().orElseThrow().getDigest());
      assertThat(checksums.isDue()).isFalse();
    }
  }

  @Test
  void i8_empty_tables_and_the_order_of_tables_have_no_effect() {
    assertThat(checksum(List.of(SECOND, ADDED, FIRST), FIRST, SECOND))
        .isEqualTo(checksum(List.of(FIRST, SECOND), FIRST, SECOND));
  }

  @Test
  void i8_the_table_of_a_row_has_an_effect() {
    List<Table> tables = List.of(FIRST, SECOND);
    assertThat(checksum(tables, FIRST)).isNotEqualTo(checksum(tables, SECOND));
  }
}
