package io.mailraft.security.acme;

import io.mailraft.api.admin.AcmeInfo;
import io.mailraft.api.secrets.StoredAcmeState;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.document.AcmeSettings;
import io.mailraft.queue.ClusterMembership;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.runtime.tls.HttpClients;
import io.mailraft.security.acme.AcmeStore.Issued;
import io.mailraft.security.acme.AcmeStore.Progress;
import io.mailraft.security.secrets.SecretStore;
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
  private record View(Progress progress, CertificateNeeds needs) {
    AcmeSettings settings() {
      return needs.settings();
    }

    StoredAcmeState state() {
      return progress.state();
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
        .map(settings -> {
          Progress progress = store.progress(settings);
          return new View(
              progress, store.needs(settings, progress.state(), cluster.clusterClock().instant()));
        });
  }

  private void orderIfDue() throws QueueException, InterruptedException {
    names.publish();
    Optional<View> known = cluster.entries().leading() ? view() : Optional.empty();
    if (known.isEmpty()) {
      return;
    }
    names.reviewMembers();
    View view = known.get();
    CertificateNeeds needs = view.needs();
    if (needs.isOrdering()) {
      try (AcmeClient client = client(view)) {
        new AcmeAttempt(cluster, store, names, client, view.settings(), view.progress()).run();
      }
      // Attempts for a refused name must not prevent the question about the present certificate.
      if (!store
          .needs(view.settings(), view.state(), needs.now())
          .newest()
          .equals(needs.newest())) {
        renewalInfoNanos = System.nanoTime() + RENEWAL_INFO_INTERVAL.toNanos();
      }
    } else if (!needs.isDue()) {
      StoredAcmeState next =
          AcmeFailures.withoutFailure(view.state().toBuilder())
              .clearRefusals()
              .putAllRefusals(needs.refusals())
              .setRequested(view.state().getRequested() || isRenewalAdvised(view))
              .build();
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
    Instant now = view.needs().now();
    Optional<Issued> newest =
        store.readableCertificates(view.settings(), now).stream()
            .findFirst()
            .filter(
                each -> each.schedule().directory().equals(view.settings().directory().toString()));
    if (newest.isEmpty()
        || view.settings().names().isEmpty()
        || System.nanoTime() - renewalInfoNanos < 0) {
      return false;
    }
    renewalInfoNanos = System.nanoTime() + RENEWAL_INFO_INTERVAL.toNanos();
    try (AcmeClient client = client(view)) {
      Optional<Instant> start = client.renewalWindowStart(newest.get().chain().getFirst());
      return start.filter(now::isAfter).isPresent();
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
      StoredAcmeState.Builder next =
          state.toBuilder()
              .setRequested(state.getRequested() || !onlyIfNeeded)
              .clearNextAttemptMillis();
      state
          .getRefusalsMap()
          .forEach((name, refusal) ->
              next.putRefusals(name, refusal.toBuilder().clearNextAttemptMillis().build()));
      if (view.get().needs().isOrdering()
          || store.write(view.get().progress(), next.build(), List.of()).isPresent()) {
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
                .setOrdering(view.needs().isOrdering())
                .setError(
                    view.state().getError().isEmpty()
                        ? view.needs().describeRefusals()
                        : view.state().getError())
                .setNextAttemptMillis(
                    view.needs().nextAttempt().map(Instant::toEpochMilli).orElse(0L))
                .build());
  }

  /** Adds a problem if the last attempt has failed, and one if the authority refuses names. */
  public void check(Findings findings) {
    view().map(View::needs).ifPresent(needs -> check(needs, findings));
  }

  private static void check(CertificateNeeds needs, Findings findings) {
    boolean hasValid =
        needs.newest().filter(each -> each.notAfter().isAfter(needs.now())).isPresent();
    Severity severity = hasValid ? Severity.WARNING : Severity.CRITICAL;
    String text =
        "The order of the certificate from " + needs.settings().directory().getHost() + " fails";
    String again = "; then run \"mailraft certificate renew\", or wait for the next attempt";
    String error = needs.state().getError();
    String refusals = needs.describeRefusals();
    if (!refusals.isEmpty()) {
      int others = needs.refusals().size() - 1;
      String names = needs.refusals().firstKey() + (others > 0 ? " and " + others + " more" : "");
      findings.add(
          Problem.of(Kind.CERTIFICATE, severity, text + " for " + names)
              .withCause(refusals)
              .withRemedy(
                  "let each name lead to port 80 of a node, or remove it from acme.names and from the"
                      + " settings of the listeners"
                      + again));
    }
    if (!error.isEmpty() && !error.equals(refusals)) {
      findings.add(
          Problem.of(Kind.CERTIFICATE, severity, text)
              .withCause(error)
              .withRemedy("check that the nodes reach the authority" + again));
    }
  }
}
