package io.mailraft.security.auth;

import io.mailraft.runtime.task.PeriodicTasks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks files for changes every second and reloads them. If the new content is invalid, one error
 * is logged, the previous content stays in use, and the next reload follows the next change.
 */
public final class FileWatcher {
  private static final Logger LOG = LoggerFactory.getLogger(FileWatcher.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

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

  /** Files that are loaded together, and their attributes at the last load. */
  private static final class WatchedFiles {
    private final String description;
    private final Supplier<List<Path>> files;
    private final Reload reload;
    private List<String> loadedStamps;

    WatchedFiles(String description, Supplier<List<Path>> files, Reload reload) {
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
        BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
        return file
            + " "
            + attributes.lastModifiedTime()
            + "/"
            + attributes.size()
            + "/"
            + attributes.fileKey();
      } catch (IOException e) {
        return "none"; // A missing file is a state too: its return is a change.
      }
    }

    void reloadIfChanged() {
      List<String> stamps = stamps();
      if (stamps.equals(loadedStamps)) {
        return;
      }
      loadedStamps = stamps;
      try {
        reload.reload();
        LOG.info("reloaded {}", description);
      } catch (IOException e) {
        LOG.error(
            "reload failed, previous content stays in use: {}: {}", description, e.getMessage());
      } catch (RuntimeException e) {
        LOG.error("reload failed, previous content stays in use: {}", description, e);
      }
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
    watched.add(new WatchedFiles(description, files, reload));
  }
}
