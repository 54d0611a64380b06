package io.mailraft.node;

import static java.util.Objects.requireNonNull;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.admin.AccountService;
import io.mailraft.admin.AdminService;
import io.mailraft.admin.AdminServices;
import io.mailraft.admin.BackupService;
import io.mailraft.admin.KeysService;
import io.mailraft.admin.NodeService;
import io.mailraft.admin.QueueAdminService;
import io.mailraft.admin.SuppressionService;
import io.mailraft.admin.WebhookService;
import io.mailraft.admin.audit.AuditEntries;
import io.mailraft.admin.check.DeliveryProbes;
import io.mailraft.admin.check.DomainCheck;
import io.mailraft.admin.check.DomainMonitor;
import io.mailraft.admin.check.HeloNames;
import io.mailraft.admin.check.ObservedSubmissions;
import io.mailraft.admin.check.RecipientProbe;
import io.mailraft.admin.document.ClusterNotices;
import io.mailraft.admin.document.IgnoredSettings;
import io.mailraft.admin.document.RewritingRpc;
import io.mailraft.admin.document.RuleVersions;
import io.mailraft.admin.traffic.TestMessages;
import io.mailraft.admin.traffic.TrafficService;
import io.mailraft.api.log.NodeAddresses;
import io.mailraft.config.ConfigLoader;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.LoadedConfig;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.feedback.ReportSettings;
import io.mailraft.config.feedback.SuppressionSettings;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.Setting;
import io.mailraft.config.rewriting.SrsSettings;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.DeliverySettings;
import io.mailraft.delivery.TlsSettings;
import io.mailraft.delivery.content.SigningContentConverter;
import io.mailraft.delivery.engine.DeliveryEngine;
import io.mailraft.delivery.reply.RuleClassifier;
import io.mailraft.delivery.reply.ShippedRules;
import io.mailraft.delivery.route.SystemSource;
import io.mailraft.delivery.tls.Authorities;
import io.mailraft.feedback.notification.NotificationSender;
import io.mailraft.feedback.quota.QuotaMonitor;
import io.mailraft.feedback.report.EnvelopeSenders;
import io.mailraft.feedback.report.ReportProcessor;
import io.mailraft.feedback.report.ReportRecipients;
import io.mailraft.feedback.report.ReportRecorder;
import io.mailraft.feedback.report.ReportSubmission;
import io.mailraft.feedback.report.SignedReturnPaths;
import io.mailraft.feedback.webhook.WebhookClient;
import io.mailraft.feedback.webhook.WebhookControl;
import io.mailraft.feedback.webhook.WebhookSenders;
import io.mailraft.ingress.http.SessionCalls;
import io.mailraft.ingress.smtp.SessionLimit;
import io.mailraft.ingress.smtp.SmtpListener;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.mail.spool.HeapBudget;
import io.mailraft.mail.spool.Spool;
import io.mailraft.node.adapter.DemandAdapter;
import io.mailraft.node.adapter.OwnListeners;
import io.mailraft.node.adapter.QueueDeliveryAdapter;
import io.mailraft.node.adapter.RefusalAdapter;
import io.mailraft.node.adapter.ReplicatedStsPolicies;
import io.mailraft.node.adapter.ZoneAdapter;
import io.mailraft.node.http.AdminToken;
import io.mailraft.node.http.HttpApi;
import io.mailraft.node.http.HttpServers;
import io.mailraft.node.http.NodeHealth;
import io.mailraft.node.log.LoggingSetup;
import io.mailraft.node.metrics.MeteredUploads;
import io.mailraft.node.metrics.TaskMetrics;
import io.mailraft.node.progress.ConnectionShedder;
import io.mailraft.node.progress.DeliveryWork;
import io.mailraft.node.progress.ProgressWatchdog;
import io.mailraft.policy.access.AccessControl;
import io.mailraft.policy.access.ListenerSecurity;
import io.mailraft.policy.hook.DeliveryHooks;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.policy.hook.HookLogins;
import io.mailraft.policy.hook.Hooks;
import io.mailraft.policy.hook.plugin.PluginFiles;
import io.mailraft.policy.scan.ContentChecks;
import io.mailraft.policy.srs.SrsSenders;
import io.mailraft.policy.suppression.AutomaticSuppression;
import io.mailraft.policy.suppression.SuppressionFilter;
import io.mailraft.policy.suppression.SuppressionList;
import io.mailraft.queue.Queue;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.operation.MessageOperations;
import io.mailraft.queue.raft.member.Member;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.queue.task.PeriodicTasks;
import io.mailraft.router.EmailAddresses;
import io.mailraft.router.Router;
import io.mailraft.security.account.UsersFile;
import io.mailraft.security.auth.ClientConnection;
import io.mailraft.security.auth.FileWatcher;
import io.mailraft.security.dkim.DkimKeySelector;
import io.mailraft.security.dkim.DkimKeys;
import io.mailraft.security.dkim.DkimTasks;
import io.mailraft.security.dkim.ProvidedKeys;
import io.mailraft.security.join.NodeJoins;
import io.mailraft.security.join.PeerCertificateNotice;
import io.mailraft.security.secrets.SecretStore;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One node of the cluster: creates, starts and stops listeners, queue, delivery and admin API. */
public final class Node implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Node.class);

  /** Time limits for the steps of an orderly stop. Their sum is below 10 s. */
  private static final Duration SESSIONS_GRACE = Duration.ofSeconds(3);

  private static final int HTTPS_PORT = 443;

  /** Part of the heap for content that is stored before it is submitted. */
  private static final int SPOOL_HEAP_DIVISOR = 16;

  private static final Duration DELIVERY_GRACE = Duration.ofSeconds(3);
  private static final Duration REPORT_GRACE = Duration.ofSeconds(2);
  private static final Duration LEADERSHIP_GRACE = Duration.ofSeconds(1);

  private static final SmtpReply SUPPRESSION_CHANGED =
      SmtpReply.of(451, "4.3.5", "The suppression list has changed");

  /** Setting of an SMTP listener: its index, if {@code smtp} is a list, and the key. */
  private static final Pattern SMTP_KEY = Pattern.compile("smtp(?:\\[([0-9]{1,4})])?\\.([^.]+)");

  private final MailraftConfig config;
  private final Optional<HostPort> sink;
  private final LoggingSetup logs;
  private final FileWatcher settingsWatcher;
  private final PeriodicTasks tasks;

  /** Tasks that end first, because the stop of the node does not need them. */
  private final PeriodicTasks background;

  private volatile List<Setting> settings;
  private final PrometheusMeterRegistry metrics =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final RuleClassifier replies = new RuleClassifier();
  private final Queue queue;
  private final DeliveryEngine delivery;
  private final NodeMetrics nodeMetrics;
  private final List<SmtpListener> smtp = new ArrayList<>();
  private final DataDirectoryLock dataLock;
  private final AdminToken token;
  private final AccessControl access;
  private final ClusterLog clusterLog;
  private volatile Optional<HttpServers> http = Optional.empty();
  private final CompletableFuture<Void> firstAssignment = new CompletableFuture<>();
  private final DomainCheck domainCheck;
  private final DomainMonitor domainMonitor;
  private final NotificationSender notificationSender;
  private final RecipientProbe recipientProbe;
  private final HttpApi api;
  private final DkimKeys dkimKeys;
  private final SecretStore secrets;
  private final ProvidedKeys providedKeys;
  private final DkimTasks dkimTasks;
  private final SuppressionList suppressionList;
  private final SuppressionFilter suppressed;
  private final AutomaticSuppression automaticSuppression;
  private final SignedReturnPaths returnPaths;
  private final SrsSenders forwardedSenders;
  private final AuditEntries audit;
  private final WebhookSenders webhooks;
  private final WebhookControl webhookControl;
  private final QuotaMonitor quotaMonitor;
  private final ClusterNotices clusterNotices;
  private final NodeJoins joins;
  private final BackupService backups;
  private final TrafficService traffic;
  private final Hooks hooks;
  private final DeliveryHooks deliveryHooks;
  private final QueueDeliveryAdapter adapter;
  private final DeliveryWork work;
  private final ProgressWatchdog watchdog;
  private final ConnectionShedder shedder = new ConnectionShedder(this::clientConnections, metrics);
  private volatile long documentVersion;
  private volatile Router router;

  /**
   * Opens the data directory.
   *
   * @param sink next hop of all mail, instead of those that the cluster document defines
   * @param directory directory of the settings, which can have the subdirectories {@code keys} for
   *     DKIM keys and {@code plugins}
   * @param logs logging of the process
   * @param onFatalError called once with a failure after which the process must end
   * @throws IOException if the data directory, the users file or a certificate cannot be used
   */
  public Node(
      LoadedConfig loaded,
      Optional<HostPort> sink,
      Path directory,
      InstantSource clock,
      LoggingSetup logs,
      Consumer<Throwable> onFatalError)
      throws IOException {
    this.config = loaded.config();
    this.settings = loaded.settings();
    this.sink = sink;
    this.logs = logs;
    this.router = new Router(config.zones());
    if (config.access().usersFile().isPresent()) {
      // An invalid file must be reported before the data directory is touched.
      var _ = new UsersFile(config.access().usersFile().get());
    }
    DataDirectory.prepare(config.node().dataDir());
    this.dataLock = DataDirectoryLock.take(config.node().dataDir());
    this.token = AdminToken.create(config.node().dataDir());
    String helo = config.delivery().helo().orElse(config.smtp().getFirst().hostname());
    this.tasks = new PeriodicTasks(new FatalErrorHandler(onFatalError), new TaskMetrics(metrics));
    this.background = tasks.group();
    this.settingsWatcher = new FileWatcher("settings-files", background);
    this.queue = Queue.open(settings(config), clock, tasks, onFatalError);
    SecretsKey secretsKey = SecretsKey.open(config.secretsKeyFile());
    SecretsKeyAgreement agreement =
        new SecretsKeyAgreement(
            config.node().id(),
            secretsKey,
            config.node().secretsKeyFile().isPresent(),
            queue.entries(),
            this::liveNodes);
    this.secrets = new SecretStore(secretsKey, agreement, queue.entries());
    this.dkimKeys = new DkimKeys(secretsKey, agreement, queue.entries(), clock);
    this.providedKeys = new ProvidedKeys(secretsKey, agreement, queue.entries(), clock);
    this.forwardedSenders = new SrsSenders(queue::settings, secrets, clock);
    HeapBudget heap = HeapBudget.ofHeap();
    Spool spool =
        new Spool(
            config.node().dataDir(),
            config.queue().minFreeBytes(),
            Runtime.getRuntime().maxMemory() / SPOOL_HEAP_DIVISOR);
    this.hooks =
        new Hooks(
            config.node().id(),
            spool,
            new PluginFiles(directory.resolve("plugins")),
            secrets::get,
            new ContentChecks(secrets::get, config.smtp().getFirst().hostname(), metrics),
            forwardedSenders,
            providedKeys::store,
            metrics);
    this.access =
        new AccessControl(
            config.access(),
            providedKeys::store,
            queue.entries(),
            new HookLogins(hooks::acquire),
            secrets::get,
            background,
            clock);
    DkimKeySelector signingKeys =
        new DkimKeySelector(
            dkimKeys,
            providedKeys,
            this::dkimProvider,
            claim -> forwardedSenders.isForwarded(claim.message().sender(), claim.zone()),
            config.node().id());
    queue.entries().onChange(DkimKeys.NAMESPACE, signingKeys);
    this.adapter = new QueueDeliveryAdapter(queue);
    this.suppressionList = new SuppressionList(queue.entries(), this::suppressionSettings, clock);
    queue.entries().onChange(SuppressionList.NAMESPACE, suppressionList);
    this.work =
        new DeliveryWork(
            config.node().id(), config.node().dataDir(), queue::reportIncident, metrics);
    this.deliveryHooks =
        new DeliveryHooks(
            hooks::acquire,
            this::sources,
            zone -> router().zones().contains(zone),
            adapter,
            this::applyAfterClaim,
            work);
    this.automaticSuppression =
        new AutomaticSuppression(
            suppressionList, deliveryHooks, this::suppressionSettings, queue.entries(), clock);
    this.returnPaths = new SignedReturnPaths(queue::settings, secrets, clock);

    DemandAdapter demand = new DemandAdapter(queue);
    DeliveryProbes probes = new DeliveryProbes(automaticSuppression);
    this.delivery =
        new DeliveryEngine(
            new DeliverySettings(
                config.delivery(),
                config.dns(),
                sink.isPresent() ? List.of() : config.node().addresses(),
                helo,
                false,
                new TlsSettings(
                    Authorities.load(config.delivery().authorities()),
                    new ReplicatedStsPolicies(queue.entries(), clock),
                    HTTPS_PORT,
                    secrets),
                new EnvelopeSenders(returnPaths, forwardedSenders)),
            adapter,
            new SigningContentConverter(signingKeys, work, clock, metrics),
            queue::leaseAlive,
            probes,
            demand,
            demand,
            replies,
            new RefusalAdapter(config.node().id(), queue),
            metrics);
    this.watchdog =
        new ProgressWatchdog(
            work,
            Stream.concat(delivery.eventLoops().stream(), HttpServers.eventLoops().stream())
                .toList(),
            queue::setStalled,
            onFatalError,
            metrics);
    this.suppressed =
        new SuppressionFilter(
            suppressionList,
            adapter,
            matching -> delivery.returnWaiting(matching, SUPPRESSION_CHANGED),
            metrics);
    queue.entries().onChange(SuppressionList.NAMESPACE, suppressed);
    this.dkimTasks =
        new DkimTasks(
            dkimKeys,
            providedKeys,
            agreement,
            queue.entries(),
            delivery.dns(),
            directory.resolve("keys"),
            clock);
    this.nodeMetrics = new NodeMetrics(metrics, queue, delivery::sites, logs::dropped, clock);
    WebhookClient webhookClient =
        new WebhookClient(
            delivery.dns(), secrets::get, Authorities.load(config.delivery().authorities()), clock);
    this.webhooks = new WebhookSenders(queue, webhookClient, clock, metrics);
    this.webhookControl = new WebhookControl(queue, webhookClient, clock);
    this.quotaMonitor = new QuotaMonitor(queue, clock);
    this.clusterLog = new ClusterLog(config.node().id(), queue);
    this.recipientProbe =
        new RecipientProbe(config.node().id(), probes, delivery, queue, this::router);
    HeloNames heloNames = new HeloNames(config.node().id(), helo, queue.entries());
    this.domainCheck = DomainCheck.of(delivery.dns(), queue, this::router, heloNames, dkimKeys);
    this.domainMonitor = new DomainMonitor(domainCheck, heloNames, queue, clock, metrics);
    MessageSubmission metered =
        new MeteredUploads(
            queue, nodeMetrics::accepted, clusterLog.acceptance()::onRefused, System::nanoTime);
    MessageSubmission uploads = new ObservedSubmissions(metered, domainMonitor::onUse);
    this.joins = new NodeJoins(config, queue, secretsKey, agreement);
    this.backups = new BackupService(config, queue, secretsKey, clock, Version.text());
    this.clusterNotices = new ClusterNotices(Version.text(), queue);
    this.traffic =
        new TrafficService(
            queue,
            delivery,
            this::router,
            webhookControl,
            domainMonitor,
            this::noticesWithoutWebhooks,
            new TestMessages(config, uploads, this::router, hooks::acquire, access, clock),
            InstantSource.system());
    this.notificationSender =
        new NotificationSender(
            queue,
            config,
            submission -> router().route(submission),
            forwardedSenders::isForwarded,
            access.authenticator()::reservedDomains,
            clock,
            metrics);
    ReportRecorder reports = new ReportRecorder(queue, replies, automaticSuppression);
    this.audit = new AuditEntries(queue.entries(), InstantSource.system(), config.node().id());
    this.api =
        new HttpApi(
            config,
            queue,
            uploads,
            this::router,
            clock,
            metrics,
            heap,
            spool,
            hooks::acquire,
            access,
            domainCheck,
            suppressionList,
            reports,
            audit::add);
    SessionLimit sessions = SessionLimit.ofHeap(config.smtp(), config.reportListener());
    for (SmtpConfig listener : config.smtp()) {
      smtp.add(
          new SmtpListener(
              listener,
              uploads,
              submission -> router().route(submission),
              EmailAddresses::domainOf,
              config.node().id(),
              clock,
              nodeMetrics.smtp(listener.name()),
              access.security(listener.tls()),
              heap,
              hooks::acquire,
              sessions.of(listener.maxConnections())));
    }
    if (config.reportListener().isPresent()) {
      SmtpConfig listener = config.reportListener().get();
      ReportProcessor processor =
          new ReportProcessor(
              this::reportSettings, returnPaths, forwardedSenders, queue, reports, this::router);
      smtp.add(
          new SmtpListener(
              listener,
              new ReportSubmission(metered, processor),
              submission -> router().route(submission),
              new ReportRecipients(
                  this::reportSettings, returnPaths, forwardedSenders, listener.postmaster()),
              config.node().id(),
              clock,
              nodeMetrics.smtp(listener.name()),
              new ListenerSecurity(
                  Optional.empty(), access.security(listener.tls()).identity(), Optional.empty()),
              HeapBudget.forReports(),
              () -> HookChain.NONE,
              sessions.of(listener.maxConnections())));
    }
  }

  private List<ClientConnection> clientConnections() {
    return Stream.concat(
            smtp.stream().flatMap(SmtpListener::connections),
            http.stream().flatMap(HttpServers::clients))
        .toList();
  }

  private void applyAfterClaim(Claim claim, MessageOperations.Action action, String reason)
      throws QueueException {
    queue
        .operations(OwnerFilter.ALL)
        .applyAfterClaim(action, MessageId.parse(claim.messageId()), claim.seq(), reason);
  }

  /** Returns the sources of this node in the pool of a zone. */
  private List<String> sources(String zone) {
    return queue
        .assignment()
        .map(assignment -> assignment.assignments().zones().getOrDefault(zone, List.of()))
        .orElse(List.of())
        .stream()
        .filter(share -> share.node().equals(config.node().id()))
        .flatMap(share -> share.sources().stream())
        .map(PoolSource::id)
        .toList();
  }

  private Router router() {
    return router;
  }

  private RewritingRpc rewritingTrial() {
    return new RewritingRpc(
        config.smtp().getFirst(),
        queue::settings,
        hooks::rewriting,
        document -> SrsSenders.of(document, secrets, InstantSource.system()));
  }

  private Optional<String> dkimProvider() {
    return queue.assignment().flatMap(assignment -> assignment.settings().dkimProvider());
  }

  private List<String> liveNodes() {
    return queue.cluster().nodes().values().stream()
        .filter(NodeRecord::live)
        .map(NodeRecord::name)
        .toList();
  }

  private SuppressionSettings suppressionSettings() {
    return queue
        .assignment()
        .map(assignment -> assignment.settings().suppression())
        .orElse(SuppressionSettings.NONE);
  }

  private Optional<ReportSettings> reportSettings() {
    return queue.settings().flatMap(document -> document.reports().or(() -> srsDomain(document)));
  }

  /** Each domain that receives mail needs a postmaster (RFC 5321 4.5.1), also the one of SRS. */
  private Optional<ReportSettings> srsDomain(ClusterDocumentSettings document) {
    String postmaster =
        document
            .notifications()
            .postmaster()
            .orElseGet(() -> config.smtp().getFirst().postmaster());
    return document
        .rewriting()
        .srs()
        .map(SrsSettings::domain)
        .filter(domain -> !postmaster.endsWith("@" + domain))
        .map(domain -> new ReportSettings(domain, postmaster, List.of(), false));
  }

  /** Returns the settings of the queue. */
  static QueueSettings settings(MailraftConfig config) {
    return new QueueSettings(
        config.node(),
        config.cluster(),
        config.queue(),
        config.delivery().receivers(),
        addresses(config, config.node().addresses()),
        config.documentYaml());
  }

  /**
   * @param local the configured addresses; if there are none, the system chooses
   */
  private static NodeAddresses addresses(MailraftConfig config, List<InetAddress> local) {
    List<InetAddress> sources = local.isEmpty() ? SystemSource.defaults() : local;
    return NodeAddresses.newBuilder()
        .addAllSources(sources.stream().map(InetAddress::getHostAddress).toList())
        .setAdmin(config.admin().listen().toString())
        .setHttp(config.http().listen().toString())
        .addAllSmtp(config.smtp().stream().map(listener -> listener.listen().toString()).toList())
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
    // Without connections to other nodes, the start does not end.
    certificateNotice().ifPresent(LOG::warn);
    queue.start(
        claimed -> deliveryHooks.offer(suppressed.filter(adapter.claims(claimed)), delivery::offer),
        new ZoneAdapter(config.node().id(), sink, queue, delivery, work, this::applyAssignment));
    watchdog.start();
    shedder.start();
    joins.renewCertificate(background);
    access.start();
    clusterLog.start(background);
    AdminServices adminServices =
        new AdminServices(
            List.of(
                new AdminService(
                    config,
                    () -> settings,
                    this::notices,
                    clusterNotices,
                    Version.text(),
                    queue,
                    this::router,
                    access::trustsRouting,
                    delivery::route,
                    delivery.dns()::dnssec,
                    domainCheck,
                    recipientProbe,
                    secrets,
                    replies,
                    rewritingTrial()),
                new QueueAdminService(queue, InstantSource.system()),
                new NodeService(queue.drains(), queue.members(), joins.tokens(), joins.rotations()),
                new KeysService(secrets, dkimKeys),
                backups,
                new SuppressionService(suppressionList),
                traffic,
                new WebhookService(webhookControl, queue, InstantSource.system()),
                new AccountService(access.accounts(), access.sessions(), audit, config)),
            audit);
    HttpServers httpServers =
        new HttpServers(
            config.http(),
            config.admin(),
            adminServices.onAdminPort(),
            token,
            metrics,
            health(),
            access.security(config.http().tls()),
            routes -> registerCalls(routes, adminServices));
    http = Optional.of(httpServers);
    if (config.metrics().isPresent()) {
      httpServers.openMetrics(config.metrics().get());
    }
    token.publish(config.admin().listen().host(), httpServers.adminPort());
    nodeMetrics.http(httpServers::connections);
    try {
      queue.joined().get();
      firstAssignment.get();
    } catch (ExecutionException e) {
      throw new IOException("node cannot join its cluster: " + e.getCause(), e);
    }
    joins.start(background, (address, node) -> audit.add("join token", address, "join node", node));
    hooks.awaitFirst();
    IgnoredSettings.warn(config.documentYaml(), queue.cluster().document());
    dkimTasks.start(background);
    automaticSuppression.start(background);
    returnPaths.start(background);
    forwardedSenders.start(background);
    for (SmtpListener listener : smtp) {
      listener.start(tasks);
    }
    api.open();
    domainMonitor.start(background);
    webhooks.start(background);
    quotaMonitor.start();
    notificationSender.start(background);
    return "mailraft "
        + config.node().id()
        + " ready: "
        + smtp.stream()
            .map(
                listener ->
                    "SMTP "
                        + listener.address().getAddress().getHostAddress()
                        + ":"
                        + listener.address().getPort())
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
        .or(() -> hooks.problems().stream().findFirst())
        .or(
            () ->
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
      public Optional<String> stall() {
        return watchdog.stall();
      }
    };
  }

  private void registerCalls(ServerBuilder server, AdminServices adminServices) {
    api.register(server, adminServices.forAccounts());
    new SessionCalls(
            access.sessions(),
            (account, address) -> audit.add(account, address, "begin session", account))
        .register(server);
  }

  private List<String> notices() {
    List<String> notices = new ArrayList<>(webhookControl.problems());
    joins.rotations().notice().ifPresent(notices::addFirst);
    certificateNotice().ifPresent(notices::addFirst);
    sinkNotice().ifPresent(notices::addFirst);
    return notices;
  }

  private List<String> noticesWithoutWebhooks() {
    List<String> notices = new ArrayList<>(clusterNotices.list());
    joins.rotations().notice().ifPresent(notices::add);
    certificateNotice().ifPresent(notices::add);
    sinkNotice().ifPresent(notices::add);
    return notices;
  }

  private Optional<String> certificateNotice() {
    // The wall clock, because other nodes check the certificate by theirs.
    Instant now = Instant.now();
    return queue
        .peerCertificates()
        .flatMap(
            certificates ->
                PeerCertificateNotice.of(
                    certificates.certificate().getNotAfter().toInstant(), now));
  }

  private Optional<String> sinkNotice() {
    return sink.map(nextHop -> "all mail is sent to " + nextHop + " (--sink)");
  }

  /**
   * Applies changes of the settings while the node runs, as far as they need no restart. Changes
   * during the start are applied after it.
   *
   * @param sources the sources of this node's settings
   */
  void follow(ConfigSources sources) {
    config.cluster().tls().ifPresent(this::followCertificates);
    settingsWatcher.add(
        "settings",
        sources::watched,
        () -> {
          queue.joined().join(); // Addresses cannot be announced earlier.
          try {
            apply(ConfigLoader.load(sources));
          } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
          }
        });
  }

  private void followCertificates(PeerCertificateFiles files) {
    settingsWatcher.add(
        "certificate " + files.certificate() + " for connections between nodes",
        () -> List.of(files.certificate(), files.key(), files.authority()),
        () -> queue.peerCertificates().orElseThrow().reload());
  }

  private void apply(LoadedConfig next) {
    SettingsChange change =
        SettingsChange.of(
            settings,
            next.settings(),
            key ->
                switch (key) {
                  case "node.addresses" -> changeAddresses(next.config().node().addresses());
                  case "log.level", "log.messages" -> {
                    logs.changeLevels(next.config().log());
                    yield true;
                  }
                  default -> changeListener(key, next.config().smtp());
                });
    settings = change.inForce();
    if (!change.applied().isEmpty()) {
      LOG.info("changed settings applied: {}", String.join(", ", change.applied()));
    }
    if (!change.waiting().isEmpty()) {
      LOG.warn(
          "changed settings need a restart of this node: {}", String.join(", ", change.waiting()));
    }
  }

  /** Returns whether a setting of an SMTP listener could be changed without a restart. */
  private boolean changeListener(String key, List<SmtpConfig> next) {
    Matcher parts = SMTP_KEY.matcher(key);
    if (!parts.matches()) {
      return false;
    }
    int index = parts.group(1) == null ? 0 : Integer.parseInt(parts.group(1));
    return index < Math.min(config.smtp().size(), next.size())
        && next.get(index).name().equals(config.smtp().get(index).name())
        && smtp.get(index).change(requireNonNull(parts.group(2)), next.get(index));
  }

  /** Changes the addresses, and returns true, unless this node has not joined the cluster yet. */
  private boolean changeAddresses(List<InetAddress> sources) {
    if (!queue.announce(addresses(config, sources))) {
      return false;
    }
    if (sink.isEmpty()) {
      delivery.localAddresses(sources);
    }
    return true;
  }

  /**
   * Updates the router and the metrics after delivery has applied a new assignment. Called on one
   * thread.
   */
  private void applyAssignment(NodeAssignment assignment) {
    if (assignment.version() != documentVersion) {
      documentVersion = assignment.version();
      router = new Router(assignment.settings().zones());
      nodeMetrics.zones(assignment.settings().zones().keySet());
      hooks.apply(assignment.settings());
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
    notificationSender.close();
    background.stop();
    api.endStreams();
    webhooks.stop();
    quotaMonitor.close();
    CompletableFuture<Void> httpServers =
        http.map(HttpServers::closeAsync).orElseGet(() -> CompletableFuture.completedFuture(null));
    try {
      queue.stopAccepting();
      // In parallel to the sessions: a session that waits for the queue does not need delivery.
      var deliveryStopped = delivery.stop(DELIVERY_GRACE);
      long sessionsEnd = System.nanoTime() + SESSIONS_GRACE.toNanos();
      for (SmtpListener listener : smtp) {
        var _ = listener.stopAccepting(Duration.ZERO); // All listeners share SESSIONS_GRACE.
      }
      for (SmtpListener listener : smtp) {
        if (!listener.stopAccepting(Duration.ofNanos(sessionsEnd - System.nanoTime()))) {
          LOG.warn("SMTP sessions still open after the grace period, closing them");
        }
        listener.close();
      }
      deliveryStopped.join();
      if (!queue.awaitConfirmed(REPORT_GRACE)) {
        LOG.warn("unreported outcomes stay in the journal count={}", queue.unconfirmedOutcomes());
      }
      background.close();
      webhooks.close();
      queue.handOverLeadership(LEADERSHIP_GRACE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    queue.close();
    tasks.close();
    httpServers.join();
    api.close();
    hooks.close();
    access.close();
    metrics.close();
    token.close();
    dataLock.close();
  }
}
