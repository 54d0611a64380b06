package io.mailraft.queue;

import io.mailraft.api.link.Explain;
import io.mailraft.api.link.Explained;
import io.mailraft.api.log.NodeAddresses;
import io.mailraft.config.node.ClusterConfig;
import io.mailraft.config.node.NodeConfig;
import io.mailraft.config.node.QueueConfig;
import io.mailraft.config.node.TimelineConfig;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.value.HostPort;
import io.mailraft.demo.FreePorts;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.statistics.StatisticsCollector;
import io.mailraft.replication.FatalErrorCheck;
import io.mailraft.runtime.task.PeriodicTasks;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Creates the queue of a single-node cluster. */
public final class LoneQueue {
  /** Version of the rules for refusals that the node reports. */
  public static final int REPLY_RULES = 7;

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final long HISTORY_BYTES_MAX = 64 << 20;

  private LoneQueue() {}

  /** Node that delivers nothing. */
  private static final class IdleHost implements Queue.Host {
    @Override
    public void onAssignment(NodeAssignment assignment) {
      // Nothing to apply.
    }

    @Override
    public boolean isAssignmentApplied() {
      return true;
    }

    @Override
    public CompletableFuture<Explained> explain(Explain question) {
      return CompletableFuture.completedFuture(Explained.getDefaultInstance());
    }
  }

  /** Returns a started queue that delivers nothing. */
  public static Queue start(Path directory) throws Exception {
    return start(directory, 1);
  }

  /** Like {@link #start(Path)}, with a number of shards. */
  public static Queue start(Path directory, int shards) throws Exception {
    return start(directory, shards, HISTORY_BYTES_MAX);
  }

  /** Like {@link #start(Path, int)}, with a limit for the size of the history. */
  public static Queue start(Path directory, int shards, long historyBytesMax) throws Exception {
    Queue queue = open(directory, shards, historyBytesMax);
    queue.start(_ -> {}, new IdleHost());
    QueueCluster.awaitStart(queue);
    return queue;
  }

  /** Returns the collector that the queue runs by itself. It waits while its monitor is held. */
  public static StatisticsCollector statisticsCollector(Queue queue) {
    return queue.statisticsCollector();
  }

  /** Returns a further collector of the statistics, like that of a former leader. */
  public static StatisticsCollector newStatisticsCollector(Queue queue) {
    return queue.newStatisticsCollector();
  }

  /** Returns a queue that is not started. */
  public static Queue open(Path directory) throws IOException {
    return open(directory, 1, HISTORY_BYTES_MAX);
  }

  private static Queue open(Path directory, int shards, long historyBytesMax) throws IOException {
    return Queue.open(
        new QueueSettings(
            new NodeConfig(
                "n1",
                "",
                directory,
                List.of(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty()),
            new ClusterConfig(
                "test",
                shards,
                ClusterConfig.REPLICAS,
                Map.of("n1", new HostPort("127.0.0.1", FreePorts.free(1).getFirst())),
                Optional.empty(),
                Optional.empty(),
                directory.resolve("cluster.secret"),
                Duration.ofMillis(300),
                Duration.ofSeconds(1)),
            new QueueConfig(
                TIMEOUT,
                TIMEOUT,
                Duration.ofHours(1),
                64 << 20,
                Optional.of(32L << 20),
                1 << 20,
                Duration.ofDays(1),
                new TimelineConfig(Duration.ofDays(7), historyBytesMax)),
            ReceiverSettings.BUILT_IN,
            NodeAddresses.newBuilder().setReplyRules(REPLY_RULES).build(),
            "zones: {}\n"),
        InstantSource.system(),
        new PeriodicTasks(),
        FatalErrorCheck.ERRORS);
  }
}
