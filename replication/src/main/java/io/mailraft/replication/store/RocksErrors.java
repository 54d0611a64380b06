package io.mailraft.replication.store;

import com.google.common.base.CharMatcher;
import java.nio.file.Path;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Conversion of RocksDB errors to exceptions of this package. */
final class RocksErrors {
  private RocksErrors() {}

  /**
   * Returns the exception for an error. A missing file counts as damage.
   *
   * @param what what failed, such as "cannot be opened"
   */
  static StoreException of(Path directory, String what, RocksDBException e) {
    Status status = e.getStatus();
    String message =
        CharMatcher.whitespace().trimAndCollapseFrom(String.valueOf(e.getMessage()), ' ');
    boolean damage =
        status != null
            && (status.getCode() == Status.Code.Corruption
                || status.getCode() == Status.Code.NotFound
                || message.contains("No such file or directory")
                || message.contains("Is a directory"));
    if (damage) {
      return new CorruptStoreException(directory, "it " + what + ": " + message, e);
    }
    return new StoreException(
        "database " + directory + " " + what + ": " + message + "; check the disk", e);
  }
}
