package io.mailraft.admin.domain.check;

import com.google.common.base.Ascii;
import io.mailraft.admin.domain.dns.TxtRecord;
import java.util.List;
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
  private static final int QUOTED_CHARS_MAX = 60;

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

  /**
   * Returns the failure of a name that has several records, but may have only one.
   *
   * @param kind what the records are, such as {@code SPF}
   * @param kept text of the record that replaces all of them
   */
  static Finding notUnique(
      String topic, String name, String kind, List<String> texts, String kept, String consequence) {
    String other = texts.stream().filter(text -> !text.equals(kept)).findFirst().orElse(kept);
    String text =
        "%s has %d %s records, among them %s"
            .formatted(
                name,
                texts.size(),
                kind,
                TxtRecord.quoted(Ascii.truncate(other, QUOTED_CHARS_MAX, "...")));
    return fail(topic, text, consequence)
        .remedy("replace all of them with this one record: " + TxtRecord.of(name, kept));
  }

  /** Returns the finding with the record to publish or the setting to change. */
  Finding remedy(String record) {
    return new Finding(status, topic, text, consequence, Optional.of(record), hasFailedLookup);
  }
}
