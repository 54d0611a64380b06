package io.mailraft.security.acme;

import com.linecorp.armeria.common.TlsKeyPair;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.document.AcmeSettings;
import io.mailraft.config.node.ListenerCertificate;
import io.mailraft.queue.ClusterMembership;
import io.mailraft.replication.store.StoreException;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.acme.AcmeStore.Issued;
import io.mailraft.security.auth.TlsIdentity;
import io.mailraft.security.join.CertificateSigner;
import io.mailraft.security.secrets.SecretStore;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copy in memory of the ACME certificate and of the open challenges, for the listeners of this
 * node. It needs only the replica of this node, and no majority. Thread-safe.
 *
 * <p>The lock is held while the replica is read. TLS handshakes and requests do not take it.
 */
public final class AcmeFollower {
  private static final Logger LOG = LoggerFactory.getLogger(AcmeFollower.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final ClusterMembership cluster;
  private final AcmeStore store;
  private final AcmeNames names;
  private final boolean acceptsTerms;
  private final List<String> listeners;
  private final TlsIdentity identity =
      new TlsIdentity(() -> CertificateSigner.selfSigned("Mailraft is waiting for ACME"));

  private volatile Map<String, String> challenges = Map.of();
  private volatile Optional<String> failure = Optional.empty();
  private volatile Optional<AcmeSettings> wanted = Optional.empty();
  private volatile long loadedRevision;
  private volatile boolean isRead;

  /** Used only by {@link #refresh}. */
  private List<Issued> loaded = List.of();

  private Optional<Issued> loadedUsual = Optional.empty();

  /** Used only by the periodic task. */
  private long flushedRevision;

  public AcmeFollower(MailraftConfig config, ClusterMembership cluster, SecretStore secrets) {
    this.cluster = cluster;
    this.store = new AcmeStore(cluster.entries(), secrets);
    this.names = new AcmeNames(config, cluster, store);
    this.acceptsTerms = config.acme().isPresent();
    this.listeners = config.tlsListeners().getOrDefault(new ListenerCertificate.Acme(), List.of());
  }

  /** Loads the stored certificate, and follows its changes. The queue must have been started. */
  public void start(PeriodicTasks tasks) {
    refresh();
    cluster.changes().addDerivedState(this::refresh);
    tasks.every(
        "acme-certificate",
        INTERVAL,
        () -> {
          refresh();
          long revision = loadedRevision;
          if (revision != flushedRevision) {
            // Otherwise the certificate is missing after a crash, until the cluster has a leader.
            cluster.flushControlGroup();
            flushedRevision = revision;
          }
        });
  }

  /** Reads the replica of this node again. Blocks for its database. */
  public synchronized void refresh() {
    try {
      challenges = store.challenges();
      wanted = names.wanted();
      loadCertificate();
      isRead = true;
    } catch (StoreException e) {
      // The replica opens during the start, and a snapshot can replace it. The task reads again.
      LOG.debug("ACME entries not readable", e);
    }
  }

  private void loadCertificate() {
    try {
      List<Issued> all =
          store.certificates(
              wanted.map(AcmeSettings::names).orElse(List.of()), cluster.clusterClock().instant());
      if (!all.isEmpty()) {
        Issued usual = usual(all);
        if (!all.equals(loaded) || !loadedUsual.equals(Optional.of(usual))) {
          List<TlsKeyPair> pairs = all.stream().map(AcmeFollower::pair).toList();
          identity.replace(pairs.get(all.indexOf(usual)), pairs);
          loaded = all;
          loadedUsual = Optional.of(usual);
          loadedRevision = all.getFirst().row().revision();
          LOG.info("ACME certificate loaded until={}", usual.schedule().notAfter());
        }
      }
      failure = Optional.empty();
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      failure = Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Returns the certificate for clients that send no server name: the one with the most names of
   * this node. Clients that work with an older one must continue to work, so that one wins a tie.
   */
  private Issued usual(List<Issued> all) {
    Issued newest = all.getFirst();
    if (all.size() == 1) {
      return newest;
    }
    List<String> own = names.own();
    List<String> served = Stream.concat(own.stream(), names.listed().stream()).toList();
    return all.reversed().stream()
        .filter(each ->
            each.equals(newest)
                || served.stream().anyMatch(name -> has(each, name) && !has(newest, name)))
        .min(Comparator.comparingLong(each -> own.stream().filter(it -> !has(each, it)).count()))
        .orElse(newest);
  }

  private static boolean has(Issued certificate, String name) {
    return certificate.schedule().names().contains(name);
  }

  private static TlsKeyPair pair(Issued certificate) {
    return TlsKeyPair.of(certificate.key().getPrivate(), certificate.chain());
  }

  /**
   * Returns the certificate for listeners. It is self-signed until the first order succeeds.
   *
   * <p>The node must run to answer the challenge, and without TLS, clients could send passwords in
   * clear text.
   */
  public TlsIdentity identity() {
    return identity;
  }

  /** Returns the key authorizations of the open order, by token. Does not block. */
  public Map<String, String> challenges() {
    return challenges;
  }

  /** Returns whether the cluster has an authority from which it orders. Does not block. */
  public boolean isEnabled() {
    return wanted.isPresent();
  }

  /** Returns how a host name of a listener gets into the certificate. */
  public String remedy(String name) {
    if (wanted.filter(settings -> settings.names().contains(name)).isPresent()) {
      return "the cluster orders it; \"mailraft certificate list\" shows the state of the order";
    }
    return "add the name to acme.names with \"mailraft config edit\", which makes it public"
        + (names.isUpgrading() ? " (until all nodes are upgraded, only this list counts)" : "");
  }

  /** Returns why this node cannot use the stored certificate; empty if it can. */
  public Optional<String> failure() {
    return failure;
  }

  /** Adds a problem if listeners of this node lack the certificate, or nothing renews it. */
  public void check(Findings findings) {
    if (!isRead || listeners.isEmpty() || cluster.settings().isEmpty()) {
      return;
    }
    Severity severity = identity.isTemporary() ? Severity.CRITICAL : Severity.WARNING;
    Optional<String> error = failure;
    // The node stores its own settings only when it has joined.
    boolean hasAuthority = isEnabled() || acceptsTerms;
    boolean hasNames =
        wanted.filter(settings -> !settings.names().isEmpty()).isPresent()
            || !names.own().isEmpty();
    if (error.isPresent()) {
      findings.add(
          Problem.ofNode(Kind.CERTIFICATE, severity, "Cannot load the certificate from ACME")
              .withCause(error.get())
              .withRemedy("give all nodes the same secrets key, and restart this one"));
    } else if (!hasAuthority || !hasNames) {
      String text = "No certificate is ordered for " + String.join(", ", listeners);
      findings.add(
          Problem.ofNode(Kind.CERTIFICATE, severity, text)
              .withCause(
                  "tls.acme is set, but "
                      + (hasAuthority
                          ? "no listener has a host name with a domain"
                          : "the terms of the certificate authority are not accepted"))
              .withRemedy(
                  "run \"mailraft setup\", or set "
                      + (hasAuthority ? "smtp.hostname" : "node.acme.acceptTerms")
                      + "; see docs/operate/certificates.md"));
    } else if (identity.isTemporary()) {
      String text = "The first certificate from ACME has not arrived yet";
      findings.add(
          Problem.ofNode(Kind.CERTIFICATE, Severity.WARNING, text)
              .withCause("clients that verify certificates refuse the self-signed one")
              .withRemedy("\"mailraft certificate list\" shows the state of the order"));
    }
  }
}
