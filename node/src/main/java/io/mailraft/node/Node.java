package io.mailraft.node;

import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.admin.AdminModule;
import io.mailraft.admin.AdminServices;
import io.mailraft.admin.diagnose.DeliveryProbes;
import io.mailraft.admin.document.RuleVersions;
import io.mailraft.admin.log.ClusterLog;
import io.mailraft.admin.metrics.HealthMetrics;
import io.mailraft.admin.metrics.MeteredUploads;
import io.mailraft.admin.metrics.NodeMetrics;
import io.mailraft.admin.metrics.ReceiverMetrics;
import io.mailraft.admin.metrics.TaskMetrics;
import io.mailraft.admin.server.AcmeListener;
import io.mailraft.admin.server.AdminToken;
import io.mailraft.admin.server.HttpServers;
import io.mailraft.admin.server.NodeHealth;
import io.mailraft.admin.watchdog.ProgressWatchdog;
import io.mailraft.api.log.NodeAddresses;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.LoadedConfig;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.node.HttpConfig;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.node.UnsubscribeListenerConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.DeliverySettings;
import io.mailraft.delivery.OutcomeSink;
import io.mailraft.delivery.TlsSettings;
import io.mailraft.delivery.content.SigningContentConverter;
import io.mailraft.delivery.content.SigningKeySelector;
import io.mailraft.delivery.engine.DeliveryEngine;
import io.mailraft.delivery.engine.OverloadDetector;
import io.mailraft.delivery.engine.QueueConnection;
import io.mailraft.delivery.reply.RuleClassifier;
import io.mailraft.delivery.reply.ShippedRules;
import io.mailraft.events.EventsModule;
import io.mailraft.feedback.FeedbackModule;
import io.mailraft.feedback.report.EnvelopeSenders;
import io.mailraft.feedback.report.SignedReturnPaths;
import io.mailraft.ingress.ClusterSubmissionRules;
import io.mailraft.ingress.ConnectionShedder;
import io.mailraft.ingress.IngressModule;
import io.mailraft.ingress.submission.LimitedSubmission;
import io.mailraft.ingress.submission.SubmissionRules;
import io.mailraft.node.adapter.DemandAdapter;
import io.mailraft.node.adapter.NextHopAdapter;
import io.mailraft.node.adapter.OwnListeners;
import io.mailraft.node.adapter.QueueDeliveryAdapter;
import io.mailraft.node.adapter.ReachabilityAdapter;
import io.mailraft.node.adapter.RefusalAdapter;
import io.mailraft.node.adapter.ReplicatedStsPolicies;
import io.mailraft.node.adapter.RetryAdapter;
import io.mailraft.node.adapter.SourceAddressWatcher;
import io.mailraft.node.adapter.ZoneAdapter;
import io.mailraft.node.log.LoggingSetup;
import io.mailraft.policy.NodeContext;
import io.mailraft.policy.PolicyModule;
import io.mailraft.policy.http.AccessTokens;
import io.mailraft.policy.poison.DeliveryWork;
import io.mailraft.queue.Queue;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.health.FaultCause;
import io.mailraft.queue.health.HealthReports;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.shard.claim.OutageRecovery;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.replication.raft.auth.PeerCertificates;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.router.Router;
import io.mailraft.runtime.health.HealthChecks;
import io.mailraft.runtime.memory.HeapShare;
import io.mailraft.runtime.memory.HeapTrimmer;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.runtime.tls.Authorities;
import io.mailraft.runtime.tls.HttpClients;
import io.mailraft.security.SecurityModule;
import io.mailraft.security.account.UsersFile;
import io.mailraft.security.auth.Authenticator;
import io.mailraft.security.auth.ClientConnection;
import io.mailraft.security.domain.DkimKeySelector;
import io.mailraft.security.domain.DomainsOfKeys;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One node of the cluster: connects its modules, and starts and stops them in order. */
public final class Node implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Node.class);

  /** Time limits for the steps of an orderly stop. Their sum is below 10 s. */
  private static final Duration SESSIONS_GRACE = Duration.ofSeconds(3);

  private static final Duration DELIVERY_GRACE = Duration.ofSeconds(3);
  private static final Duration REPORT_GRACE = Duration.ofSeconds(2);
  private static final Duration LEADERSHIP_GRACE = Duration.ofSeconds(1);

  private static final int HTTPS_PORT = 443;

  private final LoadedConfig loaded;
  private final MailraftConfig config;
  private final Optional<HostPort> sink;
  private final Path directory;
  private final LoggingSetup logs;
  private final PrometheusMeterRegistry metrics =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final RuleClassifier replies = new RuleClassifier();
  private final AtomicReference<Router> router;
  private final DataDirectoryLock dataLock;
  private final AdminToken token;
  private final PeriodicTasks tasks;

  /** Tasks that end first, because the stop of the node does not need them. */
  private final PeriodicTasks background;

  private final Queue queue;
  private final HealthChecks checks;
  private final QueueDeliveryAdapter adapter;
  private final DeliveryWork work;
  private final SecurityModule security;
  private final AccessTokens accessTokens;
  private final PolicyModule policy;
  private final DeliveryEngine delivery;
  private final NextHopAdapter nextHops;
  private final Consumer<List<Claim>> claimPath;
  private final EventsModule events;
  private final FeedbackModule feedback;
  private final AdminModule admin;
  private final IngressModule ingress;
  private final MessageSubmission uploads;
  private final SubmissionRules rules;
  private final AcmeListener acmeListener;
  private final NodeMetrics nodeMetrics;
  private final HealthMetrics healthMetrics;
  private final ReceiverMetrics receiverMetrics = new ReceiverMetrics(metrics);
  private final ClusterLog clusterLog;
  private final SourceAddressWatcher sourceAddresses;
  private final FirstStartFollower firstStart;
  private final SettingsFollower settings;
  private final ProgressWatchdog watchdog;
  private final ConnectionShedder shedder;
  private final CompletableFuture<Void> firstAssignment = new CompletableFuture<>();
  private volatile Optional<HttpServers> http = Optional.empty();
  private volatile long documentVersion;

  /**
   * Opens the data directory.
   *
   * @param sink next hop of all mail, instead of those that the cluster document defines
   * @param directory directory of the settings, which can have the subdirectories {@code keys} for
   *     DKIM keys and {@code plugins}
   * @param wall clock of this machine
   * @param logs logging of the process
   * @param onFatalError called once with a failure after which the process must end
   * @throws IOException if the data directory, the users file or a certificate cannot be used
   */
  public Node(
      LoadedConfig loaded,
      Optional<HostPort> sink,
      Path directory,
      InstantSource wall,
      LoggingSetup logs,
      Consumer<Throwable> onFatalError)
      throws IOException {
    this.loaded = loaded;
    this.config = loaded.config();
    this.sink = sink;
    this.directory = directory;
    this.logs = logs;
    this.router = new AtomicReference<>(new Router(config.zones()));
    if (config.access().usersFile().isPresent()) {
      // An invalid file must be reported before the data directory is touched.
      var _ = new UsersFile(config.access().usersFile().get());
    }
    HttpClients httpClients =
        new HttpClients(Authorities.loadAdditional(config.node().authorities()));
    DataDirectory.prepare(config.node().dataDir());
    this.dataLock = DataDirectoryLock.take(config.node().dataDir());
    this.token = AdminToken.create(config.node().dataDir());
    this.tasks = new PeriodicTasks(new FatalErrorHandler(onFatalError), new TaskMetrics(metrics));
    this.background = tasks.group();
    this.queue = Queue.open(settings(config), wall, tasks, onFatalError);
    InstantSource clock = queue.clusterClock();
    this.checks = new HealthChecks(clock, System::nanoTime);
    NodeContext context =
        new NodeContext(
            config, queue, router::get, replies, background, clock, metrics, httpClients, checks);
    this.adapter = new QueueDeliveryAdapter(queue, receiverMetrics::count);
    this.work =
        new DeliveryWork(context.node(), config.node().dataDir(), queue::reportIncident, metrics);
    this.security = new SecurityModule(config, queue, clock);
    checks.add("cluster-keys", security.joins()::check);
    this.accessTokens = new AccessTokens(httpClients, security.secrets());
    this.policy = new PolicyModule(context, security, directory.resolve("plugins"), adapter, work);

    Authenticator accounts = policy.access().authenticator();
    queue.useWeights(account -> accounts.policy(account).weight());
    queue.useAccounts(accounts.directory());
    accounts.follow(security.domains().store(), queue::settings);
    policy.access().accounts().useDomains(new DomainsOfKeys(security.domains(), queue::settings));
    Predicate<Claim> isForwarded =
        claim -> policy.forwardedSenders().isForwarded(claim.message().sender(), claim.zone());
    DkimKeySelector signingKeys = security.createKeySelector(isForwarded, accounts::hasAnyDomain);
    SignedReturnPaths returnPaths =
        new SignedReturnPaths(queue::settings, security.secrets(), clock, isForwarded);
    DeliveryProbes probes = new DeliveryProbes(policy.automaticSuppression());
    this.delivery = createDelivery(context, returnPaths, signingKeys, probes);
    delivery
        .addressCheck()
        .refuseInternalNameServersIf(
            () -> queue.settings().filter(ClusterDocumentSettings::untrustedAccounts).isPresent());
    this.nextHops =
        new NextHopAdapter(queue, delivery.nextHops(), delivery.nextHopRefusals(), metrics);
    ReachabilityAdapter.report(delivery.reachability(), queue.health().faults());
    queue.health().faults().watch(FaultCause.PROXY_FAILED, delivery::proxyFault);
    queue.health().faults().reportFullZones(delivery::fullZones);
    queue.health().faults().reportZonesWithoutSource(() -> delivery.zonesWithoutSource().keySet());
    this.events =
        new EventsModule(
            context.config(),
            queue,
            security.secrets(),
            policy.access().accounts(),
            delivery.dns(),
            context.httpClients(),
            context.clock(),
            context.metrics());
    this.feedback =
        new FeedbackModule(context, security, policy, returnPaths, signingKeys, delivery.dns());
    this.claimPath = policy.createClaimPath(delivery, feedback.unsubscribeLinks()::addTo);
    this.admin =
        new AdminModule(
            context, security, policy, events, delivery, probes, Version.text(), sinkNotice());

    this.acmeListener =
        new AcmeListener(
            config.acmeListener(), security.acme()::isEnabled, security.acme()::challenges);
    context.health().add("acme-certificate", security.acme()::check);
    context.health().add("acme-listener", acmeListener::check);
    this.nodeMetrics = new NodeMetrics(metrics, queue, delivery::sites, logs::dropped, clock);
    this.clusterLog = new ClusterLog(context.node(), queue);
    this.uploads =
        new MeteredUploads(
            new LimitedSubmission(
                queue, new OverloadDetector(delivery)::detect, queue::weight, metrics),
            nodeMetrics::accepted,
            clusterLog.acceptance()::onRefused,
            System::nanoTime);
    this.rules =
        new ClusterSubmissionRules(
            queue,
            events.accountWebhooks()::headerFields,
            admin::onSenderDomain,
            clusterLog.acceptance()::onRefused);
    this.ingress =
        new IngressModule(context, policy, uploads, nodeMetrics::smtp, admin.audit(), rules);
    feedback.addReportListener(ingress, uploads);

    this.sourceAddresses =
        new SourceAddressWatcher(
            context.node(),
            listeners(config),
            config.node().addresses(),
            sink.isPresent(),
            queue,
            delivery);
    this.firstStart = new FirstStartFollower(loaded, queue);
    this.settings = new SettingsFollower(loaded.settings(), background, firstStart, this::change);
    checks.add("settings-files", settings::check);
    for (Optional<Path> file :
        Set.copyOf(List.of(config.node().authorities(), config.delivery().authorities()))) {
      if (file.isPresent()) {
        checks.add("authorities", settings.followAuthorities(file.get()));
      }
    }
    this.healthMetrics = new HealthMetrics(metrics, checks);
    this.watchdog =
        new ProgressWatchdog(
            this::reportStall,
            Stream.concat(delivery.eventLoops().stream(), HttpServers.eventLoops().stream())
                .toList(),
            onFatalError,
            metrics);
    queue.health().faults().watch(FaultCause.STALLED, watchdog::stall);
    this.shedder = new ConnectionShedder(this::clientConnections, metrics);
  }

  /** Blames the messages in progress for a stall, unless the threads wait for the disk. */
  private void reportStall() {
    if (!queue.health().faults().has(FaultCause.DISK_HUNG)) {
      work.reportStall();
    }
  }

  private DeliveryEngine createDelivery(
      NodeContext context,
      SignedReturnPaths returnPaths,
      SigningKeySelector signingKeys,
      OutcomeSink outcomes)
      throws IOException {
    DemandAdapter demand = new DemandAdapter(queue);
    return new DeliveryEngine(
        new DeliverySettings(
            config.delivery(),
            config.dns(),
            sink.isPresent() ? List.of() : config.node().addresses(),
            context.helo(),
            false,
            new TlsSettings(
                Authorities.load(config.delivery().authorities()),
                new ReplicatedStsPolicies(queue.entries(), context.clock()),
                HTTPS_PORT,
                accessTokens),
            new EnvelopeSenders(returnPaths, policy.forwardedSenders(), queue::settings),
            context.clock()),
        new QueueConnection(
            adapter,
            queue::leaseAlive,
            outcomes,
            demand,
            demand,
            new RefusalAdapter(context.node(), queue),
            new ReachabilityAdapter(context.node(), queue)),
        new SigningContentConverter(signingKeys, work, context.clock(), metrics),
        replies,
        metrics);
  }

  private List<ClientConnection> clientConnections() {
    return Stream.concat(ingress.connections(), http.stream().flatMap(HttpServers::clients))
        .toList();
  }

  /** Returns the settings of the queue. */
  static QueueSettings settings(MailraftConfig config) {
    return new QueueSettings(
        config.node(),
        config.cluster(),
        config.queue(),
        config.delivery().receivers(),
        listeners(config),
        config.documentYaml());
  }

  /** Returns what the node announces, without its sources. */
  private static NodeAddresses listeners(MailraftConfig config) {
    return NodeAddresses.newBuilder()
        .setAdmin(config.admin().listen().toString())
        .setHttp(config.http().listen().toString())
        .addAllSmtp(config.smtp().stream().map(listener -> listener.listen().toString()).toList())
        .setHeapBytes(HeapShare.heapBytes())
        .setVersion(Version.text())
        .setReplyRules(ShippedRules.NEWEST)
        .build();
  }

  /**
   * Starts all parts. Returns when the node accepts mail.
   *
   * @return one line with the addresses of the listeners
   * @throws IOException if an address cannot be bound
   * @throws InterruptedException if the start was interrupted
   */
  public String start() throws IOException, InterruptedException {
    delivery.dns().logDnssec();
    sourceAddresses.start(background);
    queue.start(
        claimed -> claimPath.accept(adapter.claims(claimed)),
        new ZoneAdapter(
            config.node().id(),
            sink,
            queue,
            delivery,
            work,
            events.deliveryLog(),
            ingress.refusedSubmissions(),
            checks,
            nextHops,
            this::applyAssignment));
    RetryAdapter.follow(queue.entries(), delivery);
    watchdog.start();
    shedder.start();
    background.every("heap-trim", Duration.ofSeconds(1), new HeapTrimmer()::trim);
    security.joins().renewCertificate(background);
    policy.access().start();
    // Before the join, because it does not end with an expired certificate between the nodes.
    background.every("health-checks", HealthChecks.INTERVAL, checks::runDue);
    background.every("expiry-metrics", HealthChecks.INTERVAL, healthMetrics::followExpiries);
    clusterLog.start(background);
    background.every("member-metrics", HealthReports.INTERVAL, nodeMetrics::followMembers);
    background.every("reachability", HealthReports.INTERVAL, delivery::checkReachability);
    background.every(
        "resolver-settings", Duration.ofSeconds(2), delivery.dns()::followSystemSettings);
    security.acme().start(background);
    HttpServers httpServers = openHttp();
    queue.changes().addDerivedState(() -> acmeListener.refresh(httpServers));
    background.every(
        "acme-listener", Duration.ofSeconds(1), () -> acmeListener.refresh(httpServers));
    try {
      queue.joined().get();
      firstAssignment.get();
    } catch (ExecutionException e) {
      throw new IOException("node cannot join its cluster: " + e.getCause(), e);
    }
    security
        .joins()
        .start(
            background,
            (address, node) -> admin.audit().add("join token", address, "join node", node));
    background.every("next-hops", HealthReports.INTERVAL, nextHops::share);
    background.every(
        "outage-tests", OutageRecovery.INTERVAL, () -> queue.testOutages(delivery::isReady));
    policy.start();
    security.acme().refresh();
    firstStart.start(background);
    security.start(background, checks, admin.domainVerifier(), directory.resolve("keys"));
    checks.add(
        "access-tokens",
        findings ->
            queue
                .settings()
                .ifPresent(document ->
                    accessTokens.check(
                        document.zones().values(), queue.entries().leading(), findings)));
    feedback.startKeys();
    events.accountWebhooks().start();
    ingress.start(tasks);
    admin.start();
    receiverMetrics.start(background, queue);
    events.start(background);
    feedback.start();
    // Scripts request /readyz directly after the ready line. The wait has a limit, because a
    // node that copies the whole queue can need much longer.
    if (!queue.health().awaitCaughtUp()) {
      LOG.info("node accepts mail, but /readyz fails until its replicas have caught up");
    }
    return describe(httpServers);
  }

  /**
   * Binds the HTTP listeners. Until the node has joined, they answer only health checks and admin
   * calls.
   */
  private HttpServers openHttp() throws IOException {
    AdminServices services = admin.createServices(settings::inForce, uploads, rules);
    Consumer<ServerBuilder> routes =
        server -> {
          admin.register(server, ingress.api(), services);
          feedback.register(server, ingress.api());
          ingress.api().registerWebhooks(server, events);
        };
    HttpServers servers =
        new HttpServers(
            config.http(),
            config.admin(),
            services.onAdminPort(),
            token,
            metrics,
            health(),
            policy.access().security(config.http().tls()),
            config.consoleListener().isPresent()
                ? routes.andThen(HttpServers::excludeOperators)
                : routes);
    http = Optional.of(servers);
    if (config.consoleListener().isPresent()) {
      HttpConfig console = config.consoleListener().get();
      servers.openConsole(console, policy.access().security(console.tls()), routes);
    }
    if (config.metrics().isPresent()) {
      servers.openMetrics(config.metrics().get());
    }
    if (config.unsubscribeListener().isPresent()) {
      UnsubscribeListenerConfig listener = config.unsubscribeListener().get();
      servers.openUnsubscribe(
          listener,
          policy.access().security(listener.tls()).identity(),
          feedback.unsubscribeService());
    }
    token.publish(config.admin().listen().host(), servers.adminPort());
    nodeMetrics.http(servers::connections);
    return servers;
  }

  private String describe(HttpServers httpServers) {
    return "mailraft "
        + config.node().id()
        + " ready: "
        + ingress.addresses().stream()
            .map(address ->
                "SMTP " + address.getAddress().getHostAddress() + ":" + address.getPort())
            .collect(Collectors.joining(", "))
        + ", HTTP "
        + new HostPort(config.http().listen().host(), httpServers.httpPort())
        + ", admin "
        + new HostPort(config.admin().listen().host(), httpServers.adminPort())
        + ", Raft "
        + raftAddresses().get(config.node().id())
        + sinkNotice().map(notice -> "; " + notice).orElse("");
  }

  private Map<String, HostPort> raftAddresses() {
    return queue.members().present().stream()
        .collect(Collectors.toMap(Member::name, Member::address));
  }

  /**
   * Returns why load balancers should select another node; empty if they need not. A draining node
   * still accepts mail.
   */
  private Optional<String> reasonToAvoid() {
    return queue
        .notReadyReason()
        .or(() -> policy.hooks().problems().stream().findFirst())
        .or(() ->
            Optional.ofNullable(queue.cluster().drains().get(config.node().id()))
                .map(drain -> "draining: " + drain.reason()));
  }

  private NodeHealth health() {
    return new NodeHealth() {
      @Override
      public Optional<String> unready() {
        return stall().or(Node.this::reasonToAvoid);
      }

      @Override
      public boolean isRestoring() {
        return queue.cluster().isRestoring();
      }

      @Override
      public Optional<String> diskFault() {
        return queue.diskFault();
      }

      @Override
      public Optional<String> stall() {
        return watchdog.stall();
      }
    };
  }

  private Optional<String> sinkNotice() {
    return sink.map(nextHop -> "all mail is sent to " + nextHop + " (--sink)");
  }

  /**
   * Applies changes of the settings while the node runs, as far as they need no restart. Changes
   * during the start are applied after it.
   *
   * @param sources the sources of this node's settings
   * @param restartAdvice how the operator restarts this node
   * @param nodeOptions end of a proposed command that selects this node; can be empty
   */
  public void follow(ConfigSources sources, String restartAdvice, String nodeOptions)
      throws IOException {
    firstStart.setNodeOptions(nodeOptions);
    // A single node gets its certificate with its first join token.
    settings.followCertificates(
        config.cluster().tls().orElse(PeerCertificateFiles.issued(config.node().dataDir())),
        () -> {
          Optional<PeerCertificates> used = queue.peerCertificates();
          if (used.isPresent()) {
            used.get().reload();
          }
          return used.isPresent();
        });
    settings.follow(sources, loaded, restartAdvice, queue.joined());
    RunningSettings.publish(loaded);
  }

  /** Applies the new value of a setting, and returns true, unless the setting needs a restart. */
  private boolean change(String key, MailraftConfig next) {
    return switch (key) {
      case "node.addresses" -> {
        sourceAddresses.configure(next.node().addresses());
        yield true;
      }
      case "log.level", "log.messages" -> {
        logs.changeLevels(next.log());
        yield true;
      }
      default -> ingress.change(key, next.smtp());
    };
  }

  /**
   * Updates the router and the metrics after delivery has applied a new assignment. Called on one
   * thread.
   */
  private void applyAssignment(NodeAssignment assignment) {
    if (assignment.version() != documentVersion) {
      documentVersion = assignment.version();
      router.set(new Router(assignment.settings().zones(), assignment.settings().routingOrder()));
      nodeMetrics.zones(assignment.settings().zones().keySet());
      policy.hooks().apply(assignment.settings());
    }
    replies.use(
        assignment.settings().replies(), RuleVersions.common(queue.cluster().nodes().values()));
    // On another thread, because it resolves the names of peers, which can take long.
    Thread.ofVirtual().name("cluster-listeners").start(this::findListeners);
    firstAssignment.complete(null);
  }

  private synchronized void findListeners() {
    Map<String, NodeAddresses> nodes = new HashMap<>();
    queue.control().current().nodes().forEach((name, entry) -> nodes.put(name, entry.addresses()));
    delivery.clusterListeners(OwnListeners.of(config, raftAddresses(), nodes));
  }

  /** Keeps the record of the work in progress, so that the next process reports a crash. */
  void onCrash() {
    work.onCrash();
  }

  /**
   * Stops in this order: new sessions are refused; started attempts finish, and other claims are
   * returned; outcomes are reported to the shards; the leadership is transferred to another node.
   */
  @Override
  public void close() {
    watchdog.close();
    shedder.close();
    work.close();
    feedback.stop();
    events.stop();
    background.stop();
    ingress.api().endStreams();
    CompletableFuture<?> acmeClosed = acmeListener.closeAsync();
    CompletableFuture<Void> httpServers =
        http.map(HttpServers::closeAsync).orElseGet(() -> CompletableFuture.completedFuture(null));
    try {
      queue.stopAccepting();
      // In parallel to the sessions: a session that waits for the queue does not need delivery.
      var deliveryStopped = delivery.stop(DELIVERY_GRACE);
      ingress.closeListeners(SESSIONS_GRACE);
      deliveryStopped.join();
      if (!queue.awaitConfirmed(REPORT_GRACE)) {
        LOG.warn("unreported outcomes stay in the journal count={}", queue.unconfirmedOutcomes());
      }
      background.close();
      events.close();
      queue.handOverLeadership(LEADERSHIP_GRACE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    queue.close();
    tasks.close();
    httpServers.join();
    acmeClosed.join();
    ingress.api().close();
    policy.close();
    metrics.close();
    token.close();
    RunningSettings.withdraw(config.node().dataDir());
    dataLock.close();
  }
}
