package io.mailraft.admin.metrics;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.config.feedback.SenderRule;
import io.mailraft.delivery.status.SiteStatus;
import io.mailraft.ingress.smtp.SmtpEvents;
import io.mailraft.ingress.submission.MessageLog;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.health.FaultCause;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.replication.raft.member.Member;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/** Metrics of a node ({@code mailraft_...}), except those of delivery. */
public final class NodeMetrics {
  private final MeterRegistry registry;

  private final ZoneLabels zones;
  private final AcceptMetrics accept;
  private final QueueAdministration queue;
  private final MultiGauge faults;

  /**
   * @param sites returns the status of a zone's sites
   * @param dropped returns the number of log lines that were dropped
   */
  public NodeMetrics(
      MeterRegistry registry,
      QueueAdministration queue,
      Function<String, List<SiteStatus>> sites,
      LongSupplier dropped,
      InstantSource clock) {
    this.registry = registry;
    this.zones = new ZoneLabels(registry);
    this.accept = new AcceptMetrics(registry, zones);
    var _ = new QueueMetrics(registry, zones, queue, clock, sites);
    var _ = new RaftMetrics(registry, queue.health(), clock);
    MemoryMetrics.bind(registry, queue.health());
    FunctionCounter.builder("mailraft.log.dropped", registry, ignored -> dropped.getAsLong())
        .description("log lines that were dropped because the log queue was full")
        .register(registry);
    Gauge.builder("mailraft.ready", queue, q -> q.notReadyReason().isEmpty() ? 1 : 0)
        .description("1 while mail can be accepted")
        .register(registry);
    Gauge.builder("mailraft.queue.shards.out", queue, q -> q.health().shardsOut().size())
        .description("shards that have had no leader for ten seconds")
        .register(registry);
    this.queue = queue;
    this.faults =
        MultiGauge.builder("mailraft.node.fault")
            .description("1 while this member of the cluster is sick for this cause")
            .register(registry);
    followMembers();
    Gauge.builder("mailraft.settings.unequal", queue, q -> q.health().unequalSettings().size())
        .description("settings that must be equal on all nodes, but differ")
        .register(registry);
    Gauge.builder("mailraft.disk.free", queue, QueueAdministration::freeDiskBytes)
        .description("free space of the disk with the data directory")
        .baseUnit("bytes")
        .register(registry);
    Gauge.builder("mailraft.zones.unserved", queue, q -> unserved(q).size())
        .description("zones that no live node can deliver for")
        .register(registry);
    Gauge.builder("mailraft.zones.unserved.deliveries", queue, q -> openDeliveries(q, unserved(q)))
        .description("open deliveries of zones that no live node can deliver for")
        .register(registry);
    Gauge.builder(
            "mailraft.automatic.actions",
            queue,
            q -> q.actions().active().size() + q.senderActions().active().size())
        .description("automatic actions for refusals, outages and accounts")
        .register(registry);
    Gauge.builder("mailraft.warmups.lowered", queue, NodeMetrics::loweredWarmUps)
        .description("steps of warm-ups that the last daily decision has lowered")
        .register(registry);
    for (SenderRule.Trigger when : SenderRule.Trigger.values()) {
      for (SenderRule.Action action : EnumSet.complementOf(EnumSet.of(SenderRule.Action.NOTHING))) {
        Gauge.builder("mailraft.harmful.senders", queue, q -> harmfulSenders(q, when, action))
            .description("accounts with an automatic action because of a rule for senders")
            .tags("when", when.id(), "action", action.id())
            .register(registry);
      }
    }
    Gauge.builder("mailraft.zones.suspended", queue, q -> q.cluster().targets().zones().size())
        .description("zones that an operator has suspended")
        .register(registry);
    Gauge.builder(
            "mailraft.zones.suspended.deliveries",
            queue,
            q -> openDeliveries(q, q.cluster().targets().zones()))
        .description("open deliveries of zones that an operator has suspended")
        .register(registry);
    Gauge.builder("mailraft.poison.deliveries", queue.health()::heldAsPoison)
        .description(
            "deliveries that are held because nodes crashed or stalled during their attempts")
        .register(registry);
    Gauge.builder(
            "mailraft.queue.outcomes.unconfirmed", queue, QueueAdministration::unconfirmedOutcomes)
        .description("outcomes that no shard has confirmed yet")
        .register(registry);
    new JvmMemoryMetrics().bindTo(registry);
    new ProcessorMetrics().bindTo(registry);
  }

  /**
   * Adds and removes the series of members. Each node shows the faults of all members, because a
   * sick node may be unable to answer a scrape. Called periodically, on one thread.
   */
  public void followMembers() {
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    for (Member member : queue.members().present()) {
      for (FaultCause cause : FaultCause.values()) {
        rows.add(
            MultiGauge.Row.of(
                Tags.of("member", member.name(), "cause", cause.label()),
                queue,
                q ->
                    q.health().reports().faults(member.name()).stream()
                            .anyMatch(fault -> fault.getCause().equals(cause.label()))
                        ? 1
                        : 0));
      }
    }
    faults.register(rows);
  }

  private static long harmfulSenders(
      QueueAdministration queue, SenderRule.Trigger when, SenderRule.Action action) {
    return queue.senderActions().active().stream()
        .filter(one -> one.getTrigger().equals(when.id()) && one.getAction().equals(action.id()))
        .map(one -> one.getAccount())
        .distinct()
        .count();
  }

  private static Set<String> unserved(QueueAdministration queue) {
    return queue.assignment().map(NodeAssignment::unservedZones).orElse(Set.of());
  }

  private static double openDeliveries(QueueAdministration queue, Set<String> zones) {
    Map<String, DeliveryCounts> counts = queue.zones();
    return zones.stream()
        .map(zone -> counts.getOrDefault(zone, DeliveryCounts.ZERO))
        .mapToDouble(deliveryCounts ->
            (double)
                (deliveryCounts.queued()
                    + deliveryCounts.claimed()
                    + deliveryCounts.deferred()
                    + deliveryCounts.held()))
        .sum();
  }

  /** Sets the zones of the cluster document. Called on one thread. */
  public void zones(Set<String> names) {
    zones.take(names);
  }

  /**
   * Registers the metrics of the HTTP listener.
   *
   * @param connections returns the number of open connections
   */
  public void http(IntSupplier connections) {
    Gauge.builder("mailraft.http.connections", connections::getAsInt)
        .description("open connections of the HTTP listener")
        .register(registry);
  }

  /** Counts and logs a message that was accepted. */
  public void accepted(
      MessageId id, Envelope envelope, List<Recipient> recipients, long bytes, Duration took) {
    accept.accepted(envelope, recipients, bytes, took);
    MessageLog.accepted(id, envelope, recipients, bytes, took);
  }

  /** Returns the event listener that updates the metrics of one SMTP listener. */
  public SmtpEvents smtp(String listener) {
    Tags tags = Tags.of("listener", listener);
    AtomicInteger open = new AtomicInteger();
    Gauge.builder("mailraft.smtp.sessions", open, AtomicInteger::get)
        .description("open SMTP sessions")
        .tags(tags)
        .register(registry);
    Map<SmtpEvents.Refusal, Counter> refused = new EnumMap<>(SmtpEvents.Refusal.class);
    for (SmtpEvents.Refusal reason : SmtpEvents.Refusal.values()) {
      refused.put(
          reason,
          Counter.builder("mailraft.smtp.sessions.refused")
              .description("Connections refused before their SMTP session")
              .tags(tags.and("reason", reason.name().toLowerCase(Locale.ROOT)))
              .register(registry));
    }
    RefusalMetrics refusedMessages = new RefusalMetrics(registry, tags);
    return new SmtpEvents() {
      @Override
      public void sessionOpened() {
        open.incrementAndGet();
      }

      @Override
      public void sessionClosed() {
        open.decrementAndGet();
      }

      @Override
      public void sessionRefused(Refusal reason) {
        Objects.requireNonNull(refused.get(reason)).increment();
      }

      @Override
      public void messageRefused(int code, String enhanced) {
        refusedMessages.count(code, enhanced);
      }
    };
  }

  private static double loweredWarmUps(QueueAdministration queue) {
    return queue.warmUps().list().stream()
        .filter(warmUp -> warmUp.getDecision().equals("lowered"))
        .count();
  }
}
