package io.mailraft.replication.raft.member;

import io.mailraft.runtime.file.DurableFiles;
import io.mailraft.runtime.file.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replacement of the directory of logs and databases by a new one. The old directory is renamed and
 * kept.
 *
 * <p>Crash safety: the new directory is complete before the old one is renamed. A crash before the
 * first rename changes nothing. After a crash between the two renames there is only the new
 * directory. The next start then does the second rename ({@link #completeInterrupted}).
 */
public final class StorageReplacement implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StorageReplacement.class);

  private final Path directory;
  private final Path parent;
  private final Path created;

  private StorageReplacement(Path directory) {
    Path absolute = directory.toAbsolutePath().getParent();
    if (absolute == null) {
      throw new IllegalArgumentException(directory + " has no parent");
    }
    this.directory = directory;
    this.parent = absolute;
    this.created = absolute.resolve(directory.getFileName() + ".new");
  }

  /** Begins a replacement. Deletes the new directory of an earlier, interrupted one. */
  public static StorageReplacement begin(Path directory) throws IOException {
    StorageReplacement replacement = new StorageReplacement(directory);
    PrivateFiles.createDirectories(replacement.parent);
    DurableFiles.remove(replacement.created);
    return replacement;
  }

  /**
   * Completes a replacement that was interrupted between its renames. No other process may use the
   * data directory.
   *
   * @return whether there was one
   */
  public static boolean completeInterrupted(Path directory) throws IOException {
    StorageReplacement replacement = new StorageReplacement(directory);
    if (Files.exists(directory)
        || !Files.exists(replacement.created.resolve(StorageMembership.NAME))) {
      return false;
    }
    LOG.warn("completing the interrupted replacement of a directory directory={}", directory);
    Files.move(replacement.created, directory);
    DurableFiles.sync(replacement.parent);
    return true;
  }

  /** Returns whether a directory has a storage, or gets one by {@link #completeInterrupted}. */
  public static boolean hasStorage(Path directory) {
    Path present = Files.exists(directory) ? directory : new StorageReplacement(directory).created;
    return Stream.of(StorageMembership.NAME, CurrentMembers.NAME)
        .map(present::resolve)
        .anyMatch(Files::exists);
  }

  /** Returns the path of the new directory, which the caller creates. */
  public Path created() {
    return created;
  }

  /**
   * Moves the new directory, whose files are on disk, to the place of the old one.
   *
   * @return new path of the old directory; empty if there was none
   */
  public Optional<Path> complete() throws IOException {
    Optional<Path> old = Optional.empty();
    if (Files.exists(directory)) {
      int number = 1;
      while (Files.exists(old(number))) {
        number++;
      }
      old = Optional.of(Files.move(directory, old(number)));
    }
    Files.move(created, directory);
    DurableFiles.sync(parent);
    return old;
  }

  private Path old(int number) {
    return parent.resolve(directory.getFileName() + ".old-" + number);
  }

  /** Deletes the new directory, unless it is in its place. */
  @Override
  public void close() throws IOException {
    DurableFiles.remove(created);
  }
}
