package io.mailraft.queue.recovery;

import static io.mailraft.queue.control.RestoreState.KEY;
import static io.mailraft.queue.control.RestoreState.NAMESPACE;

import com.google.protobuf.ByteString;
import io.mailraft.api.backup.BackupHeader;
import io.mailraft.api.backup.BackupRecord;
import io.mailraft.api.backup.StoredRestore;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.queue.cluster.ClusterDocuments;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.control.RestoreState;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.model.RestoreHold;
import io.mailraft.queue.replica.ChangeBarrier;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.replica.LeaderClient;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.queue.shard.Shard;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.Formats;
import io.mailraft.replication.store.ReadView;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Restore of a new cluster from a backup. Its records go through the logs, and can be applied
 * again, so that an interrupted restore can be repeated (I10).
 *
 * <p>The restore first stores its entry, which closes the cluster (I18). It then deletes what the
 * nodes have created by themselves, such as the domains of key files, and writes the records. Each
 * write of entries has the condition that the restore is still in this step, so a second command
 * with the same file does no harm.
 */
public final class BackupRestorer {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final long DELETED_BYTES = 64 << 10;

  /** Format level from which a backup says whether its statistics contain a message. */
  private static final int COUNTED_LEVEL = 2;

  private final NodeReplicas replicas;
  private final ClusterDocuments documents;
  private final KeyValueStore entries;
  private final ChangeBarrier changes;

  public BackupRestorer(
      NodeReplicas replicas,
      ClusterDocuments documents,
      KeyValueStore entries,
      ChangeBarrier changes) {
    this.replicas = replicas;
    this.documents = documents;
    this.entries = entries;
    this.changes = changes;
  }

  /** Returns the restore of this cluster; empty if it was not restored. */
  public Optional<StoredRestore> restore() {
    return entries.value(NAMESPACE, KEY);
  }

  /** Returns the {@link EventCursor#origin} of this cluster. */
  public String origin() {
    return restore().map(StoredRestore::getOrigin).orElse("");
  }

  /**
   * Begins a restore, or continues an interrupted one of the same backup.
   *
   * @throws QueueException if the cluster is in use, or an error prevents the restore
   */
  public void begin(BackupHeader backup, boolean withoutSecrets) throws QueueException {
    if (backup.getLevel() > Formats.LEVEL) {
      throw refused(
          "the backup was made by version " + backup.getVersion() + "; install it or a newer one");
    }
    if (backup.getQueue() && backup.getShards() > replicas.shards().size()) {
      throw refused(
          ("the backup needs %d shards, but this cluster has %d; add them with"
                  + " \"mailraft shard increase --to %d\", or create the cluster with"
                  + " cluster.shards: %d")
              .formatted(
                  backup.getShards(),
                  replicas.shards().size(),
                  backup.getShards(),
                  backup.getShards()));
    }
    var _ =
        entries.update(
            NAMESPACE, KEY, earlier -> Optional.of(begun(earlier, backup, withoutSecrets)));
    if (restore().filter(StoredRestore::getClearing).isPresent()) {
      clear();
    }
  }

  private StoredRestore begun(
      Optional<StoredRestore> earlier, BackupHeader backup, boolean withoutSecrets)
      throws QueueException {
    if (earlier.isEmpty()) {
      checkNew();
      return StoredRestore.newBuilder()
          .setOrigin(HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextInt()))
          .setBackup(backup)
          .setWithoutSecrets(withoutSecrets)
          .setClearing(true)
          .build();
    }
    String id = earlier.get().getBackup().getId();
    if (earlier.get().getComplete()) {
      throw refused(
          "this cluster was already restored from the backup of "
              + Instant.ofEpochMilli(earlier.get().getBackup().getCreatedMillis())
                  .truncatedTo(ChronoUnit.SECONDS));
    }
    if (!id.equals(backup.getId())) {
      throw refused(
          "the restore of backup %s is incomplete; repeat it, or create a new cluster"
              .formatted(id));
    }
    return earlier.get().toBuilder().setWithoutSecrets(withoutSecrets).build();
  }

  /** Deletes the entries of the new cluster. */
  private void clear() throws QueueException {
    changes.awaitAllNodes();
    Optional<String> use = use();
    if (use.isPresent()) {
      // A client was faster than the entry of the restore, unless another command has gone on.
      if (entries
          .update(NAMESPACE, KEY, found -> found.filter(it -> !it.getClearing()))
          .changed()) {
        throw inUse(use.get());
      }
    }
    for (List<EntryChange> page = KeyValueTable.export(view(), Optional.empty(), DELETED_BYTES);
        !page.isEmpty();
        page = KeyValueTable.export(view(), Optional.of(page.getLast()), DELETED_BYTES)) {
      write(
          StoredRestore::getClearing,
          page.stream()
              .filter(RestoreState::replaces)
              .map(entry -> entry.toBuilder().clearValue().setDelete(true).build())
              .toList());
    }
    var _ =
        entries.update(
            NAMESPACE, KEY, found -> found.map(it -> it.toBuilder().clearClearing().build()));
  }

  private ReadView view() {
    return replicas.controlClient().group().view();
  }

  /** Overwrites entries, unless the restore has left a step. */
  private void write(Predicate<StoredRestore> step, List<EntryChange> writes)
      throws QueueException {
    entries.commit(() ->
        entries
            .get(NAMESPACE, KEY)
            .filter(row -> !writes.isEmpty() && step.test(row.value()))
            .map(row ->
                Stream.concat(
                        Stream.of(row.renewal()),
                        writes.stream().map(change -> KeyValueTable.overwriting(view(), change)))
                    .toList())
            .orElse(List.of()));
  }

  private void checkNew() throws QueueException {
    Optional<String> use = use();
    if (use.isPresent()) {
      throw inUse(use.get());
    }
  }

  /** Returns the refusal of a cluster that has something which the restore would delete. */
  public static QueueException inUse(String use) {
    return refused(
        "only a new cluster can be restored, but this one has "
            + use
            + "; start its nodes with empty data directories");
  }

  private static QueueException refused(String text) {
    return new QueueException(Reason.INVALID, text);
  }

  /** Returns what shows that the cluster is in use; empty if it is new. */
  private Optional<String> use() {
    if (replicas.shards().stream().anyMatch(Shard::hasMessages)) {
      return Optional.of("messages");
    }
    if (documents.present().version() > 1) {
      return Optional.of("version " + documents.present().version() + " of the cluster document");
    }
    return List.of("accounts", "suppression").stream()
        .filter(namespace -> KeyValueTable.hasEntries(view(), namespace))
        .findFirst()
        .map(namespace -> namespace.equals("accounts") ? namespace : "a suppression list");
  }

  /**
   * Applies the next records of a backup.
   *
   * @return whether the restore is complete
   * @throws IllegalArgumentException if a record is not part of a backup
   */
  public boolean apply(String id, List<BackupRecord> records) throws QueueException {
    StoredRestore current =
        restore()
            .filter(restore -> restore.getBackup().getId().equals(id) && !restore.getClearing())
            .orElseThrow(() -> refused("no restore of backup " + id + " has begun"));
    if (current.getComplete()) {
      return true;
    }
    List<CompletableFuture<ApplyResult>> pending = new ArrayList<>();
    for (BackupRecord record : records) {
      switch (record.getKindCase()) {
        case CHANGE -> apply(record.getChange(), current, pending);
        case END -> {
          await(pending);
          complete();
          return true;
        }
        case HEADER, KIND_NOT_SET ->
            throw new IllegalArgumentException("unexpected record " + record.getKindCase());
      }
    }
    await(pending);
    return false;
  }

  /** Opens the cluster. */
  private void complete() throws QueueException {
    // What the nodes derive from the entries and the document must be current before they use it.
    changes.awaitAllNodes();
    var _ =
        entries.update(
            NAMESPACE, KEY, found -> found.map(it -> it.toBuilder().setComplete(true).build()));
    changes.awaitAllNodes();
  }

  /**
   * @param pending results of records that are not applied yet
   */
  private void apply(
      Record change, StoredRestore restore, List<CompletableFuture<ApplyResult>> pending)
      throws QueueException {
    switch (change.getKindCase()) {
      case WRITE_ENTRIES ->
          write(
              stored -> !stored.getComplete(),
              change.getWriteEntries().getChangesList().stream()
                  .filter(entry ->
                      !restore.getWithoutSecrets()
                          || entry.getBackup() != EntryBackup.BACKUP_SECRET)
                  .toList());
      case SET_DOCUMENT -> check(replicas.controlClient().decide(change, TIMEOUT));
      case STORE_CHUNK -> pending.add(submit(change.getStoreChunk().getId(), change));
      case STORE_MESSAGE -> {
        StoreMessage message = change.getStoreMessage();
        if (message.getChunks() > 0) {
          await(pending); // The record is rejected if a chunk is missing.
        }
        Record held = Record.newBuilder().setStoreMessage(held(message, restore)).build();
        pending.add(submit(message.getId(), held));
      }
      default ->
          throw new IllegalArgumentException(
              "a backup cannot contain the record " + change.getKindCase());
    }
  }

  private CompletableFuture<ApplyResult> submit(ByteString id, Record record) {
    return replicas.shardClient(MessageId.of(id).shard()).submit(record, TIMEOUT);
  }

  private static void check(ApplyResult result) throws QueueException {
    if (result instanceof ApplyResult.Refused refused) {
      throw refused(refused.detail());
    }
  }

  private static void await(List<CompletableFuture<ApplyResult>> pending) throws QueueException {
    for (CompletableFuture<ApplyResult> result : pending) {
      check(LeaderClient.await(result));
    }
    pending.clear();
  }

  /** Returns a message whose open deliveries are held. */
  private static StoreMessage held(StoreMessage message, StoredRestore restore) {
    Instant backup = Instant.ofEpochMilli(restore.getBackup().getCreatedMillis());
    StoreMessage.Builder held = message.toBuilder();
    for (Recipient.Builder recipient : held.getRecipientsBuilderList()) {
      if (recipient.getEnded() == 0) {
        recipient.setHeld(RestoreHold.reason(backup, recipient.getHeld()));
      }
    }
    if (restore.getBackup().getLevel() < COUNTED_LEVEL) {
      held.getEnvelopeBuilder().setCounted(true);
    }
    return held.build();
  }
}
