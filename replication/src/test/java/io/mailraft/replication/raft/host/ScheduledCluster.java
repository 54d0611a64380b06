package io.mailraft.replication.raft.host;

import static io.mailraft.replication.raft.TestCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.mailraft.config.value.HostPort;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.raft.GroupMembers;
import io.mailraft.replication.raft.GroupSpec;
import io.mailraft.replication.raft.LedgerStateMachine;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.RaftHostSettings;
import io.mailraft.replication.raft.RaftInvariants;
import io.mailraft.replication.raft.RatisHooks;
import io.mailraft.replication.raft.TestCluster;
import io.mailraft.replication.raft.auth.ClusterSecret;
import io.mailraft.replication.raft.group.GroupReplica;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.replication.store.StoreException;
import io.mailraft.runtime.task.PeriodicTasks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Group whose nodes can be killed at any message, and start again by themselves. Unlike {@link
 * TestCluster}, it is thread-safe, and several can run at the same time.
 *
 * <p>A killed node sends and receives nothing from that moment on. Its files are then closed in
 * order, so incomplete writes are left to the tests of power cuts.
 */
final class ScheduledCluster implements AutoCloseable {
  private static final AtomicInteger CLUSTERS = new AtomicInteger();
  static final int SNAPSHOT_LOG_BYTES = 64 << 10;

  private final String name = "c" + CLUSTERS.incrementAndGet();
  private final Path directory;
  private final Duration electionTimeout;
  private final Map<String, SupervisedNode> nodes = new ConcurrentHashMap<>();
  private final AtomicLong tokens = new AtomicLong();
  private final Set<Long> confirmed = ConcurrentHashMap.newKeySet();
  private final List<Throwable> errors = new CopyOnWriteArrayList<>();
  private final RaftInvariants invariants = new RaftInvariants(nodes::containsKey);
  private final RatisHooks sends;
  private volatile Predicate<RaftMessage> filter = _ -> true;
  private volatile MemberList members;

  ScheduledCluster(Path parent, int size, Duration electionTimeout) throws IOException {
    this.directory = parent.resolve(name);
    this.electionTimeout = electionTimeout;
    Map<String, HostPort> peers = new TreeMap<>();
    TestCluster.freePeers(size).forEach((node, address) -> peers.put(name + node, address));
    members = MemberList.of(peers);
    var _ = ClusterSecret.open(Files.createDirectories(directory).resolve("cluster.secret"));
    sends = new RatisHooks(RatisHooks.SEND, this::onSend);
  }

  private void onSend(Object request) {
    var _ =
        RaftMessage.of(request, RaftMessage.Moment.SEND)
            .filter(message -> nodes.containsKey(message.from()))
            .filter(filter);
  }

  /** Returns the name of a node, from 1. Names are unique in this process. */
  String node(int number) {
    return name + "n" + number;
  }

  /** Sets the filter of all messages; see {@link MessageFilter}. Only a receiver drops messages. */
  void filter(Predicate<RaftMessage> passes) {
    filter = passes;
  }

  private boolean passes(RaftMessage message) {
    return isAlive(message) && filter.test(message) && isAlive(message);
  }

  private boolean isAlive(RaftMessage message) {
    return nodes.values().stream().noneMatch(node -> node.isKilled && message.involves(node.id));
  }

  /** Starts the first members, and waits until they have equal replicas. */
  void found() {
    members.addresses().keySet().forEach(node -> start(node, false));
    verify();
  }

  /** Starts a node without waiting. With {@code rejoins}, the node has lost its disk. */
  void start(String node, boolean rejoins) {
    SupervisedNode started = new SupervisedNode(node, rejoins);
    nodes.put(node, started);
    started.thread.start();
  }

  /** Adds a node to the list of members, and starts it. It is not a voter yet. */
  void admit(String node) throws IOException {
    HostPort address = TestCluster.freePeers(1).values().iterator().next();
    members =
        members.with(
            MemberList.of(Map.of(node, address))
                .member(node)
                .orElseThrow()
                .with(Member.State.JOINING));
    nodes.values().forEach(each -> each.known.ifPresent(known -> known.update(members)));
    start(node, false);
  }

  /** Kills a node, which starts again after the others have noticed it. Does not block. */
  void kill(String node) {
    Optional.ofNullable(nodes.get(node)).ifPresent(SupervisedNode::kill);
  }

  void stop(String node) {
    SupervisedNode stopped = Objects.requireNonNull(nodes.get(node));
    stopped.stop();
    Uninterruptibles.joinUninterruptibly(stopped.thread, TestTimeout.MAX);
    assertThat(stopped.thread.getStackTrace()).as("stop of %s", node).isEmpty();
    nodes.remove(node);
  }

  /** Waits until the other nodes have given up a silent one. */
  void outlastElection() {
    Uninterruptibles.sleepUninterruptibly(electionTimeout.multipliedBy(6));
  }

  Optional<RaftHost> host(String node) {
    return Optional.ofNullable(nodes.get(node))
        .filter(each -> !each.isKilled)
        .flatMap(each -> each.host);
  }

  Optional<RaftGroupHandle> group(String node) {
    return host(node).map(host -> host.group(GROUP));
  }

  boolean leads(String node) {
    return group(node).filter(RaftGroupHandle::leading).isPresent();
  }

  private Optional<String> leader() {
    return nodes.keySet().stream()
        .filter(this::leads)
        .max(Comparator.comparing(node -> group(node).map(RaftGroupHandle::term).orElse(0L)));
  }

  /** Proposes a new record. The future has true if the record was confirmed. */
  CompletableFuture<Boolean> propose(String node) {
    long token = tokens.incrementAndGet();
    return group(node)
        .map(group ->
            group
                .propose(TestCluster.token(token))
                .handle((_, error) -> error == null && confirmed.add(token)))
        .orElse(CompletableFuture.completedFuture(false));
  }

  /** Proposes records until one is confirmed. */
  void commit() {
    await(
        "commit",
        () ->
            leader()
                .filter(node ->
                    propose(node).copy().completeOnTimeout(false, 1, TimeUnit.SECONDS).join())
                .isPresent());
  }

  void makeLeader(String node) {
    await(
        "leader " + node,
        () -> {
          Optional<String> leader = leader();
          var _ =
              leader
                  .filter(other -> !other.equals(node))
                  .flatMap(this::host)
                  .map(host -> host.transferLeadership(GROUP, node, Duration.ofSeconds(1)));
          return leader.equals(Optional.of(node));
        });
  }

  /** Repeats a change of the voters until it is committed, as {@code MembershipTask} does. */
  void changeVoters(Integer... numbers) {
    Set<String> voters = Stream.of(numbers).map(this::node).collect(Collectors.toSet());
    await(
        "voters " + voters,
        () -> leader().flatMap(this::host).filter(host -> tryChange(host, voters)).isPresent());
  }

  private boolean tryChange(RaftHost leader, Set<String> voters) {
    GroupMembers now = leader.group(GROUP).members().orElseThrow();
    if (now.committed() && !now.nodes().equals(voters)) {
      List<Member> next = voters.stream().flatMap(node -> members.member(node).stream()).toList();
      FutureTask<Boolean> change =
          new FutureTask<>(() -> {
            leader.changeMembers(GROUP, now.nodes(), next);
            return true;
          });
      // After a failure, the next leader gets the request again. A change can also hang.
      Uninterruptibles.joinUninterruptibly(Thread.startVirtualThread(change), TestTimeout.MAX);
    }
    return now.committed() && now.nodes().equals(voters);
  }

  /** Requires progress, equal replicas on all nodes, and each confirmed record. */
  void verify() {
    commit();
    await(
        "equal replicas with the records " + confirmed,
        () -> {
          Set<List<Long>> replicas =
              nodes.keySet().stream().map(this::records).collect(Collectors.toSet());
          return replicas.size() == 1 && replicas.iterator().next().containsAll(confirmed);
        });
  }

  private List<Long> records(String node) {
    try {
      return group(node).map(group -> LedgerStateMachine.tokens(group.view())).orElse(List.of());
    } catch (StoreException _) {
      return List.of(); // The replica is not open.
    }
  }

  private void await(String what, BooleanSupplier condition) {
    try {
      TestCluster.await(
          what,
          () -> {
            invariants.check();
            assertThat(errors).as("fatal errors").isEmpty();
            if (condition.getAsBoolean()) {
              return true;
            }
            LockSupport.parkNanos(
                Duration.ofMillis(30).toNanos()); // Some conditions send requests.
            return false;
          });
    } catch (AssertionError e) {
      throw new AssertionError(
          e.getMessage() + nodes.keySet().stream().sorted().map(this::describe).toList(), e);
    }
  }

  private String describe(String node) {
    return "\n"
        + node
        + ": "
        + group(node).flatMap(group -> ((GroupReplica) group).division())
        + " "
        + records(node);
  }

  @Override
  public void close() {
    sends.close();
    try (invariants) {
      nodes.values().forEach(SupervisedNode::stop);
      List.copyOf(nodes.keySet()).forEach(this::stop);
    }
    assertThat(errors).as("fatal errors").isEmpty();
  }

  private final class SupervisedNode {
    private final String id;
    private final Thread thread = Thread.ofPlatform().daemon().unstarted(this::run);
    private final Semaphore kills = new Semaphore(0);
    private volatile Optional<RaftHost> host = Optional.empty();
    private volatile Optional<CurrentMembers> known = Optional.empty();
    private volatile boolean isKilled;
    private volatile boolean isStopped;
    private boolean rejoins;
    private boolean isFetching;

    SupervisedNode(String id, boolean rejoins) {
      this.id = id;
      this.rejoins = rejoins;
    }

    synchronized void kill() {
      isKilled = true;
      kills.release();
      setFetching(isFetching);
    }

    /** A rejoin ends only by an interrupt, which must not hit it while it opens or closes files. */
    private synchronized void setFetching(boolean fetches) {
      isFetching = fetches;
      if (fetches && isKilled) {
        thread.interrupt();
      }
    }

    void stop() {
      isStopped = true;
      kill();
    }

    private void run() {
      try {
        while (!isStopped) {
          if (rejoins) {
            rejoin();
          }
          serve();
          if (!isStopped) {
            outlastElection();
            isKilled = false;
          }
        }
      } catch (IOException | RuntimeException e) {
        errors.add(e);
      }
    }

    private void serve() throws IOException {
      if (isKilled) {
        kills.acquireUninterruptibly();
        return;
      }
      try (RaftHost running = create()) {
        running.start();
        running.onBroken(error -> {
          if (!isKilled) {
            errors.add(error);
          }
        });
        host = Optional.of(running);
        kills.acquireUninterruptibly();
        host = Optional.empty();
      }
    }

    private void rejoin() throws IOException {
      var _ = RaftRejoin.moveAside(directory.resolve(id));
      try (RaftHost fetching = create()) {
        try {
          fetching.catchUp(
              _ -> List.of(),
              step -> {
                setFetching(false);
                var _ = Thread.interrupted();
                setFetching(step.startsWith("fetching"));
              });
          rejoins = false;
        } catch (InterruptedException _) {
          setFetching(false);
        }
      }
    }

    private RaftHost create() throws IOException {
      RaftHostSettings settings =
          new RaftHostSettings(
              id,
              members.addresses(),
              Optional.empty(),
              name,
              Files.createDirectories(directory.resolve(id)),
              electionTimeout,
              Optional.empty(),
              directory.resolve("cluster.secret"),
              SNAPSHOT_LOG_BYTES,
              32 << 20,
              InstantSource.system());
      CurrentMembers current = CurrentMembers.of(settings);
      known = Optional.of(current);
      current.update(members);
      return new RaftHost(
          settings,
          current,
          List.of(new GroupSpec(GROUP, new LedgerStateMachine())),
          port -> port.intercept(new MessageFilter(ScheduledCluster.this::passes)),
          new PeriodicTasks(),
          rejoins);
    }
  }
}
