package io.mailraft.node;

import io.mailraft.config.MailraftConfig;
import io.mailraft.config.node.MembershipFile;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.queue.recovery.StoppedQueue;
import io.mailraft.runtime.file.TextFiles;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * File with the name of a node whose cluster grows by join tokens, like {@code
 * mailraft.yaml.joined} beside {@code mailraft.yaml}. Such a node has the names of the other nodes
 * only in its data directory. Without this file, it would start a new cluster if the directory is
 * lost or not mounted.
 *
 * <p>The file is not in {@code conf.d}, because several nodes can have their settings in one
 * directory.
 */
final class JoinedFile {
  private JoinedFile() {}

  private static Path of(Path settings) {
    return settings.resolveSibling(settings.getFileName() + ".joined");
  }

  private static Optional<Path> existing(Optional<Path> settings) {
    return settings.map(JoinedFile::of).filter(Files::exists);
  }

  /**
   * Returns whether the data directory is that of a node that has joined by token, or that of the
   * first node of such a cluster. The first node has a certificate, and no other peer in its
   * settings.
   */
  private static boolean hasClusterData(MailraftConfig config) {
    Path data = config.node().dataDir();
    return Files.isReadable(MembershipFile.in(data))
        || (config.cluster().tls().isPresent()
            && config.cluster().peers().size() == 1
            && StoppedQueue.exists(data));
  }

  /**
   * Writes the file if this node needs it. Changes nothing in the data directory, so root can call
   * it: {@code node.user} often cannot write beside the settings.
   *
   * @return a warning if the file is needed and cannot be written
   */
  static Optional<String> write(Optional<Path> settings, MailraftConfig config) {
    if (!hasClusterData(config)) {
      return Optional.empty();
    }
    String consequence =
        "if its data directory is lost or not mounted, this node will start a new cluster and accept"
            + " mail";
    if (settings.isEmpty()) {
      return Optional.of(
          "there is no settings file, so "
              + consequence
              + "; to prevent this, create one, and start the node with -c FILE");
    }
    Path file = of(settings.get());
    try {
      if (!Files.exists(file) || !node(file).equals(config.node().id())) {
        // Root must not follow a link of another user.
        Files.deleteIfExists(file);
        Files.writeString(file, config.node().id() + "\n", StandardOpenOption.CREATE_NEW);
      }
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(
          "cannot write "
              + FailureText.of(e)
              + "; without this file, "
              + consequence
              + "; to prevent this, create it with the content "
              + config.node().id());
    }
  }

  /** Returns the name in the file; empty if there is no such file. */
  static Optional<String> node(Optional<Path> settings) throws IOException {
    Optional<Path> file = existing(settings);
    return file.isEmpty() ? Optional.empty() : Optional.of(node(file.get()));
  }

  private static String node(Path file) throws IOException {
    return TextFiles.read(file).strip();
  }

  /**
   * Checks that a node of a cluster has its data directory.
   *
   * @throws ConfigException if the directory is missing or has other data; the message says what to
   *     do
   */
  static void check(Optional<Path> settings, MailraftConfig config)
      throws ConfigException, IOException {
    Optional<Path> file = existing(settings);
    if (file.isEmpty() || config.cluster().peers().size() > 1) {
      return;
    }
    String node = node(file.get());
    Path data = config.node().dataDir();
    // A queue without a certificate is not enough: an older one can lie below the mount point.
    // A joined node that has lost only the settings from its cluster has the default name.
    if (Files.isReadable(MembershipFile.in(data))
        || (hasClusterData(config) && node.equals(config.node().id()))) {
      return;
    }
    throw new ConfigException(
        """
        this machine is node %s of a cluster, but %s does not have the data of this node
        - If the data directory is on another disk, mount it.
        - If the data is lost, run "mailraft node token" on another node, and here %s.
        - If the other nodes are no majority, as in a cluster of two, first continue with one of them: "mailraft node recover". Then run "mailraft node token" there, and here %s.
        - To start a new cluster, as for a restore, or if you have removed cluster.tls from a single node, delete %s.\
        """
            .formatted(
                node,
                data.toAbsolutePath(),
                ShellCommand.inQuotes("mailraft node join --replace %s", node),
                ShellCommand.inQuotes("mailraft node join --name %s", node),
                file.get()));
  }
}
