package io.mailraft.admin;

import com.google.common.base.Splitter;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.security.domain.DomainStore;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Times of the last backups, one for each day with a backup. They show the schedule of the
 * operator, so that an overdue backup is found without a setting.
 */
final class BackupHistory {
  private static final Namespace<List<Instant>> NAMESPACE =
      Namespace.ofText("backup-times", EntryBackup.BACKUP_OMITTED)
          .as(
              text -> Splitter.on(' ').splitToStream(text).map(Instant::parse).toList(),
              times -> times.stream().map(Instant::toString).collect(Collectors.joining(" ")));
  private static final String KEY = "last";
  private static final int DAYS_MAX = 8;

  /** Fewer backups can be single ones, as before an upgrade. */
  private static final int SCHEDULE_DAYS_MIN = 3;

  /** Added to twice the usual interval, so that daily backups can pause for a weekend. */
  private static final Duration SLACK = Duration.ofHours(30);

  /** Age of the data from which a cluster without a schedule gets a recommendation. */
  private static final Duration UNSAVED_MAX = Duration.ofDays(14);

  private static final int DOMAINS_MAX = 20;

  private final KeyValueStore entries;
  private final DomainStore domains;
  private volatile long lastSeconds;

  BackupHistory(KeyValueStore entries, DomainStore domains, MeterRegistry metrics) {
    this.entries = entries;
    this.domains = domains;
    Gauge.builder("mailraft.backup.last.timestamp", () -> lastSeconds)
        .description("Unix time of the last backup of the cluster; 0 if there is none")
        .baseUnit("seconds")
        .register(metrics);
  }

  private List<Instant> times() {
    return entries.value(NAMESPACE, KEY).orElse(List.of());
  }

  /** Records a backup, and waits for the commit. */
  void record(Instant now) throws QueueException {
    entries.put(NAMESPACE, KEY, with(times(), now));
  }

  /** Returns the times after a further backup. It replaces those of its day, and later ones. */
  static List<Instant> with(List<Instant> times, Instant now) {
    List<Instant> next = new ArrayList<>(times);
    next.removeIf(time -> !time.isBefore(now.truncatedTo(ChronoUnit.DAYS)));
    next.add(now.truncatedTo(ChronoUnit.SECONDS));
    return next.subList(Math.max(0, next.size() - DAYS_MAX), next.size());
  }

  /** Adds a problem if a backup is overdue, and updates the metric. */
  void check(Findings findings) {
    List<Instant> times = times();
    lastSeconds = times.isEmpty() ? 0 : times.getLast().getEpochSecond();
    Optional<Instant> firstKey =
        domains.list("", DOMAINS_MAX).stream()
            .flatMap(domain -> domain.keys().stream())
            .map(key -> Instant.ofEpochMilli(key.stored().getCreatedMillis()))
            .min(Instant::compareTo);
    problem(times, firstKey, findings.now()).ifPresent(findings::add);
  }

  /**
   * @param firstKey creation of an early DKIM key, which only a backup can restore
   */
  static Optional<Problem> problem(List<Instant> times, Optional<Instant> firstKey, Instant now) {
    if (times.size() >= SCHEDULE_DAYS_MIN) {
      List<Duration> intervals =
          IntStream.range(1, times.size())
              .mapToObj(i -> Duration.between(times.get(i - 1), times.get(i)))
              .sorted()
              .toList();
      Duration limit = intervals.get(intervals.size() / 2).multipliedBy(2).plus(SLACK);
      return Optional.of(times.getLast())
          .filter(last -> last.plus(limit).isBefore(now))
          .map(last ->
              Problem.warning(Kind.BACKUP, "A backup is overdue: the last one is from " + last)
                  .withCause("earlier backups were made more often")
                  .withRemedy(
                      "run \"mailraft backup DIRECTORY\", and repair the job that runs it"));
    }
    String text =
        times.isEmpty() ? "No backup has been made" : "The last backup is from " + times.getLast();
    return (times.isEmpty() ? firstKey : Optional.of(times.getLast()))
        .filter(since -> since.plus(UNSAVED_MAX).isBefore(now))
        .map(_ ->
            Problem.of(Kind.BACKUP, Severity.INFO, text)
                .withCause("accounts, DKIM keys and the suppression list are lost with the disks")
                .withRemedy("run \"mailraft backup DIRECTORY\" each day"));
  }
}
