package io.mailraft.queue.shard.row;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.SkippedRecord;
import io.mailraft.replication.raft.Rows;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.ReadView;

/**
 * Records that a shard has skipped. Nodes repeat a record until it has a result, so the shard must
 * recognize the repetitions. The apply thread writes; any thread can read.
 */
public final class SkippedRecords {
  private volatile Entry row = Entry.getDefaultInstance();

  public void load(ReadView view) {
    row =
        view.get(ShardKeys.SHARD_STATE, ShardKeys.SKIPPED)
            .map(bytes -> Rows.parse(Entry.parser(), bytes, "row of the skipped records"))
            .orElseGet(Entry::getDefaultInstance);
  }

  public void add(SkippedRecord record, Batch batch) {
    Entry next = row.toBuilder().addSkipped(record).build();
    batch.put(ShardKeys.SHARD_STATE, ShardKeys.SKIPPED, next.toByteArray());
    row = next;
  }

  /** Returns the number of skipped records in a log entry. */
  public long count(long index) {
    return row.getSkippedList().stream().filter(record -> record.getIndex() == index).count();
  }

  /** Returns whether a record of a message was skipped at a log index or later. */
  public boolean concern(ByteString id, long fromIndex) {
    return row.getSkippedCount() > 0
        && !id.isEmpty()
        && row.getSkippedList().stream()
            .anyMatch(record -> record.getId().equals(id) && record.getIndex() >= fromIndex);
  }
}
