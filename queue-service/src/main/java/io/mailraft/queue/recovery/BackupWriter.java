package io.mailraft.queue.recovery;

import io.mailraft.api.backup.BackupEnd;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.SetDocument;
import io.mailraft.api.log.WriteEntries;
import io.mailraft.queue.control.ClusterDocument;
import io.mailraft.queue.control.DocumentHistory;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.queue.shard.OpenMessages;
import io.mailraft.queue.shard.Shard;
import io.mailraft.queue.statistics.StatisticsCollector;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Store;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.IntToLongFunction;

/**
 * Writer of the replicated state of the cluster as log records that create this state again.
 *
 * <p>The state of the control group is that of one moment. Queued messages are read in small
 * groups, so that the database can delete the content of delivered mail meanwhile.
 */
public final class BackupWriter {

  private static final long ENTRIES_BYTES = 256 << 10;
  private static final int MESSAGES = 100;

  /** Longest wait for the statistics, which follow the events by a few seconds. */
  private static final Duration COUNTS_TIMEOUT = Duration.ofSeconds(10);

  private final NodeReplicas replicas;
  private final StatisticsCollector statistics;

  public BackupWriter(NodeReplicas replicas, StatisticsCollector statistics) {
    this.replicas = replicas;
    this.statistics = statistics;
  }

  /** Receiver of the records. */
  public interface Output {
    /** Called first, when the content of the control group is fixed. */
    void begin() throws IOException, InterruptedException;

    /** Called for each record, in the order in which the records must be applied. Can block. */
    void add(Record record) throws IOException, InterruptedException;
  }

  /**
   * Writes all records.
   *
   * @param queue whether to include queued messages
   * @return numbers of written objects
   * @throws io.mailraft.replication.store.StoreException if the database was closed or replaced
   *     meanwhile
   */
  public BackupEnd write(boolean queue, Output output) throws IOException, InterruptedException {
    BackupEnd.Builder end = BackupEnd.newBuilder();
    statistics.awaitCounted(replicas.controlClient().group(), COUNTS_TIMEOUT);
    IntToLongFunction countedBefore;
    try (Store.Frozen state = replicas.controlClient().group().freeze()) {
      countedBefore = StatisticsCollector.countedBefore(state);
      output.begin();
      writeEntries(state, output, end);
      writeDocuments(new DocumentHistory(state), output, end);
    }
    if (queue) {
      for (Shard shard : replicas.shards()) {
        writeMessages(shard, countedBefore.applyAsLong(shard.number()), output, end);
      }
    }
    return end.build();
  }

  private void writeMessages(Shard shard, long countedBefore, Output output, BackupEnd.Builder end)
      throws IOException, InterruptedException {
    Optional<MessageId> last = Optional.empty();
    do {
      try (Store.Frozen state = replicas.shardClient(shard.number()).group().freeze()) {
        OpenMessages messages = new OpenMessages(shard::damaged, state);
        List<MessageId> page = messages.list(last, MESSAGES);
        for (MessageId id : page) {
          writeMessage(messages, id, countedBefore, output, end);
        }
        last = page.isEmpty() ? Optional.empty() : Optional.of(page.getLast());
      }
    } while (last.isPresent());
  }

  static void writeMessage(
      OpenMessages messages, MessageId id, long countedBefore, Output output, BackupEnd.Builder end)
      throws IOException, InterruptedException {
    Optional<Record> message = messages.message(id, countedBefore);
    if (message.isPresent()) {
      for (int chunk = 0; chunk < message.get().getStoreMessage().getChunks(); chunk++) {
        output.add(messages.chunk(id, chunk));
      }
      output.add(message.get());
      end.setMessages(end.getMessages() + 1);
      long deliveries =
          message.get().getStoreMessage().getRecipientsList().stream()
              .filter(recipient -> recipient.getEnded() == 0)
              .count();
      end.setDeliveries(end.getDeliveries() + deliveries);
    }
  }

  static void writeEntries(ReadView state, Output output, BackupEnd.Builder end)
      throws IOException, InterruptedException {
    List<EntryChange> page = KeyValueTable.export(state, Optional.empty(), ENTRIES_BYTES);
    while (!page.isEmpty()) {
      List<EntryChange> kept =
          page.stream().filter(entry -> entry.getBackup() != EntryBackup.BACKUP_OMITTED).toList();
      if (!kept.isEmpty()) {
        output.add(
            Record.newBuilder()
                .setWriteEntries(WriteEntries.newBuilder().addAllChanges(kept))
                .build());
        end.setEntries(end.getEntries() + kept.size());
      }
      page = KeyValueTable.export(state, Optional.of(page.getLast()), ENTRIES_BYTES);
    }
  }

  /**
   * Writes the newest version under the next number, because a new cluster may already have a
   * version 1. All versions follow as previous ones.
   */
  static void writeDocuments(DocumentHistory documents, Output output, BackupEnd.Builder end)
      throws IOException, InterruptedException {
    boolean newest = true;
    for (DocumentHistory.Version version : documents.versions()) {
      ClusterDocument document = documents.version(version.version()).orElseThrow();
      if (newest) {
        String comment = "version " + document.version() + " of a backup";
        output.add(record(document, document.version() + 1, comment, 0));
        newest = false;
      }
      output.add(record(document, document.version(), document.comment(), document.stampMillis()));
      end.setDocuments(end.getDocuments() + 1);
    }
  }

  private static Record record(
      ClusterDocument document, long version, String comment, long millis) {
    return Record.newBuilder()
        .setSetDocument(
            SetDocument.newBuilder()
                .setRestoredVersion(version)
                .setRestoredMillis(millis)
                .setYaml(document.yaml())
                .setAuthor(document.author())
                .setComment(comment)
                .putAllReroutes(document.reroutes()))
        .build();
  }
}
