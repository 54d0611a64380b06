package io.mailraft.admin.problem;

import io.mailraft.admin.traffic.SiteView;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.zone.WarmUp;
import io.mailraft.config.zone.WarmUpKey;
import io.mailraft.config.zone.ZonePool;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.grants.SlotSpacing;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Field;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.shell.ShellCommand;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Finds zones in which no source can send. */
final class ZoneProblems {
  private ZoneProblems() {}

  static void findUnserved(QueueAdministration queue, ProblemSearch search) {
    Map<String, DeliveryCounts> counts = queue.zones();
    queue
        .assignment()
        .ifPresent(current -> {
          Map<String, Set<String>> suspended = current.assignments().zonesWithSuspendedSources();
          for (String zone : current.unservedZones()) {
            search.add(
                unserved(zone, suspended.getOrDefault(zone, Set.of()))
                    .with(Field.ZONE, zone)
                    .withDeliveries(counts.getOrDefault(zone, DeliveryCounts.ZERO).total()));
          }
        });
  }

  private static Problem unserved(String zone, Set<String> suspendedSources) {
    if (suspendedSources.isEmpty()) {
      return Problem.warning(Kind.ZONE_UNSERVED, "No live node can send mail of zone " + zone)
          .withCause("the nodes with the addresses of its pool are down, or no node has them")
          .withRemedy("start these nodes, or change the pool with \"mailraft config apply\"");
    }
    String first = suspendedSources.iterator().next();
    return Problem.warning(Kind.ZONE_UNSERVED, "No source can send mail of zone " + zone)
        .withCause("suspended source " + String.join(", ", suspendedSources))
        .withRemedy(ShellCommand.of("mailraft resume --source %s --reason TEXT", first));
  }

  /** Adds the zones whose mail waits for the next day, once for each receiver of a warm-up. */
  static void findWarmUps(
      QueueAdministration queue, List<SiteView> views, Instant now, ProblemSearch search) {
    ClusterDocumentSettings settings =
        queue.assignment().map(NodeAssignment::settings).orElse(null);
    if (settings == null || settings.warmUps().isEmpty()) {
      return;
    }
    Set<Problem> usedUp = new LinkedHashSet<>();
    for (SiteView view : views) {
      if (view.waiting() > 0
          && settings.zones().containsKey(view.zone())
          && !view.hosts().isEmpty()) {
        String receiver = settings.warmUpReceiver(view.zone(), view.hosts().iterator().next());
        ZonePool pool = Objects.requireNonNull(settings.zones().get(view.zone())).pool();
        if (!pool.sources().isEmpty()
            && pool.sources().stream()
                .allMatch(source -> isUsedUp(queue, new WarmUpKey(source.id(), receiver), now))) {
          usedUp.add(warmUp(view.zone(), receiver, pool));
        }
      }
    }
    search.addFirst("warm-ups", usedUp.stream());
  }

  private static Problem warmUp(String zone, String receiver, ZonePool pool) {
    String to = receiver.equals(WarmUp.OTHER) ? "small receivers" : receiver;
    String text = "Mail of zone %s to %s waits for a warm-up".formatted(zone, to);
    return Problem.warning(Kind.WARM_UP, text)
        .withCause("no source of the pool has sends left today (UTC)")
        .withRemedy(
            "add a warm source to the pool, or "
                + (pool.overflow().isPresent()
                    ? "move the mail, because the overflow takes none from an account's own zone"
                    : "set warmup.overflow")
                + "; \"mailraft warmup list\" shows the limits")
        .with(Field.ZONE, zone);
  }

  private static boolean isUsedUp(QueueAdministration queue, WarmUpKey key, Instant now) {
    long used = queue.control().slots().next(SlotSpacing.dated(key.counter(), now)).orElse(0);
    return queue.warmUps().status(key).stream()
        .anyMatch(status -> !status.getState().equals("complete") && used >= status.getLimit());
  }
}
