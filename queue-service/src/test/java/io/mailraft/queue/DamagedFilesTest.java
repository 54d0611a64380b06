package io.mailraft.queue;

import static io.mailraft.queue.QueueCluster.ZONE;
import static io.mailraft.queue.QueueCluster.body;
import static io.mailraft.queue.QueueCluster.submit;
import static io.mailraft.replication.TestTimeout.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.replication.store.CorruptStoreException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Startup with damaged files. Each file that a node reads at startup is damaged in several ways.
 * Either the node starts and has all mail, or its error message names the file and the damage.
 */
@InTier(Tier.CLUSTER)
class DamagedFilesTest {
  private static final int MESSAGES = 4;

  /** Files without irreplaceable data, which the node creates again. */
  private static final List<String> REPLACED =
      List.of(
          "ids",
          "outcomes",
          "raft/.*/log-mark",
          "raft/disk-probe",
          "raft/.*/in_use.lock",
          "raft/.*/current/raft-meta.conf",
          "raft/.*/db/IDENTITY",
          "raft/.*/db/LOCK",
          "raft/.*/db/OPTIONS-\\d+",
          "raft/.*/sm/\\d+_\\d+/(CURRENT|MANIFEST-\\d+)");

  /** Files whose loss could lose mail or a vote: the node does not start. */
  private static final List<String> NEEDED =
      List.of(
          "raft/member",
          "raft/.*/current/raft-meta",
          "raft/.*/current/log_inprogress_\\d+",
          "raft/.*/db/CURRENT",
          "raft/.*/db/MANIFEST-\\d+",
          "raft/.*/db/\\d+\\.sst",
          "raft/.*/db/\\d+\\.blob");

  private enum Damage {
    CUT_IN_HALF,
    CUT_TO_A_FEW_BYTES,
    EMPTY,
    ZEROS,
    MISSING,
    DIRECTORY;

    void apply(Path file) throws IOException {
      byte[] good = Files.readAllBytes(file);
      Files.delete(file); // Not overwritten, because a snapshot can have a hard link to the file.
      switch (this) {
        case MISSING -> {
          // The file is already deleted.
        }
        case DIRECTORY -> Files.createDirectory(file);
        case CUT_IN_HALF -> Files.write(file, Arrays.copyOf(good, good.length / 2));
        case CUT_TO_A_FEW_BYTES -> Files.write(file, Arrays.copyOf(good, 9));
        case EMPTY -> Files.createFile(file);
        case ZEROS -> Files.write(file, new byte[good.length]);
      }
    }
  }

  @TempDir private Path directory;

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> all = Files.walk(from)) {
      for (Path each : all.toList()) {
        Files.copy(each, to.resolve(from.relativize(each).toString()));
      }
    }
  }

  private static void remove(Path directory) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path each : all.toList().reversed()) {
        Files.delete(each);
      }
    }
  }

  /** Returns the files of a data directory that match a pattern. */
  private static List<Path> files(Path data, String pattern) throws IOException {
    try (Stream<Path> all = Files.walk(data)) {
      return all.filter(Files::isRegularFile)
          .filter(file -> data.relativize(file).toString().matches(pattern))
          .sorted()
          .toList();
    }
  }

  /** Creates a data directory with mail, and returns a copy of it. */
  private Path filled(QueueCluster cluster) throws Exception {
    Queue queue = cluster.startAll().queue("n1");
    for (int i = 0; i < MESSAGES; i++) {
      submit(queue, body(60_000), 1);
    }
    await("a snapshot", () -> hasSnapshot(cluster.data("n1")));
    cluster.stop("n1");
    Path good = directory.resolve("good");
    copy(cluster.data("n1"), good);
    return good;
  }

  private static boolean hasSnapshot(Path data) {
    try {
      return !files(data, "raft/.*/sm/\\d+_\\d+/CURRENT").isEmpty();
    } catch (IOException | UncheckedIOException e) {
      return false; // A file was deleted while the directory was read.
    }
  }

  private static void assertAllMailIsThere(QueueCluster cluster, String damage) throws Exception {
    Queue queue = cluster.start("n1");
    await(
        "all mail after " + damage + ", but " + queue.zones(),
        () -> queue.zones().getOrDefault(ZONE, DeliveryCounts.ZERO).claimed() == MESSAGES);
    assertThat(cluster.fatalErrors("n1").takeAll()).isEmpty();
    cluster.stop("n1");
  }

  @Test
  void i2_a_node_starts_with_all_mail_or_names_the_damaged_file() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1).snapshotLogBytes(100_000)) {
      Path good = filled(cluster);
      Path data = cluster.data("n1");
      for (Damage damage : Damage.values()) {
        // The other kinds of damage to replaceable files are covered by the tests of these files.
        if (EnumSet.of(Damage.CUT_IN_HALF, Damage.ZEROS, Damage.MISSING).contains(damage)) {
          remove(data);
          copy(good, data);
          for (String pattern : REPLACED) {
            List<Path> files = files(data, pattern);
            assertThat(files).as(pattern).isNotEmpty();
            for (Path file : files) {
              damage.apply(file);
            }
          }
          assertAllMailIsThere(cluster, damage + " of what can be replaced");
        }
        for (String pattern : NEEDED) {
          Path file = firstOpened(good, files(good, pattern));
          remove(data);
          copy(good, data);
          damage.apply(data.resolve(good.relativize(file).toString()));
          refusedOrWhole(cluster, data.resolve(good.relativize(file).toString()), damage);
        }
      }
    }
  }

  /**
   * Returns a file of the control group if there is one, because this group is opened first. After
   * a failure the shards are not opened.
   */
  private static Path firstOpened(Path good, List<Path> files) throws IOException {
    String shard =
        good.relativize(files(good, "raft/.*/db/\\d+\\.blob").getFirst()).getName(1).toString();
    return files.stream()
        .filter(file -> !file.toString().contains(shard))
        .findFirst()
        .orElse(files.getFirst());
  }

  private static void refusedOrWhole(QueueCluster cluster, Path file, Damage damage)
      throws Exception {
    String what = damage + " of " + file;
    Throwable thrown = catchThrowable(() -> cluster.start("n1"));
    cluster.stop("n1");
    if (thrown == null) {
      // A shorter MANIFEST is an older state of the database, which is updated from the log.
      assertThat(file.getFileName().toString()).as(what).matches("MANIFEST-\\d+");
      assertAllMailIsThere(cluster, what);
      return;
    }
    assertThat(thrown).as(what).isInstanceOf(IOException.class);
    Optional<CorruptStoreException> damaged =
        causes(thrown).stream()
            .filter(CorruptStoreException.class::isInstance)
            .map(CorruptStoreException.class::cast)
            .findFirst();
    assertThat(damaged.map(CorruptStoreException::damage).orElse(thrown.getMessage()))
        .as(what)
        .contains(String.valueOf(file.getParent()))
        .doesNotContain("Exception");
  }

  private static List<Throwable> causes(Throwable thrown) {
    List<Throwable> causes = new ArrayList<>();
    for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
      causes.add(cause);
    }
    return causes;
  }
}
