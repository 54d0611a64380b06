package io.mailraft.replication.raft.host;

import io.mailraft.api.log.Record;
import io.mailraft.replication.raft.GroupSpec;
import io.mailraft.replication.raft.RaftHostSettings;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.replication.raft.member.StorageMembership;
import io.mailraft.replication.raft.member.StorageReplacement;
import io.mailraft.replication.raft.ratis.VoteFile;
import io.mailraft.replication.store.CorruptStoreException;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.RocksMemory;
import io.mailraft.runtime.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.apache.ratis.server.protocol.TermIndex;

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
  private final MemberList known;
  private final StorageMembership previous;
  private final StorageReplacement replacement;
  private final RocksMemory memory;
  private final Map<String, ContinuedReplica> replicas = new TreeMap<>();

  /** Groups whose data the node does not have. */
  private final Set<String> lost = new TreeSet<>();

  /**
   * End of the log of a group.
   *
   * @param term Raft term of the last entry
   * @param index log index of the last entry; -1 if there is none
   * @param stampMillis time of the last entry with a record, in Unix milliseconds
   */
  public record LogEnd(long term, long index, long stampMillis) {}

  private RaftRecovery(RaftHostSettings settings, MemberList known, StorageMembership previous)
      throws IOException {
    this.known = known;
    this.settings = settings;
    this.previous = previous;
    this.replacement = StorageReplacement.begin(settings.directory());
    this.memory = new RocksMemory(settings.memoryBytes());
  }

  /**
   * Builds the new storage. No process may use the data directory.
   *
   * @param groups all groups of the cluster, whose state machines then have the recovered state
   * @param known members with which this node would start
   * @throws CorruptStoreException if the old storage is damaged
   * @throws IOException if the old storage is incomplete, or a file cannot be read or written
   */
  public static RaftRecovery open(
      RaftHostSettings settings, List<GroupSpec> groups, MemberList known) throws IOException {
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
          group.name(),
          GroupDirectories.newest(settings, known, group.name())
              .resolve("current")
              .resolve(VoteFile.NAME));
    }
    previous.checkGroups(votes);
    RaftRecovery recovery = new RaftRecovery(settings, known, previous);
    boolean complete = false;
    try {
      for (GroupSpec group : groups) {
        if (!known.hasReplica(settings.node(), group.name())) {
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

  /** Returns the directory of a new replica. The new list of members has no recovered shards. */
  private Path root(GroupSpec group) {
    return GroupDirectories.of(
        replacement.created(), RaftHost.id(settings.cluster(), group.name(), 0));
  }

  private void addEmpty(GroupSpec group) throws IOException {
    replicas.put(group.name(), ContinuedReplica.empty(root(group), group, memory));
    lost.add(group.name());
  }

  /** Returns the groups whose data this node does not have, sorted. They start empty. */
  public Set<String> lost() {
    return Collections.unmodifiableSet(lost);
  }

  private void add(GroupSpec group) throws IOException {
    Path old = GroupDirectories.newest(settings, known, group.name());
    replicas.put(group.name(), ContinuedReplica.of(old, root(group), group, known, memory));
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
    ContinuedReplica replica = replicas.get(group);
    if (replica == null) {
      throw new IllegalArgumentException("no data of group " + group);
    }
    return replica.database();
  }

  /**
   * Replaces the old storage by the new one.
   *
   * @param members members of the cluster: this node, and the removed ones
   * @param index index at which all logs continue; see {@link #nextIndex}
   * @param last returns the records of the last entry of a group, which must be accepted
   * @return new path of the old storage
   */
  public Path complete(MemberList members, long index, Function<String, List<Record>> last)
      throws IOException {
    for (ContinuedReplica replica : replicas.values()) {
      replica.finish(
          TermIndex.valueOf(nextTerm(replica), index),
          settings.clock().millis(),
          last.apply(replica.group().name()),
          settings.node());
    }
    Path created = replacement.created();
    CurrentMembers.write(created.resolve(CurrentMembers.NAME), members);
    DurableFiles.syncTree(created);
    // Last, because this file marks the directory as complete.
    previous.createSuccessor(created, replicas.keySet());
    return replacement.complete().orElseThrow();
  }

  private long nextTerm(ContinuedReplica replica) throws IOException {
    String group = replica.group().name();
    VoteFile vote =
        VoteFile.open(
            GroupDirectories.newest(settings, known, group)
                .resolve("current")
                .resolve(VoteFile.NAME),
            error -> {});
    // The end of a lost log is unknown. An earlier recovery has advanced all groups.
    long term =
        lost.contains(group)
            ? ends().values().stream().mapToLong(LogEnd::term).max().orElseThrow()
            : replica.end().term();
    return next(Math.max(term, vote.getMetadata().getTerm()), TERM_STEP);
  }

  /**
   * Returns an index that no group of the cluster has reached. A recovery of the cluster advances
   * all groups to the same index, and that of a shard is in the list of members.
   *
   * @param controlIndex any index of the control group since the last recovery of the cluster
   */
  public static long nextIndex(long controlIndex, MemberList members) {
    return next(Math.max(controlIndex, members.highestFirstIndex()), INDEX_STEP);
  }

  static long next(long value, long step) {
    return (Math.max(0, value) / step + 1) * step;
  }

  /** Deletes the new storage, unless it is in use. */
  @Override
  public void close() throws IOException {
    replicas.values().forEach(ContinuedReplica::close);
    memory.close();
    replacement.close();
  }
}
