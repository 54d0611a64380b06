package io.mailraft.security.domain;

import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import java.nio.file.Path;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodic tasks for secrets and DKIM keys. Each node reports its secrets key and imports its key
 * files. The leader of the control group also checks the DNS records of domains, and deletes
 * provided keys that no message needs.
 */
public final class DkimTasks {
  private static final Logger LOG = LoggerFactory.getLogger(DkimTasks.class);
  private static final Duration INTERVAL = Duration.ofSeconds(5);
  private static final int PAGE = 500;

  private final ProvidedKeys provided;
  private final SecretsKeyAgreement agreement;
  private final KeyValueStore entries;
  private final DomainVerifier verifier;
  private final KeyFiles files;

  private String lastUnused = "";

  /** Why secrets could not be stored in the last round. */
  private String problem = "";

  private volatile String loggedProblem = "";

  /**
   * Creates the tasks, which begin with {@link #start}.
   *
   * @param directory directory of key files; may be missing
   */
  public DkimTasks(
      Domains domains,
      ProvidedKeys provided,
      SecretsKeyAgreement agreement,
      KeyValueStore entries,
      DomainVerifier verifier,
      Path directory) {
    this.provided = provided;
    this.agreement = agreement;
    this.entries = entries;
    this.verifier = verifier;
    this.files = new KeyFiles(directory, domains);
  }

  /** Starts the tasks. The node must have joined its cluster. */
  public void start(PeriodicTasks tasks) {
    tasks.every("dkim-keys", INTERVAL, this::run);
  }

  /** Adds the key files that were not imported, and why secrets cannot be stored. */
  public void check(Findings findings) {
    files.check(findings);
    String lasting = loggedProblem;
    if (!lasting.isEmpty()) {
      findings.add(
          Problem.ofNode(Kind.FILE, Severity.WARNING, "Secrets and DKIM keys cannot be stored")
              .withCause(lasting)
              .withRemedy("give all nodes the same key for secrets"));
    }
  }

  private void run() throws QueueException {
    logProblem(agreement.problem().orElse(""));
    if (!entries.isRestoring()) {
      files.importNew();
    }
    if (entries.leading()) {
      verifier.verifyDue();
      lastUnused = provided.deleteUnused(lastUnused, PAGE);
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
}
