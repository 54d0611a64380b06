package io.mailraft.admin.domain.check;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.queue.ClusterControl;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.runtime.task.PeriodicTasks;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Daily check of the domains that send mail. Each node remembers the domains of the mail that it
 * accepts. The key-value store has the time and result of the last check, so that only one node
 * checks a domain. A failure adds an event to the event stream.
 */
public final class DomainMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(DomainMonitor.class);

  /** Result of the last check by domain. */
  private static final Namespace<String> NAMESPACE =
      Namespace.ofText("domain-checks", EntryBackup.BACKUP_INCLUDED);

  private static final Duration CHECK_INTERVAL = Duration.ofDays(1);

  private static final Duration PUBLISH_INTERVAL = Duration.ofSeconds(10);

  /** Time between two rounds, and before the first one. */
  private static final Duration ROUND_INTERVAL = Duration.ofMinutes(10);

  /** Time after which the result of a domain that sends no more mail is deleted. */
  private static final Duration UNUSED_MAX = Duration.ofDays(3);

  /** Limit of the domains that a node remembers. */
  private static final int DOMAINS_MAX = 10_000;

  /** Limit of the checks in one round. */
  private static final int ROUND_MAX = 200;

  private static final int TEXT_CHARS_MAX = 900;
  private static final String PASSED = "passed";
  private static final String FAILED = "failed";

  private final DomainCheck check;
  private final HeloNames heloNames;
  private final ClusterControl queue;
  private final InstantSource clock;
  private final AtomicInteger failed = new AtomicInteger();
  private final Cache<String, Boolean> used =
      Caffeine.newBuilder().maximumSize(DOMAINS_MAX).expireAfterWrite(CHECK_INTERVAL).build();

  /**
   * Creates the monitor, which begins with {@link #start}.
   *
   * @param heloNames names in EHLO, of which the monitor publishes that of this node
   * @param clock wall clock, for the age of results
   */
  public DomainMonitor(
      DomainCheck check,
      HeloNames heloNames,
      ClusterControl queue,
      InstantSource clock,
      MeterRegistry metrics) {
    this.check = check;
    this.heloNames = heloNames;
    this.queue = queue;
    this.clock = clock;
    Gauge.builder("mailraft.domain.checks.failed", failed, AtomicInteger::get)
        .description("Sender domains that failed their last daily check, in the whole cluster")
        .register(metrics);
  }

  /** Starts the checks. The node must have joined its cluster. */
  public void start(PeriodicTasks tasks) {
    tasks.every("helo-name", PUBLISH_INTERVAL, heloNames::publish);
    tasks.every("domain-checks", ROUND_INTERVAL, ROUND_INTERVAL, this::round);
  }

  /** Remembers a domain that sends mail. Does not block. */
  public void onUse(String domain) {
    used.put(domain, true);
  }

  /** Ends the failure of a domain if a check on request has passed. Blocks while it writes. */
  public void onChecked(String domain, List<Finding> findings) {
    try {
      if (!DomainCheck.failed(findings)
          && queue.entries().get(NAMESPACE, domain).map(Row::value).equals(Optional.of(FAILED))) {
        queue.entries().put(NAMESPACE, domain, PASSED);
      }
    } catch (QueueException e) {
      LOG.warn("cannot store that the domain has passed its check domain={}", domain, e);
    }
  }

  /** Checks the domains whose check is due. */
  void round() throws QueueException {
    int checked = 0;
    for (String domain : List.copyOf(used.asMap().keySet())) {
      if (checked < ROUND_MAX && checkIfDue(domain)) {
        checked++;
      }
    }
    countResults();
  }

  private boolean checkIfDue(String domain) throws QueueException {
    if (!check.hasSources(domain)) {
      return false; // For example, the mail leaves through a fixed host.
    }
    Optional<Row<String>> last = queue.entries().get(NAMESPACE, domain);
    if (last.isPresent() && age(last.get()).compareTo(CHECK_INTERVAL) < 0) {
      return false;
    }
    // The first write reserves the check for this node.
    String before = last.map(Row::value).orElse(PASSED);
    if (!queue
        .entries()
        .write(List.of(NAMESPACE.put(domain, before, last.map(Row::revision).orElse(0L))))) {
      return false;
    }
    List<Finding> findings = check.check(domain, Optional.empty());
    List<Finding> failures =
        findings.stream().filter(finding -> finding.status() == Finding.Status.FAIL).toList();
    if (failures.isEmpty() && findings.stream().anyMatch(Finding::hasFailedLookup)) {
      return true; // The record that was wrong can be one of those that got no answer.
    }
    String result = failures.isEmpty() ? PASSED : FAILED;
    if (!result.equals(before)) {
      queue.entries().put(NAMESPACE, domain, result);
    }
    if (!failures.isEmpty()) {
      String text =
          failures.stream()
              .map(finding -> finding.topic() + ": " + finding.text())
              .collect(Collectors.joining("; "));
      queue.addClusterEvent(
          AddClusterEvent.newBuilder()
              .setKind(ClusterEventKind.DOMAIN_CHECK_FAILED)
              .setDomain(domain)
              .setText(text.substring(0, Math.min(TEXT_CHARS_MAX, text.length())))
              .build());
      LOG.warn(
          "domain check failed domain={} failures={}; see mailraft domain check",
          domain,
          failures.size());
    }
    return true;
  }

  private Duration age(Row<String> row) {
    return Duration.ofMillis(clock.millis() - row.writtenMillis());
  }

  /** Counts failed domains, and deletes the results of domains that send no more mail. */
  private void countResults() throws QueueException {
    KeyValueStore entries = queue.entries();
    if (entries.leading()) {
      entries.deleteUnchanged(entries.all(NAMESPACE, "").filter(this::isUnused).map(Row::deletion));
    }
    failed.set((int) failures().filter(row -> !isUnused(row)).count());
  }

  private boolean isUnused(Row<String> row) {
    return age(row).compareTo(UNUSED_MAX) > 0;
  }

  private Stream<Row<String>> failures() {
    return queue.entries().all(NAMESPACE, "").filter(row -> row.value().equals(FAILED));
  }

  /** Returns sender domains that failed their last check, up to a maximum number. */
  public List<String> failed(int limit) {
    return failures().limit(limit).map(Row::key).toList();
  }
}
