package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.ratis.LogSegmentReader;
import io.mailraft.replication.raft.ratis.RatisProperties;
import io.mailraft.replication.store.CorruptStoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of flipped bits and truncated files on the disk of one node of three. */
@InTier(Tier.CLUSTER)
class DamageTest {
  private static final Random RANDOM = new Random(11);
  private static final int ENTRY_BYTES = 100_000;

  @TempDir Path directory;

  private TestCluster filled(int records) throws IOException {
    TestCluster cluster = TestCluster.of(directory, 3).startAll();
    for (int i = 0; i < records; i++) {
      byte[] body = new byte[ENTRY_BYTES];
      RANDOM.nextBytes(body);
      cluster.propose(TestCluster.chunk(i, body));
    }
    cluster.settle();
    return cluster;
  }

  private static Path file(TestCluster cluster, String node, String folder, String prefix)
      throws IOException {
    try (Stream<Path> files =
        Files.list(SnapshotsTest.groupDirectory(cluster, node).resolve(folder))) {
      return files
          .filter(file -> file.getFileName().toString().matches(prefix))
          .sorted()
          .findFirst()
          .orElseThrow();
    }
  }

  private static byte[] flipped(byte[] good, int at, int bit) {
    byte[] bad = good.clone();
    bad[at] ^= (byte) (1 << bit);
    return bad;
  }

  /**
   * Checks that the node does not start with a damaged file, and that the error names the file.
   * Restores the file afterwards.
   */
  private static void assertRejected(
      TestCluster cluster, String node, Path file, String description, UnaryOperator<byte[]> damage)
      throws IOException {
    byte[] good = Files.readAllBytes(file);
    Files.write(file, damage.apply(good));
    assertThatThrownBy(() -> cluster.start(node))
        .as(description)
        .hasMessageContaining(file.toString())
        .hasMessageContaining("node rejoin");
    assertThat(cluster.propose(TestCluster.token(1))).as("the other nodes continue").isNotNull();
    Files.write(file, good);
  }

  @Test
  void i2_a_damaged_log_is_rejected_and_not_treated_as_an_incomplete_write() throws Exception {
    try (TestCluster cluster = filled(110)) {
      String node = cluster.follower();
      cluster.stop(node);
      Path closed = file(cluster, node, "current", "log_\\d+-\\d+");
      Path open = file(cluster, node, "current", "log_inprogress_\\d+");

      assertRejected(
          cluster, node, closed, "a bit of a closed segment", b -> flipped(b, 3_000_000, 3));
      assertRejected(
          cluster, node, closed, "half a closed segment", b -> Arrays.copyOf(b, b.length / 2));
      assertRejected(cluster, node, closed, "its header", b -> flipped(b, 3, 3));
      assertRejected(
          cluster, node, open, "a bit of the open segment", b -> flipped(b, b.length / 2, 3));
      assertRejected(
          cluster, node, open, "a bit of its last entry", b -> flipped(b, b.length - 50_000, 3));
      assertRejected(
          cluster, node, open, "half the open segment", b -> Arrays.copyOf(b, b.length / 2));
      assertRejected(
          cluster, node, open, "its last bytes", b -> Arrays.copyOf(b, b.length - ENTRY_BYTES / 2));
      // The length of the first entry. With the flipped bit it extends to the end of the file, over
      // all later entries.
      assertRejected(cluster, node, open, "a length", b -> flipped(b, firstLargeEntry(b) + 2, 6));
      byte[] bytes = Files.readAllBytes(open);
      Files.delete(open);
      assertThatThrownBy(() -> cluster.start(node))
          .as("missing file")
          .hasMessageContaining("node rejoin");
      Files.write(open, bytes);

      // The database contains the missing first part of the log, because a normal stop flushes the
      // database.
      Files.delete(closed);
      cluster.start(node);
      cluster.settle();
      assertThat(LedgerStateMachine.digest(cluster.group(node).view()))
          .isEqualTo(LedgerStateMachine.digest(cluster.group(cluster.leader()).view()));
    }
  }

  /**
   * Returns the offset of the first entry that is larger than a chunk. Its length has three bytes.
   */
  private static int firstLargeEntry(byte[] segment) {
    LogSegmentReader reader = new LogSegmentReader(segment, RatisProperties.APPEND_BYTES_MAX);
    int at = reader.offset();
    while (reader.next() instanceof LogSegmentReader.Frame.Whole(long _, int next)) {
      if (next - at > ENTRY_BYTES) {
        return at;
      }
      at = next;
    }
    throw new AssertionError("no entry of this size");
  }

  @Test
  void an_incomplete_last_entry_is_removed_and_the_node_starts() throws Exception {
    try (TestCluster cluster = filled(20)) {
      String node = cluster.follower();
      cluster.stop(node);
      int before = LedgerStateMachine.digest(cluster.group(cluster.leader()).view());
      Path open = file(cluster, node, "current", "log_inprogress_\\d+");
      byte[] good = Files.readAllBytes(open);
      int entry = firstLargeEntry(good);
      byte[] next = Arrays.copyOfRange(good, entry, entry + ENTRY_BYTES);

      // The file ends inside the entry; only its first sector was written; only a later part was
      // written.
      assertStartsWith(cluster, node, open, good, next.length, next.length);
      assertStartsWith(cluster, node, open, good, 700, 1 << 20);
      byte[] laterSectors = new byte[next.length];
      System.arraycopy(next, 50_000, laterSectors, 50_000, 40_000);
      byte[] torn = Arrays.copyOf(good, good.length + (1 << 20));
      System.arraycopy(laterSectors, 0, torn, good.length, laterSectors.length);
      Files.write(open, torn);
      cluster.start(node);
      cluster.settle();
      assertThat(LedgerStateMachine.digest(cluster.group(node).view())).isEqualTo(before);
    }
  }

  private static void assertStartsWith(
      TestCluster cluster, String node, Path open, byte[] good, int writtenBytes, int addedBytes)
      throws IOException {
    int entry = firstLargeEntry(good);
    byte[] torn = Arrays.copyOf(good, good.length + addedBytes);
    System.arraycopy(good, entry, torn, good.length, writtenBytes);
    Files.write(open, torn);
    cluster.start(node);
    cluster.settle();
    cluster.stop(node);
    assertThat(Files.size(open)).isGreaterThanOrEqualTo(good.length);
    Files.write(open, good);
  }

  @Test
  void i2_a_database_that_cannot_be_opened_is_rejected() throws Exception {
    try (TestCluster cluster = filled(20)) {
      String node = cluster.follower();
      cluster.stop(node);
      Path database = file(cluster, node, ".", "db").normalize();
      for (String name : List.of("MANIFEST-\\d+", "CURRENT")) {
        Path file = file(cluster, node, "db", name);
        byte[] good = Files.readAllBytes(file);
        for (byte[] bad : List.of(flipped(good, good.length / 2, 3), new byte[] {1, 2})) {
          Files.write(file, bad);
          assertThatThrownBy(() -> cluster.start(node))
              .as("%s of %s bytes", name, bad.length)
              .hasMessageContaining(database.toString())
              .hasMessageContaining("node rejoin");
        }
        Files.write(file, good);
      }
      Path table = file(cluster, node, "db", "\\d+.sst");
      byte[] good = Files.readAllBytes(table);
      Files.write(table, Arrays.copyOf(good, good.length / 2));
      assertThatThrownBy(() -> cluster.start(node)).hasMessageContaining("node rejoin");
      Files.delete(table);
      assertThatThrownBy(() -> cluster.start(node)).hasMessageContaining("node rejoin");
      Files.write(table, good);
      cluster.start(node);
      cluster.settle();
    }
  }

  @Test
  void i2_a_damaged_row_is_never_returned_and_stops_the_replica() throws Exception {
    try (TestCluster cluster = filled(20)) {
      String node = cluster.follower();
      for (String kind : List.of("\\d+.sst", "\\d+.blob")) {
        cluster.stop(node);
        Path file = file(cluster, node, "db", kind);
        byte[] good = Files.readAllBytes(file);
        // In the middle of the first block or value. In a blob file, that is after the header of
        // the file and of the record.
        Files.write(file, flipped(good, kind.endsWith("blob") ? 1_000 : 20, 3));
        try {
          cluster.start(node);
          assertThatThrownBy(() -> LedgerStateMachine.digest(cluster.group(node).view()))
              .as(kind)
              .isInstanceOf(CorruptStoreException.class)
              .hasMessageContaining("node rejoin");
          assertThat(cluster.fatalErrors(node).take()).isInstanceOf(CorruptStoreException.class);
        } catch (IOException e) {
          assertThat(e).as("%s, at the start", kind).hasMessageContaining("node rejoin");
        }
        cluster.propose(TestCluster.token(1));
        cluster.stop(node);
        Files.write(file, good);
        cluster.start(node);
        cluster.settle();
      }
    }
  }
}
