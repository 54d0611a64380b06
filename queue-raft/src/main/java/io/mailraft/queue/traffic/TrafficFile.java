package io.mailraft.queue.traffic;

import io.mailraft.api.local.SavedTraffic;
import io.mailraft.runtime.file.DurableFiles;
import io.mailraft.runtime.task.PeriodicTasks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** File with the results of the last hour. It is replaced every minute, and when the node stops. */
public final class TrafficFile implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TrafficFile.class);
  private static final Duration INTERVAL = Duration.ofMinutes(1);

  private final Path file;
  private final TrafficHistory history;
  private SavedTraffic last = SavedTraffic.getDefaultInstance();

  private TrafficFile(Path file, TrafficHistory history) {
    this.file = file;
    this.history = history;
  }

  /** Reads the file. If that fails, the history is empty, and mail is not affected. */
  public static TrafficFile open(Path file) {
    if (Files.exists(file)) {
      try {
        return new TrafficFile(
            file, new TrafficHistory(SavedTraffic.parseFrom(DurableFiles.read(file))));
      } catch (IOException e) {
        LOG.warn("rates of the last hour are lost, counting again error=\"{}\"", e.getMessage());
      }
    }
    return new TrafficFile(file, new TrafficHistory());
  }

  /** Returns the history. */
  public TrafficHistory history() {
    return history;
  }

  /** Starts to save the history. */
  public void start(PeriodicTasks tasks) {
    tasks.every("traffic-file", INTERVAL, INTERVAL, this::save);
  }

  private synchronized void save() throws IOException {
    SavedTraffic now = history.save();
    if (!now.equals(last)) {
      DurableFiles.replace(file, ByteBuffer.wrap(now.toByteArray()));
      last = now;
    }
  }

  /** Saves the history a last time. Call after the replicas have stopped. */
  @Override
  public void close() {
    try {
      save();
    } catch (IOException e) {
      LOG.warn("cannot save the rates of the last hour error=\"{}\"", e.getMessage());
    }
  }
}
