package io.mailraft.queue.shard;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.IdempotencyKey;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.ReadView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Idempotency keys of a shard. Maps each key to the message that was stored under it, and to the
 * fingerprint of the request.
 *
 * <p>The row of a key is written in the same batch, and from the same record, as the message. After
 * any crash either both exist, and each repeated request returns the message, or neither exists,
 * and the next request stores the message. If two requests with the same key run at the same time,
 * the order in the log decides which one is first. A key determines its shard, so all requests with
 * the same key use the same log. If shards are added, a key can move to another shard. Its former
 * shard is {@linkplain #fence fenced} before the new one can store the key.
 */
final class IdempotencyKeys {
  private IdempotencyKeys() {}

  /**
   * Stored idempotency key.
   *
   * @param stem stem of the id of the message
   * @param fingerprint fingerprint of the request that submitted the message
   */
  record Entry(long stem, ByteString fingerprint) {}

  static Optional<Entry> find(IdempotencyKey key, ReadView view) {
    return view.get(ShardKeys.IDEMPOTENCY_KEY, key.getHash().toByteArray())
        .map(row ->
            new Entry(
                ByteBuffer.wrap(row).getLong(),
                ByteString.copyFrom(row, Long.BYTES, row.length - Long.BYTES)));
  }

  static void remember(IdempotencyKey key, MessageId id, long stampMillis, Batch batch) {
    ByteString fingerprint = key.getFingerprint();
    ByteBuffer row = ByteBuffer.allocate(Long.BYTES + fingerprint.size()).putLong(id.stem());
    fingerprint.copyTo(row);
    batch.put(ShardKeys.IDEMPOTENCY_KEY, key.getHash().toByteArray(), row.array());
    long startMillis =
        stampMillis + TimeUnit.DAYS.toMillis(Integer.toUnsignedLong(key.getExtraDays()));
    batch.put(
        ShardKeys.IDEMPOTENCY_EXPIRY, ShardKeys.keyAge(startMillis, key.getHash()), ShardKeys.NONE);
  }

  /** Makes the shard reject new keys from nodes that use fewer shards than this. */
  static void fence(int shards, Batch batch) {
    if (shards > fencedShards(batch)) {
      batch.put(
          ShardKeys.SHARD_STATE,
          ShardKeys.KEY_FENCE,
          ByteBuffer.allocate(Integer.BYTES).putInt(shards).array());
    }
  }

  /** Returns the number of shards that a node must use to store a key here; 0 without a fence. */
  static int fencedShards(ReadView view) {
    return view.get(ShardKeys.SHARD_STATE, ShardKeys.KEY_FENCE)
        .map(row -> ByteBuffer.wrap(row).getInt())
        .orElse(0);
  }

  /**
   * Removes keys whose message was stored before a time, plus their extra days, oldest first.
   * Returns the number of removed keys.
   *
   * @param fromMillis start of the scan; the leader knows that there are no older keys
   */
  static int forget(long fromMillis, long beforeMillis, int limit, Batch batch) {
    List<byte[]> old = new ArrayList<>();
    batch.scan(
        ShardKeys.IDEMPOTENCY_EXPIRY,
        ShardKeys.millis(fromMillis),
        ShardKeys.millis(beforeMillis),
        (age, value) -> {
          old.add(age);
          return old.size() < limit;
        });
    int removed = 0;
    for (byte[] age : old) {
      // An earlier record in the same entry may have removed this key, and the key may belong to a
      // new message since. Scans do not see changes of the current batch.
      if (batch.get(ShardKeys.IDEMPOTENCY_EXPIRY, age).isPresent()) {
        batch.delete(ShardKeys.IDEMPOTENCY_EXPIRY, age);
        batch.delete(ShardKeys.IDEMPOTENCY_KEY, ShardKeys.lastKey(age));
        removed++;
      }
    }
    return removed;
  }
}
