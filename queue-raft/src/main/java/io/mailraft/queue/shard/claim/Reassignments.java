package io.mailraft.queue.shard.claim;

import io.mailraft.api.log.Others;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.runtime.flow.FairQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Deliveries that a node returned during an attempt, either because they must be sent from a source
 * of another node, or because none of its own sources can be used. Guarded by the lock of the
 * {@code ClaimScheduler}.
 *
 * <p>Such a delivery does not take part in the rotation of its lane. It waits up to two minutes
 * until the other node has room; then any node can claim it. A claim carries {@link Others}, which
 * indicates whether other nodes are left for the delivery. A request for a particular source counts
 * once in an attempt. A node that cannot send the delivery does not get it again while another node
 * with connections has not tried. So the attempt ends at the last node at the latest, by a
 * transmission or a deferral. A new leader does not know earlier returns, so a node may have to
 * return a delivery again.
 *
 * <p>The lanes that wait for one node and domain take turns (I15). {@link LaneRotation#isOwedTurn}
 * keeps them from delaying other mail.
 *
 * <p>A node that gets no answer from the receiver <em>hands the delivery over</em> to another node.
 * Handovers end when a majority of the live nodes has tried. So they get past a minority of blocked
 * nodes (I14), and a receiver that is down is not tried by every node. If all nodes with
 * connections have failed, one of them gets the delivery again after a pause. By then, that node
 * knows the other failures from the health reports, and names a spare node.
 *
 * <p><b>Cost.</b> Waiting deliveries are kept in a queue by time, and by node, domain and lane. The
 * whole queue is checked once a second, otherwise only its head. One plan checks only a few lanes
 * for which a node has no room.
 *
 * <p>The claiming node selects the source, so the leader need not read messages. With the source in
 * the key of the queue, each change of a pool would rewrite rows.
 */
public final class Reassignments {
  /**
   * Maximum number of waiting deliveries. Beyond it, any node with room gets a delivery and must
   * not return it.
   */
  static final int MAX = 10_000;

  /**
   * Maximum number of attempts that are tracked: those of waiting deliveries, and of those that
   * were claimed again.
   */
  private static final int ATTEMPTS_MAX = 5 * MAX;

  /**
   * Number of waiting handovers from which a node is passed over in their zone. A node that fails
   * at once would otherwise move the whole queue here.
   */
  public static final int HANDOVERS_MAX = 1_000;

  private static final int MISSES_MAX = 16;
  private static final long WAIT_NANOS = TimeUnit.MINUTES.toNanos(2);

  /** Time after a handover within which a spare node gets the lent connections. */
  private static final long LOAN_START_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Pause before a node that got no answer tries again: two intervals of the health reports. */
  private static final long REPEAT_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /**
   * Interval of the search for handovers whose pause has ended, or whose node has no connections.
   */
  private static final long LOAN_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** State of the nodes. */
  public interface Nodes {
    /** Returns whether a node can get claims. */
    boolean mayClaim(int node);

    /** Returns the number of nodes with a lease, whichever zones they serve. */
    int liveCount();

    /** Returns whether a node serves a zone, with or without room. */
    boolean takes(int node, String zone);

    /** Returns whether a node gets no claims of a lane, because better nodes serve its zone. */
    boolean isPassedOver(int node, Lane lane);

    /** Returns how many more claims of a lane a node has room for. */
    int room(int node, Lane lane);

    /** Returns a node that serves the zone of the lane and is not excluded. */
    OptionalInt otherNode(Lane lane, Set<Integer> excluded);
  }

  /**
   * Delivery that waits for a node.
   *
   * @param source source of that node from which the delivery must be sent; empty if any source
   *     will do
   * @param handedOverBy node that got no answer from the receiver; empty for other reasons
   * @param isPaused whether {@code node} has got no answer either, so that the delivery returns to
   *     its lane after a pause
   */
  public record Reassignment(
      DeliveryId delivery,
      Lane lane,
      int node,
      Optional<String> source,
      OptionalInt handedOverBy,
      boolean isPaused,
      long untilNanos) {}

  /** Reason for which a node returned a delivery that is about to be queued. */
  private record Request(Optional<String> source, OptionalInt node, Cause cause) {}

  private enum Cause {
    SOURCE,
    UNFIT,
    NO_ANSWER
  }

  /** Attempt during which a node returned the delivery. */
  private static final class Attempt {
    /** Nodes that cannot send the delivery, or had no room in time. */
    private final Set<Integer> unfit = new HashSet<>(2);

    /** Nodes that got no answer from the receiver; one entry for each handover. */
    private final List<Integer> unanswered = new ArrayList<>(0);

    /** Node of the latest return; empty unless that return was a handover. */
    private OptionalInt handedOverBy = OptionalInt.empty();

    private boolean last;
  }

  /** Deliveries that wait for one node, and go to one domain. */
  private static final class DomainQueue {
    /** Tenants have equal weights here, because deliveries stay for a short time. */
    private final FairQueue<Lane> turns = new FairQueue<>();

    private final Map<Lane, LinkedHashMap<DeliveryId, Reassignment>> lanes = new HashMap<>();

    void add(Reassignment one) {
      turns.add(one.lane(), one.lane().flow(), 1);
      lanes.computeIfAbsent(one.lane(), _ -> new LinkedHashMap<>()).put(one.delivery(), one);
    }

    /** Removes a delivery, and returns whether none is left. */
    boolean remove(Reassignment one) {
      Map<DeliveryId, Reassignment> deliveries = lanes.get(one.lane());
      if (deliveries != null && deliveries.remove(one.delivery()) != null && deliveries.isEmpty()) {
        lanes.remove(one.lane());
        turns.remove(one.lane());
      }
      return lanes.isEmpty();
    }

    /** Counts the turn of the next lane that can go, and returns its oldest delivery. */
    Optional<Reassignment> next(Predicate<Lane> canGo) {
      for (Lane lane : turns.heads(MISSES_MAX)) {
        turns.moveLast(lane);
        if (canGo.test(lane)) {
          turns.onSent(lane.flow(), 1, 1);
          return Optional.ofNullable(lanes.get(lane)).map(all -> all.firstEntry().getValue());
        }
      }
      return Optional.empty();
    }
  }

  private final Nodes nodes;
  private final LongSupplier nanoClock;
  private final Map<DeliveryId, Request> requests = new HashMap<>();
  private final LinkedHashMap<DeliveryId, Attempt> attempts = new LinkedHashMap<>();

  /** Waiting deliveries, the earliest deadline first. */
  private final LinkedHashMap<DeliveryId, Reassignment> waiting = new LinkedHashMap<>();

  private final Map<Integer, LinkedHashMap<LimitScope, DomainQueue>> byNode = new HashMap<>();

  /** A node that has handed deliveries of a zone over. */
  private record Origin(int node, String zone) {}

  /** Number of waiting handovers; without entries for 0. */
  private final Map<Origin, Integer> handovers = new HashMap<>();

  private volatile boolean any;
  private long loanCheckNanos;

  /**
   * @param nanoClock monotonic time, nanoseconds
   */
  public Reassignments(Nodes nodes, LongSupplier nanoClock) {
    this.nodes = nodes;
    this.nanoClock = nanoClock;
    this.loanCheckNanos = nanoClock.getAsLong();
  }

  /** Called before a returned delivery is queued, if the owner of a source must send it. */
  public void announce(DeliveryId delivery, String source, OptionalInt owner) {
    requests.put(delivery, new Request(Optional.of(source), owner, Cause.SOURCE));
  }

  /** Called before a returned delivery is queued, if any other node must send it. */
  public void announceUnfit(DeliveryId delivery) {
    requests.put(delivery, new Request(Optional.empty(), OptionalInt.empty(), Cause.UNFIT));
  }

  /** Called before a returned delivery is queued, if its node got no answer from the receiver. */
  public void announceHandover(DeliveryId delivery, int nextNode) {
    requests.put(
        delivery, new Request(Optional.empty(), OptionalInt.of(nextNode), Cause.NO_ANSWER));
  }

  /**
   * Called when a claim ended. The attempt ended as well, unless the delivery was returned for
   * another node.
   */
  public void unclaimed(DeliveryId delivery, int node) {
    Request request = requests.get(delivery);
    if (request == null) {
      attempts.remove(delivery);
      return;
    }
    Attempt attempt = attempts.computeIfAbsent(delivery, key -> new Attempt());
    if (request.cause() != Cause.SOURCE) {
      attempt.unfit.add(node);
    }
    attempt.handedOverBy =
        request.cause() == Cause.NO_ANSWER ? OptionalInt.of(node) : OptionalInt.empty();
    attempt.handedOverBy.ifPresent(attempt.unanswered::add);
    if (attempts.size() > ATTEMPTS_MAX) {
      attempts.pollFirstEntry();
    }
  }

  /**
   * Called when a delivery was queued.
   *
   * @return whether the delivery waits here for another node
   */
  public boolean queued(Lane lane, DeliveryId delivery) {
    Request request = requests.remove(delivery);
    // If the delivery already waits, that entry belongs to a lane that the delivery has left.
    remove(delivery);
    Attempt attempt = attempts.get(delivery);
    if (request == null || attempt == null) {
      return false;
    }
    if (waiting.size() >= MAX) {
      attempt.last = true;
      return false;
    }
    OptionalInt node = nextNode(request, attempt, lane);
    if (node.isEmpty()) {
      return false;
    }
    Reassignment reassignment =
        new Reassignment(
            delivery,
            lane,
            node.getAsInt(),
            request.source(),
            attempt.handedOverBy,
            attempt.unanswered.contains(node.getAsInt()),
            nanoClock.getAsLong() + WAIT_NANOS);
    attempt.handedOverBy.ifPresent(from -> countHandover(from, lane, 1));
    waiting.put(delivery, reassignment);
    if (!reassignment.isPaused()) {
      byNode
          .computeIfAbsent(reassignment.node(), key -> new LinkedHashMap<>())
          .computeIfAbsent(LimitScope.ofDomain(lane), _ -> new DomainQueue())
          .add(reassignment);
    }
    any = true;
    return true;
  }

  private OptionalInt nextNode(Request request, Attempt attempt, Lane lane) {
    OptionalInt named = request.node();
    boolean isAvailable =
        named.isPresent()
            && nodes.mayClaim(named.getAsInt())
            && !nodes.isPassedOver(named.getAsInt(), lane);
    if (request.cause() == Cause.SOURCE) {
      return isAvailable ? named : OptionalInt.empty();
    }
    if (isAvailable && !attempt.unfit.contains(named.getAsInt())) {
      return named;
    }
    OptionalInt other = nodes.otherNode(lane, attempt.unfit);
    return other.isEmpty() && isAvailable ? named : other;
  }

  private void countHandover(int from, Lane lane, int change) {
    handovers.merge(
        new Origin(from, lane.zone()),
        change,
        (count, more) -> count + more == 0 ? null : count + more);
  }

  /** Returns for each node the zones that it hands over faster than other nodes take them. */
  public Map<Integer, Set<String>> overflowingZones() {
    return handovers.entrySet().stream()
        .filter(count -> count.getValue() >= HANDOVERS_MAX)
        .map(Map.Entry::getKey)
        .collect(
            Collectors.groupingBy(
                Origin::node, Collectors.mapping(Origin::zone, Collectors.toSet())));
  }

  /** Returns the nodes that have handed a delivery over in the present attempt. */
  public Set<Integer> unanswered(DeliveryId delivery) {
    Attempt attempt = attempts.get(delivery);
    return attempt == null ? Set.of() : Set.copyOf(attempt.unanswered);
  }

  /** Returns whether other nodes are left for a delivery that a node has claimed. */
  public Others others(DeliveryId delivery, Lane lane, int node) {
    Attempt attempt = attempts.get(delivery);
    if (attempt == null) {
      return Others.ALL_OTHERS;
    }
    if (attempt.last || endsHandovers(attempt, node)) {
      return Others.NO_OTHERS;
    }
    if (attempt.handedOverBy.isPresent()) {
      // Only the node knows whether a spare node is left, because spare nodes take no claims.
      return Others.OTHERS_LEFT;
    }
    Set<Integer> excluded = new HashSet<>(attempt.unfit);
    excluded.add(node);
    return nodes.otherNode(lane, excluded).isPresent() ? Others.OTHERS_LEFT : Others.NO_OTHERS;
  }

  /**
   * Returns whether a node completes the majority of nodes that have tried. A delivery can come
   * back to the same node, for example after a loan, so the number of handovers has a limit, too.
   */
  private boolean endsHandovers(Attempt attempt, int node) {
    if (attempt.unanswered.isEmpty()) {
      return false;
    }
    Set<Integer> tried = new HashSet<>(attempt.unanswered);
    tried.add(node);
    int live = nodes.liveCount();
    return tried.size() > live / 2 || attempt.unanswered.size() >= live;
  }

  public boolean contains(DeliveryId delivery) {
    return waiting.containsKey(delivery);
  }

  /** Returns the status of a waiting delivery; empty if the delivery does not wait here. */
  public Optional<ReassignmentStatus> find(DeliveryId delivery) {
    Reassignment reassignment = waiting.get(delivery);
    if (reassignment == null) {
      return Optional.empty();
    }
    Attempt attempt = attempts.get(delivery);
    long left = reassignment.untilNanos() - nanoClock.getAsLong();
    return Optional.of(
        new ReassignmentStatus(
            reassignment.node(),
            reassignment.source(),
            attempt == null ? Collections.emptySortedSet() : new TreeSet<>(attempt.unfit),
            Duration.ofNanos(WAIT_NANOS - left),
            Duration.ofNanos(left)));
  }

  /** Removes a delivery, if it waits here. */
  public void remove(DeliveryId delivery) {
    Reassignment reassignment = waiting.remove(delivery);
    if (reassignment != null) {
      reassignment.handedOverBy().ifPresent(from -> countHandover(from, reassignment.lane(), -1));
      byNode.computeIfPresent(
          reassignment.node(),
          (_, domains) -> {
            domains.computeIfPresent(
                LimitScope.ofDomain(reassignment.lane()),
                (_, queue) -> queue.remove(reassignment) ? null : queue);
            return domains.isEmpty() ? null : domains;
          });
      any = !waiting.isEmpty();
    }
  }

  /** Returns whether any delivery waits. Any thread can call this method. */
  public boolean any() {
    return any;
  }

  /**
   * Called when a node may have room for a scope. The deliveries to its domain are checked first.
   */
  public void moveToFront(int node, LimitScope scope) {
    LinkedHashMap<LimitScope, DomainQueue> domains = byNode.get(node);
    DomainQueue queue = domains == null ? null : domains.get(scope.withoutSender());
    if (domains != null && queue != null) {
      domains.putFirst(scope.withoutSender(), queue);
    }
  }

  /**
   * Removes deliveries whose node has room, and passes them to {@code claim} until it returns
   * false.
   *
   * @param yields returns whether the deliveries of a lane must stay, because other mail goes first
   */
  public void assign(Predicate<Lane> yields, Predicate<Reassignment> claim) {
    boolean more = true;
    for (int node : List.copyOf(byNode.keySet())) {
      more = more && assign(node, lane -> nodes.room(node, lane) > 0 && !yields.test(lane), claim);
    }
  }

  private boolean assign(int node, Predicate<Lane> canGo, Predicate<Reassignment> claim) {
    int misses = 0;
    for (LinkedHashMap<LimitScope, DomainQueue> domains = byNode.get(node);
        domains != null && misses < Math.min(MISSES_MAX, domains.size());
        domains = byNode.get(node)) {
      Map.Entry<LimitScope, DomainQueue> first = domains.firstEntry();
      // Domains take turns, too.
      domains.putLast(first.getKey(), first.getValue());
      Optional<Reassignment> next = first.getValue().next(canGo);
      if (next.isEmpty()) {
        misses++;
      } else {
        misses = 0;
        remove(next.get().delivery());
        if (!claim.test(next.get())) {
          return false;
        }
      }
    }
    return true;
  }

  /**
   * Removes and returns deliveries that waited for two minutes, or whose node cannot get claims any
   * more. That includes handovers to a node that has no connections, because a loan has ended, and
   * handovers whose pause is over.
   */
  public Collection<Reassignment> takeExpired() {
    long now = nanoClock.getAsLong();
    List<Reassignment> expired = new ArrayList<>(0);
    for (Reassignment oldest : waiting.values()) {
      if (now - oldest.untilNanos() < 0) {
        break;
      }
      expired.add(oldest);
    }
    expired.forEach(one -> remove(one.delivery()));
    if (now - loanCheckNanos >= LOAN_CHECK_NANOS) {
      loanCheckNanos = now;
      List<Reassignment> stranded =
          waiting.values().stream().filter(one -> isStranded(one, now)).toList();
      stranded.forEach(one -> remove(one.delivery()));
      expired.addAll(stranded);
    }
    for (int node : List.copyOf(byNode.keySet())) {
      if (!nodes.mayClaim(node)) {
        waiting.values().stream().filter(one -> one.node() == node).forEach(expired::add);
      }
    }
    for (Reassignment one : expired) {
      remove(one.delivery());
      Attempt attempt = attempts.get(one.delivery());
      if (attempt != null) {
        attempt.unfit.add(one.node());
      }
    }
    return expired;
  }

  private boolean isStranded(Reassignment one, long now) {
    long waitedNanos = now - (one.untilNanos() - WAIT_NANOS);
    if (one.isPaused()) {
      return waitedNanos >= REPEAT_PAUSE_NANOS;
    }
    return one.handedOverBy().isPresent()
        && waitedNanos >= LOAN_START_NANOS
        && !nodes.takes(one.node(), one.lane().zone());
  }

  public void clear() {
    requests.clear();
    attempts.clear();
    waiting.clear();
    byNode.clear();
    handovers.clear();
    any = false;
  }
}
