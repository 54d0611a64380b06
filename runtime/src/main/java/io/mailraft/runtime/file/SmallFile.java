package io.mailraft.runtime.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Operations on small files that are read and replaced as a whole. */
public final class SmallFile {
  private SmallFile() {}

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
    DurableFiles.rename(temporary, file);
  }
}
