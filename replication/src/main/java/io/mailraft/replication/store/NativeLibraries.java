package io.mailraft.replication.store;

import com.github.luben.zstd.util.Native;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/**
 * Loader of the native libraries of RocksDB and Zstandard. RocksDB's own loader copies 15 MB from
 * the jar into the temporary directory, and deletes the copy only at a normal exit. A node that is
 * killed repeatedly would fill the disk. This class deletes the copy as soon as it is loaded, so
 * its space is freed when the process ends.
 */
final class NativeLibraries {
  private NativeLibraries() {}

  /**
   * Loads the libraries if they are not loaded yet. Call this method before the first use of a
   * class of RocksDB.
   *
   * @throws StoreException if the temporary directory ({@code java.io.tmpdir}) is not writable, or
   *     is mounted noexec
   */
  static synchronized void load() {
    try {
      Path directory = Files.createTempDirectory("mailraft-rocksdb-");
      try {
        NativeLibraryLoader.getInstance().loadLibrary(directory.toString());
        RocksDB.loadLibrary();
        // Now, because the disk can be full when the first large message arrives.
        Native.load();
      } finally {
        try (Stream<Path> copies = Files.list(directory)) {
          for (Path copy : copies.toList()) {
            Files.delete(copy);
          }
        }
        Files.delete(directory);
      }
    } catch (IOException | RuntimeException | LinkageError e) {
      throw new StoreException(
          "cannot load the native libraries of RocksDB and Zstandard from "
              + System.getProperty("java.io.tmpdir")
              + ": "
              + e
              + "; check the directory's free space and permissions, and that it is not mounted"
              + " noexec, or set another directory with -Djava.io.tmpdir=DIR",
          e);
    }
  }
}
