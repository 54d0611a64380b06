package io.mailraft.torture.check;

import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.TestMessage;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Ledger of a run: submitted messages, accepted messages, and the final outcomes of each delivery
 * at the sink. A final outcome is a delivery or a permanent rejection.
 *
 * <p>Unlike {@link io.mailraft.demo.cluster.DeliveryLedger}, this ledger records permanent
 * rejections, replies that the sink did not send, and disruptions that last for some time.
 *
 * <p>If a delivery has more than one outcome, each additional outcome needs a cause. A cause is a
 * submission in doubt, an outcome whose reply the sink did not send, or an outcome during a
 * disruption of its node or of the path to the shard. For the last outcome, an attempt that a
 * freeze or dropped packets have delayed is also a cause.
 */
public final class OutcomeLedger {
  public static final int MESSAGES_MAX = 2_000_000;
  private static final int EXAMPLES_MAX = 8;

  /** Longest delay of the sink before it reads a message that a node has already sent. */
  private static final Duration REMOVAL_TOLERANCE = Duration.ofSeconds(2);

  private static final Pattern MESSAGE_ID = Pattern.compile("(?m)^Message-ID: (\\S+)");
  private static final Pattern FINAL_RECIPIENT =
      Pattern.compile("(?m)^Final-Recipient: rfc822; (\\S+)");

  private record Outcome(String node, long nanos, boolean delivered, boolean replied) {}

  private static final class Entry {
    final String mailFrom;
    final String bodySha256;
    final int recipients;
    final Map<String, List<Outcome>> outcomes;
    boolean accepted;
    int submissionsInDoubt;

    /** Message-IDs of the notifications about each failed delivery. */
    final Map<String, Set<String>> notifications = new HashMap<>(2);

    Entry(TestMessage testMessage) {
      this.mailFrom = testMessage.mailFrom();
      this.bodySha256 = testMessage.bodySha256();
      this.recipients = testMessage.recipients().size();
      this.outcomes = new LinkedHashMap<>(4);
      testMessage.recipients().forEach(recipient -> outcomes.put(recipient, List.of()));
    }

    /** Returns the recipients for which the sink rejected every attempt. */
    Stream<String> failed() {
      return outcomes.entrySet().stream()
          .filter(delivery -> !delivery.getValue().isEmpty())
          .filter(delivery -> delivery.getValue().stream().noneMatch(Outcome::delivered))
          .map(Map.Entry::getKey);
    }

    long completed() {
      return outcomes.values().stream().filter(list -> !list.isEmpty()).count();
    }
  }

  private final DisruptionLog disruptions;
  private final Map<String, Entry> entries = new HashMap<>();
  private final Map<String, Integer> outcomesByNode = new HashMap<>();
  private final List<String> examples = new ArrayList<>();
  private int acceptedMessages;
  private int acceptedDeliveries;
  private int completedDeliveries;
  private int altered;
  private int unexpected;

  /** Times of removals by node. */
  private final Map<String, Long> removedNanosByNode = new HashMap<>();

  private int outcomesAfterRemoval;

  public OutcomeLedger(DisruptionLog disruptions) {
    this.disruptions = disruptions;
  }

  /** Registers a message before its first submission. */
  public synchronized void register(TestMessage testMessage) {
    if (entries.size() == MESSAGES_MAX) {
      throw new IllegalStateException("message limit of a run reached: " + MESSAGES_MAX);
    }
    if (entries.putIfAbsent(testMessage.id(), new Entry(testMessage)) != null) {
      throw new IllegalArgumentException("message already registered: " + testMessage.id());
    }
  }

  /** Records that a node accepted the message with 250. */
  public synchronized void accepted(TestMessage testMessage) {
    Entry entry = entry(testMessage.id());
    if (!entry.accepted) {
      entry.accepted = true;
      acceptedMessages++;
      acceptedDeliveries += entry.recipients;
      completedDeliveries += Math.toIntExact(entry.completed());
    }
    notifyAll();
  }

  /** Records a submission without a 250 whose final dot may have been sent. */
  public synchronized void inDoubt(TestMessage testMessage) {
    entry(testMessage.id()).submissionsInDoubt++;
  }

  /**
   * Records a message that the sink accepted.
   *
   * @param replied whether the sink sent its 250
   */
  public void delivered(SmtpSink.Received received, boolean replied) {
    Optional<TestMessage.Seen> seen = TestMessage.seen(received.content());
    synchronized (this) {
      for (String recipient : received.recipients()) {
        Optional<Entry> found = seen.map(s -> entries.get(s.id()));
        if (found.isEmpty() || !found.get().outcomes.containsKey(recipient)) {
          unexpected++;
          addExample(
              "unexpected: message="
                  + seen.map(TestMessage.Seen::id).orElse("unknown")
                  + " recipient="
                  + recipient);
          continue;
        }
        Entry entry = found.get();
        if (!entry.bodySha256.equals(seen.orElseThrow().bodySha256())
            || !entry.mailFrom.equals(received.mailFrom())) {
          altered++;
          addExample("altered: message=" + seen.orElseThrow().id() + " recipient=" + recipient);
        }
        addOutcome(entry, recipient, new Outcome(nodeOf(received.helo()), now(), true, replied));
      }
      notifyAll();
    }
  }

  /**
   * Records a notification about failed deliveries of a message.
   *
   * @param id id of the message; the notification was sent to its envelope sender
   */
  public void notified(String id, byte[] content) {
    String text = new String(content, StandardCharsets.ISO_8859_1);
    if (!text.contains("\r\nAction: failed\r\n")) {
      return; // After a jump of the clock, deliveries can be delayed.
    }
    Matcher messageId = MESSAGE_ID.matcher(text);
    String notification = messageId.find() ? messageId.group(1) : "";
    synchronized (this) {
      Entry entry = entries.get(id);
      Matcher recipients = FINAL_RECIPIENT.matcher(text);
      while (recipients.find()) {
        if (entry == null || !entry.outcomes.containsKey(recipients.group(1))) {
          unexpected++;
          addExample("unexpected notification: message=" + id + " about " + recipients.group(1));
        } else {
          entry
              .notifications
              .computeIfAbsent(recipients.group(1), _ -> new HashSet<>())
              .add(notification);
        }
      }
      notifyAll();
    }
  }

  /** Returns the number of accepted deliveries that were rejected without a notification. */
  public synchronized int unreported() {
    return Math.toIntExact(
        entries.values().stream()
            .filter(entry -> entry.accepted)
            .flatMap(
                entry -> entry.failed().filter(failed -> !entry.notifications.containsKey(failed)))
            .count());
  }

  /**
   * Waits until the sender of each rejected delivery is notified. Returns false after a timeout.
   */
  public synchronized boolean awaitNotified(Duration timeout) throws InterruptedException {
    long end = System.nanoTime() + timeout.toNanos();
    while (unreported() > 0) {
      long left = end - System.nanoTime();
      if (left <= 0) {
        return false;
      }
      // Each check reads all entries, so it does not follow every notification.
      TimeUnit.NANOSECONDS.timedWait(this, Math.min(left, TimeUnit.SECONDS.toNanos(1)));
    }
    return true;
  }

  /** Records a permanent rejection by the sink. */
  public synchronized void rejected(String id, String recipient, String helo) {
    Entry entry = entries.get(id);
    if (entry == null || !entry.outcomes.containsKey(recipient)) {
      unexpected++;
      addExample("unexpected, rejected by the sink: message=" + id + " recipient=" + recipient);
      return;
    }
    addOutcome(entry, recipient, new Outcome(nodeOf(helo), now(), false, true));
    notifyAll();
  }

  private void addOutcome(Entry entry, String recipient, Outcome outcome) {
    List<Outcome> before = entry.outcomes.getOrDefault(recipient, List.of());
    if (before.isEmpty()) {
      entry.outcomes.put(recipient, List.of(outcome));
      completedDeliveries += entry.accepted ? 1 : 0;
    } else {
      List<Outcome> all = new ArrayList<>(before);
      all.add(outcome);
      entry.outcomes.put(recipient, all);
    }
    outcomesByNode.merge(outcome.node(), 1, Integer::sum);
    Long removedNanos = removedNanosByNode.get(outcome.node());
    if (removedNanos != null && outcome.nanos() - removedNanos > REMOVAL_TOLERANCE.toNanos()) {
      outcomesAfterRemoval++;
      addExample(
          "delivery by a removed node: node=%s recipient=%s".formatted(outcome.node(), recipient));
    }
  }

  /**
   * Records that a node has left the cluster. It must not deliver any more.
   *
   * @param nanos time of {@link System#nanoTime}
   */
  public synchronized void nodeRemoved(String node, long nanos) {
    removedNanosByNode.put(node, nanos);
  }

  /** Records that a node may deliver again. */
  public synchronized void nodeJoined(String node) {
    removedNanosByNode.remove(node);
  }

  /** Returns the number of outcomes that removed nodes have caused. */
  public synchronized int outcomesAfterRemoval() {
    return outcomesAfterRemoval;
  }

  private static long now() {
    return System.nanoTime();
  }

  /** Returns the node of a HELO name: {@code n1} for {@code n1.example}. */
  private static String nodeOf(String helo) {
    int dot = helo.indexOf('.');
    return dot < 0 ? helo : helo.substring(0, dot);
  }

  private Entry entry(String id) {
    return Optional.ofNullable(entries.get(id))
        .orElseThrow(() -> new IllegalArgumentException("message not registered: " + id));
  }

  private void addExample(String text) {
    if (examples.size() < EXAMPLES_MAX) {
      examples.add(text);
    }
  }

  public synchronized int acceptedMessages() {
    return acceptedMessages;
  }

  /** Returns the number of accepted deliveries without a final outcome. */
  public synchronized int open() {
    return acceptedDeliveries - completedDeliveries;
  }

  /** Returns the number of outcomes that this node caused so far. */
  public synchronized int outcomesBy(String node) {
    return outcomesByNode.getOrDefault(node, 0);
  }

  /**
   * Waits until every accepted delivery has a final outcome.
   *
   * @param stall longest time without a new outcome
   * @return false after a timeout
   */
  public synchronized boolean awaitCompleted(Duration timeout, Duration stall)
      throws InterruptedException {
    long end = System.nanoTime() + timeout.toNanos();
    long lastProgress = System.nanoTime();
    int before = open();
    while (open() > 0) {
      if (open() != before) {
        before = open();
        lastProgress = System.nanoTime();
      }
      long left = Math.min(end, lastProgress + stall.toNanos()) - System.nanoTime();
      if (left <= 0) {
        return false;
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    return true;
  }

  /**
   * Returns the totals and adds examples of problems. Outcomes that arrive later are not included.
   * Call this method once, after {@link #awaitCompleted}.
   */
  public synchronized DeliveryCountReport deliveryCountReport() {
    int delivered = 0;
    int bounced = 0;
    int duplicates = 0;
    int unexplainedDuplicates = 0;
    int lost = 0;
    int partial = 0;
    int misreported = 0;
    int neverAccepted = unexpected;
    int unknown = 0;
    for (Map.Entry<String, Entry> item : entries.entrySet()) {
      String id = item.getKey();
      Entry entry = item.getValue();
      int completed = Math.toIntExact(entry.completed());
      unknown += !entry.accepted && entry.submissionsInDoubt > 0 ? 1 : 0;
      if (entry.accepted && completed < entry.recipients) {
        lost += entry.recipients - completed;
        addExample("lost: message=" + id + " outcomes=" + entry.outcomes);
      } else if (!entry.accepted && completed > 0 && entry.submissionsInDoubt == 0) {
        neverAccepted += completed;
        addExample("delivered but never accepted: message=" + id);
      } else if (!entry.accepted && completed > 0 && completed < entry.recipients) {
        partial++;
        addExample("partially delivered: message=" + id + " outcomes=" + entry.outcomes);
      }
      for (String failed : entry.accepted ? entry.failed().toList() : List.<String>of()) {
        // Each submission in doubt can have stored a copy of the message, with its own
        // notification.
        int notifications = entry.notifications.getOrDefault(failed, Set.of()).size();
        if (notifications < 1 || notifications > 1 + entry.submissionsInDoubt) {
          misreported++;
          addExample(
              "notifications: message=" + id + " recipient=" + failed + " count=" + notifications);
        }
      }
      for (Map.Entry<String, List<Outcome>> delivery : entry.outcomes.entrySet()) {
        List<Outcome> outcomes = delivery.getValue();
        if (outcomes.isEmpty()) {
          continue;
        }
        if (entry.accepted) {
          boolean anyDelivered = outcomes.stream().anyMatch(Outcome::delivered);
          delivered += anyDelivered ? 1 : 0;
          bounced += anyDelivered ? 0 : 1;
        }
        int more = outcomes.size() - 1;
        int causes = more == 0 ? 0 : countCauses(entry, outcomes);
        duplicates += Math.min(more, causes);
        if (more > causes) {
          unexplainedDuplicates += more - causes;
          addExample(
              "duplicate: message="
                  + id
                  + " recipient="
                  + delivery.getKey()
                  + " outcomes="
                  + describe(outcomes));
        }
      }
    }
    return new DeliveryCountReport(
        acceptedMessages,
        acceptedDeliveries,
        delivered,
        bounced,
        duplicates,
        unexplainedDuplicates,
        lost,
        partial,
        altered,
        neverAccepted,
        misreported,
        unknown,
        examples);
  }

  private int countCauses(Entry entry, List<Outcome> outcomes) {
    // A message that was never accepted has at most one stored copy per submission in doubt. The
    // first copy is not a duplicate.
    int causes =
        entry.accepted ? entry.submissionsInDoubt : Math.max(0, entry.submissionsInDoubt - 1);
    // The last outcome needs no cause, because one outcome is expected.
    for (Outcome outcome : outcomes.subList(0, outcomes.size() - 1)) {
      causes += !outcome.replied() || disruptions.covers(outcome.node(), outcome.nanos()) ? 1 : 0;
    }
    Outcome last = outcomes.getLast();
    boolean moreNeeded = causes < outcomes.size() - 1;
    return causes
        + (moreNeeded && disruptions.explainsLateAttempt(last.node(), last.nanos()) ? 1 : 0);
  }

  private static String describe(List<Outcome> outcomes) {
    long first = outcomes.getFirst().nanos();
    return String.join(
        ", ",
        outcomes.stream()
            .map(outcome ->
                "%s by %s%s at +%.3f s"
                    .formatted(
                        outcome.delivered() ? "delivered" : "rejected",
                        outcome.node(),
                        outcome.replied() ? "" : " without a reply",
                        (outcome.nanos() - first) / 1e9))
            .toList());
  }
}
