package io.mailraft.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.NodeAddresses;
import io.mailraft.api.log.Recipient;
import io.mailraft.config.node.ClusterConfig;
import io.mailraft.config.node.NodeConfig;
import io.mailraft.config.node.QueueConfig;
import io.mailraft.config.node.TimelineConfig;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.value.HostPort;
import io.mailraft.demo.FreePorts;
import io.mailraft.queue.health.FaultCause;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.submit.Upload;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.raft.RaftInvariants;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.testkit.FatalErrors;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/** Cluster of queue nodes in this process. Each node has a {@link Sink} as delivery engine. */
public final class QueueCluster implements AutoCloseable {
  public static final String ZONE = "default";
  static final Duration LEASE_TERM = Duration.ofSeconds(1);
  private static final Duration ELECTION = Duration.ofMillis(300);
  private static final int WANTED = 1000;

  private final Path directory;
  private final String name;
  private int shards;
  private int replicas = ClusterConfig.REPLICAS;
  private final Map<String, HostPort> peers;

  /** Nodes in the settings of each node. They do not change when nodes join later. */
  private final Map<String, Map<String, HostPort>> configured = new HashMap<>();

  private final Map<String, Queue> running = new LinkedHashMap<>();
  private final RaftInvariants invariants = new RaftInvariants(_ -> true);
  private final Map<String, FatalErrors> fatalErrors = new ConcurrentHashMap<>();
  private final Map<String, String> racks = new HashMap<>();
  private final Map<String, Sink> sinks = new LinkedHashMap<>();
  private final AtomicLong skippedMillis = new AtomicLong();
  private final Map<String, Duration> clockErrors = new ConcurrentHashMap<>();
  private Duration submitTimeout = Duration.ofSeconds(20);
  private Duration leaseTerm = LEASE_TERM;
  private Duration uploadTimeout = Duration.ofMinutes(10);
  private Duration expireAfter = Duration.ofDays(2);
  private long snapshotLogBytes = 64 << 20;
  private String firstDocument = "zones: {}";

  public QueueCluster(Path directory, int nodes, int shards) throws IOException {
    this.directory = directory;
    // Unique, because Ratis keeps metrics per group id in the whole process, and the id depends on
    // the name.
    this.name = "test-" + directory.getFileName();
    this.shards = shards;
    this.peers = freePeers(nodes);
    peers.keySet().forEach(node -> sinks.put(node, new Sink()));
  }

  /** Sets the number of shards of nodes that are started later. */
  public QueueCluster shards(int number) {
    shards = number;
    return this;
  }

  /**
   * Sets the replicas of each shard for the first start. The smallest setting is 3, tests need
   * less.
   */
  public QueueCluster replicas(int number) {
    replicas = number;
    return this;
  }

  /** Sets the cluster document that the settings of the nodes contain. */
  public QueueCluster firstDocument(String yaml) {
    firstDocument = yaml;
    return this;
  }

  public QueueCluster leaseTerm(Duration term) {
    leaseTerm = term;
    return this;
  }

  /** Sets the rack of nodes for their next start. */
  public QueueCluster rack(String rack, String... nodes) {
    List.of(nodes).forEach(node -> racks.put(node, rack));
    return this;
  }

  public QueueCluster uploadTimeout(Duration timeout) {
    uploadTimeout = timeout;
    return this;
  }

  public QueueCluster expireAfter(Duration age) {
    expireAfter = age;
    return this;
  }

  QueueCluster snapshotLogBytes(long bytes) {
    snapshotLogBytes = bytes;
    return this;
  }

  public QueueCluster submitTimeout(Duration timeout) {
    submitTimeout = timeout;
    return this;
  }

  /** Admits a new node to the running cluster, and starts it. Does not wait until it has joined. */
  public Queue join(String node, Optional<String> replaced) throws Exception {
    admit(node, replaced);
    return open(node);
  }

  /** Adds a node to the list of members, without starting it. */
  public void admit(String node, Optional<String> replaced) throws Exception {
    peers.put(node, new HostPort("127.0.0.1", FreePorts.free(1).getFirst()));
    sinks.putIfAbsent(node, new Sink());
    Queue any = running.values().iterator().next();
    any.members().add(node, peers.get(node), racks.getOrDefault(node, ""), replaced, Set.of());
    configured.put(
        node,
        any.members().present().stream().collect(Collectors.toMap(Member::name, Member::address)));
  }

  /** Waits until all running nodes store new mail in this number of shards. */
  public void awaitShards(int number) {
    TestTimeout.await(
        number + " shards",
        () -> running.values().stream().allMatch(queue -> queue.groups().size() == number + 1));
  }

  /** Waits until all running nodes have a state for a node. */
  public void awaitState(String node, Member.State state) {
    TestTimeout.await(
        node + " " + state + ", but " + describe(node),
        () ->
            running.values().stream()
                .allMatch(queue ->
                    queue.members().list().stream()
                        .anyMatch(
                            member -> member.name().equals(node) && member.state() == state)));
  }

  private String describe(String node) {
    return running.entrySet().stream()
        .map(each -> each.getKey() + ": " + each.getValue().members().obstacle(node))
        .collect(Collectors.joining(", "));
  }

  private static Map<String, HostPort> freePeers(int nodes) throws IOException {
    Map<String, HostPort> peers = new LinkedHashMap<>();
    for (int port : FreePorts.free(nodes)) {
      peers.put("n" + (peers.size() + 1), new HostPort("127.0.0.1", port));
    }
    return peers;
  }

  public QueueCluster startAll() throws Exception {
    for (String node : peers.keySet()) {
      open(node);
    }
    for (Queue queue : running.values()) {
      awaitStart(queue);
    }
    for (Queue queue : running.values()) {
      // The replicas of the shards open after that of the control group.
      TestTimeout.await(
          "every replica following or leading", () -> queue.notReadyReason().isEmpty());
    }
    return this;
  }

  public Queue start(String node) throws Exception {
    Queue queue = open(node);
    awaitStart(queue);
    return queue;
  }

  /** Waits for the same conditions as a node does before it serves requests. */
  public static void awaitStart(Queue queue) throws Exception {
    queue.joined().get(TestTimeout.MAX.toSeconds(), TimeUnit.SECONDS);
    TestTimeout.await("cluster document", () -> queue.assignment().isPresent());
  }

  public QueueSettings settings(String node) {
    return new QueueSettings(
        new NodeConfig(
            node,
            racks.getOrDefault(node, ""),
            data(node),
            List.of(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty()),
        new ClusterConfig(
            name,
            shards,
            replicas,
            configured.computeIfAbsent(node, first -> Map.copyOf(peers)),
            Optional.empty(),
            Optional.empty(),
            directory.resolve("cluster.secret"),
            ELECTION,
            leaseTerm),
        new QueueConfig(
            submitTimeout,
            uploadTimeout,
            Duration.ofHours(1),
            snapshotLogBytes,
            Optional.of(32L << 20),
            1 << 20,
            Duration.ofDays(1),
            new TimelineConfig(Duration.ofDays(7), 64 << 20)),
        ReceiverSettings.BUILT_IN.with(ReceiverKey.EXPIRE_AFTER, expireAfter),
        NodeAddresses.getDefaultInstance(),
        firstDocument);
  }

  /** Returns the time of all nodes whose clock has no error. */
  public Instant now() {
    return Instant.now().plusMillis(skippedMillis.get());
  }

  /** Moves the clocks of all nodes forward. */
  public void skip(Duration time) {
    skippedMillis.addAndGet(time.toMillis());
  }

  /** Sets by how much the clock of a node is ahead. */
  public void setClockError(String node, Duration error) {
    clockErrors.put(node, error);
  }

  /** Starts a node. Does not wait until it has joined. */
  public Queue open(String node) throws IOException {
    Files.createDirectories(data(node));
    Sink sink = sink(node);
    Queue queue =
        Queue.open(
            settings(node),
            () -> now().plus(clockErrors.getOrDefault(node, Duration.ZERO)),
            new PeriodicTasks(),
            fatalErrors(node));
    sink.bind(queue);
    running.put(node, queue);
    queue.start(sink::take, sink);
    queue.setZoneDemand(ZONE, WANTED);
    return queue;
  }

  /** Stops a removed node. If the node has noticed its removal, this was a fatal error. */
  public void stopRemoved(String node) {
    stop(node);
    assertThat(fatalErrors(node).takeAll())
        .allSatisfy(error -> assertThat(error).hasMessageContaining("was removed"));
  }

  public void stop(String node) {
    sink(node).unbind();
    Queue queue = running.remove(node);
    if (queue != null) {
      queue.close();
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

  public Queue queue(String node) {
    Queue queue = running.get(node);
    if (queue == null) {
      throw new IllegalStateException(node + " does not run");
    }
    return queue;
  }

  public Sink sink(String node) {
    Sink sink = sinks.get(node);
    if (sink == null) {
      throw new IllegalStateException("there is no node " + node);
    }
    return sink;
  }

  public List<String> running() {
    return List.copyOf(running.keySet());
  }

  /** Waits until all running nodes agree on the leader of a group, and returns it. */
  public String leader(String group) {
    String[] found = {""};
    TestTimeout.await(
        "leader of " + group,
        () -> {
          List<String> seen =
              running.values().stream()
                  .flatMap(queue -> queue.groups().stream())
                  .filter(state -> state.name().equals(group))
                  .flatMap(state -> state.leader().stream())
                  .filter(running::containsKey)
                  .distinct()
                  .toList();
          found[0] = seen.size() == 1 ? seen.getFirst() : "";
          return seen.size() == 1;
        });
    return found[0];
  }

  public String notLeading(String group) {
    String leader = leader(group);
    return running.keySet().stream().filter(node -> !node.equals(leader)).findFirst().orElseThrow();
  }

  /** Returns how often all nodes together have reported a delivery as delivered. */
  public int deliveredTimes(MessageId id, int seq) {
    return sinks.values().stream().mapToInt(sink -> sink.deliveredTimes(id, seq)).sum();
  }

  public int delivered() {
    return sinks.values().stream().mapToInt(Sink::delivered).sum();
  }

  public int held() {
    // A sink keeps its claims when the lease of its node expires. Another sink then has them, too.
    return Math.toIntExact(
        sinks.values().stream()
            .flatMap(sink -> sink.held().stream())
            .map(claim -> claim.id() + " " + claim.seq())
            .distinct()
            .count());
  }

  /** Waits until no node has an open delivery. */
  public void awaitEmpty() {
    for (Queue queue : running.values()) {
      TestTimeout.await("empty queue, but " + queue.zones(), () -> queue.zones().isEmpty());
    }
  }

  public static byte[] body(int bytes) {
    byte[] body = new byte[bytes];
    new Random(bytes).nextBytes(body);
    return body;
  }

  public static List<Recipient> recipients(int count) {
    List<Recipient> recipients = new ArrayList<>();
    for (int seq = 1; seq <= count; seq++) {
      recipients.add(
          Recipient.newBuilder()
              .setSeq(seq)
              .setAddress("user" + seq + "@d" + seq % 3 + ".example")
              .setZone(ZONE)
              .setDomain("d" + seq % 3 + ".example")
              .build());
    }
    return recipients;
  }

  public static Envelope envelope() {
    return Envelope.newBuilder().setSender("sender@example.com").build();
  }

  public static MessageId submit(Queue queue, byte[] body, int recipients) throws QueueException {
    try (Upload upload = queue.begin()) {
      upload.write(ByteBuffer.wrap(body));
      upload.commit(envelope(), recipients(recipients));
      return upload.id();
    }
  }

  @Override
  public void close() {
    sinks.values().forEach(Sink::unbind);
    List<String> failedRecords =
        running.values().stream()
            .flatMap(queue -> queue.health().faults().detail(FaultCause.RECORD_FAILED).stream())
            .toList();
    List<Thread> closing =
        running.values().stream().map(queue -> Thread.ofVirtual().start(queue::close)).toList();
    running.clear();
    try {
      for (Thread thread : closing) {
        if (!thread.join(TestTimeout.MAX)) {
          throw new AssertionError("a node did not close within " + TestTimeout.MAX);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    invariants.close();
    assertThat(failedRecords).isEmpty();
    fatalErrors.values().forEach(FatalErrors::assertNone);
  }
}
