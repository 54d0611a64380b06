package io.mailraft.queue.submit;

import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.queue.replica.DiskSpaceMonitor;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.queue.shard.Shard;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/** Factory of uploads. Selects the shard and the id of each new message. */
public final class UploadFactory {
  private final NodeReplicas replicas;
  private final DiskSpaceMonitor disk;
  private final CompletableFuture<MessageIdGenerator> ids;
  private final Duration timeout;
  private final UploadMemory memory = new UploadMemory(Runtime.getRuntime().maxMemory() / 8);
  private final AtomicInteger turn = new AtomicInteger();

  /**
   * @param ids completes when this node has joined the cluster
   * @param timeout maximum time to wait for the leader of a shard
   */
  public UploadFactory(
      NodeReplicas replicas,
      DiskSpaceMonitor disk,
      CompletableFuture<MessageIdGenerator> ids,
      Duration timeout) {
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
    return open(
        key.map(given -> shards.get(given.shard(shards.size()))).orElseGet(() -> choose(shards)),
        key);
  }

  /** Opens an upload to a shard for a notification, also on a full disk, because it frees space. */
  Upload open(int shard) throws QueueException {
    return open(replicas.shards().get(shard), Optional.empty());
  }

  private Upload open(Shard shard, Optional<RequestKey> key) throws QueueException {
    if (!ids.isDone() || ids.isCompletedExceptionally()) {
      throw new QueueException(Reason.NO_MAJORITY, "this node has not joined the cluster yet");
    }
    if (replicas.leaderlessFor(shard.number()).compareTo(timeout) > 0) {
      throw new QueueException(
          Reason.NO_MAJORITY,
          "shard "
              + shard.number()
              + " has had no leader for more than "
              + timeout.toMillis()
              + " ms");
    }
    try {
      return new ReplicatedUpload(
          ids.join().next(shard.number()),
          key,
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
    Optional<Shard.KeyedMessage> first =
        IntStream.range(0, shards.size())
            .mapToObj(i -> shards.get((home + i) % shards.size()))
            .flatMap(shard -> shard.keyed(key.record()).stream())
            .findFirst();
    if (first.isPresent() && !first.get().fingerprint().equals(key.fingerprint())) {
      throw new QueueException(Reason.KEY_USED, Shard.OTHER_REQUEST);
    }
    return first.map(Shard.KeyedMessage::id);
  }

  /** Returns the next shard that this node leads. If it leads none, returns the next shard. */
  private Shard choose(List<Shard> shards) {
    int start = Math.floorMod(turn.getAndIncrement(), shards.size());
    for (int i = 0; i < shards.size(); i++) {
      Shard shard = shards.get((start + i) % shards.size());
      if (replicas.shardClient(shard.number()).group().leading()) {
        return shard;
      }
    }
    return shards.get(start);
  }
}
