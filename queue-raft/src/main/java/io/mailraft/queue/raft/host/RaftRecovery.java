package io.mailraft.queue.raft.host;

import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Record;
import io.mailraft.config.node.PrivateFiles;
import io.mailraft.queue.raft.ApplyResult;
import io.mailraft.queue.raft.DurableFiles;
import io.mailraft.queue.raft.GroupSpec;
import io.mailraft.queue.raft.RaftHostSettings;
import io.mailraft.queue.raft.group.CommittedIndexFile;
import io.mailraft.queue.raft.group.EntryApplier;
import io.mailraft.queue.raft.group.GroupFiles;
import io.mailraft.queue.raft.group.GroupStorage;
import io.mailraft.queue.raft.group.ReplicaDatabase;
import io.mailraft.queue.raft.member.CurrentMembers;
import io.mailraft.queue.raft.member.MemberList;
import io.mailraft.queue.raft.member.StorageMembership;
import io.mailraft.queue.raft.member.StorageReplacement;
import io.mailraft.queue.raft.ratis.LogEntries;
import io.mailraft.queue.raft.ratis.LogVerifier;
import io.mailraft.queue.raft.ratis.RatisProperties;
import io.mailraft.queue.raft.ratis.VoteFile;
import io.mailraft.queue.store.AppliedPosition;
import io.mailraft.queue.store.CorruptStoreException;
import io.mailraft.queue.store.ReadView;
import io.mailraft.queue.store.RocksMemory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * New storage for a node that continues its cluster alone, after the other nodes were lost.
 *
 * <p>The new storage contains every entry in the log of the old one. The node cannot know which of
 * the last entries were committed, so all of them count as committed. The new storage has an empty
 * log after a snapshot, and the node is the only member of its groups.
 *
 * <p>The lost nodes can have committed later entries. Leases, claims, revisions and positions in
 * the event stream are log indexes, and such an index must not get a second meaning. So the new log
 * continues at an index that the lost nodes cannot have reached. The same applies to the term. A
 * lost node that returns therefore never has the newer log, and cannot win an election.
 *
 * <p>Shards of which the node has no complete replica are lost, and start empty.
 *
 * <p>Crash safety: the new storage is built beside the old one, which stays unchanged. {@link
 * #complete} moves both with the same steps as a rejoin. An interrupted recovery is repeated from
 * the start.
 */
public final class RaftRecovery implements AutoCloseable {
  /** The log continues at the next multiple of this index. A cluster writes less in 30 years. */
  static final long INDEX_STEP = 1_000_000_000_000L;

  /** The term continues at the next multiple of this number, which is as many elections away. */
  static final long TERM_STEP = 1_000_000;

  private final RaftHostSettings settings;
  private final StorageMembership previous;
  private final StorageReplacement replacement;
  private final RocksMemory memory;
  private final Map<String, Replica> replicas = new TreeMap<>();

  /** Groups whose data the node does not have. */
  private final Set<String> lost = new TreeSet<>();

  /** New replica of a group. */
  private record Replica(
      Path root, ReplicaDatabase database, GroupSpec spec, EntryApplier applier, LogEnd end) {}

  /**
   * End of the log of a group.
   *
   * @param term Raft term of the last entry
   * @param index log index of the last entry; -1 if there is none
   * @param stampMillis time of the last entry with a record, in Unix milliseconds
   */
  public record LogEnd(long term, long index, long stampMillis) {}

  private RaftRecovery(RaftHostSettings settings, StorageMembership previous) throws IOException {
    this.settings = settings;
    this.previous = previous;
    this.replacement = StorageReplacement.begin(settings.directory());
    this.memory = new RocksMemory(settings.memoryBytes());
  }

  /**
   * Builds the new storage. No process may use the data directory.
   *
   * @param groups all groups of the cluster, whose state machines then have the recovered state
   * @param isComplete returns whether this node has all data of a group
   * @throws CorruptStoreException if the old storage is damaged
   * @throws IOException if the old storage is incomplete, or a file cannot be read or written
   */
  public static RaftRecovery open(
      RaftHostSettings settings, List<GroupSpec> groups, Predicate<String> isComplete)
      throws IOException {
    Path directory = settings.directory();
    if (!Files.isDirectory(directory)) {
      throw new IOException("there is no data of this node: " + directory + " does not exist");
    }
    StorageMembership previous = StorageMembership.open(directory);
    if (previous.state() != StorageMembership.State.MEMBER) {
      throw new IOException(
          directory
              + " does not have all data of the cluster, because this node "
              + (previous.state() == StorageMembership.State.REJOINING
                  ? "was copying it after \"mailraft node rejoin\"; if its previous data can be used,"
                      + " move "
                      + directory
                      + ".old-N back, with the highest number"
                  : "had not joined yet"));
    }
    Map<String, Path> votes = new TreeMap<>();
    for (GroupSpec group : groups) {
      votes.put(
          group.name(), root(settings, directory, group).resolve("current").resolve(VoteFile.NAME));
    }
    previous.checkGroups(votes);
    RaftRecovery recovery = new RaftRecovery(settings, previous);
    boolean complete = false;
    try {
      for (GroupSpec group : groups) {
        if (!isComplete.test(group.name())) {
          recovery.addEmpty(group);
        } else if (previous.groups().contains(group.name())) {
          recovery.add(group);
        }
        // Otherwise, the shard was added, but not opened yet, and starts empty.
      }
      complete = true;
      return recovery;
    } finally {
      if (!complete) {
        recovery.close();
      }
    }
  }

  private static Path root(RaftHostSettings settings, Path directory, GroupSpec group) {
    return directory
        .resolve(RaftHost.id(settings.cluster(), group.name()).getUuid().toString())
        .toAbsolutePath();
  }

  private void addEmpty(GroupSpec group) throws IOException {
    Path root = root(settings, replacement.created(), group);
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
    replicas.put(group.name(), new Replica(root, database, group, applier, new LogEnd(0, -1, 0)));
    lost.add(group.name());
  }

  /** Returns the groups whose data this node does not have, sorted. They start empty. */
  public Set<String> lost() {
    return Collections.unmodifiableSet(lost);
  }

  /** Copies the database of a group, and applies the rest of the log to the copy. */
  private void add(GroupSpec group) throws IOException {
    Path old = root(settings, settings.directory(), group);
    Path log = old.resolve("current");
    GroupFiles.check(old);
    GroupStorage snapshots = new GroupStorage();
    snapshots.init(old);
    SnapshotInfo snapshot = snapshots.getLatestSnapshot();
    long snapshotIndex = snapshot == null ? -1 : snapshot.getIndex();
    LogVerifier.check(
        log, new CommittedIndexFile(old).index(), snapshotIndex, RatisProperties.APPEND_BYTES_MAX);

    Path root = root(settings, replacement.created(), group);
    PrivateFiles.createDirectories(root);
    if (Files.isDirectory(old.resolve("db"))) {
      ReplicaDatabase.copy(old.resolve("db"), root.resolve("db"));
    }
    ReplicaDatabase database =
        new ReplicaDatabase(root, group.replicatedState().tables(), memory, error -> {});
    EntryApplier applier = new EntryApplier(group);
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
    replicas.put(group.name(), new Replica(root, database, group, applier, end[0]));
  }

  private static List<ApplyResult> apply(
      GroupSpec group, EntryApplier applier, LogEntryProto logged, ReplicaDatabase database) {
    EntryApplier.Written written = applier.write(logged, database.store());
    group.replicatedState().applied(written.at());
    return written.results();
  }

  /** Returns the end of the log of each group whose data this node has, by its name. */
  public Map<String, LogEnd> ends() {
    Map<String, LogEnd> ends = new TreeMap<>();
    replicas.forEach((name, replica) -> ends.put(name, replica.end()));
    ends.keySet().removeAll(lost);
    return ends;
  }

  /** Returns the recovered rows of a group. */
  public ReadView view(String group) {
    Replica replica = replicas.get(group);
    if (replica == null) {
      throw new IllegalArgumentException("no data of group " + group);
    }
    return replica.database();
  }

  /**
   * Replaces the old storage by the new one.
   *
   * @param members members of the cluster: this node, and the removed ones
   * @param last returns the records of the last entry of a group, which must be accepted
   * @return new path of the old storage
   */
  public Path complete(MemberList members, Function<String, List<Record>> last) throws IOException {
    for (Replica replica : replicas.values()) {
      finish(replica, last.apply(replica.spec().name()));
    }
    Path created = replacement.created();
    CurrentMembers.write(created.resolve(CurrentMembers.NAME), members);
    DurableFiles.syncTree(created);
    // Last, because this file marks the directory as complete.
    previous.createSuccessor(created, replicas.keySet());
    return replacement.complete().orElseThrow();
  }

  private void finish(Replica replica, List<Record> records) throws IOException {
    VoteFile vote =
        VoteFile.open(
            root(settings, settings.directory(), replica.spec())
                .resolve("current")
                .resolve(VoteFile.NAME),
            error -> {});
    // The end of a lost log is unknown. An earlier recovery has advanced all groups.
    LogEnd end =
        lost.contains(replica.spec().name())
            ? ends().values().stream().max(Comparator.comparingLong(LogEnd::index)).orElseThrow()
            : replica.end();
    TermIndex at =
        TermIndex.valueOf(
            next(Math.max(end.term(), vote.getMetadata().getTerm()), TERM_STEP),
            next(end.index(), INDEX_STEP));
    Entry entry =
        Entry.newBuilder().setStampMillis(settings.clock().millis()).addAllRecords(records).build();
    List<ApplyResult> results =
        apply(
            replica.spec(),
            replica.applier(),
            LogEntryProto.newBuilder()
                .setTerm(at.getTerm())
                .setIndex(at.getIndex())
                .setStateMachineLogEntry(
                    StateMachineLogEntryProto.newBuilder()
                        .setLogData(ByteString.copyFrom(entry.toByteArray())))
                .build(),
            replica.database());
    List<ApplyResult> refused = new ArrayList<>(results);
    refused.removeIf(ApplyResult.Accepted.class::isInstance);
    if (!refused.isEmpty()) {
      throw new IllegalStateException("last entry of " + replica.spec().name() + ": " + refused);
    }
    GroupStorage snapshots = new GroupStorage();
    snapshots.init(replica.root());
    snapshots.take(replica.database().store(), at);
    replica.database().close();
    Path current = replica.root().resolve("current");
    PrivateFiles.createDirectories(current);
    // The vote of this term is used, so the first leader has a later one.
    VoteFile.open(current.resolve(VoteFile.NAME), error -> {})
        .persist(RaftStorageMetadata.valueOf(at.getTerm(), RaftPeerId.valueOf(settings.node())));
  }

  static long next(long value, long step) {
    return (Math.max(0, value) / step + 1) * step;
  }

  /** Deletes the new storage, unless it is in use. */
  @Override
  public void close() throws IOException {
    replicas.values().forEach(replica -> replica.database().close());
    memory.close();
    replacement.close();
  }
}
