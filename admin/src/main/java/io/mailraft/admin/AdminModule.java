package io.mailraft.admin;

import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.admin.account.AccountChanges;
import io.mailraft.admin.account.AccountRemovals;
import io.mailraft.admin.audit.AuditEntries;
import io.mailraft.admin.call.NodeQuestions;
import io.mailraft.admin.call.ProblemMessages;
import io.mailraft.admin.diagnose.DeliveryProbes;
import io.mailraft.admin.diagnose.ReceiverLookup;
import io.mailraft.admin.diagnose.RecipientProbe;
import io.mailraft.admin.diagnose.RefusedSubmissionsEndpoint;
import io.mailraft.admin.document.ClusterNotices;
import io.mailraft.admin.document.RewritingRpc;
import io.mailraft.admin.domain.DkimKeyService;
import io.mailraft.admin.domain.DomainEndpoints;
import io.mailraft.admin.domain.DomainService;
import io.mailraft.admin.domain.DomainViews;
import io.mailraft.admin.domain.check.DomainCheck;
import io.mailraft.admin.domain.check.DomainMonitor;
import io.mailraft.admin.domain.check.DomainRecords;
import io.mailraft.admin.domain.check.HeloNames;
import io.mailraft.admin.domain.check.SendingPlans;
import io.mailraft.admin.http.AdminJsonApi;
import io.mailraft.admin.problem.ProblemFinder;
import io.mailraft.admin.traffic.StatisticsService;
import io.mailraft.admin.traffic.TestMessages;
import io.mailraft.admin.traffic.TrafficService;
import io.mailraft.config.problem.Setting;
import io.mailraft.delivery.engine.DeliveryEngine;
import io.mailraft.events.EventsModule;
import io.mailraft.events.log.DeliveryLog;
import io.mailraft.events.webhook.WebhookControl;
import io.mailraft.ingress.HttpApi;
import io.mailraft.ingress.http.SessionCalls;
import io.mailraft.ingress.http.SingleSignOnCalls;
import io.mailraft.ingress.submission.SubmissionRules;
import io.mailraft.policy.NodeContext;
import io.mailraft.policy.PolicyModule;
import io.mailraft.policy.srs.SrsSenders;
import io.mailraft.queue.Queue;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.security.SecurityModule;
import io.mailraft.security.acme.AcmeOrders;
import io.mailraft.security.auth.Authenticator;
import io.mailraft.security.auth.OpenIdClient;
import io.mailraft.security.domain.DomainVerifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Creates and starts the admin API, the web console and the checks of sender domains. */
public final class AdminModule {
  private final NodeContext context;
  private final Queue queue;
  private final SecurityModule security;
  private final PolicyModule policy;
  private final WebhookControl webhooks;
  private final DeliveryLog deliveryLog;
  private final DeliveryEngine delivery;
  private final String version;
  private final Optional<String> optionNotice;
  private final AuditEntries audit;
  private final RecipientProbe recipientProbe;
  private final DomainVerifier domainVerifier;
  private final DomainViews domainViews;
  private final DomainMonitor domainMonitor;
  private final ClusterNotices clusterNotices;
  private final BackupHistory backupHistory;
  private final OpenIdClient openId;
  private final AcmeOrders acmeOrders;
  private final AccountRemovals accountRemovals;

  /**
   * Creates the parts that the services share.
   *
   * @param probes receives the outcomes of the delivery engine
   * @param version version of this build
   * @param optionNotice notice for {@code mailraft status} about an option of the node's command
   *     line
   */
  public AdminModule(
      NodeContext context,
      SecurityModule security,
      PolicyModule policy,
      EventsModule events,
      DeliveryEngine delivery,
      DeliveryProbes probes,
      String version,
      Optional<String> optionNotice) {
    this.context = context;
    this.queue = context.queue();
    this.security = security;
    this.policy = policy;
    this.webhooks = events.webhookControl();
    this.deliveryLog = events.deliveryLog();
    this.delivery = delivery;
    this.version = version;
    this.optionNotice = optionNotice;
    this.audit = new AuditEntries(queue.entries(), context.clock(), context.node());
    this.recipientProbe =
        new RecipientProbe(context.node(), probes, delivery, queue, context.router());
    queue.expectedReceivers().use(new ReceiverLookup(queue, delivery::route));
    HeloNames heloNames = new HeloNames(context.node(), context.helo(), queue.entries());
    Authenticator accounts = policy.access().authenticator();
    SendingPlans plans =
        new SendingPlans(
            queue, context.router(), heloNames, security.domains(), accounts::accounts);
    DomainCheck domainCheck = DomainCheck.of(delivery::authoritativeLookups, plans);
    String reportHost =
        context.config().reportListener().orElse(context.config().smtp().getFirst()).hostname();
    this.domainVerifier =
        new DomainVerifier(
            security.domains(),
            delivery::authoritativeLookups,
            policy.access().accounts()::isCertainlyRemoved,
            queue,
            context.clock());
    this.domainMonitor =
        new DomainMonitor(domainCheck, heloNames, queue, context.clock(), context.metrics());
    this.domainViews =
        new DomainViews(
            security.domains().store(),
            new DomainRecords(delivery::authoritativeLookups, plans, reportHost),
            domainCheck,
            domainMonitor,
            domainVerifier,
            accounts);
    this.backupHistory =
        new BackupHistory(queue.entries(), security.domains().store(), context.metrics());
    this.accountRemovals =
        new AccountRemovals(
            queue, policy.access(), security.domains(), policy.suppressionList(), context.clock());
    this.openId = new OpenIdClient(context.httpClients(), security.secrets());
    this.acmeOrders =
        new AcmeOrders(context.config(), queue, security.secrets(), context.httpClients());
    this.clusterNotices =
        new ClusterNotices(version, queue, policy.access().authenticator()::accounts);
  }

  /** Returns the audit log. */
  public AuditEntries audit() {
    return audit;
  }

  /** Returns the check of the DNS records of domains. */
  public DomainVerifier domainVerifier() {
    return domainVerifier;
  }

  /** Adds the sender domain of a message to those that are checked daily. Does not block. */
  public void onSenderDomain(String domain) {
    domainMonitor.onUse(domain);
  }

  /**
   * Creates the services of the admin API.
   *
   * @param settings returns the settings of the node that are in force
   * @param uploads uploads of test messages
   */
  public AdminServices createServices(
      Supplier<List<Setting>> settings, MessageSubmission uploads, SubmissionRules rules) {
    BackupService backups =
        new BackupService(
            context.config(),
            queue,
            security.secretsKey(),
            security.keyAgreement(),
            context.clock(),
            version,
            backupHistory,
            audit);
    TrafficService traffic =
        new TrafficService(
            queue,
            delivery,
            context.router(),
            new ProblemFinder(queue, webhooks, domainMonitor, this::problems, context.clock())
                ::find,
            new TestMessages(
                context.config(),
                uploads,
                rules,
                context.router(),
                policy.hooks()::acquire,
                policy.access(),
                context.clock()),
            context.clock());
    return new AdminServices(
        List.of(
            new ClusterService(
                context.config(),
                this::notices,
                version,
                queue,
                context.router(),
                delivery.dns()::dnssec,
                policy.access().authenticator()::accounts),
            new DocumentService(
                queue,
                settings,
                delivery::route,
                security.secrets(),
                policy.access().authenticator()::accounts),
            new DiagnosticsService(
                context.config(),
                context.router(),
                policy.access().authenticator(),
                queue.senderActions(),
                recipientProbe,
                context.replies(),
                rewritingTrial()),
            new QueueAdminService(queue, context.clock()),
            new NodeService(
                queue.drains(),
                queue.members(),
                queue.shardRecovery(),
                security.joins().tokens(),
                security.joins().rotations()),
            new SecretService(security.secrets()),
            new CertificateService(context.config(), policy.access(), security.acme(), acmeOrders),
            new DomainService(security.domains(), domainViews, policy.access().authenticator()),
            new DkimKeyService(security.domains(), domainViews),
            backups,
            new SuppressionService(policy.suppressionList(), policy.suppressionAccounts()),
            traffic,
            new StatisticsService(queue, security.feedbackIds()),
            new WarmUpService(queue.warmUps()),
            new WebhookService(webhooks, queue, context.clock()),
            new AccountService(
                policy.access().accounts(),
                policy.access().sessions(),
                audit,
                context.config(),
                new AccountChanges(
                    policy.access().accounts(),
                    queue,
                    security.domains(),
                    domainViews,
                    accountRemovals),
                accountRemovals)),
        audit,
        NodeData.of(queue));
  }

  private RewritingRpc rewritingTrial() {
    return new RewritingRpc(
        context.config().smtp().getFirst(),
        queue::settings,
        policy.hooks()::rewriting,
        document -> SrsSenders.of(document, security.secrets(), context.clock()));
  }

  private List<String> notices() {
    List<String> notices = new ArrayList<>(nodeNotices().reversed());
    notices.addAll(webhooks.problems());
    clusterNotices.problems().forEach(problem -> notices.add(problem.text()));
    return notices;
  }

  /** Returns the findings of the health checks of all nodes, and the notices as problems. */
  private List<Problem> problems(NodeQuestions.Answers answers) {
    List<Problem> own = context.health().problems();
    boolean namesNodes = queue.members().present().size() > 1;
    List<Problem> problems =
        new ArrayList<>(ProblemMessages.merge(context.node(), own, answers.sites(), namesNodes));
    problems.addAll(clusterNotices.problems());
    nodeNotices().forEach(notice -> problems.add(ClusterNotices.problem(notice)));
    return problems;
  }

  private List<String> nodeNotices() {
    return Stream.of(security.joins().rotations().notice(), optionNotice)
        .flatMap(Optional::stream)
        .toList();
  }

  private void checkWrittenFiles(Findings findings) {
    deliveryLog
        .failure()
        .map(error -> fileProblem("Cannot write the delivery log", error))
        .ifPresent(findings::add);
    queue
        .erasureProblem()
        .map(error -> fileProblem("Cannot erase deleted data", error))
        .ifPresent(findings::add);
  }

  private static Problem fileProblem(String text, String error) {
    return Problem.ofNode(Kind.FILE, Severity.WARNING, text)
        .withCause(error)
        .withRemedy(
            "check the free space and the permissions of the directory; the node tries again by itself");
  }

  /** Registers the calls of this module and of the ingress with the server of the HTTP listener. */
  public void register(ServerBuilder server, HttpApi api, AdminServices services) {
    AdminJsonApi json =
        new AdminJsonApi(services.forAccounts(), api.shared().context().heap(), api.liveStreams());
    json.register(server);
    api.register(server, json.openApi()::addTo);
    new DomainEndpoints(api, security.domains(), domainViews).register(server);
    new RefusedSubmissionsEndpoint(api.shared(), queue).register(server);
    new SessionCalls(
            policy.access().sessions(),
            (account, address) -> audit.add(account, address, "begin session", account))
        .register(server);
    new SingleSignOnCalls(policy.access().sessions(), openId, audit).register(server);
  }

  /**
   * Starts the checks of sender domains, backups and files, the cleanup of the audit log and of
   * removed accounts, and the ACME orders. The node must have joined its cluster.
   */
  public void start() {
    domainMonitor.start(context.tasks());
    audit.start(context.tasks());
    accountRemovals.start(context.tasks());
    context.health().add("backup", backupHistory::check);
    context.health().add("written-files", this::checkWrittenFiles);
    context
        .health()
        .add(
            "single-sign-on",
            findings ->
                policy
                    .access()
                    .sessions()
                    .settings()
                    .oidc()
                    .ifPresent(provider -> openId.check(provider, findings)));
    acmeOrders.start(context.tasks());
    context.health().add("acme-orders", acmeOrders::check);
  }
}
