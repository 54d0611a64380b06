package io.mailraft.queue.replica;

import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.Chunk;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.shard.Shard;
import io.mailraft.replication.store.CorruptStoreException;
import java.util.Optional;

/**
 * Reader of the content of an open message, chunk by chunk, from this node's replica. Not
 * thread-safe.
 */
public final class MessageContent {
  private final Shard shard;
  private final MessageId id;
  private final int chunks;
  private final long bytes;
  private int next;
  private long read;

  public MessageContent(Shard shard, MessageId id, StoredMessage message) {
    this.shard = shard;
    this.id = id;
    this.chunks = message.getChunks();
    this.bytes = message.getBodyBytes();
  }

  /**
   * Returns the next chunk, at most 256 KiB; an empty array at the end.
   *
   * @throws QueueException if the message has ended in the meantime, or was stored with an invalid
   *     chunk
   * @throws CorruptStoreException if the stored content is damaged. The replica then stops, so that
   *     a node with an intact replica delivers the message
   */
  public byte[] next() throws QueueException {
    if (next == chunks) {
      if (read != bytes) {
        throw shard.damaged("message " + id + " has " + read + " of " + bytes + " bytes");
      }
      return new byte[0];
    }
    Optional<Chunk> chunk = shard.body(id, next);
    if (chunk.isEmpty()) {
      if (shard.message(id).isEmpty()) {
        throw new QueueException(Reason.UNKNOWN, "message " + id + " has ended");
      }
      throw shard.damaged("chunk " + next + " of message " + id + " is missing");
    }
    // The row is as it was proposed, so all replicas have the same error. They must not stop (I13).
    byte[] content =
        chunk
            .get()
            .content()
            .orElseThrow(() ->
                new QueueException(
                    Reason.INVALID, "cannot decompress chunk " + next + " of message " + id));
    next++;
    read += content.length;
    return content;
  }
}
