package io.mailraft.queue.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.mailraft.api.actions.RefusalReport;
import io.mailraft.api.link.AnswerFrame;
import io.mailraft.api.link.Attach;
import io.mailraft.api.link.DomainLimit;
import io.mailraft.api.link.Explain;
import io.mailraft.api.link.Explained;
import io.mailraft.api.link.NodeAnswer;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.api.link.ReadRows;
import io.mailraft.api.link.Reason;
import io.mailraft.api.link.Refused;
import io.mailraft.api.link.ReplicaStatus;
import io.mailraft.api.link.ReplicaStatusRequest;
import io.mailraft.api.link.RequestQuota;
import io.mailraft.api.link.RequestSlots;
import io.mailraft.api.link.Row;
import io.mailraft.api.link.Rows;
import io.mailraft.api.link.SitesAnswer;
import io.mailraft.api.link.SitesQuestion;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.Record;
import io.mailraft.config.value.HostPort;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.BusyException;
import io.mailraft.replication.raft.NotLeaderException;
import io.mailraft.replication.raft.OlderNodeException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests of a client and its server over a real socket, with a service that the test controls. */
class PeerClientTest {
  private static final Record RECORD = Record.getDefaultInstance();

  private final ScriptedService service = new ScriptedService();
  private final Server server;
  private final PeerClient client;

  /** Service that records the calls. The test completes them. */
  private static final class ScriptedService implements PeerService {
    private final ConcurrentLinkedQueue<CompletableFuture<ApplyResult>> proposals =
        new ConcurrentLinkedQueue<>();
    private final List<Subscription> subscriptions = new ArrayList<>();

    private final CompletableFuture<Boolean> reading = new CompletableFuture<>();
    private final List<RequestSlots> permitRequests = new CopyOnWriteArrayList<>();
    private final List<RequestQuota> quotaRequests = new CopyOnWriteArrayList<>();

    private static final class Subscription implements ClaimSubscription {
      private final ClaimListener listener;
      private final CompletableFuture<ClaimSubscription> reply = new CompletableFuture<>();
      private volatile Map<String, Integer> credit = Map.of();
      private volatile boolean closed;

      Subscription(ClaimListener listener) {
        this.listener = listener;
      }

      @Override
      public void credit(Map<String, Integer> wanted, List<DomainLimit> limits) {
        credit = wanted;
      }

      @Override
      public void close() {
        closed = true;
      }
    }

    @Override
    public CompletableFuture<Explained> explain(Explain question) {
      return CompletableFuture.completedFuture(
          Explained.newBuilder()
              .addReasons(Reason.newBuilder().setPhase(question.getDomain()))
              .build());
    }

    @Override
    public CompletableFuture<NodeAnswer> ask(NodeQuestion question) {
      return question.hasSites()
          ? CompletableFuture.completedFuture(
              NodeAnswer.newBuilder()
                  .setSites(SitesAnswer.newBuilder().setNotReady(question.getSites().getZone()))
                  .build())
          : CompletableFuture.failedFuture(new IllegalArgumentException("unknown question"));
    }

    @Override
    public void reportRefusals(RefusalReport report) {}

    @Override
    public void requestQuota(RequestQuota asks) {
      quotaRequests.add(asks);
    }

    @Override
    public void requestSlots(RequestSlots asks) {
      permitRequests.add(asks);
    }

    @Override
    public CompletableFuture<ApplyResult> propose(int group, Record record) {
      CompletableFuture<ApplyResult> result = new CompletableFuture<>();
      proposals.add(result);
      return result;
    }

    @Override
    public synchronized CompletableFuture<ClaimSubscription> subscribe(
        int group, Attach request, ClaimListener listener) {
      Subscription next = new Subscription(listener);
      subscriptions.add(next);
      return next.reply;
    }

    @Override
    public CompletableFuture<Rows> read(int group, ReadRows request) {
      return reading.thenApply(
          _ -> Rows.newBuilder().addRows(Row.newBuilder().setKey(request.getFrom())).build());
    }

    @Override
    public CompletableFuture<ReplicaStatus> status(int group, ReplicaStatusRequest request) {
      return CompletableFuture.completedFuture(
          ReplicaStatus.newBuilder().setCommitted(group).build());
    }

    @Override
    public CompletableFuture<AnswerFrame> checksum(int group, long token) {
      return CompletableFuture.completedFuture(AnswerFrame.getDefaultInstance());
    }

    synchronized Subscription subscription(int number) {
      return subscriptions.get(number);
    }

    synchronized int subscriptionCount() {
      return subscriptions.size();
    }
  }

  /** Listener that records the claims. */
  private static final class RecordingListener implements PeerService.ClaimListener {
    private final List<Long> indexes = new ArrayList<>();
    private int lost;

    @Override
    public synchronized void claims(ClaimDeliveries claims, long index) {
      indexes.add(index);
    }

    @Override
    public synchronized void lost() {
      lost++;
    }

    synchronized List<Long> indexes() {
      return List.copyOf(indexes);
    }

    synchronized int timesLost() {
      return lost;
    }
  }

  PeerClientTest() throws IOException {
    server = startServer(0);
    client = client("test");
  }

  private Server startServer(int port) throws IOException {
    return NettyServerBuilder.forAddress(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
        .addService(new PeerServer("test", service, (node, group, index) -> {}).definition())
        .build()
        .start();
  }

  private PeerClient client(String cluster) {
    return new PeerClient(
        "n1", cluster, "n2", new HostPort("127.0.0.1", server.getPort()), Optional.empty());
  }

  @AfterEach
  void stop() {
    client.close();
    server.shutdownNow();
  }

  private static void await(BooleanSupplier condition) {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - end).as("time left").isNegative();
      LockSupport.parkNanos(1_000_000);
    }
  }

  private CompletableFuture<ApplyResult> next() {
    await(() -> !service.proposals.isEmpty());
    return service.proposals.remove();
  }

  private static Throwable end(CompletableFuture<?> call) {
    try {
      call.get(60, TimeUnit.SECONDS);
      throw new AssertionError("the call did not fail");
    } catch (InterruptedException | java.util.concurrent.TimeoutException e) {
      throw new AssertionError(e);
    } catch (java.util.concurrent.ExecutionException e) {
      return Objects.requireNonNull(e.getCause());
    }
  }

  @Test
  void every_kind_of_reply_arrives_unchanged() throws Exception {
    CompletableFuture<ApplyResult> accepted = client.propose(1, RECORD);
    next().complete(new ApplyResult.Accepted(7, 9));
    assertThat(accepted.get(60, TimeUnit.SECONDS)).isEqualTo(new ApplyResult.Accepted(7, 9));
    CompletableFuture<ApplyResult> refused = client.propose(1, RECORD);
    next().complete(new ApplyResult.Refused(8, Refused.Reason.CHUNKS_GONE, "why"));
    assertThat(refused.get(60, TimeUnit.SECONDS))
        .isEqualTo(new ApplyResult.Refused(8, Refused.Reason.CHUNKS_GONE, "why"));
    CompletableFuture<ApplyResult> elsewhere = client.propose(1, RECORD);
    next().completeExceptionally(new NotLeaderException("shard-0", Optional.of("n3")));
    assertThat(end(elsewhere)).isInstanceOf(NotLeaderException.class);
    CompletableFuture<ApplyResult> busy = client.propose(1, RECORD);
    next().completeExceptionally(new BusyException("full"));
    assertThat(end(busy)).isInstanceOf(BusyException.class);
    CompletableFuture<ApplyResult> invalid = client.propose(1, RECORD);
    next().completeExceptionally(new IllegalArgumentException("no"));
    assertThat(end(invalid)).isInstanceOf(IllegalArgumentException.class);

    CompletableFuture<ApplyResult> older = client.propose(1, RECORD);
    next().completeExceptionally(new OlderNodeException("upgrade n2"));
    assertThat(end(older)).isInstanceOf(OlderNodeException.class).hasMessage("upgrade n2");
  }

  @Test
  void reads_and_other_calls_do_not_wait_for_each_other() throws Exception {
    CompletableFuture<Rows> rows =
        client.read(1, ReadRows.newBuilder().setFrom(ByteString.copyFromUtf8("key")).build());
    assertThat(
            client
                .status(3, ReplicaStatusRequest.getDefaultInstance())
                .get(30, TimeUnit.SECONDS)
                .getCommitted())
        .isEqualTo(3);
    assertThat(rows).isNotDone();
    service.reading.complete(true);
    assertThat(rows.get(30, TimeUnit.SECONDS).getRows(0).getKey().toStringUtf8()).isEqualTo("key");
  }

  @Test
  void a_node_of_another_cluster_is_rejected() {
    try (PeerClient stranger = client("other")) {
      assertThat(end(stranger.propose(1, RECORD))).isInstanceOf(PeerException.class);
      assertThat(service.proposals).isEmpty();
    }
  }

  @Test
  void a_broken_stream_ends_all_calls_and_subscriptions_and_the_next_call_opens_a_new_one()
      throws Exception {
    int port = server.getPort();
    RecordingListener notes = new RecordingListener();
    CompletableFuture<PeerService.ClaimSubscription> subscription =
        client.subscribe(1, Attach.getDefaultInstance(), notes);
    await(() -> service.subscriptionCount() == 1);
    service.subscription(0).reply.complete(service.subscription(0));
    subscription.get(60, TimeUnit.SECONDS);
    CompletableFuture<ApplyResult> first = client.propose(1, RECORD);
    CompletableFuture<ApplyResult> second = client.propose(1, RECORD);
    await(() -> service.proposals.size() == 2);
    server.shutdownNow().awaitTermination(30, TimeUnit.SECONDS);
    assertThat(end(first)).isInstanceOf(PeerException.class);
    assertThat(end(second)).isInstanceOf(PeerException.class);
    await(() -> notes.timesLost() == 1);
    await(() -> service.subscription(0).closed);
    service.proposals.clear();
    Server next = startServer(port);
    await(() -> {
      CompletableFuture<ApplyResult> again = client.propose(1, RECORD);
      await(() -> again.isDone() || !service.proposals.isEmpty());
      return !service.proposals.isEmpty();
    });
    next.shutdownNow();
  }

  @Test
  @InTier(Tier.STRESS)
  void a_frozen_peer_is_detected() throws Exception {
    try (Relay relay = new Relay(server.getPort());
        PeerClient frozenClient =
            new PeerClient(
                "n1", "test", "n2", new HostPort("127.0.0.1", relay.port()), Optional.empty())) {
      CompletableFuture<ApplyResult> before = frozenClient.propose(1, RECORD);
      next().complete(new ApplyResult.Accepted(1, 1));
      before.get(60, TimeUnit.SECONDS);
      relay.freeze();
      CompletableFuture<ApplyResult> call = frozenClient.propose(1, RECORD);
      assertThat(end(call)).isInstanceOf(PeerException.class);
    }
  }

  @Test
  void i4_late_claims_of_an_earlier_subscription_do_not_reach_the_next_one() throws Exception {
    RecordingListener first = new RecordingListener();
    CompletableFuture<PeerService.ClaimSubscription> firstSubscription =
        client.subscribe(1, Attach.getDefaultInstance(), first);
    await(() -> service.subscriptionCount() == 1);
    service.subscription(0).reply.complete(service.subscription(0));
    firstSubscription.get(60, TimeUnit.SECONDS).close();
    RecordingListener second = new RecordingListener();
    CompletableFuture<PeerService.ClaimSubscription> secondSubscription =
        client.subscribe(1, Attach.getDefaultInstance(), second);
    await(() -> service.subscriptionCount() == 2);
    service.subscription(0).listener.claims(ClaimDeliveries.getDefaultInstance(), 11);
    service.subscription(0).listener.lost();
    service.subscription(1).listener.claims(ClaimDeliveries.getDefaultInstance(), 12);
    service.subscription(1).reply.complete(service.subscription(1));
    secondSubscription.get(60, TimeUnit.SECONDS);
    await(() -> !second.indexes().isEmpty());
    assertThat(second.indexes()).containsExactly(12L);
    assertThat(first.indexes()).isEmpty();
    assertThat(second.timesLost()).isZero();
  }

  @Test
  void closing_an_earlier_subscription_does_not_change_the_credit_of_the_next_one()
      throws Exception {
    CompletableFuture<PeerService.ClaimSubscription> firstSubscription =
        client.subscribe(1, Attach.getDefaultInstance(), new RecordingListener());
    CompletableFuture<PeerService.ClaimSubscription> secondSubscription =
        client.subscribe(1, Attach.getDefaultInstance(), new RecordingListener());
    await(() -> service.subscriptionCount() == 2);
    service.subscription(0).reply.complete(service.subscription(0));
    service.subscription(1).reply.complete(service.subscription(1));
    secondSubscription.get(60, TimeUnit.SECONDS).credit(Map.of("default", 5), List.of());
    firstSubscription.get(60, TimeUnit.SECONDS).close();
    CompletableFuture<ApplyResult> later = client.propose(1, RECORD);
    next().complete(new ApplyResult.Accepted(1, 1));
    later.get(60, TimeUnit.SECONDS);
    assertThat(service.subscription(1).credit).isEqualTo(Map.of("default", 5));
  }

  @Test
  void an_explain_call_returns_the_reasons() throws Exception {
    Explained explained =
        client
            .explain(Explain.newBuilder().setDomain("example.com").build())
            .get(60, TimeUnit.SECONDS);
    assertThat(explained.getReasons(0).getPhase()).isEqualTo("example.com");
  }

  @Test
  void a_node_answers_questions_that_it_knows() throws Exception {
    NodeQuestion known =
        NodeQuestion.newBuilder().setSites(SitesQuestion.newBuilder().setZone("bulk")).build();
    assertThat(client.ask(known).get(60, TimeUnit.SECONDS).getSites().getNotReady())
        .isEqualTo("bulk");
    assertThatThrownBy(
            () -> client.ask(NodeQuestion.getDefaultInstance()).get(60, TimeUnit.SECONDS))
        .hasCauseInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void permit_requests_arrive_in_order_and_have_no_reply() {
    for (int node = 1; node <= 100; node++) {
      client.requestSlots(RequestSlots.newBuilder().setNode(node).build());
    }
    await(() -> service.permitRequests.size() == 100);
    assertThat(service.permitRequests).extracting(RequestSlots::getNode).isSorted();
    client.requestQuota(RequestQuota.newBuilder().setNode(7).build());
    await(() -> !service.quotaRequests.isEmpty());
    assertThat(service.quotaRequests).extracting(RequestQuota::getNode).containsExactly(7);
  }

  @Test
  void writes_to_a_stream_that_the_caller_closed_do_not_fail() throws Exception {
    CompletableFuture<PeerService.ClaimSubscription> subscription =
        client.subscribe(1, Attach.getDefaultInstance(), new RecordingListener());
    await(() -> service.subscriptionCount() == 1);
    service.subscription(0).reply.complete(service.subscription(0));
    subscription.get(60, TimeUnit.SECONDS);
    client.close();
    for (int i = 0; i < 1000 || !service.subscription(0).closed; i++) {
      // Like the thread that applies the log, which must not get an exception if the caller is
      // gone.
      service.subscription(0).listener.claims(ClaimDeliveries.getDefaultInstance(), i);
    }
    assertThatThrownBy(() -> client.propose(1, RECORD).get(60, TimeUnit.SECONDS))
        .hasCauseInstanceOf(PeerException.class);
  }
}
