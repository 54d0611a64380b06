package io.mailraft.security.acme;

import static java.util.function.Predicate.not;

import com.google.common.base.CharMatcher;
import com.google.common.collect.Comparators;
import com.google.protobuf.ByteString;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.secrets.StoredAcmeKey;
import io.mailraft.api.secrets.StoredAcmeOrder;
import io.mailraft.api.secrets.StoredAcmeState;
import io.mailraft.config.document.AcmeSettings;
import io.mailraft.queue.ClusterControl;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.shard.row.StoredTexts;
import io.mailraft.security.acme.AcmeStore.Progress;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.io.IOException;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.stream.Collectors;
import org.shredzone.acme4j.Account;
import org.shredzone.acme4j.AccountBuilder;
import org.shredzone.acme4j.AcmeJsonResource;
import org.shredzone.acme4j.Authorization;
import org.shredzone.acme4j.Identifier;
import org.shredzone.acme4j.Login;
import org.shredzone.acme4j.Order;
import org.shredzone.acme4j.Problem;
import org.shredzone.acme4j.Status;
import org.shredzone.acme4j.challenge.Http01Challenge;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.exception.AcmeLazyLoadingException;
import org.shredzone.acme4j.exception.AcmeNetworkException;
import org.shredzone.acme4j.exception.AcmeUnauthorizedException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt of the leader to get a certificate (RFC 8555 7.4). It ends with a stored certificate,
 * or with a stored error and the time of the next attempt.
 *
 * <p>An order is stored with its key and its challenges before the authority validates them. The
 * further steps follow from its status at the authority, so any node can continue them. Each write
 * depends on the previous one, which stops a former leader.
 */
final class AcmeAttempt {
  private static final Logger LOG = LoggerFactory.getLogger(AcmeAttempt.class);

  /** Time after which an attempt stops polling. The next one continues the order. */
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  /** Age from which an order is not continued, because it is stuck or its result is old. */
  private static final Duration ORDER_AGE_MAX = Duration.ofDays(1);

  private static final Duration RETRY_AFTER_MAX = Duration.ofDays(2);
  private static final Duration POLL_MIN = Duration.ofMillis(250);
  private static final Duration POLL_MAX = Duration.ofSeconds(5);
  private static final int ERROR_CHARS_MAX = 1000;

  private final ClusterControl cluster;
  private final AcmeStore store;
  private final AcmeNames wanted;
  private final AcmeClient client;
  private final AcmeSettings settings;
  private final Optional<RenewalSchedule> current;
  private final long startNanos = System.nanoTime();
  private Progress progress;
  private Duration pause = POLL_MIN;

  /**
   * @param current schedule of the stored certificate; empty if there is no usable one
   */
  AcmeAttempt(
      ClusterControl cluster,
      AcmeStore store,
      AcmeNames names,
      AcmeClient client,
      AcmeSettings settings,
      Progress progress,
      Optional<RenewalSchedule> current) {
    this.cluster = cluster;
    this.store = store;
    this.wanted = names;
    this.client = client;
    this.settings = settings;
    this.progress = progress;
    this.current = current;
  }

  /**
   * Returns when the result is stored, or when another node or other settings have taken over.
   *
   * @throws QueueException if a step cannot be stored; the next attempt can then begin at once
   */
  void run() throws QueueException, InterruptedException {
    try {
      // A node that cannot store an order, or has an outdated state, must not contact the
      // authority.
      save(state());
      cluster.changes().awaitAllNodes();
      checkResponsible();
      obtainOrStoreFailure();
    } catch (CancellationException e) {
      LOG.info("ACME attempt ended without a result: {}", e.getMessage());
    }
  }

  private void obtainOrStoreFailure() throws QueueException, InterruptedException {
    try {
      obtain();
    } catch (CancellationException e) {
      throw e;
    } catch (AcmeException
        | IOException
        | GeneralSecurityException
        | SecretsUnavailableException
        | RuntimeException e) {
      // acme4j reports malformed responses with several unchecked exceptions.
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      LOG.debug("cause of the failed ACME attempt", e);
      StoredAcmeState.Builder next = client.wasRefused() ? state().clearOrder() : state();
      save(failed(next, describe(e), current));
    }
  }

  private void obtain()
      throws AcmeException,
          IOException,
          GeneralSecurityException,
          SecretsUnavailableException,
          QueueException,
          InterruptedException {
    Login login = login();
    Instant created = Instant.ofEpochMilli(state().getOrder().getCreatedMillis());
    Order order;
    if (state().hasOrder() && Duration.between(created, now()).abs().compareTo(ORDER_AGE_MAX) < 0) {
      order = login.bindOrder(URI.create(state().getOrder().getUrl()).toURL());
      LOG.info("ACME order continued url={}", order.getLocation());
    } else {
      order = create(login, settings.names(), "");
    }
    for (Map<String, String> errors = validate(order);
        !errors.isEmpty();
        errors = validate(order)) {
      String earlier = state().getOrder().getOmission();
      String error =
          errors.entrySet().stream()
              .map(each -> each.getKey() + ": " + each.getValue())
              .collect(Collectors.joining("; ", earlier.isEmpty() ? "" : earlier + "; ", ""));
      List<String> valid = names(order).stream().filter(not(errors::containsKey)).toList();
      if (valid.isEmpty() || !isWorthOrdering(valid)) {
        save(failed(state().clearOrder(), error, current));
        return;
      }
      order = create(login, valid, shortened(error));
    }
    finish(order);
  }

  /** A name that fails, like that of a dead node, must not let the certificate of all expire. */
  private boolean isWorthOrdering(List<String> valid) {
    if (current.isEmpty()) {
      return true;
    }
    Instant now = now();
    boolean isNeeded =
        state().getRequested()
            || !current.get().due(valid, settings.directory().toString(), now).isAfter(now);
    List<String> failed = settings.names().stream().filter(not(valid::contains)).toList();
    return current.get().allowsOmission(failed, isNeeded, now);
  }

  /** Finds or creates the account, and replaces one that was deactivated (RFC 8555 7.3.6). */
  private Login login()
      throws AcmeException, GeneralSecurityException, SecretsUnavailableException, QueueException {
    try {
      Optional<KeyPair> stored = store.key(AcmeStore.ACCOUNT);
      if (stored.isPresent()) {
        Login login = login(stored.get());
        if (login.getAccount().getStatus() == Status.VALID) {
          updateContact(login.getAccount());
          return login;
        }
        LOG.warn("ACME account is replaced status={}", login.getAccount().getStatus());
      }
    } catch (AcmeUnauthorizedException | IOException e) {
      LOG.warn("ACME account is replaced cause=\"{}\"", describe(e));
    }
    KeyPair key = AcmeStore.newKey();
    save(state().clearOrder(), store.put(AcmeStore.ACCOUNT, key, StoredAcmeKey.newBuilder()));
    return login(key);
  }

  private Login login(KeyPair key) throws AcmeException {
    AccountBuilder account = new AccountBuilder().agreeToTermsOfService().useKeyPair(key);
    settings.email().ifPresent(account::addEmail);
    return account.createLogin(client.session());
  }

  private void updateContact(Account account) throws AcmeException {
    List<URI> wanted =
        settings.email().map(email -> URI.create("mailto:" + email)).stream().toList();
    if (!wanted.isEmpty() && !wanted.equals(account.getContacts())) {
      Account.EditableAccount change = account.modify();
      change.getContacts().clear();
      change.addContact(wanted.getFirst()).commit();
    }
  }

  private Order create(Login login, List<String> names, String omission)
      throws AcmeException, GeneralSecurityException, SecretsUnavailableException, QueueException {
    EntryChange key = store.put(AcmeStore.ORDER, AcmeStore.newKey(), StoredAcmeKey.newBuilder());
    Order order = login.newOrder().domains(names).create();
    StoredAcmeOrder.Builder stored =
        StoredAcmeOrder.newBuilder()
            .setUrl(order.getLocation().toString())
            .setCreatedMillis(now().toEpochMilli())
            .setOmission(omission);
    for (Authorization authorization : order.getAuthorizations()) {
      if (authorization.getStatus() == Status.PENDING) {
        Http01Challenge challenge = challenge(authorization);
        stored.putChallenges(challenge.getToken(), challenge.getAuthorization());
      }
    }
    save(state().setOrder(stored), key);
    LOG.info("ACME order created names={} url={}", names, order.getLocation());
    return order;
  }

  private static Http01Challenge challenge(Authorization authorization) throws AcmeException {
    return authorization
        .findChallenge(Http01Challenge.class)
        .orElseThrow(() -> new AcmeException("the authority does not offer the challenge http-01"));
  }

  /** Lets the authority validate all names, and returns its reasons by the names that fail. */
  private Map<String, String> validate(Order order) throws AcmeException, InterruptedException {
    Map<String, String> errors = new TreeMap<>();
    if (order.getStatus() != Status.PENDING && order.getStatus() != Status.INVALID) {
      return errors;
    }
    // A shared name can lead the authority to any node.
    cluster.changes().awaitAllNodes();
    for (Authorization authorization : order.getAuthorizations()) {
      if (authorization.getStatus() == Status.PENDING
          && challenge(authorization).getStatus() == Status.PENDING) {
        challenge(authorization).trigger();
      }
    }
    for (Authorization authorization : order.getAuthorizations()) {
      while (authorization.getStatus() == Status.PENDING) {
        poll(authorization);
      }
      if (authorization.getStatus() != Status.VALID) {
        errors.put(
            authorization.getIdentifier().getDomain(),
            authorization
                .findChallenge(Http01Challenge.class)
                .flatMap(Http01Challenge::getError)
                .map(Problem::toString)
                .orElse("the authorization is " + authorization.getStatus()));
      }
    }
    return errors;
  }

  private void finish(Order order)
      throws AcmeException,
          IOException,
          GeneralSecurityException,
          SecretsUnavailableException,
          QueueException,
          InterruptedException {
    KeyPair key =
        store.key(AcmeStore.ORDER).orElseThrow(() -> new IOException("the order has no key"));
    while (order.getStatus() == Status.PENDING) {
      poll(order);
    }
    if (order.getStatus() == Status.READY) {
      checkResponsible();
      order.execute(key);
    }
    while (order.getStatus() == Status.READY || order.getStatus() == Status.PROCESSING) {
      poll(order);
    }
    if (order.getStatus() != Status.VALID) {
      String error = order.getError().map(Problem::toString).orElse("the order is invalid");
      save(failed(state().clearOrder(), error, current));
      return;
    }
    List<X509Certificate> chain = order.getCertificate().getCertificateChain();
    if (chain.isEmpty() || !chain.getFirst().getPublicKey().equals(key.getPublic())) {
      save(failed(state().clearOrder(), "the authority sent no certificate for the key", current));
      return;
    }
    saveCertificate(key, chain, names(order));
  }

  private void saveCertificate(KeyPair key, List<X509Certificate> chain, List<String> names)
      throws GeneralSecurityException, SecretsUnavailableException, QueueException {
    String omission = state().getOrder().getOmission();
    StoredAcmeKey.Builder stored =
        StoredAcmeKey.newBuilder()
            .addAllNames(omission.isEmpty() ? settings.names() : names)
            .setDirectory(settings.directory().toString())
            .setHasNodeNames(wanted.hasAllNodeNames())
            .setIssuedMillis(now().toEpochMilli());
    for (X509Certificate certificate : chain) {
      stored.addChain(ByteString.copyFrom(certificate.getEncoded()));
    }
    RenewalSchedule schedule = AcmeStore.schedule(stored, chain.getFirst());
    save(
        omission.isEmpty()
            ? AcmeStore.idle(settings).toBuilder()
            : failed(state().clearOrder().clearRequested(), omission, Optional.of(schedule)),
        store.put(AcmeStore.CERTIFICATE, key, stored),
        store.deletion(AcmeStore.ORDER));
    LOG.info(
        "ACME certificate issued names={} until={}",
        names,
        chain.getFirst().getNotAfter().toInstant());
  }

  private static List<String> names(Order order) {
    return order.getIdentifiers().stream().map(Identifier::getDomain).toList();
  }

  private void poll(AcmeJsonResource resource) throws AcmeException, InterruptedException {
    if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
      throw new AcmeException("the authority has no result after " + TIMEOUT.toMinutes() + " min");
    }
    Duration asked =
        resource.getRetryAfter().map(time -> Duration.between(now(), time)).orElse(pause);
    Duration wait = Comparators.max(pause, Comparators.min(asked, AcmeClient.TIMEOUT));
    Thread.sleep(wait); // ACME has no notifications (RFC 8555 7.5.1).
    pause = Comparators.min(pause.plus(POLL_MIN), POLL_MAX);
    checkResponsible();
    var _ = resource.fetch();
  }

  private void checkResponsible() {
    if (!cluster.entries().leading()) {
      throw new CancellationException("this node no longer leads");
    }
    if (!wanted.wanted().equals(Optional.of(settings))) {
      throw new CancellationException("the section acme has changed");
    }
  }

  /** Adds a failure to a state, and logs it. */
  private StoredAcmeState.Builder failed(
      StoredAcmeState.Builder state, String error, Optional<RenewalSchedule> certificate) {
    Instant now = now();
    int failures = state.getFailures() + 1;
    Instant next =
        Comparators.max(
            now.plus(RenewalSchedule.retryDelay(failures, certificate)),
            Comparators.min(client.retryAfter().orElse(now), now.plus(RETRY_AFTER_MAX)));
    LOG.warn("ACME attempt failed count={} next={} error=\"{}\"", failures, next, shortened(error));
    return state
        .setFailures(failures)
        .setError(shortened(error))
        .setFailedMillis(now.toEpochMilli())
        .setNextAttemptMillis(next.toEpochMilli());
  }

  private static String shortened(String error) {
    return CharMatcher.javaIsoControl()
        .replaceFrom(StoredTexts.shortened(error, ERROR_CHARS_MAX), ' ');
  }

  /** Returns the reason of the authority or of the network, which acme4j can wrap twice. */
  static String describe(Throwable failure) {
    boolean isWrapper =
        failure instanceof AcmeLazyLoadingException || failure instanceof AcmeNetworkException;
    if (isWrapper && failure.getCause() != null) {
      return describe(failure.getCause());
    }
    return failure.getMessage() == null ? failure.toString() : failure.getMessage();
  }

  private StoredAcmeState.Builder state() {
    return progress.state().toBuilder();
  }

  private void save(StoredAcmeState.Builder next, EntryChange... keys) throws QueueException {
    progress =
        store
            .write(progress, next.build(), List.of(keys))
            .orElseThrow(() -> new CancellationException("its state was changed meanwhile"));
  }

  private Instant now() {
    return cluster.clusterClock().instant();
  }
}
