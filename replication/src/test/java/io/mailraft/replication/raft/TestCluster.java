package io.mailraft.replication.raft;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.Checksum;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreChunk;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.value.HostPort;
import io.mailraft.demo.FreePorts;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.raft.host.RaftHost;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.replication.raft.member.StorageMembership;
import io.mailraft.replication.raft.member.StorageRegistration;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.testkit.FatalErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;

/** Cluster of nodes with one group each, in this process, with real logs, databases and sockets. */
public final class TestCluster implements AutoCloseable {
  public static final String GROUP = "shard-0";

  private final Path directory;
  private final String name;
  private final Map<String, HostPort> peers;
  private final long snapshotLogBytes;
  private final Function<String, Optional<PeerCertificateFiles>> tls;
  private final Map<String, RaftHost> running = new LinkedHashMap<>();
  private final RaftInvariants invariants = new RaftInvariants(_ -> true);
  private final Map<String, FatalErrors> fatalErrors = new ConcurrentHashMap<>();
  private final Map<String, LedgerStateMachine> stateMachines = new LinkedHashMap<>();
  private final Map<String, CurrentMembers> members = new LinkedHashMap<>();
  private Duration openingTime = Duration.ZERO;
  private Duration electionTimeout = Duration.ofMillis(300);
  private Optional<SilentLinks> links = Optional.empty();
  private UnaryOperator<NettyServerBuilder> services = UnaryOperator.identity();

  public TestCluster(
      Path directory,
      String name,
      Map<String, HostPort> peers,
      long snapshotLogBytes,
      Function<String, Optional<PeerCertificateFiles>> tls) {
    this.directory = directory;
    this.name = name;
    this.peers = peers;
    this.snapshotLogBytes = snapshotLogBytes;
    this.tls = tls;
  }

  /** Returns a cluster that takes no snapshots by itself. */
  public static TestCluster of(Path directory, int nodes) throws IOException {
    return of(directory, nodes, 1L << 40);
  }

  public static TestCluster of(Path directory, int nodes, long snapshotLogBytes)
      throws IOException {
    return new TestCluster(
        directory, nameIn(directory), freePeers(nodes), snapshotLogBytes, _ -> Optional.empty());
  }

  /**
   * Returns a unique name. Group ids depend on the name, and Ratis has metrics per group id for the
   * whole process.
   */
  private static String nameIn(Path directory) {
    return "test-" + directory.getFileName();
  }

  /** Returns nodes n1, n2 and so on, on free ports. */
  public static Map<String, HostPort> freePeers(int nodes) throws IOException {
    Map<String, HostPort> peers = new LinkedHashMap<>();
    for (int port : FreePorts.free(nodes)) {
      peers.put("n" + (peers.size() + 1), new HostPort("127.0.0.1", port));
    }
    return peers;
  }

  public TestCluster electionTimeout(Duration timeout) {
    electionTimeout = timeout;
    return this;
  }

  /** Ends the check of append requests, for a test that violates the assumptions of Raft. */
  TestCluster withoutInvariants() {
    invariants.close();
    return this;
  }

  /** Adds an interceptor to the Raft ports of the nodes. */
  public TestCluster withInterceptor(ServerInterceptor interceptor) {
    services = server -> server.intercept(interceptor);
    return this;
  }

  /** Removes all methods of a service from the Raft ports of the nodes. */
  TestCluster withoutService(String service) {
    services = server -> server.addService(ServerServiceDefinition.builder(service).build());
    return this;
  }

  /** Makes the nodes call each other through these links. */
  public TestCluster withLinks(SilentLinks silentLinks) {
    links = Optional.of(silentLinks);
    return this;
  }

  /**
   * Starts all nodes, and waits until all of them are members. Before that, stopping another node
   * can leave the cluster without a majority ({@link StorageRegistration}).
   */
  public TestCluster startAll() throws IOException {
    for (String node : peers.keySet()) {
      start(node);
    }
    for (String node : peers.keySet()) {
      await(node + " following or leading", () -> group(node).leader().isPresent());
    }
    return this;
  }

  /** Makes the storage of every node a member, without registrations with the other nodes. */
  public TestCluster asMembers() throws IOException {
    for (String node : peers.keySet()) {
      StorageMembership.open(Files.createDirectories(data(node)))
          .setState(StorageMembership.State.MEMBER);
    }
    return this;
  }

  public RaftHost start(String node) throws IOException {
    LedgerStateMachine stateMachine = new LedgerStateMachine(openingTime);
    CurrentMembers known = CurrentMembers.of(settings(node));
    members.put(node, known);
    RaftHost host =
        new RaftHost(
            settings(node),
            known,
            List.of(new GroupSpec(GROUP, stateMachine)),
            services,
            new PeriodicTasks());
    host.start();
    host.onBroken(fatalErrors(node));
    running.put(node, host);
    stateMachines.put(node, stateMachine);
    return host;
  }

  public RaftHostSettings settings(String node) {
    return new RaftHostSettings(
        node,
        links.map(silentLinks -> silentLinks.addressesFor(node)).orElse(peers),
        Optional.empty(),
        name,
        data(node),
        electionTimeout,
        tls.apply(node),
        directory.resolve("cluster.secret"),
        snapshotLogBytes,
        32 << 20,
        InstantSource.system());
  }

  /** Changes the address of a node in the member lists of all nodes. The node does not move. */
  public void announceAddress(String node, HostPort address) {
    for (CurrentMembers known : members.values()) {
      known.update(known.list().with(known.list().member(node).orElseThrow().with(address)));
    }
  }

  public void stop(String node) {
    RaftHost host = running.remove(node);
    if (host != null) {
      host.close();
    }
  }

  /** Returns the fatal errors of a node. {@link #close} fails unless the test has taken them. */
  public FatalErrors fatalErrors(String node) {
    return fatalErrors.computeIfAbsent(node, _ -> new FatalErrors());
  }

  public Path data(String node) {
    return directory.resolve(node);
  }

  public Map<String, HostPort> peers() {
    return peers;
  }

  public List<String> running() {
    return List.copyOf(running.keySet());
  }

  public RaftHost host(String node) {
    RaftHost host = running.get(node);
    if (host == null) {
      throw new IllegalStateException(node + " is not running");
    }
    return host;
  }

  public RaftGroupHandle group(String node) {
    return host(node).group(GROUP);
  }

  public LedgerStateMachine stateMachine(String node) {
    LedgerStateMachine stateMachine = stateMachines.get(node);
    if (stateMachine == null) {
      throw new IllegalStateException(node + " was never started");
    }
    return stateMachine;
  }

  /** Lets nodes that start from now on need more time to open their groups. */
  void openingTime(Duration time) {
    openingTime = time;
  }

  /** Returns the leader. Waits until there is one. */
  public String leader() {
    await("a leader", () -> running.keySet().stream().anyMatch(node -> group(node).leading()));
    return running.keySet().stream()
        .filter(node -> group(node).leading())
        .findFirst()
        .orElseGet(this::leader);
  }

  public String follower() {
    String leader = leader();
    return running.keySet().stream().filter(node -> !node.equals(leader)).findFirst().orElseThrow();
  }

  /** Proposes a record to the leader until it is applied. */
  public ApplyResult propose(Record record) {
    long end = System.nanoTime() + TestTimeout.MAX.toNanos();
    while (System.nanoTime() < end) {
      try {
        return group(leader())
            .propose(record)
            .get(TestTimeout.MAX.toMillis(), TimeUnit.MILLISECONDS);
      } catch (ExecutionException e) {
        if (!(e.getCause() instanceof NotLeaderException)) {
          throw new AssertionError(e);
        }
      } catch (InterruptedException | TimeoutException e) {
        throw new AssertionError(e);
      }
    }
    throw new AssertionError("no leader accepted the record within " + TestTimeout.MAX);
  }

  /** Waits until every running node has applied all entries of the leader. */
  public long settle() {
    long index = group(leader()).applied().index();
    for (String node : running.keySet()) {
      await(node + " at " + index, () -> group(node).applied().index() >= index);
    }
    return index;
  }

  public static Record token(long token) {
    return Record.newBuilder().setChecksum(Checksum.newBuilder().setToken(token)).build();
  }

  public static Record chunk(int number, byte[] body) {
    return Record.newBuilder()
        .setStoreChunk(StoreChunk.newBuilder().setNumber(number).setBody(ByteString.copyFrom(body)))
        .build();
  }

  public static void await(String what, BooleanSupplier condition) {
    long end = System.nanoTime() + TestTimeout.MAX.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() > end) {
        throw new AssertionError("no " + what + " within " + TestTimeout.MAX);
      }
      LockSupport.parkNanos(5_000_000);
    }
  }

  /** Stops all nodes concurrently, because each takes up to a second to close its log. */
  @Override
  public void close() {
    List<RaftHost> hosts = List.copyOf(running.values());
    running.clear();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      hosts.forEach(host -> threads.execute(host::close));
    }
    invariants.close();
    fatalErrors.values().forEach(FatalErrors::assertNone);
  }
}
