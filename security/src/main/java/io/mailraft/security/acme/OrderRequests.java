package io.mailraft.security.acme;

import com.google.common.collect.Comparators;
import io.mailraft.security.acme.RefusedOrderException.Step;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.shredzone.acme4j.AcmeJsonResource;
import org.shredzone.acme4j.Authorization;
import org.shredzone.acme4j.Login;
import org.shredzone.acme4j.Order;
import org.shredzone.acme4j.Problem;
import org.shredzone.acme4j.Status;
import org.shredzone.acme4j.challenge.Http01Challenge;
import org.shredzone.acme4j.connector.Resource;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.exception.AcmeServerException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Requests for the steps of orders (RFC 8555 7.4). Each step throws {@link RefusedOrderException}
 * for a failure that names can have caused. Not thread-safe.
 */
final class OrderRequests {
  private static final Logger LOG = LoggerFactory.getLogger(OrderRequests.class);

  /** Time after which a step stops polling. The next attempt continues the order. */
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  /** Time for the validation of a name if other names have their result. */
  private static final Duration NAME_TIMEOUT = Duration.ofMinutes(1);

  private static final Duration POLL_MIN = Duration.ofMillis(250);
  private static final Duration POLL_MAX = Duration.ofSeconds(5);
  private static final String AUTHORITY_KEY_IDENTIFIER = "2.5.29.35";
  private static final int INTERNAL_SERVER_ERROR = 500;

  private final AcmeClient client;
  private final Login login;
  private final InstantSource clock;
  private final Runnable checkResponsible;
  private final boolean isRepeated;

  /**
   * @param checkResponsible throws if the attempt must end
   * @param isRepeated whether earlier attempts have failed. An internal error of the authority that
   *     lasts can also be caused by one name
   */
  OrderRequests(
      AcmeClient client,
      Login login,
      InstantSource clock,
      Runnable checkResponsible,
      boolean isRepeated) {
    this.client = client;
    this.login = login;
    this.clock = clock;
    this.checkResponsible = checkResponsible;
    this.isRepeated = isRepeated;
  }

  /**
   * Creates an order.
   *
   * @param replaced certificate of the same authority that the order replaces (RFC 9773 5)
   */
  Order create(List<String> names, Optional<X509Certificate> replaced) throws AcmeException {
    checkResponsible.run();
    if (replaced.isPresent()
        && replaced.get().getExtensionValue(AUTHORITY_KEY_IDENTIFIER) != null
        && client.session().resourceUrlOptional(Resource.RENEWAL_INFO).isPresent()) {
      try {
        return login.newOrder().domains(names).replaces(replaced.get()).create();
      } catch (AcmeServerException e) {
        // For example, another order replaces the certificate, or another account has ordered it.
        if (!client.wasRefused() && client.status() != INTERNAL_SERVER_ERROR) {
          throw classified(Step.NEW_ORDER, e, names);
        }
        LOG.info("ACME order repeated without its predecessor cause=\"{}\"", e.getMessage());
      }
    }
    try {
      return login.newOrder().domains(names).create();
    } catch (AcmeServerException e) {
      throw classified(Step.NEW_ORDER, e, names);
    }
  }

  private AcmeException classified(Step step, AcmeServerException failure, List<String> names) {
    boolean concernsOrder =
        client.status() / 100 == 4 || (isRepeated && client.status() == INTERNAL_SERVER_ERROR);
    return RefusedOrderException.of(step, failure.getProblem(), names, client.retryAfter())
        .filter(_ -> concernsOrder)
        .<AcmeException>map(refusal -> refusal)
        .orElse(failure);
  }

  /** Returns the key authorizations for the pending names of a new order, by token. */
  Map<String, String> challenges(Order order, List<String> names) throws AcmeException {
    Map<String, String> challenges = new HashMap<>();
    for (Authorization authorization : order.getAuthorizations()) {
      fetch(authorization, names);
      if (authorization.getStatus() == Status.PENDING) {
        challenge(authorization)
            .ifPresent(each -> challenges.put(each.getToken(), each.getAuthorization()));
      }
    }
    return challenges;
  }

  private static Optional<Http01Challenge> challenge(Authorization authorization) {
    return authorization.findChallenge(Http01Challenge.class);
  }

  private static String name(Authorization authorization) {
    return authorization.getIdentifier().getValue();
  }

  /** Lets the authority validate all names. All nodes must know the challenges. */
  void validate(Order order, List<String> names) throws AcmeException, InterruptedException {
    if (order.getStatus() != Status.PENDING && order.getStatus() != Status.INVALID) {
      return;
    }
    Map<String, String> errors = new TreeMap<>();
    List<Authorization> pending = new ArrayList<>();
    for (Authorization authorization : order.getAuthorizations()) {
      if (authorization.getStatus() == Status.PENDING) {
        trigger(authorization)
            .ifPresentOrElse(
                error -> errors.put(name(authorization), error), () -> pending.add(authorization));
      }
    }
    for (Polling polling = new Polling(); !pending.isEmpty(); ) {
      if (pending.size() < names.size() && polling.hasLasted(NAME_TIMEOUT)) {
        for (Authorization stuck : pending) {
          errors.put(name(stuck), "the validation has no result after a minute");
          deactivate(stuck);
        }
        break;
      }
      polling.pause(pending.getFirst());
      for (Authorization authorization : pending) {
        fetch(authorization, names);
      }
      pending.removeIf(authorization -> authorization.getStatus() != Status.PENDING);
    }
    for (Authorization authorization : order.getAuthorizations()) {
      if (authorization.getStatus() != Status.VALID && !errors.containsKey(name(authorization))) {
        errors.put(name(authorization), error(authorization));
      }
    }
    if (!errors.isEmpty()) {
      throw RefusedOrderException.ofNames(errors);
    }
  }

  /** Starts a validation, and returns why that is not possible. */
  private Optional<String> trigger(Authorization authorization) throws AcmeException {
    Optional<Http01Challenge> challenge = challenge(authorization);
    if (challenge.isEmpty()) {
      return Optional.of("the authority does not offer the challenge http-01");
    }
    try {
      if (challenge.get().getStatus() == Status.PENDING) {
        challenge.get().trigger();
      }
      return Optional.empty();
    } catch (AcmeServerException e) {
      if (classified(Step.VALIDATION, e, List.of()) instanceof RefusedOrderException refusal) {
        return Optional.of(refusal.reason(name(authorization)));
      }
      throw e;
    }
  }

  private String error(Authorization authorization) throws InvalidOrderException {
    Optional<Problem> problem = challenge(authorization).flatMap(Http01Challenge::getError);
    if (!isRepeated && problem.filter(RefusedOrderException::isInternal).isPresent()) {
      throw new InvalidOrderException(problem.get().toString());
    }
    return problem
        .map(Problem::toString)
        .orElse("the authorization is " + authorization.getStatus());
  }

  /** Prevents that the authority uses a stuck authorization for the next order, too. */
  private static void deactivate(Authorization authorization) {
    try {
      authorization.deactivate();
    } catch (AcmeException e) {
      LOG.warn("ACME authorization not deactivated error=\"{}\"", AcmeAttempt.describe(e));
    }
  }

  /** Finalizes a validated order, and returns the chain of its certificate. */
  List<X509Certificate> finish(Order order, List<String> names, KeyPair key)
      throws AcmeException, InterruptedException {
    if (order.getStatus() == Status.PENDING) {
      fetch(order, names);
    }
    awaitOtherStatus(order, names, Status.PENDING);
    if (order.getStatus() == Status.READY) {
      checkResponsible.run();
      try {
        // The request has no common name, which could hold only 64 characters.
        order.execute(key);
      } catch (AcmeServerException e) {
        throw classified(Step.FINALIZATION, e, names);
      }
      fetch(order, names);
    }
    awaitOtherStatus(order, names, Status.READY);
    awaitOtherStatus(order, names, Status.PROCESSING);
    if (order.getStatus() != Status.VALID) {
      throw invalid(order, names);
    }
    List<X509Certificate> chain = order.getCertificate().getCertificateChain();
    if (chain.isEmpty() || !chain.getFirst().getPublicKey().equals(key.getPublic())) {
      throw new InvalidOrderException("the authority sent no certificate for the key");
    }
    return chain;
  }

  private AcmeException invalid(Order order, List<String> names) {
    if (order.getError().isEmpty()) {
      return RefusedOrderException.unexplained("the order is invalid");
    }
    Problem problem = order.getError().get();
    return RefusedOrderException.of(Step.FINALIZATION, problem, names, Optional.empty())
        .filter(_ -> isRepeated || !RefusedOrderException.isInternal(problem))
        .<AcmeException>map(refusal -> refusal)
        .orElseGet(() -> new InvalidOrderException(problem.toString()));
  }

  private void awaitOtherStatus(Order order, List<String> names, Status status)
      throws AcmeException, InterruptedException {
    for (Polling polling = new Polling(); order.getStatus() == status; fetch(order, names)) {
      if (isRepeated && polling.hasLasted(TIMEOUT)) {
        throw RefusedOrderException.unexplained("the order stays " + status);
      }
      polling.pause(order);
    }
  }

  private void fetch(AcmeJsonResource resource, List<String> names) throws AcmeException {
    try {
      var _ = resource.fetch();
    } catch (AcmeServerException e) {
      throw classified(Step.VALIDATION, e, names);
    }
  }

  /** Failure of the authority after which the order cannot be continued. */
  static final class InvalidOrderException extends AcmeException {
    private static final long serialVersionUID = 1;

    InvalidOrderException(String message) {
      super(message);
    }
  }

  /** Pauses between the requests for one result. */
  private final class Polling {
    private final long startNanos = System.nanoTime();
    private final Instant start = clock.instant();
    private Duration pause = POLL_MIN;

    boolean hasLasted(Duration time) {
      return System.nanoTime() - startNanos > time.toNanos()
          || clock.instant().isAfter(start.plus(time));
    }

    void pause(AcmeJsonResource resource) throws AcmeException, InterruptedException {
      if (hasLasted(TIMEOUT)) {
        throw new AcmeException(
            "the authority has no result after " + TIMEOUT.toMinutes() + " min");
      }
      Duration asked =
          resource
              .getRetryAfter()
              .map(time -> Duration.between(clock.instant(), time))
              .orElse(pause);
      Duration wait = Comparators.max(pause, Comparators.min(asked, AcmeClient.TIMEOUT));
      Thread.sleep(wait); // ACME has no notifications (RFC 8555 7.5.1).
      pause = Comparators.min(pause.plus(POLL_MIN), POLL_MAX);
      checkResponsible.run();
    }
  }
}
