package io.mailraft.queue.shard.row;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.queue.model.Chunk;
import io.mailraft.queue.model.MessageId;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checksum of a chunk of content. */
class ContentRowTest {
  private static final MessageId ID = new MessageId(77, 0);
  private static final Chunk CONTENT =
      new Chunk(ByteString.copyFromUtf8("Subject: hello\r\n\r\nworld"), false);

  @Test
  void a_chunk_is_read_as_it_was_written() {
    for (Chunk chunk :
        List.of(CONTENT, new Chunk(CONTENT.bytes(), true), new Chunk(ByteString.EMPTY, false))) {
      assertThat(ContentRow.chunk(ID, 3, ContentRow.of(ID, 3, chunk))).hasValue(chunk);
    }
  }

  @Test
  void i2_every_flipped_bit_and_every_cut_is_found() {
    byte[] good = ContentRow.of(ID, 3, CONTENT);
    for (int bit = 0; bit < good.length * 8; bit++) {
      byte[] bad = good.clone();
      bad[bit / 8] ^= (byte) (1 << bit % 8);
      assertThat(ContentRow.chunk(ID, 3, bad)).as("bit %s", bit).isEmpty();
    }
    for (int length = 0; length < good.length; length++) {
      assertThat(ContentRow.chunk(ID, 3, Arrays.copyOf(good, length))).isEmpty();
    }
  }

  @Test
  void i2_a_chunk_under_another_key_is_found() {
    byte[] row = ContentRow.of(ID, 3, CONTENT);
    assertThat(ContentRow.chunk(ID, 4, row)).isEmpty();
    assertThat(ContentRow.chunk(new MessageId(78, 0), 3, row)).isEmpty();
  }
}
