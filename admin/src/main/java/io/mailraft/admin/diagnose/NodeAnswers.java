package io.mailraft.admin.diagnose;

import io.mailraft.admin.call.ProblemMessages;
import io.mailraft.api.link.ClaimsAnswer;
import io.mailraft.api.link.LogQuestion;
import io.mailraft.api.link.NodeAnswer;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.api.link.SiteState;
import io.mailraft.api.link.SitesAnswer;
import io.mailraft.api.link.TraceAnswer;
import io.mailraft.api.link.TraceQuestion;
import io.mailraft.api.link.TracedLine;
import io.mailraft.delivery.engine.DeliveryEngine;
import io.mailraft.delivery.status.SiteReport;
import io.mailraft.delivery.status.SiteStatus;
import io.mailraft.delivery.trace.ConversationTracer;
import io.mailraft.events.log.DeliveryLog;
import io.mailraft.ingress.submission.RefusedSubmissions;
import io.mailraft.queue.QueueStatus;
import io.mailraft.runtime.health.HealthChecks;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers to questions of the nodes, this one included, about the mail that this node sends or has
 * refused.
 */
public final class NodeAnswers {
  private static final Logger LOG = LoggerFactory.getLogger(NodeAnswers.class);

  /** Maximum number of sites in an answer. */
  private static final int SITES_MAX = 500;

  private final QueueStatus queue;
  private final DeliveryEngine delivery;
  private final DeliveryDiagnostics diagnostics;
  private final DeliveryLog log;
  private final RefusedSubmissions refused;
  private final HealthChecks checks;

  public NodeAnswers(
      QueueStatus queue,
      DeliveryEngine delivery,
      DeliveryDiagnostics diagnostics,
      DeliveryLog log,
      RefusedSubmissions refused,
      HealthChecks checks) {
    this.checks = checks;
    this.log = log;
    this.refused = refused;
    this.queue = queue;
    this.delivery = delivery;
    this.diagnostics = diagnostics;
  }

  /** Mail of one zone to a site. */
  private record ZoneSite(String zone, SiteReport report) {}

  /** Answers a question. Does not block. */
  public CompletableFuture<NodeAnswer> answer(NodeQuestion question) {
    return switch (question.getBodyCase()) {
      // On another thread, because there can be many sites.
      case SITES ->
          CompletableFuture.supplyAsync(
              () -> NodeAnswer.newBuilder().setSites(sites(question.getSites().getZone())).build(),
              task -> Thread.ofVirtual().name("node-answer").start(task));
      case REFUSED ->
          CompletableFuture.supplyAsync(
              () -> NodeAnswer.newBuilder().setRefused(refused.find(question.getRefused())).build(),
              task -> Thread.ofVirtual().name("node-answer").start(task));
      case LOG -> search(question.getLog());
      case TRACE ->
          CompletableFuture.completedFuture(
              NodeAnswer.newBuilder().setTrace(trace(question.getTrace())).build());
      case CLAIMS ->
          CompletableFuture.completedFuture(
              NodeAnswer.newBuilder()
                  .setClaims(
                      ClaimsAnswer.newBuilder()
                          .setClaims(queue.held())
                          .setNotReady(queue.notReadyReason().or(queue.health()::stall).orElse("")))
                  .build());
      // The queue answers these questions itself.
      case HEALTH, CHANGE, BODY_NOT_SET ->
          CompletableFuture.failedFuture(
              new IllegalArgumentException("this version does not know the question"));
    };
  }

  private CompletableFuture<NodeAnswer> search(LogQuestion question) {
    CompletableFuture<NodeAnswer> answer = new CompletableFuture<>();
    Thread.ofVirtual()
        .name("log-search")
        .start(() -> {
          try {
            answer.complete(NodeAnswer.newBuilder().setLog(log.search(question)).build());
          } catch (IOException | InterruptedException | RuntimeException e) {
            LOG.warn("search in the delivery log failed error=\"{}\"", e.toString());
            answer.completeExceptionally(e);
          }
        });
    return answer;
  }

  private SitesAnswer sites(String zone) {
    List<ZoneSite> sites = new ArrayList<>();
    queue
        .assignment()
        .ifPresent(assignment ->
            assignment.settings().zones().keySet().stream()
                .filter(name -> zone.isEmpty() || zone.equals(name))
                .forEach(name ->
                    delivery
                        .siteReports(name)
                        .forEach(report -> sites.add(new ZoneSite(name, report)))));
    return SitesAnswer.newBuilder()
        .setNotReady(queue.notReadyReason().orElse(""))
        .addAllProblems(ProblemMessages.ofNode(checks.problems()))
        .addAllSites(
            sites.stream()
                .sorted(
                    Comparator.comparingInt((ZoneSite site) ->
                            site.report().waiting() + site.report().connections())
                        .reversed())
                .limit(SITES_MAX)
                .map(this::state)
                .toList())
        .build();
  }

  private SiteState state(ZoneSite site) {
    SiteReport report = site.report();
    SiteState.Builder state =
        SiteState.newBuilder()
            .setZone(site.zone())
            .setSite(report.site())
            .addAllHosts(report.hosts())
            .setConnections(report.connections())
            .setConnectionsMax(report.connectionsMax())
            .setRateLimit(report.rate().orElse(""))
            .setWaiting(report.waiting());
    report.sources().stream().map(SiteStatus::source).distinct().forEach(state::addSources);
    // Mail flows if one source can be used.
    Optional<SiteStatus.Phase> phase =
        report.sources().stream()
            .map(SiteStatus::phase)
            .min(Comparator.comparing(each -> !(each instanceof SiteStatus.Ready)));
    phase.ifPresent(each ->
        state
            .setPhase(DeliveryDiagnostics.name(each))
            .setDetail(each instanceof SiteStatus.Ready ? "" : diagnostics.describe(each))
            .setSinceMillis(each.since().toEpochMilli()));
    return state.build();
  }

  private TraceAnswer trace(TraceQuestion question) {
    ConversationTracer.Lines read =
        delivery
            .tracer()
            .read(
                question.getTrace(),
                Set.copyOf(question.getHostsList()),
                question.getConversations());
    TraceAnswer.Builder answer = TraceAnswer.newBuilder().setOver(read.over());
    read.lines()
        .forEach(line ->
            answer.addLines(
                TracedLine.newBuilder()
                    .setTimeMillis(line.time().toEpochMilli())
                    .setConversation(line.conversation())
                    .setHost(line.host())
                    .setSource(line.source())
                    .setDirection(line.direction().name().toLowerCase(Locale.ROOT))
                    .setText(line.text())
                    .setLast(line.last())));
    return answer.build();
  }
}
