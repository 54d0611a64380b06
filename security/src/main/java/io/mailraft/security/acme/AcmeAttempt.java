package io.mailraft.security.acme;

import static java.util.function.Predicate.not;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.secrets.StoredAcmeKey;
import io.mailraft.api.secrets.StoredAcmeOrder;
import io.mailraft.api.secrets.StoredAcmeState;
import io.mailraft.config.document.AcmeSettings;
import io.mailraft.queue.ClusterControl;
import io.mailraft.queue.model.QueueException;
import io.mailraft.security.acme.AcmeStore.Issued;
import io.mailraft.security.acme.AcmeStore.Progress;
import io.mailraft.security.acme.OrderRequests.InvalidOrderException;
import io.mailraft.security.acme.RefusedOrderException.Step;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.io.IOException;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import org.shredzone.acme4j.Account;
import org.shredzone.acme4j.AccountBuilder;
import org.shredzone.acme4j.Login;
import org.shredzone.acme4j.Order;
import org.shredzone.acme4j.Status;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.exception.AcmeLazyLoadingException;
import org.shredzone.acme4j.exception.AcmeNetworkException;
import org.shredzone.acme4j.exception.AcmeUnauthorizedException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt of the leader to get a certificate (RFC 8555 7.4). It stores a certificate for the
 * names that the authority accepts, and an error with the time of the next attempt for each other
 * name. A failure that no name explains makes all names wait.
 *
 * <p>An order is stored with its key and its challenges before the authority validates them. The
 * further steps follow from its status at the authority, so any node can continue them. Each write
 * depends on the previous one, which stops a former leader.
 */
final class AcmeAttempt {
  private static final Logger LOG = LoggerFactory.getLogger(AcmeAttempt.class);

  /** Age from which an order is not continued, because it is stuck or its result is old. */
  private static final Duration ORDER_AGE_MAX = Duration.ofDays(1);

  /** Let's Encrypt allows 300 orders in three hours, and does not count refused ones. */
  private static final int ORDER_TRIALS_MAX = 40;

  /** Each accepted trial is a certificate, of which Let's Encrypt issues 50 a week for a domain. */
  private static final int CERTIFICATE_TRIALS_MAX = 12;

  /** Failed attempts after which an internal error of the authority is blamed on names. */
  private static final int TRANSIENT_FAILURES = 2;

  private final ClusterControl cluster;
  private final AcmeStore store;
  private final AcmeNames wanted;
  private final AcmeClient client;
  private final AcmeSettings settings;
  private Progress progress;

  /** Key for the orders of this attempt, until one of them has its certificate. */
  private Optional<KeyPair> orderKey = Optional.empty();

  AcmeAttempt(
      ClusterControl cluster,
      AcmeStore store,
      AcmeNames wanted,
      AcmeClient client,
      AcmeSettings settings,
      Progress progress) {
    this.cluster = cluster;
    this.store = store;
    this.wanted = wanted;
    this.client = client;
    this.settings = settings;
    this.progress = progress;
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
      save(state().clearRefusals().putAllRefusals(needs().refusals()));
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
      boolean isOver = client.wasRefused() || e instanceof InvalidOrderException;
      save(
          failures()
              .failed(
                  isOver ? state().clearOrder() : state(),
                  describe(e),
                  e instanceof RefusedOrderException refusal
                      ? refusal.retryAfter()
                      : client.retryAfter()));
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
    List<String> names = needs().names();
    boolean isRepeated =
        state().getFailures() >= TRANSIENT_FAILURES
            || names.stream().anyMatch(state()::containsRefusals);
    var requests =
        new OrderRequests(
            client, login, cluster.clusterClock(), this::checkResponsible, isRepeated);
    Optional<Order> open = Optional.empty();
    if (isContinued(names)) {
      names = state().getOrder().getNamesList();
      open = Optional.of(login.bindOrder(URI.create(state().getOrder().getUrl()).toURL()));
      LOG.info("ACME order continued url={}", open.get().getLocation());
    }
    while (open.isPresent() || isWorthOrdering(names)) {
      try {
        complete(requests, open.isPresent() ? open.get() : create(requests, names), names);
        return;
      } catch (RefusedOrderException refusal) {
        open = Optional.empty();
        save(state().clearOrder());
        names = withoutRefused(requests, names, refusal);
      }
    }
    // Names can be left that get a certificate only together with refused ones.
    CertificateNeeds left = needs();
    save(
        left.isDue()
            ? failures().failed(state().clearOrder(), left.describeRefusals(), Optional.empty())
            : AcmeFailures.withoutFailure(state()));
  }

  /** Returns whether the stored order is recent, and lacks only refused names. */
  private boolean isContinued(List<String> names) {
    StoredAcmeOrder order = state().getOrder();
    Instant created = Instant.ofEpochMilli(order.getCreatedMillis());
    return Duration.between(created, now()).abs().compareTo(ORDER_AGE_MAX) < 0
        && settings.names().containsAll(order.getNamesList())
        && names.stream()
            .allMatch(
                name -> order.getNamesList().contains(name) || state().containsRefusals(name));
  }

  private boolean isWorthOrdering(List<String> names) {
    CertificateNeeds needs = needs();
    // Nodes of an older release serve only the newest certificate.
    return needs.isImprovedBy(names)
        && (!wanted.isUpgrading() || needs.omitted(names).isEmpty() || isEnding(needs));
  }

  private static boolean isEnding(CertificateNeeds needs) {
    return needs.newest().filter(certificate -> certificate.isEnding(needs.now())).isPresent();
  }

  /**
   * Stores the names that have caused a refusal, and returns the others.
   *
   * @return fewer names than before
   * @throws RefusedOrderException if no name explains the refusal
   */
  private List<String> withoutRefused(
      OrderRequests requests, List<String> names, RefusedOrderException refusal)
      throws AcmeException,
          IOException,
          GeneralSecurityException,
          SecretsUnavailableException,
          QueueException,
          InterruptedException {
    StoredAcmeState.Builder next = state();
    List<String> named = names.stream().filter(refusal.reasons()::containsKey).toList();
    if (!named.isEmpty()) {
      named.forEach(name -> failures().addRefusal(next, name, refusal));
      save(next);
      return names.stream().filter(not(named::contains)).toList();
    }
    NameSearch<RefusedOrderException> search = search(requests, names, refusal);
    if (search.accepted().size() == names.size()) {
      // The refusal has passed. A further one must not start another search.
      if (isWorthOrdering(names)) {
        complete(requests, create(requests, names), names);
      }
      return List.of();
    }
    StoredAcmeState.Builder searched = state();
    search.refused().forEach((name, cause) -> failures().addRefusal(searched, name, cause));
    search.undecided().forEach(name -> failures().addUndecided(searched, name, refusal));
    save(searched);
    return search.accepted();
  }

  /**
   * Finds the names that the authority accepts by orders for parts of them. If the refusal came
   * after the creation of the order, only a complete order with its certificate can show that.
   *
   * @throws RefusedOrderException if no name explains the refusal
   */
  private NameSearch<RefusedOrderException> search(
      OrderRequests requests, List<String> names, RefusedOrderException refusal)
      throws AcmeException,
          IOException,
          GeneralSecurityException,
          SecretsUnavailableException,
          QueueException,
          InterruptedException {
    CertificateNeeds needs = needs();
    boolean isEarly = refusal.step() == Step.NEW_ORDER;
    var search =
        new NameSearch<RefusedOrderException>(
            names.stream().filter(needs::has).toList(),
            names.stream()
                .filter(not(needs::has))
                // Some authorities need one name that is short enough for a common name.
                .sorted(
                    Comparator.<String>comparingInt(name -> needs.refusal(name).getFailures())
                        .thenComparingInt(String::length))
                .toList(),
            isEarly ? ORDER_TRIALS_MAX : CERTIFICATE_TRIALS_MAX);
    while (search.hasTrial()) {
      List<String> trial = search.trial();
      try {
        if (isEarly) {
          var _ = requests.create(trial, Optional.empty());
        } else if (isWorthOrdering(trial)) {
          complete(requests, create(requests, trial), trial);
        }
        search.onAccepted();
      } catch (RefusedOrderException e) {
        if (state().hasOrder()) {
          save(state().clearOrder());
        }
        search.onRefused(e);
      }
    }
    if (search.accepted().isEmpty()) {
      throw refusal;
    }
    if (isEarly && !search.refused().isEmpty()) {
      // A fault of the account that has begun during the search refuses this order, too.
      var _ = requests.create(search.accepted(), Optional.empty());
      for (var each : search.refused().entrySet()) {
        if (each.getValue().isRateLimit()
            && needs.has(each.getKey())
            && !isEnding(needs)
            && names.stream().allMatch(needs::has)
            && isAccepted(requests, each.getKey())) {
          // The limit is one for this set of names. A smaller set would only evade it.
          throw refusal;
        }
      }
    }
    return search;
  }

  private static boolean isAccepted(OrderRequests requests, String name) throws AcmeException {
    try {
      var _ = requests.create(List.of(name), Optional.empty());
      return true;
    } catch (RefusedOrderException _) {
      return false;
    }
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

  private Order create(OrderRequests requests, List<String> names)
      throws AcmeException, GeneralSecurityException, SecretsUnavailableException, QueueException {
    // Before the request, because a node that cannot store the key must not create an order.
    if (orderKey.isEmpty()) {
      orderKey = Optional.of(AcmeStore.newKey());
    }
    EntryChange key = store.put(AcmeStore.ORDER, orderKey.get(), StoredAcmeKey.newBuilder());
    Optional<X509Certificate> replaced =
        store.readableCertificates(settings, now()).stream()
            .findFirst()
            .filter(each -> each.schedule().directory().equals(settings.directory().toString()))
            .filter(each -> names.stream().anyMatch(each.schedule().names()::contains))
            .map(each -> each.chain().getFirst());
    Order order = requests.create(names, replaced);
    StoredAcmeOrder.Builder stored =
        StoredAcmeOrder.newBuilder()
            .setUrl(order.getLocation().toString())
            .setCreatedMillis(now().toEpochMilli())
            .addAllNames(names)
            .putAllChallenges(requests.challenges(order, names));
    save(state().setOrder(stored), key);
    LOG.info("ACME order created names={} url={}", names, order.getLocation());
    return order;
  }

  /** Performs the remaining steps of the stored order, and stores its certificate. */
  private void complete(OrderRequests requests, Order order, List<String> names)
      throws AcmeException,
          IOException,
          GeneralSecurityException,
          SecretsUnavailableException,
          QueueException,
          InterruptedException {
    // A shared name can lead the authority to any node.
    cluster.changes().awaitAllNodes();
    requests.validate(order, names);
    KeyPair key =
        store.key(AcmeStore.ORDER).orElseThrow(() -> new IOException("the order has no key"));
    List<X509Certificate> chain = requests.finish(order, names, key);
    StoredAcmeKey.Builder stored =
        StoredAcmeKey.newBuilder()
            .addAllNames(names)
            .setDirectory(settings.directory().toString())
            .setHasNodeNames(wanted.hasAllNodeNames())
            .setIssuedMillis(now().toEpochMilli());
    for (X509Certificate certificate : chain) {
      stored.addChain(ByteString.copyFrom(certificate.getEncoded()));
    }
    List<Issued> present = store.readableCertificates(settings, now());
    List<EntryChange> keys =
        new ArrayList<>(store.replacement(key, stored, present, settings.names()));
    keys.add(store.deletion(AcmeStore.ORDER));
    StoredAcmeState.Builder next = AcmeFailures.withoutFailure(state()).clearRequested();
    names.forEach(next::removeRefusals);
    save(next, keys.toArray(EntryChange[]::new));
    orderKey = Optional.empty();
    LOG.info(
        "ACME certificate issued names={} until={}",
        names,
        chain.getFirst().getNotAfter().toInstant());
  }

  private void checkResponsible() {
    if (!cluster.entries().leading()) {
      throw new CancellationException("this node no longer leads");
    }
    if (wanted
        .wanted()
        .filter(now -> AcmeStore.idle(now).equals(AcmeStore.idle(settings)))
        .filter(now -> Set.copyOf(now.names()).equals(Set.copyOf(settings.names())))
        .isEmpty()) {
      throw new CancellationException("the names or the authority have changed");
    }
  }

  private AcmeFailures failures() {
    return new AcmeFailures(needs());
  }

  private CertificateNeeds needs() {
    return store.needs(settings, progress.state(), now());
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
