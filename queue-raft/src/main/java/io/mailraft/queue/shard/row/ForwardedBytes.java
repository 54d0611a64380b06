package io.mailraft.queue.shard.row;

import io.mailraft.api.stored.StoredMessage;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.ReadView;
import java.nio.ByteBuffer;

/**
 * Row with the size of the open messages of a shard that strangers have sent to the listener for
 * reports.
 */
public final class ForwardedBytes {
  /** Estimate of the other rows of a message, so that many tiny messages reach a limit, too. */
  private static final int MESSAGE_BYTES = 4096;

  private ForwardedBytes() {}

  /** Returns the sum in bytes. */
  public static long read(ReadView view) {
    return view.get(ShardKeys.SHARD_STATE, ShardKeys.FORWARDED_BYTES)
        .map(row -> ByteBuffer.wrap(row).getLong())
        .orElse(0L);
  }

  /** Adds a new message, if it is a forwarded report. */
  public static void onStored(StoredMessage message, Batch batch) {
    add(message, 1, batch);
  }

  /** Subtracts an ended message, if it is a forwarded report. */
  public static void onEnded(StoredMessage message, Batch batch) {
    add(message, -1, batch);
  }

  private static void add(StoredMessage message, int sign, Batch batch) {
    if (!message.getEnvelope().getForwardedReport()) {
      return;
    }
    long sum = read(batch) + sign * (message.getBodyBytes() + MESSAGE_BYTES);
    if (sum == 0) {
      batch.delete(ShardKeys.SHARD_STATE, ShardKeys.FORWARDED_BYTES);
    } else {
      batch.put(
          ShardKeys.SHARD_STATE,
          ShardKeys.FORWARDED_BYTES,
          ByteBuffer.allocate(Long.BYTES).putLong(sum).array());
    }
  }
}
