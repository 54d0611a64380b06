package io.mailraft.torture.application;

import io.mailraft.torture.check.FairnessCheck;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One message with many recipients at a throttled receiver, and the single messages that compete
 * with it (I15). Thread-safe.
 */
final class Campaign {
  static final String DOMAIN = "campaign." + Receivers.DOMAIN;
  static final int PER_SECOND = 10;

  /** Well above the claims that five nodes hold for this rate, so that most wait in the queue. */
  private static final int RECIPIENTS = 300;

  /** Deliveries before the single messages. By then, the nodes have limited their claims. */
  private static final int DELIVERIES_BEFORE = 15;

  private final String name;

  /** Value of {@link #deliveries} at the acceptance of each single message. */
  private final Map<FairnessCheck.Kind, Integer> accepted = new EnumMap<>(FairnessCheck.Kind.class);

  /** The same at its arrival, which can come before the response to its request. */
  private final Map<FairnessCheck.Kind, Integer> arrived = new EnumMap<>(FairnessCheck.Kind.class);

  private int deliveries;

  Campaign(int number) {
    this.name = "campaign-" + number;
  }

  /** Returns the idempotency key of the campaign. */
  String key() {
    return name;
  }

  /** Returns the idempotency key of a single message. */
  String key(FairnessCheck.Kind kind) {
    return name + "-" + kind.name().toLowerCase(Locale.ROOT);
  }

  /** Returns the request for the campaign. */
  String json() {
    return json(DOMAIN, "normal", IntStream.range(0, RECIPIENTS).mapToObj(n -> name + "." + n));
  }

  /**
   * Returns the request for a single message. Mail without an account takes turns by its sender
   * domain.
   */
  String json(FairnessCheck.Kind kind) {
    return switch (kind) {
      case OTHER_SENDER -> json(Receivers.SENDER_DOMAIN, "normal", Stream.of(key(kind)));
      case HIGH_PRIORITY -> json(DOMAIN, "high", Stream.of(key(kind)));
    };
  }

  private static String json(String senderDomain, String priority, Stream<String> users) {
    return """
    {"from": "news@%s", "bcc": [%s], "subject": "torture", "text": "News", "queuePriority": "%s"}
    """
        .formatted(
            senderDomain,
            users.map(user -> "\"" + user + "@" + DOMAIN + "\"").collect(Collectors.joining(", ")),
            priority);
  }

  synchronized void onAccepted(FairnessCheck.Kind kind) {
    accepted.put(kind, deliveries);
  }

  /** Records a delivery to {@link #DOMAIN}. Copies from earlier campaigns are ignored. */
  synchronized void onArrived(String recipient) {
    if (recipient.startsWith(name + ".")) {
      deliveries++;
    }
    for (FairnessCheck.Kind kind : FairnessCheck.Kind.values()) {
      if (recipient.startsWith(key(kind) + "@")) {
        arrived.putIfAbsent(kind, deliveries);
      }
    }
  }

  /** Returns whether it is time for the single messages. */
  synchronized boolean isRunning() {
    return deliveries >= DELIVERIES_BEFORE;
  }

  /** Returns whether all accepted single messages have arrived. */
  synchronized boolean haveArrived() {
    return arrived.keySet().containsAll(accepted.keySet());
  }

  /** Returns whether the campaign is no longer needed to judge the single messages. */
  synchronized boolean isDecided() {
    return deliveries >= RECIPIENTS || accepted.keySet().stream().allMatch(this::isDecided);
  }

  private boolean isDecided(FairnessCheck.Kind kind) {
    return arrived.containsKey(kind) || waited(kind) > FairnessCheck.WAIT_DELIVERIES_MAX;
  }

  private int waited(FairnessCheck.Kind kind) {
    return arrived.getOrDefault(kind, deliveries) - accepted.getOrDefault(kind, deliveries);
  }

  /**
   * Passes the waits to the check, except those of messages that had too little of the campaign
   * ahead of them.
   */
  synchronized void report(FairnessCheck check) {
    accepted.forEach((kind, before) -> {
      if (isDecided(kind) && RECIPIENTS - before > FairnessCheck.WAIT_DELIVERIES_MAX) {
        check.onWaited(kind, waited(kind));
      }
    });
  }
}
