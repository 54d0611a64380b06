package io.mailraft.queue.model;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.luben.zstd.Zstd;
import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Compression of content. */
class ChunkTest {
  private static final byte[] TEXT =
      IntStream.range(0, 300)
          .mapToObj(n -> "<tr><td>Item " + n * 7919 + "</td></tr>\r\n")
          .collect(Collectors.joining())
          .getBytes(US_ASCII);

  @Test
  void i11_text_is_compressed_and_read_as_it_was_written() {
    Chunk chunk = Chunk.of(Arrays.copyOf(TEXT, Chunk.BYTES_MAX), TEXT.length);
    assertThat(chunk.compressed()).isTrue();
    assertThat(chunk.bytes().size()).isLessThan(TEXT.length / 3);
    assertThat(chunk.content()).hasValue(TEXT);
  }

  @Test
  void small_and_random_content_stays_as_it_is() {
    byte[] random = new byte[Chunk.BYTES_MAX];
    new Random(1).nextBytes(random);
    assertThat(Chunk.of(random, random.length))
        .isEqualTo(new Chunk(ByteString.copyFrom(random), false));
    assertThat(Chunk.of(TEXT, 4095))
        .isEqualTo(new Chunk(ByteString.copyFrom(TEXT, 0, 4095), false));
  }

  @Test
  void i11_content_that_is_itself_a_frame_is_not_decompressed() {
    byte[] frame = Zstd.compress(TEXT);
    assertThat(Chunk.of(frame, frame.length).content()).hasValue(frame);
  }

  @Test
  void i11_no_flipped_bit_and_no_cut_gives_other_content() {
    byte[] good = Chunk.of(TEXT, TEXT.length).bytes().toByteArray();
    for (int bit = 0; bit < good.length * 8; bit++) {
      byte[] bad = good.clone();
      bad[bit / 8] ^= (byte) (1 << bit % 8);
      // Some bits of a frame have no meaning.
      assertThat(new Chunk(ByteString.copyFrom(bad), true).content().orElse(TEXT))
          .as("bit %s", bit)
          .isEqualTo(TEXT);
    }
    for (int length = 0; length < good.length; length++) {
      assertThat(new Chunk(ByteString.copyFrom(good, 0, length), true).content()).isEmpty();
    }
  }

  @Test
  void i9_a_frame_of_more_than_a_chunk_is_not_decompressed() {
    byte[] frame = Zstd.compress(new byte[Chunk.BYTES_MAX + 1]);
    assertThat(new Chunk(ByteString.copyFrom(frame), true).content()).isEmpty();
  }
}
