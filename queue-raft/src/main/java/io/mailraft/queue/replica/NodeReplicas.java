package io.mailraft.queue.replica;

import static com.google.common.base.Preconditions.checkState;

import io.mailraft.api.link.AnswerFrame;
import io.mailraft.api.link.FailedRecord;
import io.mailraft.api.link.HealthQuestion;
import io.mailraft.api.link.HealthReport;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.api.link.RequestQuota;
import io.mailraft.api.link.RequestSlots;
import io.mailraft.api.log.Record;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.CurrentSettings;
import io.mailraft.config.node.ClusterConfig;
import io.mailraft.config.node.MembershipFile;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.quota.Quotas;
import io.mailraft.config.value.HostPort;
import io.mailraft.queue.control.AssignmentFollower;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.LeaseExpirer;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.grants.QuotaGranter;
import io.mailraft.queue.grants.SlotGranter;
import io.mailraft.queue.grants.SlotSpacing;
import io.mailraft.queue.grants.WarmUpSteps;
import io.mailraft.queue.health.ClusterClock;
import io.mailraft.queue.health.CutLinks;
import io.mailraft.queue.health.FaultCause;
import io.mailraft.queue.health.HealthReports;
import io.mailraft.queue.health.NodeFaults;
import io.mailraft.queue.health.ReplicaDifferences;
import io.mailraft.queue.health.SharedSettings;
import io.mailraft.queue.health.TransferredWork;
import io.mailraft.queue.model.AccountDirectory;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.peer.PeerClient;
import io.mailraft.queue.peer.PeerException;
import io.mailraft.queue.peer.PeerServer;
import io.mailraft.queue.peer.PeerService;
import io.mailraft.queue.peer.ReplicaChecksums;
import io.mailraft.queue.remote.RemoteGroup;
import io.mailraft.queue.remote.ShardGroup;
import io.mailraft.queue.shard.Shard;
import io.mailraft.queue.traffic.TrafficHistory;
import io.mailraft.replication.raft.BusyException;
import io.mailraft.replication.raft.DecisionBatcher;
import io.mailraft.replication.raft.FailedRecordException;
import io.mailraft.replication.raft.GroupSpec;
import io.mailraft.replication.raft.OlderNodeException;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.RaftHostSettings;
import io.mailraft.replication.raft.group.GroupClock;
import io.mailraft.replication.raft.host.RaftHost;
import io.mailraft.replication.raft.host.StallHandler;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.replication.raft.member.StorageMembership;
import io.mailraft.replication.raft.member.StorageReplacement;
import io.mailraft.replication.store.RocksMemory;
import io.mailraft.runtime.task.Failures;
import io.mailraft.runtime.task.PeriodicTasks;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's replicas of the control group and of all shards, and the clients of their leaders.
 * All groups share one Raft server, and one stream to each other node, on the Raft port.
 *
 * <p>Shards can be added while the node runs. The lists of groups and shards then grow, so they
 * must not be copied for longer than one task.
 */
public final class NodeReplicas implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeReplicas.class);

  private static final Duration RECONNECT_TIMEOUT = Duration.ofSeconds(3);

  private static final Duration COMPARISON_INTERVAL = Duration.ofMinutes(1);

  private static final Duration SHARDS_INTERVAL = Duration.ofMillis(500);

  private final ControlStateMachine control;
  private final ShardFactory factory;
  private volatile ToIntFunction<String> weights = account -> 1;

  private volatile AccountDirectory accounts = AccountDirectory.NONE;

  private final List<Shard> shards = new CopyOnWriteArrayList<>();
  private final List<RaftGroupHandle> groups = new CopyOnWriteArrayList<>();
  private final List<RaftGroupHandle> shardGroups = new CopyOnWriteArrayList<>();
  private final List<ReplicaChecksums> checksums = new CopyOnWriteArrayList<>();
  private final List<LeaderClient> clients = new CopyOnWriteArrayList<>();

  /**
   * Shards that get new mail: those that have had a leader with the format level of the cluster.
   */
  private final List<Shard> shardsForMail = new CopyOnWriteArrayList<>();

  /** Held while an added shard is opened, and during {@link #close}. */
  private final ReentrantLock opening = new ReentrantLock();

  private final List<Consumer<String>> groupListeners = new ArrayList<>();

  /** Groups of which this node has a replica. Guards the listeners, too. */
  private final List<String> localGroups = new ArrayList<>();

  /** Number of shards of the cluster, as stored in the file of the members. */
  private volatile int storedShards;

  private boolean closed;
  private final Map<String, PeerClient> peerClients = new ConcurrentHashMap<>();
  private final CurrentMembers members;
  private final ShardAvailability availability =
      new ShardAvailability(
          this::reachesMajority,
          this::hasControlLeader,
          shardGroups,
          this::isUnreachable,
          System::nanoTime);
  private final QueueTimer timer = new QueueTimer();
  private final PeriodicTasks tasks;
  private final RaftHost host;
  private final LocalPeer own;
  private Optional<PeerServer> peerServer = Optional.empty();
  private final LeaseExpirer leases;
  private final RecordCompatibility known;
  private final FormatUpgrade upgrade;
  private final LeadershipPlacement placement;
  private final String self;
  private final String rack;
  private final String clusterName;
  private final TrafficHistory traffic;
  private final NodeFaults faults;
  private final DiskHealth diskHealth;
  private final CurrentSettings document;
  private final CutLinks cutLinks;
  private final ProgressWatch progress;
  private final StorageFailureNotice storageFailure;
  private final ClusterClock clock;
  private final Map<String, String> sharedSettings;
  private final HealthReports reports = new HealthReports(this::requestHealth, System::nanoTime);

  /** One for each shard. The list can grow. */
  private final List<ShardReplica> shardReplicas = new CopyOnWriteArrayList<>();

  /**
   * Opens logs and databases.
   *
   * @param disk monitor that stops the storage of mail on a nearly full disk
   * @param assignments source of the current cluster document and of the automatic actions
   * @param traffic counts the results of deliveries
   * @param broken called once, with the error, if a replica has failed
   */
  public NodeReplicas(
      QueueSettings settings,
      InstantSource wall,
      DiskSpaceMonitor disk,
      ControlStateMachine control,
      AssignmentFollower assignments,
      TrafficHistory traffic,
      PeriodicTasks parentTasks,
      Consumer<Throwable> broken)
      throws IOException {
    ClusterConfig cluster = settings.cluster();
    self = settings.node().id();
    rack = settings.node().rack();
    storageFailure = new StorageFailureNotice(self);
    this.control = control;
    this.traffic = traffic;
    clock =
        new ClusterClock(wall, () -> groups.getFirst().applied().stampMillis(), System::nanoTime);
    reports.addListener(clock::onReport);
    faults = new NodeFaults(clock);
    document = assignments::settings;
    faults.watch(FaultCause.WRONG_CLOCK, clock::problem);
    sharedSettings = SharedSettings.of(settings);
    this.tasks = parentTasks.group();
    factory =
        new ShardFactory(
            settings,
            clock.forLogs(),
            control,
            document,
            shard ->
                document
                    .get()
                    .flatMap(found ->
                        DeliveryLogPositions.unread(
                            groups.getFirst().view(), found, shard, shards.size())),
            traffic,
            shards::size,
            node ->
                reports.unreachedZones(
                    node, document.get().orElse(ClusterDocumentSettings.NONE).zones().keySet()),
            this::weight,
            this::accounts,
            () -> assignments.current().map(NodeAssignment::assignments),
            parentTasks);
    members = members(settings);
    warnOfIgnoredAddresses(settings, members.addresses());
    diskHealth = new DiskHealth(self, directory(settings), disk, members, faults, reports);
    cutLinks =
        new CutLinks(
            self,
            () -> members.addresses().keySet(),
            reports,
            this::answeredNanos,
            System::nanoTime);
    faults.watch(FaultCause.LINK_CUT, cutLinks::check);
    progress = new ProgressWatch(this, cluster.electionTimeout());
    reports.addListener((_, report, _) -> progress.onReport(report));
    faults.watch(FaultCause.NO_COMMITS, () -> unexplained(progress.missingCommits()));
    faults.watch(FaultCause.REPLICA_BEHIND, () -> unexplained(progress.laggingReplicas()));
    faults.watch(
        FaultCause.RECORD_FAILED,
        () ->
            failedRecords()
                .map(FailedRecordException::describe)
                .reduce((one, other) -> one + "; " + other));
    ReplicaDifferences differences = new ReplicaDifferences();
    faults.watch(FaultCause.REPLICAS_DIFFER, () -> differences.check(self, reports.all()));
    updateClockMembers();
    shards.addAll(
        IntStream.range(0, shards(settings, members.list())).mapToObj(factory::create).toList());
    shardsForMail.addAll(shards);
    List<GroupSpec> specs = specs(control, shards);
    host =
        new RaftHost(
            hostSettings(settings, members, clock.forLogs()),
            members,
            specs,
            port -> port.addService(service()),
            parentTasks);
    host.onBroken(cause -> {
      try {
        storageFailure.onBroken(cause, clock.millis(), peerClients.values());
      } finally {
        broken.accept(cause);
      }
    });
    reports.addListener((node, report, _) -> host.history().onAnswer(node, report.getMarks()));
    host.beforeOpen(this::followRemoteShards);
    groups.add(host.group(specs.getFirst().name()));
    addLocal(specs.getFirst().name());
    shards.forEach(shard -> groups.add(group(shard)));
    shardGroups.addAll(groups.subList(1, groups.size()));
    DecisionBatcher<RequestSlots> sends =
        SlotGranter.of(
            groups.getFirst(),
            control.slots(),
            control.clock(),
            counter ->
                assignments
                    .current()
                    .flatMap(now -> spacing(now, control.warmUps(), counter, clock)),
            System::nanoTime,
            timer);
    DecisionBatcher<RequestQuota> quotaUnits =
        QuotaGranter.of(
            groups.getFirst(),
            control.quotas(),
            counter ->
                counter.limit(
                    document
                        .get()
                        .map(ClusterDocumentSettings::quotas)
                        .orElse(Quotas.NONE)
                        .withStored(accounts.quota())),
            this::live,
            new GroupClock(clock.forLogs(), () -> groups.getFirst().applied().stampMillis()),
            System::nanoTime,
            timer);
    known = new RecordCompatibility(() -> control.current().nodes().values());
    host.onPropose((record, level) -> {
      if (!clock.isKnown()) {
        throw new BusyException("node " + self + " waits for the clocks of the other nodes");
      }
      return known.admit(record, level);
    });
    upgrade = new FormatUpgrade(groups, availability, control, settings.addresses().getVersion());
    placement =
        new LeadershipPlacement(
            self,
            host,
            groups,
            control,
            faults,
            reports,
            (node, group) -> keepsReplica(node, groups.get(group).name()));
    leases = new LeaseExpirer(groups.getFirst(), control, System::nanoTime);
    own =
        new LocalPeer(
            groups,
            shards,
            checksums,
            diskHealth::lackOfSpace,
            leases::proposing,
            sends::add,
            quotaUnits::add);
    peerServer =
        Optional.of(
            new PeerServer(
                cluster.name(),
                own,
                (node, group, index) -> host.notifyCommit(node, groups.get(group).name(), index)));
    clusterName = cluster.name();
    updatePeerClients();
    for (int number = 0; number < groups.size(); number++) {
      connect(specs.get(number), groups.get(number));
    }
  }

  /** Returns the rate of a throttle counter. An automatic action overrides the document. */
  public static Optional<SlotSpacing> spacing(
      NodeAssignment assignment, WarmUpSteps warmUps, String counter, InstantSource clock) {
    return assignment
        .actions()
        .slowDown(counter)
        .flatMap(SlotSpacing::of)
        .or(() -> SlotSpacing.of(assignment.settings(), warmUps, counter, clock.instant()));
  }

  /** Creates the group of a shard, and binds the shard to it. */
  private ShardGroup group(Shard shard) {
    String name = ShardFactory.group(shard).name();
    RemoteGroup remote =
        new RemoteGroup(
            shard.number() + 1,
            name,
            () -> otherReplicas(name),
            this::peerService,
            this::supported,
            traffic,
            tasks);
    ShardGroup group =
        new ShardGroup(self, host.group(name), remote, () -> members.list().firstIndex(name));
    shardReplicas.add(new ShardReplica(self, shard, group, host, members, factory));
    shard.bind(group, remote);
    return group;
  }

  /**
   * Returns the other nodes that have a replica of a group. The first one depends on this node, so
   * that the nodes without a replica do not all read from the same one.
   */
  private List<String> otherReplicas(String group) {
    List<String> nodes = new ArrayList<>(members.addresses().keySet());
    nodes.removeIf(node -> node.equals(self) || !keepsReplica(node, group));
    Collections.rotate(nodes, self.hashCode());
    return nodes;
  }

  private boolean keepsReplica(String node, String group) {
    MemberList list = members.list();
    return list.hasReplica(node, group) && !list.isLeaving(node, group);
  }

  /** Uses the replicas of other nodes for the shards of which this node has none. */
  private void followRemoteShards() {
    for (ShardReplica replica : shardReplicas) {
      if (replica.prepare()) {
        addLocal(replica.group().name());
      }
    }
  }

  private void addLocal(String group) {
    synchronized (localGroups) {
      if (!localGroups.contains(group)) {
        localGroups.add(group);
        groupListeners.forEach(listener -> listener.accept(group));
      }
    }
  }

  private Record supported(Record record, int level) throws OlderNodeException, BusyException {
    return known.admit(record, level);
  }

  /** Creates the client of a group, and the handler of its checksums. */
  private void connect(GroupSpec spec, RaftGroupHandle group) {
    ReplicaChecksums taken = new ReplicaChecksums(spec.replicatedState().tables());
    group.onChecksum(taken::take);
    checksums.add(taken);
    clients.add(new LeaderClient(clients.size(), group, own, peerClients, timer));
  }

  /**
   * Returns the number of shards at the start of a node. {@code cluster.shards} has an effect only
   * at the first start. Otherwise, nodes with different settings would have different shards.
   */
  public static int shards(QueueSettings settings, MemberList members) throws IOException {
    int opened = Math.max(0, StorageMembership.groups(directory(settings)).size() - 1);
    int known = Math.max(opened, Math.max(members.placement().shards().size(), members.shards()));
    return known == 0 ? settings.cluster().shards() : known;
  }

  /**
   * Opens the shards that are added to the cluster from now on.
   *
   * @param added called with each one when its group is open on this node
   */
  public void followShards(Consumer<Shard> added) {
    // The listener is called after the list is on disk. So the next start also opens the shards.
    members.onChange(list -> storedShards = list.shards());
    tasks.every("shard-readiness", SHARDS_INTERVAL, this::useReadyShards);
    tasks.every("shard-opening", SHARDS_INTERVAL, () -> openShardsIfDue(added));
  }

  private void useReadyShards() {
    while (shardsForMail.size() < shards.size() && isReady(shardsForMail.size())) {
      Shard shard = shards.get(shardsForMail.size());
      shardsForMail.add(shard);
      LOG.info("added shard gets new mail shard={}", shard.number());
    }
  }

  private void openShardsIfDue(Consumer<Shard> added) {
    boolean isDue =
        shards.size() < storedShards || shardReplicas.stream().anyMatch(ShardReplica::isDue);
    if (isDue && host.isOpen()) {
      openShards(added);
    }
  }

  /** Returns whether a shard can store all fields of records. */
  private boolean isReady(int shard) {
    RaftGroupHandle group = groups.get(shard + 1);
    return group.leader().isPresent()
        && group.applied().level() >= groups.getFirst().applied().level();
  }

  private void openShards(Consumer<Shard> added) {
    opening.lock();
    try {
      while (!closed && shards.size() < storedShards) {
        Shard shard = factory.create(shards.size());
        GroupSpec spec = ShardFactory.group(shard);
        var _ = host.addGroup(spec);
        ShardGroup group = group(shard);
        connect(spec, group);
        groups.add(group);
        if (shardReplicas.getLast().prepare()) {
          if (!host.open(spec.name())) {
            return;
          }
          addLocal(spec.name());
        }
        shards.add(shard);
        shardGroups.add(group);
        added.accept(shard);
        LOG.info("added shard is open shard={}", shard.number());
      }
      for (ShardReplica replica : shardReplicas) {
        if (!closed && replica.follow()) {
          addLocal(replica.group().name());
        }
      }
    } finally {
      opening.unlock();
    }
  }

  /**
   * Reads the members of the cluster.
   *
   * @throws RemovedNodeException if this node was removed from the cluster
   */
  public static CurrentMembers members(QueueSettings settings) throws IOException {
    StorageReplacement.completeInterrupted(directory(settings));
    CurrentMembers members = CurrentMembers.open(directory(settings), firstMembers(settings));
    members.checkMember(settings.node().id());
    return members;
  }

  private static void warnOfIgnoredAddresses(QueueSettings settings, Map<String, HostPort> used) {
    // With tokens, the addresses in the settings are not those of the operator.
    if (settings.cluster().tls().filter(PeerCertificateFiles::issued).isEmpty()
        && !Files.exists(MembershipFile.in(settings.node().dataDir()))
        && settings.cluster().peers().size() == used.size()) {
      settings
          .cluster()
          .peers()
          .forEach((node, address) -> {
            if (!used.getOrDefault(node, address).equals(address)) {
              LOG.warn(
                  "address in cluster.peers ignored; change addresses with \"mailraft node move\" node={} ignored={} used={}",
                  node,
                  address,
                  used.get(node));
            }
          });
    }
  }

  /** Returns the members of a new cluster with these settings. */
  public static MemberList firstMembers(QueueSettings settings) {
    ClusterConfig cluster = settings.cluster();
    return MemberList.of(cluster.peers())
        .first(cluster.replicas(), ShardFactory.groups(cluster.shards()));
  }

  /**
   * Creates clients of new members, and closes those of removed ones. The client of a member whose
   * address has changed is replaced when the old address fails, or the new one answers.
   */
  private synchronized void updatePeerClients() {
    Map<String, HostPort> addresses = members.addresses();
    peerClients.forEach((peer, client) -> {
      HostPort address = addresses.get(peer);
      if (address == null
          || (!client.address().equals(address)
              && (client.isUnreachable() || host.usesAddress(peer, address)))) {
        peerClients.remove(peer);
        client.close();
      }
    });
    addresses.forEach((peer, address) -> {
      if (!peer.equals(self) && !peerClients.containsKey(peer)) {
        peerClients.put(peer, new PeerClient(self, clusterName, peer, address, host.clientTls()));
      }
    });
  }

  /** Returns the lease epochs of the live nodes by node number. */
  private Map<Integer, Long> live() {
    return control.current().nodes().values().stream()
        .filter(NodeRecord::live)
        .collect(Collectors.toMap(NodeRecord::number, NodeRecord::epoch));
  }

  /** Returns the directory of the logs and databases. */
  public static Path directory(QueueSettings settings) {
    return directory(settings.node().dataDir());
  }

  /** Returns the directory of the logs and databases in a data directory. */
  public static Path directory(Path dataDirectory) {
    return dataDirectory.resolve("raft");
  }

  /** Returns the specification of all groups: the control group, then the shards in order. */
  public static List<GroupSpec> specs(ControlStateMachine control, List<Shard> shards) {
    List<GroupSpec> specs = new ArrayList<>();
    specs.add(ShardFactory.group(control));
    shards.forEach(shard -> specs.add(ShardFactory.group(shard)));
    return specs;
  }

  public static RaftHostSettings hostSettings(
      QueueSettings settings, CurrentMembers members, InstantSource clock) {
    ClusterConfig cluster = settings.cluster();
    return new RaftHostSettings(
        settings.node().id(),
        members.addresses(),
        // Until its first token, a node has no certificate, and stays on loopback.
        cluster.listen().filter(_ -> cluster.tls().isPresent()),
        cluster.name(),
        directory(settings),
        cluster.electionTimeout(),
        cluster.tls(),
        cluster.secretFile(),
        settings.queue().snapshotLogBytes(),
        settings.queue().memoryBytes().orElse(RocksMemory.DEFAULT_BYTES),
        clock);
  }

  /** Returns the peer service. Called when the port opens, in {@link #start}. */
  private ServerServiceDefinition service() {
    return peerServer.orElseThrow().definition();
  }

  /** Reports a commit to all followers, so that a change need not wait for the next heartbeat. */
  private void notifyControlCommit(long index) {
    RaftGroupHandle group = groups.getFirst();
    if (group.leading()) {
      peerClients.keySet().forEach(node -> host.notifyCommit(node, group.name(), index));
    }
  }

  /**
   * Starts the Raft server.
   *
   * @param pauseLease called repeatedly with whether a fault requires that the lease expires
   * @throws IOException if its port cannot be used
   */
  public void start(NodeRequests requests, Consumer<Boolean> pauseLease) throws IOException {
    own.serve(requests.withHealth(this::answer));
    leases.start(tasks);
    upgrade.start();
    // A platform thread, because a node whose virtual threads are stalled must transfer its
    // leadership and renew its lease. These tasks must not block.
    PeriodicTasks upkeep = tasks.group(Thread.ofPlatform().daemon().name("queue-upkeep"));
    upkeep.every("leader-watch", Duration.ofMillis(500), availability::watch);
    upkeep.every(
        "node-faults",
        HealthReports.INTERVAL,
        () -> {
          try {
            faults.check();
          } finally {
            boolean lacksSpace = diskHealth.leavesClaims(control.current(), document.get());
            pauseLease.accept(lacksSpace || faults.transferredWork() == TransferredWork.ALL_WORK);
          }
        });
    upkeep.every("health-reports", HealthReports.INTERVAL, this::refreshReports);
    upkeep.every("format-upgrade", Duration.ofSeconds(1), upgrade::raise);
    upkeep.every("leadership-placement", LeadershipPlacement.INTERVAL, placement::review);
    control.onChange(state -> members.update(state.members()));
    control.onWrite(this::notifyControlCommit);
    upkeep.every("peer-connections", Duration.ofSeconds(1), this::connectPeers);
    upkeep.every(
        "request-timeouts", Duration.ofMillis(100), () -> clients.forEach(LeaderClient::expire));
    host.setStallHandler(new StallHandler(progress::onLeaderStalled, placement::isGoodLeader));
    host.start();
    upkeep.every("progress-watch", ProgressWatch.INTERVAL, progress::review);
    upkeep.every(
        "progress-probe",
        ProgressWatch.PROBE_INTERVAL,
        ProgressWatch.PROBE_INTERVAL,
        progress::probeNextGroup);
    upkeep.every("replica-comparison", COMPARISON_INTERVAL, this::compareNextGroup);
    diskHealth.start(tasks, upkeep, host::reclaimDiskSpace);
  }

  /** Starts the checksums of one group that this node leads. If that fails, it stays due. */
  private void compareNextGroup() {
    for (int group = 0; group < groups.size() && !peerClients.isEmpty(); group++) {
      if (groups.get(group).leading() && checksums.get(group).isDue()) {
        var _ = takeChecksum(group, ThreadLocalRandom.current().nextLong(), RECONNECT_TIMEOUT);
        return;
      }
    }
  }

  /** Hides a lack of progress if another fault, such as a hung disk, names its cause. */
  private Optional<String> unexplained(Optional<String> effect) {
    return effect.filter(_ ->
        storageFailure.fault().isEmpty()
            && faults.transferredWork().compareTo(TransferredWork.LEADERSHIP) <= 0);
  }

  public ProgressWatch progress() {
    return progress;
  }

  /** Replaces the connection for records and claims to another node. */
  void reconnect(String node) {
    Optional.ofNullable(peerClients.get(node))
        .ifPresent(peer -> Thread.startVirtualThread(peer::reconnect));
  }

  void refreshReports() {
    updateClockMembers();
    reports.refresh(members.addresses().keySet());
  }

  private void updateClockMembers() {
    MemberList list = members.list();
    Set<String> others = new HashSet<>(list.addresses().keySet());
    others.remove(self);
    // This node always votes. If it joins a cluster of one, it must not be a majority alone.
    Set<String> voters = new HashSet<>(list.names(Member.State.ACTIVE));
    voters.add(self);
    clock.setMembers(others, voters.size());
  }

  /** Waits until this node knows the time of the cluster, or is closed. */
  public void awaitClock() throws InterruptedException {
    while (!clock.isKnown() && !timer.isShutdown()) {
      if (groups.getFirst().leader().isPresent()) {
        refreshReports(); // The periodic task would delay the start by up to a second.
      }
      TimeUnit.MILLISECONDS.sleep(20); // Polling is enough for a single wait at startup.
    }
  }

  public ClusterClock clock() {
    return clock;
  }

  private HealthReport answer(HealthQuestion question) {
    if (question.hasStopCause()) {
      reports.onStopping(question.getStoppingNode(), question.getStopCause());
    }
    HealthReport.Builder report =
        diskHealth.addTo(faults.report()).toBuilder()
            .putAllSettings(sharedSettings)
            .setNode(self)
            .setRack(rack);
    storageFailure.fault().ifPresent(report::addFaults);
    report.putSettings(
        SharedSettings.SHARDS, String.valueOf(Math.max(shards.size(), storedShards)));
    report.putAllReaches(cutLinks.reaches());
    control.clock().time().ifPresent(report::setThrottleTime);
    clock.addTo(report);
    progress.addTo(report);
    failedRecords()
        .forEach(record -> report.putFailedRecords(record.getPlace().getGroup(), record));
    report.setHeapUsedBytes(Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory());
    report.setUptimeMillis(ManagementFactory.getRuntimeMXBean().getUptime());
    report.setCacheBytes(host.cacheBytes()).setMarks(host.history().marks());
    for (int group = 0; group < groups.size(); group++) {
      String name = groups.get(group).name();
      checksums.get(group).last().ifPresent(digest -> report.putDigests(name, digest));
      if (host.isOpen(name)) {
        report.putAppliedIndexes(name, Math.max(0, host.group(name).applied().index()));
      }
    }
    return report.build();
  }

  private Stream<FailedRecord> failedRecords() {
    return shardReplicas.stream().flatMap(replica -> replica.failedRecord().stream());
  }

  private CompletableFuture<HealthReport> requestHealth(String node) {
    PeerService peer = node.equals(self) ? own : peerClients.get(node);
    return peer == null
        ? CompletableFuture.failedFuture(new IllegalStateException("no client of node " + node))
        : peer.ask(NodeQuestion.newBuilder().setHealth(HealthQuestion.getDefaultInstance()).build())
            .thenApply(answer -> {
              String actual = answer.getHealth().getNode();
              checkState(actual.equals(node), "node %s has the address of %s", actual, node);
              return answer.getHealth();
            });
  }

  CutLinks cutLinks() {
    return cutLinks;
  }

  NodeFaults faults() {
    return faults;
  }

  public HealthReports reports() {
    return reports;
  }

  private void connectPeers() {
    updatePeerClients();
    peerClients.values().forEach(PeerClient::connect);
  }

  public ShardAvailability availability() {
    return availability;
  }

  private boolean hasControlLeader() {
    return groups.getFirst().leader().isPresent();
  }

  private boolean reachesMajority() {
    if (hasControlLeader()) {
      return true;
    }
    Set<String> nodes = members.addresses().keySet();
    return nodes.stream().filter(node -> reports.of(node).isPresent()).count() > nodes.size() / 2;
  }

  private OptionalLong answeredNanos(String node) {
    PeerClient client = peerClients.get(node);
    return client == null ? OptionalLong.empty() : client.answeredNanos();
  }

  private boolean isUnreachable(String node) {
    PeerClient client = peerClients.get(node);
    return client != null && client.isUnreachable();
  }

  /** Returns the other nodes that refuse connections or do not answer, sorted. */
  public List<String> unreachableNodes() {
    return peerClients.entrySet().stream()
        .filter(peer -> peer.getValue().isUnreachable())
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }

  /** Returns whether there is a connection to a node, or it is this one. */
  boolean isConnected(String node) {
    PeerClient client = peerClients.get(node);
    return node.equals(self) || (client != null && client.isConnected());
  }

  /** Returns which of these nodes hold no lease or cannot be reached, sorted. */
  public List<String> deadNodes(Set<String> nodes) {
    List<String> unreachable = unreachableNodes();
    return nodes.stream()
        .filter(node ->
            unreachable.contains(node)
                || control.current().node(node).filter(NodeRecord::live).isEmpty())
        .sorted()
        .toList();
  }

  public CurrentMembers members() {
    return members;
  }

  public RecordCompatibility known() {
    return known;
  }

  public FormatUpgrade upgrade() {
    return upgrade;
  }

  public ControlStateMachine control() {
    return control;
  }

  /** Returns the open shards. The list can grow. */
  public List<Shard> shards() {
    return shards;
  }

  /** Returns the shards for new mail. The list can grow. */
  public List<Shard> shardsForMail() {
    return shardsForMail;
  }

  /** Returns the groups of the open shards. The list can grow. */
  public List<RaftGroupHandle> shardGroups() {
    return shardGroups;
  }

  /**
   * Returns whether every shard of the cluster is open on this node, and has a leader. A majority
   * of the nodes has opened it then.
   */
  boolean hasAllShards() {
    return shards.size() >= control.current().members().shards()
        && groups.stream().allMatch(group -> group.leader().isPresent());
  }

  /** Returns the control group, then the shards. The list can grow. */
  public List<RaftGroupHandle> groups() {
    return groups;
  }

  public LeaderClient controlClient() {
    return clients.getFirst();
  }

  /**
   * Returns the client of a group.
   *
   * @param group 0 for the control group, n for shard n - 1
   */
  LeaderClient client(int group) {
    return clients.get(group);
  }

  public LeaderClient shardClient(int shard) {
    return clients.get(shard + 1);
  }

  public RaftHost host() {
    return host;
  }

  public ScheduledExecutorService timer() {
    return timer;
  }

  /** Returns the service of a node: this one or another. */
  public PeerService peerService(String node) {
    PeerClient client = peerClients.get(node);
    return client == null ? own : client;
  }

  /**
   * Makes every replica of a group compute its checksum at the same log index. Completes when the
   * record is committed; exceptionally with a {@link QueueException} if the group has no leader
   * before the timeout.
   */
  CompletableFuture<Void> takeChecksum(int group, long token, Duration timeout) {
    Record record =
        Record.newBuilder()
            .setChecksum(io.mailraft.api.log.Checksum.newBuilder().setToken(token))
            .build();
    return clients.get(group).submit(record, timeout).thenAccept(_ -> {});
  }

  /**
   * Requests the checksum of a node's replica. After a connection failure the request is repeated
   * for {@link #RECONNECT_TIMEOUT}, because the broken stream may belong to an earlier process of
   * the node.
   */
  CompletableFuture<AnswerFrame> requestChecksum(String node, int group, long token) {
    return requestChecksum(node, group, token, System.nanoTime() + RECONNECT_TIMEOUT.toNanos());
  }

  private CompletableFuture<AnswerFrame> requestChecksum(
      String node, int group, long token, long endNanos) {
    return peerService(node)
        .checksum(group, token)
        .exceptionallyCompose(failure -> {
          Throwable cause = Failures.unwrap(failure);
          if (!(cause instanceof PeerException) || System.nanoTime() - endNanos >= 0) {
            return CompletableFuture.failedFuture(cause);
          }
          return CompletableFuture.completedFuture(token)
              .thenComposeAsync(
                  same -> requestChecksum(node, group, same, endNanos),
                  CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS));
        });
  }

  /** Transfers the leadership of all groups that this node leads, if other nodes accept in time. */
  public void handOverLeadership(Duration timeout) {
    host.transferLeadership(timeout, control.current().drains().keySet());
  }

  /** See {@link ReplicaHealth#onGroup}. */
  void onGroup(Consumer<String> listener) {
    synchronized (localGroups) {
      groupListeners.add(listener);
      localGroups.forEach(listener);
    }
  }

  /** Opens no more added shards. */
  public void stopFollowing() {
    opening.lock();
    try {
      closed = true;
    } finally {
      opening.unlock();
    }
  }

  @Override
  public void close() {
    stopFollowing(); // First, because an interrupt would break a shard that is being opened.
    storageFailure.awaitSent();
    clients.forEach(LeaderClient::close);
    shards.forEach(Shard::close);
    shardReplicas.forEach(replica -> replica.group().close());
    tasks.close();
    peerClients.values().forEach(PeerClient::close);
    host.close();
    checksums.forEach(ReplicaChecksums::close);
    timer.shutdownNow();
  }

  /** Sets the source of the weights of accounts. Until then, all have the weight 1. */
  public void useWeights(ToIntFunction<String> given) {
    weights = given;
  }

  /** Returns the weight of the account with an id. */
  public int weight(String accountId) {
    return weights.applyAsInt(accountId);
  }

  /** Sets the accounts. Call before the start. */
  public void useAccounts(AccountDirectory given) {
    accounts = given;
  }

  /** Returns the accounts. */
  public AccountDirectory accounts() {
    return accounts;
  }
}
