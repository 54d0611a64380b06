package io.mailraft.admin;

import static io.mailraft.admin.call.ErrorStatus.respond;

import io.grpc.stub.StreamObserver;
import io.mailraft.admin.call.Caller;
import io.mailraft.admin.check.DomainCheck;
import io.mailraft.admin.check.RecipientProbe;
import io.mailraft.admin.diagnose.CheckRpc;
import io.mailraft.admin.diagnose.EffectiveSettingsRpc;
import io.mailraft.admin.diagnose.FindDeliveriesRpc;
import io.mailraft.admin.diagnose.ProbeRpc;
import io.mailraft.admin.diagnose.QuotaRpc;
import io.mailraft.admin.diagnose.RouteLookup;
import io.mailraft.admin.diagnose.RouteRpc;
import io.mailraft.admin.diagnose.WhyRpc;
import io.mailraft.admin.document.ClusterNotices;
import io.mailraft.admin.document.DocumentRpcs;
import io.mailraft.admin.document.ReplyRpc;
import io.mailraft.admin.document.RewritingRpc;
import io.mailraft.admin.document.ScriptRpc;
import io.mailraft.api.admin.AdminGrpc;
import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.ApplyDocumentResponse;
import io.mailraft.api.admin.CheckDomainRequest;
import io.mailraft.api.admin.CheckDomainResponse;
import io.mailraft.api.admin.ConfirmDocumentRequest;
import io.mailraft.api.admin.ConfirmDocumentResponse;
import io.mailraft.api.admin.DocumentHistoryRequest;
import io.mailraft.api.admin.DocumentHistoryResponse;
import io.mailraft.api.admin.EffectiveSettingsRequest;
import io.mailraft.api.admin.EffectiveSettingsResponse;
import io.mailraft.api.admin.FindDeliveriesRequest;
import io.mailraft.api.admin.FindDeliveriesResponse;
import io.mailraft.api.admin.GetDocumentRequest;
import io.mailraft.api.admin.GetDocumentResponse;
import io.mailraft.api.admin.GroupStatus;
import io.mailraft.api.admin.NodeDrain;
import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.OrderMessageRequest;
import io.mailraft.api.admin.OrderMessageResponse;
import io.mailraft.api.admin.OrderZoneRequest;
import io.mailraft.api.admin.OrderZoneResponse;
import io.mailraft.api.admin.ProbeRequest;
import io.mailraft.api.admin.ProbeResponse;
import io.mailraft.api.admin.QuotaRequest;
import io.mailraft.api.admin.QuotaResponse;
import io.mailraft.api.admin.RouteRequest;
import io.mailraft.api.admin.RouteResponse;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.admin.TestReplyRequest;
import io.mailraft.api.admin.TestReplyResponse;
import io.mailraft.api.admin.TestRewritingRequest;
import io.mailraft.api.admin.TestRewritingResponse;
import io.mailraft.api.admin.TestScriptRequest;
import io.mailraft.api.admin.TestScriptResponse;
import io.mailraft.api.admin.VerifyStateRequest;
import io.mailraft.api.admin.VerifyStateResponse;
import io.mailraft.api.admin.WhyRequest;
import io.mailraft.api.admin.WhyResponse;
import io.mailraft.api.admin.ZoneServer;
import io.mailraft.api.admin.ZoneStatus;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.problem.Setting;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.delivery.compute.ComputePool;
import io.mailraft.delivery.dns.DnssecStatus;
import io.mailraft.delivery.reply.RuleClassifier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.control.Assignments;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.model.GroupState;
import io.mailraft.queue.model.ReplicaChecksum;
import io.mailraft.queue.raft.member.Member;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.router.Router;
import io.mailraft.security.secrets.SecretStore;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** gRPC service of the admin API. */
public final class AdminService extends AdminGrpc.AdminImplBase {
  /** Time for the checksums if the client names none. */
  private static final Duration CHECKSUM_TIMEOUT = Duration.ofSeconds(30);

  private final MailraftConfig config;
  private final EffectiveSettingsRpc effectiveSettings;
  private final Supplier<List<String>> notices;
  private final ClusterNotices clusterNotices;
  private final String version;
  private final Queue queue;
  private final Supplier<Router> router;
  private final Predicate<String> mayChooseZone;
  private final Supplier<DnssecStatus> dnssec;
  private final DocumentRpcs documents;
  private final OperationRpcs orders;
  private final CheckRpc check;
  private final ProbeRpc probe;
  private final ReplyRpc replies;
  private final RewritingRpc rewriting;

  /**
   * Creates the service of a node.
   *
   * @param settings the settings that are in force, with their origins
   * @param notices returns what operators should know about this node and the webhooks
   * @param clusterNotices what operators should know about the cluster
   * @param router router that the listeners use at present
   * @param mayChooseZone whether an account may choose the zone of its messages
   * @param routes finds the hosts of a domain
   * @param dnssec whether the DNS answers of this node are authenticated
   * @param check check of sender domains
   * @param probe probe of recipients
   * @param secrets secrets that the cluster document can refer to
   * @param replies classifier of refusals
   * @param rewriting trial of the rules that rewrite mail
   */
  public AdminService(
      MailraftConfig config,
      Supplier<List<Setting>> settings,
      Supplier<List<String>> notices,
      ClusterNotices clusterNotices,
      String version,
      Queue queue,
      Supplier<Router> router,
      Predicate<String> mayChooseZone,
      RouteLookup routes,
      Supplier<DnssecStatus> dnssec,
      DomainCheck check,
      RecipientProbe probe,
      SecretStore secrets,
      RuleClassifier replies,
      RewritingRpc rewriting) {
    this.config = config;
    this.effectiveSettings = new EffectiveSettingsRpc(settings, queue, routes);
    this.notices = notices;
    this.clusterNotices = clusterNotices;
    this.version = version;
    this.queue = queue;
    this.router = router;
    this.mayChooseZone = mayChooseZone;
    this.dnssec = dnssec;
    this.check = new CheckRpc(check);
    this.probe = new ProbeRpc(probe);
    this.replies = new ReplyRpc(replies);
    this.rewriting = rewriting;
    this.documents =
        new DocumentRpcs(
            queue.documents(),
            queue::zones,
            queue::cluster,
            queue.documentConfirmation(),
            secrets::exists,
            queue.selectionOperations()::moveHeld);
    this.orders =
        new OperationRpcs(
            queue.suspensions(),
            queue.actions(),
            new SuspensionTargets(queue::settings, queue::cluster),
            queue.operations(),
            queue.selectionOperations(),
            InstantSource.system());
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
            .setDnssec(dnssecText());
    ClusterState cluster = queue.cluster();
    Map<String, NodeDrain> drains = new DrainProgress(queue).list();
    for (Member member : queue.members().present()) {
      NodeStatus.Builder node =
          node(member.name(), member.address()).setMember(NodeService.toState(member.state()));
      Optional.ofNullable(drains.get(member.name())).ifPresent(node::setDrain);
      status.addNodes(node);
    }
    queue.groups().forEach(group -> status.addGroups(group(group)));
    zones().forEach((name, counts) -> status.addZones(zone(name, counts, cluster)));
    queue
        .suspensions()
        .active()
        .forEach((target, order) -> status.addSuspensions(OperationRpcs.message(target, order)));
    queue.actions().active().forEach(action -> status.addActions(OperationRpcs.message(action)));
    status.addAllNotices(notices.get()).addAllNotices(clusterNotices.list());
    observer.onNext(status.build());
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
    joined.ifPresent(
        entry ->
            node.setEpoch(entry.epoch())
                .setAdmin(entry.addresses().getAdmin())
                .setHttp(entry.addresses().getHttp())
                .addAllSmtp(entry.addresses().getSmtpList())
                .addAllSources(entry.addresses().getSourcesList())
                .setVersion(entry.addresses().getVersion()));
    return node.setLive(leased && !unknown).setUnknown(unknown);
  }

  private GroupStatus group(GroupState group) {
    return GroupStatus.newBuilder()
        .setName(group.name())
        .setLeader(group.leader().orElse(""))
        .setTerm(group.term())
        .setAppliedIndex(group.appliedIndex())
        .setCommitIndex(group.committedIndex())
        .addAllReplicas(queue.members().replicas(group.name()))
        .addAllCopying(queue.members().copying(group.name()))
        .build();
  }

  private ZoneStatus zone(String name, DeliveryCounts counts, ClusterState cluster) {
    ZoneStatus.Builder zone =
        ZoneStatus.newBuilder()
            .setName(name)
            .setQueued(counts.queued())
            .setClaimed(counts.claimed())
            .setDeferred(counts.deferred())
            .setHeld(counts.held())
            .setReroutedTo(cluster.document().reroutes().getOrDefault(name, ""));
    List<Assignments.Share> servers =
        queue
            .assignment()
            .map(assignment -> assignment.assignments().zones().getOrDefault(name, List.of()))
            .orElse(List.of());
    servers.forEach(
        share ->
            zone.addServers(
                ZoneServer.newBuilder()
                    .setNode(share.node())
                    .setConnections(share.connections())
                    .addAllSources(share.sources().stream().map(PoolSource::id).toList())));
    cluster
        .targets()
        .find(SuspensionTarget.Kind.ZONE, name)
        .ifPresent(
            suspension ->
                zone.setSuspension(
                    OperationRpcs.message(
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
  public void why(WhyRequest request, StreamObserver<WhyResponse> observer) {
    respond(observer, () -> new WhyRpc(queue, InstantSource.system()).handle(request));
  }

  @Override
  public void findDeliveries(
      FindDeliveriesRequest request, StreamObserver<FindDeliveriesResponse> observer) {
    respond(observer, () -> new FindDeliveriesRpc(queue.history()).handle(request));
  }

  @Override
  public void quota(QuotaRequest request, StreamObserver<QuotaResponse> observer) {
    respond(observer, () -> new QuotaRpc(queue, InstantSource.system()).handle(request));
  }

  @Override
  public void probe(ProbeRequest request, StreamObserver<ProbeResponse> observer) {
    respond(observer, () -> probe.handle(request));
  }

  @Override
  public void checkDomain(
      CheckDomainRequest request, StreamObserver<CheckDomainResponse> observer) {
    respond(observer, () -> check.handle(request));
  }

  @Override
  public void route(RouteRequest request, StreamObserver<RouteResponse> observer) {
    respond(
        observer, () -> new RouteRpc(config.smtp(), router.get(), mayChooseZone).handle(request));
  }

  @Override
  public void effectiveSettings(
      EffectiveSettingsRequest request, StreamObserver<EffectiveSettingsResponse> observer) {
    respond(observer, () -> effectiveSettings.handle(request));
  }

  @Override
  public void testReply(TestReplyRequest request, StreamObserver<TestReplyResponse> observer) {
    respond(observer, () -> ComputePool.SHARED.run("reply rules", () -> replies.handle(request)));
  }

  @Override
  public void testRewriting(
      TestRewritingRequest request, StreamObserver<TestRewritingResponse> observer) {
    respond(observer, () -> ComputePool.SHARED.run("rewriting", () -> rewriting.handle(request)));
  }

  @Override
  public void testScript(TestScriptRequest request, StreamObserver<TestScriptResponse> observer) {
    respond(observer, () -> ComputePool.SHARED.run("script", () -> ScriptRpc.handle(request)));
  }

  @Override
  public void applyDocument(
      ApplyDocumentRequest request, StreamObserver<ApplyDocumentResponse> observer) {
    respond(observer, () -> documents.apply(request));
  }

  @Override
  public void confirmDocument(
      ConfirmDocumentRequest request, StreamObserver<ConfirmDocumentResponse> observer) {
    respond(observer, documents::confirm);
  }

  @Override
  public void getDocument(
      GetDocumentRequest request, StreamObserver<GetDocumentResponse> observer) {
    respond(observer, () -> documents.get(request, Caller.current()));
  }

  @Override
  public void documentHistory(
      DocumentHistoryRequest request, StreamObserver<DocumentHistoryResponse> observer) {
    respond(observer, documents::history);
  }

  @Override
  public void orderZone(OrderZoneRequest request, StreamObserver<OrderZoneResponse> observer) {
    respond(observer, () -> orders.suspension(request));
  }

  @Override
  public void orderMessage(
      OrderMessageRequest request, StreamObserver<OrderMessageResponse> observer) {
    respond(observer, () -> orders.message(request));
  }

  @Override
  public void verifyState(
      VerifyStateRequest request, StreamObserver<VerifyStateResponse> observer) {
    Duration timeout =
        request.getTimeoutMillis() == 0
            ? CHECKSUM_TIMEOUT
            : Duration.ofMillis(request.getTimeoutMillis());
    List<ReplicaChecksum> checksums = queue.verifyState(timeout);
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
