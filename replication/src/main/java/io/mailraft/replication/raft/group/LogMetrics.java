package io.mailraft.replication.raft.group;

import io.mailraft.runtime.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.metrics.RaftLogMetricsBase;
import org.apache.ratis.server.metrics.SegmentedRaftLogMetrics;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;

/** Size of the log of a replica, and counters since the start. */
public final class LogMetrics {
  private static final String APPLICATION = "ratis";

  private final AtomicLong entries = new AtomicLong();
  private final AtomicLong bytes = new AtomicLong();

  /**
   * Prevents that Ratis registers its metrics with JMX, as it does without any reporter. Nothing
   * reads them there, and the registration delays the start of a node.
   */
  public static void disableJmx() {
    MetricRegistries.global().addReporterRegistration(LogMetrics::omit, LogMetrics::omit);
  }

  private static void omit(RatisMetricRegistry registry) {
    // The nodes have metrics of their own.
  }

  /** Counts an applied entry. */
  void onApplied(long entryBytes) {
    entries.lazySet(entries.get() + 1); // One thread applies.
    bytes.lazySet(bytes.get() + entryBytes);
  }

  long entries() {
    return entries.get();
  }

  long bytes() {
    return bytes.get();
  }

  /** Returns the number of fsyncs of the log, as counted by Ratis. */
  static long fsyncs(RaftGroupMemberId member) {
    return MetricRegistries.global()
        .get(
            new MetricRegistryInfo(
                member.toString(),
                APPLICATION,
                RaftLogMetricsBase.RATIS_LOG_WORKER_METRICS,
                RaftLogMetricsBase.RATIS_LOG_WORKER_METRICS_DESC))
        .map(LogMetrics::flushes)
        .orElse(0L);
  }

  private static long flushes(RatisMetricRegistry registry) {
    return registry.counter(SegmentedRaftLogMetrics.RAFT_LOG_FLUSH_COUNT).getCount();
  }

  /** Returns the number of entries in the log. */
  static long length(RaftServer.Division division) {
    RaftLog log = division.getRaftLog();
    TermIndex last = log.getLastEntryTermIndex();
    return last == null ? 0 : Math.max(0, last.getIndex() - log.getStartIndex() + 1);
  }

  /**
   * Returns the size of the files in a directory. Files that are deleted meanwhile are not counted.
   */
  static long size(Path directory) {
    long sum = 0;
    try {
      for (Path file : DurableFiles.list(directory)) {
        sum += Files.exists(file) ? Files.size(file) : 0;
      }
    } catch (IOException e) {
      return sum; // Only a metric; the next reading is complete again.
    }
    return sum;
  }
}
