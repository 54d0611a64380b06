package io.mailraft.delivery.schedule.claim;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** Waiting claims, grouped by message, the oldest message first. Guarded by the zone's lock. */
public final class ClaimQueue {
  private final LinkedHashMap<String, ArrayDeque<ActiveClaim>> messages = new LinkedHashMap<>();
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
    count(activeClaim, 1);
  }

  /** Adds claims of one message at the front. */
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
    Iterator<ArrayDeque<ActiveClaim>> all = messages.values().iterator();
    if (!all.hasNext()) {
      return List.of();
    }
    ArrayDeque<ActiveClaim> message = all.next();
    List<ActiveClaim> taken = new ArrayList<>(Math.min(message.size(), most));
    while (taken.size() < most
        && !message.isEmpty()
        && (taken.isEmpty() || hasSameContent(taken.getFirst(), message.element()))) {
      ActiveClaim activeClaim = message.remove();
      count(activeClaim, -1);
      taken.add(activeClaim);
    }
    if (message.isEmpty()) {
      all.remove();
    }
    return taken;
  }

  private static boolean hasSameContent(ActiveClaim one, ActiveClaim other) {
    return one.claim().message().hasContentOf(other.claim().message());
  }

  /** Removes and returns the youngest claims of a domain, up to a maximum number. */
  public List<ActiveClaim> takeYoungest(DomainClaims domainClaims, int most) {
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
    messages.values().removeIf(ArrayDeque::isEmpty);
    taken.forEach(claim -> count(claim, -1));
    return taken;
  }

  /** Removes and returns all claims. */
  public List<ActiveClaim> drain() {
    List<ActiveClaim> all = new ArrayList<>(claims);
    messages.values().forEach(all::addAll);
    messages.clear();
    all.forEach(activeClaim -> count(activeClaim, -1));
    return all;
  }

  /** Moves the first message of another sender to the front. Returns false if none waits. */
  public boolean preferOtherSender(String sender) {
    for (Map.Entry<String, ArrayDeque<ActiveClaim>> message : messages.entrySet()) {
      if (!message.getValue().element().claim().message().sender().equals(sender)) {
        messages.putFirst(message.getKey(), message.getValue());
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
    activeClaim.domainClaims().waiting += change;
  }
}
