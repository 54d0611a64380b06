package io.mailraft.queue.submit;

import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.RequestKey;
import java.util.Optional;

/** Base of decorators: wraps the uploads of another {@link MessageSubmission}. */
public abstract class ForwardingSubmission implements MessageSubmission {
  protected final MessageSubmission queue;

  protected ForwardingSubmission(MessageSubmission queue) {
    this.queue = queue;
  }

  @Override
  public Optional<MessageId> findByIdempotencyKey(RequestKey key) throws QueueException {
    return queue.findByIdempotencyKey(key);
  }
}
