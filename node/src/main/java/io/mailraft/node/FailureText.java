package io.mailraft.node;

import io.mailraft.config.MailraftConfig;
import io.mailraft.queue.recovery.Rejoin;
import io.mailraft.replication.raft.member.StorageRegistration;
import io.mailraft.replication.store.CorruptStoreException;
import io.mailraft.runtime.file.FileErrors;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One-line error messages for operators about a file, disk or port that cannot be used. */
final class FailureText {
  private static final Logger LOG = LoggerFactory.getLogger(FailureText.class);

  private FailureText() {}

  /** Returns the message of a failure. A node creates directories, so a file can be in the way. */
  static String of(Throwable failure) {
    return oneLine(
        failure instanceof FileAlreadyExistsException
            ? failure.getMessage() + ": exists and is not a directory"
            : FileErrors.text(failure));
  }

  /**
   * Returns the message of a failure of a node. For damaged data, the message also says how to
   * repair it: from the other nodes, or from a backup if the node is not part of a cluster.
   *
   * @param configFile settings file that the node was started with
   */
  static String of(Throwable failure, MailraftConfig config, Optional<Path> configFile) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof CorruptStoreException damaged) {
        return oneLine(damaged.damage()) + "; " + remedy(config, configFile);
      }
    }
    return of(failure);
  }

  private static Collection<String> nodes(MailraftConfig config) {
    try {
      return Rejoin.nodes(Node.settings(config));
    } catch (IOException e) {
      LOG.debug("cannot read the members of the cluster", e);
      return config.cluster().peers().keySet();
    }
  }

  private static String remedy(MailraftConfig config, Optional<Path> configFile) {
    Collection<String> nodes = nodes(config);
    if (nodes.size() > 1) {
      return "check the disk; "
          + StorageRegistration.repairAdvice(config.node().id(), nodes, configFile);
    }
    Path data = config.node().dataDir();
    return "there is no other copy of this mail: check the disk and restore "
        + data
        + " from a backup, or move "
        + data
        + " away to start with an empty queue (its mail is then lost)";
  }

  private static String oneLine(String text) {
    return text.lines()
        .map(String::strip)
        .filter(line -> !line.isEmpty())
        .collect(Collectors.joining(" "));
  }
}
