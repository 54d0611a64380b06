package io.mailraft.harness;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Semaphore for the cores of the machine, shared by processes. Each permit is the lock on one byte
 * of a file, so the permits of a killed process return by themselves. Thread-safe.
 *
 * <p>A process must have only one instance for a file, because closing any descriptor of a file
 * releases all locks of the process on it.
 */
final class CorePermits {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  private final FileChannel file;
  private final int total;

  CorePermits(Path directory, int total) {
    try {
      file =
          FileChannel.open(
              Files.createDirectories(directory).resolve("test-cores.lock"), CREATE, WRITE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    this.total = total;
  }

  /** Waits for 1 to {@code total} permits. The caller releases the returned locks. */
  List<FileLock> acquire(int count) throws IOException {
    // Only the owner of byte 0 collects permits. So small requests cannot starve a large one, and
    // two large ones cannot each hold a part.
    try (FileLock _ = lock(0, 0, 1).getFirst()) {
      return lock(1, total, count);
    }
  }

  private List<FileLock> lock(int firstByte, int lastByte, int count) throws IOException {
    List<FileLock> locks = new ArrayList<>();
    while (true) {
      for (int position = firstByte; position <= lastByte; position++) {
        try {
          FileLock lock = file.tryLock(position, 1, false);
          if (lock != null) {
            locks.add(lock);
          }
        } catch (OverlappingFileLockException ownedByThisProcess) {
          continue;
        }
        if (locks.size() == count) {
          return locks;
        }
      }
      // No system call waits for any one of several locks.
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }
}
