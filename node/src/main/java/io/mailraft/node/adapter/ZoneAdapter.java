package io.mailraft.node.adapter;

import io.mailraft.admin.diagnose.DeliveryDiagnostics;
import io.mailraft.admin.diagnose.NodeAnswers;
import io.mailraft.admin.document.RuleVersions;
import io.mailraft.api.link.Explain;
import io.mailraft.api.link.Explained;
import io.mailraft.api.link.NodeAnswer;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ReceiverProfiles;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.delivery.engine.ConnectionBudget;
import io.mailraft.delivery.engine.DeliveryEngine;
import io.mailraft.events.log.DeliveryLog;
import io.mailraft.ingress.submission.RefusedSubmissions;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.policy.poison.DeliveryWork;
import io.mailraft.queue.Queue;
import io.mailraft.queue.control.Assignments;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.runtime.health.HealthChecks;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Adapter that passes the assignment of this node, and questions about its mail, to delivery. */
public final class ZoneAdapter implements Queue.Host {
  private static final SmtpReply OPERATION_WAITS =
      SmtpReply.of(451, "4.3.5", "An operator has changed the delivery");

  private final String self;
  private final Optional<HostPort> sink;
  private final Queue queue;
  private final DeliveryEngine delivery;
  private final DeliveryWork work;
  private final NextHopAdapter nextHops;
  private final Consumer<NodeAssignment> onApplied;
  private final DeliveryDiagnostics diagnostics;
  private final NodeAnswers answers;
  private final ConnectionBudget budget = ConnectionBudget.ofProcess();

  /** Used by the thread of the assignments. */
  private SuspendedTargets suspendedTargets = SuspendedTargets.NONE;

  private long version;

  /**
   * @param self name of this node
   * @param sink next hop of all mail, instead of those that the cluster document defines
   * @param work reports the crash of the previous process
   * @param onApplied called with an assignment after delivery has applied it
   */
  public ZoneAdapter(
      String self,
      Optional<HostPort> sink,
      Queue queue,
      DeliveryEngine delivery,
      DeliveryWork work,
      DeliveryLog log,
      RefusedSubmissions refused,
      HealthChecks checks,
      NextHopAdapter nextHops,
      Consumer<NodeAssignment> onApplied) {
    this.nextHops = nextHops;
    this.work = work;
    this.self = self;
    this.sink = sink;
    this.queue = queue;
    this.delivery = delivery;
    this.onApplied = onApplied;
    this.diagnostics = new DeliveryDiagnostics(queue, delivery, InstantSource.system());
    this.answers = new NodeAnswers(queue, delivery, diagnostics, log, refused, checks);
  }

  @Override
  public ClusterDocumentSettings override(ClusterDocumentSettings settings) {
    return sink.map(settings::withNextHop).orElse(settings);
  }

  @Override
  public void onAssignment(NodeAssignment assignment) {
    Map<String, ZoneAssignment> zones = new HashMap<>();
    assignment.settings().zones().forEach((name, zone) -> zones.put(name, plan(assignment, zone)));
    delivery.excludeSources(assignment.assignments().excludedAddresses());
    boolean hasChanged =
        assignment.version() != version || assignment.targets() != suspendedTargets;
    version = assignment.version();
    if (assignment.targets() != suspendedTargets) {
      suspendedTargets = assignment.targets();
      delivery.suspend(new SuspensionAdapter(suspendedTargets, queue.suspensions()));
    }
    delivery.follow(RefusalAdapter.actions(assignment, self));
    nextHops.follow(assignment.settings());
    delivery.zones(zones);
    if (hasChanged) {
      delivery.forgetFailures();
    }
    onApplied.accept(assignment);
  }

  private ZoneAssignment plan(NodeAssignment assignment, ZoneConfig zone) {
    Optional<Assignments.Share> share = assignment.assignments().share(zone.name(), self);
    return new ZoneAssignment(
        zone,
        connections(assignment, zone),
        share.map(Assignments.Share::sources).orElse(List.of()),
        sourcesOfOthers(
            assignment, zone.name(), share.map(Assignments.Share::sources).orElse(List.of())),
        assignment
            .settings()
            .receivers(
                zone,
                ReceiverProfiles.of(RuleVersions.common(queue.cluster().nodes().values())),
                RefusalAdapter.actions(assignment, self)),
        assignment.part()::applyAsInt,
        assignment.settings().blocklistPause(),
        assignment.assignments().senders(zone.name()));
  }

  /** In a zone without a limit, the shares express only the weights of the nodes. */
  private int connections(NodeAssignment assignment, ZoneConfig zone) {
    int share = assignment.connections().getOrDefault(zone.name(), 0);
    if (!zone.isUnlimited() || share == 0) {
      return share;
    }
    int largest =
        assignment.assignments().zones().getOrDefault(zone.name(), List.of()).stream()
            .mapToInt(Assignments.Share::connections)
            .reduce(share, Math::max);
    long zones =
        assignment.settings().zones().values().stream().filter(ZoneConfig::isUnlimited).count();
    return budget.ofZone((int) zones, (double) share / largest);
  }

  /** Returns the sources of a zone's pool that other nodes own and this node does not. */
  private List<PoolSource> sourcesOfOthers(
      NodeAssignment assignment, String zone, List<PoolSource> own) {
    return assignment.assignments().zones().getOrDefault(zone, List.of()).stream()
        .filter(share -> !share.node().equals(self) && share.connections() > 0)
        .flatMap(share -> share.sources().stream())
        .filter(source -> !own.contains(source))
        .distinct()
        .toList();
  }

  @Override
  public void beforeJoin() {
    work.reportCrash();
  }

  @Override
  public boolean isAssignmentApplied() {
    return delivery.isWithinAssignments();
  }

  @Override
  public void returnClaims(Set<DeliveryId> claims) {
    delivery.returnWaiting(
        claim ->
            !claim.isProbe()
                && claims.contains(new DeliveryId(MessageId.parse(claim.messageId()), claim.seq())),
        OPERATION_WAITS);
  }

  @Override
  public CompletableFuture<NodeAnswer> answer(NodeQuestion question) {
    return answers.answer(question);
  }

  @Override
  public CompletableFuture<Explained> explain(Explain question) {
    return diagnostics.explain(question);
  }
}
