package io.mailraft.replication.raft.host;

import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Record;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.GroupSpec;
import io.mailraft.replication.raft.group.CommittedIndexFile;
import io.mailraft.replication.raft.group.EntryApplier;
import io.mailraft.replication.raft.group.GroupFiles;
import io.mailraft.replication.raft.group.GroupStorage;
import io.mailraft.replication.raft.group.ReplicaDatabase;
import io.mailraft.replication.raft.host.RaftRecovery.LogEnd;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.replication.raft.ratis.LogEntries;
import io.mailraft.replication.raft.ratis.LogVerifier;
import io.mailraft.replication.raft.ratis.RatisProperties;
import io.mailraft.replication.raft.ratis.VoteFile;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.CorruptStoreException;
import io.mailraft.replication.store.RocksMemory;
import io.mailraft.runtime.file.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * New replica that continues a group after the loss of its majority. It has a snapshot and an empty
 * log. {@link RaftRecovery} explains its content and its position.
 *
 * @param root directory of the new replica
 * @param end end of the old log
 */
record ContinuedReplica(
    Path root, ReplicaDatabase database, GroupSpec group, EntryApplier applier, LogEnd end)
    implements AutoCloseable {

  /** Begins a replica without data. */
  static ContinuedReplica empty(Path root, GroupSpec group, RocksMemory memory) throws IOException {
    PrivateFiles.createDirectories(root);
    ReplicaDatabase database =
        new ReplicaDatabase(root, group.replicatedState().tables(), memory, error -> {});
    EntryApplier applier = new EntryApplier(group);
    try {
      database.open();
      applier.load(database.store(), root);
    } catch (IOException | RuntimeException e) {
      database.close();
      throw e;
    }
    return new ContinuedReplica(root, database, group, applier, new LogEnd(0, -1, 0));
  }

  /** Copies the database of a closed replica, and applies the rest of its log to the copy. */
  static ContinuedReplica of(
      Path old, Path root, GroupSpec group, MemberList members, RocksMemory memory)
      throws IOException {
    Path log = old.resolve("current");
    GroupFiles.check(old);
    GroupStorage snapshots = new GroupStorage();
    snapshots.init(old);
    SnapshotInfo snapshot = snapshots.getLatestSnapshot();
    long snapshotIndex = snapshot == null ? -1 : snapshot.getIndex();
    LogVerifier.check(
        log, new CommittedIndexFile(old).index(), snapshotIndex, RatisProperties.APPEND_BYTES_MAX);

    PrivateFiles.createDirectories(root);
    if (Files.isDirectory(old.resolve("db"))) {
      ReplicaDatabase.copy(old.resolve("db"), root.resolve("db"));
    }
    ReplicaDatabase database =
        new ReplicaDatabase(root, group.replicatedState().tables(), memory, error -> {});
    EntryApplier applier = new EntryApplier(group);
    applier.skip(members::skipped);
    LogEnd[] end = {new LogEnd(0, -1, 0)};
    try {
      database.open();
      if (database.applied().index() < snapshotIndex) {
        database.replaceBy(snapshots.directory().orElseThrow());
      }
      applier.load(database.store(), old);
      AppliedPosition applied = database.applied();
      end[0] = new LogEnd(applied.term(), applied.index(), applied.stampMillis());
      LogEntries.read(
          log,
          applied.index(),
          RatisProperties.APPEND_BYTES_MAX,
          logged -> {
            if (logged.getIndex() != end[0].index() + 1) {
              throw new CorruptStoreException(
                  log, "entries after " + end[0].index() + " are missing");
            }
            if (logged.hasStateMachineLogEntry()) {
              apply(group, applier, logged, database);
            }
            end[0] =
                new LogEnd(logged.getTerm(), logged.getIndex(), database.applied().stampMillis());
          });
    } catch (IOException | RuntimeException e) {
      database.close();
      throw e;
    }
    return new ContinuedReplica(root, database, group, applier, end[0]);
  }

  private static List<ApplyResult> apply(
      GroupSpec group, EntryApplier applier, LogEntryProto logged, ReplicaDatabase database) {
    EntryApplier.Written written = applier.write(logged, database.store());
    group.replicatedState().applied(written.at());
    return written.results();
  }

  /**
   * Applies a last entry, writes the snapshot and the vote, and closes the database.
   *
   * @param at position of the entry
   * @param stampMillis time of the entry; 0: that of the last one
   * @param records records of the entry, which must be accepted
   * @param node name of this node
   */
  void finish(TermIndex at, long stampMillis, List<Record> records, String node)
      throws IOException {
    Entry entry = Entry.newBuilder().setStampMillis(stampMillis).addAllRecords(records).build();
    List<ApplyResult> results =
        apply(
            group,
            applier,
            LogEntryProto.newBuilder()
                .setTerm(at.getTerm())
                .setIndex(at.getIndex())
                .setStateMachineLogEntry(
                    StateMachineLogEntryProto.newBuilder()
                        .setLogData(ByteString.copyFrom(entry.toByteArray())))
                .build(),
            database);
    List<ApplyResult> refused = new ArrayList<>(results);
    refused.removeIf(ApplyResult.Accepted.class::isInstance);
    if (!refused.isEmpty()) {
      throw new IllegalStateException("last entry of " + group.name() + ": " + refused);
    }
    GroupStorage snapshots = new GroupStorage();
    snapshots.init(root);
    snapshots.take(database.store());
    database.close();
    Path current = root.resolve("current");
    PrivateFiles.createDirectories(current);
    // The vote of this term is used, so the first leader has a later one.
    VoteFile.open(current.resolve(VoteFile.NAME), error -> {})
        .persist(RaftStorageMetadata.valueOf(at.getTerm(), RaftPeerId.valueOf(node)));
  }

  @Override
  public void close() {
    database.close();
  }
}
