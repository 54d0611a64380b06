package io.mailraft.ingress;

import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.events.EventsModule;
import io.mailraft.http.server.BlockingCalls;
import io.mailraft.ingress.http.mailgun.MailgunApi;
import io.mailraft.ingress.http.resend.ResendApi;
import io.mailraft.ingress.http.ses.SesApi;
import io.mailraft.ingress.http.ses.SesAuthenticator;
import io.mailraft.ingress.http.submission.Audit;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.ingress.http.submission.SuppressionAccess;
import io.mailraft.ingress.http.v1.AccountEndpoint;
import io.mailraft.ingress.http.v1.AccountWebhookEndpoints;
import io.mailraft.ingress.http.v1.KeyEndpoints;
import io.mailraft.ingress.http.v1.SelfService;
import io.mailraft.ingress.http.v1.V1Api;
import io.mailraft.ingress.http.v1.events.EventsApi;
import io.mailraft.ingress.http.zonemta.ZoneMtaApi;
import io.mailraft.ingress.submission.SubmissionPath;
import io.mailraft.policy.NodeContext;
import io.mailraft.policy.PolicyModule;
import io.mailraft.queue.QueueMessages;
import io.mailraft.runtime.memory.HeapShare;
import io.mailraft.security.auth.AccessControl;
import java.util.function.UnaryOperator;

/**
 * The calls of the HTTP listener that submit and list mail, and the resources that all calls share.
 */
public final class HttpApi implements AutoCloseable {

  /** Limit of open pages of the web console. */
  private static final int LIVE_STREAMS_MAX = 100;

  private final QueueMessages queue;
  private final BlockingCalls calls;
  private final BlockingCalls liveStreams;
  private final SubmissionEndpoints shared;
  private final ZoneMtaApi zoneMta;
  private final V1Api v1;
  private final EventsApi events;
  private final ResendApi resend;
  private final MailgunApi mailgun;
  private final SesApi ses;
  private final SesAuthenticator signatures;
  private final SelfService selfService;
  private volatile boolean open;

  HttpApi(NodeContext node, PolicyModule policy, SubmissionPath path, Audit audit) {
    MailraftConfig config = node.config();
    queue = node.queue();
    AccessControl access = policy.access();
    HttpSubmissionContext context = HttpSubmissionContext.of(config, path, access);
    calls =
        new BlockingCalls(
            HeapShare.HTTP_REQUESTS.capacity(2 * BlockingCalls.REQUEST_BYTES),
            context.callSettings());
    liveStreams = new BlockingCalls(LIVE_STREAMS_MAX, context.callSettings());
    shared =
        new SubmissionEndpoints(
            calls,
            context,
            policy.spool(),
            () -> open,
            new QueueAccess(
                queue, config.http(), access.authenticator()::hasExternalAccounts, audit));
    SuppressionAccess suppressionAccess =
        new SuppressionAccess(
            policy.suppressionList(),
            policy.suppressionAccounts(),
            shared.access().cursors(),
            access.authenticator()::hasExternalAccounts,
            access::hasAccounts);
    zoneMta = new ZoneMtaApi(shared, node.router(), suppressionAccess);
    v1 = new V1Api(shared, node.router(), suppressionAccess);
    events = new EventsApi(shared, queue::cluster);
    resend = new ResendApi(shared);
    mailgun = new MailgunApi(shared, suppressionAccess);
    signatures = new SesAuthenticator(shared, access);
    selfService =
        new SelfService(
            shared,
            access.accounts(),
            () -> queue.settings().orElse(ClusterDocumentSettings.NONE).selfService());
    ses = new SesApi(shared, queue, suppressionAccess, selfService);
  }

  /**
   * Registers the calls with a server.
   *
   * @param adminCalls adds the calls of the admin API to the OpenAPI document
   */
  public void register(ServerBuilder server, UnaryOperator<String> adminCalls) {
    zoneMta.register(server);
    v1.register(server, adminCalls);
    events.register(server);
    resend.register(server);
    mailgun.register(server);
    ses.register(server);
    signatures.register(server);
    KeyEndpoints.register(server, selfService);
    AccountEndpoint.register(server, shared, queue);
  }

  /** Returns the common parts of the calls with which accounts manage their keys and webhooks. */
  public SelfService selfService() {
    return selfService;
  }

  /** Registers the calls for the webhooks of accounts with a server. */
  public void registerWebhooks(ServerBuilder server, EventsModule events) {
    AccountWebhookEndpoints.register(
        server, selfService, events.accountWebhooks(), events.webhookControl());
  }

  /** Returns what the calls of other modules share with these calls. */
  public SubmissionEndpoints shared() {
    return shared;
  }

  /** Returns the threads of the streams that pages of the web console keep open. */
  public BlockingCalls liveStreams() {
    return liveStreams;
  }

  /**
   * Starts to serve calls. Called after the node has joined its cluster and loaded its zones. Until
   * then every call gets 503.
   */
  void open() {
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
    signatures.close();
    calls.close();
  }
}
