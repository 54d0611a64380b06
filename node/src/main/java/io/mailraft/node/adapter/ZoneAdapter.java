package io.mailraft.node.adapter;

import io.mailraft.admin.document.RuleVersions;
import io.mailraft.api.link.Explain;
import io.mailraft.api.link.Explained;
import io.mailraft.api.link.NodeAnswer;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ReceiverProfiles;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.ClaimDemandListener;
import io.mailraft.delivery.SendPermits;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.delivery.engine.DeliveryEngine;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.queue.Queue;
import io.mailraft.queue.control.Assignments;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.grants.SlotSpacing;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.DeliveryId;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Adapter for zones between the queue and delivery. Passes the assignment of this node to delivery,
 * and requests for send permits and claims to the queue.
 */
public final class ZoneAdapter implements Queue.Host, SendPermits, ClaimDemandListener {
  /**
   * Interval of retries for a warm-up whose daily sends are used up. The next day has a new
   * counter.
   */
  private static final long NEW_DAY_SECONDS = 30;

  private static final SmtpReply ORDERED =
      SmtpReply.of(451, "4.3.5", "An operator has changed the delivery");

  private final String self;
  private final Optional<HostPort> sink;
  private final Supplier<Queue> queue;
  private final Supplier<DeliveryEngine> delivery;
  private final Consumer<NodeAssignment> onApplied;
  private final DeliveryDiagnostics diagnostics;
  private final NodeAnswers answers;

  /** Used by the thread of the assignments. */
  private SuspendedTargets suspendedTargets = SuspendedTargets.NONE;

  /**
   * @param self name of this node
   * @param sink next hop of all mail, instead of those that the cluster document defines
   * @param queue not called before the queue is started
   * @param delivery not called before the queue is started
   * @param onApplied called with an assignment after delivery has applied it
   */
  public ZoneAdapter(
      String self,
      Optional<HostPort> sink,
      Supplier<Queue> queue,
      Supplier<DeliveryEngine> delivery,
      Consumer<NodeAssignment> onApplied) {
    this.self = self;
    this.sink = sink;
    this.queue = queue;
    this.delivery = delivery;
    this.onApplied = onApplied;
    this.diagnostics = new DeliveryDiagnostics(queue, delivery, InstantSource.system());
    this.answers = new NodeAnswers(queue, delivery, diagnostics);
  }

  @Override
  public ClusterDocumentSettings override(ClusterDocumentSettings settings) {
    return sink.map(settings::withNextHop).orElse(settings);
  }

  @Override
  public void onAssignment(NodeAssignment assignment) {
    Map<String, ZoneAssignment> zones = new HashMap<>();
    assignment.settings().zones().forEach((name, zone) -> zones.put(name, plan(assignment, zone)));
    delivery.get().excludeSources(assignment.assignments().excludedAddresses());
    if (assignment.targets() != suspendedTargets) {
      suspendedTargets = assignment.targets();
      delivery.get().suspend(new SuspensionAdapter(suspendedTargets, queue.get().suspensions()));
    }
    delivery.get().follow(RefusalAdapter.actions(assignment, self));
    delivery.get().zones(zones);
    onApplied.accept(assignment);
  }

  private ZoneAssignment plan(NodeAssignment assignment, ZoneConfig zone) {
    Optional<Assignments.Share> share = assignment.assignments().share(zone.name(), self);
    return new ZoneAssignment(
        zone,
        assignment.connections().getOrDefault(zone.name(), 0),
        share.map(Assignments.Share::sources).orElse(List.of()),
        sourcesOfOthers(
            assignment, zone.name(), share.map(Assignments.Share::sources).orElse(List.of())),
        assignment
            .settings()
            .receivers(
                zone,
                ReceiverProfiles.of(RuleVersions.common(queue.get().cluster().nodes().values())),
                RefusalAdapter.actions(assignment, self)),
        assignment.part()::applyAsInt,
        assignment.settings().blocklistPause());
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
  public boolean isAssignmentApplied() {
    return delivery.get().isWithinAssignments();
  }

  @Override
  public void returnClaims(Set<DeliveryId> claims) {
    delivery
        .get()
        .returnWaiting(
            claim ->
                !claim.isProbe()
                    && claims.contains(
                        new DeliveryId(MessageId.parse(claim.messageId()), claim.seq())),
            ORDERED);
  }

  @Override
  public int take(List<String> counters, int most) {
    return queue.get().sends().take(today(counters), most);
  }

  @Override
  public boolean ready(List<String> counters) {
    return queue.get().sends().slots().ready(today(counters));
  }

  @Override
  public void await(List<String> counters, int sends, Runnable room) {
    List<String> dated = today(counters);
    if (dated.equals(counters)) {
      queue.get().sends().await(counters, sends, room);
      return;
    }
    // The daily sends of a warm-up may be used up. The next day has a new counter, so retry later.
    AtomicBoolean called = new AtomicBoolean();
    Runnable once =
        () -> {
          if (called.compareAndSet(false, true)) {
            room.run();
          }
        };
    queue.get().sends().await(dated, sends, once);
    CompletableFuture.delayedExecutor(NEW_DAY_SECONDS, TimeUnit.SECONDS)
        .execute(
            () -> {
              if (!called.get()) {
                queue.get().sends().forget(dated);
                once.run();
              }
            });
  }

  @Override
  public boolean spent(String warmUpCounter) {
    return queue.get().sends().slots().spent(today(List.of(warmUpCounter)).getFirst());
  }

  /** Returns the counters, with the current date appended to those of warm-ups. */
  private static List<String> today(List<String> counters) {
    for (String counter : counters) {
      if (counter.startsWith(Throttle.WARM_UP)) {
        // Wall clock, because warm-up limits are per calendar day. The leader checks the date too.
        Instant now = Instant.now();
        return counters.stream()
            .map(each -> each.startsWith(Throttle.WARM_UP) ? SlotSpacing.dated(each, now) : each)
            .toList();
      }
    }
    return counters;
  }

  @Override
  public void zoneDemand(String zone, int claims) {
    queue.get().setZoneDemand(zone, claims);
  }

  @Override
  public void limitDomain(String zone, String domain, int claims) {
    queue.get().limitDomain(zone, domain, claims);
  }

  @Override
  public void unlimitDomain(String zone, String domain) {
    queue.get().unlimitDomain(zone, domain);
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
