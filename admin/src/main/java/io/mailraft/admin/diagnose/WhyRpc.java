package io.mailraft.admin.diagnose;

import com.google.common.base.Splitter;
import io.mailraft.admin.call.TlsText;
import io.mailraft.api.admin.WaitReason;
import io.mailraft.api.admin.WaitingDelivery;
import io.mailraft.api.admin.WhyRequest;
import io.mailraft.api.admin.WhyResponse;
import io.mailraft.api.link.Explain;
import io.mailraft.api.link.Explained;
import io.mailraft.api.link.Reason;
import io.mailraft.api.log.Attempt;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredClaim;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredIncidents;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.config.value.SitePattern;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.control.Assignments;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.control.Suspension;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.control.SuspensionTarget.Kind;
import io.mailraft.queue.model.Flows;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageEvent;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.model.OpenMessage;
import io.mailraft.queue.query.DeliveryStatus;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.query.WaitEstimates;
import io.mailraft.queue.shard.IncidentTable;
import io.mailraft.runtime.shell.ShellCommand;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handler of {@code mailraft why}: explains what the deliveries of a message wait for. The state
 * comes from the replica of this node. Details come from the nodes that serve the zone or have the
 * claim, and from the leader of the shard. All of them are queried at the same time.
 */
public final class WhyRpc {
  private static final Logger LOG = LoggerFactory.getLogger(WhyRpc.class);
  private static final int DELIVERIES_MAX = 1000;

  /** Deliveries for which other nodes are queried. For all others, only the state is shown. */
  private static final int QUERIED_MAX = 20;

  private static final long NODE_TIMEOUT_MILLIS = 2000;

  /** Maximum number of paused sources that are named for a delivery. */
  private static final int PAUSES_MAX = 5;

  private final QueueAdministration queue;
  private final InstantSource clock;

  public WhyRpc(QueueAdministration queue, InstantSource clock) {
    this.queue = queue;
    this.clock = clock;
  }

  /**
   * Explains the deliveries of a message.
   *
   * @throws IllegalArgumentException if the id is invalid
   * @throws NoSuchElementException if there is no such message or delivery, or its record has
   *     expired
   */
  public WhyResponse handle(WhyRequest request) {
    MessageId id = MessageId.parse(request.getId());
    boolean all = request.getSeq() == 0;
    List<ListedDelivery> rows =
        queue
            .browser()
            .deliveries(id, Math.max(1, request.getSeq()), all ? DELIVERIES_MAX + 1 : 1)
            .stream()
            .filter(row -> all || row.seq() == request.getSeq())
            .toList();
    if (rows.isEmpty()) {
      throw new NoSuchElementException(
          "no delivery "
              + request.getId()
              + (all ? "" : " " + request.getSeq())
              + " found; the id is unknown, or its record has expired");
    }
    WhyResponse.Builder response =
        WhyResponse.newBuilder().setId(id.toString()).setNowMillis(clock.millis());
    Optional<OpenMessage> message = queue.browser().message(id);
    message.ifPresent(open ->
        response
            .setSender(open.envelope().getSender())
            .setSubject(open.envelope().getSubject())
            .setAcceptedMillis(open.envelope().getAcceptedMillis()));
    List<Explanation> explanations = new ArrayList<>();
    int queried = 0;
    for (ListedDelivery row : rows.subList(0, Math.min(rows.size(), DELIVERIES_MAX))) {
      Explanation explanation = explain(row);
      if (!explanation.nodes().isEmpty() && queried < QUERIED_MAX) {
        queried++;
        explanation
            .nodes()
            .forEach(node -> explanation.answers().put(node, queue.explain(node, request(row))));
      }
      explanations.add(explanation);
    }
    await(explanations);
    Map<Integer, Attempt> attempts = lastAttempts(id);
    StoredIncidents incidents = queue.incidents(id);
    WaitEstimates estimates = queue.estimates();
    explanations.forEach(explanation ->
        response.addDeliveries(
            delivery(
                    explanation.row(),
                    attempts.getOrDefault(explanation.row().seq(), Attempt.getDefaultInstance()))
                .mergeFrom(turn(explanation, estimates))
                .addAllReasons(reasons(explanation))
                .addAllReasons(incidents(explanation.row(), incidents))));
    return response.setMore(rows.size() > DELIVERIES_MAX).build();
  }

  /** Returns priority, position and estimated time. Mail that no node can take has no estimate. */
  private static WaitingDelivery turn(Explanation explanation, WaitEstimates estimates) {
    WaitingDelivery.Builder turn =
        WaitingDelivery.newBuilder()
            .setPriority(Flows.priority(explanation.row().delivery().getPriority()).text());
    if (!explanation.nodes().isEmpty()) {
      estimates
          .of(explanation.row())
          .ifPresent(estimate ->
              turn.setAhead(estimate.ahead())
                  .setEstimatedMillis(estimate.time().map(Instant::toEpochMilli).orElse(0L)));
    }
    return turn.build();
  }

  /** Returns what the crashes and stalls of a message mean for one of its deliveries. */
  private static List<WaitReason> incidents(ListedDelivery row, StoredIncidents incidents) {
    DeliveryState state = row.delivery().getState();
    if (state == DeliveryState.HELD && incidents.getCount() >= IncidentTable.HELD_FROM) {
      return List.of(
          reason(
              "",
              "poison",
              "see the log of that node; "
                  + ShellCommand.inQuotes("mailraft message release %s", row.id())
                  + " tries the message again"));
    }
    if (incidents.getCount() == 0
        || (state != DeliveryState.QUEUED && state != DeliveryState.DELIVERY_DEFERRED)) {
      return List.of();
    }
    return List.of(
        reason(
            "",
            "suspect",
            "%s (incident %d); a message is attempted alone after %d incidents, and held after %d"
                .formatted(
                    incidents.getText(),
                    incidents.getCount(),
                    IncidentTable.SUSPECT_FROM,
                    IncidentTable.HELD_FROM)));
  }

  /** Returns the last transaction of each delivery, by its number. */
  private Map<Integer, Attempt> lastAttempts(MessageId id) {
    Map<Integer, Attempt> attempts = new HashMap<>();
    for (MessageEvent event : queue.history().events(id, "", MessageHistory.PAGE_MAX).events()) {
      if (event.what().hasAttempt()) {
        attempts.put(event.what().getSeq(), event.what().getAttempt());
      }
    }
    return attempts;
  }

  private static String tls(Attempt attempt) {
    return TlsText.of(
        attempt.getTlsVersion(),
        attempt.getTlsCipher(),
        attempt.getTlsName(),
        attempt.getTlsPolicy());
  }

  /**
   * Explanation of one delivery.
   *
   * @param reasons reasons from the state of this node
   * @param nodes nodes that can have details
   * @param answers pending answers of the nodes that were queried
   */
  private record Explanation(
      ListedDelivery row,
      List<WaitReason> reasons,
      List<String> nodes,
      Map<String, CompletableFuture<Explained>> answers) {

    Explanation(ListedDelivery row, List<WaitReason> reasons, List<String> nodes) {
      this(row, reasons, nodes, new LinkedHashMap<>());
    }
  }

  private Explanation explain(ListedDelivery row) {
    return switch (row.delivery().getState()) {
      case QUEUED -> row.claimed() ? claimed(row) : queued(row);
      case DELIVERY_DEFERRED -> new Explanation(row, deferred(row), List.of());
      case HELD -> new Explanation(row, List.of(held(row)), List.of());
      case END_DELIVERED,
          END_BOUNCED,
          END_EXPIRED,
          END_CANCELLED,
          END_SUPPRESSED,
          DELIVERY_STATE_UNSPECIFIED,
          UNRECOGNIZED ->
          new Explanation(row, List.of(), List.of());
    };
  }

  /** Waits for all answers, with one timeout for all together. */
  private static void await(List<Explanation> explanations) {
    try {
      CompletableFuture.allOf(
              explanations.stream()
                  .flatMap(explanation -> explanation.answers().values().stream())
                  .toArray(CompletableFuture<?>[]::new))
          .get(NODE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("some nodes did not explain a delivery error=\"{}\"", e.toString());
    }
  }

  private List<WaitReason> reasons(Explanation explanation) {
    List<WaitReason> reasons = new ArrayList<>(explanation.reasons());
    Optional<String> awaitedNode = awaitedNode(explanation.answers().values());
    explanation
        .answers()
        .forEach((node, answer) -> reasons.addAll(nodeReasons(node, answer, awaitedNode)));
    if (reasons.isEmpty() && !explanation.nodes().isEmpty()) {
      reasons.add(
          explanation.answers().isEmpty() ? notQueried() : queuePosition(explanation.row()));
    }
    return reasons;
  }

  /** Returns the node that the delivery must wait for, if the shard leader reports one. */
  private static Optional<String> awaitedNode(Collection<CompletableFuture<Explained>> answers) {
    return answers.stream()
        .filter(CompletableFuture::isDone)
        .filter(answer -> !answer.isCompletedExceptionally())
        .flatMap(answer -> answer.join().getReasonsList().stream())
        .map(Reason::getAwaited)
        .filter(node -> !node.isEmpty())
        .findFirst();
  }

  /**
   * Returns the reasons that a node reported. If the delivery waits for one particular node,
   * reasons of other nodes are irrelevant and omitted.
   */
  private static List<WaitReason> nodeReasons(
      String node, CompletableFuture<Explained> answer, Optional<String> awaitedNode) {
    boolean relevant = awaitedNode.isEmpty() || awaitedNode.get().equals(node);
    if (!answer.isDone() || answer.isCompletedExceptionally()) {
      return relevant
          ? List.of(reason(node, "no details", "the node did not respond in time"))
          : List.of();
    }
    return answer.join().getReasonsList().stream()
        .filter(nodeReason -> relevant || !nodeReason.getAwaited().isEmpty())
        .map(nodeReason ->
            reason(node, nodeReason.getPhase(), nodeReason.getDetail()).toBuilder()
                .setForMillis(nodeReason.getForMillis())
                .build())
        .toList();
  }

  private static WaitReason notQueried() {
    return reason(
        "",
        "no details",
        "details are shown for the first %d deliveries; add the delivery's number"
            .formatted(QUERIED_MAX));
  }

  private WaitReason queuePosition(ListedDelivery row) {
    String zone = row.delivery().getZone();
    String domain = row.delivery().getDomain();
    return reason(
        "",
        "queued",
        "%d deliveries for %s are queued in zone %s; accounts take turns, and higher priorities go first"
            .formatted(queue.domain(zone, domain).queued(), domain, zone));
  }

  private static WaitingDelivery.Builder delivery(ListedDelivery row, Attempt last) {
    StoredDelivery stored = row.delivery();
    DeliveryStatus status = DeliveryStatus.of(row);
    return WaitingDelivery.newBuilder()
        .setSeq(row.seq())
        .setRecipient(stored.getAddress())
        .setZone(stored.getZone())
        .setDomain(stored.getDomain())
        .setState(status.stateName())
        .setAttempts(stored.getAttempts())
        .setNextMillis(
            stored.getState() == DeliveryState.DELIVERY_DEFERRED ? stored.getNextMillis() : 0)
        .setReply(status.reply())
        .setLateBounce(status.lateBounce())
        .setComplained(status.complained())
        .setCategory(status.category())
        .setTls(last.equals(Attempt.getDefaultInstance()) ? "" : tls(last))
        .setSignature(last.getSignature());
  }

  private List<WaitReason> deferred(ListedDelivery row) {
    List<WaitReason> reasons = new ArrayList<>();
    Instant next = Instant.ofEpochMilli(row.delivery().getNextMillis());
    WaitReason.Builder retryReason =
        reason("", "retry time", "next attempt at " + next).toBuilder();
    if (row.delivery().getLastMillis() > 0) {
      retryReason.setForMillis(since(row.delivery().getLastMillis()));
    }
    reasons.add(retryReason.build());
    reasons.addAll(pausedSources(row.delivery()));
    reasons.addAll(suspended(row));
    return reasons;
  }

  /** Returns the paused sources at the host that has deferred a delivery because of a block. */
  private List<WaitReason> pausedSources(StoredDelivery delivery) {
    if (delivery.getCategory() != ReplyCategory.IP_BLOCKLISTED) {
      return List.of();
    }
    // The address of the host follows its name.
    String host = Splitter.on(' ').splitToList(delivery.getHost()).getFirst();
    return queue.cluster().effectiveActions().pauses().stream()
        .filter(pause -> pause.concerns(delivery.getDomain()))
        .filter(pause -> SitePattern.matches(SitePattern.withoutPort(pause.site()), host))
        .limit(PAUSES_MAX)
        .map(pause ->
            reason(
                "",
                "source blocklisted",
                "%s is paused for %s; %s"
                    .formatted(
                        pause.source(),
                        pause.domain().orElse("all domains at " + pause.site()),
                        end(pause))))
        .toList();
  }

  private String end(ReceiverAction pause) {
    Instant until = Instant.ofEpochMilli(pause.untilMillis());
    if (!pause.rule().endsByTest()) {
      return "the pause ends at " + until;
    }
    return until.isAfter(clock.instant()) ? "next test at " + until : "the next message tests it";
  }

  private WaitReason held(ListedDelivery row) {
    return reason("", "held", row.delivery().getHeldReason()).toBuilder()
        .setForMillis(since(row.delivery().getHeldMillis()))
        .build();
  }

  /** Returns the suspensions that stop a delivery: of its zone, its domain or site, its account. */
  private List<WaitReason> suspended(ListedDelivery row) {
    List<SuspensionTarget> targets = new ArrayList<>();
    targets.add(new SuspensionTarget(Kind.ZONE, row.delivery().getZone()));
    targets.add(new SuspensionTarget(Kind.DOMAIN, row.delivery().getDomain()));
    if (queue.cluster().targets().hasAccounts()) {
      queue
          .browser()
          .message(row.id())
          .map(message -> MessageOwner.userName(message.envelope()))
          .ifPresent(account -> targets.add(new SuspensionTarget(Kind.ACCOUNT, account)));
    }
    return targets.stream()
        .flatMap(target -> queue.suspensions().find(target).stream().map(o -> suspended(target, o)))
        .toList();
  }

  private WaitReason suspended(SuspensionTarget target, Suspension suspension) {
    String name = suspension.site().isEmpty() ? target.toString() : "receiver " + suspension.site();
    String end =
        suspension.untilMillis() > 0
            ? ", until " + Instant.ofEpochMilli(suspension.untilMillis())
            : "";
    return reason(
            "",
            "suspended",
            "%s, by %s: %s%s".formatted(name, suspension.author(), suspension.reason(), end))
        .toBuilder()
        .setForMillis(since(suspension.stampMillis()))
        .build();
  }

  /** Returns the time since a timestamp, at least 1 ms, because 0 means unknown. */
  private long since(long stampMillis) {
    return Math.max(1, clock.millis() - stampMillis);
  }

  private static Explain request(ListedDelivery row) {
    return Explain.newBuilder()
        .setId(row.id().toByteString())
        .setSeq(row.seq())
        .setZone(row.delivery().getZone())
        .setDomain(row.delivery().getDomain())
        .setSender(row.delivery().getSender())
        .setClaimed(row.claimed())
        .build();
  }

  private Explanation claimed(ListedDelivery row) {
    Optional<StoredClaim> claim = queue.browser().claim(row.id(), row.seq());
    if (claim.isEmpty()) {
      // The delivery was completed or returned to the queue after its row was read.
      return new Explanation(row, List.of(), List.of());
    }
    String owner = nameOf(claim.get().getNode());
    WaitReason.Builder claimReason = reason("", "active", "on node " + owner).toBuilder();
    if (claim.get().getStampMillis() > 0) {
      claimReason.setForMillis(since(claim.get().getStampMillis()));
    }
    return new Explanation(row, List.of(claimReason.build()), List.of(owner));
  }

  private Explanation queued(ListedDelivery row) {
    String zone = row.delivery().getZone();
    List<WaitReason> suspended = suspended(row);
    if (!suspended.isEmpty()) {
      return new Explanation(row, suspended, List.of());
    }
    Optional<NodeAssignment> assignment = queue.assignment();
    List<Assignments.Share> servers =
        assignment
            .map(current -> current.assignments().zones().getOrDefault(zone, List.of()))
            .orElse(List.of());
    if (servers.isEmpty()) {
      return new Explanation(row, List.of(unserved(zone, assignment)), List.of());
    }
    Optional<String> leader = queue.health().leader(row.id());
    Set<String> queried =
        servers.stream()
            .map(Assignments.Share::node)
            .collect(Collectors.toCollection(TreeSet::new));
    leader.ifPresent(queried::add);
    return new Explanation(
        row, leader.isPresent() ? List.of() : List.of(leaderless()), List.copyOf(queried));
  }

  private static WaitReason leaderless() {
    return reason("", "no leader", "the nodes that store this message have not elected a leader");
  }

  private WaitReason unserved(String zone, Optional<NodeAssignment> assignment) {
    String target = queue.cluster().document().reroutes().get(zone);
    if (target != null) {
      return reason("", "zone removed", "its deliveries move to zone " + target);
    }
    boolean isKnown =
        assignment.isPresent() && assignment.get().settings().zones().containsKey(zone);
    return isKnown
        ? reason(
            "",
            "zone unserved",
            "no live node has a source address of zone " + zone + suspendedSources())
        : reason("", "zone unknown", "the cluster document has no zone " + zone);
  }

  private String suspendedSources() {
    Set<String> suspended = queue.cluster().targets().active(Kind.SOURCE);
    return suspended.isEmpty()
        ? ""
        : "; suspended sources: " + String.join(", ", new TreeSet<>(suspended));
  }

  private String nameOf(int number) {
    return queue.cluster().nodes().values().stream()
        .filter(node -> node.number() == number)
        .map(NodeRecord::name)
        .findFirst()
        .orElse("node " + number);
  }

  private static WaitReason reason(String node, String phase, String detail) {
    return WaitReason.newBuilder().setNode(node).setPhase(phase).setDetail(detail).build();
  }
}
