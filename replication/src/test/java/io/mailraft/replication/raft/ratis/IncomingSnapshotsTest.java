package io.mailraft.replication.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of the files of aborted snapshot transfers. */
class IncomingSnapshotsTest {
  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

  @TempDir private Path directory;

  /** Creates a transfer that wrote one file at its start and another one at its last write. */
  private Path transfer(String name, Instant started, Instant last) throws IOException {
    Path transfer = directory.resolve(name);
    Files.createDirectories(transfer.resolve("1_7"));
    write(transfer.resolve("1_7/000001.sst"), started);
    write(transfer.resolve("1_7/000002.sst"), last);
    Files.setLastModifiedTime(transfer.resolve("1_7"), FileTime.from(started));
    Files.setLastModifiedTime(transfer, FileTime.from(started));
    return transfer;
  }

  private static void write(Path file, Instant at) throws IOException {
    Files.setLastModifiedTime(Files.createFile(file), FileTime.from(at));
  }

  @Test
  void a_stalled_transfer_is_deleted_while_a_later_one_makes_progress() throws IOException {
    Path first = transfer("snapshot-a", START, START.plusSeconds(600));
    Path second = transfer("snapshot-b", START.plusSeconds(700), START.plusSeconds(900));
    Path third = transfer("snapshot-c", START.plusSeconds(950), START.plusSeconds(960));
    IncomingSnapshots.deleteAborted(directory);
    assertThat(first).doesNotExist();
    assertThat(second).doesNotExist();
    assertThat(third.resolve("1_7/000001.sst")).exists();
  }

  @Test
  void a_slow_transfer_in_progress_is_kept() throws IOException {
    Path only = transfer("snapshot-a", START, START.plusSeconds(1));
    IncomingSnapshots.deleteAborted(directory);
    assertThat(only).exists();
    Path next =
        transfer(
            "snapshot-b",
            START.plusSeconds(2),
            START.plus(IncomingSnapshots.STALLED).plusMillis(999));
    IncomingSnapshots.deleteAborted(directory);
    assertThat(only).as("stalled for less than a minute").exists();
    assertThat(next).exists();
  }

  @Test
  void a_missing_directory_is_not_created() throws IOException {
    IncomingSnapshots.deleteAborted(directory.resolve("tmp"));
    assertThat(directory.resolve("tmp")).doesNotExist();
  }
}
