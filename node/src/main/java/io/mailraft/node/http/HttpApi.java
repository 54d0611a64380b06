package io.mailraft.node.http;

import com.linecorp.armeria.server.ServerBuilder;
import io.grpc.ServerServiceDefinition;
import io.mailraft.admin.check.DomainCheck;
import io.mailraft.admin.http.AdminJsonApi;
import io.mailraft.admin.http.DomainCheckEndpoint;
import io.mailraft.config.MailraftConfig;
import io.mailraft.feedback.report.ComplaintEndpoint;
import io.mailraft.feedback.report.ReportRecorder;
import io.mailraft.ingress.http.resend.ResendApi;
import io.mailraft.ingress.http.server.BlockingCalls;
import io.mailraft.ingress.http.submission.HttpAcceptMetrics;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.ingress.http.submission.SuppressionAccess;
import io.mailraft.ingress.http.v1.V1Api;
import io.mailraft.ingress.http.v1.events.EventsApi;
import io.mailraft.ingress.http.zonemta.ZoneMtaApi;
import io.mailraft.mail.spool.HeapBudget;
import io.mailraft.mail.spool.Spool;
import io.mailraft.policy.access.AccessControl;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.policy.suppression.SuppressionList;
import io.mailraft.queue.Queue;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.router.Router;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;

/** All API calls of the HTTP listener, and the resources that they share. */
public final class HttpApi implements AutoCloseable {
  /** Heap that a typical request needs in addition to its share of the heap budget, in bytes. */
  private static final long REQUEST_BYTES = 512 << 10;

  private static final int CONCURRENT_MIN = 16;
  private static final int CONCURRENT_MAX = 4096;

  /** Limit of open pages of the web console. */
  private static final int LIVE_STREAMS_MAX = 100;

  private final HeapBudget budget;
  private final BlockingCalls calls;
  private final BlockingCalls liveStreams;
  private final SubmissionEndpoints shared;
  private final DomainCheck check;
  private final ReportRecorder reports;
  private final ZoneMtaApi zoneMta;
  private final V1Api v1;
  private final EventsApi events;
  private final ResendApi resend;
  private volatile boolean open;

  /**
   * Creates the calls.
   *
   * @param uploads uploads of messages to the queue
   * @param router current routing rules and zones
   * @param budget heap for parsed parts of requests, except message content
   * @param spool storage for large requests
   * @param hooks returns the current hooks, which the caller closes
   * @param access accounts, and the hook that is called for each message
   * @param check check of sender domains
   */
  public HttpApi(
      MailraftConfig config,
      Queue queue,
      MessageSubmission uploads,
      Supplier<Router> router,
      InstantSource clock,
      MeterRegistry metrics,
      HeapBudget budget,
      Spool spool,
      Supplier<HookChain> hooks,
      AccessControl access,
      DomainCheck check,
      SuppressionList suppressions,
      ReportRecorder reports,
      SuppressionAccess.Audit audit) {
    this.budget = budget;
    this.check = check;
    this.reports = reports;
    long heap = Runtime.getRuntime().maxMemory();
    HttpSubmissionContext context =
        HttpSubmissionContext.of(
            config,
            uploads,
            submission -> router.get().route(submission),
            clock,
            budget,
            hooks,
            access,
            new HttpAcceptMetrics(metrics));
    calls =
        new BlockingCalls(
            Math.clamp(heap / REQUEST_BYTES, CONCURRENT_MIN, CONCURRENT_MAX),
            context.stallTimeout(),
            context.requestTimeout(),
            budget);
    liveStreams =
        new BlockingCalls(
            LIVE_STREAMS_MAX, context.stallTimeout(), context.requestTimeout(), budget);
    shared =
        new SubmissionEndpoints(
            calls,
            context,
            spool,
            () -> open,
            new QueueAccess(queue, config.http(), config.access().knowsAccounts()));
    SuppressionAccess suppressionAccess =
        new SuppressionAccess(
            suppressions,
            shared.access().cursors(),
            config.access().knowsAccounts(),
            access::hasAccounts,
            audit);
    zoneMta = new ZoneMtaApi(shared, router, suppressionAccess);
    v1 = new V1Api(shared, router, suppressionAccess);
    events = new EventsApi(shared, queue::cluster);
    resend = new ResendApi(shared);
  }

  /**
   * Registers the calls with a server.
   *
   * @param adminServices services of the admin API, for callers with an account
   */
  public void register(ServerBuilder server, List<ServerServiceDefinition> adminServices) {
    AdminJsonApi admin = new AdminJsonApi(adminServices, budget, liveStreams);
    admin.register(server);
    zoneMta.register(server);
    v1.register(server, admin.openApi()::addTo);
    ComplaintEndpoint.register(server, shared, reports);
    DomainCheckEndpoint.register(server, shared, check);
    events.register(server);
    resend.register(server);
  }

  /**
   * Starts to serve calls. Called after the node has joined its cluster and loaded its zones. Until
   * then every call gets 503.
   */
  public void open() {
    open = true;
  }

  /** Closes the event streams. Their clients reconnect to another node. */
  public void endStreams() {
    events.close();
    liveStreams.close();
  }

  /** Interrupts running requests. */
  @Override
  public void close() {
    calls.close();
  }
}
