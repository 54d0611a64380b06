package io.mailraft.queue.raft.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Stopwatch;
import io.mailraft.api.Baseline;
import io.mailraft.api.link.FailedRecord;
import io.mailraft.api.log.Record;
import io.mailraft.api.member.RegistrationResponse;
import io.mailraft.api.member.Storage;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.value.HostPort;
import io.mailraft.queue.raft.FailedRecordException;
import io.mailraft.queue.raft.GroupMetrics;
import io.mailraft.queue.raft.GroupSpec;
import io.mailraft.queue.raft.RaftGroupHandle;
import io.mailraft.queue.raft.RaftHostSettings;
import io.mailraft.queue.raft.auth.JoinService;
import io.mailraft.queue.raft.auth.NodeAdmission;
import io.mailraft.queue.raft.auth.PeerAuthentication;
import io.mailraft.queue.raft.auth.PeerCertificates;
import io.mailraft.queue.raft.auth.RaftPortFilter;
import io.mailraft.queue.raft.auth.SecretCredentials;
import io.mailraft.queue.raft.group.CommittedIndexFile;
import io.mailraft.queue.raft.group.GroupFiles;
import io.mailraft.queue.raft.group.GroupReplica;
import io.mailraft.queue.raft.group.LogConflict;
import io.mailraft.queue.raft.group.LogMetrics;
import io.mailraft.queue.raft.group.RecordFilter;
import io.mailraft.queue.raft.member.CurrentMembers;
import io.mailraft.queue.raft.member.Member;
import io.mailraft.queue.raft.member.MemberList;
import io.mailraft.queue.raft.member.RemovedNodeException;
import io.mailraft.queue.raft.member.StorageHistory;
import io.mailraft.queue.raft.member.StorageMembership;
import io.mailraft.queue.raft.member.StorageRegistration;
import io.mailraft.queue.raft.member.StorageRegistry;
import io.mailraft.queue.raft.ratis.IncomingSnapshots;
import io.mailraft.queue.raft.ratis.LogAppenders;
import io.mailraft.queue.raft.ratis.PeerConnections;
import io.mailraft.queue.raft.ratis.RaftPort;
import io.mailraft.queue.raft.ratis.RaftPortConnections;
import io.mailraft.queue.raft.ratis.RatisProperties;
import io.mailraft.queue.raft.ratis.UnappliedBacklog;
import io.mailraft.queue.raft.ratis.VoteFile;
import io.mailraft.queue.store.RocksMemory;
import io.mailraft.queue.store.StoreException;
import io.mailraft.runtime.file.DurableFiles;
import io.mailraft.runtime.file.PrivateFiles;
import io.mailraft.runtime.memory.HeapShare;
import io.mailraft.runtime.task.PeriodicTasks;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.util.ExitUtils;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.MarkerFactory;

/**
 * Raft groups of one node, behind one port.
 *
 * <p>The lock of this object guards the set of open groups. It is held while a group is opened,
 * closed, deleted, or replaced after a recovery, and while a single node moves its Raft port. Its
 * holder can therefore wait for the disk.
 */
public final class RaftHost implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RaftHost.class);

  /** Marker of log lines about a stalled group, which the recent warnings of Ratis can explain. */
  public static final Marker STALL = MarkerFactory.getMarker("stall");

  /**
   * Interval at which committed indexes are saved. If a log loses entries of a shorter time at its
   * end in a crash, the loss is not detected.
   */
  private static final Duration INDEX_INTERVAL = Duration.ofSeconds(1);

  /** Interval at which a node without a leader asks whether it is still a member. */
  private static final Duration MEMBERSHIP_CHECK = Duration.ofSeconds(5);

  /** Storage whose groups are open, and the connections that they use. */
  private record OpenStorage(StorageMembership membership, PeerConnections channels) {}

  /** Maximum number of groups: the control group and 256 shards. */
  private static final int GROUPS_MAX = 257;

  private final RaftHostSettings settings;
  private final CurrentMembers members;
  private final boolean catchingUp;
  private final RocksMemory memory;
  private final RaftPort port = new RaftPort();
  private final JoinService joins = new JoinService();
  private final LogAppenders appenders = new LogAppenders();
  private final RaftProperties properties;
  private final UnaryOperator<NettyServerBuilder> services;
  private final ClientId client = ClientId.randomId();
  private final AtomicLong calls = new AtomicLong();
  private final RaftPortConnections connections;
  private final List<Consumer<Throwable>> listeners = new ArrayList<>();
  private final RaftMaintenance maintenance;

  /**
   * Terms of the replicas that are closed after a failed record. A rejoin must wait for these
   * shards.
   */
  private final Map<String, Long> closedTerms = new ConcurrentHashMap<>();

  private final StorageHistory history;
  private final PeriodicTasks historyTask;

  /** See {@link StorageMembership#exclusion}; set before it is on disk. */
  private final AtomicReference<@Nullable String> exclusion = new AtomicReference<>();

  private final Semaphore memberChanges = new Semaphore(0);
  private final UnappliedBacklog.Room room =
      new UnappliedBacklog.Room(HeapShare.UNAPPLIED_ENTRIES.limit());

  /** Groups by name, in the order in which they were added. Replaced when a group is added. */
  private volatile Map<String, GroupReplica> replicas = Map.of();

  private volatile Optional<PeerCertificates> certificates;
  private volatile HostPort address;

  /** Whether the port is closed, because {@link #listenAt} has failed. */
  private boolean isUnbound;

  private Runnable beforeOpen = () -> {};
  private ObjLongConsumer<String> commitObserver = (group, nanos) -> {};
  private RecordFilter gate = (record, level) -> record;
  private volatile @Nullable OpenStorage storage;
  private volatile @Nullable Throwable failure;
  private volatile StallHandler stallHandler = StallHandler.NONE;
  private @Nullable RaftServer server;
  private @Nullable StorageMembership ownStorage;
  private @Nullable Thread registrationThread;
  private boolean closed;

  /**
   * Prepares the host. Opens no port, and reads only the certificates.
   *
   * @param members members of the cluster; closed with this host
   * @param groups groups of this node
   * @param services adds further gRPC services to the Raft port
   * @throws IllegalArgumentException if a setting is unsafe or invalid
   */
  public RaftHost(
      RaftHostSettings settings,
      CurrentMembers members,
      List<GroupSpec> groups,
      UnaryOperator<NettyServerBuilder> services,
      PeriodicTasks tasks) {
    this(settings, members, groups, services, tasks, false);
  }

  /**
   * Prepares the host.
   *
   * @param catchingUp whether this node only follows: it neither votes nor stands for election
   */
  RaftHost(
      RaftHostSettings settings,
      CurrentMembers members,
      List<GroupSpec> groups,
      UnaryOperator<NettyServerBuilder> services,
      PeriodicTasks tasks,
      boolean catchingUp) {
    this.maintenance = new RaftMaintenance(tasks);
    this.settings = settings;
    this.history = new StorageHistory(settings.node(), settings.directory(), this::onOutdated);
    // A platform thread, because a virtual one would hold its carrier while the disk hangs.
    this.historyTask = tasks.group(Thread.ofPlatform().daemon().name("storage-marks"));
    this.members = members;
    this.catchingUp = catchingUp;
    this.services = services;
    this.address = settings.address();
    this.certificates = settings.tls().map(PeerCertificates::open);
    certificates.filter(PeerCertificates::issued).ifPresent(issued -> issued.restrictTo(members));
    // A node that catches up gets the number of groups from the other nodes.
    this.connections = new RaftPortConnections(catchingUp ? GROUPS_MAX : groups.size());
    this.properties = RatisProperties.of(settings);
    SecretCredentials.register();
    if (catchingUp) {
      RatisProperties.disableElections(properties);
    }
    this.memory = new RocksMemory(settings.memoryBytes());
    groups.forEach(this::add);
  }

  /**
   * Adds a group. Groups that are added before the start are opened with the others. Later ones are
   * opened by {@link #open(String)}.
   *
   * @return this node's replica of the group
   */
  public RaftGroupHandle addGroup(GroupSpec group) {
    return add(group);
  }

  private synchronized GroupReplica add(GroupSpec group) {
    if (replicas.containsKey(group.name())) {
      throw new IllegalArgumentException("duplicate group " + group.name());
    }
    return put(group, members.list());
  }

  private GroupReplica put(GroupSpec group, MemberList list) {
    GroupReplica replica =
        new GroupReplica(
            group, id(group.name(), list), settings, memory, room, this::onFailed, this::onClosed);
    replica.machine().skip(() -> members.list().skipped());
    replica.onCommitted(commitObserver);
    replica.onPropose(gate);
    Map<String, GroupReplica> next = new LinkedHashMap<>(replicas);
    next.put(group.name(), replica);
    replicas = Collections.unmodifiableMap(next);
    return replica;
  }

  /**
   * Returns the id of a group. It depends on the cluster, so a node with a wrong peer address
   * cannot join the group of another cluster. Nodes of another {@link Baseline} cannot exchange
   * logs and snapshots either.
   *
   * @param firstIndex see {@link MemberList#firstIndex}
   */
  static RaftGroupId id(String cluster, String group, long firstIndex) {
    String name = cluster + "/" + group + (firstIndex == 0 ? "" : "/" + firstIndex);
    return RaftGroupId.valueOf(UUID.nameUUIDFromBytes(Baseline.name(name).getBytes(UTF_8)));
  }

  private RaftGroupId id(String group, MemberList list) {
    return id(settings.cluster(), group, list.firstIndex(group));
  }

  /**
   * Closes the replica of a recovered shard, and replaces it by one of the new Raft group, which is
   * not open yet. See {@link ShardReplacement}.
   *
   * @param scratch the same group with a state machine that nothing else uses
   * @param lost first record of a shard that is given up
   * @param list members with the recovery
   * @param onFailedRecord called if the old log cannot be applied; repeat the call after a skip
   * @return the new replica. After an error, the listeners of {@link #onBroken} get it
   */
  public synchronized RaftGroupHandle replace(
      GroupSpec group,
      GroupSpec scratch,
      Record lost,
      MemberList list,
      Consumer<FailedRecord> onFailedRecord) {
    return reset(
        group,
        list,
        membership ->
            new ShardReplacement(settings, membership, list, group.name())
                .run(scratch, lost, memory, onFailedRecord));
  }

  /**
   * Closes and deletes the replica of a shard that this node has left.
   *
   * @return a new replica that is not open. After an error, the listeners of {@link #onBroken} get
   *     it
   */
  public synchronized RaftGroupHandle delete(GroupSpec group) {
    Path directory = directory(replica(group.name()));
    Path deleted = settings.directory().resolve(group.name() + ".deleted");
    return reset(
        group,
        members.list(),
        membership -> {
          // In this order, a crash leaves no part of a replica that could be opened again.
          membership.removeGroup(group.name());
          DurableFiles.remove(deleted);
          if (Files.exists(directory)) {
            DurableFiles.rename(directory, deleted);
            DurableFiles.remove(deleted);
            LOG.info("replica deleted, because other nodes have the shard group={}", group.name());
          }
        });
  }

  /** Returns the record that has stopped the open replica of a shard; empty if none has. */
  public Optional<FailedRecord> failedRecord(String group) {
    return replica(group).machine().failedRecord();
  }

  /** Closes the replica of a shard, and keeps its files. Returns a new one that is not open. */
  public synchronized RaftGroupHandle closeReplica(GroupSpec group) {
    return reset(group, members.list(), _ -> {});
  }

  /** Change of the files of a closed replica. The list of members is on disk before. */
  private interface FileChange {
    void run(StorageMembership membership) throws IOException;
  }

  private GroupReplica reset(GroupSpec group, MemberList list, FileChange change) {
    GroupReplica old = replica(group.name());
    RaftServer raftServer = server;
    StorageMembership membership = ownStorage;
    if (closed || raftServer == null || membership == null) {
      return old;
    }
    // Before the replica leaves the open ones, and again when its term cannot grow any more.
    rememberTerm(old);
    GroupReplica next = put(group, list);
    old.prepareClose();
    try {
      if (old.division().isPresent()) {
        RaftClientReply reply =
            raftServer.groupManagement(
                GroupManagementRequest.newRemove(
                    client, raftServer.getId(), calls.incrementAndGet(), old.id(), false, false));
        if (!reply.isSuccess()) {
          throw new IOException("cannot close group " + group.name(), reply.getException());
        }
      }
      old.close();
      rememberTerm(old);
      members.save();
      change.run(membership);
    } catch (IOException | RuntimeException e) {
      onFailed(StartupErrors.describe(settings, e));
    }
    return next;
  }

  private void rememberTerm(GroupReplica closing) {
    closedTerms.compute(
        closing.name(),
        (_, _) -> closing.machine().failedRecord().isPresent() ? closing.term() : null);
  }

  /**
   * Returns false if the replica of a group belongs to the time before a recovery, or if this node
   * is to continue the shard and lacks its data. As the only voter, it would continue without mail.
   */
  public boolean canOpen(String group) {
    return canOpen(replica(group), members.list());
  }

  private boolean canOpen(GroupReplica replica, MemberList list) {
    String group = replica.name();
    return replica.id().equals(id(group, list))
        && (list.firstIndex(group) == 0
            || !list.hasReplica(settings.node(), group)
            || Files.exists(directory(replica)));
  }

  /** Returns the number of the storage of a member; empty if it is not registered here. */
  public OptionalLong storageNumber(String node) {
    OpenStorage opened = storage;
    if (opened == null) {
      return OptionalLong.empty();
    }
    Storage known =
        node.equals(settings.node())
            ? opened.membership().storage()
            : opened.membership().peers().get(node);
    return known == null ? OptionalLong.empty() : OptionalLong.of(known.getNumber());
  }

  /**
   * Opens the Raft port, the logs and the databases. If this storage is a member, they are open
   * when this method returns. Otherwise they are opened after enough other nodes have registered
   * the storage ({@link StorageRegistration}).
   *
   * @throws IOException if the start fails; the host is closed then, and the message says what to
   *     do
   */
  public synchronized void start() throws IOException {
    try {
      StorageMembership membership = listen();
      switch (membership.state()) {
        case MEMBER -> {
          registration(membership).announce();
          checkNotExcluded(membership);
          open(membership);
        }
        case NEW -> {
          if (StorageRegistration.requiredNodes(members.addresses().size()) == 0) {
            membership.setState(StorageMembership.State.MEMBER);
            open(membership);
          }
        }
        case REJOINING ->
            throw new StoreException(
                settings.directory()
                    + " does not have all data of the other nodes yet; run \"mailraft node rejoin\""
                    + " again");
      }
      registrationThread =
          Thread.ofVirtual()
              .name("admission")
              .start(() -> registerStorage(membership, membership.groups().isEmpty()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      close();
      throw new IOException("the start of node " + settings.node() + " was interrupted", e);
    } catch (RemovedNodeException e) {
      close();
      throw e;
    } catch (IOException | RuntimeException e) {
      close();
      throw StartupErrors.describe(settings, e);
    }
  }

  private StorageMembership listen() throws IOException {
    if (server != null || closed) {
      throw new IllegalStateException("the host is already started or closed");
    }
    // Without this call, Ratis ends the process if it cannot open the port, instead of throwing an
    // exception.
    ExitUtils.disableSystemExit();
    if (certificates.isEmpty() && !settings.address().isLoopback()) {
      throw new StoreException(
          "the address is beyond loopback, where connections between nodes need TLS, and this node"
              + " has no certificate; set cluster.tls, or restore DATA/certificates");
    }
    PrivateFiles.createDirectories(settings.directory());
    StorageMembership membership = StorageMembership.open(settings.directory());
    ownStorage = membership;
    checkNotExcluded(membership);
    history.open(membership.storage().getNumber());
    Set<String> registered = new HashSet<>(membership.peers().keySet());
    registered.add(settings.node());
    MemberList list = members.list();
    for (GroupReplica replica : replicas.values()) {
      if (list.version() == 0) {
        Set<String> nodes = names(list.firstMembers(replica.name()));
        GroupFiles.checkNodes(
            directory(replica),
            nodes,
            nodes.equals(settings.peers().keySet()) ? registered : nodes);
      } else {
        GroupFiles.checkMembers(directory(replica), list);
      }
    }
    PeerAuthentication authentication =
        PeerAuthentication.of(settings, this::certificates, members, connections, joins);
    RaftServer builtServer = build(membership, authentication);
    server = builtServer;
    builtServer.start();
    authentication.listening();
    RatisProperties.setStorageDirectory(properties, settings.directory());
    return membership;
  }

  private static Set<String> names(List<Member> nodes) {
    return nodes.stream().map(Member::name).collect(Collectors.toUnmodifiableSet());
  }

  /** Returns whether this node has a replica of a group, or is to have one. */
  private boolean isPlaced(GroupReplica replica, StorageMembership membership) {
    String node = settings.node();
    return membership.groups().contains(replica.name())
        || members.list().hasReplica(node, replica.name())
        || members.list().replicas(replica.name()).contains(node);
  }

  /** Returns the open groups. */
  public List<GroupReplica> opened() {
    return replicas.values().stream().filter(replica -> replica.division().isPresent()).toList();
  }

  /** Opens the groups of which this node has a replica. */
  private synchronized void open(StorageMembership membership) throws IOException {
    RaftServer raftServer = server;
    if (closed || raftServer == null) {
      return;
    }
    members.saveFirst();
    beforeOpen.run();
    Map<String, Path> votes = new TreeMap<>();
    // One list for all groups: it changes as soon as the control group is open.
    MemberList list = members.list();
    for (String group : replicas.keySet()) {
      votes.put(
          group,
          GroupDirectories.newest(settings, list, group).resolve("current").resolve(VoteFile.NAME));
    }
    membership.checkGroups(votes);
    for (GroupReplica replica : replicas.values()) {
      GroupFiles.check(directory(replica));
    }
    PeerConnections channels = new PeerConnections(raftServer, members);
    channels.addAddresses();
    List<GroupReplica> placed =
        replicas.values().stream()
            .filter(replica -> isPlaced(replica, membership) && canOpen(replica, list))
            .toList();
    for (GroupReplica replica : placed) {
      open(raftServer, replica, list);
    }
    membership.addGroups(placed.stream().map(GroupReplica::name).collect(Collectors.toSet()));
    historyTask.every("raft-storage-marks", StorageHistory.INTERVAL, history::review);
    maintenance.schedule("raft-commit-indexes", INDEX_INTERVAL, this::saveCommittedIndexes);
    maintenance.schedule(
        "raft-aborted-snapshots",
        IncomingSnapshots.STALLED,
        () ->
            opened()
                .forEach(replica -> replica.machine().getStateMachineStorage().deleteAborted()));
    maintenance.schedule(
        "raft-replica-upkeep",
        Duration.ofMinutes(1),
        () -> opened().forEach(GroupReplica::everyMinute));
    maintenance.scheduleElectionTasks(channels, settings, this::opened, catchingUp);
    ReplicationWatch watch = new ReplicationWatch(channels, appenders, stallHandler);
    maintenance.schedule(
        "raft-replication",
        ReplicationWatch.interval(settings.electionTimeout()),
        () -> watch.review(opened()));
    storage = new OpenStorage(membership, channels);
  }

  /**
   * Sets an action that runs before the groups are opened. The members of the cluster are known
   * then. Call this method before the start.
   */
  public synchronized void beforeOpen(Runnable action) {
    beforeOpen = action;
  }

  /** Returns whether the groups of the start are open. */
  public boolean isOpen() {
    return storage != null;
  }

  /** Returns whether this node has a replica of a group, which is open. */
  public boolean isOpen(String group) {
    return replica(group).division().isPresent();
  }

  /**
   * Opens a group after the start, because it is new, or because this node gets a replica of it.
   * All first members of a new group open it. They elect a leader as soon as a majority has done
   * so.
   *
   * <p>The nodes that have not opened the group yet have no entries and no votes in it. Until it
   * has a leader, the members of the cluster must not change. Otherwise, two nodes could begin with
   * different members, and have two majorities.
   *
   * @return false if this host is closed, if {@link #canOpen} is false, or after an error, which
   *     the listeners of {@link #onBroken} get
   */
  public synchronized boolean open(String group) {
    RaftServer raftServer = server;
    OpenStorage opened = storage;
    if (closed || raftServer == null || opened == null) {
      return false;
    }
    GroupReplica replica = replica(group);
    MemberList list = members.list();
    if (!canOpen(replica, list)) {
      return false;
    }
    try {
      GroupFiles.check(directory(replica));
      opened.channels().addAddresses();
      open(raftServer, replica, list);
      opened.membership().addGroups(Set.of(group));
      return true;
    } catch (IOException | RuntimeException e) {
      onFailed(StartupErrors.describe(settings, e));
      return false;
    }
  }

  private StorageRegistration registration(StorageMembership membership) {
    return new StorageRegistration(settings, members, clientTls(), membership, history);
  }

  /** Returns the file of a replica's term and vote. */
  private Path voteFile(GroupReplica replica) {
    return directory(replica).resolve("current").resolve(VoteFile.NAME);
  }

  private Path directory(GroupReplica replica) {
    return GroupDirectories.of(settings.directory(), replica.id());
  }

  /**
   * Registers this storage with enough other nodes to open the groups, then with all of them, and
   * with nodes that join later.
   */
  private void registerStorage(StorageMembership membership, boolean openGroups) {
    try {
      if (openGroups && membership.state() == StorageMembership.State.NEW) {
        saveStorages(registration(membership).introduce(false, false), membership);
        membership.setState(StorageMembership.State.MEMBER);
        open(membership);
      }
      members.onChange(changed -> memberChanges.release());
      while (true) {
        registration(membership).introduce(false, true);
        memberChanges.drainPermits();
        while (!memberChanges.tryAcquire(MEMBERSHIP_CHECK.toSeconds(), TimeUnit.SECONDS)) {
          if (opened().stream().anyMatch(replica -> replica.leader().isEmpty())) {
            // This node may have been removed from the cluster while it was unreachable.
            registration(membership).announce();
          }
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException e) {
      onFailed(StartupErrors.describe(settings, e));
    } catch (RuntimeException e) {
      onFailed(e);
    }
  }

  /**
   * Follows the other nodes with an empty storage until it has every entry that the lost storage
   * may have helped to commit.
   *
   * <p>Why this is safe: let T be the highest term of a group in the answers. The lost storage
   * voted and committed only in terms up to T, because a node that answered took part in each of
   * these elections and commits ({@link StorageRegistration}). The empty storage starts in term T +
   * 1, with its vote for that term used. So it cannot vote twice, and no leader of term T or
   * earlier can commit with it. A leader of term T + 1 or later was elected by the other nodes
   * alone: the lost storage never reached that term, and this one does not vote until this method
   * has returned. The majority that elected the leader shares a node with every majority that
   * committed an entry. So the leader has all committed entries (Raft's leader completeness). After
   * an entry of its term is applied here, this storage has all of them too, and can replace the
   * lost one as a voter.
   *
   * @param missing returns the groups that the other nodes have, by their names, and this host has
   *     not
   * @param progress receives lines of text that describe the progress
   */
  synchronized void catchUp(
      Function<Set<String>, List<GroupSpec>> missing, Consumer<String> progress)
      throws IOException, InterruptedException {
    try {
      StorageMembership membership = listen();
      progress.accept(
          "contacting the other nodes; "
              + StorageRegistration.requiredNodes(members.addresses().size())
              + " of them must answer");
      Map<String, RegistrationResponse> answers = registration(membership).introduce(true, false);
      progress.accept("answers from " + String.join(", ", answers.keySet()));
      saveStorages(answers, membership);
      // Each group in which the lost storage has voted is open on one of these nodes.
      Set<String> others = new TreeSet<>();
      answers.values().forEach(answer -> others.addAll(answer.getTermsMap().keySet()));
      others.removeAll(replicas.keySet());
      others.removeIf(group -> !members.list().hasReplica(settings.node(), group));
      missing.apply(others).forEach(this::add);
      // An interrupted call can have opened a shard that was then recovered without this node.
      for (String group : membership.groups()) {
        if (!members.list().hasReplica(settings.node(), group)) {
          membership.removeGroup(group);
        }
      }
      Map<String, Long> terms = StorageRegistration.terms(List.copyOf(replicas.keySet()), answers);
      for (GroupReplica replica : replicas.values()) {
        Path file = voteFile(replica);
        Files.createDirectories(file.getParent());
        VoteFile vote = VoteFile.open(file, error -> {});
        // An earlier, interrupted call may have used a higher term.
        long newTerm = terms.merge(replica.name(), vote.getMetadata().getTerm(), Math::max) + 1;
        vote.persist(RaftStorageMetadata.valueOf(newTerm, RaftPeerId.valueOf(settings.node())));
      }
      open(membership);
      for (GroupReplica replica : replicas.values()) {
        long newTerm = terms.getOrDefault(replica.name(), 0L) + 1;
        progress.accept("fetching " + replica.name());
        Stopwatch sinceAnswers = Stopwatch.createStarted();
        while (replica.applied().term() < newTerm
            && !members.list().isOutside(settings.node(), replica.name())) {
          if (sinceAnswers.elapsed().compareTo(MEMBERSHIP_CHECK) > 0) {
            registration(membership).announce(); // The replica can have moved to another node.
            sinceAnswers.reset().start();
          }
          Throwable reason = failure;
          if (reason != null) {
            throw new IOException(reason.getMessage(), reason);
          }
          TimeUnit.MILLISECONDS.sleep(100); // Polling is good enough for a command that runs once.
        }
        progress.accept(replica.name() + " fetched up to entry " + replica.applied().index());
      }
      members.save();
      membership.setState(StorageMembership.State.MEMBER);
    } catch (IOException | RuntimeException e) {
      close();
      throw StartupErrors.describe(settings, e);
    }
  }

  /** Saves the storages that other nodes have registered, and the generation of this one. */
  private void saveStorages(Map<String, RegistrationResponse> answers, StorageMembership membership)
      throws IOException {
    for (RegistrationResponse answer : answers.values()) {
      for (Map.Entry<String, Storage> known : answer.getStoragesMap().entrySet()) {
        if (known.getKey().equals(settings.node())) {
          membership.raiseGeneration(known.getValue().getGeneration());
        } else {
          membership.register(known.getKey(), known.getValue());
        }
      }
    }
  }

  private RaftServer build(StorageMembership membership, PeerAuthentication authentication)
      throws IOException {
    // Without this, Ratis would open every group in the directory without its peers. Each group is
    // added with its peers later.
    RatisProperties.setStorageDirectory(properties, settings.directory().resolve("none"));
    LogMetrics.disableJmx();
    return RaftServer.newBuilder()
        .setServerId(RaftPeerId.valueOf(settings.node()))
        .setStateMachineRegistry(id ->
            replicas.values().stream()
                .filter(replica -> replica.id().equals(id))
                .map(GroupReplica::machine)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("no group has the id " + id)))
        .setProperties(properties)
        .setParameters(
            RaftPortFilter.parameters(
                port,
                this::certificates,
                builder ->
                    services.apply(
                        connections
                            .configure(builder)
                            .addService(joins.definition())
                            .addService(
                                new StorageRegistry(
                                        settings.node(),
                                        settings.cluster(),
                                        members,
                                        membership,
                                        history,
                                        this::terms)
                                    .definition())),
                authentication,
                group -> find(group).map(GroupReplica::backlog),
                appenders,
                this::isAcceptable,
                () -> catchingUp || exclusion.get() != null))
        .build();
  }

  private Optional<GroupReplica> find(ByteString id) {
    return replicas.values().stream()
        .filter(replica -> replica.id().toByteString().equals(id))
        .findFirst();
  }

  private boolean isAcceptable(AppendEntriesRequestProto append) {
    String leader = append.getServerRequest().getRequestorId().toStringUtf8();
    Optional<GroupReplica> target = find(append.getServerRequest().getRaftGroupId().getId());
    if (target.filter(replica -> replica.division().isEmpty()).isPresent()) {
      return false; // Ratis accepts entries a moment before they could be compared.
    }
    target.ifPresent(replica ->
        LogConflict.find(replica, append)
            .ifPresent(index ->
                exclude(
                    "has the confirmed entry %d of %s, but the leader %s has another one. Probably the disk of a node was set back. Only this node may have some mail: first save it with \"mailraft backup --data-dir\". Then"
                        .formatted(index, replica.name(), leader))));
    return exclusion.get() == null;
  }

  private void onOutdated(String witness) {
    exclude(
        "is an old copy or a clone: node %s knows a later state of it, so it must not vote. If another machine runs node %s, delete this copy. Otherwise:"
            .formatted(witness, settings.node()));
  }

  /** Ends votes and writes at once, and then stops the node permanently. Does not block. */
  private void exclude(String reason) {
    if (exclusion.compareAndSet(null, reason)) {
      replicas.values().forEach(GroupReplica::prepareClose);
      Thread.ofPlatform().daemon().name("exclusion").start(this::stopExcluded);
    }
  }

  private synchronized void stopExcluded() {
    try {
      if (!closed && ownStorage != null) {
        checkNotExcluded(ownStorage);
      }
    } catch (IOException | StoreException e) {
      onFailed(e);
    }
  }

  /** Stores a new exclusion, so that it also holds while no node that knows better runs. */
  private void checkNotExcluded(StorageMembership membership) throws IOException {
    String found = exclusion.get();
    if (found != null) {
      membership.exclude(found);
    }
    Optional<String> reason = membership.exclusion();
    if (reason.isPresent()) {
      throw new StoreException(
          "%s %s %s. If no majority of the nodes can start, see \"mailraft node recover\""
              .formatted(
                  settings.directory(),
                  reason.get(),
                  StorageRegistration.repairAdvice(
                      settings.node(), members.addresses().keySet(), Optional.empty())));
    }
  }

  /** Returns the marks of this storage, which the nodes exchange with their health reports. */
  public StorageHistory history() {
    return history;
  }

  /**
   * Returns the current term of each group of this node by its name; empty until the groups of the
   * start are open.
   */
  private Optional<Map<String, Long>> terms() {
    if (storage == null) {
      return Optional.empty();
    }
    Map<String, Long> terms = new TreeMap<>(closedTerms);
    opened().forEach(replica -> terms.put(replica.name(), replica.term()));
    return Optional.of(terms);
  }

  private void open(RaftServer to, GroupReplica replica, MemberList list) throws IOException {
    if (list.version() > 0 && !Files.exists(directory(replica))) {
      members.save(); // With an older list, the next start would delete the new replica.
    }
    RatisProperties.setSegments(properties, replicas.size());
    List<RaftPeer> peers = PeerConnections.peers(list.firstMembers(replica.name()));
    RaftClientReply reply =
        to.groupManagement(
            GroupManagementRequest.newAdd(
                client,
                to.getId(),
                calls.incrementAndGet(),
                RaftGroup.valueOf(replica.id(), peers),
                false));
    if (!reply.isSuccess()) {
      throw new IOException("cannot start group " + replica.name(), reply.getException());
    }
    if (storage == null && history.hasMetOldCopy()) {
      // That copy may have elected a leader, and after a crash the last commits are unknown.
      replica
          .machine()
          .assumeCommitted(to.getDivision(replica.id()).getRaftLog().getNextIndex() - 1);
    }
    replica.started(to);
  }

  /** Called when Ratis has closed a group by itself. */
  private void onClosed(GroupReplica replica) {
    onFailed(
        new IllegalStateException(
            "group " + replica.name() + " was closed after an error; see the log for the reason"));
  }

  /**
   * Changes the members of a group that this node leads. Blocks until the change is committed,
   * which includes the time in which a new member copies the state of the group.
   *
   * @param current members that the group must have
   * @param next members that it gets
   * @throws IOException if the change failed; it can be repeated
   */
  public void changeMembers(String group, Set<String> current, List<Member> next)
      throws IOException {
    replica(group).changeMembers(current, next);
  }

  /** Saves the committed index of each group; see {@link CommittedIndexFile}. */
  private void saveCommittedIndexes() {
    try {
      for (GroupReplica replica : replicas.values()) {
        replica.saveCommittedIndex();
      }
    } catch (ClosedByInterruptException e) {
      LOG.debug("interrupted by close, which saves the indexes again", e);
    } catch (IOException e) {
      onFailed(
          new StoreException(
              "cannot write to "
                  + settings.directory()
                  + ": "
                  + e.getMessage()
                  + "; check the disk",
              e));
    } catch (RuntimeException e) {
      onFailed(e); // Otherwise the index would silently be out of date.
    }
  }

  /**
   * Notifies another node immediately that entries of a group are committed, instead of with the
   * next entry or heartbeat. Does nothing if this node is not the leader of the group, or if
   * records wait for the next entry. Does not block.
   *
   * @param index last committed index
   */
  public void notifyCommit(String node, String group, long index) {
    GroupReplica replica = replica(group);
    // The next entry reports the commit, too. An additional heartbeat would double the calls.
    if (!replica.hasWaitingRecords()) {
      appenders.notifyCommit(replica.id(), RaftPeerId.valueOf(node), index);
    }
  }

  /**
   * Returns the replica of a group.
   *
   * @throws IllegalArgumentException if this node has no group of that name
   */
  public RaftGroupHandle group(String name) {
    return replica(name);
  }

  private GroupReplica replica(String name) {
    GroupReplica replica = replicas.get(name);
    if (replica == null) {
      throw new IllegalArgumentException("unknown group " + name);
    }
    return replica;
  }

  /**
   * Returns the metrics of each group of which this node has a replica, in the order of the groups.
   * Reads file sizes from disk.
   */
  public List<GroupMetrics> metrics() {
    return (storage == null ? replicas.values() : opened())
        .stream().map(GroupReplica::metrics).toList();
  }

  /** Returns the state of the replica of a group, for the log. Does not block. */
  public String describe(String group) {
    GroupReplica replica = replica(group);
    return ReplicationWatch.describe(replica, appenders.followers(replica.id()));
  }

  /** Sets the callbacks for stalled groups. Call this method before the start. */
  public void setStallHandler(StallHandler handler) {
    stallHandler = handler;
  }

  /** Returns the size of the data in the shared block cache, in bytes. */
  public long cacheBytes() {
    return memory.cacheBytes();
  }

  /**
   * Sets the observer of commits. It gets the group and the duration of each entry that this node
   * proposed, in nanoseconds.
   */
  public synchronized void onCommitted(ObjLongConsumer<String> watch) {
    commitObserver = watch;
    replicas.values().forEach(replica -> replica.onCommitted(watch));
  }

  /**
   * Sets the gate that checks each record before this node proposes it. Call this method before the
   * start.
   */
  public synchronized void onPropose(RecordFilter filter) {
    gate = filter;
    replicas.values().forEach(replica -> replica.onPropose(filter));
  }

  /**
   * Returns the TLS settings for connections to the Raft ports of other nodes; empty without TLS.
   */
  public Optional<SslContext> clientTls() {
    return RaftPortFilter.clientTls(certificates);
  }

  /** Returns the address at which the other nodes reach this host. */
  public HostPort address() {
    return address;
  }

  /**
   * Opens the port on another address, and with TLS, while the groups continue. Only for the single
   * node of a cluster, because connections to other nodes would keep their settings.
   *
   * @param listen address of the port, if it differs from that for the other nodes
   * @param issued certificate from the cluster, for a host that has none yet
   * @throws IOException if the address cannot be bound; the port stays closed then
   */
  public synchronized void listenAt(
      HostPort next, Optional<HostPort> listen, PeerCertificateFiles issued) throws IOException {
    Optional<PeerCertificates> former = certificates;
    if (closed || (former.isPresent() && next.equals(address) && !isUnbound)) {
      return;
    }
    PeerCertificates used = former.orElseGet(() -> PeerCertificates.open(issued));
    if (used.issued()) {
      used.restrictTo(members);
    }
    connections.unbind();
    isUnbound = true;
    certificates = Optional.of(used);
    try {
      port.move(listen.orElse(next), clientTls().orElseThrow());
    } catch (IOException e) {
      certificates = former;
      throw e;
    }
    isUnbound = false;
    address = next;
    LOG.info("listening for other nodes address={}", next);
  }

  /** See {@link PeerConnections#usesAddress}. */
  public boolean usesAddress(String node, HostPort address) {
    OpenStorage opened = storage;
    return opened != null && opened.channels().usesAddress(node, address);
  }

  /** Accepts requests of new nodes from now on. */
  public void admit(NodeAdmission admission) {
    joins.open(admission);
  }

  /** Returns the certificates of the Raft port; empty without TLS. */
  public Optional<PeerCertificates> certificates() {
    return certificates;
  }

  /**
   * Registers a listener for the failure of a replica, because of its log, the disk or a record.
   * The listener is called once; immediately if a replica has already failed. It is not called for
   * a {@link #failedRecord}.
   */
  public void onBroken(Consumer<Throwable> listener) {
    Throwable reason;
    synchronized (listeners) {
      listeners.add(listener);
      reason = failure;
    }
    if (reason != null) {
      listener.accept(reason);
    }
  }

  private void onFailed(Throwable reason) {
    if (reason instanceof FailedRecordException && !catchingUp) {
      return;
    }
    List<Consumer<Throwable>> toNotify;
    synchronized (listeners) {
      if (failure != null) {
        return;
      }
      failure = reason;
      toNotify = List.copyOf(listeners);
    }
    toNotify.forEach(listener -> listener.accept(reason));
  }

  /**
   * Transfers the leadership of each group that this node leads. It tries other nodes in the order
   * of their last response, the most recent first. Best effort: returns after the timeout, even if
   * no node took over.
   *
   * @param avoided nodes that are tried after all others
   */
  public void transferLeadership(Duration timeout, Set<String> avoided) {
    RaftServer from = server;
    if (from == null) {
      return;
    }
    LeadershipTransfer transfer = new LeadershipTransfer(from, timeout);
    for (GroupReplica replica : replicas.values()) {
      replica.division().ifPresent(division -> transfer.transferGroup(replica, division, avoided));
    }
  }

  /**
   * Returns the first of these nodes that can take over a group at once, because it responds and
   * has committed the log up to an index.
   */
  public Optional<String> upToDate(String group, List<String> nodes, long index) {
    return replica(group)
        .division()
        .flatMap(division ->
            nodes.stream()
                .filter(node -> LeadershipTransfer.isReady(division, node, index))
                .findFirst());
  }

  /**
   * Transfers the leadership of a group to a node. Blocks until the node has taken over, or the
   * timeout is over. The group accepts no entries meanwhile.
   *
   * @return false if this node still leads the group
   */
  public boolean transferLeadership(String group, String node, Duration timeout) {
    RaftServer from = server;
    GroupReplica replica = replica(group);
    Optional<RaftServer.Division> division = replica.division();
    if (from == null || division.isEmpty()) {
      return false;
    }
    new LeadershipTransfer(from, timeout).transferGroup(replica, division.get(), node);
    return !division.get().getInfo().isLeader();
  }

  /**
   * Makes a node start an election in a group that this node leads. Unlike a transfer, this works
   * with a hung disk in any state of the group. Blocks until the node has answered.
   */
  public void requestElection(String group, String node) {
    GroupReplica replica = replica(group);
    replica
        .division()
        .ifPresent(division -> LeadershipTransfer.requestElection(replica, division, node));
  }

  /** Starts to free the disk space that the groups no longer need. Does not block. */
  public void reclaimDiskSpace() {
    opened().forEach(GroupReplica::reclaimDiskSpace);
  }

  /** Returns the last log index of a group that is on the disk of this node. */
  public long durableIndex(String group) {
    return replica(group).division().map(opened -> opened.getRaftLog().getFlushIndex()).orElse(-1L);
  }

  /** See {@link GroupReplica#flush}. */
  public void flush(String group) {
    replica(group).flush();
  }

  /** Rejects new proposals, closes everything and writes the databases to disk. */
  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    Thread registering = registrationThread;
    connections.disconnect();
    if (registering != null) {
      registering.interrupt();
    }
    maintenance.close();
    historyTask.stop();
    replicas.values().forEach(GroupReplica::prepareClose);
    RaftServer runningServer = server;
    if (runningServer != null && runningServer.getLifeCycleState() != LifeCycle.State.CLOSED) {
      try {
        runningServer.close();
      } catch (IOException e) {
        LOG.warn("Raft server shutdown failed", e);
      }
    }
    try {
      port.close();
    } catch (IOException e) {
      LOG.warn("cannot close the Raft port", e);
    }
    connections.close();
    saveCommittedIndexes();
    replicas.values().forEach(GroupReplica::close);
    memory.close();
    members.close();
    try {
      history.close();
    } catch (IOException e) {
      LOG.warn("cannot save the marks of the other nodes error=\"{}\"", e.toString());
    }
  }
}
