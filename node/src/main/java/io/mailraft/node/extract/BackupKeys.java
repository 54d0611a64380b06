package io.mailraft.node.extract;

import io.mailraft.admin.BackupContent;
import io.mailraft.api.backup.BackupEnd;
import io.mailraft.api.backup.BackupHeader;
import io.mailraft.security.secrets.SecretsKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/** Search for the key that decrypts the secrets of a backup. */
final class BackupKeys {
  private BackupKeys() {}

  /**
   * Returns the key from the file that the operator has named, or else from the backup, or else
   * from the node on this machine; empty if none of them has it.
   *
   * @param end has keys only if a passphrase has authenticated them
   * @param ownFile key file of the node on this machine; can be missing
   * @throws IOException if the named file does not fit, or the backup was changed
   */
  static Optional<SecretsKey> find(
      BackupHeader header,
      BackupEnd end,
      Optional<Path> named,
      Path ownFile,
      Consumer<String> warnings)
      throws IOException {
    Optional<SecretsKey> included = SecretsKey.imported(Path.of("backup"), end.getKeysList());
    if (named.isPresent()) {
      SecretsKey key = SecretsKey.openExisting(named.get());
      if (!isKeyOf(key, header, end)) {
        if (end.getSecretsKeysList().stream().noneMatch(key::has)) {
          throw new IOException(
              "%s is not the key of this backup; use a copy of %s of node %s"
                  .formatted(named.get(), header.getSecretsKeyFile(), header.getNode()));
        }
        warnings.accept(
            "the backup was written without this key, so a change would not be noticed");
      }
      return Optional.of(key);
    }
    if (included.isPresent()) {
      return included;
    }
    for (Path file : new Path[] {ownFile, Path.of(header.getSecretsKeyFile())}) {
      Optional<SecretsKey> key = read(file, warnings);
      if (key.isPresent() && isKeyOf(key.get(), header, end)) {
        return key;
      }
    }
    return Optional.empty();
  }

  private static Optional<SecretsKey> read(Path file, Consumer<String> warnings) {
    if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
      return Optional.empty();
    }
    try {
      return Optional.of(SecretsKey.openExisting(file));
    } catch (IOException e) {
      warnings.accept(String.valueOf(e.getMessage()));
      return Optional.empty();
    }
  }

  /** Whoever can change a backup must not get mail signed. */
  private static boolean isKeyOf(SecretsKey key, BackupHeader header, BackupEnd end)
      throws IOException {
    Optional<Boolean> isAuthentic = BackupContent.isAuthentic(key, header, end);
    if (!isAuthentic.orElse(true)) {
      throw new IOException(
          "the backup is not authentic: it was changed after it was written; use another one");
    }
    return isAuthentic.isPresent();
  }
}
