package io.mailraft.queue.submit;

import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.RequestKey;
import java.util.Optional;

/** Entry point for listeners that submit mail to the queue. */
public interface MessageSubmission {

  /**
   * Opens an upload with a new message id. The message is invisible until {@link Upload#commit}
   * (I3).
   *
   * @param key idempotency key; if the request is repeated within 24 hours, on any node, the
   *     message is stored only once
   * @throws QueueException if no mail is accepted: no majority, disk nearly full, or node stopping
   */
  Upload begin(Optional<RequestKey> key) throws QueueException;

  /** Opens an upload without an idempotency key. */
  default Upload begin() throws QueueException {
    return begin(Optional.empty());
  }

  /**
   * Returns the message that was stored with an idempotency key, so that a repeated request needs
   * no upload. The result is empty if this node has not applied the message yet. {@link
   * Upload#commit} then detects the repetition.
   *
   * @throws QueueException with the reason {@code KEY_USED} if the key belongs to another request
   */
  default Optional<MessageId> findByIdempotencyKey(RequestKey key) throws QueueException {
    return Optional.empty();
  }
}
