package io.mailraft.queue.replica;

import io.mailraft.config.value.ByteSizes;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * Monitor of the free disk space under the data directory. New mail is rejected before the disk is
 * so full that writes of the node could fail. Thread-safe; only {@link #check} accesses the disk.
 */
public final class DiskSpaceMonitor {
  /**
   * Interval between two checks: too short to fill the default of {@code queue.minFreeBytes}
   * between them.
   */
  static final Duration CHECK_INTERVAL = Duration.ofMillis(50);

  /** Space above the minimum that counts as low: a tenth of the disk, up to this size. */
  private static final long LOW_BYTES_MAX = 4L << 30;

  private final FileStore store;
  private final Path directory;
  private final long minFreeBytes;
  private final long lowBytes;
  private volatile String problem = "";
  private volatile long freeBytes;
  private volatile long totalBytes;

  /**
   * @throws IOException if the file system of the directory cannot be determined
   */
  public DiskSpaceMonitor(Path directory, long minFreeBytes) throws IOException {
    this.directory = directory;
    this.store = Files.getFileStore(directory);
    this.minFreeBytes = minFreeBytes;
    this.totalBytes = store.getTotalSpace();
    this.lowBytes = Math.min(totalBytes / 10, LOW_BYTES_MAX);
    check();
  }

  /** Reads the free space. Called once per {@link #CHECK_INTERVAL}, on one thread. */
  void check() {
    try {
      freeBytes = store.getUsableSpace();
      totalBytes = store.getTotalSpace(); // Volumes can grow.

      problem =
          freeBytes < minFreeBytes
              ? "the disk of %s is nearly full: %d MiB are free (queue.minFreeBytes: %s)"
                  .formatted(directory, freeBytes >> 20, ByteSizes.format(minFreeBytes))
              : "";
    } catch (IOException e) {
      problem = "cannot read the free disk space of " + directory + ": " + e.getMessage();
    }
  }

  /**
   * Returns why no mail can be stored: less than {@code queue.minFreeBytes} is free, or the free
   * space is unknown. Empty if mail can be stored.
   */
  public Optional<String> problem() {
    return Optional.of(problem).filter(text -> !text.isEmpty());
  }

  /** Returns the free disk space, as of the last check. */
  public long freeBytes() {
    return freeBytes;
  }

  long totalBytes() {
    return totalBytes;
  }

  /** Returns whether little space is left above {@code queue.minFreeBytes}. */
  public boolean isLow() {
    return freeBytes() - lowBytes < minFreeBytes;
  }

  /** Returns whether no mail can be stored. See {@link #problem}. */
  public boolean full() {
    return problem().isPresent();
  }
}
