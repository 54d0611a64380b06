package io.mailraft.replication.raft.ratis;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.replication.store.CorruptStoreException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests of small logs with every error that one flipped bit, a truncation or lost sectors can
 * cause.
 */
class LogVerifierTest {
  private static final int ENTRY_BYTES_MAX = 1 << 16;
  private static final int SECTOR = 512;
  private static final Random RANDOM = new Random(3);

  @TempDir Path directory;

  private static byte[] frame(long term, long index, int bytes) throws IOException {
    byte[] data = new byte[bytes];
    RANDOM.nextBytes(data);
    ByteArrayOutputStream frame = new ByteArrayOutputStream();
    LogEntryProto.newBuilder()
        .setTerm(term)
        .setIndex(index)
        .setStateMachineLogEntry(
            StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFrom(data)))
        .build()
        .writeDelimitedTo(frame);
    CRC32C crc = new CRC32C();
    crc.update(frame.toByteArray());
    frame.writeBytes(ByteBuffer.allocate(4).putInt((int) crc.getValue()).array());
    return frame.toByteArray();
  }

  /** Returns a segment, and adds the offsets of its entries and its length to a list. */
  private static byte[] segment(long first, int count, int bytes, List<Integer> starts)
      throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes("RaftLog1".getBytes(US_ASCII));
    for (int i = 0; i < count; i++) {
      starts.add(out.size());
      out.writeBytes(frame(2, first + i, bytes));
    }
    starts.add(out.size());
    return out.toByteArray();
  }

  private Path write(String name, byte[] bytes) throws IOException {
    return Files.write(directory.resolve(name), bytes);
  }

  private void check(long committedIndex, long snapshotIndex) throws IOException {
    LogVerifier.check(directory, committedIndex, snapshotIndex, ENTRY_BYTES_MAX);
  }

  private void assertRejected(long committedIndex, String description) {
    assertThatThrownBy(() -> check(committedIndex, -1))
        .as(description)
        .isInstanceOf(CorruptStoreException.class);
  }

  @Test
  void a_complete_log_is_accepted() throws Exception {
    check(-1, -1);
    write("log_0-4", segment(0, 5, 300, new ArrayList<>()));
    write("log_inprogress_5", segment(5, 3, 300, new ArrayList<>()));
    check(7, -1);
    assertRejected(8, "a missing entry");
    check(8, 8);
  }

  @Test
  void i2_every_flipped_bit_of_a_closed_segment_is_detected() throws Exception {
    byte[] good = segment(0, 3, 30, new ArrayList<>());
    for (int bit = 0; bit < good.length * 8; bit++) {
      byte[] bad = good.clone();
      bad[bit / 8] ^= (byte) (1 << bit % 8);
      write("log_0-2", bad);
      assertRejected(-1, "bit " + bit);
    }
  }

  @Test
  void i2_every_flipped_bit_before_the_last_entry_of_an_open_segment_is_detected()
      throws Exception {
    List<Integer> starts = new ArrayList<>();
    byte[] good = segment(0, 4, 30, starts);
    for (int padding : new int[] {0, 4096}) {
      for (int bit = 0; bit < starts.get(3) * 8; bit++) {
        byte[] bad = Arrays.copyOf(good, good.length + padding);
        bad[bit / 8] ^= (byte) (1 << bit % 8);
        write("log_inprogress_0", bad);
        assertRejected(1, "bit " + bit + " with " + padding);
      }
    }
  }

  @Test
  void i2_every_flipped_bit_up_to_the_committed_index_is_detected() throws Exception {
    byte[] good = segment(0, 4, 30, new ArrayList<>());
    for (int bit = 0; bit < good.length * 8; bit++) {
      byte[] bad = Arrays.copyOf(good, good.length + 4096);
      bad[bit / 8] ^= (byte) (1 << bit % 8);
      write("log_inprogress_0", bad);
      assertRejected(3, "bit " + bit);
    }
  }

  @Test
  void a_truncated_entry_is_removed_after_the_committed_index_and_is_damage_before_it()
      throws Exception {
    List<Integer> starts = new ArrayList<>();
    byte[] good = segment(0, 4, 700, starts);
    for (int length = starts.get(3); length < good.length; length++) {
      Path file = write("log_inprogress_0", Arrays.copyOf(good, length));
      assertRejected(3, "cut to " + length);
      check(2, -1);
      assertThat(Files.size(file)).as("cut to %s", length).isEqualTo((long) starts.get(3));
    }
  }

  @Test
  void every_combination_of_lost_sectors_of_the_last_write_is_removed() throws Exception {
    List<Integer> starts = new ArrayList<>();
    byte[] good = segment(0, 4, 1_500, starts);
    int from = starts.get(3);
    int firstSector = from / SECTOR;
    int sectors = (good.length - 1) / SECTOR - firstSector + 1;
    for (int lost = 1; lost < (1 << sectors); lost++) {
      byte[] torn = Arrays.copyOf(good, good.length + 8192);
      for (int sector = 0; sector < sectors; sector++) {
        if ((lost & (1 << sector)) != 0) {
          int begin = Math.max(from, (firstSector + sector) * SECTOR);
          int end = Math.min(good.length, (firstSector + sector + 1) * SECTOR);
          Arrays.fill(torn, begin, end, (byte) 0);
        }
      }
      write("log_inprogress_0", torn);
      check(2, -1);
      LogSegmentReader reader =
          new LogSegmentReader(Files.readAllBytes(directory.resolve("log_inprogress_0")), 4096);
      int entries = 0;
      while (reader.next() instanceof LogSegmentReader.Frame.Whole) {
        entries++;
      }
      assertThat(entries).as("lost %s", Integer.toBinaryString(lost)).isEqualTo(3);
      assertThat(reader.next()).isInstanceOf(LogSegmentReader.Frame.End.class);
    }
  }

  @Test
  void a_gap_is_damage_unless_the_snapshot_contains_it() throws Exception {
    Path old = write("log_0-4", segment(0, 5, 30, new ArrayList<>()));
    write("log_inprogress_9", segment(9, 3, 30, new ArrayList<>()));
    assertRejected(-1, "entries 5 to 8 are missing");
    check(11, 8);
    assertThat(old).doesNotExist();
    write("log_0-4", segment(0, 4, 30, new ArrayList<>()));
    assertRejected(-1, "a closed segment that ends early");
  }
}
