package io.mailraft.node;

import io.mailraft.config.ConfigLoader;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.LoadedConfig;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.Setting;
import io.mailraft.runtime.health.Expiry;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.HealthChecks;
import io.mailraft.runtime.health.HealthProblem;
import io.mailraft.runtime.health.HealthProblem.Kind;
import io.mailraft.runtime.health.HealthProblem.Severity;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.runtime.tls.Authorities;
import io.mailraft.security.auth.FileWatcher;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies changes of a node's settings while it runs, as far as they need no restart. */
final class SettingsFollower {
  private static final Logger LOG = LoggerFactory.getLogger(SettingsFollower.class);

  /** Most keys that a problem names. One new listener has dozens. */
  private static final int KEYS_MAX = 5;

  private final FileWatcher watcher;

  /** A reload of the settings waits for the join, and the join can need a new certificate. */
  private final FileWatcher certificates;

  private final BiPredicate<String, MailraftConfig> changer;
  private volatile List<Setting> inForce;
  private volatile Set<String> waiting = Set.of();

  /**
   * @param changer applies the new value of a key, or returns false if that needs a restart
   */
  SettingsFollower(
      List<Setting> initial, PeriodicTasks tasks, BiPredicate<String, MailraftConfig> changer) {
    this.inForce = initial;
    this.watcher = new FileWatcher("settings-files", tasks);
    this.certificates = new FileWatcher("certificate-files", tasks);
    this.changer = changer;
  }

  /** Adds the files that cannot be reloaded, and the changes that are not in force. */
  void check(Findings findings) {
    watcher.check(findings);
    certificates.check(findings);
    Set<String> keys = waiting;
    if (!keys.isEmpty()) {
      String first = String.join(", ", keys.stream().limit(KEYS_MAX).toList());
      int more = keys.size() - KEYS_MAX;
      // No alert, because the nodes of a cluster restart one after the other.
      findings.add(
          needsRestart(
              "Changed settings",
              more > 0 ? first + " and " + more + " more, which the log names" : first));
    }
  }

  /** Returns the settings that are in force. */
  List<Setting> inForce() {
    return inForce;
  }

  /**
   * Watches the files of the settings.
   *
   * @param joined end of the start; earlier changes are applied after it
   */
  void follow(ConfigSources sources, CompletableFuture<?> joined) {
    watcher.add(
        "settings",
        sources::watched,
        () -> {
          joined.join(); // The parts of the node are still starting.
          try {
            apply(ConfigLoader.load(sources));
          } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
          }
        });
  }

  /** Watches the certificate for connections between nodes. */
  void followCertificates(PeerCertificateFiles files, FileWatcher.Reload reload) {
    certificates.add(
        "certificate " + files.certificate() + " for connections between nodes",
        () -> List.of(files.certificate(), files.key(), files.authority()),
        reload);
  }

  /**
   * Watches a file with authorities. A node reads it only at its start, so a change is shown like
   * that of a setting. It is no alert, because updates of the system change its bundle.
   *
   * @return check of the dates of the authorities
   */
  HealthChecks.Check followAuthorities(Path file) throws IOException {
    List<Certificate> loaded = Authorities.read(file);
    AtomicBoolean changed = new AtomicBoolean();
    certificates.add(
        "authorities in " + file,
        () -> List.of(file),
        () -> changed.set(!Authorities.read(file).equals(loaded)));
    List<Expiry> expiries = Expiry.ofAuthorities(file, loaded);
    return findings -> {
      expiries.forEach(findings::add);
      if (changed.get()) {
        findings.add(needsRestart("Changed authorities", file.toString()));
      }
    };
  }

  private static HealthProblem needsRestart(String subject, String changes) {
    return HealthProblem.ofNode(
        Kind.FILE,
        Severity.INFO,
        subject + " need a restart",
        "not in force yet: " + changes,
        "restart the node, or undo the change");
  }

  private void apply(LoadedConfig next) {
    SettingsChange change =
        SettingsChange.of(inForce, next.settings(), key -> changer.test(key, next.config()));
    inForce = change.inForce();
    waiting = change.waiting();
    if (!change.applied().isEmpty()) {
      LOG.info("changed settings applied: {}", String.join(", ", change.applied()));
    }
    if (!change.waiting().isEmpty()) {
      LOG.warn(
          "changed settings need a restart of this node: {}", String.join(", ", change.waiting()));
    }
  }
}
