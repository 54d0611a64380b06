package io.mailraft.runtime.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/** Operations on small files and directories that last after a power failure. */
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

  /**
   * Reads a file.
   *
   * @throws IOException if the file cannot be read; the message names the file and says what to do
   */
  public static byte[] read(Path file) throws IOException {
    if (Files.isDirectory(file)) {
      throw new IOException(file + " is a directory instead of a file; move the directory away");
    }
    try {
      return Files.readAllBytes(file);
    } catch (AccessDeniedException e) {
      throw new IOException(
          "cannot read "
              + file
              + ": permission denied; the owner must be the user that runs mailraft",
          e);
    } catch (IOException e) {
      throw new IOException("cannot read " + file + ": " + e.getMessage() + "; check the disk", e);
    }
  }

  /**
   * Replaces a file, or creates it. After a crash the file has the old content or the new one.
   * After this method has returned, it has the new content.
   *
   * @throws IOException if the new content cannot be written; the file keeps the old content
   */
  public static void replace(Path file, ByteBuffer content) throws IOException {
    Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
    Files.deleteIfExists(temporary);
    try (FileChannel channel =
        FileChannel.open(temporary, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      while (content.hasRemaining()) {
        channel.write(content);
      }
      channel.force(true);
    }
    rename(temporary, file);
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
