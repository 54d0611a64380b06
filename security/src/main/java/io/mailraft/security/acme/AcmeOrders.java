package io.mailraft.security.acme;

import com.google.common.collect.Comparators;
import io.mailraft.api.admin.AcmeInfo;
import io.mailraft.api.secrets.StoredAcmeState;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.document.AcmeSettings;
import io.mailraft.queue.ClusterMembership;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.HealthProblem;
import io.mailraft.runtime.health.HealthProblem.Kind;
import io.mailraft.runtime.health.HealthProblem.Severity;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.runtime.tls.HttpClients;
import io.mailraft.security.acme.AcmeStore.Issued;
import io.mailraft.security.acme.AcmeStore.Progress;
import io.mailraft.security.secrets.SecretStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.shredzone.acme4j.exception.AcmeException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when the cluster orders a certificate, and runs the attempts while this node leads the
 * control group. Failures and their delays are replicated, so that neither restarts nor elections
 * use up the rate limits of the authority. Thread-safe.
 */
public final class AcmeOrders {
  private static final Logger LOG = LoggerFactory.getLogger(AcmeOrders.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration RENEWAL_INFO_INTERVAL = Duration.ofHours(6);

  private final ClusterMembership cluster;
  private final AcmeStore store;
  private final AcmeNames names;
  private final HttpClients httpClients;

  /** Used only by the periodic task. */
  private long renewalInfoNanos = System.nanoTime();

  /** What this node knows at one moment. */
  private record View(
      AcmeSettings settings, Progress progress, Optional<Issued> certificate, Instant now) {
    StoredAcmeState state() {
      return progress.state();
    }

    Instant due() {
      return certificate
          .filter(_ -> !state().getRequested())
          .map(each -> each.schedule().due(settings.names(), settings.directory().toString(), now))
          .orElse(now);
    }

    Instant nextAttempt() {
      // A failure in the future was stored while the clock was ahead.
      return state().getFailedMillis() > now.plus(Duration.ofMinutes(1)).toEpochMilli()
          ? due()
          : Comparators.max(due(), Instant.ofEpochMilli(state().getNextAttemptMillis()));
    }

    boolean isOrdering() {
      return !settings.names().isEmpty() && !nextAttempt().isAfter(now);
    }
  }

  public AcmeOrders(
      MailraftConfig config,
      ClusterMembership cluster,
      SecretStore secrets,
      HttpClients httpClients) {
    this.cluster = cluster;
    this.store = new AcmeStore(cluster.entries(), secrets);
    this.names = new AcmeNames(config, cluster, store);
    this.httpClients = httpClients;
  }

  /** Starts the task that orders. The node must have joined its cluster. */
  public void start(PeriodicTasks tasks) {
    tasks.every("acme-orders", INTERVAL, this::orderIfDue);
  }

  private Optional<View> view() {
    // The state is read first, so that its revision also protects against an outdated certificate.
    return names
        .wanted()
        .map(settings ->
            new View(
                settings,
                store.progress(settings),
                usableCertificate(),
                cluster.clusterClock().instant()));
  }

  private Optional<Issued> usableCertificate() {
    try {
      return store.certificate();
    } catch (IOException _) {
      // AcmeFollower reports this. A new key is stored only if all nodes have the same secrets key.
      return Optional.empty();
    }
  }

  private void orderIfDue() throws QueueException, InterruptedException {
    names.publish();
    Optional<View> known = cluster.entries().leading() ? view() : Optional.empty();
    // A restore can write the cluster document before the certificate.
    if (known.isEmpty()
        || cluster.restorer().restore().filter(it -> !it.getComplete()).isPresent()) {
      return;
    }
    names.deleteRemoved();
    View view = known.get();
    if (view.settings().names().isEmpty()) {
      return;
    }
    if (view.isOrdering()) {
      try (AcmeClient client = client(view)) {
        Optional<RenewalSchedule> current = view.certificate().map(Issued::schedule);
        new AcmeAttempt(cluster, store, names, client, view.settings(), view.progress(), current)
            .run();
      }
      renewalInfoNanos = System.nanoTime() + RENEWAL_INFO_INTERVAL.toNanos();
    } else if (view.due().isAfter(view.now())) {
      StoredAcmeState next =
          AcmeStore.idle(view.settings()).toBuilder().setRequested(isRenewalAdvised(view)).build();
      if (!next.equals(view.state())) {
        var _ = store.write(view.progress(), next, List.of());
      }
    }
  }

  private AcmeClient client(View view) {
    return new AcmeClient(httpClients, view.settings().directory(), AcmeClient.TIMEOUT);
  }

  /** Asks now and then whether the authority wants an early renewal, as before a revocation. */
  private boolean isRenewalAdvised(View view) {
    if (System.nanoTime() - renewalInfoNanos < 0) {
      return false;
    }
    renewalInfoNanos = System.nanoTime() + RENEWAL_INFO_INTERVAL.toNanos();
    try (AcmeClient client = client(view)) {
      Optional<Instant> start =
          client.renewalWindowStart(view.certificate().orElseThrow().chain().getFirst());
      return start.filter(view.now()::isAfter).isPresent();
    } catch (AcmeException | RuntimeException e) {
      LOG.warn("ACME renewal information unavailable error=\"{}\"", AcmeAttempt.describe(e));
      return false;
    }
  }

  /**
   * Lets an attempt begin now, unless one is in progress.
   *
   * @param onlyIfNeeded whether a certificate stays if it has all names and is not due
   * @return false if the cluster orders no certificate
   * @throws QueueException if the request cannot be stored
   */
  public boolean request(boolean onlyIfNeeded) throws QueueException {
    names.publish();
    for (Optional<View> view = view(); view.isPresent(); view = view()) {
      StoredAcmeState state = view.get().state();
      StoredAcmeState next =
          state.toBuilder()
              .setRequested(state.getRequested() || !onlyIfNeeded)
              .clearNextAttemptMillis()
              .build();
      if (view.get().isOrdering()
          || store.write(view.get().progress(), next, List.of()).isPresent()) {
        return true;
      }
    }
    return false;
  }

  /** Returns the progress; empty if the cluster orders no certificate. */
  public Optional<AcmeInfo> info() {
    return view()
        .map(view ->
            AcmeInfo.newBuilder()
                .setDirectory(view.settings().directory().toString())
                .setOrdering(view.isOrdering())
                .setError(view.state().getError())
                .setNextAttemptMillis(view.nextAttempt().toEpochMilli())
                .build());
  }

  /** Adds a problem if the last attempt has failed. */
  public void check(Findings findings) {
    view()
        .filter(view -> !view.state().getError().isEmpty())
        .map(AcmeOrders::problem)
        .ifPresent(findings::add);
  }

  private static HealthProblem problem(View view) {
    boolean hasValid =
        view.certificate()
            .filter(each -> each.schedule().notAfter().isAfter(view.now()))
            .isPresent();
    return HealthProblem.ofCluster(
        Kind.CERTIFICATE,
        hasValid ? Severity.WARNING : Severity.CRITICAL,
        "The order of the certificate from " + view.settings().directory().getHost() + " fails",
        view.state().getError(),
        "check that each name leads to port 80 of a node, and that the nodes reach"
            + " the authority; then run \"mailraft certificate renew\", or wait for the next attempt");
  }
}
