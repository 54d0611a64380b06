package io.mailraft.security.acme;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.mailraft.runtime.text.AsciiCase;
import java.time.Instant;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.shredzone.acme4j.Problem;
import org.shredzone.acme4j.exception.AcmeException;

/**
 * Refusal of an order that some of its names can have caused. Other failures are those of the
 * authority or the account. docs/internals/decisions/security.md lists the answers of Boulder.
 */
final class RefusedOrderException extends AcmeException {
  private static final long serialVersionUID = 1;

  /** Types of RFC 8555 6.7 and of its extensions that no name can cause. */
  private static final Set<String> GENERAL_TYPES =
      Set.of(
          "accountDoesNotExist",
          "badNonce",
          "badPublicKey",
          "badSignatureAlgorithm",
          "externalAccountRequired",
          "invalidProfile",
          "userActionRequired");

  private static final String RATE_LIMITED = "rateLimited";

  /** Part of the link in Boulder's answer. It only saves the search, which has the same result. */
  private static final String ACCOUNT_LIMIT = "#new-orders-per-account";

  private static final Splitter WORDS =
      Splitter.on(
              CharMatcher.inRange('a', 'z')
                  .or(CharMatcher.inRange('0', '9'))
                  .or(CharMatcher.anyOf(".-_*"))
                  .negate())
          .trimResults(CharMatcher.is('.'));

  /** Step at which the authority has refused. */
  enum Step {
    NEW_ORDER,
    VALIDATION,
    FINALIZATION
  }

  private final Step step;
  private final TreeMap<String, String> reasons;
  private final boolean isRateLimit;
  private final transient Optional<Instant> retryAfter;

  private RefusedOrderException(
      Step step,
      String message,
      Map<String, String> reasons,
      boolean isRateLimit,
      Optional<Instant> retryAfter) {
    super(message);
    this.step = step;
    this.reasons = new TreeMap<>(reasons);
    this.isRateLimit = isRateLimit;
    this.retryAfter = retryAfter;
  }

  /** Returns the refusal of names whose validation has failed, with their reasons. */
  static RefusedOrderException ofNames(Map<String, String> reasons) {
    return new RefusedOrderException(
        Step.VALIDATION, CertificateNeeds.describe(reasons), reasons, false, Optional.empty());
  }

  /** Returns the refusal of a validated order, for which the authority gives no reason. */
  static RefusedOrderException unexplained(String message) {
    return new RefusedOrderException(Step.FINALIZATION, message, Map.of(), false, Optional.empty());
  }

  /**
   * Reads a problem of the authority; empty if no name can be its cause.
   *
   * @param names the names of the order
   */
  static Optional<RefusedOrderException> of(
      Step step, Problem problem, Collection<String> names, Optional<Instant> retryAfter) {
    String detail = problem.getDetail().orElseGet(problem::toString);
    boolean isRateLimit = type(problem).equals(RATE_LIMITED);
    // After the creation of the order, only the number of requests is limited.
    if (GENERAL_TYPES.contains(type(problem))
        || (isRateLimit && (step != Step.NEW_ORDER || detail.contains(ACCOUNT_LIMIT)))) {
      return Optional.empty();
    }
    Map<String, String> reasons = new TreeMap<>();
    for (Problem part : problem.getSubProblems()) {
      part.getIdentifier()
          .map(identifier -> AsciiCase.lower(identifier.getValue()))
          .filter(names::contains)
          .ifPresent(name -> reasons.put(name, part.toString()));
    }
    if (reasons.isEmpty()) {
      WORDS
          .splitToStream(AsciiCase.lower(detail))
          .filter(names::contains)
          .forEach(name -> reasons.put(name, detail));
      // A text can also repeat the whole order, or name a registered domain that has a limit.
      if (names.size() > 1 && (isRateLimit || reasons.size() == names.size())) {
        reasons.clear();
      }
    }
    return Optional.of(new RefusedOrderException(step, detail, reasons, isRateLimit, retryAfter));
  }

  /** Returns whether the authority reports a fault of its own. */
  static boolean isInternal(Problem problem) {
    return type(problem).equals("serverInternal");
  }

  private static String type(Problem problem) {
    String urn = problem.getType().toString();
    return urn.substring(urn.lastIndexOf(':') + 1);
  }

  Step step() {
    return step;
  }

  /** Returns the reasons by the names that the answer identifies; empty if it identifies none. */
  Map<String, String> reasons() {
    return reasons;
  }

  /** Returns the reason for a name that is known to be a cause. */
  String reason(String name) {
    return reasons.getOrDefault(name, String.valueOf(getMessage()));
  }

  boolean isRateLimit() {
    return isRateLimit;
  }

  /** Returns the time before which the authority wants no repetition. */
  Optional<Instant> retryAfter() {
    return retryAfter;
  }
}
