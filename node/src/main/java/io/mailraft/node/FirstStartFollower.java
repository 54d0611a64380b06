package io.mailraft.node;

import io.mailraft.config.LoadedConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.IneffectiveSetting;
import io.mailraft.queue.Queue;
import io.mailraft.queue.control.ClusterDocument;
import io.mailraft.runtime.task.PeriodicTasks;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Repeats {@link FirstStartSettings} on a running node, and stores its record. Thread-safe. */
final class FirstStartFollower implements SettingsFollower.Cluster {
  private static final Logger LOG = LoggerFactory.getLogger(FirstStartFollower.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final Queue queue;
  private final Path dataDirectory;

  /** The refresh for the newest version of the document. */
  private final SortedMap<Long, CompletableFuture<Void>> refreshes = new TreeMap<>();

  private volatile Optional<FirstStartSettings> last = Optional.empty();
  private LoadedConfig loaded;
  private List<Object> compared = List.of();
  private Map<String, String> record;
  private Map<String, String> stored;
  private String nodeOptions = "";
  private boolean hasWarned;

  FirstStartFollower(LoadedConfig loaded, Queue queue) throws IOException {
    this.loaded = loaded;
    this.queue = queue;
    this.dataDirectory = loaded.config().node().dataDir();
    this.record = SettingsRecord.FIRST_START.read(dataDirectory);
    this.stored = record;
  }

  /** Begins to compare. The node must have joined its cluster. */
  void start(PeriodicTasks tasks) {
    queue.changes().addDerivedState(this::awaitDocument);
    awaitDocument();
    tasks.every("first-start-settings", INTERVAL, INTERVAL, this::refresh);
  }

  /** Lets {@code config check} see a change at once. A hung disk must not delay the change. */
  private void awaitDocument() {
    long version = queue.documents().present().version();
    CompletableFuture<Void> refreshed;
    synchronized (refreshes) {
      refreshes.headMap(version).clear();
      refreshed = refreshes.computeIfAbsent(version, _ -> refreshAsync());
    }
    refreshed.join();
  }

  private CompletableFuture<Void> refreshAsync() {
    return CompletableFuture.runAsync(this::refresh, Thread::startVirtualThread)
        .exceptionally(failure -> {
          LOG.debug("cannot compare the settings; the periodic task tries again", failure);
          return null;
        })
        .completeOnTimeout(null, INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Sets the end of a proposed command that selects this node. */
  synchronized void setNodeOptions(String options) {
    nodeOptions = options;
    compared = List.of();
  }

  @Override
  public boolean decides(String key) {
    return last.filter(settings -> settings.covers(key)).isPresent();
  }

  @Override
  public synchronized void compare(LoadedConfig next) {
    loaded = next;
    compared = List.of();
    refresh();
  }

  @Override
  public List<IneffectiveSetting> ineffective() {
    return last.map(FirstStartSettings::ineffective).orElse(List.of());
  }

  private synchronized void refresh() {
    ClusterDocument document = queue.documents().present();
    long version = document.version();
    List<Object> state = List.of(version, queue.members().current(), queue.members().shards());
    try {
      if (version > 0 && !state.equals(compared)) {
        compareWith(document);
        compared = state;
      }
      if (!record.equals(stored)) {
        SettingsRecord.FIRST_START.write(dataDirectory, record);
        stored = record;
      }
      hasWarned = false;
    } catch (ConfigException e) {
      LOG.warn("record of the settings is damaged, deriving it again: {}", e.getMessage());
      record = Map.of();
    } catch (IOException e) {
      if (!hasWarned) {
        LOG.warn("cannot store the record of the settings, retrying: {}", FailureText.of(e));
      }
      hasWarned = true;
    }
  }

  private void compareWith(ClusterDocument document) throws ConfigException, IOException {
    Map<String, String> previous =
        new HashMap<>(
            FirstStartSettings.isComplete(record)
                ? record
                : FirstStartSettings.derive(loaded, queue.documents().all()));
    previous.put(FirstStartSettings.DOCUMENT, document.yaml());
    FirstStartSettings settings =
        new FirstStartSettings(
            loaded, previous, queue.members().current(), queue.members().shards(), nodeOptions);
    record = settings.record();
    last = Optional.of(settings);
  }
}
