package io.mailraft.node;

import io.mailraft.admin.BackupContent;
import io.mailraft.config.LoadedConfig;
import io.mailraft.config.MailraftConfig;
import io.mailraft.queue.recovery.StoppedBackup;
import io.mailraft.queue.recovery.StoppedQueue;
import io.mailraft.security.secrets.SecretsKey;
import java.io.Closeable;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Part of {@code mailraft backup --data-dir} that needs the libraries of a node. It writes the
 * unencrypted backup to standard output, and what it cannot read to standard error.
 */
@Command(name = "read-data", description = "Used by \"mailraft backup --data-dir\".")
final class ReadDataCommand extends LocalCommand {
  @Option(names = "--with-keys", description = "Includes the key for secrets.")
  private boolean withKeys;

  @Override
  int run(LoadedConfig loaded, PrintStream out, PrintStream err)
      throws IOException, InterruptedException {
    MailraftConfig config = loaded.config();
    Path data = config.node().dataDir();
    if (StoppedQueue.directory(Node.settings(config)).isEmpty()) {
      throw new IOException(
          data + " has no directory raft that this user can read; name the node.dataDir of a node");
    }
    StoppedQueue.checkBaseline(data);
    try (Closeable _ = DataDirectoryLock.share(data)) {
      BackupContent content =
          new BackupContent(
              config,
              Version.text(),
              InstantSource.system().millis(),
              key(config.secretsKeyFile(), err),
              withKeys,
              part -> {
                part.writeTo(out);
                if (out.checkError()) {
                  throw new IOException("the backup was cancelled");
                }
              });
      content.end(
          new StoppedBackup(Node.settings(config), err::println).write(content.header(), content));
    }
    return OK;
  }

  private static Optional<SecretsKey> key(Path file, PrintStream err) {
    try {
      return Optional.of(SecretsKey.openExisting(file));
    } catch (IOException e) {
      err.println(
          "mailraft: warning: the backup is not authenticated, because "
              + file
              + " is missing, damaged, or open to other users; each node has a copy of this key");
      return Optional.empty();
    }
  }
}
