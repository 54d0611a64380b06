package io.mailraft.delivery.schedule.claim;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.route.Source;
import io.mailraft.delivery.smtp.AttemptRoute;
import io.mailraft.delivery.smtp.Recipient;
import io.mailraft.mail.smtp.SmtpReply;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A claim that the engine has taken and for which it owes exactly one outcome. */
public final class ActiveClaim implements Recipient {
  private static final int CONNECTION_RETRIES_MAX = 2;

  /** Each of these transactions has delivered to at least one other recipient. */
  private static final int TRANSACTIONS_AWAITED_MAX = 50;

  /**
   * Reply of a host, after which another host of the site is tried in the same attempt.
   *
   * @param nanos time of the reply, by the monotonic clock
   */
  public record Refusal(SmtpReply reply, AttemptRoute route, long nanos) {}

  private final Claim claim;
  private final OpenClaims zoneClaims;
  private final DomainClaims domainClaims;
  private final long sinceNanos;
  private final AtomicBoolean ended = new AtomicBoolean();
  private int connectionRetries;
  private int transactionsAwaited;
  private volatile long startNanos;
  private volatile Optional<Refusal> refusal = Optional.empty();
  private volatile Set<Source> refusedSources = Set.of();

  /**
   * @param zoneClaims the zone's open claims, in which this one is counted
   * @param domainClaims the zone's claims of the same domain, in which this one is counted
   * @param sinceNanos time at which the claim was taken, by the monotonic clock
   */
  public ActiveClaim(
      Claim claim, OpenClaims zoneClaims, DomainClaims domainClaims, long sinceNanos) {
    this.claim = claim;
    this.zoneClaims = zoneClaims;
    this.domainClaims = domainClaims;
    this.sinceNanos = sinceNanos;
    this.startNanos = sinceNanos;
  }

  @Override
  public Claim claim() {
    return claim;
  }

  public boolean isFirstAttempt() {
    return claim.attempts() == 0;
  }

  /** Returns whether the deadline of the message has passed. */
  public boolean isLate(long nowNanos) {
    return claim.message().timeLeft(nowNanos).filter(Duration::isNegative).isPresent();
  }

  public DomainClaims domainClaims() {
    return domainClaims;
  }

  public DomainClaims.Destination destination() {
    return domainClaims.destination();
  }

  public long sinceNanos() {
    return sinceNanos;
  }

  @Override
  public void onTransactionStart(long nanos) {
    startNanos = nanos;
  }

  /**
   * Returns the duration of the attempt so far: since its last transaction began or, without a
   * transaction, since the claim was taken.
   */
  public Duration elapsed(long nowNanos) {
    return Duration.ofNanos(nowNanos - startNanos);
  }

  @Override
  public boolean mayRetryOnNewConnection() {
    return connectionRetries++ < CONNECTION_RETRIES_MAX;
  }

  @Override
  public boolean mayWaitForAnotherTransaction() {
    return transactionsAwaited++ < TRANSACTIONS_AWAITED_MAX;
  }

  /**
   * Returns the reply of the host that was tried before; empty if this is the attempt's first host.
   */
  public Optional<Refusal> refusal() {
    return refusal;
  }

  @Override
  public String refusalText() {
    return refusal
        .map(before -> "; first tried " + before.route().host() + ": " + before.reply().text())
        .orElse("");
  }

  public void refusedBefore(SmtpReply reply, AttemptRoute route, long nowNanos) {
    refusal = Optional.of(new Refusal(reply, route, nowNanos));
  }

  /** Returns the sources from which a host refused this claim in this attempt. */
  public Set<Source> refusedSources() {
    return refusedSources;
  }

  /** Records that a host refused this claim because of its source. Called under the zone's lock. */
  public void refusedFrom(Source source) {
    refusedSources =
        Stream.concat(refusedSources.stream(), Stream.of(source))
            .collect(Collectors.toUnmodifiableSet());
  }

  /** Marks the end of the claim. Returns false if it had ended before. */
  public boolean end() {
    return ended.compareAndSet(false, true);
  }

  /** Removes the claim from the counts of its domain and zone, after its outcome was reported. */
  public void release() {
    domainClaims.onEnded();
    zoneClaims.onEnded();
  }
}
