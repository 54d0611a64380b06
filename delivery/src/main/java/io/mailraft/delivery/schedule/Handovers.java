package io.mailraft.delivery.schedule;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.outcome.PendingOutcomes;
import io.mailraft.delivery.reach.NoAnswer;
import io.mailraft.delivery.reach.Reachability;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.limit.SiteLimits;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.mailraft.mail.smtp.SmtpReply;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;

/**
 * Hands claims over to another node if this node gets no answer from their receiver, because the
 * cause may be this node or its sources (I14). The queue allows that until a majority of the nodes
 * has tried. Guarded by the zone's lock.
 *
 * <p>Claims do not wait until all addresses of all hosts have timed out. They leave after {@link
 * #SILENCE_MAX}, while the connection attempt continues.
 */
final class Handovers {
  /** Time for which claims wait for any answer. */
  private static final Duration SILENCE_MAX = Duration.ofSeconds(20);

  /** The same if this node is sick, or if the deadline of the message is near. */
  private static final Duration SHORT_SILENCE_MAX = Duration.ofSeconds(5);

  private static final Duration NEAR_DEADLINE = Duration.ofMinutes(1);

  /** Limit of the silence over several addresses that accept connections and never greet. */
  private static final Duration GREETING_SILENCE_MAX = Duration.ofMinutes(1);

  /**
   * Claims that have waited too long for a silent site. Those that no other node may get still need
   * a new connection: the old one may be broken, and can keep this node from being tested.
   *
   * @param isOverdue selects the claims; can be called without the zone's lock
   */
  record Silence(Predicate<ActiveClaim> isOverdue, SmtpReply reason) {}

  private final String zone;
  private final Reachability reachability;

  /** Time of the last answer of any host in the zone. */
  private long answeredNanos = System.nanoTime();

  Handovers(String zone, Reachability reachability) {
    this.zone = zone;
    this.reachability = reachability;
  }

  /** Called when this node begins to wait for a host of a site. */
  void onWaiting(Site site, long nowNanos) {
    if (site.silentSinceNanos.isEmpty()) {
      site.silentSinceNanos = Optional.of(nowNanos);
    }
  }

  /** Ends the silence of a site if this node no longer waits for its hosts. */
  void endWaiting(Site site, long nowNanos) {
    if (site.busy() == 0 && site.held(nowNanos).isEmpty()) {
      site.silentSinceNanos = Optional.empty();
    }
  }

  /** Called when a host of a site has answered. */
  void onAnswer(Site site, String host, long nowNanos) {
    answeredNanos = nowNanos;
    site.silentSinceNanos = site.busy() == 0 ? Optional.empty() : Optional.of(nowNanos);
    reachability.onAnswer(zone, site.name(), host, nowNanos);
  }

  /** Called when a lookup or a connection attempt has failed. */
  void onFailure(String receiver, SmtpReply reason, long nowNanos) {
    if (NoAnswer.isReason(reason)) {
      reachability.suspect(zone, receiver, reason, nowNanos);
    }
  }

  /**
   * Hands claims over that cannot be sent from this node.
   *
   * @param receiver name of their site, or their domain if they have no route
   * @return claims that no other node tries
   */
  List<ActiveClaim> handOver(
      String receiver,
      List<ActiveClaim> claims,
      SmtpReply reason,
      long nowNanos,
      PendingOutcomes outcomes) {
    OptionalInt node = reachability.onNoAnswer(zone, receiver, nowNanos);
    if (node.isEmpty()) {
      return claims;
    }
    send(
        receiver,
        claims.stream().filter(Handovers::mayLeave).toList(),
        node.getAsInt(),
        reason,
        outcomes);
    return claims.stream().filter(claim -> !mayLeave(claim)).toList();
  }

  /** Hands over the waiting claims of a site that another node may try. */
  void handOverWaiting(Site site, SmtpReply reason, long nowNanos, PendingOutcomes outcomes) {
    reachability
        .onNoAnswer(zone, site.name(), nowNanos)
        .ifPresent(
            node -> send(site.name(), site.takeIf(Handovers::mayLeave), node, reason, outcomes));
  }

  private void send(
      String receiver,
      List<ActiveClaim> claims,
      int node,
      SmtpReply reason,
      PendingOutcomes outcomes) {
    if (!claims.isEmpty()) {
      reachability.onHandover(zone, receiver, node, System.nanoTime());
      claims.forEach(claim -> outcomes.handedOver(claim, node, reason));
    }
  }

  /** Returns whether this node leaves its connections of the zone to a spare node. */
  boolean lendsConnections() {
    return reachability.lentZones().contains(zone);
  }

  private static boolean mayLeave(ActiveClaim claim) {
    return claim.claim().others() != Claim.OtherSources.NONE && claim.refusal().isEmpty();
  }

  private boolean isOverdue(ActiveClaim claim, long silentNanos, long nowNanos) {
    boolean isUrgent =
        reachability.isSick()
            || claim
                .claim()
                .message()
                .timeLeft(nowNanos)
                .filter(left -> left.compareTo(NEAR_DEADLINE) < 0)
                .isPresent();
    return silentNanos >= (isUrgent ? SHORT_SILENCE_MAX : SILENCE_MAX).toNanos();
  }

  /**
   * Hands over the claims of a domain that have waited too long for its route.
   *
   * @param claims the oldest first; those that leave are removed
   */
  void reviewLookup(List<ActiveClaim> claims, long nowNanos, PendingOutcomes outcomes) {
    long silentNanos = nowNanos - claims.getFirst().sinceNanos();
    Predicate<ActiveClaim> isOverdue =
        claim -> mayLeave(claim) && isOverdue(claim, silentNanos, nowNanos);
    if (claims.stream().noneMatch(isOverdue)) {
      return;
    }
    String domain = claims.getFirst().claim().domain();
    SmtpReply reason =
        SmtpReply.of(451, "4.4.3", "DNS lookup for " + domain + " has no result yet");
    onFailure(domain, reason, nowNanos);
    OptionalInt node = reachability.onNoAnswer(zone, domain, nowNanos);
    if (node.isPresent()) {
      send(domain, claims.stream().filter(isOverdue).toList(), node.getAsInt(), reason, outcomes);
      claims.removeIf(isOverdue);
    }
  }

  /**
   * Hands over the waiting claims of a site if its hosts are silent, or if silent hosts have all
   * connections of the zone.
   *
   * @param zoneFull whether the site would get another connection if the zone had one
   * @return empty unless the site is silent and another node may reach it
   */
  Optional<Silence> review(Site site, boolean zoneFull, long nowNanos, PendingOutcomes outcomes) {
    endWaiting(site, nowNanos);
    long silentNanos = silentNanos(site, zoneFull, nowNanos);
    if (silentNanos < SHORT_SILENCE_MAX.toNanos()
        || site.refusedBy().isPresent()
        || (awaitsGreeting(site, nowNanos) && silentNanos < GREETING_SILENCE_MAX.toNanos())) {
      return Optional.empty();
    }
    SmtpReply reason =
        SmtpReply.of(
            451,
            "4.4.2",
            "No answer from %s for %d s"
                .formatted(site.name(), Duration.ofNanos(silentNanos).toSeconds()));
    OptionalInt node;
    if (silentNanos < SILENCE_MAX.toNanos()) {
      node = reachability.otherNode(zone, site.name());
    } else {
      node = reachability.onNoAnswer(zone, site.name(), nowNanos);
      if (mayBeTested(site)) {
        onFailure(site.name(), reason, nowNanos);
      }
    }
    if (node.isEmpty()) {
      return Optional.empty();
    }
    Silence silence = new Silence(claim -> isOverdue(claim, silentNanos, nowNanos), reason);
    List<ActiveClaim> leaving = site.takeIf(silence.isOverdue().and(Handovers::mayLeave));
    send(site.name(), leaving, node.getAsInt(), reason, outcomes);
    return Optional.of(silence);
  }

  private long silentNanos(Site site, boolean zoneFull, long nowNanos) {
    long ofSite = site.silentSinceNanos.map(since -> nowNanos - since).orElse(0L);
    long waited = site.first().map(claim -> nowNanos - claim.sinceNanos()).orElse(0L);
    boolean isBehindOthers =
        zoneFull
            || site.siteSources().values().stream().anyMatch(one -> one.awaitedAddress.isPresent());
    return isBehindOthers ? Math.max(ofSite, Math.min(waited, nowNanos - answeredNanos)) : ofSite;
  }

  /** A host that pauses before its greeting would pause for another node, too. */
  private static boolean awaitsGreeting(Site site, long nowNanos) {
    return site.attempts()
        .anyMatch(step ->
            step.greeting()
                && nowNanos - step.sinceNanos() < ConnectionAttempt.HANDSHAKE_PATIENCE.toNanos());
  }

  /** Returns false if a slow site could get a test connection above its connection limit. */
  private static boolean mayBeTested(Site site) {
    return site.connected == 0
        || site.siteSources().values().stream()
            .allMatch(one ->
                one.siteLimits.caps().stream().allMatch(SiteLimits.ConnectionCap::isDefault));
  }
}
