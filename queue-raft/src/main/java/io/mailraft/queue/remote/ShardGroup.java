package io.mailraft.queue.remote;

import io.mailraft.api.log.Record;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.BusyException;
import io.mailraft.replication.raft.GroupMembers;
import io.mailraft.replication.raft.OlderNodeException;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.group.LeadershipNotifier;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Store;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/**
 * Raft group of a shard: the replica of this node or, as long as it has none, that of another node.
 * Changes while the node runs, and users notice nothing.
 */
public final class ShardGroup implements RaftGroupHandle, AutoCloseable {
  private final String self;
  private final LongSupplier firstIndex;
  private final RemoteGroup remote;
  private final LeadershipNotifier leadership;
  private volatile RaftGroupHandle replica;
  private volatile RaftGroupHandle current;
  private volatile Optional<BiConsumer<Long, Store.Frozen>> checksumHandler = Optional.empty();

  /** Value of {@code firstIndex} for which the replica was prepared. */
  private volatile long replicaFirstIndex;

  /**
   * Creates the group of a node with a replica.
   *
   * @param self id of this node
   * @param replica replica of this node; need not be open
   * @param remote replica of another node; not started
   * @param firstIndex returns the first log index after the last recovery of the shard; 0: none
   */
  public ShardGroup(
      String self, RaftGroupHandle replica, RemoteGroup remote, LongSupplier firstIndex) {
    this.self = self;
    this.replica = replica;
    this.remote = remote;
    this.firstIndex = firstIndex;
    this.current = replica;
    this.leadership =
        new LeadershipNotifier(
            replica.name(),
            () -> LeadershipNotifier.State.read(this::leading, this::term, this::leader));
    forwardLeadership(replica, leadership);
    forwardLeadership(remote, leadership);
  }

  private static void forwardLeadership(RaftGroupHandle from, LeadershipNotifier to) {
    from.onLeadership(
        new Listener() {
          @Override
          public void leading(long term) {
            to.changed();
          }

          @Override
          public void following(Optional<String> leader) {
            to.changed();
          }
        });
  }

  /** Uses the replica of another node. Only one thread at a time may change the replica in use. */
  public void useRemote() {
    if (!isRemote()) {
      remote.start();
      current = remote;
      leadership.changed();
    }
  }

  /** Returns whether the shard was recovered, and {@link #replace} was not called since. */
  public boolean isSuperseded() {
    return replicaFirstIndex != firstIndex.getAsLong();
  }

  /**
   * Sets the replica for the new Raft group of a recovered shard.
   *
   * @param next replica that is not open yet
   * @param nextFirstIndex first log index of its group
   */
  public void replace(RaftGroupHandle next, long nextFirstIndex) {
    replace(next);
    replicaFirstIndex = nextFirstIndex;
  }

  /** Sets a replica of the same Raft group that is not open yet, in place of a closed one. */
  public void replace(RaftGroupHandle next) {
    checksumHandler.ifPresent(next::onChecksum);
    forwardLeadership(next, leadership);
    replica = next;
    if (!isRemote()) {
      current = next;
    }
  }

  /**
   * Uses the replica of this node if it has copied the shard. Until then, it would return old data.
   *
   * @return whether this node uses its replica
   */
  public boolean useReplica() {
    if (!isRemote()) {
      return true;
    }
    boolean isMember =
        replica
            .members()
            .filter(members -> members.committed() && members.nodes().contains(self))
            .isPresent();
    if (!isMember || replica.applied().index() < remote.applied().index()) {
      return false;
    }
    resumeReplica();
    return true;
  }

  /** Uses the replica of this node at once, as after a start. */
  public void resumeReplica() {
    current = replica;
    remote.retire();
    leadership.changed();
  }

  /** Returns the replica of this node if it is open, even if it is not in use. */
  Optional<RaftGroupHandle> openReplica() {
    return Optional.of(replica).filter(own -> own.members().isPresent());
  }

  @Override
  public String name() {
    return replica.name();
  }

  @Override
  public boolean isRemote() {
    return current.isRemote();
  }

  @Override
  public boolean isReadable() {
    return current.isReadable();
  }

  @Override
  public CompletableFuture<ApplyResult> propose(Record record) {
    return isSuperseded() ? remote.propose(record) : current.propose(record);
  }

  @Override
  public Record supported(Record record) throws OlderNodeException, BusyException {
    return current.supported(record);
  }

  @Override
  public boolean leading() {
    return !isSuperseded() && current.leading();
  }

  @Override
  public Optional<String> leader() {
    return current.leader();
  }

  @Override
  public Optional<GroupMembers> members() {
    return current.members();
  }

  @Override
  public long term() {
    return current.term();
  }

  @Override
  public AppliedPosition applied() {
    return current.applied();
  }

  @Override
  public AppliedPosition logEnd() {
    return current.logEnd();
  }

  @Override
  public long committedIndex() {
    return current.committedIndex();
  }

  @Override
  public CompletableFuture<AppliedPosition> awaitApplied(long index) {
    return current.awaitApplied(index);
  }

  @Override
  public ReadView view() {
    return current.view();
  }

  @Override
  public Store.Frozen freeze() {
    return current.freeze();
  }

  @Override
  public void onLeadership(Listener listener) {
    leadership.register(listener);
  }

  @Override
  public void setEntryContributor(EntryContributor contributor) {
    replica.setEntryContributor(contributor);
  }

  @Override
  public void onChecksum(BiConsumer<Long, Store.Frozen> handler) {
    checksumHandler = Optional.of(handler);
    replica.onChecksum(handler);
  }

  @Override
  public void stop(Throwable reason) {
    current.stop(reason);
  }

  @Override
  public void close() {
    remote.close();
    leadership.close();
  }
}
