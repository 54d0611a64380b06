package io.mailraft.queue.claim;

import io.mailraft.api.link.DomainLimit;
import io.mailraft.api.log.Outcome;
import io.mailraft.queue.shard.claim.LimitScope;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Claim receivers of all shards. The demand of this node is divided equally among them, also after
 * a shard was added. Thread-safe.
 */
public final class ClaimReceivers implements AutoCloseable {
  private final List<ClaimReceiver> receivers = new CopyOnWriteArrayList<>();
  private final Map<String, Integer> demands = new HashMap<>();
  private final Map<LimitScope, DomainLimit> limits = new HashMap<>();
  private volatile Optional<NodeLease.Lease> lease = Optional.empty();

  /** Adds the receiver of the next shard. */
  public void add(ClaimReceiver receiver) {
    synchronized (this) {
      receivers.add(receiver);
      demands.forEach(this::divideDemand);
      limits.values().forEach(this::divideLimit);
    }
    Optional<NodeLease.Lease> given;
    do {
      given = lease;
      given.ifPresent(receiver::onLease);
    } while (!given.equals(lease)); // Another thread may have set the next lease before.
  }

  /** Subscribes to all shards with a new lease. */
  public void onLease(NodeLease.Lease next) {
    lease = Optional.of(next);
    receivers.forEach(receiver -> receiver.onLease(next));
  }

  /** Sets how many claims of a zone this node wants, not counting those of limited domains. */
  public synchronized void setDemand(String zone, int claims) {
    demands.put(zone, claims);
    divideDemand(zone, claims);
  }

  /** Limits the claims of a domain. */
  public synchronized void limit(LimitScope limited, int claims, boolean sharedRate) {
    DomainLimit limit = limited.limit().setClaims(claims).setSharedRate(sharedRate).build();
    limits.put(limited, limit);
    divideLimit(limit);
  }

  /** Removes the limit on the claims of a domain. */
  public synchronized void unlimit(LimitScope free) {
    limits.remove(free);
    setLimit(free.limit().setFree(true).build());
  }

  private void divideDemand(String zone, int claims) {
    int perShard = Math.ceilDiv(claims, receivers.size());
    receivers.forEach(receiver -> receiver.setDemand(zone, perShard));
  }

  private void divideLimit(DomainLimit limit) {
    setLimit(
        limit.toBuilder().setClaims(Math.ceilDiv(limit.getClaims(), receivers.size())).build());
  }

  private void setLimit(DomainLimit limit) {
    receivers.forEach(receiver -> receiver.setLimit(limit));
  }

  /** Adds the log index of the claim to its outcome. */
  public Outcome withClaim(int shard, Outcome outcome, long epoch) {
    return receivers.get(shard).withClaim(outcome, epoch);
  }

  /** Returns the number of claims whose outcome is not confirmed yet. */
  public int held() {
    return receivers.stream().mapToInt(ClaimReceiver::held).sum();
  }

  @Override
  public void close() {
    receivers.forEach(ClaimReceiver::close);
  }
}
