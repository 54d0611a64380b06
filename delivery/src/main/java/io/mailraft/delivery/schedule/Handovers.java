package io.mailraft.delivery.schedule;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.reach.NoAnswer;
import io.mailraft.delivery.reach.Reachability;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.limit.SiteLimits;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.mailraft.delivery.smtp.HostConnection;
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
  record Silence(Predicate<ActiveClaim> isOverdue, SmtpReply reason) {
    /** Ends a transaction of such claims if its reused connection has answered nothing. */
    void interrupt(HostConnection.Transaction<ActiveClaim> transaction) {
      if (transaction.awaitsFirstReplyFor(isOverdue)) {
        transaction.giveWay(reason);
      }
    }
  }

  private final String zone;
  private final ZoneEvents events;
  private final Reachability reachability;

  /** Time of the last answer of any host in the zone. */
  private long answeredNanos;

  Handovers(String zone, ZoneEvents events, Reachability reachability) {
    this.events = events;
    this.answeredNanos = events.now();
    this.zone = zone;
    this.reachability = reachability;
  }

  /** Called when a host of a site has answered. */
  void onAnswer(Site site, String host) {
    answeredNanos = events.now();
    site.onAnswer(events.now());
    reachability.onAnswer(zone, site.name(), host, events.now());
  }

  /** Called when a lookup or a connection attempt has failed. */
  void onFailure(String receiver, SmtpReply reason) {
    if (NoAnswer.isReason(reason)) {
      reachability.suspect(zone, receiver, reason, events.now());
    }
  }

  /**
   * Hands claims over that cannot be sent from this node.
   *
   * @param receiver name of their site, or their domain if they have no route
   * @return claims that no other node tries
   */
  List<ActiveClaim> handOver(String receiver, List<ActiveClaim> claims, SmtpReply reason) {
    OptionalInt node = reachability.onNoAnswer(zone, receiver, events.now());
    if (node.isEmpty()) {
      return claims;
    }
    send(receiver, claims.stream().filter(Handovers::mayLeave).toList(), node.getAsInt(), reason);
    return claims.stream().filter(claim -> !mayLeave(claim)).toList();
  }

  /** Hands over the waiting claims of a site that another node may try. */
  void handOverWaiting(Site site, SmtpReply reason) {
    reachability
        .onNoAnswer(zone, site.name(), events.now())
        .ifPresent(node -> send(site.name(), site.takeIf(Handovers::mayLeave), node, reason));
  }

  private void send(String receiver, List<ActiveClaim> claims, int node, SmtpReply reason) {
    if (!claims.isEmpty()) {
      reachability.onHandover(zone, receiver, node, events.now());
      claims.forEach(claim -> events.outcomes().handedOver(claim, node, reason));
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
  void reviewLookup(List<ActiveClaim> claims) {
    long silentNanos = events.now() - claims.getFirst().sinceNanos();
    Predicate<ActiveClaim> isOverdue =
        claim -> mayLeave(claim) && isOverdue(claim, silentNanos, events.now());
    if (claims.stream().noneMatch(isOverdue)) {
      return;
    }
    String domain = claims.getFirst().claim().domain();
    SmtpReply reason =
        SmtpReply.of(451, "4.4.3", "DNS lookup for " + domain + " has no result yet");
    onFailure(domain, reason);
    OptionalInt node = reachability.onNoAnswer(zone, domain, events.now());
    if (node.isPresent()) {
      send(domain, claims.stream().filter(isOverdue).toList(), node.getAsInt(), reason);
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
  Optional<Silence> review(Site site, boolean zoneFull) {
    site.endWaitingForHost(events.now());
    long silentNanos = silentNanos(site, zoneFull);
    if (silentNanos < SHORT_SILENCE_MAX.toNanos()
        || site.refusedBy().isPresent()
        || (awaitsGreeting(site) && silentNanos < GREETING_SILENCE_MAX.toNanos())) {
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
      node = reachability.onNoAnswer(zone, site.name(), events.now());
      if (mayBeTested(site)) {
        onFailure(site.name(), reason);
      }
    }
    if (node.isEmpty()) {
      return Optional.empty();
    }
    long now = events.now();
    Silence silence = new Silence(claim -> isOverdue(claim, silentNanos, now), reason);
    List<ActiveClaim> leaving = site.takeIf(silence.isOverdue().and(Handovers::mayLeave));
    send(site.name(), leaving, node.getAsInt(), reason);
    return Optional.of(silence);
  }

  private long silentNanos(Site site, boolean zoneFull) {
    long ofSite = site.silentNanos(events.now()).orElse(0L);
    long waited = site.longestWaitNanos(events.now());
    boolean isBehindOthers =
        zoneFull || site.sources().stream().anyMatch(one -> one.awaitedAddress().isPresent());
    return isBehindOthers
        ? Math.max(ofSite, Math.min(waited, events.now() - answeredNanos))
        : ofSite;
  }

  /** A host that pauses before its greeting would pause for another node, too. */
  private boolean awaitsGreeting(Site site) {
    return site.attempts()
        .anyMatch(step ->
            step.greeting()
                && events.now() - step.sinceNanos()
                    < ConnectionAttempt.HANDSHAKE_PATIENCE.toNanos());
  }

  /** Returns false if a slow site could get a test connection above its connection limit. */
  private static boolean mayBeTested(Site site) {
    return site.counts().connected() == 0
        || site.sources().stream()
            .allMatch(
                one -> one.limits().caps().stream().allMatch(SiteLimits.ConnectionCap::isDefault));
  }
}
