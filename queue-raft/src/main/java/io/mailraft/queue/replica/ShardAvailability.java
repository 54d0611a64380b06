package io.mailraft.queue.replica;

import io.mailraft.replication.raft.RaftGroupHandle;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Which shards can store mail, as known to this node. A shard is <i>out</i> if it has had no leader
 * for longer than an election takes. The other shards then work without it. Thread-safe.
 */
public final class ShardAvailability {

  /** Longest time without a leader that counts as an election. */
  public static final Duration ELECTION_MAX = Duration.ofSeconds(10);

  private final BooleanSupplier reachesMajority;
  private final BooleanSupplier hasControlLeader;
  private final List<RaftGroupHandle> shards;
  private final Predicate<String> isUnreachable;
  private final LongSupplier nanoClock;
  private final Map<Integer, Long> leaderlessSinceNanos = new HashMap<>();

  private OptionalLong cutOffSinceNanos = OptionalLong.empty();
  private OptionalLong noControlLeaderSinceNanos = OptionalLong.empty();

  /** Shards that have had a leader since the start of this node. */
  private final Set<Integer> started = new HashSet<>();

  /** Shards that do not commit the records of this node. */
  private final Set<Integer> stalled = ConcurrentHashMap.newKeySet();

  /**
   * @param shards groups of the shards; can grow
   * @param isUnreachable returns whether another node does not answer
   */
  ShardAvailability(
      BooleanSupplier reachesMajority,
      BooleanSupplier hasControlLeader,
      List<RaftGroupHandle> shards,
      Predicate<String> isUnreachable,
      LongSupplier nanoClock) {
    this.reachesMajority = reachesMajority;
    this.hasControlLeader = hasControlLeader;
    this.shards = shards;
    this.isUnreachable = isUnreachable;
    this.nanoClock = nanoClock;
  }

  /** Called periodically. Does not block. */
  synchronized void watch() {
    cutOffSinceNanos = falseSince(reachesMajority, cutOffSinceNanos);
    noControlLeaderSinceNanos = falseSince(hasControlLeader, noControlLeaderSinceNanos);
    for (int shard = 0; shard < shards.size(); shard++) {
      if (shards.get(shard).leader().isPresent()) {
        started.add(shard);
        leaderlessSinceNanos.remove(shard);
      } else {
        leaderlessSinceNanos.putIfAbsent(shard, nanoClock.getAsLong());
      }
    }
  }

  private OptionalLong falseSince(BooleanSupplier condition, OptionalLong sinceNanos) {
    return condition.getAsBoolean()
        ? OptionalLong.empty()
        : OptionalLong.of(sinceNanos.orElseGet(nanoClock));
  }

  private boolean isLongerThanElection(OptionalLong sinceNanos) {
    return sinceNanos.isPresent()
        && nanoClock.getAsLong() - sinceNanos.getAsLong() >= ELECTION_MAX.toNanos();
  }

  /** Returns whether the control group or a shard has had no leader for {@link #ELECTION_MAX}. */
  synchronized boolean isAnyGroupOut() {
    return isLongerThanElection(noControlLeaderSinceNanos) || !out().isEmpty();
  }

  /** Returns whether the leader of a shard is known, and can be reached. */
  public boolean hasLeader(int shard) {
    return shards.get(shard).leader().filter(isUnreachable.negate()).isPresent();
  }

  /** Returns whether a shard has a leader that commits the records of this node. */
  public boolean storesMail(int shard) {
    return hasLeader(shard) && !stalled.contains(shard);
  }

  void setStalled(int shard, boolean isStalled) {
    if (isStalled) {
      stalled.add(shard);
    } else {
      stalled.remove(shard);
    }
  }

  /** Returns for how long the leader of a shard has been unknown. */
  public synchronized Duration leaderlessFor(int shard) {
    Long since = leaderlessSinceNanos.get(shard);
    // A leader may have been elected since the last run of watch.
    return since == null || shards.get(shard).leader().isPresent()
        ? Duration.ZERO
        : Duration.ofNanos(nanoClock.getAsLong() - since);
  }

  /** Returns whether a shard has had no leader for {@link #ELECTION_MAX}. */
  public boolean isOut(int shard) {
    return leaderlessFor(shard).compareTo(ELECTION_MAX) >= 0;
  }

  /**
   * Returns whether this node has not reached the majority of the cluster for {@link
   * #ELECTION_MAX}. That majority may recover a shard whose replicas are with this node.
   */
  public synchronized boolean isCutOff() {
    return isLongerThanElection(cutOffSinceNanos) && !reachesMajority.getAsBoolean();
  }

  /** Returns the numbers of the shards that are out. */
  public List<Integer> out() {
    return IntStream.range(0, shards.size()).filter(this::isOut).boxed().toList();
  }

  /**
   * Returns why this node is not ready: no shard has a leader, or the first election of a shard
   * since the start of this node is in progress.
   *
   * @param used number of the shards that get new mail
   */
  public synchronized Optional<String> notReadyReason(int used) {
    List<Integer> leaderless =
        IntStream.range(0, used)
            .filter(shard -> shards.get(shard).leader().isEmpty())
            .boxed()
            .toList();
    return leaderless.stream()
        .filter(shard -> leaderless.size() == used || !(started.contains(shard) || isOut(shard)))
        .findFirst()
        .map(shard -> shards.get(shard).name() + " has no leader");
  }
}
