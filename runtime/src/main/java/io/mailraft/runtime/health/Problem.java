package io.mailraft.runtime.health;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/**
 * Problem that an operator should know. Its texts contain no secrets. The problem of a health check
 * stays equal while it lasts.
 *
 * @param isOfNode true if only this node can know the problem, false if all nodes find it
 * @param text one sentence without a full stop, and without the name of this node
 * @param cause the error, or the effect on mail; can be empty
 * @param remedy what the operator can do; can be empty
 * @param sinceMillis 0 if unknown
 * @param deliveries number of deliveries that wait because of the problem
 */
public record Problem(
    Kind kind,
    Severity severity,
    boolean isOfNode,
    String text,
    String cause,
    String remedy,
    long sinceMillis,
    long deliveries,
    Map<Field, String> fields) {
  /** What a problem concerns. The kinds before {@code RESTORE} are in the order of their harm. */
  public enum Kind {
    NO_MAJORITY,
    SHARD_OUT,
    ELECTION,
    NODE_DOWN,
    NODE_SICK,
    NODE_NOT_READY,
    ZONE_UNSERVED,
    SUSPENDED,
    STANDSTILL,
    BOUNCE_RATE,
    COMPLAINT_RATE,
    SOURCE_BLOCKED,
    HARMFUL_SENDER,
    SIGNING_FAILED,
    RESTORE,
    RECEIVER_REFUSES,
    PRIVATE_NETWORK,
    WARM_UP,
    AUTOMATIC_ACTION,
    DOMAIN_CHECK,
    WEBHOOK,
    CERTIFICATE,
    /** An API key, a token or a client secret. */
    CREDENTIAL,
    /** A file that cannot be loaded or written, a plugin, or a script. */
    FILE,
    DNS_RECORD,
    BACKUP,
    INCOMPLETE,
    NOTICE;

    /** Returns the name in the API and in metrics, like {@code dns-record}. */
    public String label() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /** Urgency of a problem, the highest first. */
  public enum Severity {
    /** Clients or mail are stopped now. {@code mailraft status} fails. */
    CRITICAL,
    /** Some mail waits, or harm follows unless an operator acts. */
    WARNING,
    /** A recommendation, which raises no alert. */
    INFO;

    /** Returns the name in the API and in metrics. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Name of what a problem concerns, as in the admin API. */
  public enum Field {
    ZONE,
    RECEIVER,
    SOURCE,
    DOMAIN,
    NODE,
    ACCOUNT,
    ACTION,
    ACTION_ID,
    SENDER_DOMAIN,
    CATEGORY
  }

  /** Returns a problem that all nodes find. */
  public static Problem of(Kind kind, Severity severity, String text) {
    return new Problem(kind, severity, false, text, "", "", 0, 0, Map.of());
  }

  /** Returns a warning that all nodes find. */
  public static Problem warning(Kind kind, String text) {
    return of(kind, Severity.WARNING, text);
  }

  /** Returns a problem that only this node can know. */
  public static Problem ofNode(Kind kind, Severity severity, String text) {
    return new Problem(kind, severity, true, text, "", "", 0, 0, Map.of());
  }

  Problem with(Severity level, String next) {
    return new Problem(kind, level, isOfNode, next, cause, remedy, sinceMillis, deliveries, fields);
  }

  public Problem withCause(String next) {
    return new Problem(
        kind, severity, isOfNode, text, next, remedy, sinceMillis, deliveries, fields);
  }

  public Problem withRemedy(String next) {
    return new Problem(
        kind, severity, isOfNode, text, cause, next, sinceMillis, deliveries, fields);
  }

  public Problem withSince(long millis) {
    return new Problem(kind, severity, isOfNode, text, cause, remedy, millis, deliveries, fields);
  }

  public Problem withDeliveries(long count) {
    return new Problem(kind, severity, isOfNode, text, cause, remedy, sinceMillis, count, fields);
  }

  public Problem with(Field field, String value) {
    Map<Field, String> all = new HashMap<>(fields);
    all.put(field, value);
    return new Problem(
        kind, severity, isOfNode, text, cause, remedy, sinceMillis, deliveries, Map.copyOf(all));
  }

  /** Returns the value of a field; empty if the field does not apply. */
  public String get(Field field) {
    return fields.getOrDefault(field, "");
  }
}
