package io.mailraft.replication.raft.ratis;

import io.mailraft.runtime.file.DurableFiles;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Snapshots that a replica is receiving, each in its own directory.
 *
 * <p>After an aborted transfer, the next one starts in a new directory, and Ratis 3.3.1 keeps the
 * old one. A few aborted transfers of a large state would fill the disk.
 */
public final class IncomingSnapshots {
  private static final Logger LOG = LoggerFactory.getLogger(IncomingSnapshots.class);

  /**
   * Time without progress, while a later transfer made progress, after which a transfer counts as
   * aborted.
   */
  public static final Duration STALLED = Duration.ofMinutes(1);

  private IncomingSnapshots() {}

  /**
   * Deletes the files of aborted transfers.
   *
   * <p>A transfer in progress is never deleted, even if it is slow. A directory is deleted only if
   * another one was written to some time after its own last write. Ratis handles one chunk at a
   * time, under a lock that also covers the installation of a snapshot. It accepts no chunks of a
   * transfer after the next one has started. Only times of the files are compared, so the clock of
   * this process does not matter.
   */
  public static void deleteAborted(Path directory) throws IOException {
    List<Path> transfers = DurableFiles.list(directory);
    if (transfers.size() < 2) {
      return;
    }
    Map<Path, Instant> written = new HashMap<>();
    for (Path transfer : transfers) {
      written.put(transfer, written(transfer));
    }
    Instant newest = written.values().stream().max(Instant::compareTo).orElseThrow();
    for (Path transfer : transfers) {
      if (!written.getOrDefault(transfer, newest).plus(STALLED).isAfter(newest)) {
        LOG.info("deleting aborted snapshot transfer directory={}", transfer);
        DurableFiles.remove(transfer);
      }
    }
  }

  private static Instant written(Path transfer) throws IOException {
    Instant[] latest = {Instant.MIN};
    Files.walkFileTree(
        transfer,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path at, BasicFileAttributes attributes) {
            return update(attributes.lastModifiedTime());
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            return update(attributes.lastModifiedTime());
          }

          private FileVisitResult update(FileTime time) {
            if (time.toInstant().isAfter(latest[0])) {
              latest[0] = time.toInstant();
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return latest[0];
  }
}
