package io.mailraft.queue.claim;

import com.google.protobuf.ByteString;
import io.mailraft.api.link.Attach;
import io.mailraft.api.link.DomainLimit;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.ClaimedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.peer.PeerService;
import io.mailraft.queue.replica.LeaderClient;
import io.mailraft.queue.replica.ProgressWatch;
import io.mailraft.queue.shard.Shard;
import io.mailraft.queue.shard.ShardReader;
import io.mailraft.queue.shard.claim.DeliveryAge;
import io.mailraft.queue.shard.claim.LimitScope;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.store.ReplicaUnavailableException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receiver of this node's claims on one shard. Subscribes to the shard's leader, and to the next
 * leader after a leader change.
 *
 * <p>A claim stays in {@code holding} until the shard has confirmed its outcome. Each subscription
 * request lists the held claims, and the leader returns all other claims of this node to the queue.
 * Each subscription has a generation number. Claims that arrive on an older subscription are
 * dropped, because the leader has already returned them to the queue.
 *
 * <p>A claim only refers to its message. Otherwise the leader would send the content again to nodes
 * that already store it.
 */
public final class ClaimReceiver
    implements RaftGroupHandle.Listener, ProgressWatch.ClaimIntake, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClaimReceiver.class);
  private static final long RETRY_MILLIS = 100;
  private static final long UPDATE_DELAY_MILLIS = 5;

  private final int number;
  private final LeaderClient client;
  private final Shard shard;
  private final Consumer<List<ClaimedDelivery>> consumer;
  private final ScheduledExecutorService timer;
  private final ExecutorService reader;
  private final Map<ClaimKey, DeliveryRef> holding = new HashMap<>();

  /**
   * Held while a subscription is opened, updated or closed, so that the leader receives these calls
   * in the order of their generations.
   *
   * <p>Lock order: threads that deliver claims hold locks of the leader, and opening or updating a
   * subscription takes the same locks. Threads that deliver claims therefore never take this lock.
   * They take only this object's monitor, and no other object is called under that monitor.
   */
  private final ReentrantLock subscriptionLock = new ReentrantLock();

  private final Map<String, Integer> wanted = new HashMap<>();
  private final Map<LimitScope, DomainLimit> limits = new HashMap<>();

  /** Changed limits that were not sent to the leader yet. */
  private final Map<LimitScope, DomainLimit> changes = new HashMap<>();

  private boolean wantedChanged;
  private boolean updateScheduled;
  private Optional<NodeLease.Lease> lease = Optional.empty();
  private Optional<PeerService.ClaimSubscription> subscription = Optional.empty();

  /** Claims that were neither passed to the consumer nor returned. */
  private final Set<ClaimDeliveries> unread = Collections.newSetFromMap(new IdentityHashMap<>());

  private volatile OptionalLong reading = OptionalLong.empty();
  private boolean paused;
  private long generation;
  private boolean closed;

  private record ClaimKey(ByteString message, int seq, long epoch) {
    static ClaimKey of(DeliveryRef ref, long epoch) {
      return new ClaimKey(ref.getId(), ref.getSeq(), epoch);
    }
  }

  /**
   * @param number 1 for shard 0
   * @param consumer accepts a list of claims as a whole, or throws and accepts none; called on this
   *     receiver's thread
   */
  public ClaimReceiver(
      int number,
      LeaderClient client,
      Shard shard,
      Consumer<List<ClaimedDelivery>> consumer,
      ScheduledExecutorService timer) {
    this.number = number;
    this.client = client;
    this.shard = shard;
    this.consumer = consumer;
    this.timer = timer;
    this.reader =
        Executors.newSingleThreadExecutor(
            Thread.ofVirtual().name("claims-" + shard.number()).factory());
    client.group().onLeadership(this);
  }

  /** Subscribes again with a new lease. Later claims carry the epoch of that lease. */
  void onLease(NodeLease.Lease next) {
    synchronized (this) {
      lease = Optional.of(next);
    }
    subscribe();
  }

  /** Sets how many claims of a zone this node wants, not counting those of limited domains. */
  void setDemand(String zone, int claims) {
    synchronized (this) {
      Integer before = wanted.put(zone, claims);
      wantedChanged |= before == null || before != claims;
    }
    scheduleUpdate();
  }

  private Map<String, Integer> demand() {
    return paused ? Map.of() : Map.copyOf(wanted);
  }

  @Override
  public OptionalLong reading() {
    return reading;
  }

  @Override
  public void setPaused(boolean next) {
    List<ClaimDeliveries> returned;
    synchronized (this) {
      if (paused == next) {
        return;
      }
      paused = next;
      wantedChanged = true;
      returned = List.copyOf(unread);
      unread.clear();
    }
    returned.forEach(this::giveBack);
    scheduleUpdate();
  }

  /** Sets or removes the limit on the claims of a domain. */
  void setLimit(DomainLimit limit) {
    synchronized (this) {
      LimitScope domain = LimitScope.of(limit);
      boolean changed =
          limit.getFree()
              ? limits.remove(domain) != null
              : !limit.equals(limits.put(domain, limit));
      if (!changed) {
        return;
      }
      changes.put(domain, limit);
    }
    scheduleUpdate();
  }

  /**
   * Sends the changes after {@link #UPDATE_DELAY_MILLIS} on another thread, so that they are
   * batched.
   */
  private void scheduleUpdate() {
    synchronized (this) {
      if (updateScheduled || closed) {
        return;
      }
      updateScheduled = true;
    }
    try {
      var _ =
          timer.schedule(
              () -> Thread.ofVirtual().name("claim-demand").start(this::sendUpdate),
              UPDATE_DELAY_MILLIS,
              TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      LOG.trace("stopping", e);
    }
  }

  private void sendUpdate() {
    subscriptionLock.lock();
    try {
      Map<String, Integer> now;
      List<DomainLimit> changed;
      synchronized (this) {
        updateScheduled = false;
        // Without a subscription there is nothing to update: the next one sends the full state.
        if (subscription.isEmpty() || (!wantedChanged && changes.isEmpty())) {
          return;
        }
        now = demand();
        changed = List.copyOf(changes.values());
        changes.clear();
        wantedChanged = false;
      }
      subscription.get().credit(now, changed);
    } finally {
      subscriptionLock.unlock();
    }
  }

  /**
   * Adds the log index of the claim to its outcome. If the outcome is reported twice, the second
   * report then cannot end a later claim of the same delivery.
   */
  synchronized Outcome withClaim(Outcome outcome, long epoch) {
    DeliveryRef ref = holding.get(new ClaimKey(outcome.getId(), outcome.getSeq(), epoch));
    return ref == null ? outcome : outcome.toBuilder().setClaim(ref.getClaim()).build();
  }

  /**
   * Forgets the claim of a confirmed outcome, unless the delivery has been claimed again in the
   * meantime.
   */
  public synchronized void onConfirmed(Outcome outcome, long epoch) {
    ClaimKey held = new ClaimKey(outcome.getId(), outcome.getSeq(), epoch);
    DeliveryRef ref = holding.get(held);
    if (ref != null && (outcome.getClaim() == 0 || outcome.getClaim() == ref.getClaim())) {
      holding.remove(held);
    }
  }

  /** Returns the number of claims whose outcome is not confirmed yet. */
  synchronized int held() {
    return holding.size();
  }

  @Override
  public void leading(long term) {
    subscribe();
  }

  @Override
  public void following(Optional<String> leader) {
    subscribe();
  }

  private void subscribe() {
    subscriptionLock.lock();
    try {
      unsubscribe();
      long ownGeneration;
      Attach request;
      synchronized (this) {
        ownGeneration = ++generation;
        if (closed || lease.isEmpty()) {
          return;
        }
        request = request(lease.get());
      }
      Optional<PeerService> leader = client.leaderPeer();
      if (leader.isEmpty()) {
        retry(ownGeneration);
        return;
      }
      var _ =
          leader
              .get()
              .subscribe(number, request, receiver(ownGeneration))
              .whenComplete((opened, failure) -> {
                if (failure == null) {
                  onSubscribed(ownGeneration, opened);
                } else {
                  LOG.debug(
                      "claim subscription failed, retrying shard={} error={}",
                      shard.number(),
                      failure.toString());
                  retry(ownGeneration);
                }
              });
    } finally {
      subscriptionLock.unlock();
    }
  }

  private Attach request(NodeLease.Lease lease) {
    Attach.Builder builder =
        Attach.newBuilder()
            .setNode(lease.node())
            .setEpoch(lease.epoch())
            .setGeneration(generation)
            .putAllWanted(demand())
            .addAllLimits(limits.values());
    changes.clear();
    wantedChanged = false;
    holding.forEach((held, ref) -> {
      if (held.epoch() == lease.epoch()) {
        // With the names of their lanes, the claims could exceed the size of a frame.
        builder.addHolding(ref.toBuilder().clearZone().clearDomain());
      }
    });
    return builder.build();
  }

  private void onSubscribed(long ownGeneration, PeerService.ClaimSubscription opened) {
    subscriptionLock.lock();
    try {
      if (!isCurrent(ownGeneration)) {
        opened.close();
        return;
      }
      subscription = Optional.of(opened);
    } finally {
      subscriptionLock.unlock();
    }
    scheduleUpdate();
  }

  private void unsubscribe() {
    subscription.ifPresent(PeerService.ClaimSubscription::close);
    subscription = Optional.empty();
  }

  private void retry(long ownGeneration) {
    try {
      var _ =
          timer.schedule(
              () -> Thread.ofVirtual().name("subscribe").start(() -> resubscribe(ownGeneration)),
              RETRY_MILLIS,
              TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      LOG.trace("stopping", e);
    }
  }

  private void resubscribe(long ownGeneration) {
    if (isCurrent(ownGeneration)) {
      subscribe();
    }
  }

  private synchronized boolean isCurrent(long ownGeneration) {
    return ownGeneration == generation;
  }

  private PeerService.ClaimListener receiver(long ownGeneration) {
    return new PeerService.ClaimListener() {
      @Override
      public void claims(ClaimDeliveries claims, long index) {
        if (accept(ownGeneration, claims)) {
          try {
            reader.execute(() -> deliver(claims, index));
          } catch (RejectedExecutionException e) {
            LOG.trace("stopping", e);
          }
        }
      }

      @Override
      public void lost() {
        if (isCurrent(ownGeneration)) {
          retry(ownGeneration);
        }
      }
    };
  }

  private boolean accept(long ownGeneration, ClaimDeliveries claims) {
    synchronized (this) {
      if (closed || ownGeneration != generation) {
        return false;
      }
      if (!paused) {
        hold(claims);
        unread.add(claims);
        return true;
      }
    }
    retry(ownGeneration); // The claims were sent before the pause. The next subscription returns
    // them.
    return false;
  }

  /** Returns false if a pause has returned the claims, so that they must not be delivered (I4). */
  private synchronized boolean markRead(ClaimDeliveries claims) {
    return unread.remove(claims);
  }

  synchronized void hold(ClaimDeliveries claims) {
    claims
        .getDeliveriesList()
        .forEach(ref -> holding.put(ClaimKey.of(ref, claims.getEpoch()), ref));
  }

  /**
   * Passes claims to the consumer. If that fails, this node forgets the claims and subscribes
   * again, which makes the leader return them to the queue.
   */
  private void deliver(ClaimDeliveries claims, long index) {
    reading = OptionalLong.of(index);
    try {
      read(claims, index);
    } catch (ReplicaUnavailableException e) {
      LOG.warn(
          "cannot read claimed deliveries, returning them to the queue shard={} claims={}"
              + " error=\"{}\"",
          shard.number(),
          claims.getDeliveriesCount(),
          e.getMessage());
      giveBack(claims);
    } catch (RuntimeException e) {
      LOG.error(
          "passing claims to delivery failed, returning them to the queue shard={} claims={}",
          shard.number(),
          claims.getDeliveriesCount(),
          e);
      giveBack(claims);
    } finally {
      reading = OptionalLong.empty();
    }
  }

  private void giveBack(ClaimDeliveries claims) {
    long current;
    synchronized (this) {
      unread.remove(claims);
      claims.getDeliveriesList().forEach(ref -> forget(ref, claims.getEpoch()));
      current = generation;
    }
    retry(current);
  }

  /** Waits until the replica has applied the claims, then reads their rows and passes them on. */
  private void read(ClaimDeliveries claims, long index) {
    try {
      var _ = client.group().awaitApplied(index).get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    } catch (ExecutionException e) {
      LOG.debug(
          "claims returned, because the replica stopped shard={} error={}",
          shard.number(),
          String.valueOf(e.getCause()));
      giveBack(claims); // The recovery of a shard stops its replica, and this node continues.
      return;
    }
    List<ClaimedDelivery> ready = new ArrayList<>(claims.getDeliveriesCount());
    long nowMillis = client.group().applied().stampMillis();
    DeliveryAge ages = shard.ages(client.group().view(), nowMillis);
    ShardReader rows = new ShardReader(client.group().view());
    rows.prefetch(claims.getDeliveriesList().stream().map(ClaimReceiver::deliveryId).toList());
    Map<MessageId, Optional<StoredMessage>> messages = new HashMap<>();
    for (DeliveryRef ref : claims.getDeliveriesList()) {
      MessageId id = MessageId.of(ref.getId());
      Optional<StoredMessage> message = messages.computeIfAbsent(id, rows::message);
      Optional<StoredDelivery> delivery =
          rows.delivery(deliveryId(ref)).filter(row -> row.getState() == DeliveryState.QUEUED);
      if (message.isPresent() && delivery.isPresent()) {
        ready.add(
            new ClaimedDelivery(
                id,
                ref.getSeq(),
                claims.getEpoch(),
                message.get(),
                delivery.get(),
                nowMillis - Shard.startMillis(message.get()),
                ages.uncountedMillis(message.get(), delivery.get()),
                ref.getOthers()));
      } else {
        // The delivery has ended in the meantime: a late report of another node said "delivered".
        forget(ref, claims.getEpoch());
      }
    }
    if (markRead(claims)) {
      consumer.accept(ready);
    }
  }

  private static DeliveryId deliveryId(DeliveryRef ref) {
    return new DeliveryId(MessageId.of(ref.getId()), ref.getSeq());
  }

  private synchronized void forget(DeliveryRef ref, long epoch) {
    holding.remove(ClaimKey.of(ref, epoch), ref);
  }

  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      generation++;
    }
    subscriptionLock.lock();
    try {
      unsubscribe();
    } finally {
      subscriptionLock.unlock();
    }
    reader.shutdownNow();
  }
}
