package io.mailraft.node;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * Exclusive lock on a data directory. At most one process uses the directory. Therefore the claims
 * of a node's previous process can be requeued as soon as its next process joins the cluster.
 */
final class DataDirectoryLock implements AutoCloseable {
  private static final String NAME = "lock";

  private final FileChannel channel;

  private DataDirectoryLock(FileChannel channel) {
    this.channel = channel;
  }

  /**
   * Takes the lock.
   *
   * @throws IOException if another process holds it, or the directory cannot be written to
   */
  static DataDirectoryLock take(Path directory) throws IOException {
    Path file = directory.resolve(NAME);
    if (Files.isDirectory(file)) {
      throw new IOException(
          file + " is a directory; expected the lock file: move the directory away");
    }
    FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      Optional<FileLock> lock = Optional.ofNullable(channel.tryLock());
      if (lock.isPresent()) {
        return new DataDirectoryLock(channel);
      }
    } catch (OverlappingFileLockException e) {
      channel.close();
      throw new IOException(directory + " is already in use by this process", e);
    }
    channel.close();
    throw new IOException(
        directory + " is in use by another mailraft process; stop it or change node.dataDir");
  }

  /**
   * Keeps nodes from using a directory, without a write to it.
   *
   * @throws IOException if a node uses it
   */
  static Closeable share(Path directory) throws IOException {
    Path file = directory.resolve(NAME);
    if (!Files.isRegularFile(file)) {
      return () -> {};
    }
    FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
    if (channel.tryLock(0, Long.MAX_VALUE, true) == null) {
      channel.close();
      throw new IOException(directory + " is in use by another mailraft process; stop it first");
    }
    return channel;
  }

  /** Returns when a node has first used a directory. Nothing writes to the file of the lock. */
  static long firstUseMillis(Path directory) throws IOException {
    Path file = directory.resolve(NAME);
    return Files.exists(file) ? Files.getLastModifiedTime(file).toMillis() : Long.MAX_VALUE;
  }

  @Override
  public void close() {
    try {
      channel.close();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot unlock the data directory", e);
    }
  }
}
