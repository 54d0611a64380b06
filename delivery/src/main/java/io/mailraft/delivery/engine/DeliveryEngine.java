package io.mailraft.delivery.engine;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.mailraft.config.receiver.ReceiverActions;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.ClusterListeners;
import io.mailraft.delivery.ContentConverter;
import io.mailraft.delivery.DeliverySettings;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.OutcomeSink;
import io.mailraft.delivery.SuspensionCheck;
import io.mailraft.delivery.Timers;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.delivery.dns.AddressCheck;
import io.mailraft.delivery.dns.AuthoritativeLookups;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.delivery.outcome.DeliveryMetrics;
import io.mailraft.delivery.outcome.NextHopRefusals;
import io.mailraft.delivery.outcome.NextHopWatch;
import io.mailraft.delivery.outcome.OutcomeRecorder;
import io.mailraft.delivery.proxy.ProxyClients;
import io.mailraft.delivery.reach.ConnectionCheck;
import io.mailraft.delivery.reach.Reachability;
import io.mailraft.delivery.reply.ReplyClassifier;
import io.mailraft.delivery.route.DefaultSources;
import io.mailraft.delivery.route.HostAddressResolver;
import io.mailraft.delivery.route.MxResolver;
import io.mailraft.delivery.route.Route;
import io.mailraft.delivery.schedule.EngineResources;
import io.mailraft.delivery.schedule.SourceHealthCache;
import io.mailraft.delivery.schedule.Zone;
import io.mailraft.delivery.schedule.claim.LimitedDomainMemory;
import io.mailraft.delivery.schedule.limit.ConnectionLimits;
import io.mailraft.delivery.schedule.limit.SendPermitQueues;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.mailraft.delivery.smtp.ConnectionContext;
import io.mailraft.delivery.smtp.HostFailureCache;
import io.mailraft.delivery.smtp.LearnedLimits;
import io.mailraft.delivery.smtp.ReceivedHeader;
import io.mailraft.delivery.smtp.SmtpTransaction;
import io.mailraft.delivery.smtp.TlsHistory;
import io.mailraft.delivery.status.ClaimProgress;
import io.mailraft.delivery.status.ConnectionUsage;
import io.mailraft.delivery.status.DomainStatus;
import io.mailraft.delivery.status.SiteReport;
import io.mailraft.delivery.status.SiteStatus;
import io.mailraft.delivery.tls.DomainCertificates;
import io.mailraft.delivery.tls.StsPolicies;
import io.mailraft.delivery.tls.TlsContexts;
import io.mailraft.delivery.tls.TlsPolicyResolver;
import io.mailraft.delivery.trace.ConversationTracer;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.flow.Sender;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivery engine: takes claims and delivers them over SMTP. Each claim gets exactly one outcome.
 *
 * <p>All methods may be called from any thread. Only {@link #close} blocks.
 */
public final class DeliveryEngine implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DeliveryEngine.class);
  private static final int LOOPS_MAX = 4;
  private static final Duration URGENT_TIME = Duration.ofSeconds(10);
  private static final Duration TEST_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration SHUTDOWN_MAX = Duration.ofSeconds(2);
  private static final SmtpReply UNKNOWN_ZONE =
      SmtpReply.of(451, "4.3.5", "The zone is not known here");
  private static final SmtpReply INTERNAL_ERROR = SmtpReply.of(451, "4.3.0", "Internal error");
  private static final SmtpReply STOPPING = SmtpReply.of(451, "4.3.2", "This node is stopping");

  private final DefaultSources sources;
  private final SocketConnector connector;
  private final EngineResources resources;
  private final EventLoopGroup loops;
  private final ExecutorService background;
  private final OutcomeSink outcomes;
  private final DnsResolver dns;
  private final AddressCheck addresses;
  private final StsPolicies stsPolicies;
  private final ProxyClients proxies;
  private final NextHopWatch nextHops = new NextHopWatch();
  private final NextHopRefusals nextHopRefusals;
  private final ConversationTracer tracer = new ConversationTracer(InstantSource.system());
  private final Object lock = new Object();

  /** Removed zones that may still have claims or connections. */
  @GuardedBy("lock")
  private final List<Zone> removed = new ArrayList<>();

  @GuardedBy("lock")
  private boolean stopping;

  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private volatile Map<String, Zone> zones = Map.of();
  private volatile long urgentUntilNanos = System.nanoTime();

  @GuardedBy("lock")
  private SuspensionCheck suspensions = SuspensionCheck.NONE;

  /**
   * Replaces the addresses that this node may send from ({@link DeliverySettings#localAddresses}).
   *
   * @param absent addresses that the machine lacks, including those of pools. Connections from them
   *     end with the next call of {@link #zones}
   */
  public void localAddresses(List<InetAddress> addresses, Set<InetAddress> absent) {
    sources.replace(addresses, absent);
  }

  /**
   * Starts without zones, see {@link #zones}.
   *
   * @throws IllegalStateException if the JDK lacks TLS
   */
  public DeliveryEngine(
      DeliverySettings settings,
      QueueConnection queue,
      ContentConverter converter,
      ReplyClassifier classifier,
      MeterRegistry registry) {
    this.outcomes = queue.outcomes();
    this.loops =
        new MultiThreadIoEventLoopGroup(
            Math.clamp(Runtime.getRuntime().availableProcessors(), 1, LOOPS_MAX),
            new DefaultThreadFactory("delivery", true),
            NioIoHandler.newFactory());
    this.background =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("delivery-dns-", 0).factory());
    this.dns = new DnsResolver(settings.dns(), background);
    this.addresses =
        new AddressCheck(
            settings.loopbackMx(),
            settings.delivery().refusedNetworks(),
            settings.delivery().allowedNetworks());
    this.stsPolicies =
        new StsPolicies(
            dns,
            addresses,
            settings.tls().stsPolicies(),
            settings.tls().authorities(),
            settings.tls().stsPort(),
            settings.clock(),
            background);
    this.sources = new DefaultSources(settings.localAddresses());
    this.proxies = new ProxyClients(dns, settings.tls().secrets(), loops, this::onProxyChange);
    this.nextHopRefusals = new NextHopRefusals(settings.clock());
    DomainCertificates domainCertificates = new DomainCertificates();
    DeliveryMetrics metrics = new DeliveryMetrics(registry);
    Timers timers = new EventLoopTimers(loops);
    this.connector =
        new SocketConnector(
            new MxResolver(dns, stsPolicies::of, domainCertificates),
            new ConnectionContext(
                new HostAddressResolver(dns, sources, addresses),
                sources,
                new HostFailureCache(),
                new TlsContexts(settings.tls().authorities(), domainCertificates),
                new TlsPolicyResolver(dns),
                new TlsHistory(),
                settings.tls().secrets(),
                proxies,
                classifier,
                tracer),
            loops);
    this.resources =
        new EngineResources(
            connector,
            timers,
            () -> ThreadLocalRandom.current().nextLong(),
            sources,
            new SmtpTransaction.Context(
                queue.contents(),
                converter,
                queue.lease(),
                new ReceivedHeader(settings.helo(), settings.clock()),
                new LearnedLimits(),
                settings.returnPaths()),
            new OutcomeRecorder(
                outcomes, metrics, classifier, queue.refusals(), nextHops, nextHopRefusals, timers),
            metrics,
            new SendPermitQueues(queue.permits(), timers),
            new ConnectionLimits(timers),
            new SourceHealthCache(timers),
            new Reachability(queue.others(), dns),
            new LimitedDomainMemory(),
            queue.demand(),
            classifier,
            queue.refusals(),
            settings.delivery().receivers(),
            settings.clock(),
            settings.helo());
  }

  /**
   * Replaces the zones. Connections stay open if the new assignment allows them, and transactions
   * in progress are completed. Waiting claims return to the queue if their zone is removed or this
   * node no longer serves it.
   *
   * @param assignments by zone name
   */
  public void zones(Map<String, ZoneAssignment> assignments) {
    List<Zone> leaving = new ArrayList<>();
    synchronized (lock) {
      if (stopping) {
        return;
      }
      proxies.follow(
          assignments.values().stream().flatMap(zone -> zone.sources().stream()).toList());
      Map<String, Zone> next = new HashMap<>();
      for (Map.Entry<String, ZoneAssignment> entry : assignments.entrySet()) {
        String name = entry.getKey();
        Zone zone = zones.get(name);
        if (zone == null) {
          List<Zone> predecessors =
              removed.stream().filter(one -> one.name().equals(name)).toList();
          zone = new Zone(entry.getValue(), resources, predecessors);
          zone.suspend(suspensions);
          resources.metrics().watch(zone);
        } else {
          zone.update(entry.getValue());
        }
        next.put(name, zone);
      }
      for (Map.Entry<String, Zone> entry : zones.entrySet()) {
        if (!next.containsKey(entry.getKey())) {
          leaving.add(entry.getValue());
        }
      }
      removed.removeIf(zone -> zone.openClaims() == 0 && zone.connections() == 0);
      removed.addAll(leaving);
      zones = Map.copyOf(next);
      resources.metrics().keep(next.keySet());
    }
    for (Zone zone : leaving) {
      var _ = zone.stop();
    }
  }

  /** Lets the zones leave out the sources of failed proxies, and use those of the others. */
  private void onProxyChange() {
    synchronized (lock) {
      if (!stopping) {
        for (Zone zone : zones.values()) {
          if (zone.assignment().sources().stream().anyMatch(source -> source.proxy().isPresent())) {
            zone.update(zone.assignment());
          }
        }
      }
    }
  }

  /** Returns which proxies of sources have failed, and why; empty if none has. Does not block. */
  public Optional<String> proxyFault() {
    return proxies.fault();
  }

  /** Returns the zones whose mail is delayed because all connections are in use. Does not block. */
  public Set<String> fullZones() {
    return zones.values().stream().filter(Zone::isFull).map(Zone::name).collect(Collectors.toSet());
  }

  /**
   * Returns the zones whose sources on this node all have a failed proxy, each with one failure.
   * Does not block.
   */
  public Map<String, String> zonesWithoutSource() {
    Map<String, String> failures = new HashMap<>();
    zones.forEach(
        (name, zone) -> zone.proxyFailure().ifPresent(reply -> failures.put(name, reply.text())));
    return failures;
  }

  /**
   * Returns the zones whose connections a spare node should get, because this node may be unable to
   * use them. The value is the name of the spare node for which deliveries wait; empty if any will
   * do.
   */
  public SortedMap<String, String> loans() {
    Reachability reachability = resources.reachability();
    SortedMap<String, String> loans = new TreeMap<>();
    Stream.concat(reachability.lentZones().stream(), zonesWithoutSource().keySet().stream())
        .forEach(zone -> loans.put(zone, reachability.borrower(zone).orElse("")));
    return loans;
  }

  /**
   * Sets the addresses that zones without a pool do not use: those of pools, and suspended ones.
   * Takes effect with the next call of {@link #zones}.
   */
  public void excludeSources(Set<String> addresses) {
    sources.exclude(addresses);
  }

  /**
   * Lets sources be used again that an automatic action had paused. Takes effect with the next call
   * of {@link #zones}.
   */
  public void follow(ReceiverActions actions) {
    resources.healthCache().follow(actions);
  }

  /** Finds the hosts of a domain in a zone, without their TLS policies. */
  public CompletableFuture<Route> route(ZoneConfig zone, String domain) {
    return connector.route(zone, domain, false);
  }

  /**
   * Replaces the suspensions. Transactions in progress are completed, and waiting claims return to
   * the queue.
   */
  public void suspend(SuspensionCheck fresh) {
    List<Zone> current;
    synchronized (lock) {
      suspensions = fresh;
      current = allZones();
    }
    current.forEach(zone -> zone.suspend(fresh));
  }

  /**
   * Returns claims that match and wait for a connection to the queue. Attempts in progress are
   * completed.
   *
   * @param reason why the claims return
   */
  public void returnWaiting(Predicate<Claim> condition, SmtpReply reason) {
    allZones().forEach(zone -> zone.returnWaiting(condition, reason));
  }

  /** Sets where the cluster accepts SMTP. MX records that lead there are mail loops. */
  public void clusterListeners(ClusterListeners listeners) {
    connector.context().resolver().listeners(listeners);
  }

  /** Returns the event loops, for checks that they run. */
  public List<Executor> eventLoops() {
    List<Executor> all = new ArrayList<>();
    loops.forEach(all::add);
    return all;
  }

  /** Returns which receivers this node reaches, and its faults. */
  public Reachability reachability() {
    return resources.reachability();
  }

  /** Returns the detector of fixed next hops that refuse all mail. */
  public NextHopWatch nextHops() {
    return nextHops;
  }

  /** Returns the decision about mail that fixed next hops refuse. */
  public NextHopRefusals nextHopRefusals() {
    return nextHopRefusals;
  }

  /**
   * Tests whether this node is the cause of failed attempts. Called once a second, by one thread.
   */
  public void checkReachability() {
    ConnectionCheck.Tester tester =
        (zone, host) ->
            Optional.ofNullable(zones.get(zone))
                .flatMap(known -> known.test(host))
                .map(test -> connector.test(test, TEST_TIMEOUT));
    if (resources.reachability().check(tester, System.nanoTime())) {
      forgetFailures();
    }
  }

  /**
   * Tests with a connection without mail whether a host of a domain is ready. The result is also
   * false if this node may open no connection for the zone.
   */
  public CompletableFuture<Boolean> isReady(String zone, String domain) {
    Zone known = zones.get(zone);
    CompletableFuture<ConnectionCheck.Result> untested =
        CompletableFuture.completedFuture(ConnectionCheck.Result.UNKNOWN);
    return (known == null
            ? untested
            : connector
                .route(known.assignment().config(), domain, true)
                .thenCompose(route ->
                    route instanceof Route.ToSite site
                        ? known
                            .test(site)
                            .map(test -> connector.test(test, ConnectionAttempt.HANDSHAKE_PATIENCE))
                            .orElse(untested)
                        : untested))
        .thenApply(result -> result == ConnectionCheck.Result.READY);
  }

  /** Forgets the failures of hosts, DNS, TLS and logins, so that waiting mail is tried at once. */
  public void forgetFailures() {
    ConnectionContext context = connector.context();
    dns.forgetFailures();
    context.failures().clear();
    context.tlsHistory().forgetFailures();
    context.secrets().forgetFailures();
    resources.healthCache().endPauses();
    zones.values().forEach(Zone::endHolds);
  }

  /** Returns the resolver of all DNS lookups. */
  public DnsResolver dns() {
    return dns;
  }

  /** Returns the check of the addresses to which DNS records lead. */
  public AddressCheck addressCheck() {
    return addresses;
  }

  /** Returns a client of authoritative name servers, for one check. */
  public AuthoritativeLookups authoritativeLookups() {
    return new AuthoritativeLookups(dns, addresses);
  }

  /**
   * Returns whether no more connections are open than the assignments allow, for each zone and
   * under each connection limit. Connections of removed zones count.
   */
  public boolean isWithinAssignments() {
    List<Zone> all = allZones();
    return all.stream().allMatch(Zone::isFullyApplied)
        && resources.connectionLimits().open().entrySet().stream()
            .allMatch(limit ->
                limit.getValue() <= connectionsMax(limit.getKey()).orElse(Integer.MAX_VALUE));
  }

  /** Returns this node's share of a connection limit for receivers; empty without such a limit. */
  private OptionalInt connectionsMax(String counter) {
    // Except for the receivers of a zone, limits and shares are the same in all assignments.
    Optional<Zone> zone =
        Throttle.zoneOf(Throttle.entryOf(counter))
            .map(zones::get)
            .or(() -> zones.values().stream().findFirst());
    return zone.isPresent() ? zone.get().assignment().share(counter) : OptionalInt.empty();
  }

  private List<Zone> allZones() {
    synchronized (lock) {
      List<Zone> all = new ArrayList<>(zones.values());
      all.addAll(removed);
      return all;
    }
  }

  /**
   * Takes claims that this node holds. Each gets exactly one outcome, at once if its zone is not
   * known.
   */
  public void offer(List<Claim> claims) {
    Map<String, Zone> known = zones;
    Map<String, List<Claim>> byZone = new HashMap<>();
    for (Claim claim : claims) {
      byZone.computeIfAbsent(claim.zone(), name -> new ArrayList<>()).add(claim);
      if (claim.flow().priority() == Priority.HIGH) {
        urgentUntilNanos = System.nanoTime() + URGENT_TIME.toNanos();
      }
    }
    byZone.forEach((name, some) -> {
      Zone zone = known.get(name);
      if (zone != null) {
        offer(zone, some);
      } else {
        returnAll(some, stopped.isDone() ? STOPPING : UNKNOWN_ZONE);
      }
    });
  }

  private void offer(Zone zone, List<Claim> claims) {
    Runnable routing;
    try {
      routing = zone.take(claims);
    } catch (RuntimeException e) {
      // The claims of other zones are taken. If this method threw, the leader would assign all of
      // them again.
      LOG.error("claims returned after an error zone={} claims={}", zone.name(), claims.size(), e);
      returnAll(claims, INTERNAL_ERROR);
      return;
    }
    try {
      routing.run();
    } catch (RuntimeException e) {
      LOG.error("routing of claims failed zone={}", zone.name(), e);
    }
  }

  private void returnAll(List<Claim> claims, SmtpReply reason) {
    claims.forEach(claim -> outcomes.report(new Outcome.Returned(claim, reason.text())));
  }

  /** Returns the number of claims of a zone that have no outcome yet. */
  public int openClaims(String zone) {
    Zone known = zones.get(zone);
    return known == null ? 0 : known.openClaims();
  }

  /** Returns whether any claim has no outcome yet. Does not block. */
  boolean hasOpenClaims() {
    return zones.values().stream().anyMatch(zone -> zone.openClaims() > 0);
  }

  /** Returns whether mail with the priority high has arrived in the last seconds. */
  boolean hasUrgentMail(long nowNanos) {
    return nowNanos - urgentUntilNanos < 0;
  }

  /** Returns the status of each site with mail in a zone, by source; empty for an unknown zone. */
  public List<SiteStatus> sites(String zone) {
    Zone known = zones.get(zone);
    return known == null ? List.of() : known.siteStatuses();
  }

  /** Returns the sites with recent mail of a zone; empty for an unknown zone. */
  public List<SiteReport> siteReports(String zone) {
    Zone known = zones.get(zone);
    return known == null ? List.of() : known.siteReports();
  }

  /** Returns the traces of SMTP conversations. */
  public ConversationTracer tracer() {
    return tracer;
  }

  /** Returns the status of a domain's claims in a zone; empty for an unknown zone. */
  public Optional<DomainStatus> domainStatus(String zone, String domain, Sender sender) {
    return Optional.ofNullable(zones.get(zone)).map(known -> known.domainStatus(domain, sender));
  }

  /**
   * Returns the zones and sites that use the connections under a limit, the largest first.
   *
   * @param limit as in {@link SiteStatus.ConnectionsFull#limit}
   */
  public List<ConnectionUsage> connectionUsage(String limit) {
    boolean ofZone = limit.startsWith(SiteStatus.ZONE_LIMIT);
    return zones.entrySet().stream()
        .filter(zone -> !ofZone || limit.equals(SiteStatus.ZONE_LIMIT + zone.getKey()))
        .flatMap(zone ->
            zone
                .getValue()
                .connectionUsage(ofZone ? Optional.empty() : Optional.of(limit))
                .stream())
        .sorted(Comparator.comparingInt(ConnectionUsage::connections).reversed())
        .toList();
  }

  /**
   * Returns the progress of a claim; empty if this node does not hold it, or its attempt has just
   * ended.
   */
  public CompletableFuture<Optional<ClaimProgress>> progress(String messageId, int seq) {
    for (Zone zone : allZones()) {
      Optional<CompletableFuture<Optional<ClaimProgress>>> progress = zone.progress(messageId, seq);
      if (progress.isPresent()) {
        return progress.get();
      }
    }
    return CompletableFuture.completedFuture(Optional.empty());
  }

  /**
   * Starts no more attempts, completes transactions in progress within the given time, and returns
   * all other claims.
   *
   * @return completes when every claim has its outcome
   */
  public CompletableFuture<Void> stop(Duration time) {
    List<Zone> all;
    synchronized (lock) {
      if (stopping) {
        return stopped;
      }
      stopping = true;
      all = allZones();
    }
    CompletableFuture<?> drained =
        CompletableFuture.allOf(all.stream().map(Zone::stop).toArray(CompletableFuture<?>[]::new));
    var _ = loops.schedule(() -> all.forEach(Zone::abandon), time.toNanos(), TimeUnit.NANOSECONDS);
    var _ =
        drained.whenComplete((none, thrown) ->
            loops
                .shutdownGracefully(0, SHUTDOWN_MAX.toMillis(), TimeUnit.MILLISECONDS)
                .addListener(done -> {
                  stsPolicies.close();
                  background.shutdown();
                  stopped.complete(null);
                }));
    return stopped;
  }

  /** Stops at once and waits until every claim has its outcome. */
  @Override
  public void close() {
    stop(Duration.ZERO).join();
  }
}
