package io.mailraft.queue.submit;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * Upload of a new message. Not thread-safe. Calls block, so callers should use virtual threads.
 *
 * <p>The content is stored in chunks of at most 256 KiB. A message that fits into one chunk is
 * stored in a single record. For a larger message at most 8 chunks are in flight, and {@link
 * #write} waits for the oldest one. During an election the calls wait up to {@code
 * queue.submitTimeout}.
 */
public interface Upload extends AutoCloseable {

  /** Returns the id that the message will have. */
  MessageId id();

  /**
   * Appends content: header section and body as they will be stored, with lines that end in CRLF
   * and without dot-stuffing. The buffer is copied and can be reused.
   *
   * @throws QueueException if a chunk could not be stored; the upload must then be closed
   */
  void write(ByteBuffer bytes) throws QueueException;

  /** Returns the number of bytes written so far. */
  long bytes();

  /**
   * Returns the message that was already stored with this upload's idempotency key.
   *
   * <p>The check goes through the shard's log. When this method returns, every message that any
   * node submitted with the key before the call has been stored or rejected. Each call costs a log
   * entry.
   *
   * @return empty if there is no such message, or if the upload has no key
   * @throws QueueException if the result is unknown after the timeout; with the reason {@code
   *     KEY_USED} if the key belongs to another request
   */
  Optional<MessageId> findOriginal() throws QueueException;

  /**
   * Makes the message and its deliveries visible. Returns after a majority of the nodes has them on
   * disk (I1).
   *
   * @param recipients at least one, with distinct sequence numbers from 1
   * @return id of the stored message. If a message was already stored with the same idempotency
   *     key, this is the id of that message, and the new one is not stored
   * @throws QueueException if the commit failed or timed out; with the reason {@code KEY_USED} if
   *     the key belongs to another request. After {@code NO_MAJORITY} the message may still have
   *     been stored. The client then sends it again, as after any lost reply (RFC 1047)
   */
  MessageId commit(Envelope envelope, List<Recipient> recipients) throws QueueException;

  /**
   * Aborts an upload that was not committed, and deletes its chunks. Has no effect after a commit.
   */
  @Override
  void close();
}
