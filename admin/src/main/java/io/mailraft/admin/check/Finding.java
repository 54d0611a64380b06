package io.mailraft.admin.check;

import java.util.Optional;

/**
 * One line of the result of a check.
 *
 * @param topic what was checked, such as {@code SPF}
 * @param text what was found
 * @param consequence what receivers do; empty if the check passed
 * @param remedy the DNS record to publish or the setting to change; empty if there is none
 * @param hasFailedLookup whether the result is unknown, because a DNS lookup has failed
 */
public record Finding(
    Status status,
    String topic,
    String text,
    String consequence,
    Optional<String> remedy,
    boolean hasFailedLookup) {

  /** Results of a check. */
  public enum Status {
    PASS,
    WARN,
    FAIL
  }

  static Finding pass(String topic, String text) {
    return new Finding(Status.PASS, topic, text, "", Optional.empty(), false);
  }

  static Finding warn(String topic, String text, String consequence) {
    return new Finding(Status.WARN, topic, text, consequence, Optional.empty(), false);
  }

  static Finding failedLookup(String topic, String text, String consequence) {
    return new Finding(Status.WARN, topic, text, consequence, Optional.empty(), true);
  }

  static Finding fail(String topic, String text, String consequence) {
    return new Finding(Status.FAIL, topic, text, consequence, Optional.empty(), false);
  }

  /** Returns the finding with the record to publish or the setting to change. */
  Finding remedy(String record) {
    return new Finding(status, topic, text, consequence, Optional.of(record), hasFailedLookup);
  }
}
