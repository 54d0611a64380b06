package io.mailraft.node;

import io.mailraft.config.ConfigLoader;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.LoadedConfig;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.UnusedSettings;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.IneffectiveSetting;
import io.mailraft.config.problem.Setting;
import io.mailraft.runtime.health.Expiry;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.HealthChecks;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.runtime.tls.Authorities;
import io.mailraft.security.auth.FileWatcher;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies changes of a node's settings while it runs, as far as they need no restart. */
final class SettingsFollower {
  private static final Logger LOG = LoggerFactory.getLogger(SettingsFollower.class);

  private final FileWatcher watcher;

  /** A reload of the settings waits for the join, and the join can need a new certificate. */
  private final FileWatcher certificates;

  private final BiPredicate<String, MailraftConfig> changer;
  private final Cluster cluster;
  private volatile List<Setting> inForce;
  private volatile List<String> waiting = List.of();
  private volatile List<IneffectiveSetting> unused = List.of();
  private volatile String restart = "restart the node";

  /** The cluster, which uses some settings only at its first start. */
  interface Cluster {
    /** Returns whether not even a restart applies a key. */
    boolean decides(String key);

    /** Compares new settings with the cluster. */
    void compare(LoadedConfig next);

    /** Returns the changes that the cluster lacks. Does not block. */
    List<IneffectiveSetting> ineffective();
  }

  /**
   * @param changer applies the new value of a key, or returns false if that needs a restart
   */
  SettingsFollower(
      List<Setting> initial,
      PeriodicTasks tasks,
      Cluster cluster,
      BiPredicate<String, MailraftConfig> changer) {
    this.cluster = cluster;
    this.inForce = initial;
    this.watcher = new FileWatcher("settings-files", tasks);
    this.certificates = new FileWatcher("certificate-files", tasks);
    this.changer = changer;
  }

  /** Adds the files that cannot be reloaded, and the changes that are not in force. */
  void check(Findings findings) {
    watcher.check(findings);
    certificates.check(findings);
    List<String> keys = waiting;
    if (!keys.isEmpty()) {
      // No alert, because the nodes of a cluster restart one after the other.
      findings.add(needsRestart("Changed settings", IneffectiveSetting.subject(keys)));
    }
    for (IneffectiveSetting setting : ineffective()) {
      findings.add(
          Problem.ofNode(
                  Kind.FILE, Severity.WARNING, "A setting has no effect: " + setting.subject())
              .withCause(setting.reason())
              .withRemedy(setting.remedy()));
    }
  }

  private List<IneffectiveSetting> ineffective() {
    return Stream.concat(cluster.ineffective().stream(), unused.stream()).toList();
  }

  /** Returns the settings that are in force. */
  List<Setting> inForce() {
    return inForce;
  }

  /**
   * Watches the files of the settings.
   *
   * @param initial the settings of the start
   * @param restartAdvice how the operator restarts this node
   * @param joined end of the start; earlier changes are applied after it
   */
  void follow(
      ConfigSources sources,
      LoadedConfig initial,
      String restartAdvice,
      CompletableFuture<?> joined)
      throws IOException {
    restart = restartAdvice;
    unused = UnusedSettings.of(sources, initial);
    watcher.addPartial(
        "settings",
        sources::watched,
        () -> {
          joined.join(); // The parts of the node are still starting.
          try {
            return apply(sources, ConfigLoader.load(sources));
          } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
          }
        });
  }

  /** Watches the certificate for connections between nodes. */
  void followCertificates(PeerCertificateFiles files, FileWatcher.PartialReload reload) {
    certificates.addPartial(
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

  private Problem needsRestart(String subject, String changes) {
    return Problem.ofNode(Kind.FILE, Severity.INFO, subject + " need a restart")
        .withCause("not in force yet: " + changes)
        .withRemedy("undo the change, or " + restart);
  }

  /** Applies what it can. Returns whether all settings are in force. */
  private boolean apply(ConfigSources sources, LoadedConfig next) throws IOException {
    unused = UnusedSettings.of(sources, next);
    cluster.compare(next);
    SettingsChange change =
        SettingsChange.of(inForce, next.settings(), key -> changer.test(key, next.config()));
    inForce = change.inForce();
    waiting = change.waiting().stream().filter(key -> !cluster.decides(key)).toList();
    if (!change.applied().isEmpty()) {
      LOG.info("changed settings applied: {}", String.join(", ", change.applied()));
    }
    if (!waiting.isEmpty()) {
      LOG.warn("changed settings need a restart of this node: {}", String.join(", ", waiting));
    }
    List<IneffectiveSetting> ineffective = ineffective();
    ineffective.forEach(setting -> LOG.error("reload failed: {}", setting.text()));
    return waiting.isEmpty() && ineffective.isEmpty();
  }
}
