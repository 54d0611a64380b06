package io.mailraft.delivery.schedule.claim;

import io.mailraft.delivery.Claim;
import io.mailraft.runtime.flow.FairQueue;
import io.mailraft.runtime.flow.Flow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Waiting claims, grouped by message. Priorities and tenants take turns (I15), and the oldest
 * message of each goes first. Guarded by the zone's lock.
 */
public final class ClaimQueue {
  private final LinkedHashMap<String, ArrayDeque<ActiveClaim>> messages = new LinkedHashMap<>();
  private final FairQueue<String> turns = new FairQueue<>();
  private int claims;

  public boolean isEmpty() {
    return messages.isEmpty();
  }

  public int messages() {
    return messages.size();
  }

  public int claims() {
    return claims;
  }

  /** Adds a claim at the end. */
  public void add(ActiveClaim activeClaim) {
    messages
        .computeIfAbsent(activeClaim.claim().messageId(), id -> new ArrayDeque<>(2))
        .add(activeClaim);
    Claim claim = activeClaim.claim();
    // The leader has chosen this claim by turns already. A node gets only a part of a throttle's
    // sends, so a second wait for the turn of a backlog can take seconds.
    turns.addEarly(claim.messageId(), claim.flow(), claim.weight());
    count(activeClaim, 1);
  }

  /** Adds claims of one message before the others of their tenant. */
  public void putFirst(List<ActiveClaim> some) {
    String id = some.getFirst().claim().messageId();
    ArrayDeque<ActiveClaim> message = messages.remove(id);
    if (message == null) {
      message = new ArrayDeque<>(some.size());
    }
    for (ActiveClaim activeClaim : some.reversed()) {
      message.addFirst(activeClaim);
      count(activeClaim, 1);
    }
    messages.putFirst(id, message);
    Claim claim = some.getFirst().claim();
    turns.addFirst(id, claim.flow(), claim.weight());
  }

  /** Returns the claim whose turn it is. The queue must not be empty. */
  public ActiveClaim next() {
    return message(turns.first()).element();
  }

  private ArrayDeque<ActiveClaim> message(String id) {
    return Objects.requireNonNull(messages.get(id));
  }

  /** Adds the next claim of each of the next tenants to a list. */
  public void addHeads(int most, List<Claim> heads) {
    turns.heads(most).forEach(id -> heads.add(message(id).element().claim()));
  }

  /** Counts claims that {@link #take} has returned and whose transaction starts. */
  public void onSent(Claim first, int sends) {
    turns.onSent(first.flow(), first.weight(), sends);
  }

  /** Returns the claim that waits longest. The queue must not be empty. */
  public ActiveClaim first() {
    return messages.values().iterator().next().element();
  }

  /**
   * Removes and returns the next claims of one message; empty if none waits. The remaining claims
   * of the message keep their position. All returned claims have the same content.
   */
  public List<ActiveClaim> take(int most) {
    if (isEmpty()) {
      return List.of();
    }
    String id = turns.first();
    ArrayDeque<ActiveClaim> message = message(id);
    List<ActiveClaim> taken = new ArrayList<>(Math.min(message.size(), most));
    while (taken.size() < most
        && !message.isEmpty()
        && (taken.isEmpty() || hasSameContent(taken.getFirst(), message.element()))) {
      ActiveClaim activeClaim = message.remove();
      count(activeClaim, -1);
      taken.add(activeClaim);
    }
    if (message.isEmpty()) {
      messages.remove(id);
      turns.remove(id);
    }
    return List.copyOf(taken);
  }

  private static boolean hasSameContent(ActiveClaim one, ActiveClaim other) {
    return one.claim().message().hasContentOf(other.claim().message());
  }

  /** Removes and returns the claims of a domain that would be sent last, up to a maximum number. */
  public List<ActiveClaim> takeLast(DomainClaims domainClaims, int most) {
    if (turns.lines() <= 1 || most <= 0) {
      return takeYoungest(domainClaims, most);
    }
    record Ranked(ActiveClaim claim, double turn) {}
    Map<Flow, Integer> counts = new HashMap<>();
    List<Ranked> ranked = new ArrayList<>();
    for (ArrayDeque<ActiveClaim> message : messages.values()) {
      for (ActiveClaim one : message) {
        if (one.domainClaims() == domainClaims) {
          Flow flow = one.claim().flow();
          int before = counts.merge(flow, 1, Integer::sum) - 1;
          int spacing =
              switch (flow.priority()) {
                case HIGH -> 1;
                case NORMAL -> FairQueue.SENDS_PER_LOWER_SEND;
                case LOW -> FairQueue.SENDS_PER_LOWER_SEND * FairQueue.SENDS_PER_LOWER_SEND;
              };
          ranked.add(new Ranked(one, (double) before * spacing / one.claim().weight()));
        }
      }
    }
    // The sort is stable, so the youngest of equal claims is the last one.
    ranked.sort(Comparator.comparingDouble(Ranked::turn));
    Set<ActiveClaim> last =
        ranked.reversed().stream().limit(most).map(Ranked::claim).collect(Collectors.toSet());
    return takeIf(last::contains);
  }

  private List<ActiveClaim> takeYoungest(DomainClaims domainClaims, int most) {
    List<ActiveClaim> taken = new ArrayList<>(Math.min(most, claims));
    Iterator<ArrayDeque<ActiveClaim>> youngest = messages.sequencedValues().reversed().iterator();
    while (taken.size() < most && youngest.hasNext()) {
      ArrayDeque<ActiveClaim> message = youngest.next();
      Iterator<ActiveClaim> last = message.descendingIterator();
      while (taken.size() < most && last.hasNext()) {
        ActiveClaim activeClaim = last.next();
        if (activeClaim.domainClaims() == domainClaims) {
          last.remove();
          count(activeClaim, -1);
          taken.add(activeClaim);
        }
      }
      if (message.isEmpty()) {
        youngest.remove();
        turns.remove(taken.getLast().claim().messageId());
      }
    }
    return taken;
  }

  /** Removes and returns the claims that were taken at or before a time of the monotonic clock. */
  public List<ActiveClaim> takeUntil(long nanos) {
    List<ActiveClaim> taken = new ArrayList<>(0);
    Iterator<ArrayDeque<ActiveClaim>> all = messages.values().iterator();
    while (all.hasNext()) {
      ArrayDeque<ActiveClaim> message = all.next();
      if (message.element().sinceNanos() - nanos > 0) {
        break;
      }
      while (!message.isEmpty() && message.element().sinceNanos() - nanos <= 0) {
        ActiveClaim activeClaim = message.remove();
        count(activeClaim, -1);
        taken.add(activeClaim);
      }
      if (message.isEmpty()) {
        all.remove();
        turns.remove(taken.getLast().claim().messageId());
      }
    }
    return taken;
  }

  /** Removes and returns the claims that match. */
  public List<ActiveClaim> takeIf(Predicate<ActiveClaim> condition) {
    List<ActiveClaim> taken = new ArrayList<>(0);
    for (ArrayDeque<ActiveClaim> message : messages.values()) {
      message.removeIf(claim -> condition.test(claim) && taken.add(claim));
    }
    messages
        .entrySet()
        .removeIf(message -> message.getValue().isEmpty() && turns.remove(message.getKey()));
    taken.forEach(claim -> count(claim, -1));
    return taken;
  }

  /** Removes and returns all claims. */
  public List<ActiveClaim> drain() {
    List<ActiveClaim> all = new ArrayList<>(claims);
    messages.values().forEach(all::addAll);
    messages.keySet().forEach(turns::remove);
    messages.clear();
    all.forEach(activeClaim -> count(activeClaim, -1));
    return all;
  }

  /** Moves the first message of another sender to the front. Returns false if none waits. */
  public boolean preferOtherSender(String sender) {
    for (Map.Entry<String, ArrayDeque<ActiveClaim>> message : messages.entrySet()) {
      if (!message.getValue().element().claim().message().sender().equals(sender)) {
        turns.prefer(message.getKey());
        return true;
      }
    }
    return false;
  }

  /** Returns a waiting claim. */
  public Optional<ActiveClaim> find(String messageId, int seq) {
    ArrayDeque<ActiveClaim> message = messages.get(messageId);
    return message == null
        ? Optional.empty()
        : message.stream().filter(activeClaim -> activeClaim.claim().seq() == seq).findFirst();
  }

  private void count(ActiveClaim activeClaim, int change) {
    claims += change;
    activeClaim.domainClaims().addWaiting(change);
  }
}
