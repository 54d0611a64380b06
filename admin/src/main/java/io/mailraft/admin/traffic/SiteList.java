package io.mailraft.admin.traffic;

import io.mailraft.admin.call.NodeQuestions;
import io.mailraft.api.admin.CategoryCount;
import io.mailraft.api.admin.ListReceiversRequest;
import io.mailraft.api.admin.ListReceiversResponse;
import io.mailraft.api.admin.Receiver;
import io.mailraft.api.link.SiteState;
import io.mailraft.queue.QueueStatus;
import io.mailraft.queue.control.Suspension;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.model.ReplyCategories;
import io.mailraft.queue.traffic.TrafficHistory.HostResults;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Sites to which the cluster delivers. */
public final class SiteList {
  private static final Duration RECENT = Duration.ofMinutes(10);
  private static final int LIMIT_DEFAULT = 50;
  private static final int LIMIT_MAX = 1_000;

  private final QueueStatus queue;
  private final NodeQuestions nodes;
  private final InstantSource clock;

  /**
   * @param clock wall clock, because the results have times of the log
   */
  public SiteList(QueueStatus queue, NodeQuestions nodes, InstantSource clock) {
    this.queue = queue;
    this.nodes = nodes;
    this.clock = clock;
  }

  private record ZoneName(String zone, String name) {}

  /**
   * Combines the sites of all nodes with the results.
   *
   * @param recent time of the results
   */
  public List<SiteView> views(NodeQuestions.Answers answers, String zone, Duration recent) {
    Map<ZoneName, SiteView> views = new HashMap<>();
    Map<ZoneName, SiteView> byHost = new HashMap<>();
    answers
        .sites()
        .forEach((node, answer) -> {
          if (queue.health().reports().reachesNoReceivers(node)) {
            // Its pauses say nothing about the sites.
            return;
          }
          for (SiteState state : answer.getSitesList()) {
            SiteView view = view(views, state.getZone(), state.getSite());
            view.add(state);
            state
                .getHostsList()
                .forEach(host -> byHost.put(new ZoneName(state.getZone(), host), view));
          }
        });
    long now = clock.millis();
    for (HostResults results : queue.traffic().hosts(now - recent.toMillis(), now)) {
      if (zone.isEmpty() || zone.equals(results.zone())) {
        SiteView known = byHost.get(new ZoneName(results.zone(), results.host()));
        (known == null ? view(views, results.zone(), results.host()) : known).add(results);
      }
    }
    return views.values().stream().filter(SiteView::isInUse).toList();
  }

  private static SiteView view(Map<ZoneName, SiteView> views, String zone, String name) {
    return views.computeIfAbsent(new ZoneName(zone, name), _ -> new SiteView(zone, name));
  }

  /**
   * Returns the sites, those with the most refusals first.
   *
   * @throws IllegalArgumentException if the limit is invalid
   */
  ListReceiversResponse list(ListReceiversRequest request) {
    if (request.getLimit() < 0 || request.getLimit() > LIMIT_MAX) {
      throw new IllegalArgumentException("limit: must be 1 to " + LIMIT_MAX);
    }
    NodeQuestions.Answers answers = nodes.sites(request.getZone());
    List<SiteView> all =
        views(answers, request.getZone(), RECENT).stream()
            .filter(view -> request.getReceiver().isEmpty() || view.isNamed(request.getReceiver()))
            .toList();
    return ListReceiversResponse.newBuilder()
        .addAllMissingNodes(answers.missing())
        .setReceiverCount(all.size())
        .addAllReceivers(
            all.stream()
                .sorted(
                    Comparator.comparingLong(SiteList::refusals)
                        .thenComparingInt(SiteView::waiting)
                        .thenComparingInt(view -> view.perMinute(HostResults::delivered))
                        .reversed()
                        .thenComparing(SiteView::name)
                        .thenComparing(SiteView::zone))
                .limit(request.getLimit() == 0 ? LIMIT_DEFAULT : request.getLimit())
                .map(this::site)
                .toList())
        .build();
  }

  private static long refusals(SiteView view) {
    return view.refusals().values().stream().mapToLong(Long::longValue).sum();
  }

  private Receiver site(SiteView view) {
    Optional<SiteState> limits = view.limits();
    Receiver.Builder site =
        Receiver.newBuilder()
            .setName(view.name())
            .setZone(view.zone())
            .setConnections(view.connections())
            .setConnectionsMax(limits.map(SiteState::getConnectionsMax).orElse(0))
            .setRateLimit(limits.map(SiteState::getRateLimit).orElse(""))
            .setDeliveredPerMinute(view.perMinute(HostResults::delivered))
            .setDeferredPerMinute(view.perMinute(HostResults::deferred))
            .setBouncedPerMinute(view.perMinute(HostResults::bounced))
            .setWaiting(view.waiting())
            .setLastRefusal(view.lastRefusal())
            .addAllSources(view.sources());
    view.refusals().entrySet().stream()
        .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
        .forEach(refusal ->
            site.addCategories(
                CategoryCount.newBuilder()
                    .setCategory(ReplyCategories.name(refusal.getKey()))
                    .setCount(refusal.getValue())));
    Optional<Suspension> suspension = suspension(view);
    if (suspension.isPresent()) {
      return site.setState("suspended")
          .setReason("by " + suspension.get().author() + ": " + suspension.get().reason())
          .build();
    }
    Optional<SiteState> obstacle = view.obstacle();
    return site.setState(state(view, obstacle))
        .setReason(obstacle.map(SiteState::getDetail).orElse(""))
        .build();
  }

  private static String state(SiteView view, Optional<SiteState> obstacle) {
    String phase = obstacle.map(SiteState::getPhase).orElse("");
    return switch (phase) {
      case "throttled", "backing off" -> phase;
      case "source blocklisted" -> "backing off";
      default ->
          view.connections() > 0 || view.perMinute(HostResults::delivered) > 0 ? "sending" : "idle";
    };
  }

  private Optional<Suspension> suspension(SiteView view) {
    return queue
        .cluster()
        .targets()
        .find(SuspensionTarget.Kind.ZONE, view.zone())
        .or(() ->
            queue
                .cluster()
                .targets()
                .site(view.hosts())
                .flatMap(site ->
                    queue
                        .suspensions()
                        .find(new SuspensionTarget(SuspensionTarget.Kind.RECEIVER, site))));
  }
}
