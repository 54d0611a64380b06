package io.mailraft.demo.cluster;

import io.mailraft.demo.SmtpSink;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/**
 * Record of a test run: submitted, accepted and received messages, and injected faults. The report
 * counts delivered, duplicate, lost, altered and unexpected deliveries.
 *
 * <p>Each of these causes explains one duplicate of a delivery (I6): a submission whose reply to
 * the final dot was lost or temporary, and an earlier copy that arrived when its node, or the path
 * to the shard, failed. The HELO name identifies the node of a copy: {@code n1.example} is n1.
 */
public final class DeliveryLedger {
  private static final int MESSAGES_MAX = 2_000_000;

  /**
   * Maximum time between the arrival of a copy and a later fault that explains a duplicate. During
   * this time, the commit of the outcome can be pending.
   */
  private static final Duration BEFORE_FAULT = Duration.ofSeconds(10);

  /**
   * Maximum time between a fault and the later arrival of a copy. The copy can come from the sink's
   * socket buffers, or from a claim that a node had before the fault.
   */
  private static final Duration AFTER_FAULT = Duration.ofSeconds(5);

  /**
   * Data of one message. The content is not stored, because the messages of a run can exceed the
   * heap.
   */
  private static final class Entry {
    final String id;
    final String mailFrom;
    final List<String> recipients;
    final String bodySha256;
    boolean accepted;
    int uncertainSubmissions;
    final Map<String, List<Copy>> copies = new HashMap<>();

    Entry(TestMessage testMessage) {
      this.id = testMessage.id();
      this.mailFrom = testMessage.mailFrom();
      this.recipients = testMessage.recipients();
      this.bodySha256 = testMessage.bodySha256();
    }
  }

  private record Copy(String node, long nanos) {}

  private record Fault(String node, boolean affectsAllNodes, long nanos) {
    boolean explains(Copy copy) {
      long delay = nanos - copy.nanos();
      return (affectsAllNodes || node.equals(copy.node()))
          && delay <= BEFORE_FAULT.toNanos()
          && delay >= -AFTER_FAULT.toNanos();
    }
  }

  private final Map<String, Entry> entries = new HashMap<>();
  private final List<Fault> faults = new ArrayList<>();
  private final Map<String, Integer> acceptedByNode = new HashMap<>();
  private int acceptedMessages;
  private int acceptedDeliveries;
  private int arrivedDeliveries;
  private int altered;
  private int unexpected;
  private Duration longestSubmission = Duration.ZERO;
  private Optional<String> firstError = Optional.empty();

  /** Records a message before its first submission. */
  public synchronized void planned(TestMessage testMessage) {
    if (entries.size() == MESSAGES_MAX) {
      throw new IllegalStateException("more than " + MESSAGES_MAX + " messages in a run");
    }
    if (entries.putIfAbsent(testMessage.id(), new Entry(testMessage)) != null) {
      throw new IllegalArgumentException("message was already submitted: " + testMessage.id());
    }
  }

  /**
   * Records a 250.
   *
   * @param node node that replied
   * @param duration time since the start of the first submission
   */
  public synchronized void accepted(TestMessage testMessage, String node, Duration duration) {
    Entry entry = entry(testMessage);
    if (!entry.accepted) {
      entry.accepted = true;
      acceptedMessages++;
      acceptedDeliveries += testMessage.recipients().size();
      arrivedDeliveries += entry.copies.size();
    }
    acceptedByNode.merge(node, 1, Integer::sum);
    longestSubmission = duration.compareTo(longestSubmission) > 0 ? duration : longestSubmission;
    notifyAll();
  }

  /**
   * Records a submission without a 250 whose final dot may have been sent, so that the message may
   * be stored.
   */
  public synchronized void inDoubt(TestMessage testMessage) {
    entry(testMessage).uncertainSubmissions++;
  }

  /**
   * Records that a node is about to be killed or frozen. Its deliveries around this time can be
   * sent twice.
   */
  public synchronized void nodeFault(String node) {
    faults.add(new Fault(node, false, System.nanoTime()));
  }

  /**
   * Records that the leader of a shard is about to fail. Deliveries of all nodes around this time
   * can be sent twice.
   */
  public synchronized void pathFault(String leader) {
    faults.add(new Fault(leader, true, System.nanoTime()));
  }

  /**
   * Records a message that the sink has accepted. Use this method as the callback of {@link
   * SmtpSink}.
   */
  public void arrived(SmtpSink.Received received) {
    Optional<TestMessage.Seen> seen = TestMessage.seen(received.content());
    int dot = received.helo().indexOf('.');
    String node = dot < 0 ? received.helo() : received.helo().substring(0, dot);
    synchronized (this) {
      for (String recipient : received.recipients()) {
        arrived(seen, received.mailFrom(), recipient, new Copy(node, System.nanoTime()));
      }
      notifyAll();
    }
  }

  private void arrived(
      Optional<TestMessage.Seen> seen, String mailFrom, String recipient, Copy copy) {
    Optional<Entry> found = seen.map(s -> entries.get(s.id()));
    if (found.isEmpty() || !found.get().recipients.contains(recipient)) {
      unexpected++;
      error(
          "unexpected: "
              + seen.map(TestMessage.Seen::id).orElse("message without an id")
              + " for "
              + recipient);
      return;
    }
    Entry entry = found.get();
    if (!entry.bodySha256.equals(seen.orElseThrow().bodySha256())
        || !entry.mailFrom.equals(mailFrom)) {
      altered++;
      error("altered: " + entry.id + " for " + recipient);
    }
    List<Copy> copies = entry.copies.computeIfAbsent(recipient, r -> new ArrayList<>());
    copies.add(copy);
    if (copies.size() == 1 && entry.accepted) {
      arrivedDeliveries++;
    }
  }

  private Entry entry(TestMessage testMessage) {
    return Optional.ofNullable(entries.get(testMessage.id()))
        .orElseThrow(() ->
            new IllegalArgumentException(
                "message was not recorded before its submission: " + testMessage.id()));
  }

  private void error(String text) {
    if (firstError.isEmpty()) {
      firstError = Optional.of(text);
    }
  }

  /** Returns the number of messages accepted so far. */
  public synchronized int acceptedMessages() {
    return acceptedMessages;
  }

  /** Waits until this number of messages is accepted. */
  public void awaitAccepted(int messages, Duration timeout)
      throws InterruptedException, TimeoutException {
    await(timeout, messages + " messages are accepted", () -> acceptedMessages >= messages);
  }

  /** Waits until every delivery of every accepted message has arrived at least once. */
  public void awaitAllArrived(Duration timeout) throws InterruptedException, TimeoutException {
    await(timeout, "all deliveries have arrived", () -> arrivedDeliveries == acceptedDeliveries);
  }

  private synchronized void await(Duration timeout, String what, BooleanSupplier condition)
      throws InterruptedException, TimeoutException {
    long end = System.nanoTime() + timeout.toNanos();
    while (!condition.getAsBoolean()) {
      long left = end - System.nanoTime();
      if (left <= 0) {
        throw new TimeoutException(
            ("timeout after %d s; condition not met: %s; accepted: %d messages with %d"
                    + " deliveries; arrived: %d deliveries")
                .formatted(
                    timeout.toSeconds(),
                    what,
                    acceptedMessages,
                    acceptedDeliveries,
                    arrivedDeliveries));
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
  }

  /**
   * Returns the report. It does not include messages that arrive later, so wait for the end of the
   * run first.
   */
  public synchronized DeliveryReport report() {
    int delivered = 0;
    int duplicates = 0;
    int unexplainedDuplicates = 0;
    int lost = 0;
    int partial = 0;
    int unexpectedCopies = unexpected;
    int withoutReply = 0;
    Optional<String> error = firstError;
    for (Entry entry : entries.values()) {
      withoutReply += !entry.accepted && entry.uncertainSubmissions > 0 ? 1 : 0;
      int arrivedCount = entry.copies.size();
      int expectedCount = entry.recipients.size();
      delivered += entry.accepted ? arrivedCount : 0;
      if (entry.accepted && arrivedCount < expectedCount) {
        lost += expectedCount - arrivedCount;
        error = error.or(() -> Optional.of("lost: " + entry.id));
      } else if (!entry.accepted && arrivedCount > 0 && entry.uncertainSubmissions == 0) {
        unexpectedCopies += arrivedCount;
        error = error.or(() -> Optional.of("delivered, but never accepted: " + entry.id));
      } else if (!entry.accepted && arrivedCount > 0 && arrivedCount < expectedCount) {
        partial++;
        error = error.or(() -> Optional.of("delivered to only some recipients: " + entry.id));
      }
      for (List<Copy> copies : entry.copies.values()) {
        int extraCopies = copies.size() - 1;
        int explainedCopies = explainedCopies(entry, copies);
        duplicates += Math.min(extraCopies, explainedCopies);
        if (extraCopies > explainedCopies) {
          unexplainedDuplicates += extraCopies - explainedCopies;
          error =
              error.or(() ->
                  Optional.of("duplicate without a matching fault: " + entry.id + " " + copies));
        }
      }
    }
    return new DeliveryReport(
        acceptedMessages,
        acceptedDeliveries,
        Map.copyOf(acceptedByNode),
        delivered,
        duplicates,
        unexplainedDuplicates,
        lost,
        partial,
        altered,
        unexpectedCopies,
        withoutReply,
        longestSubmission,
        error);
  }

  private int explainedCopies(Entry entry, List<Copy> copies) {
    // Each submission without a reply can have stored a copy. If the message was never accepted,
    // the first of these copies is not a duplicate.
    int submissions =
        entry.accepted ? entry.uncertainSubmissions : Math.max(0, entry.uncertainSubmissions - 1);
    // The last copy is the expected one and needs no explanation.
    long attempts =
        copies.subList(0, copies.size() - 1).stream()
            .filter(copy -> faults.stream().anyMatch(fault -> fault.explains(copy)))
            .count();
    return submissions + Math.toIntExact(attempts);
  }
}
