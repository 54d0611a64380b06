package io.mailraft.admin.diagnose;

import io.mailraft.admin.document.RuleVersions;
import io.mailraft.api.admin.WarmUpStatus;
import io.mailraft.api.link.Explain;
import io.mailraft.api.link.Explained;
import io.mailraft.api.link.Reason;
import io.mailraft.config.document.ReceiverProfiles;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.Rate;
import io.mailraft.config.zone.WarmUp;
import io.mailraft.config.zone.WarmUpKey;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.engine.DeliveryEngine;
import io.mailraft.delivery.route.DefaultSources;
import io.mailraft.delivery.status.ClaimProgress;
import io.mailraft.delivery.status.ConnectionUsage;
import io.mailraft.delivery.status.DomainStatus;
import io.mailraft.delivery.status.SiteStatus;
import io.mailraft.queue.QueueClaims;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.grants.NodeSlots;
import io.mailraft.queue.grants.SlotSpacing;
import io.mailraft.queue.model.MessageId;
import io.mailraft.runtime.flow.Sender;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Diagnostics of what a delivery waits for on this node, for {@code mailraft why}. Uses the state
 * that decides: that of the delivery engine, the send permits of this node, and the slots that the
 * control group has allocated.
 */
public final class DeliveryDiagnostics {
  /** Most site and source pairs, and most users of connections, that an answer names. */
  private static final int NAMED_MAX = 5;

  private final QueueClaims queue;
  private final DeliveryEngine delivery;
  private final InstantSource clock;

  /**
   * @param clock wall clock, because the answer contains times, and warm-up limits are per day
   */
  public DeliveryDiagnostics(QueueClaims queue, DeliveryEngine delivery, InstantSource clock) {
    this.queue = queue;
    this.delivery = delivery;
    this.clock = clock;
  }

  /**
   * Returns what the delivery waits for on this node; no reasons if this node does not delay it.
   */
  public CompletableFuture<Explained> explain(Explain question) {
    MessageId id = MessageId.of(question.getId());
    return delivery
        .progress(id.toString(), question.getSeq())
        .thenApply(progress ->
            Explained.newBuilder()
                .addAllReasons(
                    progress
                        .map(known -> List.of(reason(known)))
                        .orElseGet(() -> question.getClaimed() ? List.of() : unclaimed(question)))
                .build());
  }

  private Reason reason(ClaimProgress progress) {
    if (progress.cause().isPresent()) {
      SiteStatus.Phase cause = progress.cause().get();
      return reason(name(cause), from(progress.source()) + describe(cause), cause.since());
    }
    String name =
        progress.step() == ClaimProgress.Step.WAITING
            ? "queued"
            : progress.step().name().toLowerCase(Locale.ROOT).replace('_', ' ');
    return reason(
        name,
        progress.detail()
            + (progress.source().isEmpty() ? "" : ", from " + progress.source())
            + (progress.host().isEmpty() ? "" : " to " + progress.host()),
        progress.since());
  }

  private List<Reason> unclaimed(Explain question) {
    String zone = question.getZone();
    String proxyFailure = delivery.zonesWithoutSource().get(zone);
    if (proxyFailure != null) {
      return List.of(Reason.newBuilder().setPhase("proxy failed").setDetail(proxyFailure).build());
    }
    Optional<DomainStatus> known =
        delivery.domainStatus(zone, question.getDomain(), Sender.parse(question.getSender()));
    if (known.isEmpty()) {
      return List.of();
    }
    DomainStatus status = known.get();
    if (status.limit().isEmpty()) {
      boolean full = status.zoneWanted() > 0 && status.zoneHeld() >= status.zoneWanted();
      return full ? List.of(zoneFull(zone, status)) : List.of();
    }
    boolean ready =
        status.sites().stream().anyMatch(way -> way.phase() instanceof SiteStatus.Ready);
    List<Reason> reasons = new ArrayList<>();
    if (!ready) {
      // One entry for all sites and sources that wait for the same thing.
      Map<String, SiteStatus> distinct = new LinkedHashMap<>();
      status.sites().forEach(way -> distinct.putIfAbsent(way.phase().text(), way));
      distinct.values().stream()
          .limit(NAMED_MAX)
          .forEach(way ->
              reasons.add(
                  reason(
                      name(way.phase()),
                      from(way.source()) + describe(way.phase()),
                      way.phase().since())));
    }
    if (reasons.isEmpty()) {
      reasons.add(limited(question.getDomain(), status, status.limit().get()));
    }
    return List.copyOf(reasons);
  }

  private Reason limited(String domain, DomainStatus status, DomainStatus.LimitCause limit) {
    String sites =
        status.sites().stream()
            .limit(NAMED_MAX)
            .map(way ->
                "; %s from %s: %s, %d of %d connections"
                    .formatted(
                        way.site(),
                        way.source(),
                        way.phase().text(),
                        way.connections(),
                        way.window()))
            .collect(Collectors.joining());
    return reason(
        "queued",
        "%d deliveries for %s in progress (limit %d)"
                .formatted(status.held(), domain, limit.claims())
            + sites,
        limit.since());
  }

  private Reason zoneFull(String zone, DomainStatus status) {
    boolean all = status.connections() >= status.connectionsMax();
    String detail =
        ("%d of %d connections of zone %s in use on this node%s; %d of its deliveries in progress"
                + " (limit %d)")
            .formatted(
                status.connections(),
                status.connectionsMax(),
                zone,
                users(SiteStatus.ZONE_LIMIT + zone),
                status.zoneHeld(),
                status.zoneWanted());
    return Reason.newBuilder()
        .setPhase(all ? "no connection free" : "queued")
        .setDetail(detail)
        .build();
  }

  /** Returns the name of a phase, as in the API. */
  static String name(SiteStatus.Phase phase) {
    return switch (phase) {
      case SiteStatus.Ready ready -> "queued";
      case SiteStatus.Throttled throttled -> "throttled";
      case SiteStatus.ConnectionsFull full -> "no connection free";
      case SiteStatus.BackingOff off -> "backing off";
      case SiteStatus.Blocklisted off -> "source blocklisted";
    };
  }

  private static String from(String source) {
    return source.isEmpty() || source.equals(DefaultSources.ANY) ? "" : "from " + source + ": ";
  }

  /** Returns what a phase waits for, and why. */
  String describe(SiteStatus.Phase phase) {
    return switch (phase) {
      case SiteStatus.Ready ready -> ready.text();
      case SiteStatus.Throttled throttled -> throttles(throttled.counters());
      case SiteStatus.ConnectionsFull full -> limit(full.limit()) + users(full.limit());
      case SiteStatus.BackingOff off -> "next attempt at " + off.until() + ": " + off.reply();
      case SiteStatus.Blocklisted off -> off.text();
    };
  }

  private String users(String limit) {
    List<ConnectionUsage> users = delivery.connectionUsage(limit);
    if (users.isEmpty()) {
      return "";
    }
    String named =
        users.stream()
            .limit(NAMED_MAX)
            .map(use ->
                "%s%s %d (zone %s)"
                    .formatted(
                        use.site(),
                        use.source().equals(DefaultSources.ANY) ? "" : " from " + use.source(),
                        use.connections(),
                        use.zone()))
            .collect(Collectors.joining(", ", ": ", ""));
    int others = users.size() - NAMED_MAX;
    return others > 0 ? named + ", " + others + " others" : named;
  }

  /** Describes a connection limit: its setting and this node's share. */
  private String limit(String limit) {
    Optional<NodeAssignment> assignment = queue.assignment();
    if (assignment.isEmpty()) {
      return limit;
    }
    if (limit.startsWith(SiteStatus.ZONE_LIMIT)) {
      String zone = limit.substring(SiteStatus.ZONE_LIMIT.length());
      if (Optional.ofNullable(assignment.get().settings().zones().get(zone))
          .filter(ZoneConfig::isUnlimited)
          .isPresent()) {
        return "this node has no memory or files for more connections of zone " + zone;
      }
      int share = assignment.get().connections().getOrDefault(zone, 0);
      return "all %d connections of zone %s on this node are in use".formatted(share, zone);
    }
    if (limit.startsWith(Throttle.RECEIVER)) {
      return "%s gets at most %d connections of the cluster by default; set connections in receivers"
          .formatted(limit.substring(Throttle.RECEIVER.length()), Throttle.RECEIVER_CONNECTIONS);
    }
    int profiles = RuleVersions.common(queue.cluster().nodes().values());
    Optional<Throttle> throttle =
        assignment
            .get()
            .settings()
            .connections(limit)
            .filter(limits -> limits.connections().isPresent())
            .or(() -> ReceiverProfiles.connections(profiles, limit));
    OptionalInt configured =
        throttle.isPresent() ? throttle.get().connections() : OptionalInt.empty();
    if (configured.isEmpty()) {
      return limit;
    }
    int share = assignment.get().part().applyAsInt(limit, configured.getAsInt());
    return "%s allows %d connections per %s, %d of them to this node"
        .formatted(limit, configured.getAsInt(), scope(throttle.get()), share);
  }

  private static String scope(Throttle throttle) {
    return throttle.per().name().toLowerCase(Locale.ROOT);
  }

  /**
   * Describes the counters that have no send permit now. If all of them have one by now, describes
   * all.
   */
  private String throttles(List<String> counters) {
    Map<String, NodeSlots.State> states = new HashMap<>();
    List<String> exhausted = new ArrayList<>();
    for (String counter : counters) {
      Optional<NodeSlots.State> state = queue.sends().slots().state(dated(counter));
      state.ifPresent(known -> states.put(counter, known));
      boolean usable = state.flatMap(NodeSlots.State::next).filter(Duration::isZero).isPresent();
      if (!usable) {
        exhausted.add(counter);
      }
    }
    return (exhausted.isEmpty() ? counters : exhausted)
        .stream()
            .map(counter -> throttle(counter, Optional.ofNullable(states.get(counter))))
            .collect(Collectors.joining("; "));
  }

  private String dated(String counter) {
    return Throttle.isDaily(counter) ? SlotSpacing.dated(counter, clock.instant()) : counter;
  }

  /** Describes a rate limit in the words of the cluster document. */
  private String throttle(String counter, Optional<NodeSlots.State> state) {
    return queue
            .assignment()
            .map(assignment -> rateLimit(assignment, counter))
            .orElse("limited by a rate")
        + state
            .flatMap(NodeSlots.State::next)
            .filter(next -> !next.isZero())
            .map(next -> "; the next message leaves in " + seconds(next.toNanos()))
            .orElse("");
  }

  private String rateLimit(NodeAssignment assignment, String counter) {
    Optional<Rate> reduced = assignment.actions().slowDown(counter).flatMap(Throttle::rate);
    if (reduced.isPresent()) {
      return "limited to " + reduced.get() + " by an automatic action";
    }
    String entry = Throttle.entryOf(counter);
    Optional<WarmUpKey> warming = WarmUpKey.ofCounter(counter);
    if (warming.isPresent()) {
      long used = queue.control().slots().next(dated(counter)).orElse(0);
      return "limited by the warm-up of "
          + warming.get().source()
          + queue.warmUps().status(warming.get()).map(status -> warmUp(status, used)).orElse("");
    }
    if (entry.startsWith(Throttle.DAILY)) {
      return "limited by the dailyLimit of zone %s: %d sends are used or planned; the count starts again at 00:00 UTC"
          .formatted(
              entry.substring(Throttle.DAILY.length()),
              queue.control().slots().next(dated(counter)).orElse(0));
    }
    String zones = Throttle.zoneCounter("");
    if (entry.startsWith(zones)) {
      String zone = entry.substring(zones.length());
      return "limited"
          + Optional.ofNullable(assignment.settings().zones().get(zone))
              .flatMap(found -> found.rate())
              .map(rate -> " to " + rate)
              .orElse("")
          + " by zone "
          + zone;
    }
    return "limited"
        + assignment
            .settings()
            .rate(counter)
            .flatMap(throttle ->
                throttle
                    .rate()
                    .map(rate ->
                        " to "
                            + rate
                            + (throttle.per() == Throttle.Scope.CLUSTER
                                ? ""
                                : " per " + scope(throttle))))
            .orElse("")
        + " by the entry "
        + entry
        + " of receivers";
  }

  private static String warmUp(WarmUpStatus status, long used) {
    if (status.getState().equals("complete")) {
      return ", which is complete";
    }
    return ": %d of today's %d sends are used or planned for %s; step %d of %d (%s; expected end: %s)"
        .formatted(
            used,
            status.getLimit(),
            status.getReceiver().equals(WarmUp.OTHER) ? "small receivers" : status.getReceiver(),
            status.getStep(),
            status.getSteps(),
            status.getReason(),
            status.getExpectedEnd().isEmpty() ? "unknown" : status.getExpectedEnd());
  }

  private static String seconds(long nanos) {
    return String.format(Locale.ROOT, "%.1f s", nanos / 1e9);
  }

  private Reason reason(String phase, String detail, Instant since) {
    Duration elapsed = Duration.between(since, clock.instant());
    return Reason.newBuilder()
        .setPhase(phase)
        .setDetail(detail)
        .setForMillis(Math.max(1, elapsed.toMillis()))
        .build();
  }
}
