package io.mailraft.security.domain;

import io.mailraft.config.value.DomainName;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.file.Reloads;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.runtime.tls.Pem;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Import of key files {@code DOMAIN.SELECTOR.pem} from a directory. A file is imported if it is
 * new, and its key was never removed. One thread imports.
 */
final class KeyFiles {
  private static final Logger LOG = LoggerFactory.getLogger(KeyFiles.class);
  private static final String SUFFIX = ".pem";
  private static final int FILE_BYTES_MAX = 64 << 10;

  /** Time after a change of the directory in which files may still be incomplete. */
  private static final Duration SETTLED_AFTER = Duration.ofMinutes(1);

  private final Path directory;
  private final Domains domains;

  /** Errors of the last import, by file or directory. */
  private volatile Map<Path, String> failures = Map.of();

  private Optional<FileTime> imported = Optional.empty();
  private long reloads = Reloads.count();

  KeyFiles(Path directory, Domains domains) {
    this.directory = directory;
    this.domains = domains;
  }

  /**
   * Imports new files if the directory was changed since the last import, after a failure, after a
   * reload, and after the stored keys have changed, because a restore replaces them.
   */
  void importNew() {
    long current = Reloads.count() + domains.store().keyChanges();
    if (reloads != current) {
      reloads = current;
      imported = Optional.empty();
    }
    Map<Path, String> failed = new TreeMap<>();
    try {
      FileTime changed = Files.getLastModifiedTime(directory);
      if (imported.filter(changed::equals).isPresent() && failures.isEmpty()) {
        return;
      }
      try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*" + SUFFIX)) {
        for (Path file : files) {
          importFile(file).ifPresent(error -> failed.put(file, error));
        }
      }
      boolean isSettled =
          changed
              .toInstant()
              .plus(SETTLED_AFTER)
              .isBefore(Instant.now()); // Time of the file system.
      imported = isSettled ? Optional.of(changed) : Optional.empty();
    } catch (NoSuchFileException e) {
      imported = Optional.empty(); // Most nodes have no such directory.
    } catch (IOException e) {
      failed.put(directory, e.toString());
    } catch (SecretsUnavailableException | QueueException e) {
      failed.put(directory, String.valueOf(e.getMessage()));
    }
    failures = failed;
  }

  /** Returns why the file cannot be imported. */
  private Optional<String> importFile(Path file)
      throws SecretsUnavailableException, QueueException {
    String name = String.valueOf(file.getFileName());
    String stem = name.substring(0, name.length() - SUFFIX.length());
    int dot = stem.lastIndexOf('.');
    Optional<String> domain = dot < 0 ? Optional.empty() : DomainName.of(stem.substring(0, dot));
    Optional<String> selector = DomainName.selector(stem.substring(dot + 1));
    if (domain.isEmpty() || selector.isEmpty()) {
      return Optional.of("the name must be DOMAIN.SELECTOR.pem");
    }
    try {
      long fileMillis = Files.getLastModifiedTime(file).toMillis();
      Optional<DkimKey> stored =
          domains.store().named(domain.get()).flatMap(found -> found.key(selector.get()));
      if (stored.filter(key -> key.stored().getCreatedMillis() >= fileMillis).isPresent()) {
        return Optional.empty();
      }
      if (Files.size(file) > FILE_BYTES_MAX) {
        throw new IOException("too large for a key");
      }
      DkimKey key = domains.importFile(domain.get(), selector.get(), Pem.read(file));
      if (stored.isEmpty()) {
        LOG.info("DKIM key imported domain={} selector={}", domain.get(), key.selector());
        if (domains.get(domain.get()).owners().isEmpty()) {
          LOG.warn(
              "domain has no account as owner domain={}: clients that log in cannot send from it until you run {}, or '*' for all",
              domain.get(),
              ShellCommand.inQuotes("mailraft domain set %s --account NAME", domain.get()));
        }
      }
      return Optional.empty();
    } catch (FileSystemException e) {
      return Optional.of(e.toString()); // Its message is only the name of the file.
    } catch (IOException | AccountException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /** Adds the failures of the last import. */
  void check(Findings findings) {
    failures.forEach((path, error) ->
        findings.add(
            Problem.ofNode(Kind.FILE, Severity.WARNING, "Cannot import DKIM keys from " + path)
                .withCause(error)
                .withRemedy("correct or delete the file; the node tries again by itself")));
  }
}
