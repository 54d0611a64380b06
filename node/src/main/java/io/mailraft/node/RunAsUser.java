package io.mailraft.node;

import io.mailraft.config.node.NodeConfig;
import io.mailraft.config.problem.ConfigException;
import java.util.Optional;

/**
 * User that a node runs as. Only root can change to another user, and a JVM cannot: the script
 * {@code mailraft} does so before it starts the node.
 */
final class RunAsUser {
  private static final String ROOT = "root";

  private RunAsUser() {}

  /**
   * Returns the user and the data directory, one a line, if the settings name a user other than
   * root; else an empty text.
   */
  static String forScript(NodeConfig node) {
    return node.user()
        .filter(user -> !user.equals(ROOT))
        .map(user -> user + "\n" + node.dataDir().toAbsolutePath().normalize() + "\n")
        .orElse("");
  }

  /**
   * Checks that this process runs as the configured user.
   *
   * @return a warning; empty if everything is in order
   * @throws ConfigException if the process runs as another user
   */
  static Optional<String> check(NodeConfig node) throws ConfigException {
    String current = ProcessHandle.current().info().user().orElse("");
    if (node.user().isEmpty()) {
      return current.equals(ROOT)
          ? Optional.of(
              "the node runs as root; set node.user to a system user, which can still listen on"
                  + " ports below 1024")
          : Optional.empty();
    }
    if (!current.isEmpty() && !current.equals(node.user().get())) {
      throw new ConfigException(
          "node.user is "
              + node.user().get()
              + ", but this process runs as "
              + current
              + ": start the node as "
              + node.user().get()
              + ", or as root with the script mailraft");
    }
    return Optional.empty();
  }
}
