package io.mailraft.queue.recovery;

import com.google.protobuf.ByteString;
import io.mailraft.api.backup.BackupHeader;
import io.mailraft.api.backup.BackupRecord;
import io.mailraft.api.backup.StoredRestore;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.operation.ClusterDocuments;
import io.mailraft.queue.raft.ApplyResult;
import io.mailraft.queue.raft.Formats;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.replica.LeaderClient;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.queue.shard.Shard;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Restore of a new cluster from a backup. Its records go through the logs, and can be applied
 * again, so that an interrupted restore can be repeated (I10).
 */
public final class BackupRestorer {
  private static final Namespace<StoredRestore> NAMESPACE =
      Namespace.of("backup", StoredRestore.parser(), EntryBackup.BACKUP_OMITTED);
  private static final String KEY = "restore";

  /** Tag of restored messages. */
  private static final String TAG = "restored";

  /** Tag of restored messages that an operator or hook had held before the backup. */
  private static final String HELD_BEFORE_TAG = "restored-held";

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final NodeReplicas replicas;
  private final ClusterDocuments documents;
  private final KeyValueStore entries;

  public BackupRestorer(NodeReplicas replicas, ClusterDocuments documents, KeyValueStore entries) {
    this.replicas = replicas;
    this.documents = documents;
    this.entries = entries;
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
    Optional<StoredRestore> earlier = restore();
    if (earlier.isEmpty()) {
      Optional<String> use = use();
      if (use.isPresent()) {
        throw refused("only a new cluster can be restored, but this one has " + use.get());
      }
    } else if (earlier.get().getComplete()) {
      throw refused(
          "this cluster was already restored from backup " + earlier.get().getBackup().getId());
    } else if (!earlier.get().getBackup().getId().equals(backup.getId())) {
      throw refused(
          "the restore of backup %s is incomplete; repeat it, or create a new cluster"
              .formatted(earlier.get().getBackup().getId()));
    }
    String origin =
        earlier
            .map(StoredRestore::getOrigin)
            .orElseGet(() -> HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextInt()));
    write(
        StoredRestore.newBuilder()
            .setOrigin(origin)
            .setBackup(backup)
            .setWithoutSecrets(withoutSecrets)
            .build());
  }

  private void write(StoredRestore restore) throws QueueException {
    entries.put(NAMESPACE, KEY, restore);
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
        .filter(namespace ->
            KeyValueTable.hasEntries(replicas.controlClient().group().view(), namespace))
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
            .filter(restore -> restore.getBackup().getId().equals(id))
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
          write(current.toBuilder().setComplete(true).build());
          return true;
        }
        case HEADER, KIND_NOT_SET ->
            throw new IllegalArgumentException("unexpected record " + record.getKindCase());
      }
    }
    await(pending);
    return false;
  }

  /**
   * @param pending results of records that are not applied yet
   */
  private void apply(
      Record change, StoredRestore restore, List<CompletableFuture<ApplyResult>> pending)
      throws QueueException {
    switch (change.getKindCase()) {
      case WRITE_ENTRIES ->
          entries.overwrite(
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

  /**
   * Returns a message whose deliveries are held, because they may have been delivered after the
   * backup. Its tag selects it for the release.
   */
  private static StoreMessage held(StoreMessage message, StoredRestore restore) {
    String reason =
        "restored from the backup of "
            + Instant.ofEpochMilli(restore.getBackup().getCreatedMillis())
                .truncatedTo(ChronoUnit.SECONDS);
    StoreMessage.Builder held = message.toBuilder();
    boolean heldBefore = false;
    for (Recipient.Builder recipient : held.getRecipientsBuilderList()) {
      if (recipient.getEnded() != 0) {
        continue;
      }
      heldBefore |= !recipient.getHeld().isEmpty();
      recipient.setHeld(
          recipient.getHeld().isEmpty() ? reason : reason + "; before, " + recipient.getHeld());
    }
    held.getEnvelopeBuilder().addTags(heldBefore ? HELD_BEFORE_TAG : TAG);
    return held.build();
  }
}
