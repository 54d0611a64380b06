package io.mailraft.queue.automation;

import io.mailraft.api.actions.RefusalCount;
import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.config.value.DomainName;
import io.mailraft.runtime.memory.HeapShare;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * Refusals of the last time in the whole cluster, for each rule and receiver. Only the leader of
 * the control group counts. A new leader starts from zero, because a receiver that still refuses
 * mail soon reaches the limit again. Not thread-safe.
 *
 * <p>The counts are not replicated, because a log record for each refusal would cost more than the
 * delivery.
 */
final class RefusalWindows {
  /** Maximum number of receivers; the one without refusals for the longest time is dropped. */
  private final int windowsMax;

  /** Heap for a receiver, with its share of the mailboxes. */
  private static final long WINDOW_BYTES = 1536;

  /** Parts into which the time of a rule is divided. */
  private static final int PARTS = 20;

  /**
   * Time after an action in which refusals do not count. They are replies to mail that was sent
   * before.
   */
  static final Duration SETTLING = Duration.ofSeconds(2);

  private final Map<RefusalCount, Window> windows =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<RefusalCount, Window> eldest) {
          return !HeapShare.REFUSAL_COUNTERS.admits(size() <= windowsMax);
        }
      };

  /** Remembered mailboxes for each possible receiver; the one that was counted first is dropped. */
  private static final int MAILBOXES_PER_WINDOW = 5;

  /** Has the number of its window, because a reference would keep a dropped one in memory. */
  private record Mailbox(long window, long hash) {}

  private long lastWindow;

  /** Time at which each mailbox was counted. */
  private final SequencedMap<Mailbox, Long> counted = new LinkedHashMap<>();

  /** Part of the mail that must be refused before the rate is reduced. */
  private static final double SLOWING_PART = 0.1;

  private record Part(long startNanos, int refusals) {}

  /** Mail of one node to the receiver, per minute. */
  private record Traffic(int sent, int accepted) {}

  private final class Window {
    private final long number = ++lastWindow;
    private final ArrayDeque<Part> parts = new ArrayDeque<>();
    private final Map<Integer, Traffic> traffic = new HashMap<>();

    /** Time of the last refusal by the hash of a registered domain, the oldest first. */
    private final SequencedMap<Integer, Long> domains = new LinkedHashMap<>(4);

    private long refusals;
    private Optional<Long> settledNanos = Optional.empty();
  }

  /**
   * A receiver that has refused as much mail as a rule allows.
   *
   * @param count the last report, with the refusals and the traffic of all nodes
   */
  record Reached(RefusalCount count) {}

  /**
   * @param heapBytes size of the heap
   */
  RefusalWindows(long heapBytes) {
    this.windowsMax = (int) (HeapShare.REFUSAL_COUNTERS.limit(heapBytes) / WINDOW_BYTES);
    HeapShare.REFUSAL_COUNTERS.observe(windows, all -> all.size() * WINDOW_BYTES);
  }

  /**
   * Adds refusals. Those of a recipient domain count only for this domain, until enough domains of
   * the site have refused mail within the time of the rule.
   *
   * @param node number of the node that reports them
   * @return present if the number of the rule is reached; the count then starts again
   */
  Optional<Reached> add(int node, RefusalCount count, long nowNanos) {
    if (count.getDomain().isEmpty()) {
      return add(node, count, true, nowNanos);
    }
    // For a rule with one refusal, the node has looked for other domains.
    if (count.getRule().getTimes() > 1) {
      RefusalCount ofSite = count.toBuilder().clearDomain().build();
      boolean isConfirmed = confirm(window(ofSite), count, nowNanos);
      Optional<Reached> reached = add(node, ofSite, isConfirmed, nowNanos);
      if (isConfirmed) {
        return reached;
      }
    }
    return add(
        node,
        count.toBuilder()
            .setSentPerMinute(count.getDomainSentPerMinute())
            .setAcceptedPerMinute(count.getDomainAcceptedPerMinute())
            .build(),
        true,
        nowNanos);
  }

  private Window window(RefusalCount count) {
    return windows.computeIfAbsent(RefusalReporter.key(count), key -> new Window());
  }

  /** Counts the domain of refusals. Returns whether they concern the whole site. */
  private static boolean confirm(Window site, RefusalCount count, long nowNanos) {
    site.domains.putLast(DomainName.registered(count.getDomain()).hashCode(), nowNanos);
    if (site.domains.size() > AutomationRule.CONFIRMING_DOMAINS) {
      site.domains.pollFirstEntry();
    }
    return site.domains.size() == AutomationRule.CONFIRMING_DOMAINS
        && nowNanos - site.domains.firstEntry().getValue() <= withinNanos(count);
  }

  private static long withinNanos(RefusalCount count) {
    return Duration.ofMillis(count.getRule().getWithinMillis()).toNanos();
  }

  /** Returns the number of refusals that start an action. One mailbox never starts one. */
  private static int needed(RefusalCount count) {
    int times = count.getRule().getTimes();
    return times == 1 && count.getMailboxesCount() > 0
        ? AutomationRule.CONFIRMING_MAILBOXES
        : times;
  }

  private Optional<Reached> add(int node, RefusalCount count, boolean mayAct, long nowNanos) {
    Window window = window(count);
    if (window.settledNanos.isPresent() && nowNanos - window.settledNanos.get() < 0) {
      return Optional.empty();
    }
    long withinNanos = withinNanos(count);
    while (!window.parts.isEmpty()
        && nowNanos - window.parts.getFirst().startNanos() > withinNanos) {
      window.refusals -= window.parts.removeFirst().refusals();
    }
    int refusals = count.getRefusals();
    for (long hash : count.getMailboxesList()) {
      refusals += isNew(new Mailbox(window.number, hash), withinNanos, nowNanos) ? 1 : 0;
    }
    Part last = window.parts.peekLast();
    if (last != null && nowNanos - last.startNanos() < withinNanos / PARTS) {
      window.parts.removeLast();
      window.parts.add(new Part(last.startNanos(), last.refusals() + refusals));
    } else {
      window.parts.add(new Part(nowNanos, refusals));
    }
    window.refusals += refusals;
    window.traffic.put(node, new Traffic(count.getSentPerMinute(), count.getAcceptedPerMinute()));
    if (!mayAct || window.refusals < needed(count) || isRare(window, count)) {
      return Optional.empty();
    }
    RefusalCount total =
        count.toBuilder()
            .clearMailboxes()
            .setRefusals((int) Math.min(Integer.MAX_VALUE, window.refusals))
            .setSentPerMinute(sum(window, true))
            .setAcceptedPerMinute(sum(window, false))
            .build();
    window.parts.clear();
    window.traffic.clear();
    window.refusals = 0;
    window.settledNanos = Optional.of(nowNanos + SETTLING.toNanos());
    return Optional.of(new Reached(total));
  }

  /** Remembers a mailbox. Returns false if it was counted within the time of the rule. */
  private boolean isNew(Mailbox mailbox, long withinNanos, long nowNanos) {
    Long before = counted.get(mailbox);
    if (before != null && nowNanos - before <= withinNanos) {
      return false;
    }
    counted.putLast(mailbox, nowNanos);
    if (counted.size() > MAILBOXES_PER_WINDOW * windowsMax) {
      counted.pollFirstEntry();
    }
    return true;
  }

  /**
   * Returns whether the receiver accepts nearly all mail although it limits the rate. Less mail
   * would then arrive if the zone sent less.
   */
  private static boolean isRare(Window window, RefusalCount count) {
    double minutes =
        Math.min(1, Duration.ofMillis(count.getRule().getWithinMillis()).toMillis() / 60_000.0);
    return count.getRule().getAction().equals(AutomationRule.Action.SLOW_DOWN.id())
        && window.refusals < SLOWING_PART * minutes * sum(window, true);
  }

  private static int sum(Window window, boolean sent) {
    long sum =
        window.traffic.values().stream()
            .mapToLong(traffic -> sent ? traffic.sent() : traffic.accepted())
            .sum();
    return (int) Math.min(Integer.MAX_VALUE, sum);
  }

  /** Forgets everything, because this node does not lead the control group. */
  void clear() {
    windows.clear();
    counted.clear();
  }
}
