package io.mailraft.node;

import io.mailraft.queue.recovery.StoppedQueue;
import io.mailraft.runtime.file.PrivateFiles;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Data directory of a node. Holds mail and keys. */
final class DataDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

  private DataDirectory() {}

  /**
   * Creates the directory with mode 0700 if it is missing. Logs a warning if other users can access
   * an existing directory. Call this method before any file of the directory is changed.
   *
   * @throws IOException if the directory cannot be created, or a build with other formats has
   *     written it
   */
  static void prepare(Path directory) throws IOException {
    StoppedQueue.checkBaseline(directory);
    PrivateFiles.createDirectories(directory);
    if (PrivateFiles.isOpenToOthers(directory)) {
      LOG.warn(
          "data directory is accessible to other users: run {}",
          ShellCommand.inQuotes("chmod 700 %s", directory.toAbsolutePath()));
    }
  }
}
