package io.mailraft.queue.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.shard.StoredContent;
import io.mailraft.replication.store.CorruptStoreException;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Reading of message content whose stored rows are damaged. */
class MessageContentTest {
  private static final int CHUNKS = 3;

  private static MessageContent open(StoredContent stored) {
    return new MessageContent(
        stored.shard(), stored.id(), stored.shard().message(stored.id()).orElseThrow());
  }

  @Test
  void chunks_come_in_order_and_then_the_end() throws Exception {
    try (StoredContent stored = new StoredContent(CHUNKS)) {
      MessageContent content = open(stored);
      for (int chunk = 0; chunk < CHUNKS; chunk++) {
        assertThat(content.next()).isEqualTo(stored.chunk(chunk));
      }
      assertThat(content.next()).isEmpty();
      assertThat(content.next()).isEmpty();
      assertThat(stored.takeStopReason()).isEmpty();
    }
  }

  @Test
  void i2_a_chunk_that_is_missing_stops_the_replica() throws Exception {
    damaged(stored -> stored.lose(1), 1, "chunk 1 of message");
    damaged(stored -> stored.lose(0), 0, "is missing");
  }

  @Test
  void i2_a_chunk_with_a_wrong_checksum_stops_the_replica() throws Exception {
    damaged(stored -> stored.flip(2), 2, "chunk 2 of message");
    damaged(stored -> stored.flip(0), 0, "wrong checksum");
  }

  @Test
  void i2_a_chunk_in_the_place_of_another_stops_the_replica() throws Exception {
    damaged(stored -> stored.misplace(0, 1), 1, "wrong checksum");
  }

  @Test
  void i2_content_with_a_wrong_length_stops_the_replica() throws Exception {
    damaged(stored -> stored.shorten(1), CHUNKS, " bytes");
  }

  @Test
  void i13_an_invalid_frame_fails_its_message_and_does_not_stop_the_replica() throws Exception {
    try (StoredContent stored = new StoredContent(CHUNKS)) {
      stored.storeInvalidFrame(0);
      assertThatThrownBy(open(stored)::next)
          .isInstanceOf(QueueException.class)
          .hasMessageContaining("cannot decompress chunk 0");
      assertThat(stored.takeStopReason()).isEmpty();
    }
  }

  /** Checks that the intact chunks are returned first, and that the next read then fails. */
  private static void damaged(Consumer<StoredContent> damage, int intact, String message)
      throws Exception {
    try (StoredContent stored = new StoredContent(CHUNKS)) {
      MessageContent content = open(stored);
      damage.accept(stored);
      for (int chunk = 0; chunk < intact; chunk++) {
        assertThat(content.next()).isNotEmpty();
      }
      assertThatThrownBy(content::next)
          .isInstanceOf(CorruptStoreException.class)
          .hasMessageContaining(message)
          .hasMessageContaining(stored.id().toString())
          .hasMessageContaining("node rejoin");
      assertThat(stored.takeStopReason()).get().isInstanceOf(CorruptStoreException.class);
    }
  }

  @Test
  void a_message_that_ended_during_the_read_is_not_treated_as_damaged() throws Exception {
    try (StoredContent stored = new StoredContent(CHUNKS)) {
      MessageContent content = open(stored);
      assertThat(content.next()).isEqualTo(stored.chunk(0));
      stored.end(CHUNKS);
      assertThatThrownBy(content::next)
          .isInstanceOfSatisfying(
              QueueException.class,
              e -> assertThat(e.reason()).isEqualTo(QueueException.Reason.UNKNOWN))
          .hasMessageContaining("has ended");
      assertThat(stored.takeStopReason()).isEmpty();
    }
  }
}
