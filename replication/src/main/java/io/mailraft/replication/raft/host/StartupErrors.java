package io.mailraft.replication.raft.host;

import io.mailraft.config.value.BindErrors;
import io.mailraft.replication.raft.RaftHostSettings;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.replication.store.StoreException;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.IOException;
import java.nio.file.Files;

/** Error messages of a failed start. */
final class StartupErrors {
  private StartupErrors() {}

  /** Returns an exception with node, address, directory and the most specific cause. */
  static IOException describe(RaftHostSettings settings, Exception e) {
    if (BindErrors.isBindError(e)) {
      return BindErrors.describe(settings.listenAddress(), addressSetting(settings), e);
    }
    return new IOException(
        "cannot start node "
            + settings.node()
            + " on "
            + settings.address()
            + " with directory "
            + settings.directory()
            + ": "
            + mostSpecificMessage(e),
        e);
  }

  private static String addressSetting(RaftHostSettings settings) {
    if (settings.listen().isPresent()) {
      return "cluster.listen";
    }
    return Files.exists(settings.directory().resolve(CurrentMembers.NAME))
        ? "the address with "
            + ShellCommand.inQuotes("mailraft node move %s", settings.node() + "=HOST:PORT")
            + " (behind NAT: cluster.listen)"
        : "cluster.peers." + settings.node() + " on all nodes";
  }

  private static String mostSpecificMessage(Exception e) {
    for (Throwable cause = e; cause != null; cause = cause.getCause()) {
      if (cause instanceof StoreException) {
        return String.valueOf(cause.getMessage());
      }
    }
    // The innermost message is the most specific: Ratis and futures wrap it several times.
    String mostSpecific = String.valueOf(e.getMessage());
    for (Throwable cause = e.getCause(); cause != null; cause = cause.getCause()) {
      Throwable deeper = cause.getCause();
      String message = cause.getMessage();
      if (message != null && (deeper == null || !message.equals(deeper.toString()))) {
        mostSpecific = message;
      }
    }
    return mostSpecific;
  }
}
