package io.mailraft.queue.submit;

import static io.mailraft.queue.QueueCluster.body;
import static io.mailraft.replication.TestTimeout.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.admin.Selection;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.Sink.Manner;
import io.mailraft.queue.model.Chunk;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.Operation;
import io.mailraft.queue.model.OperationRequest;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.ReplicaChecksum;
import io.mailraft.queue.operation.MessageOperations;
import io.mailraft.queue.query.EventStream;
import io.mailraft.queue.query.MessageQuery;
import io.mailraft.queue.query.QueueBrowser.State;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.queue.replica.MessageContent;
import io.mailraft.queue.selection.DeliverySelection;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.store.ReplicaUnavailableException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Node n3 has no replica of the only shard. The nodes n1 and n2 have one. */
@InTier(Tier.CLUSTER)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RemoteShardTest {
  private static final String UNSERVED = "unserved";

  /** Zone of which only n3 wants claims. */
  private static final String ZONE_OF_N3 = "remote";

  private static QueueCluster cluster;
  private static Queue local;
  private static Queue remote;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster = new QueueCluster(directory, 3, 1).replicas(2).startAll();
    local = cluster.queue("n1");
    remote = cluster.queue("n3");
    remote.setZoneDemand(ZONE_OF_N3, 100);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /** Submits a message that no node delivers. */
  private static MessageId submitUnserved(Queue to, String tag, int recipients) throws Exception {
    return submit(to, UNSERVED, tag, body(100), recipients);
  }

  private static MessageId submit(Queue to, String zone, String tag, byte[] body, int recipients)
      throws Exception {
    List<Recipient> all = new ArrayList<>();
    for (int seq = 1; seq <= recipients; seq++) {
      all.add(
          Recipient.newBuilder()
              .setSeq(seq)
              .setAddress("r" + seq + "@" + tag + ".example")
              .setZone(zone)
              .setDomain(tag + ".example")
              .build());
    }
    try (Upload upload = to.begin()) {
      upload.write(ByteBuffer.wrap(body));
      upload.commit(
          Envelope.newBuilder().setSender("shop@" + tag + ".example").addTags(tag).build(), all);
      return upload.id();
    }
  }

  private static <T> void awaitSame(String what, Function<Queue, T> read) {
    await(what + " equal on both nodes", () -> read.apply(remote).equals(read.apply(local)));
  }

  private static byte[] read(MessageContent content) throws QueueException {
    ByteBuffer all = ByteBuffer.allocate(4 << 20);
    for (byte[] chunk = content.next(); chunk.length > 0; chunk = content.next()) {
      all.put(chunk);
    }
    return java.util.Arrays.copyOf(all.array(), all.position());
  }

  @Test
  @Order(1)
  void i11_a_node_without_a_replica_accepts_and_delivers_unchanged_mail() throws Exception {
    cluster.sink("n3").manner(Manner.DELIVER);
    for (int bytes : new int[] {0, 100, 3 * Chunk.BYTES_MAX + 5}) {
      MessageId id = submit(remote, ZONE_OF_N3, "mail", body(bytes), 2);
      await("delivery of " + id, () -> cluster.sink("n3").deliveredTimes(id, 1) == 1);
      await("delivery of " + id, () -> cluster.sink("n3").deliveredTimes(id, 2) == 1);
      assertThat(cluster.sink("n3").content(id)).hasValue(body(bytes));
    }
    cluster.awaitEmpty();
  }

  @Test
  @Order(2)
  void lists_counts_search_and_timelines_are_those_of_a_replica() throws Exception {
    List<MessageId> ids = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      ids.add(submitUnserved(i % 2 == 0 ? remote : local, "list" + i % 3, 2));
    }
    assertThat(remote.browser().message(ids.getLast())).isPresent();
    Map<String, DeliveryCounts> zones = Map.of(UNSERVED, new DeliveryCounts(80, 0, 0, 0));
    await("counts of the replica", () -> local.zones().equals(zones));
    await("counts without a replica", () -> remote.zones().equals(zones));
    awaitSame("lane", queue -> queue.domain(UNSERVED, "list0.example"));
    awaitSame("domains", queue -> queue.browser().domains(UNSERVED, "", 10));
    awaitSame(
        "largest domains",
        queue -> queue.browser().largestDomains("", DeliveryCounts::queued, 2).domains());
    awaitSame("page", queue -> queue.browser().page(State.ACTIVE, UNSERVED, "", 70));
    assertThat(remote.browser().page(State.ACTIVE, UNSERVED, "", 70).rows()).hasSize(70);
    MessageQuery tagged =
        new MessageQuery(
            Optional.empty(),
            Optional.empty(),
            Optional.of("list1"),
            List.of(),
            Optional.empty(),
            Optional.empty(),
            0,
            MessageQuery.MILLIS_END);
    awaitSame("search", queue -> queue.history().search(tagged, Optional.empty(), 50));
    assertThat(remote.history().search(tagged, Optional.empty(), 50).messages()).hasSize(13);
    awaitSame("timeline", queue -> queue.history().events(ids.getFirst(), "", 10));
    awaitSame(
        "selection",
        queue ->
            queue
                .selections()
                .page(
                    DeliverySelection.of(
                        Selection.newBuilder().addDomains("list2.example").build(), 0),
                    "",
                    100));
    awaitSame("age", queue -> queue.health().oldest());
  }

  @Test
  @Order(2)
  void i8_checksums_are_compared_between_the_nodes_with_a_replica() {
    List<ReplicaChecksum> sums =
        remote.health().verifyState(TestTimeout.MAX).stream()
            .filter(sum -> sum.group().equals("shard-0"))
            .toList();
    assertThat(sums).extracting(ReplicaChecksum::node).containsExactlyInAnyOrder("n1", "n2");
    assertThat(sums).extracting(ReplicaChecksum::error).containsOnly("");
    assertThat(sums).extracting(ReplicaChecksum::digest).doesNotContain("").hasSize(2);
    assertThat(sums.getFirst().digest()).isEqualTo(sums.getLast().digest());
  }

  @Test
  @Order(3)
  void the_event_stream_continues_with_new_events() throws Exception {
    EventCursor start = remote.history().now();
    try (EventStream stream = remote.history().follow(start)) {
      MessageId id = submitUnserved(local, "stream", 1);
      List<MessageId> seen = new ArrayList<>();
      await(
          "event of " + id,
          () -> {
            try {
              stream
                  .next(10, Duration.ofMillis(100))
                  .events()
                  .forEach(item -> seen.add(item.event().message().id()));
              return seen.contains(id);
            } catch (QueueException | InterruptedException e) {
              throw new AssertionError(e);
            }
          });
    }
  }

  @Test
  @Order(4)
  void i10_operations_through_a_node_without_a_replica_take_effect() throws Exception {
    MessageId id = submitUnserved(remote, "order", 2);
    await("message", () -> remote.browser().message(id).isPresent());
    assertThat(remote.operations().apply(new OperationRequest(Operation.HOLD, "test"), id, 1))
        .extracting(MessageOperations.Changed::result)
        .containsExactly(MessageOperations.Result.DONE);
    awaitSame("held delivery", queue -> queue.history().deliveries(id, 1, 10));
    // A claim for which an operation waits returns to the queue.
    cluster.sink("n3").manner(Manner.HOLD);
    MessageId claimed = submit(local, ZONE_OF_N3, "claim", body(10), 1);
    await("claim of n3", () -> remote.held() == 1);
    local.operations().apply(new OperationRequest(Operation.CANCEL, "test"), claimed, 1);
    await("returned claim", () -> remote.held() == 0);
    await("cancelled message", () -> remote.browser().message(claimed).isEmpty());
  }

  @Test
  @Order(5)
  void i6_reading_continues_with_another_replica_after_a_failure() throws Exception {
    // n2 must lead. If n1 stopped as the leader, n2 could miss the last commit. It would then
    // refuse the reads of n3, which has already seen that entry.
    await(
        "n2 as the leader",
        () -> {
          local.handOverLeadership(Duration.ofSeconds(2));
          return cluster.leader("shard-0").equals("n2");
        });
    byte[] body = body(3 * Chunk.BYTES_MAX);
    long before = local.browser().zone(UNSERVED).total();
    MessageId id = submit(remote, UNSERVED, "content", body, 1);
    for (Queue queue : List.of(local, cluster.queue("n2"), remote)) {
      await("message on each node", () -> queue.browser().message(id).isPresent());
      await("count on each node", () -> queue.browser().zone(UNSERVED).total() == before + 1);
    }
    awaitSame("counts", Queue::zones);
    Map<String, DeliveryCounts> zones = local.zones();
    MessageContent content = remote.open(id);
    byte[] first = content.next();
    cluster.stop("n1");
    byte[] rest = read(content);
    assertThat(first.length + rest.length).isEqualTo(body.length);
    assertThat(rest).isEqualTo(java.util.Arrays.copyOfRange(body, first.length, body.length));
    assertThat(remote.zones()).isEqualTo(zones);
    cluster.stop("n2");
    assertThatThrownBy(() -> remote.open(id)).isInstanceOf(ReplicaUnavailableException.class);
  }

  @Test
  @Order(6)
  void i8_a_running_node_copies_the_shard_and_uses_its_own_replica() throws Exception {
    cluster.open("n1");
    cluster.open("n2");
    await("all nodes ready", () -> cluster.running().stream().allMatch(RemoteShardTest::isReady));
    assertThat(remote.members().setReplicas(3)).isTrue();
    await(
        "third replica",
        () ->
            remote.members().replicas("shard-0").size() == 3
                && remote.members().copying("shard-0").isEmpty());
    assertThat(remote.health().verifyState(TestTimeout.MAX))
        .filteredOn(sum -> sum.group().equals("shard-0"))
        .hasSize(3)
        .allMatch(sum -> sum.error().isEmpty())
        .extracting(ReplicaChecksum::digest)
        .satisfies(digests -> assertThat(Set.copyOf(digests)).hasSize(1));
    cluster.stop("n1");
    MessageId id = submitUnserved(remote, "copied", 1);
    await("message", () -> remote.browser().message(id).isPresent());
  }

  private static boolean isReady(String node) {
    return cluster.queue(node).notReadyReason().isEmpty();
  }
}
