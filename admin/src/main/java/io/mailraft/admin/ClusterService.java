package io.mailraft.admin;

import static io.mailraft.admin.call.ErrorStatus.respond;

import io.grpc.stub.StreamObserver;
import io.mailraft.admin.call.ActionMessages;
import io.mailraft.admin.diagnose.QuotaRpc;
import io.mailraft.api.admin.CheckStopRequest;
import io.mailraft.api.admin.CheckStopResponse;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.DismissAlertsRequest;
import io.mailraft.api.admin.DismissAlertsResponse;
import io.mailraft.api.admin.EndActionsRequest;
import io.mailraft.api.admin.EndActionsResponse;
import io.mailraft.api.admin.GroupStatus;
import io.mailraft.api.admin.NodeDrain;
import io.mailraft.api.admin.NodeReplica;
import io.mailraft.api.admin.NodeResources;
import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.QuotaRequest;
import io.mailraft.api.admin.QuotaResponse;
import io.mailraft.api.admin.ResumeRequest;
import io.mailraft.api.admin.ResumeResponse;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.admin.SuspendRequest;
import io.mailraft.api.admin.SuspendResponse;
import io.mailraft.api.admin.VerifyStateRequest;
import io.mailraft.api.admin.VerifyStateResponse;
import io.mailraft.api.admin.ZoneServer;
import io.mailraft.api.admin.ZoneStatus;
import io.mailraft.api.link.HealthReport;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.dns.DnssecStatus;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.control.Assignments;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.model.GroupState;
import io.mailraft.queue.model.ReplicaChecksum;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.router.Router;
import io.mailraft.security.account.Account;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** gRPC service for the state of the cluster: status, replicas, suspensions and quotas. */
final class ClusterService extends ClusterGrpc.ClusterImplBase {
  /** Time for the checksums if the client names none. */
  private static final Duration CHECKSUM_TIMEOUT = Duration.ofSeconds(30);

  private final MailraftConfig config;
  private final Supplier<List<String>> notices;
  private final String version;
  private final QueueAdministration queue;
  private final Supplier<Router> router;
  private final Supplier<DnssecStatus> dnssec;
  private final Supplier<Stream<Account>> accounts;
  private final SuspensionRpcs suspensions;

  /**
   * Creates the service of a node.
   *
   * @param notices returns what operators should know about this node, the webhooks and the cluster
   * @param router router that the listeners use at present
   * @param dnssec whether the DNS answers of this node are authenticated
   */
  ClusterService(
      MailraftConfig config,
      Supplier<List<String>> notices,
      String version,
      QueueAdministration queue,
      Supplier<Router> router,
      Supplier<DnssecStatus> dnssec,
      Supplier<Stream<Account>> accounts) {
    this.accounts = accounts;
    this.config = config;
    this.notices = notices;
    this.version = version;
    this.queue = queue;
    this.router = router;
    this.dnssec = dnssec;
    this.suspensions =
        new SuspensionRpcs(
            queue.suspensions(),
            queue.actions(),
            queue.senderActions(),
            new SuspensionTargets(queue::settings, queue::cluster),
            queue::names,
            queue.selectionOperations(),
            queue.clusterClock());
  }

  @Override
  public void status(StatusRequest request, StreamObserver<StatusResponse> observer) {
    Optional<String> notReadyReason = queue.notReadyReason();
    StatusResponse.Builder status =
        StatusResponse.newBuilder()
            .setNode(config.node().id())
            .setCluster(config.cluster().name())
            .setVersion(version)
            .setReady(notReadyReason.isEmpty())
            .setReason(notReadyReason.orElse(""))
            .setOutdated(queue.freshness().outdatedReason().orElse(""))
            .setDnssec(dnssecText());
    ClusterState cluster = queue.cluster();
    Map<String, NodeDrain> drains = new DrainProgress(queue).list();
    for (Member member : queue.members().present()) {
      NodeStatus.Builder node =
          node(member.name(), member.address())
              .setMember(NodeService.toState(member.state()))
              .setRack(member.rack());
      Optional.ofNullable(drains.get(member.name())).ifPresent(node::setDrain);
      addReport(member, node);
      status.addNodes(node);
    }
    queue.groups().forEach(group -> status.addGroups(group(group)));
    zones().forEach((name, counts) -> status.addZones(zone(name, counts, cluster)));
    queue
        .suspensions()
        .active()
        .forEach((target, suspension) ->
            status.addSuspensions(SuspensionRpcs.message(target, suspension)));
    queue.actions().active().forEach(action -> status.addActions(ActionMessages.of(action)));
    queue.senderActions().active().forEach(action -> status.addActions(ActionMessages.of(action)));
    status.addAllNotices(notices.get());
    status.setDocumentVersion(queue.documents().present().version());
    queue
        .documentConfirmation()
        .pending()
        .ifPresent(pending -> status.setConfirmUntilMillis(pending.untilMillis()));
    status.setTolerance(ToleranceReport.of(status.build()));
    observer.onNext(status.build());
    observer.onCompleted();
  }

  @Override
  public void checkStop(CheckStopRequest request, StreamObserver<CheckStopResponse> observer) {
    String node = config.node().id();
    boolean isOnly =
        queue.members().present().stream().allMatch(member -> member.name().equals(node));
    observer.onNext(
        CheckStopResponse.newBuilder()
            .setNode(node)
            .setOnlyNode(isOnly)
            .setObstacle(isOnly ? "" : new DrainProgress(queue).stopObstacle(node))
            .build());
    observer.onCompleted();
  }

  private String dnssecText() {
    DnssecStatus status = dnssec.get();
    return (status.active() ? "active: " : "inactive, so DANE has no effect: ") + status.detail();
  }

  /** Returns the zones of the cluster document, zones with open deliveries, and suspended zones. */
  private Map<String, DeliveryCounts> zones() {
    Map<String, DeliveryCounts> zones = new TreeMap<>();
    router.get().zones().forEach(name -> zones.put(name, DeliveryCounts.ZERO));
    queue.cluster().targets().zones().forEach(name -> zones.put(name, DeliveryCounts.ZERO));
    zones.putAll(queue.zones());
    return zones;
  }

  /**
   * Returns the status of a node. Without a leader of the control group, leases do not expire, so
   * nothing is known about any node. A node that has just stopped keeps its lease for some seconds.
   */
  private NodeStatus.Builder node(String id, HostPort raft) {
    NodeStatus.Builder node = NodeStatus.newBuilder().setName(id).setRaft(raft.toString());
    boolean hasLeader = queue.groups().getFirst().leader().isPresent();
    Optional<NodeRecord> joined = queue.cluster().node(id);
    boolean leased = joined.filter(NodeRecord::live).isPresent();
    boolean unknown = !hasLeader || (leased && queue.health().unreachableNodes().contains(id));
    joined.ifPresent(entry ->
        node.setEpoch(entry.epoch())
            .setAdmin(entry.addresses().getAdmin())
            .setHttp(entry.addresses().getHttp())
            .addAllSmtp(entry.addresses().getSmtpList())
            .addAllSources(entry.addresses().getSourcesList())
            .addAllAbsentSources(entry.addresses().getAbsentSourcesList())
            .setVersion(entry.addresses().getVersion()));
    queue.health().reports().faults(id).forEach(fault -> node.addFaults(fault.getCause()));
    return node.setLive(leased && !unknown).setUnknown(unknown);
  }

  /** Adds the resources and replicas that a node has reported. */
  private void addReport(Member member, NodeStatus.Builder node) {
    Optional<HealthReport> recent = queue.health().reports().of(member.name());
    HealthReport report = recent.orElse(HealthReport.getDefaultInstance());
    if (recent.isPresent()) {
      node.setResources(
          NodeResources.newBuilder()
              .setDiskFreeBytes(report.getDiskFreeBytes())
              .setDiskBytes(report.getDiskBytes())
              .setUptimeMillis(report.getUptimeMillis())
              .setHeapUsedBytes(report.getHeapUsedBytes())
              .setHeapBytes(
                  queue
                      .cluster()
                      .node(member.name())
                      .map(joined -> joined.addresses().getHeapBytes())
                      .orElse(0L))
              .setCacheBytes(report.getCacheBytes()));
    }
    for (GroupState group : queue.groups()) {
      boolean isCopying = queue.members().copying(group.name()).contains(member.name());
      if (isCopying || queue.members().replicas(group.name()).contains(member.name())) {
        node.addReplicas(
            NodeReplica.newBuilder()
                .setGroup(group.name())
                .setState(
                    isCopying || member.state() == Member.State.JOINING
                        ? "copying"
                        : replicaState(member.name(), group, report))
                .setAppliedIndex(report.getAppliedIndexesOrDefault(group.name(), 0)));
      }
    }
  }

  private String replicaState(String node, GroupState group, HealthReport report) {
    if (report.containsFailedRecords(group.name())) {
      return "stopped";
    }
    if (!report.containsAppliedIndexes(group.name())) {
      return "unknown";
    }
    return queue.members().leaving(group.name()).contains(node)
        ? "leaving"
        : group
            .leader()
            .map(leader -> leader.equals(node) ? "leader" : "follower")
            .orElse("no leader");
  }

  private GroupStatus group(GroupState group) {
    return GroupStatus.newBuilder()
        .setName(group.name())
        .setLeader(group.leader().orElse(""))
        .setTerm(group.term())
        .setAppliedIndex(Math.max(0, group.appliedIndex()))
        .setCommitIndex(Math.max(0, group.committedIndex()))
        .addAllReplicas(queue.members().replicas(group.name()))
        .addAllCopying(queue.members().copying(group.name()))
        .addAllLeaving(queue.members().leaving(group.name()))
        .build();
  }

  private ZoneStatus zone(String name, DeliveryCounts counts, ClusterState cluster) {
    ZoneStatus.Builder zone =
        ZoneStatus.newBuilder()
            .setName(name)
            .setQueued(counts.queued())
            .setActive(counts.claimed())
            .setDeferred(counts.deferred())
            .setHeld(counts.held())
            .setReroutedTo(cluster.document().reroutes().getOrDefault(name, ""));
    List<Assignments.Share> servers =
        queue
            .assignment()
            .map(assignment -> assignment.assignments().zones().getOrDefault(name, List.of()))
            .orElse(List.of());
    boolean isUnlimited =
        queue
            .settings()
            .map(settings -> settings.zones().get(name))
            .filter(ZoneConfig::isUnlimited)
            .isPresent();
    servers.forEach(share ->
        zone.addServers(
            ZoneServer.newBuilder()
                .setNode(share.node())
                .setConnections(isUnlimited ? 0 : share.connections())
                .setUnlimited(isUnlimited)
                .addAllSources(share.sources().stream().map(PoolSource::id).toList())));
    cluster
        .targets()
        .find(SuspensionTarget.Kind.ZONE, name)
        .ifPresent(suspension ->
            zone.setSuspension(
                SuspensionRpcs.message(
                    new SuspensionTarget(SuspensionTarget.Kind.ZONE, name), suspension)));
    queue
        .assignment()
        .map(current -> current.assignments().zonesWithSuspendedSources().get(name))
        .ifPresent(zone::addAllSuspendedSources);
    return zone.setUnserved(
            servers.isEmpty() && zone.getReroutedTo().isEmpty() && !zone.hasSuspension())
        .build();
  }

  @Override
  public void quota(QuotaRequest request, StreamObserver<QuotaResponse> observer) {
    respond(observer, () -> new QuotaRpc(queue, accounts, queue.clusterClock()).handle(request));
  }

  @Override
  public void suspend(SuspendRequest request, StreamObserver<SuspendResponse> observer) {
    respond(observer, () -> suspensions.suspend(request));
  }

  @Override
  public void resume(ResumeRequest request, StreamObserver<ResumeResponse> observer) {
    respond(observer, () -> suspensions.resume(request));
  }

  @Override
  public void dismissAlerts(
      DismissAlertsRequest request, StreamObserver<DismissAlertsResponse> observer) {
    respond(observer, () -> suspensions.dismissAlerts(request));
  }

  @Override
  public void endActions(EndActionsRequest request, StreamObserver<EndActionsResponse> observer) {
    respond(observer, () -> suspensions.endActions(request));
  }

  @Override
  public void verifyState(
      VerifyStateRequest request, StreamObserver<VerifyStateResponse> observer) {
    Duration timeout =
        request.getTimeoutMillis() == 0
            ? CHECKSUM_TIMEOUT
            : Duration.ofMillis(request.getTimeoutMillis());
    List<ReplicaChecksum> checksums = queue.health().verifyState(timeout);
    VerifyStateResponse.Builder response = VerifyStateResponse.newBuilder();
    for (ReplicaChecksum checksum : checksums) {
      response.addReplicas(
          io.mailraft.api.admin.ReplicaChecksum.newBuilder()
              .setGroup(checksum.group())
              .setNode(checksum.node())
              .setIndex(checksum.index())
              .setDigest(checksum.digest())
              .setRows(checksum.rows())
              .setError(checksum.error()));
    }
    observer.onNext(response.setEqual(allEqual(checksums)).build());
    observer.onCompleted();
  }

  private static boolean allEqual(List<ReplicaChecksum> checksums) {
    record State(long index, String digest) {}
    Map<String, State> byGroup = new TreeMap<>();
    for (ReplicaChecksum checksum : checksums) {
      State state = new State(checksum.index(), checksum.digest());
      State first = byGroup.getOrDefault(checksum.group(), state);
      if (!checksum.error().isEmpty() || !first.equals(state)) {
        return false;
      }
      byGroup.put(checksum.group(), state);
    }
    return true;
  }
}
