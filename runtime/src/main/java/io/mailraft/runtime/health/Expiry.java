package io.mailraft.runtime.health;

import com.google.common.collect.Comparators;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Period in which a certificate or a key is valid. The warning begins in the last fifth of the
 * period, at most 30 days before its end. A renewal after two thirds therefore raises no alarm,
 * whatever the lifetime is.
 *
 * @param outside problem outside of the period; its text names what expires, and begins a sentence
 */
public record Expiry(Problem outside, Instant start, Instant end) {
  private static final Duration WARNING_MAX = Duration.ofDays(30);
  private static final int WARNING_DIVISOR = 5;
  private static final int AUTHORITIES_MAX = 10;

  /** The certificate and its direct issuer, which each client needs. */
  private static final int NEEDED_IN_CHAIN = 2;

  /** The clock of an issuer can be a little ahead. */
  private static final Duration START_TOLERANCE = Duration.ofMinutes(1);

  /**
   * Returns the periods of a chain that belongs to this node. The expiry of the certificate or of
   * its direct issuer is critical. That of a higher issuer is a warning of its own, because it can
   * be a cross-certificate, which clients with a newer root ignore.
   *
   * @param chain a certificate, then its issuers; not empty
   */
  public static List<Expiry> ofChain(
      String subject, List<X509Certificate> chain, String effect, String remedy) {
    return Stream.concat(
            Stream.of(
                ofNeeded(subject, chain.stream().limit(NEEDED_IN_CHAIN).toList(), effect, remedy)),
            chain.stream()
                .skip(NEEDED_IN_CHAIN)
                .map(issuer ->
                    of(
                        issuer,
                        subject + ": its issuer " + issuer.getSubjectX500Principal(),
                        "connections fail if the other side needs this issuer to verify the chain",
                        "remove it from the chain if it is a cross-certificate; otherwise "
                            + remedy)))
        .toList();
  }

  /** Returns the period in which all of some certificates are valid (RFC 5280 6.1.3). */
  private static Expiry ofNeeded(
      String subject, List<X509Certificate> chain, String effect, String remedy) {
    X509Certificate first =
        Collections.min(chain, Comparator.comparing(each -> each.getNotAfter().toInstant()));
    String issuer = "; the date is that of its issuer " + first.getSubjectX500Principal();
    return new Expiry(
        Problem.ofNode(Kind.CERTIFICATE, Severity.CRITICAL, subject)
            .withCause(first.equals(chain.getFirst()) ? effect : effect + issuer)
            .withRemedy(remedy),
        Collections.max(chain.stream().map(each -> each.getNotBefore().toInstant()).toList()),
        first.getNotAfter().toInstant());
  }

  private static Expiry of(X509Certificate issuer, String subject, String effect, String remedy) {
    Problem problem =
        Problem.ofNode(Kind.CERTIFICATE, Severity.WARNING, subject)
            .withCause(effect)
            .withRemedy(remedy);
    return new Expiry(problem, issuer.getNotBefore().toInstant(), issuer.getNotAfter().toInstant());
  }

  /**
   * Returns the periods of the authorities in a file. A renewed authority replaces the earlier one
   * with its name. Of a bundle with more than ten, some are always expired, so only the last one
   * counts. The expiry is a warning, because the Java runtime does not check the dates of
   * authorities; the certificates that they have issued usually end with them.
   */
  public static List<Expiry> ofAuthorities(Path file, List<? extends Certificate> authorities) {
    Map<String, X509Certificate> byName = new LinkedHashMap<>();
    authorities.stream()
        .map(X509Certificate.class::cast)
        .sorted(Comparator.comparing(each -> each.getNotAfter().toInstant()))
        .forEach(each ->
            byName.put(
                authorities.size() > AUTHORITIES_MAX
                    ? "The last authority"
                    : "The authority " + each.getSubjectX500Principal(),
                each));
    return byName.entrySet().stream()
        .map(named ->
            of(
                named.getValue(),
                named.getKey() + " in " + file,
                "connections fail if their certificates come from a successor that the file lacks",
                "add its successor to the file, and remove it when no certificate needs it"))
        .toList();
  }

  /** Returns the problem at a time; empty if the end is far enough away. */
  public Optional<Problem> problem(Instant now) {
    if (now.isAfter(end)) {
      return problem(outside.severity(), " expired at ", end);
    }
    if (now.plus(START_TOLERANCE).isBefore(start)) {
      return problem(outside.severity(), " is not valid before ", start);
    }
    Duration warning =
        Comparators.min(WARNING_MAX, Duration.between(start, end).dividedBy(WARNING_DIVISOR));
    return now.plus(warning).isAfter(end)
        ? problem(Severity.WARNING, " expires at ", end)
        : Optional.empty();
  }

  private Optional<Problem> problem(Severity severity, String verb, Instant time) {
    return Optional.of(
        outside.with(severity, outside.text() + verb + time.truncatedTo(ChronoUnit.SECONDS)));
  }
}
