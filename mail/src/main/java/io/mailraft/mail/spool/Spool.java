package io.mailraft.mail.spool;

import io.mailraft.runtime.file.PrivateFiles;
import io.mailraft.runtime.memory.HeapShare;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/** Directory for spooled requests, and the memory limit that all of them share. */
public final class Spool {
  /** Unit of memory reservations, in bytes. */
  static final int PIECE_BYTES = 8 << 10;

  private final Path directory;
  private final FileStore store;
  private final long minFreeBytes;
  private final Semaphore pieces;
  private final AtomicLong names = new AtomicLong();

  /**
   * Opens the directory and deletes files of an earlier process.
   *
   * @param dataDirectory data directory; the spool uses its subdirectory {@code tmp}
   * @param minFreeBytes free disk space below which nothing is spooled
   * @param memoryBytes memory limit of all spool files together
   * @throws IOException if the directory cannot be used; the message names it
   */
  public Spool(Path dataDirectory, long minFreeBytes, long memoryBytes) throws IOException {
    this.directory = PrivateFiles.createDirectories(dataDirectory.resolve("tmp"));
    this.store = Files.getFileStore(directory);
    this.minFreeBytes = minFreeBytes;
    this.pieces = new Semaphore((int) Math.min(Integer.MAX_VALUE, memoryBytes / PIECE_BYTES));
    try (DirectoryStream<Path> left = Files.newDirectoryStream(directory)) {
      for (Path file : left) {
        Files.delete(file);
      }
    }
  }

  /** Returns an empty spool file. Memory and disk space are allocated on the first write. */
  public SpoolFile begin() {
    return new SpoolFile(this);
  }

  /** Reserves memory without waiting. Returns whether it was available. */
  synchronized boolean takeMemory(int bytes) {
    return HeapShare.SPOOL.admits(
            pieces.availablePermits() >= bytes / PIECE_BYTES
                && HeapShare.SPOOL.tryReserveExtra(bytes))
        && pieces.tryAcquire(bytes / PIECE_BYTES);
  }

  void giveBackMemory(int bytes) {
    HeapShare.SPOOL.release(bytes);
    pieces.release(bytes / PIECE_BYTES);
  }

  /** Returns the number of unreserved pieces of memory. */
  int freePieces() {
    return pieces.availablePermits();
  }

  /**
   * Opens a file that has no name after it was opened. The system deletes it when it is closed or
   * the process ends.
   */
  FileChannel openFile() throws IOException {
    checkRoom();
    return FileChannel.open(
        directory.resolve("request-" + names.incrementAndGet()),
        Set.of(
            StandardOpenOption.CREATE_NEW,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE));
  }

  /**
   * Checks the free disk space.
   *
   * @throws SpoolFullException if it is below the limit
   */
  void checkRoom() throws IOException {
    long free = store.getUsableSpace();
    if (free < minFreeBytes) {
      throw new SpoolFullException(
          "disk almost full: "
              + directory
              + " has "
              + free
              + " bytes free, "
              + minFreeBytes
              + " required");
    }
  }
}
