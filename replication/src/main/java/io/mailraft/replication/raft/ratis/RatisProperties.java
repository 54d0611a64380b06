package io.mailraft.replication.raft.ratis;

import io.mailraft.replication.raft.RaftHostSettings;
import io.mailraft.runtime.memory.HeapShare;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;

/**
 * Settings of Ratis, and their memory budget.
 *
 * <p>A node must work with a heap of 256 MiB. The largest record, {@link #RECORD_BYTES_MAX}, has 8
 * MiB (a message with 10,000 long addresses). A usual entry has at most about 1 MiB. One busy group
 * then uses at most:
 *
 * <ul>
 *   <li>log entries in memory: the open segment and one closed segment, see {@link #setSegments}.
 *       Small entries, like those of the control group, need several times as much heap. In
 *       addition, a few hundred bytes for each other entry in the log, of which there are about
 *       {@value SnapshotSchedule#ENTRIES_MAX};
 *   <li>entries that a follower has received and not applied: an eighth of the heap (see {@code
 *       UnappliedBacklog});
 *   <li>proposals that wait or are in progress: an eighth of the heap (see {@code Proposer});
 *   <li>requests to each follower: 2, usually of 1 MiB, and of 8 MiB if there are large entries.
 *       The write queue of the log refers to the entries of the segments;
 *   <li>outside of the heap: the log's write buffer of 9 MiB, and the buffers of gRPC.
 * </ul>
 *
 * <p>The entries of the control group are small, so it needs little memory. Databases use memory
 * outside of the heap.
 */
public final class RatisProperties {
  /** Largest record that can be proposed, in bytes. */
  public static final int RECORD_BYTES_MAX = 8 << 20;

  /**
   * Size of all records of an entry with more than one record, in bytes. Four message chunks of 256
   * KiB fit, with their overhead.
   */
  public static final int ENTRY_BYTES_MAX = (1 << 20) + (1 << 12);

  /** Maximum number of records in an entry. */
  public static final int ENTRY_RECORDS_MAX = 4096;

  /** Largest entry with the overhead that Ratis adds, in bytes. */
  public static final int APPEND_BYTES_MAX = RECORD_BYTES_MAX + (1 << 16);

  private static final int WRITE_BUFFER_BYTES = RECORD_BYTES_MAX + (1 << 20);
  private static final int GRPC_MESSAGE_BYTES_MAX = APPEND_BYTES_MAX + (2 << 20);

  /**
   * Usual size of a log segment. The heap holds the content of the open segment, and small entries
   * need several times their size there. Smaller segments would be replaced more often under load.
   */
  private static final int SEGMENT_BYTES_MAX = 8 << 20;

  private static final int SEGMENT_BYTES_MIN = 256 << 10;

  /**
   * Bytes by which the log file grows in advance. They are filled with zeros, so that a commit need
   * not change the length of the file. Ratis adds larger entries by their size, and their zeros are
   * overwritten before the sync. So with this small value, few zeros reach the disk under load.
   */
  private static final int PREALLOCATED_BYTES = 64 << 10;

  private static final int CACHED_SEGMENTS_MAX = 1;
  private static final int SNAPSHOT_CHUNK_BYTES = 1 << 20;

  /**
   * Requests in progress to a follower. One entry is in progress at a time, or two large ones (see
   * {@code Proposer}). While a follower catches up, each request can be as large as the largest
   * record, on both sides.
   */
  private static final int OUTSTANDING_APPENDS_MAX = 2;

  /** Maximum number of entries in a request, so that usual entries do not add up to a large one. */
  private static final int APPEND_ENTRIES_MAX = 32;

  private static final int OUTSTANDING_CHUNKS_MAX = 4;

  /**
   * Entries before a snapshot that stay in the log: more than are in progress to a follower that
   * keeps up.
   */
  public static final long KEPT_ENTRIES = 64;

  /**
   * Ratis closes a server after a long pause of the process. This value prevents that; the node
   * steps down as leader instead.
   */
  private static final Duration NEVER = Duration.ofDays(365);

  /** Longest election timeout that the arithmetic of Ratis supports, approximately. */
  private static final Duration TIMEOUT_MAX = Duration.ofDays(20);

  /** Time after the start until a node without peers elects itself. */
  private static final Duration SINGLE_NODE_TIMEOUT = Duration.ofMillis(20);

  private static final Duration RETRY_CACHE_EXPIRY = Duration.ofSeconds(2);

  /** Settings that could lose acknowledged data, with their only safe value. */
  private static final Map<String, String> REQUIRED =
      Map.of(
          RaftServerConfigKeys.Log.ASYNC_FLUSH_ENABLED_KEY, "false",
          RaftServerConfigKeys.Log.UNSAFE_FLUSH_ENABLED_KEY, "false",
          RaftServerConfigKeys.Log.USE_MEMORY_KEY, "false",
          RaftServerConfigKeys.Log.APPEND_ENTRIES_COMPOSE_ENABLED_KEY, "false",
          RaftServerConfigKeys.Log.StateMachineData.CACHING_ENABLED_KEY, "false",
          RaftServerConfigKeys.Log.StateMachineData.SYNC_KEY, "true",
          RaftServerConfigKeys.Log.CORRUPTION_POLICY_KEY, "EXCEPTION",
          RaftServerConfigKeys.LeaderElection.PRE_VOTE_KEY, "true");

  private RatisProperties() {}

  /** Creates the settings of a node. */
  public static RaftProperties of(RaftHostSettings settings) {
    RaftProperties properties = new RaftProperties();
    setElections(properties, settings.electionTimeout(), settings.peers().size() == 1);
    setLog(properties);
    setAppender(properties, settings.electionTimeout());
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, false);
    RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(properties, false);
    RaftServerConfigKeys.Snapshot.setTriggerWhenRemoveEnabled(properties, false);
    RaftServerConfigKeys.RetryCache.setExpiryTime(properties, time(RETRY_CACHE_EXPIRY));
    RaftConfigKeys.Rpc.setType(properties, new RaftTransport());
    GrpcConfigKeys.Server.setHost(properties, settings.listenAddress().host());
    GrpcConfigKeys.Server.setPort(properties, settings.listenAddress().port());
    GrpcConfigKeys.setMessageSizeMax(properties, SizeInBytes.valueOf(GRPC_MESSAGE_BYTES_MAX));
    GrpcConfigKeys.setFlowControlWindow(properties, SizeInBytes.valueOf(4 << 20));
    GrpcConfigKeys.Server.setLeaderOutstandingAppendsMax(properties, OUTSTANDING_APPENDS_MAX);
    // A follower can delay requests with entries (see UnappliedBacklog). Heartbeats must not wait
    // behind them.
    GrpcConfigKeys.Server.setHeartbeatChannel(properties, true);
    rejectUnsafe(properties, System.getProperties());
    return properties;
  }

  /**
   * Rejects settings that could lose acknowledged messages.
   *
   * @throws IllegalArgumentException with the name of the setting and its only safe value
   */
  static void rejectUnsafe(RaftProperties properties, Properties system) {
    REQUIRED.forEach((key, value) -> {
      reject(key, value, properties.get(key), "the Raft settings");
      reject(key, value, system.getProperty(key), "the system properties");
    });
  }

  private static void reject(String key, String required, @Nullable String actual, String where) {
    if (actual != null && !actual.strip().equalsIgnoreCase(required)) {
      throw new IllegalArgumentException(
          key
              + "="
              + actual
              + " in "
              + where
              + " could lose acknowledged mail; remove it or set it to "
              + required);
    }
  }

  /** Sets the directory that contains the directories of the groups. */
  public static void setStorageDirectory(RaftProperties properties, Path directory) {
    RaftServerConfigKeys.setStorageDir(properties, List.of(new File(directory.toString())));
  }

  /**
   * Sets the size of log segments for the groups that are opened next. Many shards get smaller
   * segments, because clients can fill those of all shards (I13).
   *
   * @param groups number of groups of this node; one of them is the control group, which needs
   *     little
   */
  public static void setSegments(RaftProperties properties, int groups) {
    long segments = (CACHED_SEGMENTS_MAX + 1L) * Math.max(1, groups - 1);
    long bytes =
        Math.clamp(HeapShare.LOG_SEGMENTS.limit() / segments, SEGMENT_BYTES_MIN, SEGMENT_BYTES_MAX);
    HeapShare.LOG_SEGMENTS.observe(properties, _ -> segments * bytes);
    RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf(bytes));
    RaftServerConfigKeys.Log.setSegmentCacheSizeMax(
        properties, SizeInBytes.valueOf(CACHED_SEGMENTS_MAX * bytes));
  }

  private static void setElections(
      RaftProperties properties, Duration timeout, boolean singleNode) {
    if (singleNode) {
      // No other node can be the leader.
      RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, time(SINGLE_NODE_TIMEOUT));
      RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, time(SINGLE_NODE_TIMEOUT));
    }
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, time(timeout));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, time(timeout.multipliedBy(2)));
    RaftServerConfigKeys.LeaderElection.setPreVote(properties, true);
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
        properties, time(timeout.multipliedBy(2)));
    RaftServerConfigKeys.setCloseThreshold(properties, time(NEVER));
  }

  /** Prevents elections by this node: it follows any leader and never requests votes. */
  public static void disableElections(RaftProperties properties) {
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, time(TIMEOUT_MAX));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, time(TIMEOUT_MAX));
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, time(TIMEOUT_MAX));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, time(TIMEOUT_MAX));
  }

  private static void setLog(RaftProperties properties) {
    RaftServerConfigKeys.Log.setUseMemory(properties, false);
    RaftServerConfigKeys.Log.setUnsafeFlushEnabled(properties, false);
    RaftServerConfigKeys.Log.setAsyncFlushEnabled(properties, false);
    // The patch append-lock appends on the thread of the request.
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
    RaftServerConfigKeys.Log.setCorruptionPolicy(
        properties, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
    RaftServerConfigKeys.Log.StateMachineData.setSync(properties, true);
    RaftServerConfigKeys.Log.StateMachineData.setCachingEnabled(properties, false);
    // An extra entry for each new commit index would double the number of fsyncs.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
    RaftServerConfigKeys.Log.setPreallocatedSize(
        properties, SizeInBytes.valueOf(PREALLOCATED_BYTES));
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, CACHED_SEGMENTS_MAX);
    RaftServerConfigKeys.Log.setWriteBufferSize(
        properties, SizeInBytes.valueOf(WRITE_BUFFER_BYTES));
    RaftServerConfigKeys.Log.setQueueByteLimit(
        properties, SizeInBytes.valueOf(2L * WRITE_BUFFER_BYTES));
    RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
    RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
    RaftServerConfigKeys.Log.setPurgePreservationLogNum(properties, KEPT_ENTRIES);
    RaftServerConfigKeys.Write.setByteLimit(
        properties, SizeInBytes.valueOf(4L * WRITE_BUFFER_BYTES));
  }

  private static void setAppender(RaftProperties properties, Duration electionTimeout) {
    // If a follower fails during the transfer of a snapshot, Ratis notices only after this timeout,
    // times the limit.
    GrpcConfigKeys.Server.setInstallSnapshotRequestElementLimit(properties, OUTSTANDING_CHUNKS_MAX);
    GrpcConfigKeys.Server.setInstallSnapshotRequestTimeout(
        properties, time(electionTimeout.multipliedBy(2)));
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(
        properties, SizeInBytes.valueOf(APPEND_BYTES_MAX));
    RaftServerConfigKeys.Log.Appender.setBufferElementLimit(properties, APPEND_ENTRIES_MAX);
    RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(
        properties, SizeInBytes.valueOf(SNAPSHOT_CHUNK_BYTES));
    RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(properties, true);
    RaftServerConfigKeys.Log.Appender.setWaitTimeMin(properties, TimeDuration.ZERO);
    // The default delays of Ratis grow to five seconds. A node that has returned would receive
    // nothing for that time.
    RaftServerConfigKeys.Log.Appender.setRetryPolicy(properties, "10ms,10, 200ms,1000000");
  }

  private static TimeDuration time(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
  }
}
