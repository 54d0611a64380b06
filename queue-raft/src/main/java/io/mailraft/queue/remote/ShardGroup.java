package io.mailraft.queue.remote;

import io.mailraft.api.log.Record;
import io.mailraft.queue.raft.ApplyResult;
import io.mailraft.queue.raft.BusyException;
import io.mailraft.queue.raft.GroupMembers;
import io.mailraft.queue.raft.OlderNodeException;
import io.mailraft.queue.raft.RaftGroupHandle;
import io.mailraft.queue.raft.group.LeadershipNotifier;
import io.mailraft.queue.store.AppliedPosition;
import io.mailraft.queue.store.ReadView;
import io.mailraft.queue.store.Store;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * Raft group of a shard: the replica of this node or, as long as it has none, that of another node.
 * Changes while the node runs, and users notice nothing.
 */
public final class ShardGroup implements RaftGroupHandle, AutoCloseable {
  private final String self;
  private final RaftGroupHandle replica;
  private final RemoteGroup remote;
  private final LeadershipNotifier leadership;
  private volatile RaftGroupHandle current;

  /**
   * Creates the group of a node with a replica.
   *
   * @param self id of this node
   * @param replica replica of this node; need not be open
   * @param remote replica of another node; not started
   */
  public ShardGroup(String self, RaftGroupHandle replica, RemoteGroup remote) {
    this.self = self;
    this.replica = replica;
    this.remote = remote;
    this.current = replica;
    this.leadership =
        new LeadershipNotifier(
            replica.name(),
            () -> LeadershipNotifier.State.read(this::leading, this::term, this::leader));
    replica.onLeadership(
        new Listener() {
          @Override
          public void leading(long term) {
            leadership.changed();
          }

          @Override
          public void following(Optional<String> leader) {
            leadership.changed();
          }
        });
  }

  /**
   * Uses the replica of another node. Call this method at most once, and before the group is used.
   */
  public void useRemote() {
    remote.onLeadership(
        new Listener() {
          @Override
          public void leading(long term) {
            throw new IllegalStateException("a remote group never leads");
          }

          @Override
          public void following(Optional<String> leader) {
            leadership.changed();
          }
        });
    remote.start();
    current = remote;
    leadership.changed();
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
    current = replica;
    remote.retire();
    leadership.changed();
    return true;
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
    return current.propose(record);
  }

  @Override
  public Record supported(Record record) throws OlderNodeException, BusyException {
    return current.supported(record);
  }

  @Override
  public boolean leading() {
    return current.leading();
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
