package io.mailraft.queue.submit;

import io.mailraft.api.log.FenceKeys;
import io.mailraft.api.log.Record;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.queue.replica.DiskSpaceMonitor;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.queue.replica.ShardAvailability;
import io.mailraft.queue.shard.Shard;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.runtime.memory.HeapShare;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/** Factory of uploads. Selects the shard and the id of each new message. */
public final class UploadFactory {
  private final NodeReplicas replicas;
  private final DiskSpaceMonitor disk;
  private final CompletableFuture<MessageIdGenerator> ids;
  private final InstantSource clock;
  private final Duration timeout;
  private final UploadMemory memory = new UploadMemory(HeapShare.UPLOADS.limit());
  private final AtomicInteger turn = new AtomicInteger();

  /** Number of shards with which this node has fenced the keys of a shard, by its number. */
  private final Map<Integer, Integer> fences = new ConcurrentHashMap<>();

  /**
   * @param ids completes when this node has joined the cluster
   * @param timeout maximum time to wait for the leader of a shard
   */
  public UploadFactory(
      NodeReplicas replicas,
      DiskSpaceMonitor disk,
      CompletableFuture<MessageIdGenerator> ids,
      InstantSource clock,
      Duration timeout) {
    this.clock = clock;
    this.replicas = replicas;
    this.disk = disk;
    this.ids = ids;
    this.timeout = timeout;
  }

  public Upload open(Optional<RequestKey> key) throws QueueException {
    if (disk.full()) {
      throw new QueueException(Reason.DISK_FULL, "the disk of this node is nearly full");
    }
    List<Shard> shards = List.copyOf(replicas.shardsForMail());
    return open(key.isPresent() ? shardOf(key.get(), shards) : choose(shards), key, shards.size());
  }

  /**
   * Returns the shard that has stored a key before shards were added, or else its present shard.
   * Other nodes may still use fewer shards, so a former shard is fenced before it is read: it then
   * rejects their keys, and the replica of this node has all keys that it has stored.
   */
  private Shard shardOf(RequestKey key, List<Shard> shards) throws QueueException {
    int home = key.shard(shards.size());
    for (int number = fewestShards(shards.size()); number < shards.size(); number++) {
      int former = key.shard(number);
      if (former != home) {
        fenceKeys(former, shards.size());
        if (shards.get(former).keyed(key.record()).isPresent()) {
          return shards.get(former);
        }
      }
    }
    return shards.get(home);
  }

  private void fenceKeys(int shard, int shards) throws QueueException {
    if (fences.getOrDefault(shard, 0) < shards) {
      Record record =
          Record.newBuilder().setFenceKeys(FenceKeys.newBuilder().setShards(shards)).build();
      var _ = replicas.shardClient(shard).decide(record, timeout);
      fences.merge(shard, shards, Math::max);
    }
  }

  /** Opens an upload to a shard for a notification, also on a full disk, because it frees space. */
  Upload open(int shard) throws QueueException {
    return open(replicas.shards().get(shard), Optional.empty(), 0);
  }

  private Upload open(Shard shard, Optional<RequestKey> key, int keyShards) throws QueueException {
    if (!ids.isDone() || ids.isCompletedExceptionally()) {
      throw new QueueException(Reason.NO_MAJORITY, "this node has not joined the cluster yet");
    }
    if (replicas.availability().leaderlessFor(shard.number()).compareTo(timeout) > 0) {
      throw new QueueException(
          Reason.NO_MAJORITY,
          "shard "
              + shard.number()
              + " has had no leader for more than "
              + timeout.toMillis()
              + " ms");
    }
    if (replicas.availability().isCutOff() && replicas.availability().hasLeader(shard.number())) {
      throw new QueueException(
          Reason.NO_MAJORITY, "this node is cut off from the majority of the cluster");
    }
    try {
      return new ReplicatedUpload(
          ids.join().next(shard.number()),
          key,
          keyShards,
          replicas.shardClient(shard.number()),
          memory,
          disk,
          timeout);
    } catch (IOException e) {
      throw new QueueException(
          Reason.DISK_FULL, "cannot reserve message ids: " + e.getMessage(), e);
    }
  }

  /**
   * See {@link MessageSubmission#findByIdempotencyKey}. Reads this node's replica. Its applied
   * entries are on disk on a majority of the nodes.
   */
  public Optional<MessageId> findByIdempotencyKey(RequestKey key) throws QueueException {
    List<Shard> shards = List.copyOf(replicas.shards());
    // The key's own shard first, then all others: the key belonged to another shard if shards were
    // added since it was stored.
    int home = key.shard(shards.size());
    Optional<Integer> unknown = Optional.empty();
    for (int i = 0; i < shards.size(); i++) {
      int shard = (home + i) % shards.size();
      boolean isReadable = replicas.shardGroups().get(shard).isReadable();
      Optional<Shard.KeyedMessage> found =
          isReadable ? shards.get(shard).keyed(key.record()) : Optional.empty();
      if (found.isPresent()) {
        if (!found.get().fingerprint().equals(key.fingerprint())) {
          throw new QueueException(
              Reason.KEY_USED, "the idempotency key was used for another request");
        }
        return Optional.of(found.get().id());
      }
      // The remaining replicas of a shard that is out can lack keys that it has confirmed.
      if ((!isReadable || replicas.availability().isOut(shard)) && canHave(shard, key)) {
        unknown = Optional.of(shard);
      }
    }
    if (unknown.isPresent()) {
      throw new QueueException(
          Reason.NO_MAJORITY,
          "the idempotency key belongs to shard " + unknown.get() + ", which has no majority");
    }
    return Optional.empty();
  }

  /** Returns whether a key belongs to a shard, or did so before shards were added recently. */
  private boolean canHave(int shard, RequestKey key) {
    return IntStream.rangeClosed(
            fewestShards(replicas.shardsForMail().size()), replicas.shards().size())
        .anyMatch(number -> key.shard(number) == shard);
  }

  private int fewestShards(int used) {
    return fewestShards(replicas.members().list(), used, clock.millis());
  }

  /**
   * Returns the lowest number of shards with which a key that is still known can be stored.
   *
   * @param used number of shards that new mail uses
   */
  public static int fewestShards(MemberList members, int used, long nowMillis) {
    MemberList.Addition addition = members.addition();
    return nowMillis - addition.millis() < Shard.KEYS_REMEMBERED.toMillis()
        ? Math.clamp(addition.formerShards(), 1, used)
        : used;
  }

  /**
   * Returns the next shard that this node leads. If it leads none, returns the next one with a
   * leader, or else the one whose election is most likely to end.
   */
  private Shard choose(List<Shard> shards) {
    int next = turn.getAndIncrement();
    int start = Math.floorMod(next, shards.size());
    for (int i = 0; i < shards.size(); i++) {
      Shard shard = shards.get((start + i) % shards.size());
      if (replicas.shardClient(shard.number()).group().leading()
          && replicas.availability().storesMail(shard.number())) {
        return shard;
      }
    }
    ShardAvailability availability = replicas.availability();
    List<Shard> led =
        shards.stream().filter(shard -> availability.storesMail(shard.number())).toList();
    return led.isEmpty()
        ? Collections.min(
            shards, Comparator.comparing(shard -> availability.leaderlessFor(shard.number())))
        : led.get(Math.floorMod(next, led.size()));
  }
}
