package io.mailraft.queue;

import io.mailraft.api.admin.SampleStatistics;
import io.mailraft.api.link.Explain;
import io.mailraft.api.link.Explained;
import io.mailraft.api.link.NodeAnswer;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.AddReport;
import io.mailraft.api.log.Incident;
import io.mailraft.api.log.NodeAddresses;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.OutcomeKind;
import io.mailraft.api.log.Outcomes;
import io.mailraft.api.log.Record;
import io.mailraft.api.stored.StoredIncidents;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.value.HostPort;
import io.mailraft.queue.automation.AutomaticActions;
import io.mailraft.queue.automation.SenderActions;
import io.mailraft.queue.automation.WarmUps;
import io.mailraft.queue.claim.ClaimReceiver;
import io.mailraft.queue.claim.ClaimReceivers;
import io.mailraft.queue.claim.NodeLease;
import io.mailraft.queue.claim.OutcomeJournal;
import io.mailraft.queue.claim.OutcomeReporter;
import io.mailraft.queue.claim.QuotaClient;
import io.mailraft.queue.claim.ThrottleClient;
import io.mailraft.queue.cluster.ClusterDocuments;
import io.mailraft.queue.cluster.ClusterMembers;
import io.mailraft.queue.cluster.DocumentConfirmation;
import io.mailraft.queue.cluster.Drains;
import io.mailraft.queue.control.AssignmentFollower;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.control.RestoreState;
import io.mailraft.queue.grants.QuotaReservation;
import io.mailraft.queue.grants.SlotRequestThread;
import io.mailraft.queue.health.FaultCause;
import io.mailraft.queue.model.AccountDirectory;
import io.mailraft.queue.model.ClaimedDelivery;
import io.mailraft.queue.model.GroupState;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.queue.operation.DataErasure;
import io.mailraft.queue.operation.MessageOperations;
import io.mailraft.queue.operation.Suspensions;
import io.mailraft.queue.peer.PeerService;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.query.QueueBrowser;
import io.mailraft.queue.query.ReadMeter;
import io.mailraft.queue.recovery.BackupRestorer;
import io.mailraft.queue.recovery.BackupWriter;
import io.mailraft.queue.recovery.ShardRecovery;
import io.mailraft.queue.replica.ChangeBarrier;
import io.mailraft.queue.replica.DiskSpaceMonitor;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.replica.LeaderClient;
import io.mailraft.queue.replica.MembershipTask;
import io.mailraft.queue.replica.MessageContent;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.queue.replica.NodeRequests;
import io.mailraft.queue.replica.RecordCompatibility;
import io.mailraft.queue.replica.ReplicaFreshness;
import io.mailraft.queue.replica.ReplicaHealth;
import io.mailraft.queue.replica.ShardAvailability;
import io.mailraft.queue.selection.ExpectedReceivers;
import io.mailraft.queue.selection.QueueScans;
import io.mailraft.queue.selection.SelectionList;
import io.mailraft.queue.selection.SelectionOperations;
import io.mailraft.queue.shard.Shard;
import io.mailraft.queue.shard.claim.LimitScope;
import io.mailraft.queue.shard.claim.OutageRecovery;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.ForwardedBytes;
import io.mailraft.queue.shard.row.StoredTexts;
import io.mailraft.queue.statistics.StatisticsCollector;
import io.mailraft.queue.submit.IdHighWaterMark;
import io.mailraft.queue.submit.MessageIdGenerator;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.queue.submit.Notifications;
import io.mailraft.queue.submit.Upload;
import io.mailraft.queue.submit.UploadFactory;
import io.mailraft.queue.traffic.TrafficFile;
import io.mailraft.queue.traffic.TrafficHistory;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.auth.NodeAdmission;
import io.mailraft.replication.raft.auth.PeerCertificates;
import io.mailraft.replication.raft.group.GroupClock;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.task.PeriodicTasks;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;

/**
 * The replicated queue on one node. Listeners submit mail with {@link #begin}, the queue passes
 * claimed deliveries to the delivery engine, and the engine reports their outcomes with {@link
 * #report}.
 *
 * <p>Only the wiring of a node uses this class. All other code takes one of its interfaces.
 *
 * <p>Calls reach the leaders of the Raft groups on any node. A queue is opened, then the parts that
 * use it are created, and then {@link #start} gets their callbacks. The queue is ready when the
 * future of {@link #joined} completes.
 */
public final class Queue
    implements MessageSubmission,
        QueueAdmission,
        QueueClaims,
        QueueFeedback,
        QueueAdministration,
        AutoCloseable {

  private static final Duration CLUSTER_EVENT_TIMEOUT = Duration.ofSeconds(8);
  private static final Duration SUSPENSION_CHECK_INTERVAL = Duration.ofSeconds(1);
  private static final Duration ACTION_CHECK_INTERVAL = Duration.ofSeconds(1);
  private static final Duration REFUSAL_REPORT_INTERVAL = Duration.ofMillis(200);
  private static final Duration OPERATION_REVIEW_INTERVAL = Duration.ofMillis(100);
  private static final Duration CLAIM_RETURN_INTERVAL = Duration.ofMillis(300);

  private final QueueSettings settings;
  private final InstantSource clock;
  private final PeriodicTasks tasks;

  private final NodeReplicas replicas;
  private final NodeLease lease;
  private final AssignmentFollower assignments;
  private final ThrottleClient throttles;
  private final QuotaClient quotaClient;
  private final DataErasure erasure;
  private final ClusterDocuments documents;
  private final KeyValueStore entries;
  private final ChangeBarrier changes;
  private final DocumentConfirmation confirmation;
  private final Suspensions suspensions;
  private final AutomaticActions actions;
  private final ExpectedReceivers receivers = new ExpectedReceivers();
  private final QueueScans scans;
  private final SelectionOperations selectionOperations;
  private final WarmUps warmUps;
  private final StatisticsCollector statistics;
  private final SenderActions senderActions;
  private final Drains drains;
  private final ClusterMembers members;
  private final OutcomeJournal journal;

  private final ClaimReceivers claimReceivers = new ClaimReceivers();
  private final List<OutcomeReporter> reporters = new CopyOnWriteArrayList<>();
  private final DiskSpaceMonitor disk;
  private final CompletableFuture<MessageIdGenerator> ids;
  private final UploadFactory uploads;
  private final Notifications notifications;
  private final TrafficFile traffic;
  private volatile boolean accepting = true;

  /**
   * Opens the databases and logs. Opens no port, and does not join the cluster yet.
   *
   * @param wall clock of this machine
   * @param tasks runner that must not be stopped before this queue is closed
   * @param broken called once, with the error, if a replica has failed; the process should then
   *     exit
   * @throws IOException if the data directory cannot be used; the message contains the remedy
   */
  public static Queue open(
      QueueSettings settings, InstantSource wall, PeriodicTasks tasks, Consumer<Throwable> broken)
      throws IOException {
    return new Queue(settings, wall, tasks, broken);
  }

  private Queue(
      QueueSettings settings, InstantSource wall, PeriodicTasks tasks, Consumer<Throwable> broken)
      throws IOException {
    this.settings = settings;

    this.tasks = tasks.group();
    this.disk = new DiskSpaceMonitor(settings.node().dataDir(), settings.queue().minFreeBytes());
    // Must be first: the code below creates the directory that marks the data directory as used.
    IdHighWaterMark idMark =
        IdHighWaterMark.open(
            settings.node().dataDir().resolve("ids"),
            Files.exists(NodeReplicas.directory(settings)));
    this.traffic = TrafficFile.open(settings.node().dataDir().resolve("traffic"));
    ControlStateMachine control = new ControlStateMachine();
    this.assignments = new AssignmentFollower(control, settings.node().id());
    this.replicas =
        new NodeReplicas(
            settings, wall, disk, control, assignments, traffic.history(), tasks, broken);
    this.clock = replicas.clock();
    this.documents = new ClusterDocuments(replicas.controlClient(), replicas.control());
    this.entries = new KeyValueStore(replicas.controlClient(), replicas.control());
    this.changes = new ChangeBarrier(replicas);
    changes.addDerivedState(assignments::awaitCurrent);
    this.confirmation =
        new DocumentConfirmation(
            entries,
            documents,
            new GroupClock(
                replicas.clock().forLogs(),
                () -> replicas.groups().getFirst().applied().stampMillis()));
    this.suspensions = new Suspensions(replicas.control(), entries, clock);
    this.actions =
        new AutomaticActions(
            replicas.control(),
            assignments::current,
            health().reports(),
            entries,
            suspensions,
            this::addClusterEvent,
            clock);
    this.scans = new QueueScans(replicas.shardGroups(), receivers, clock);
    this.selectionOperations =
        new SelectionOperations(
            entries,
            replicas.shardGroups(),
            replicas.availability()::out,
            receivers,
            (shard, record) ->
                replicas
                    .shardClient(shard)
                    .decideRemotely(record, settings.queue().submitTimeout()),
            clock);
    this.warmUps = new WarmUps(entries, control::warmUps, assignments::current, clock);
    this.statistics = newStatisticsCollector();
    this.senderActions =
        new SenderActions(
            entries,
            assignments::settings,
            suspensions,
            selectionOperations,
            this::addClusterEvent,
            clock);
    suspensions.onTimeOver(
        target -> selectionOperations.retryResumed(target, "mailraft", "its time is over"));
    this.drains =
        new Drains(entries, replicas.control(), assignments::settings, health().reports(), clock);
    this.members = new ClusterMembers(entries, drains, replicas, clock);
    this.journal = new OutcomeJournal(settings.node().dataDir().resolve("outcomes"));

    this.lease =
        new NodeLease(
            replicas.controlClient(),
            replicas.control(),
            settings.node().id(),
            ThreadLocalRandom.current().nextLong(),
            RecordCompatibility.withLevel(settings.addresses()),
            settings.cluster().leaseTerm(),
            System::nanoTime);
    this.throttles =
        new ThrottleClient(
            replicas.controlClient(),
            replicas.control(),
            health().reports(),
            lease::held,
            counter ->
                assignment()
                    .flatMap(now ->
                        NodeReplicas.spacing(now, control.warmUps(), counter, clusterClock())));
    this.quotaClient =
        new QuotaClient(
            replicas.controlClient(),
            replicas.control(),
            lease::held,
            this::quotas,
            settings.queue().submitTimeout());

    this.erasure =
        new DataErasure(replicas.host(), freshness(), settings.queue().eraseWithin(), clock);
    // Not on the common pool: it can have a single thread, which other tasks may block.
    this.ids =
        lease
            .first()
            .thenApplyAsync(
                held -> messageIdGenerator(idMark, clock, held.node()),
                task -> Thread.ofVirtual().name("ids").start(task));
    this.uploads = new UploadFactory(replicas, disk, ids, clock, settings.queue().submitTimeout());
    this.notifications =
        new Notifications(
            replicas, uploads, replicas.clock().forLogs(), settings.queue().submitTimeout());
  }

  /** Returns the collector of the periodic task, for tests. */
  StatisticsCollector statisticsCollector() {
    return statistics;
  }

  /** Creates a collector. Tests use further ones as former leaders. */
  StatisticsCollector newStatisticsCollector() {
    return new StatisticsCollector(
        entries,
        replicas.shardGroups(),
        (shard, record) -> replicas.shardClient(shard).decide(record, CLUSTER_EVENT_TIMEOUT),
        warmUps,
        clock);
  }

  /** Creates the receiver of claims and the reporter of outcomes for the next shard. */
  private OutcomeReporter serve(Shard shard, Consumer<List<ClaimedDelivery>> claims) {
    LeaderClient client = replicas.shardClient(shard.number());
    ClaimReceiver receiver =
        new ClaimReceiver(shard.number() + 1, client, shard, claims, replicas.timer());
    OutcomeReporter reporter =
        new OutcomeReporter("outcomes-" + shard.number(), client, journal, receiver::onConfirmed);
    reporters.add(reporter);
    replicas.progress().watchClaims(shard.number(), receiver);
    claimReceivers.add(receiver);
    return reporter;
  }

  private void onLease(NodeLease.Lease held) {
    throttles.thread().reset();
    quotaClient.thread().reset();
    claimReceivers.onLease(held);
  }

  /**
   * Asks for claims that an operator's operation waits for. Otherwise they could wait for hours.
   */
  private void returnClaimsWithOperation(Host host) {
    Optional<NodeLease.Lease> held = lease.held();
    if (held.isPresent()) {
      Set<DeliveryId> claims = new HashSet<>();
      replicas
          .shards()
          .forEach(shard -> claims.addAll(shard.claimsWithOperation(held.get().node())));
      if (!claims.isEmpty()) {
        host.returnClaims(claims);
      }
    }
  }

  /** Reports the refusals of the last moment. */
  private void reportRefusals() {
    if (actions.reporter().isEmpty()) {
      return;
    }
    Optional<NodeLease.Lease> held = lease.held();
    Optional<PeerService> leader = replicas.controlClient().leaderPeer();
    if (held.isPresent() && leader.isPresent()) {
      actions.reporter().flush(held.get().node(), leader.get()::reportRefusals);
    }
  }

  @Override
  public Optional<ClusterDocumentSettings> settings() {
    return assignments.settings();
  }

  /** Sets the accounts. Call before the start. */
  public void useAccounts(AccountDirectory accounts) {
    replicas.useAccounts(accounts);
    senderActions.useAccounts(accounts);
  }

  @Override
  public AccountDirectory accounts() {
    return replicas.accounts();
  }

  private MessageIdGenerator messageIdGenerator(
      IdHighWaterMark mark, InstantSource clock, int node) {
    try {
      awaitUpgrade();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted at the start", e);
    }
    long floor =
        replicas.groups().stream()
            .mapToLong(group -> group.applied().stampMillis())
            .max()
            .orElse(0);
    return new MessageIdGenerator(mark, clock, floor, node);
  }

  /**
   * Waits until the logs have the format level that all nodes support. Until then, newer fields are
   * removed from records.
   */
  private void awaitUpgrade() throws InterruptedException {
    while (!replicas.upgrade().isComplete()) {
      if (!accepting) {
        throw new IllegalStateException("this node is stopping");
      }
      TimeUnit.MILLISECONDS.sleep(10); // Polling is enough for a single wait at startup.
    }
  }

  /**
   * Starts the replicas, reports the outcomes that an earlier process left in the journal, then
   * joins the cluster.
   *
   * @param claims accepts a list of claimed deliveries as a whole, or throws and accepts none;
   *     called on one thread per shard
   * @param host applies the assignments of this node
   * @throws IOException if the Raft port cannot be used
   */
  public void start(Consumer<List<ClaimedDelivery>> claims, Host host) throws IOException {
    replicas.shards().forEach(shard -> serve(shard, claims));
    assignments.start(host, lease::assignmentApplied);
    traffic.start(tasks);
    tasks.every("document-confirmation", Duration.ofSeconds(1), confirmation::review);
    throttles.thread().start();
    quotaClient.thread().start();
    replicas.start(
        new NodeRequests(
            actions::onReport,
            host::explain,
            question ->
                question.hasChange()
                    ? changes.answer(question.getChange())
                    : host.answer(question)),
        lease::setPaused);
    tasks.every(
        "data-erasure", DataErasure.INTERVAL, () -> erasure.eraseIfDue(journal::eraseConfirmed));
    tasks.every("membership", MembershipTask.INTERVAL, members::review);
    tasks.every("suspensions", SUSPENSION_CHECK_INTERVAL, suspensions::tidyIfLeading);
    tasks.every("automatic-actions", ACTION_CHECK_INTERVAL, actions::tidyIfLeading);
    tasks.every("statistics", StatisticsCollector.INTERVAL, statistics::collectIfLeading);
    tasks.every("sender-actions", SenderActions.INTERVAL, senderActions::reviewIfLeading);
    tasks.every("refusal-reports", REFUSAL_REPORT_INTERVAL, this::reportRefusals);
    tasks.every(
        "queue-operations", OPERATION_REVIEW_INTERVAL, selectionOperations::reviewIfLeading);
    tasks.every("claim-returns", CLAIM_RETURN_INTERVAL, () -> returnClaimsWithOperation(host));
    Map<Long, Outcomes> left = journal.open();
    reporters.forEach(OutcomeReporter::start);
    left.forEach((ticket, outcomes) -> {
      int shard = MessageId.of(outcomes.getOutcomes(0).getId()).shard();
      if (shard < reporters.size()) {
        reporters.get(shard).recover(ticket, outcomes);
      } else {
        journal.remove(ticket);
      }
    });
    replicas.followShards(shard -> serve(shard, claims).start());
    host.beforeJoin();
    Thread.ofVirtual().name("join").start(this::join);
  }

  /**
   * Joins the cluster after the outcomes of the previous process are confirmed. When this process
   * joins, the claims of the previous one return to the queue, and mail whose outcome is unknown is
   * delivered again (I6). The wait ends after one lease term, because the old lease has then
   * expired anyway.
   */
  private void join() {
    try {
      replicas.awaitClock(); // Message ids and new mail need the right time.
      var _ = awaitConfirmed(settings.cluster().leaseTerm());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    }
    lease.start(this::onLease);
    // After the format level was raised, because the first document uses the newest format.
    var _ = ids.thenRun(() -> documents.seed(settings.documentSeed(), settings.node().id()));
  }

  /** Announces other addresses of this node to the cluster, now or when the node joins. */
  public void announce(NodeAddresses addresses) {
    lease.announce(RecordCompatibility.withLevel(addresses));
  }

  @Override
  public CompletableFuture<Void> joined() {
    return ids.thenAccept(source -> {});
  }

  @Override
  public Optional<MessageId> findByIdempotencyKey(RequestKey key) throws QueueException {
    return uploads.findByIdempotencyKey(key);
  }

  @Override
  public Upload begin(Optional<RequestKey> key) throws QueueException {
    if (!accepting) {
      throw new QueueException(Reason.STOPPING, "this node is stopping");
    }
    entries.checkNotRestoring();
    Optional<String> hung = hungDisk();
    if (hung.isPresent()) {
      throw new QueueException(Reason.NO_MAJORITY, hung.get());
    }
    return uploads.open(key);
  }

  @Override
  public QuotaReservation charge(
      String account, Set<String> senderDomains, int recipients, long bytes) throws QueueException {
    checkAccount(AccountIds.userName(account));
    return quotaClient.take(account, senderDomains, recipients, bytes);
  }

  @Override
  public Optional<String> chargeHighPriority(String account, int recipients) {
    return quotaClient.takeHighPriority(account, recipients);
  }

  /** Sets the source of the weights of accounts, by their ids. It must not block. */
  public void useWeights(ToIntFunction<String> weights) {
    replicas.useWeights(weights);
  }

  @Override
  public int weight(String accountId) {
    return replicas.weight(accountId);
  }

  @Override
  public void setZoneDemand(String zone, int claims) {
    claimReceivers.setDemand(zone, claims);
  }

  @Override
  public void limitDomain(LimitScope scope, int claims, boolean sharedRate) {
    claimReceivers.limit(scope, claims, sharedRate);
  }

  @Override
  public void unlimitDomain(LimitScope scope) {
    claimReceivers.unlimit(scope);
  }

  /** Interface of the delivery engine to the queue. */
  public interface Host extends AssignmentFollower.AssignmentListener {
    /** Returns what a delivery waits for on this node. Must not block. */
    CompletableFuture<Explained> explain(Explain request);

    /** Answers a request about this node. Must not block. */
    default CompletableFuture<NodeAnswer> answer(NodeQuestion request) {
      return CompletableFuture.failedFuture(new IllegalArgumentException("unknown request"));
    }

    /**
     * Called periodically while operators' operations wait for claims of this node. The node should
     * return these claims unless an attempt has begun. Must not block.
     */
    default void returnClaims(Set<DeliveryId> claims) {}

    /**
     * Called once during the start. Incidents that the node reports here are counted before the
     * claims of its previous process return to the queue.
     */
    default void beforeJoin() {}
  }

  @Override
  public CompletableFuture<Explained> explain(String node, Explain request) {
    return replicas.peerService(node).explain(request);
  }

  @Override
  public CompletableFuture<NodeAnswer> ask(String node, NodeQuestion request) {
    return replicas.peerService(node).ask(request);
  }

  @Override
  public void addSampleStatistics(List<SampleStatistics> samples) throws QueueException {
    statistics.addSamples(samples);
  }

  @Override
  public SenderActions senderActions() {
    return senderActions;
  }

  @Override
  public WarmUps warmUps() {
    return warmUps;
  }

  @Override
  public OptionalLong ledShardIndex(int shard) {
    RaftGroupHandle group = replicas.shardGroups().get(shard);
    return group.leading() ? OptionalLong.of(group.applied().index()) : OptionalLong.empty();
  }

  @Override
  public TrafficHistory traffic() {
    return traffic.history();
  }

  @Override
  public SlotRequestThread sends() {
    return throttles.thread();
  }

  @Override
  public Optional<NodeAssignment> assignment() {
    return assignments.current();
  }

  @Override
  public void report(long epoch, Outcome outcome) {
    int node = lease.first().join().node();
    int shard = MessageId.of(outcome.getId()).shard();
    Outcome stored = StoredTexts.shortened(outcome, StoredTexts.OUTCOME_CHARS_MAX);
    reporters.get(shard).report(node, epoch, claimReceivers.withClaim(shard, stored, epoch));
  }

  /**
   * Reports that this node crashed or stalled while it worked on a delivery. The report takes the
   * path of outcomes, so it survives this process and precedes later outcomes. Does not block.
   */
  public void reportIncident(DeliveryId delivery, Incident incident) {
    int shard = delivery.message().shard();
    if (shard < reporters.size()) {
      Outcome outcome =
          Outcome.newBuilder()
              .setId(delivery.message().toByteString())
              .setSeq(delivery.seq())
              .setKind(OutcomeKind.RETURNED)
              .setIncident(incident)
              .build();
      reporters.get(shard).report(0, 0, outcome); // No lease has these numbers.
    }
  }

  @Override
  public StoredIncidents incidents(MessageId id) {
    return replicas
        .shards()
        .get(id.shard())
        .message(id)
        .map(StoredMessage::getIncidents)
        .orElse(StoredIncidents.getDefaultInstance());
  }

  /** Tests unreachable receivers of the shards that this node leads. Called once a second. */
  public void testOutages(OutageRecovery.Tester tester) {
    replicas
        .shards()
        .forEach(shard ->
            shard.outages().ifPresent(outages -> outages.test(tester, clusterClock().millis())));
  }

  @Override
  public CompletableFuture<Void> outcomesWritten() {
    return journal.written();
  }

  @Override
  public int held() {
    return claimReceivers.held();
  }

  @Override
  public int unconfirmedOutcomes() {
    return journal.openCount();
  }

  @Override
  public boolean leaseAlive(long epoch) {
    return lease.alive(epoch);
  }

  @Override
  public MessageContent open(MessageId id) throws QueueException {
    if (id.shard() >= replicas.shards().size()) {
      throw new QueueException(Reason.UNKNOWN, "message " + id + ": unknown shard " + id.shard());
    }
    Shard shard = replicas.shards().get(id.shard());
    StoredMessage message =
        shard
            .message(id)
            .orElseThrow(() -> new QueueException(Reason.UNKNOWN, "no open message " + id));
    return new MessageContent(shard, id, message);
  }

  @Override
  public ControlStateMachine control() {
    return replicas.control();
  }

  @Override
  public ClusterDocuments documents() {
    return documents;
  }

  @Override
  public Suspensions suspensions() {
    return suspensions;
  }

  @Override
  public Drains drains() {
    return drains;
  }

  @Override
  public ClusterMembers members() {
    return members;
  }

  @Override
  public AutomaticActions actions() {
    return actions;
  }

  @Override
  public void addClusterEvent(AddClusterEvent event) throws QueueException {
    // Readers find such events in any shard.
    int shard =
        replicas.shardsForMail().stream()
            .map(Shard::number)
            .filter(replicas.availability()::hasLeader)
            .findFirst()
            .orElse(0);
    var _ =
        replicas
            .shardClient(shard)
            .decide(
                Record.newBuilder()
                    .setClusterEvent(StoredTexts.shortened(event, StoredTexts.TEXT_CHARS_MAX))
                    .build(),
                CLUSTER_EVENT_TIMEOUT);
  }

  @Override
  public Notifications notifications() {
    return notifications;
  }

  @Override
  public boolean addReport(AddReport report) throws QueueException {
    int shard = MessageId.of(report.getId()).shard();
    return shard < replicas.shards().size()
        && replicas
                .shardClient(shard)
                .decide(
                    Record.newBuilder()
                        .setReport(StoredTexts.shortened(report, StoredTexts.TEXT_CHARS_MAX))
                        .build(),
                    settings.queue().submitTimeout())
            instanceof ApplyResult.Accepted;
  }

  @Override
  public HostPort address() {
    return replicas.host().address();
  }

  @Override
  public void listenAt(HostPort address, Optional<HostPort> listen, PeerCertificateFiles issued)
      throws IOException {
    replicas.host().listenAt(address, listen, issued);
  }

  @Override
  public int formatLevel() {
    return replicas.groups().stream().mapToInt(group -> group.applied().level()).max().orElse(0);
  }

  @Override
  public void admit(NodeAdmission admission) {
    replicas.host().admit(admission);
  }

  @Override
  public InstantSource clusterClock() {
    return clock;
  }

  @Override
  public Optional<PeerCertificates> peerCertificates() {
    return replicas.host().certificates();
  }

  @Override
  public void flushControlGroup() {
    replicas.host().flush(replicas.groups().getFirst().name());
  }

  @Override
  public KeyValueStore entries() {
    return entries;
  }

  @Override
  public ReplicaFreshness freshness() {
    return new ReplicaFreshness(replicas, entries, this::groups, this::isLeased);
  }

  /** See {@link DataErasure#problem}. */
  public Optional<String> erasureProblem() {
    return erasure.problem();
  }

  @Override
  public ChangeBarrier changes() {
    return changes;
  }

  private boolean isLeased() {
    return lease.held().filter(held -> lease.alive(held.epoch())).isPresent();
  }

  @Override
  public BackupWriter backup() {
    return new BackupWriter(replicas, statistics);
  }

  @Override
  public BackupRestorer restorer() {
    return new BackupRestorer(replicas, documents, entries, changes);
  }

  @Override
  public ShardRecovery shardRecovery() {
    return new ShardRecovery(replicas, entries);
  }

  @Override
  public DocumentConfirmation documentConfirmation() {
    return confirmation;
  }

  @Override
  public QueueBrowser browser(OwnerFilter filter, ReadMeter meter) {
    return new QueueBrowser(replicas, clock, filter, meter);
  }

  @Override
  public MessageHistory history(OwnerFilter filter, ReadMeter meter) {
    return new MessageHistory(replicas, browser(filter, meter), filter, restorer()::origin);
  }

  @Override
  public ReplicaHealth health() {
    return new ReplicaHealth(replicas);
  }

  @Override
  public MessageOperations operations(OwnerFilter filter) {
    return new MessageOperations(
        replicas,
        browser(filter),
        Optional.of(entries).filter(_ -> filter.equals(OwnerFilter.ALL)),
        settings.queue().submitTimeout());
  }

  @Override
  public SelectionOperations selectionOperations() {
    return selectionOperations;
  }

  @Override
  public SelectionList selections() {
    return new SelectionList(replicas.shardGroups(), receivers);
  }

  @Override
  public ExpectedReceivers expectedReceivers() {
    return receivers;
  }

  @Override
  public QueueScans scans() {
    return scans;
  }

  @Override
  public DeliveryCounts domain(String zone, String domain) {
    return replicas.shards().stream()
        .map(shard -> shard.domain(zone, domain))
        .reduce(DeliveryCounts.ZERO, DeliveryCounts::plus);
  }

  @Override
  public List<GroupState> groups() {
    return replicas.groups().stream()
        .limit(replicas.shardsForMail().size() + 1L)
        .map(group ->
            new GroupState(
                group.name(),
                group.leader(),
                group.term(),
                group.applied().index(),
                group.committedIndex()))
        .toList();
  }

  @Override
  public long freeDiskBytes() {
    return disk.freeBytes();
  }

  @Override
  public QuotaReservation chargeReturned(String account, long bytes) throws QueueException {
    return quotaClient.takeReturned(account, bytes);
  }

  @Override
  public long forwardedReportBytes() {
    return replicas.shards().stream()
        .map(shard -> replicas.groups().get(shard.number() + 1))
        .filter(RaftGroupHandle::isReadable)
        .mapToLong(group -> ForwardedBytes.read(group.view()))
        .sum();
  }

  @Override
  public boolean isDiskLow() {
    return disk.isLow();
  }

  private Optional<String> hungDisk() {
    return health().faults().detail(FaultCause.DISK_HUNG);
  }

  /**
   * Returns why the disk keeps this node from being ready; empty if it does not. Does not block.
   */
  public Optional<String> diskFault() {
    return hungDisk()
        .or(() -> health().faults().detail(FaultCause.DISK_SLOW))
        .or(() -> disk.problem().map(_ -> "the disk is nearly full (see queue.minFreeBytes)"));
  }

  @Override
  public Optional<String> notReadyReason() {
    if (!accepting) {
      return Optional.of("stopping");
    }
    if (!ids.isDone()) {
      return Optional.of("this node has not joined the cluster");
    }
    if (cluster().isRestoring()) {
      return Optional.of(RestoreState.INCOMPLETE);
    }
    // A replica that gets no entries forgets its leader at times, although the group has one.
    Optional<String> fault = diskFault().or(replicas.progress()::laggingReplicas);
    if (fault.isPresent()) {
      return fault;
    }
    if (replicas.groups().getFirst().leader().isEmpty()) {
      return Optional.of("control has no leader");
    }
    return replicas
        .availability()
        .notReadyReason(replicas.shardsForMail().size())
        .or(health()::unreachableLeader)
        .or(replicas.progress()::notReadyReason);
  }

  @Override
  public Optional<String> refusalReason() {
    Optional<String> hung = hungDisk();
    if (hung.isPresent()) {
      return hung;
    }
    if (cluster().isRestoring()) {
      return Optional.of(RestoreState.INCOMPLETE);
    }
    if (!replicas.availability().isCutOff()
        && !replicas.shardsForMail().stream()
            .map(Shard::number)
            .allMatch(replicas.availability()::isOut)) {
      return disk.problem();
    }
    List<String> unreachable = replicas.unreachableNodes();
    return Optional.of(
        "no leader for "
            + ShardAvailability.ELECTION_MAX.toSeconds()
            + " s: a majority of the nodes must be running"
            + (unreachable.isEmpty() ? "" : "; unreachable: " + String.join(", ", unreachable)));
  }

  /** Rejects new uploads. Open uploads can still be completed. */
  public void stopAccepting() {
    accepting = false;
  }

  /** Waits until the shards have confirmed all outcomes. Returns false after a timeout. */
  public boolean awaitConfirmed(Duration timeout) throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (unconfirmedOutcomes() > 0) {
      if (System.nanoTime() - deadline >= 0) {
        return false;
      }
      TimeUnit.MILLISECONDS.sleep(10); // Polling is enough for the start and the stop.
    }
    return true;
  }

  /** Transfers the leadership of all groups that this node leads, if other nodes accept in time. */
  public void handOverLeadership(Duration timeout) {
    quotaClient.thread().giveBack();
    replicas.handOverLeadership(timeout);
  }

  @Override
  public void close() {
    accepting = false;
    replicas.stopFollowing();
    tasks.close();
    var _ = ids.thenAccept(MessageIdGenerator::close);
    assignments.close();
    throttles.close();
    quotaClient.close();
    lease.close();
    claimReceivers.close();
    reporters.forEach(OutcomeReporter::close);
    actions.close();
    selectionOperations.close();
    scans.close();
    replicas.close();
    traffic.close();
    try {
      journal.close();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot close the outcome journal", e);
    }
  }
}
