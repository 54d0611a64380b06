package io.mailraft.admin.traffic;

import io.mailraft.admin.call.NodeQuestions;
import io.mailraft.api.admin.GetTrafficRequest;
import io.mailraft.api.admin.GetTrafficResponse;
import io.mailraft.api.admin.TrafficMinute;
import io.mailraft.config.value.SitePattern;
import io.mailraft.queue.QueueStatus;
import io.mailraft.queue.traffic.TrafficHistory;
import io.mailraft.queue.traffic.TrafficHistory.Minute;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Results of deliveries by minute, for the cluster, a zone or a site.
 *
 * @param clock wall clock, because the results have times of the log
 */
record TrafficRates(QueueStatus queue, NodeQuestions nodes, SiteList sites, InstantSource clock) {
  private static final int MINUTES_DEFAULT = 60;

  /**
   * Returns the minutes until now.
   *
   * @throws IllegalArgumentException if the number of minutes is invalid
   */
  GetTrafficResponse get(GetTrafficRequest request) {
    if (request.getMinutes() < 0 || request.getMinutes() > TrafficHistory.MINUTES_MAX) {
      throw new IllegalArgumentException("minutes: must be 1 to " + TrafficHistory.MINUTES_MAX);
    }
    int wanted = request.getMinutes() == 0 ? MINUTES_DEFAULT : request.getMinutes();
    long first = TimeUnit.MILLISECONDS.toMinutes(clock.millis()) - TrafficHistory.MINUTES_MAX + 1;
    List<Minute> hour = hour(request, first);
    int skipped = TrafficHistory.MINUTES_MAX - wanted;
    GetTrafficResponse.Builder response =
        GetTrafficResponse.newBuilder()
            .setFromMillis(TimeUnit.MINUTES.toMillis(first + skipped))
            .setLast(last(hour.get(hour.size() - 2), hour.getLast()))
            .setKnownSinceMillis(
                Math.max(queue.traffic().sinceMillis(), TimeUnit.MINUTES.toMillis(first)));
    hour.stream().skip(skipped).map(TrafficRates::message).forEach(response::addMinutes);
    return response.build();
  }

  private List<Minute> hour(GetTrafficRequest request, long first) {
    String zone = request.getZone();
    if (request.getReceiver().isEmpty()) {
      return queue
          .traffic()
          .minutes(
              Optional.of(zone).filter(name -> !name.isEmpty()), first, TrafficHistory.MINUTES_MAX);
    }
    // The results name hosts, and a site can have several.
    Set<String> hosts =
        sites.views(nodes.sites(zone), zone, Duration.ofHours(1)).stream()
            .filter(view -> view.isNamed(request.getReceiver()))
            .flatMap(view -> view.hosts().stream())
            .collect(Collectors.toSet());
    return queue
        .traffic()
        .hostMinutes(
            (ofZone, host) ->
                (zone.isEmpty() || zone.equals(ofZone))
                    && (hosts.contains(host) || SitePattern.matches(request.getReceiver(), host)),
            first,
            TrafficHistory.MINUTES_MAX);
  }

  /** Estimates the last 60 s, as if the results of the minute before were equally spread. */
  private TrafficMinute last(Minute before, Minute current) {
    double left = 1 - clock.millis() % 60_000 / 60_000.0;
    return message(
        new Minute(
            current.accepted() + Math.round(before.accepted() * left),
            current.delivered() + Math.round(before.delivered() * left),
            current.deferred() + Math.round(before.deferred() * left),
            current.bounced() + Math.round(before.bounced() * left),
            before.incomplete() || current.incomplete()));
  }

  private static TrafficMinute message(Minute minute) {
    return TrafficMinute.newBuilder()
        .setAccepted(minute.accepted())
        .setDelivered(minute.delivered())
        .setDeferred(minute.deferred())
        .setBounced(minute.bounced())
        .setIncomplete(minute.incomplete())
        .build();
  }
}
