package io.mailraft.config.feedback;

import io.mailraft.config.value.Durations;
import io.mailraft.config.yaml.YamlSection;
import java.time.Duration;
import java.util.Optional;

/**
 * When the cluster itself adds entries to the suppression list, and how many entries it can have.
 *
 * @param unknownRecipients time for which an address is suppressed after its host has reported that
 *     it does not exist; empty: not at all
 * @param complaints time for which an address is suppressed after a complaint; empty: without an
 *     end after a complaint about mail of a list, and otherwise not at all
 * @param listComplaintsStopAllMail whether a complaint about mail of a list stops all mail of the
 *     account, and not only its lists; needs {@code complaints}
 * @param maxEntriesPerAccount limit of the entries of each account
 * @param maxEntriesForAllMail limit of the entries without an account
 */
public record SuppressionSettings(
    Optional<Duration> unknownRecipients,
    Optional<Duration> complaints,
    boolean listComplaintsStopAllMail,
    int maxEntriesPerAccount,
    int maxEntriesForAllMail) {
  /** Default: only the wishes of recipients about lists are added automatically. */
  public static final SuppressionSettings NONE =
      new SuppressionSettings(Optional.empty(), Optional.empty(), false, 100_000, 10_000_000);

  private static final int ENTRIES_MAX = 100_000_000;
  private static final Duration MIN = Duration.ofMinutes(1);
  private static final Duration MAX = Duration.ofDays(3650);

  public static SuppressionSettings read(YamlSection section) {
    SuppressionSettings settings =
        new SuppressionSettings(
            section.value("unknownRecipients", SuppressionSettings::duration),
            section.value("complaints", SuppressionSettings::duration),
            section.flag("listComplaintsStopAllMail", false),
            section.integer("maxEntriesPerAccount", NONE.maxEntriesPerAccount(), 0, ENTRIES_MAX),
            section.integer("maxEntriesForAllMail", NONE.maxEntriesForAllMail(), 0, ENTRIES_MAX));
    if (settings.listComplaintsStopAllMail() && !section.has("complaints")) {
      section.refuse("listComplaintsStopAllMail", "needs the time of the entries; add complaints");
    }
    section.end();
    return settings;
  }

  private static Duration duration(String text) {
    Duration duration = Durations.parse(text);
    if (duration.compareTo(MIN) < 0 || duration.compareTo(MAX) > 0) {
      throw new IllegalArgumentException(
          text + " is not in " + Durations.format(MIN) + " to " + Durations.format(MAX));
    }
    return duration;
  }
}
