package io.mailraft.runtime.file;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/** Operations on directories that last after a power failure. */
public final class DurableFiles {
  private DurableFiles() {}

  /** Syncs the entries of a directory: files that were created, renamed or deleted in it. */
  public static void sync(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  /** Renames a synced file atomically, and syncs its directory. Replaces an existing target. */
  public static void rename(Path source, Path target) throws IOException {
    Files.move(source, target, StandardCopyOption.ATOMIC_MOVE);
    sync(target.toAbsolutePath().resolveSibling("."));
  }

  /** Syncs a directory, and all files and directories below it. */
  public static void syncTree(Path root) throws IOException {
    if (Files.isDirectory(root, LinkOption.NOFOLLOW_LINKS)) {
      for (Path entry : list(root)) {
        syncTree(entry);
      }
    }
    sync(root);
  }

  /** Deletes a directory with its content, if it exists. */
  public static void remove(Path root) throws IOException {
    if (Files.isDirectory(root, LinkOption.NOFOLLOW_LINKS)) {
      for (Path entry : list(root)) {
        remove(entry);
      }
    }
    Files.deleteIfExists(root);
  }

  /** Returns the entries of a directory, sorted; none if it does not exist. */
  public static List<Path> list(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.sorted().toList();
    }
  }
}
