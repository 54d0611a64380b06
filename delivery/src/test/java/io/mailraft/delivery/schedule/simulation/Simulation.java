package io.mailraft.delivery.schedule.simulation;

import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.config.zone.ZonePool.Ipv6;
import io.mailraft.config.zone.ZonePool.PoolHash;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.ContentConverter;
import io.mailraft.delivery.DsnParameters;
import io.mailraft.delivery.MessageContentReader;
import io.mailraft.delivery.MessageMetadata;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.ReturnPaths;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.delivery.engine.rig.Feeder;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.engine.rig.TokenCounter;
import io.mailraft.delivery.outcome.DeliveryMetrics;
import io.mailraft.delivery.outcome.NextHopRefusals;
import io.mailraft.delivery.outcome.NextHopWatch;
import io.mailraft.delivery.outcome.OutcomeRecorder;
import io.mailraft.delivery.reach.OtherNodes;
import io.mailraft.delivery.reach.Reachability;
import io.mailraft.delivery.reply.RefusalListener;
import io.mailraft.delivery.reply.RuleClassifier;
import io.mailraft.delivery.route.DefaultSources;
import io.mailraft.delivery.route.MxResolver;
import io.mailraft.delivery.route.Route;
import io.mailraft.delivery.route.Source;
import io.mailraft.delivery.schedule.EngineResources;
import io.mailraft.delivery.schedule.SourceHealthCache;
import io.mailraft.delivery.schedule.Zone;
import io.mailraft.delivery.schedule.claim.LimitedDomainMemory;
import io.mailraft.delivery.schedule.limit.ConnectionLimits;
import io.mailraft.delivery.schedule.limit.SendPermitQueues;
import io.mailraft.delivery.schedule.simulation.SimulatedHost.Kind;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.mailraft.delivery.smtp.Connector;
import io.mailraft.delivery.smtp.HostConnection;
import io.mailraft.delivery.smtp.LearnedLimits;
import io.mailraft.delivery.smtp.ReceivedHeader;
import io.mailraft.delivery.smtp.Recipient;
import io.mailraft.delivery.smtp.SmtpTransaction;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.flow.Flow;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.flow.Sender;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A real zone with a simulated queue, network and clock. {@link Invariants} are checked after each
 * event. The same seed gives the same run.
 */
final class Simulation implements Connector {
  static final Flow BULK = flow("example.com", Priority.NORMAL);
  static final Duration RETRY = Duration.ofMinutes(5);
  private static final int ATTEMPTS_MAX = 3;
  private static final Duration LOOKUP = Duration.ofMillis(20);
  private static final Duration LOOKUP_TIMEOUT = Duration.ofMinutes(1);
  private static final RuleClassifier CLASSIFIER = new RuleClassifier();

  /**
   * Settings of the zone.
   *
   * @param pool sources, written as for {@link Rig#pooled}
   */
  record Settings(
      int connections, List<String> pool, Ipv6 ipv6, PoolHash hash, List<Throttle> throttles) {
    static Settings of(int connections, Throttle... throttles) {
      return new Settings(connections, List.of(), Ipv6.AUTO, PoolHash.NONE, List.of(throttles));
    }

    /** Returns the same settings with a pool whose weights repeat. */
    Settings withPool(int size, int... weights) {
      return new Settings(
          connections,
          IntStream.range(0, size)
              .mapToObj(
                  i -> "10.0." + i / 250 + "." + (1 + i % 250) + "*" + weights[i % weights.length])
              .toList(),
          ipv6,
          hash,
          throttles);
    }

    ZoneAssignment assignment() {
      ZoneConfig zone =
          Rig.pooled(
              Rig.zone(Optional.empty(), 25, connections), ipv6, hash, pool.toArray(String[]::new));
      return new ZoneAssignment(
          zone,
          connections,
          zone.pool().sources(),
          List.of(),
          Rig.receivers(zone, Rig.throttles(throttles.toArray(Throttle[]::new))),
          (_, limit) -> limit,
          Duration.ofHours(6),
          Map.of());
    }
  }

  final SimulatedTimers timers = new SimulatedTimers();
  final Random random;
  final Feeder queue = new Feeder(task -> timers.schedule(0, task));
  final TokenCounter permits = new TokenCounter(timers);
  final Invariants invariants = new Invariants(this);
  final Set<SimulatedConnection> connections = new LinkedHashSet<>();
  final Zone zone;

  /** All outcomes except the deferrals that are followed by a retry. */
  final List<Outcome> ends = new ArrayList<>();

  /** Other nodes that serve the zone. */
  List<OtherNodes.Peer> others = List.of();

  private final Map<String, SimulatedHost> hosts = new HashMap<>();
  private final Map<String, CompletableFuture<Route>> routes = new HashMap<>();
  private int messages;

  Simulation(long seed, Settings settings) {
    random = new Random(seed);
    var metrics = new DeliveryMetrics(new SimpleMeterRegistry());
    var dns =
        new DnsResolver(
            new DnsConfig(List.of(new HostPort("127.0.0.1", 1)), LOOKUP), Runnable::run);
    MessageContentReader noContent =
        id -> {
          throw new AssertionError("the simulation reads no content");
        };
    var resources =
        new EngineResources(
            this,
            timers,
            random,
            new DefaultSources(List.of()),
            new SmtpTransaction.Context(
                noContent,
                ContentConverter.NONE,
                _ -> true,
                new ReceivedHeader("mx.example", InstantSource.system()),
                new LearnedLimits(),
                ReturnPaths.ORIGINAL),
            new OutcomeRecorder(
                this::onOutcome,
                metrics,
                CLASSIFIER,
                RefusalListener.NONE,
                new NextHopWatch(),
                new NextHopRefusals(InstantSource.system()),
                timers),
            metrics,
            new SendPermitQueues(permits, timers),
            new ConnectionLimits(timers),
            new SourceHealthCache(timers),
            new Reachability(_ -> others, dns),
            new LimitedDomainMemory(),
            queue,
            CLASSIFIER,
            RefusalListener.NONE,
            ReceiverSettings.BUILT_IN,
            () -> Instant.EPOCH.plusNanos(now()),
            "mx.example");
    zone = new Zone(settings.assignment(), resources, List.of());
    change(settings);
    queue.feeds(claims -> {
      claims.forEach(invariants::onTaken);
      zone.take(claims).run();
    });
  }

  static Flow flow(String domain, Priority priority) {
    return new Flow(new Sender("", domain), priority);
  }

  long now() {
    return timers.nanoTime();
  }

  /** Returns a time that is up to a tenth shorter. */
  Duration jitter(Duration time) {
    return time.minusNanos(random.nextLong(1 + time.toNanos() / 10));
  }

  void change(Settings settings) {
    ZoneAssignment assignment = settings.assignment();
    invariants.onSettings(assignment);
    for (Throttle throttle : settings.throttles()) {
      throttle
          .rate()
          .ifPresent(
              rate -> permits.entry(throttle.entry(), 1e9 / rate.spacingNanos(), throttle.burst()));
    }
    zone.update(assignment);
  }

  /** Adds a domain whose host has an address of its own. */
  SimulatedHost host(Kind kind) {
    return host(kind, 0x1000 + hosts.size());
  }

  /** Adds a domain with the name {@code dN.example}, where N counts from 0. */
  SimulatedHost host(Kind kind, int address) {
    SimulatedHost host = new SimulatedHost("d" + hosts.size() + ".example", address, kind);
    hosts.put(host.domain, host);
    return host;
  }

  List<SimulatedHost> hosts(int count, Kind kind) {
    return Stream.generate(() -> host(kind)).limit(count).toList();
  }

  SimulatedHost hostOf(Claim claim) {
    return Objects.requireNonNull(hosts.get(claim.domain()));
  }

  SimulatedHost hostNamed(String name) {
    return Objects.requireNonNull(hosts.get(name.substring("mx.".length())));
  }

  /** Queues messages with one recipient each. */
  void send(Flow flow, SimulatedHost host, int count) {
    var message =
        new MessageMetadata(
            "a@" + flow.sender().domain(), 1, false, false, false, "", "", "", "", "", "", now());
    for (int i = 0; i < count; i++) {
      queue(Integer.toString(messages++), host.domain, message, flow, 0, Optional.empty());
    }
  }

  private void queue(
      String id,
      String domain,
      MessageMetadata message,
      Flow flow,
      int attempts,
      Optional<String> lastSource) {
    queue.queue(
        List.of(
            new Claim(
                id,
                1,
                1,
                "default",
                domain,
                "r" + id + "@" + domain,
                message,
                attempts,
                lastSource,
                Claim.OtherSources.ALL,
                0,
                false,
                DsnParameters.NONE,
                Claim.Incidents.NONE,
                flow,
                1,
                Duration.ZERO,
                "")));
  }

  /** Returns the number of messages that have not ended. */
  int open() {
    return messages - ends.size();
  }

  private void onOutcome(Outcome outcome) {
    Claim claim = outcome.claim();
    invariants.onOutcome(claim);
    if (outcome instanceof Outcome.Returned returned
        && returned.onward() instanceof Outcome.ToNode) {
      ends.add(outcome);
      queue.report(new Outcome.Suppressed(claim, "with another node", false));
      return;
    }
    queue.report(outcome);
    if (outcome instanceof Outcome.Deferred deferred && claim.attempts() + 1 < ATTEMPTS_MAX) {
      Optional<String> last =
          Optional.of(deferred.source())
              .filter(_ -> deferred.category() == ReplyCategory.GREYLISTED);
      timers.schedule(
          RETRY.toNanos(),
          () ->
              queue(
                  claim.messageId(),
                  claim.domain(),
                  claim.message(),
                  claim.flow(),
                  claim.attempts() + 1,
                  last));
    } else if (!(outcome instanceof Outcome.Returned)) {
      ends.add(outcome);
    }
  }

  void pass(Duration time) {
    timers.pass(time, invariants::check);
  }

  /** Lets time pass until a condition is true, which must take no longer than a limit. */
  void passUntil(Duration most, String what, BooleanSupplier condition) {
    long end = now() + most.toNanos();
    while (!condition.getAsBoolean()) {
      if (now() >= end) {
        throw new AssertionError(
            "not within "
                + most
                + ": "
                + what
                + "; "
                + zone.siteStatuses().stream().limit(20).toList());
      }
      pass(Duration.ofMillis(100));
    }
  }

  @Override
  public CompletableFuture<Route> route(ZoneConfig config, String domain, boolean policies) {
    return routes.computeIfAbsent(
        domain,
        _ -> {
          SimulatedHost host = Objects.requireNonNull(hosts.get(domain));
          CompletableFuture<Route> route = new CompletableFuture<>();
          timers.schedule(
              (host.kind == Kind.NO_DNS ? LOOKUP_TIMEOUT : LOOKUP).toNanos(),
              () -> {
                if (host.kind == Kind.NO_DNS) {
                  routes.remove(domain);
                  route.complete(new Route.Refused(SmtpReply.of(451, "4.4.3", "No answer")));
                } else {
                  route.complete(MxResolver.ofHost(config, host.name));
                }
              });
          return route;
        });
  }

  boolean isRouted(SimulatedHost host) {
    return routes.containsKey(host.domain) && routes.get(host.domain).isDone();
  }

  @Override
  public Optional<SmtpReply> proxyFailure(PoolSource source) {
    return Optional.empty();
  }

  @Override
  public Attempt connect(
      ConnectionAttempt.Target target,
      Source source,
      boolean remember,
      BooleanSupplier allowed,
      ConnectionAttempt.Listener listener) {
    SimulatedHost host = hostNamed(target.site().hostNames().getFirst());
    var connection =
        new SimulatedConnection(this, host, source.text(), host.kind == Kind.DEFERRING, listener);
    connections.add(connection);
    host.connections.add(connection);
    invariants.onOpening(connection);
    return connection;
  }

  @Override
  public <R extends Recipient> HostConnection.Transaction<R> transaction(
      HostConnection connection,
      String site,
      SmtpTransaction.Listener<R> listener,
      SmtpTransaction.Context context,
      List<R> recipients,
      boolean reused) {
    return ((SimulatedConnection) connection).transaction(listener, recipients);
  }

  void onClosed(SimulatedConnection connection) {
    connections.remove(connection);
    connection.host.connections.remove(connection);
    invariants.onClosed(connection);
  }
}
