package io.mailraft.feedback.notification;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.MessageContent;
import io.mailraft.queue.shard.StoredContent;
import org.junit.jupiter.api.Test;

/** Errors of the content, whose type decides when {@link NotificationSender} tries again. */
class OriginalMessageTest {
  private static final int CHUNKS = 2;

  @Test
  void i13_an_invalid_frame_is_no_error_of_the_queue_which_would_be_retried_at_once()
      throws Exception {
    try (StoredContent stored = new StoredContent(CHUNKS)) {
      stored.storeInvalidFrame(0);
      assertThatThrownBy(() -> new OriginalMessage(open(stored)))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("cannot decompress chunk 0");
    }
  }

  @Test
  void the_end_of_the_message_is_an_error_of_the_queue() throws Exception {
    try (StoredContent stored = new StoredContent(CHUNKS)) {
      MessageContent content = open(stored);
      stored.end(CHUNKS);
      assertThatThrownBy(() -> new OriginalMessage(content))
          .isInstanceOf(QueueException.class)
          .hasMessageContaining("has ended");
    }
  }

  private static MessageContent open(StoredContent stored) {
    return new MessageContent(
        stored.shard(), stored.id(), stored.shard().message(stored.id()).orElseThrow());
  }
}
