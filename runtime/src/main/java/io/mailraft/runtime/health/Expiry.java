package io.mailraft.runtime.health;

import com.google.common.collect.Comparators;
import io.mailraft.runtime.health.HealthProblem.Kind;
import io.mailraft.runtime.health.HealthProblem.Severity;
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
 * @param afterEnd severity outside of the period
 * @param isOfNode as in {@link HealthProblem}
 * @param subject what expires, as the beginning of a sentence
 * @param effect what happens outside of the period
 * @param remedy what the operator can do
 */
public record Expiry(
    Kind kind,
    Severity afterEnd,
    boolean isOfNode,
    String subject,
    Instant start,
    Instant end,
    String effect,
    String remedy) {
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
                    new Expiry(
                        Kind.CERTIFICATE,
                        Severity.WARNING,
                        true,
                        subject + ": its issuer " + issuer.getSubjectX500Principal(),
                        issuer.getNotBefore().toInstant(),
                        issuer.getNotAfter().toInstant(),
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
    return new Expiry(
        Kind.CERTIFICATE,
        Severity.CRITICAL,
        true,
        subject,
        Collections.max(chain.stream().map(each -> each.getNotBefore().toInstant()).toList()),
        first.getNotAfter().toInstant(),
        first.equals(chain.getFirst())
            ? effect
            : effect + "; the date is that of its issuer " + first.getSubjectX500Principal(),
        remedy);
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
            new Expiry(
                Kind.CERTIFICATE,
                Severity.WARNING,
                true,
                named.getKey() + " in " + file,
                named.getValue().getNotBefore().toInstant(),
                named.getValue().getNotAfter().toInstant(),
                "connections fail if their certificates come from a successor that the file lacks",
                "add its successor to the file, and remove it when no certificate needs it"))
        .toList();
  }

  /** Returns the problem at a time; empty if the end is far enough away. */
  public Optional<HealthProblem> problem(Instant now) {
    if (now.isAfter(end)) {
      return problem(afterEnd, " expired at ", end);
    }
    if (now.plus(START_TOLERANCE).isBefore(start)) {
      return problem(afterEnd, " is not valid before ", start);
    }
    Duration warning =
        Comparators.min(WARNING_MAX, Duration.between(start, end).dividedBy(WARNING_DIVISOR));
    return now.plus(warning).isAfter(end)
        ? problem(Severity.WARNING, " expires at ", end)
        : Optional.empty();
  }

  private Optional<HealthProblem> problem(Severity severity, String verb, Instant time) {
    String text = subject + verb + time.truncatedTo(ChronoUnit.SECONDS);
    return Optional.of(new HealthProblem(kind, severity, isOfNode, text, effect, remedy));
  }
}
