package io.mailraft.queue.submit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.queue.model.MessageId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MessageIdGeneratorTest {
  private static final long NOW = 1_800_000_000_000L;

  @TempDir private Path directory;
  private final AtomicLong millis = new AtomicLong(NOW);
  private final InstantSource clock = () -> Instant.ofEpochMilli(millis.get());

  private Path file() {
    return directory.resolve("ids");
  }

  private MessageIdGenerator open(long floorMillis) throws IOException {
    return new MessageIdGenerator(
        IdHighWaterMark.open(file(), Files.exists(file())), clock, floorMillis, 0xab);
  }

  @Test
  void an_id_contains_its_time_node_and_shard() throws IOException {
    try (MessageIdGenerator source = open(0)) {
      MessageId id = source.next(7);
      assertThat(id.millis()).isEqualTo(NOW);
      assertThat(id.toString()).hasSize(18).endsWith("ab07");
      assertThat(MessageId.parse(id.toString())).isEqualTo(id);
      assertThat(MessageId.of(id.toByteString())).isEqualTo(id);
    }
  }

  @Test
  void ids_grow_while_the_clock_stands_and_when_it_goes_back_a_day() throws IOException {
    try (MessageIdGenerator source = open(0)) {
      MessageId last = source.next(0);
      for (int i = 0; i < 10_000; i++) {
        if (i == 5_000) {
          millis.addAndGet(-86_400_000);
        }
        MessageId next = source.next(0);
        assertThat(next).isGreaterThan(last);
        last = next;
      }
    }
  }

  @Test
  void ids_never_repeat_across_restarts_whatever_the_clock_does() throws IOException {
    Random random = new Random(1);
    Set<MessageId> seen = new HashSet<>();
    for (int start = 0; start < 50; start++) {
      try (MessageIdGenerator source = open(0)) {
        millis.set(NOW + random.nextInt(200_000) - 100_000);
        for (int i = 0; i < 200; i++) {
          assertThat(seen.add(source.next(0))).as("start %d, id %d", start, i).isTrue();
        }
      }
    }
  }

  @Test
  void processes_from_the_same_copy_of_the_mark_begin_with_different_ids() throws IOException {
    Set<MessageId> first = new HashSet<>();
    for (int start = 0; start < 20; start++) {
      Files.write(file(), ByteBuffer.allocate(Long.BYTES).putLong(NOW + 60_000).array());
      try (MessageIdGenerator source = open(0)) {
        first.add(source.next(0));
      }
    }
    // Two of the random starts can be equal.
    assertThat(first)
        .hasSizeGreaterThan(10)
        .allSatisfy(id -> assertThat(id.millis()).isBetween(NOW + 60_000, NOW + 70_000));
  }

  /** At any time, the mark on disk must be after every id, because the process can crash. */
  @Test
  void no_id_reaches_the_mark_on_disk_while_the_clock_runs() throws IOException {
    try (MessageIdGenerator source = open(0)) {
      for (int i = 0; i < 500; i++) {
        millis.addAndGet(1_000);
        long id = source.next(0).millis();
        assertThat(ByteBuffer.wrap(Files.readAllBytes(file())).getLong()).isGreaterThan(id);
      }
    }
  }

  @Test
  void submissions_do_not_wait_for_the_disk_while_the_reserved_ids_last() throws Exception {
    try (MessageIdGenerator source = open(0)) {
      MessageId first = source.next(0);
      // A directory in place of the temporary file prevents new marks from being written.
      Files.createDirectories(directory.resolve("ids.tmp").resolve("in the way"));
      millis.addAndGet(MessageIdGenerator.AHEAD_MILLIS - 1_000);
      assertThat(source.next(0)).isGreaterThan(first);
      millis.addAndGet(2_000);
      assertThatThrownBy(() -> source.next(0)).isInstanceOf(IOException.class);
      Files.delete(directory.resolve("ids.tmp").resolve("in the way"));
      assertThat(source.next(0).millis()).isEqualTo(millis.get());
    }
  }

  @Test
  void a_floor_from_the_group_holds_where_the_mark_is_lost() throws IOException {
    try (MessageIdGenerator source = open(NOW + 5000)) {
      assertThat(source.next(0).millis()).isGreaterThan(NOW + 5000);
    }
  }

  @Test
  void ids_continue_beyond_those_of_a_lost_or_damaged_mark() throws IOException {
    List<byte[]> damages = new ArrayList<>();
    for (int length = 0; length < Long.BYTES; length++) {
      damages.add(new byte[length]);
    }
    damages.add(new byte[Long.BYTES]);
    damages.add("not a mark".getBytes(UTF_8));
    damages.add(new byte[] {-1, -1, -1, -1, -1, -1, -1, -1});
    MessageId last;
    try (MessageIdGenerator source = open(0)) {
      last = source.next(0);
    }
    for (byte[] damage : damages) {
      Files.write(file(), damage);
      // The clock goes back a little, as after a restart of the machine.
      millis.addAndGet(-5_000);
      try (MessageIdGenerator source = open(0)) {
        assertThat(source.next(0)).as("%s", HexFormat.of().formatHex(damage)).isGreaterThan(last);
      }
    }
    Files.delete(file());
    try (MessageIdGenerator source =
        new MessageIdGenerator(IdHighWaterMark.open(file(), true), clock, 0, 0xab)) {
      assertThat(source.next(0)).isGreaterThan(last);
    }
  }

  @Test
  void a_directory_in_place_of_the_mark_is_named() throws IOException {
    Files.createDirectory(file());
    assertThatThrownBy(() -> open(0))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(file().toString())
        .hasMessageContaining("directory");
  }
}
