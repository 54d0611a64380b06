package io.mailraft.torture.check;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * What the application, the receiver and the webhook have seen of one message, and the checks of
 * it. Thread-safe. All times are values of {@link System#nanoTime}.
 *
 * <p>A fault can delay any packet, so the time of an arrival proves little. The checks use the
 * order of causes instead: a node acts after the reply of the receiver that it has waited for, and
 * before its next command arrives.
 */
public final class MailRecord {
  /** Value of {@code sendAt} for the kinds that have one. */
  public static final Duration SEND_AFTER = Duration.ofSeconds(6);

  /** Value of {@code deliverBy} for {@link MailKind#EXPIRING}. */
  public static final Duration DELIVER_WITHIN = Duration.ofSeconds(5);

  /** Difference between the time of the cluster and the true time that is no error. */
  private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(2);

  /** A node computes the deadline when a claim arrives. A fault can delay that by a lease term. */
  private static final Duration DEADLINE_TOLERANCE = Duration.ofSeconds(25);

  private static final Set<String> FINAL_EVENTS =
      Set.of("delivered", "bounced", "expired", "cancelled", "suppressed");

  private final String id;
  private final MailKind kind;
  private final long submittedNanos;
  private final Violations violations;
  private final CountDownLatch arrival = new CountDownLatch(1);
  private final Set<String> notifications = new HashSet<>();

  /** Types of the final events, by the id of the event. */
  private final Map<String, String> finalEvents = new HashMap<>();

  private Optional<String> messageId = Optional.empty();
  private Optional<String> stoppedState = Optional.empty();
  private OptionalLong acceptedNanos = OptionalLong.empty();
  private OptionalLong arrivedNanos = OptionalLong.empty();
  private long stoppedNanos;
  private long lastDataReplyNanos;
  private long lastArrivedNanos;
  private boolean copiesPossible;
  private boolean acceptedEvent;
  private int attempts;

  /**
   * @param submittedNanos time before the first request
   */
  public MailRecord(String id, MailKind kind, long submittedNanos, Violations violations) {
    this.id = id;
    this.kind = kind;
    this.submittedNanos = submittedNanos;
    this.violations = violations;
  }

  public String id() {
    return id;
  }

  public MailKind kind() {
    return kind;
  }

  /**
   * Records that the cluster may have stored the message twice, because a request without an
   * idempotency key has failed. The checks that need a single copy are then skipped.
   */
  public synchronized void allowCopies() {
    copiesPossible = true;
  }

  /** Records a response with the status 202. */
  public synchronized void onAccepted(String acceptedId, long nanos) {
    if (acceptedNanos.isEmpty()) {
      acceptedNanos = OptionalLong.of(nanos);
    }
    checkMessageId(acceptedId);
  }

  private void checkMessageId(String seen) {
    if (messageId.isEmpty()) {
      messageId = Optional.of(seen);
    } else if (!messageId.get().equals(seen) && !copiesPossible) {
      violation(Check.IDEMPOTENT, "was stored as " + messageId.get() + " and as " + seen);
    }
  }

  /**
   * Records that the cluster has confirmed an operation.
   *
   * @param state held, cancelled or bounced
   */
  public synchronized void onStopped(String state, long nanos) {
    stoppedState = Optional.of(state);
    stoppedNanos = nanos;
  }

  /** Records that the first request to release the message is about to be sent. */
  public synchronized void onRelease() {
    stoppedState = Optional.empty();
  }

  /**
   * Records an RCPT command, and returns the number of the attempt, from 1.
   *
   * @param afterNanos time after which the node has started the attempt
   * @param nanos time at which the command has arrived
   */
  public synchronized int onAttempt(long afterNanos, long nanos) {
    long early = SEND_AFTER.toNanos() - (nanos - submittedNanos);
    if (kind == MailKind.SCHEDULED && early > CLOCK_TOLERANCE.toNanos()) {
      violation(Check.SCHEDULED, "was attempted %.1f s before its sendAt".formatted(early / 1e9));
    }
    if (kind == MailKind.EXPIRING && acceptedNanos.isPresent() && !copiesPossible) {
      long late = afterNanos - acceptedNanos.getAsLong() - DELIVER_WITHIN.toNanos();
      if (late > DEADLINE_TOLERANCE.toNanos()) {
        violation(Check.DEADLINE, "was attempted %.1f s after its deliverBy".formatted(late / 1e9));
      }
    }
    if (kind == MailKind.SUPPRESSED) {
      violation(Check.OPERATIONS, "was attempted although its recipient is suppressed");
    }
    return ++attempts;
  }

  /**
   * Records a final dot. The node has checked its lease after the reply to DATA.
   *
   * @param attemptNanos time at which the RCPT command of this transaction has arrived
   * @param dataReplyNanos time before the reply to DATA was sent
   */
  public synchronized void onFinalDot(
      String node, long attemptNanos, long dataReplyNanos, long nanos) {
    if (!copiesPossible) {
      // The earlier delivery lies completely between RCPT and DATA of this transaction.
      if (arrivedNanos.isPresent()
          && lastDataReplyNanos - attemptNanos > 0
          && dataReplyNanos - lastArrivedNanos > 0) {
        violation(
            Check.FENCED,
            "got a final dot from %s after it was delivered in a later transaction"
                .formatted(node));
      }
      if (stoppedState.isPresent() && dataReplyNanos - stoppedNanos > 0) {
        violation(Check.OPERATIONS, "was sent by " + node + " although " + stoppedState.get());
      }
    }
    if (arrivedNanos.isEmpty()) {
      arrivedNanos = OptionalLong.of(nanos);
    }
    lastDataReplyNanos = dataReplyNanos;
    lastArrivedNanos = nanos;
    arrival.countDown();
  }

  /** Records a notification of a failure, by its Message-ID. */
  public synchronized void onNotification(String notificationId) {
    notifications.add(notificationId);
  }

  /** Records an event that the webhook has accepted. Events can be repeated. */
  public synchronized void onEvent(String eventId, String type, String eventMessageId) {
    checkMessageId(eventMessageId);
    if (type.equals("accepted")) {
      acceptedEvent = true;
    } else if (FINAL_EVENTS.contains(type)) {
      if (!acceptedEvent) {
        violation(Check.WEBHOOKS, "has the event " + type + " without accepted before it");
      }
      finalEvents.put(eventId, type);
    }
  }

  /** Waits for the first final dot. Returns false after the timeout. */
  public boolean awaitArrival(Duration timeout) throws InterruptedException {
    return arrival.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Returns the time of the first final dot. */
  public synchronized OptionalLong arrivedNanos() {
    return arrivedNanos;
  }

  /** Returns whether the final event and the notification, if one is due, have arrived. */
  public synchronized boolean isSettled() {
    return !finalEvents.isEmpty() && (!hasFailed() || !notifications.isEmpty());
  }

  private boolean hasFailed() {
    return finalEvents.containsValue("bounced") || finalEvents.containsValue("expired");
  }

  /** Runs the checks that need the end of the message. Call this method once. */
  public synchronized void checkEnd() {
    if (acceptedNanos.isEmpty() || copiesPossible) {
      return;
    }
    String expected =
        switch (kind) {
          case EXPIRING -> "expired";
          case SUPPRESSED -> "suppressed";
          default -> stoppedState.filter(FINAL_EVENTS::contains).orElse("delivered");
        };
    if (finalEvents.size() != 1 || !finalEvents.containsValue(expected)) {
      violation(Check.WEBHOOKS, "has the final events " + finalEvents + " instead of " + expected);
    } else if (expected.equals("delivered") && arrivedNanos.isEmpty()) {
      violation(Check.WEBHOOKS, "has the event delivered, but has not arrived");
    } else if (notifications.size() != (hasFailed() ? 1 : 0)) {
      violation(
          Check.NOTIFIED,
          "was " + expected + " and has " + notifications.size() + " notifications");
    }
  }

  private void violation(Check check, String text) {
    violations.add(check, "message " + id + " (" + messageId.orElse("no id") + ") " + text);
  }
}
