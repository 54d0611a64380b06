package io.mailraft.queue.automation;

import io.mailraft.api.actions.RefusalCount;
import io.mailraft.api.actions.RefusalReport;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Sum of the refusals that this node has seen since its last report to the leader of the control
 * group. A busy node therefore sends a few reports a second, not one for each refusal. Thread-safe.
 */
public final class RefusalReporter {
  /** Maximum number of different counts in a report. Further ones are dropped. */
  private static final int COUNTS_MAX = 5000;

  /** Maximum number of mailboxes in a report. Further ones are dropped. */
  private static final int MAILBOXES_MAX = 20_000;

  /** Counts by the same count without the numbers. */
  private final Map<RefusalCount, RefusalCount.Builder> pending = new HashMap<>();

  private int mailboxes;

  /** Adds refusals. Does not block. */
  synchronized void add(RefusalCount count) {
    RefusalCount key = key(count);
    if (!pending.containsKey(key) && pending.size() >= COUNTS_MAX) {
      return;
    }
    RefusalCount.Builder sum = pending.computeIfAbsent(key, RefusalCount::toBuilder);
    if (count.getReached()) {
      sum.setReached(true).clearRefusals();
    }
    sum.setRefusals(sum.getRefusals() + count.getRefusals())
        .setReply(count.getReply())
        .setSentPerMinute(count.getSentPerMinute())
        .setAcceptedPerMinute(count.getAcceptedPerMinute())
        .setDomainSentPerMinute(count.getDomainSentPerMinute())
        .setDomainAcceptedPerMinute(count.getDomainAcceptedPerMinute());
    if (mailboxes < MAILBOXES_MAX) {
      sum.addAllMailboxes(count.getMailboxesList());
      mailboxes += count.getMailboxesCount();
    }
  }

  public synchronized boolean isEmpty() {
    return pending.isEmpty();
  }

  /** Returns what is counted: a count without its numbers and texts. */
  static RefusalCount key(RefusalCount count) {
    return count.toBuilder()
        .clearRefusals()
        .clearReached()
        .clearMailboxes()
        .clearReply()
        .clearSentPerMinute()
        .clearAcceptedPerMinute()
        .clearDomainSentPerMinute()
        .clearDomainAcceptedPerMinute()
        .build();
  }

  /**
   * Passes on what was counted since the last call.
   *
   * @param node number of this node
   */
  public void flush(int node, Consumer<RefusalReport> sender) {
    RefusalReport.Builder report = RefusalReport.newBuilder().setNode(node);
    synchronized (this) {
      pending.values().forEach(report::addCounts);
      mailboxes = 0;
      pending.clear();
    }
    if (report.getCountsCount() > 0) {
      sender.accept(report.build());
    }
  }
}
