package io.mailraft.queue.remote;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.mailraft.api.link.ReadRows;
import io.mailraft.api.link.ReadRows.Frozen;
import io.mailraft.api.link.ReplicaPosition;
import io.mailraft.api.link.ReplicaStatus;
import io.mailraft.api.link.ReplicaStatusRequest;
import io.mailraft.api.link.Row;
import io.mailraft.api.link.Rows;
import io.mailraft.api.link.ZoneDeliveries;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.queue.peer.ReplicaService;
import io.mailraft.queue.shard.Shard;
import io.mailraft.replication.raft.BusyException;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.Table;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Reads of this node's replicas for nodes that have none. Thread-safe.
 *
 * <p>Each read has a virtual thread, which may block only for RocksDB.
 */
public final class ReplicaReads implements ReplicaService {
  /** Maximum number of rows in one answer. */
  static final int ROWS_MAX = 2_000;

  /** Size from which on an answer ends, in bytes. It can exceed this size by one row. */
  static final int BYTES_MAX = 256 << 10;

  /** Longest time for which a read waits until the replica has applied a log index. */
  static final Duration WAIT_MAX = Duration.ofSeconds(2);

  /** Maximum number of reads at a time, so that the other work of this node continues. */
  private static final int READS_MAX = 16;

  private final List<RaftGroupHandle> groups;
  private final List<Shard> shards;
  private final FrozenStates frozen = new FrozenStates();
  private final Semaphore reads = new Semaphore(READS_MAX, true);

  /**
   * @param groups the control group, then the shards
   */
  public ReplicaReads(List<RaftGroupHandle> groups, List<Shard> shards) {
    this.groups = groups;
    this.shards = shards;
  }

  @Override
  public CompletableFuture<Rows> read(int group, ReadRows request) {
    RaftGroupHandle replica;
    Optional<Table> table;
    try {
      replica = replica(group);
      table = table(group, request.getTable());
    } catch (IllegalArgumentException e) {
      return CompletableFuture.failedFuture(e);
    }
    return replica
        .awaitApplied(request.getIndex())
        .orTimeout(WAIT_MAX.toMillis(), TimeUnit.MILLISECONDS)
        .handleAsync(
            (_, failure) -> {
              if (request.getTable().isEmpty() && request.getFrozen() == Frozen.FROZEN_NONE) {
                return Rows.newBuilder().setPosition(position(replica.applied())).build();
              }
              if (failure != null) {
                throw new CompletionException(
                    failure instanceof TimeoutException
                        ? new BusyException(
                            "the replica of %s is at index %d, and the read needs index %d"
                                .formatted(
                                    replica.name(), replica.applied().index(), request.getIndex()))
                        : failure);
              }
              try {
                return read(shards.get(group - 1), replica, table, request);
              } catch (BusyException e) {
                throw new CompletionException(e);
              }
            },
            work -> Thread.ofVirtual().name("replica-read").start(work));
  }

  /**
   * Returns a local replica of a shard. A node without one must refuse. Otherwise two nodes without
   * a replica could ask each other.
   */
  private RaftGroupHandle replica(int group) {
    if (group < 1 || group > shards.size()) {
      throw new IllegalArgumentException("group " + group + " is not a shard");
    }
    RaftGroupHandle replica = groups.get(group);
    if (replica.isRemote()) {
      throw new IllegalArgumentException("this node has no replica of " + replica.name());
    }
    return replica;
  }

  /** Returns the table with a name; empty if this version has none. */
  private Optional<Table> table(int group, String name) {
    return shards.get(group - 1).replicatedState().tables().stream()
        .filter(table -> table.name().equals(name))
        .findFirst();
  }

  private Rows read(Shard shard, RaftGroupHandle replica, Optional<Table> table, ReadRows request)
      throws BusyException {
    reads.acquireUninterruptibly();
    try {
      return switch (request.getFrozen()) {
        case FROZEN_NONE -> {
          // A frozen state has a definite position. Without it, the next read could go back in
          // time.
          try (Store.Frozen state = replica.freeze()) {
            yield read(shard, replica, state, table, request);
          }
        }
        case FROZEN_OPEN ->
            Rows.newBuilder()
                .setPosition(position(frozen.open(request.getFrozenNumber(), replica).applied()))
                .build();
        case FROZEN_READ ->
            read(shard, replica, frozen.find(request.getFrozenNumber()), table, request);
        case FROZEN_CLOSE -> {
          frozen.close(request.getFrozenNumber());
          yield Rows.getDefaultInstance();
        }
        case UNRECOGNIZED -> throw new IllegalArgumentException("unknown kind of read");
      };
    } finally {
      reads.release();
    }
  }

  private static Rows read(
      Shard shard,
      RaftGroupHandle replica,
      Store.Frozen state,
      Optional<Table> table,
      ReadRows request) {
    // The last entries may have changed no rows.
    AppliedPosition applied =
        state.applied().index() < request.getIndex() ? replica.applied() : state.applied();
    Rows.Builder rows = Rows.newBuilder().setPosition(position(applied));
    if (table.isEmpty()) {
      // A table of a later version has no rows while this version is in the cluster.
      request.getKeysList().forEach(_ -> rows.addRows(Row.newBuilder().setMissing(true)));
    } else if (request.getKeysCount() > 0) {
      get(shard, state, table.get(), request, rows);
    } else {
      scan(state, table.get(), request, rows);
    }
    return rows.build();
  }

  private static void get(
      Shard shard, Store.Frozen state, Table table, ReadRows request, Rows.Builder rows) {
    long bytes = 0;
    for (ByteString key : request.getKeysList()) {
      byte[] bare = key.toByteArray();
      Optional<byte[]> value = state.get(table, bare);
      shard.checkContent(table, bare, value, state);
      rows.addRows(
          value
              .map(found -> Row.newBuilder().setValue(UnsafeByteOperations.unsafeWrap(found)))
              .orElseGet(() -> Row.newBuilder().setMissing(true)));
      bytes += value.map(found -> found.length).orElse(0);
      if (bytes >= BYTES_MAX) {
        return;
      }
    }
  }

  private static void scan(Store.Frozen state, Table table, ReadRows request, Rows.Builder rows) {
    int limit = Math.clamp(request.getRowsMax(), 1, ROWS_MAX);
    long[] bytes = {0};
    ReadView.Visitor visitor =
        (key, value) -> {
          if (rows.getRowsCount() == limit || bytes[0] >= BYTES_MAX) {
            rows.setMore(true);
            return false;
          }
          bytes[0] += key.length + value.length;
          rows.addRows(
              Row.newBuilder()
                  .setKey(UnsafeByteOperations.unsafeWrap(key))
                  .setValue(UnsafeByteOperations.unsafeWrap(value)));
          return true;
        };
    byte[] from = request.getFrom().toByteArray();
    byte[] to = request.getTo().toByteArray();
    if (request.getDescending()) {
      state.scanDown(table, from, to, visitor);
    } else {
      state.scan(table, from, to, visitor);
    }
  }

  @Override
  public CompletableFuture<ReplicaStatus> status(int group, ReplicaStatusRequest request) {
    RaftGroupHandle replica;
    try {
      replica =
          request.getLeaving()
                  && group < groups.size()
                  && groups.get(group) instanceof ShardGroup placed
              ? placed.openReplica().orElseGet(() -> replica(group))
              : replica(group);
    } catch (IllegalArgumentException e) {
      return CompletableFuture.failedFuture(e);
    }
    Shard shard = shards.get(group - 1);
    // Before the rest, so that the rest is not older than the position.
    ReplicaStatus.Builder status =
        ReplicaStatus.newBuilder()
            .setPosition(position(replica.applied()))
            .setCommitted(replica.committedIndex())
            .setTerm(replica.term())
            .setLeader(replica.leader().orElse(""));
    AppliedPosition logEnd = replica.logEnd();
    status.setLogTerm(logEnd.term()).setLogIndex(logEnd.index());
    Optional<Map<String, Long>> oldest = shard.oldest();
    status.setCounting(oldest.isEmpty()).setResults(shard.results(request.getCounted()));
    replica
        .members()
        .ifPresent(
            members -> status.addAllMembers(members.nodes()).setChanging(!members.committed()));
    Map<String, Long> ages = oldest.orElse(Map.of());
    var zones = shard.zones();
    Set<String> names = new HashSet<>(zones.keySet());
    names.addAll(ages.keySet());
    for (String zone : names) {
      ZoneDeliveries.Builder row =
          ZoneDeliveries.newBuilder().setZone(zone).setOldestMillis(ages.getOrDefault(zone, 0L));
      if (zones.get(zone) != null) {
        row.setQueued(zones.get(zone).queued())
            .setClaimed(zones.get(zone).claimed())
            .setDeferred(zones.get(zone).deferred())
            .setHeld(zones.get(zone).held());
      }
      status.addZones(row);
    }
    if (request.hasNode()) {
      shard
          .claimsWithOperation(request.getNode())
          .forEach(claim ->
              status.addWithOperation(
                  DeliveryRef.newBuilder()
                      .setId(claim.message().toByteString())
                      .setSeq(claim.seq())));
    }
    return CompletableFuture.completedFuture(status.build());
  }

  private static ReplicaPosition position(AppliedPosition at) {
    return ReplicaPosition.newBuilder()
        .setTerm(at.term())
        .setIndex(at.index())
        .setStampMillis(at.stampMillis())
        .setLevel(at.level())
        .build();
  }
}
