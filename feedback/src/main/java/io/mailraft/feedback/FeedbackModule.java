package io.mailraft.feedback;

import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.api.log.Envelope;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.feedback.ReportSettings;
import io.mailraft.config.feedback.TrustedReporters;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.config.rewriting.SrsSettings;
import io.mailraft.delivery.dkim.SignatureVerifier;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.feedback.notification.DomainRights;
import io.mailraft.feedback.notification.NotificationSender;
import io.mailraft.feedback.quota.QuotaMonitor;
import io.mailraft.feedback.report.ComplaintEndpoint;
import io.mailraft.feedback.report.ReportMetrics;
import io.mailraft.feedback.report.ReportProcessor;
import io.mailraft.feedback.report.ReportRecipients;
import io.mailraft.feedback.report.ReportRecorder;
import io.mailraft.feedback.report.ReportSubmission;
import io.mailraft.feedback.report.ReporterCheck;
import io.mailraft.feedback.report.SignedReturnPaths;
import io.mailraft.feedback.unsubscribe.UnsubscribeLinks;
import io.mailraft.feedback.unsubscribe.UnsubscribeService;
import io.mailraft.feedback.unsubscribe.UnsubscriptionRecorder;
import io.mailraft.ingress.HttpApi;
import io.mailraft.ingress.IngressModule;
import io.mailraft.ingress.submission.ZoneChooser;
import io.mailraft.policy.NodeContext;
import io.mailraft.policy.PolicyModule;
import io.mailraft.policy.srs.SrsSenders;
import io.mailraft.queue.QueueFeedback;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.security.SecurityModule;
import io.mailraft.security.account.Reservations;
import io.mailraft.security.auth.Authenticator;
import io.mailraft.security.domain.DkimKeySelector;
import io.mailraft.security.domain.DomainStore;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Creates, starts and stops the parts of a node that report the results of mail to its senders. */
public final class FeedbackModule {
  private final NodeContext context;
  private final DomainStore domains;
  private final Predicate<Envelope> isSenderGone;
  private final SignedReturnPaths returnPaths;
  private final SrsSenders forwardedSenders;
  private final QuotaMonitor quotaMonitor;
  private final ZoneChooser sharedZones;
  private final NotificationSender notifications;
  private final ReportRecorder reports;
  private final ReporterCheck reporters;
  private final ReportMetrics reportMetrics;
  private final UnsubscribeLinks unsubscribeLinks;
  private final UnsubscribeService unsubscribeService;

  /**
   * Creates the parts.
   *
   * @param returnPaths return paths that delivery uses; this module starts their task
   */
  public FeedbackModule(
      NodeContext context,
      SecurityModule security,
      PolicyModule policy,
      SignedReturnPaths returnPaths,
      DkimKeySelector signingKeys,
      DnsResolver dns) {
    this.domains = security.domains().store();
    DomainRights rights = signingKeys::hasRight;
    this.isSenderGone =
        message ->
            policy.access().accounts().isCertainlyRemoved(message.getUser())
                || rights.hasLostDomain(message);
    this.context = context;
    this.returnPaths = returnPaths;
    this.forwardedSenders = policy.forwardedSenders();
    QueueFeedback queue = context.queue();
    InstantSource clock = context.clock();
    this.quotaMonitor = new QuotaMonitor(queue, clock);
    Authenticator accounts = policy.access().authenticator();
    // Notifications and forwarded reports stay out of the zones of other accounts.
    this.sharedZones =
        submission ->
            context
                .router()
                .get()
                .route(
                    submission.ofAccount(
                        submission.ownZone(),
                        accounts.reservations().orElse(Reservations.NONE)::isOpen));
    this.notifications =
        new NotificationSender(
            queue,
            context.config(),
            sharedZones,
            forwardedSenders::isForwarded,
            rights,
            clock,
            context.metrics());
    this.reports = new ReportRecorder(queue, context.replies(), policy.automaticSuppression());
    this.reporters = new ReporterCheck(SignatureVerifier.of(dns, clock));
    this.reportMetrics = new ReportMetrics(context.metrics());
    this.unsubscribeLinks =
        new UnsubscribeLinks(
            queue::settings, security.secrets(), policy.automaticSuppression(), clock);
    this.unsubscribeService =
        new UnsubscribeService(
            unsubscribeLinks,
            new UnsubscriptionRecorder(queue, policy.automaticSuppression()),
            () -> queue.cluster().isRestoring());
  }

  /**
   * Adds the SMTP listener for bounces and complaints, if the settings have one.
   *
   * @param uploads uploads of the reports that are forwarded
   * @throws IOException if the certificate of the listener cannot be used
   */
  public void addReportListener(IngressModule ingress, MessageSubmission uploads)
      throws IOException {
    Optional<SmtpConfig> listener = context.config().reportListener();
    if (listener.isPresent()) {
      ReportProcessor processor =
          new ReportProcessor(
              this::reportSettings,
              returnPaths,
              forwardedSenders,
              context.queue(),
              reports,
              reporters,
              reportMetrics,
              sharedZones,
              isSenderGone);
      ingress.addReportListener(
          listener.get(),
          new ReportSubmission(uploads, processor),
          new ReportRecipients(
              this::reportSettings,
              returnPaths,
              forwardedSenders,
              domains::isReturnPathDomain,
              listener.get().postmaster()));
    }
  }

  private Optional<ReportSettings> reportSettings() {
    return context
        .queue()
        .settings()
        .flatMap(document -> document.reports().or(() -> srsDomain(document)));
  }

  /** Each domain that receives mail needs a postmaster (RFC 5321 4.5.1), also the one of SRS. */
  private Optional<ReportSettings> srsDomain(ClusterDocumentSettings document) {
    String postmaster =
        document
            .notifications()
            .postmaster()
            .orElseGet(() -> context.config().smtp().getFirst().postmaster());
    return document
        .rewriting()
        .srs()
        .map(SrsSettings::domain)
        .filter(domain -> !postmaster.endsWith("@" + domain))
        .map(domain ->
            new ReportSettings(
                domain,
                postmaster,
                List.of(),
                false,
                ReportSettings.QUEUED_BYTES_DEFAULT,
                TrustedReporters.NONE));
  }

  /** Registers the HTTP call for complaints with a server. */
  public void register(ServerBuilder server, HttpApi api) {
    ComplaintEndpoint.register(server, api.shared(), reports);
  }

  /** Returns the part of the path of claims that adds the fields for one-click unsubscribe. */
  public UnsubscribeLinks unsubscribeLinks() {
    return unsubscribeLinks;
  }

  /** Returns the service of the listener for unsubscriptions. */
  public UnsubscribeService unsubscribeService() {
    return unsubscribeService;
  }

  /**
   * Reads the keys of return paths and unsubscribe links. Call after the node has joined, and
   * before it accepts mail.
   */
  public void startKeys() {
    context.queue().changes().addDerivedState(returnPaths::refresh);
    context.queue().changes().addDerivedState(unsubscribeLinks::refresh);
    returnPaths.start(context.tasks());
    unsubscribeLinks.start(context.tasks());
  }

  /** Starts events about quotas, and notifications. The node must have joined. */
  public void start() {
    quotaMonitor.start();
    notifications.start(context.tasks());
  }

  /** Begins to stop all parts. Does not wait. */
  public void stop() {
    notifications.close();
    quotaMonitor.close();
  }
}
