package io.mailraft.security.dkim;

import io.mailraft.delivery.dkim.PublicKeyRecord;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodic tasks for secrets and DKIM keys. Each node reports its secrets key and imports its key
 * files. The leader of the control group also checks the DNS records of new keys, and deletes
 * provided keys that no message needs.
 */
public final class DkimTasks {
  private static final Logger LOG = LoggerFactory.getLogger(DkimTasks.class);
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  /** Keys that wait longer are checked less often: after a tenth of their age. */
  private static final Duration CHECK_MIN = Duration.ofSeconds(10);

  private static final Duration CHECK_MAX = Duration.ofHours(1);
  private static final int PAGE = 500;

  private final DkimKeys keys;
  private final ProvidedKeys provided;
  private final SecretsKeyAgreement agreement;
  private final KeyValueStore entries;
  private final DnsResolver dns;
  private final KeyFiles files;
  private final InstantSource clock;

  /** Name of the last key that was checked, because a round checks one page. */
  private String lastChecked = "";

  private String lastUnused = "";

  /** Why secrets could not be stored in the last round. */
  private String problem = "";

  private String loggedProblem = "";

  /**
   * Creates the tasks, which begin with {@link #start}.
   *
   * @param directory directory of key files; may be missing
   * @param clock wall clock, for the age of keys
   */
  public DkimTasks(
      DkimKeys keys,
      ProvidedKeys provided,
      SecretsKeyAgreement agreement,
      KeyValueStore entries,
      DnsResolver dns,
      Path directory,
      InstantSource clock) {
    this.keys = keys;
    this.provided = provided;
    this.agreement = agreement;
    this.entries = entries;
    this.dns = dns;
    this.files = new KeyFiles(directory, keys);
    this.clock = clock;
  }

  /** Starts the tasks. The node must have joined its cluster. */
  public void start(PeriodicTasks tasks) {
    tasks.every("dkim-keys", INTERVAL, this::run);
  }

  private void run() throws QueueException {
    try {
      logProblem(agreement.problem().orElse(""));
      files.importNew();
      if (entries.leading()) {
        checkRecords();
        lastUnused = provided.deleteUnused(lastUnused, PAGE);
      }
    } catch (SecretsUnavailableException e) {
      LOG.debug("DKIM keys cannot be stored, retrying", e); // logProblem reports the reason.
    }
  }

  /** Logs a problem in its second round, because other nodes may just have started. */
  private void logProblem(String current) {
    if (current.equals(problem) && !current.equals(loggedProblem)) {
      loggedProblem = current;
      if (!current.isEmpty()) {
        LOG.warn("secrets and DKIM keys cannot be stored: {}", current);
      }
    }
    problem = current;
  }

  private void checkRecords() throws SecretsUnavailableException {
    List<DkimKey> page = keys.unchecked(lastChecked, PAGE);
    for (DkimKey key : page) {
      if (isDue(key)) {
        check(key);
      }
    }
    lastChecked =
        page.size() < PAGE ? "" : page.getLast().domain() + "/" + page.getLast().selector();
  }

  /**
   * Returns whether a check is due in this round. Derived from the age of the key, so that nothing
   * must be stored.
   */
  private boolean isDue(DkimKey key) {
    long age = Math.max(0, clock.millis() - key.stored().getCreatedMillis());
    long interval = Math.clamp(age / 10, CHECK_MIN.toMillis(), CHECK_MAX.toMillis());
    return age % interval < 2 * INTERVAL.toMillis();
  }

  private void check(DkimKey key) throws SecretsUnavailableException {
    String result;
    boolean visible = false;
    try {
      List<String> records = dns.texts(key.recordName()).join();
      Optional<String> expected = PublicKeyRecord.publicKey(key.stored().getRecord());
      visible = records.stream().map(PublicKeyRecord::publicKey).anyMatch(expected::equals);
      if (visible) {
        result = "visible";
        LOG.info("DKIM record visible domain={} selector={}", key.domain(), key.selector());
      } else {
        result = records.isEmpty() ? "not found" : "differs from the key";
      }
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof IOException)) {
        throw e;
      }
      result = "lookup failed: " + e.getCause().getMessage();
    }
    keys.onChecked(key, visible, result);
  }
}
