package io.mailraft.security.auth;

import io.mailraft.runtime.file.Reloads;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.runtime.task.PeriodicTasks;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks files for changes every second and reloads them, also on a {@linkplain Reloads request}.
 * If the new content is invalid or unreadable, the previous content stays in use, and the failure
 * is a problem of the node. The reload is then repeated every five seconds, because its cause can
 * be outside of the files, like the permissions of a directory.
 */
public final class FileWatcher {
  private static final Logger LOG = LoggerFactory.getLogger(FileWatcher.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final long RETRY_NANOS = Duration.ofSeconds(5).toNanos();

  private final List<WatchedFiles> watched = new CopyOnWriteArrayList<>();

  /** Loads one group of files. */
  @FunctionalInterface
  public interface Reload {
    /**
     * Reads the files.
     *
     * @throws IOException if their content is invalid or unreadable
     */
    void reload() throws IOException;
  }

  /** Loads one group of files, of which a part can stay without effect. */
  @FunctionalInterface
  public interface PartialReload {
    /**
     * Reads the files.
     *
     * @return false if not all is in force; the implementation has then reported the rest
     * @throws IOException if their content is invalid or unreadable
     */
    boolean reload() throws IOException;
  }

  /** Files that are loaded together, and their attributes at the last load. */
  private static final class WatchedFiles {
    private final String description;
    private final Supplier<List<Path>> files;
    private final PartialReload reload;
    private List<String> loadedStamps;
    private long reloads = Reloads.count();
    private long retryNanos;
    private volatile Optional<String> failure = Optional.empty();

    WatchedFiles(String description, Supplier<List<Path>> files, PartialReload reload) {
      this.description = description;
      this.files = files;
      this.reload = reload;
      this.loadedStamps = stamps();
    }

    private List<String> stamps() {
      return files.get().stream().map(WatchedFiles::stamp).toList();
    }

    private static String stamp(Path file) {
      try {
        return file
            + " "
            + Files.readAttributes(file, "unix:lastModifiedTime,size,fileKey,mode,uid,gid");
      } catch (IOException e) {
        return "none"; // A missing file is a state too: its return is a change.
      }
    }

    void reloadIfChanged() {
      List<String> stamps = stamps();
      boolean isRetry = failure.isPresent() && System.nanoTime() - retryNanos >= 0;
      boolean isRequested = reloads != Reloads.count();
      if (stamps.equals(loadedStamps) && !isRetry && !isRequested) {
        return;
      }
      reloads = Reloads.count();
      loadedStamps = stamps;
      try {
        if (reload.reload()) {
          LOG.info("reloaded {}", description);
        }
        failure = Optional.empty();
      } catch (IOException | RuntimeException e) {
        onFailure(e, isRequested);
      }
    }

    private void onFailure(Exception e, boolean isRequested) {
      // The message of a FileSystemException can be only the name of the file.
      boolean hasText = e instanceof IOException && !(e instanceof FileSystemException);
      String error = hasText ? String.valueOf(e.getMessage()) : e.toString();
      if (isRequested || !failure.equals(Optional.of(error))) {
        LOG.atError()
            .setCause(e instanceof IOException ? null : e)
            .log("reload failed, previous content stays in use: {}: {}", description, error);
      }
      failure = Optional.of(error);
      retryNanos = System.nanoTime() + RETRY_NANOS;
    }

    private Problem problem(String error) {
      String text = "Cannot load the " + description + "; the previous content stays in use";
      return Problem.ofNode(Kind.FILE, Severity.WARNING, text)
          .withCause(error)
          .withRemedy(
              "correct the file or its permissions before the next restart; the node tries again by itself");
    }
  }

  /**
   * Starts the task that checks the files.
   *
   * @param name name of the task
   */
  public FileWatcher(String name, PeriodicTasks tasks) {
    tasks.every(name, INTERVAL, INTERVAL, () -> watched.forEach(WatchedFiles::reloadIfChanged));
  }

  /**
   * Adds files that are reloaded together.
   *
   * @param description name of the files in log lines
   */
  void add(String description, List<Path> files, Reload reload) {
    add(description, () -> files, reload);
  }

  /**
   * Adds files that are reloaded together.
   *
   * @param files returns the files that exist now
   */
  public void add(String description, Supplier<List<Path>> files, Reload reload) {
    addPartial(
        description,
        files,
        () -> {
          reload.reload();
          return true;
        });
  }

  /** Like {@link #add(String, Supplier, Reload)}, for files of which a part can have no effect. */
  public void addPartial(String description, Supplier<List<Path>> files, PartialReload reload) {
    watched.add(new WatchedFiles(description, files, reload));
  }

  /** Adds a problem for each group of files whose last reload has failed. */
  public void check(Findings findings) {
    watched.forEach(files -> files.failure.map(files::problem).ifPresent(findings::add));
  }
}
