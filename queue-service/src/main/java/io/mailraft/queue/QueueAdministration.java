package io.mailraft.queue;

import io.mailraft.api.admin.SampleStatistics;
import io.mailraft.api.link.Explain;
import io.mailraft.api.link.Explained;
import io.mailraft.api.stored.StoredIncidents;
import io.mailraft.queue.cluster.DocumentConfirmation;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.recovery.BackupWriter;
import io.mailraft.queue.recovery.ShardRecovery;
import io.mailraft.queue.selection.ExpectedReceivers;
import io.mailraft.queue.selection.QueueScans;
import io.mailraft.queue.selection.SelectionList;
import io.mailraft.queue.selection.SelectionOperations;
import io.mailraft.queue.statistics.StatisticsCollector;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** What only the admin API needs, in addition to the other views. Thread-safe. */
public interface QueueAdministration extends ClusterMembership, QueueMessages, QueueStatus {
  /** Returns a writer of the replicated state. */
  BackupWriter backup();

  /** Returns the recovery of single shards. */
  ShardRecovery shardRecovery();

  /** Returns the confirmation of the cluster document. */
  DocumentConfirmation documentConfirmation();

  /** Returns the operations on selections of deliveries. */
  SelectionOperations selectionOperations();

  /** Returns lists of selected deliveries. */
  SelectionList selections();

  /** Returns the receivers of mail without an attempt. The node sets their DNS lookup. */
  ExpectedReceivers expectedReceivers();

  /** Returns the scans that count the queue by age, site, source and account. */
  QueueScans scans();

  /** See {@link StatisticsCollector#addSamples}. */
  void addSampleStatistics(List<SampleStatistics> samples) throws QueueException;

  /** Asks a node what a delivery waits for. Completes exceptionally if the node is unreachable. */
  CompletableFuture<Explained> explain(String node, Explain request);

  /** Returns the incidents of a message, which has none after its end. */
  StoredIncidents incidents(MessageId id);
}
