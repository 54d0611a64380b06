package io.mailraft.queue.submit;

import static io.mailraft.queue.QueueCluster.body;
import static io.mailraft.queue.QueueCluster.submit;
import static io.mailraft.replication.TestTimeout.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.Sink.Manner;
import io.mailraft.queue.claim.OutcomeJournal;
import io.mailraft.queue.model.Chunk;
import io.mailraft.queue.model.ClaimedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.Operation;
import io.mailraft.queue.model.OperationRequest;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.model.ReplicaChecksum;
import io.mailraft.queue.operation.MessageOperations;
import io.mailraft.queue.shard.row.DeliveryCounts;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;

@InTier(Tier.CLUSTER)
class ThreeNodeQueueTest {
  private static final Duration CHECKSUM_TIMEOUT = Duration.ofSeconds(60);
  @TempDir private Path directory;

  @Test
  void i2_i8_messages_from_every_node_are_delivered_unchanged_and_replicas_are_equal()
      throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 2)) {
      cluster.startAll();
      Map<MessageId, byte[]> sent = new LinkedHashMap<>();
      for (String node : cluster.running()) {
        for (int bytes : new int[] {0, 100, 3 * Chunk.BYTES_MAX + 5}) {
          sent.put(submit(cluster.queue(node), body(bytes), 2), body(bytes));
        }
      }
      Queue any = cluster.queue("n1");
      agree(any.health().verifyState(CHECKSUM_TIMEOUT));
      cluster.running().forEach(node -> cluster.sink(node).manner(Manner.DELIVER));
      for (int i = 0; i < 50; i++) {
        sent.put(submit(any, body(i), 1), body(i));
        if (i % 20 == 10) {
          agree(cluster.queue("n2").health().verifyState(CHECKSUM_TIMEOUT));
        }
      }
      cluster.awaitEmpty();
      sent.forEach((id, body) -> {
        assertThat(cluster.deliveredTimes(id, 1)).isEqualTo(1);
        assertThat(cluster.running())
            .anyMatch(node ->
                cluster
                    .sink(node)
                    .content(id)
                    .filter(content -> java.util.Arrays.equals(content, body))
                    .isPresent());
      });
      assertThat(cluster.delivered()).isEqualTo(9 * 2 + 50);
      agree(any.health().verifyState(CHECKSUM_TIMEOUT));
    }
  }

  private static void agree(List<ReplicaChecksum> sums) {
    assertThat(sums).allSatisfy(sum -> assertThat(sum.error()).isEmpty());
    Map<String, Set<String>> digests = new LinkedHashMap<>();
    sums.forEach(sum ->
        digests
            .computeIfAbsent(sum.group(), _ -> new HashSet<>())
            .add(sum.index() + " " + sum.digest()));
    assertThat(digests.values()).allSatisfy(digest -> assertThat(digest).hasSize(1));
  }

  /** Submits a message to three recipients through a zone that no node serves. */
  private static MessageId submitUnserved(Queue queue) throws QueueException {
    try (Upload upload = queue.begin()) {
      upload.write(ByteBuffer.wrap(body(100)));
      upload.commit(
          QueueCluster.envelope(),
          QueueCluster.recipients(3).stream()
              .map(recipient -> recipient.toBuilder().setZone("unserved").build())
              .toList());
      return upload.id();
    }
  }

  @Test
  void i2_i8_deliveries_without_a_serving_node_expire_and_held_ones_do_not() throws Exception {
    try (QueueCluster cluster =
        new QueueCluster(directory, 3, 1).expireAfter(Duration.ofSeconds(2))) {
      cluster.startAll();
      Queue any = cluster.queue("n1");
      MessageId id;
      List<MessageOperations.Changed> held;
      do {
        id = submitUnserved(any);
        held =
            any.operations()
                .apply(new OperationRequest(Operation.HOLD, "asking the customer"), id, 2);
        assertThat(held).as("also on a node that follows the leader").hasSize(1);
        // On a busy machine the delivery may already have expired.
      } while (held.getFirst().result() != MessageOperations.Result.DONE);
      String leader = cluster.leader("shard-0");
      cluster.stop(leader);
      for (String node : cluster.running()) {
        await(
            "expiry on " + node,
            () ->
                cluster
                    .queue(node)
                    .zones()
                    .equals(Map.of("unserved", new DeliveryCounts(0, 0, 0, 1))));
      }
      Queue left = cluster.queue(cluster.running().getFirst());
      left.operations().apply(new OperationRequest(Operation.RELEASE, "confirmed"), id, 2);
      cluster.start(leader);
      cluster.awaitEmpty();
      agree(left.health().verifyState(CHECKSUM_TIMEOUT));
    }
  }

  @Test
  void i1_i2_submissions_wait_out_the_loss_of_a_leader_and_each_is_delivered_once()
      throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1)) {
      cluster.startAll();
      String leader = cluster.leader("shard-0");
      List<String> rest = cluster.running().stream().filter(node -> !node.equals(leader)).toList();
      AtomicInteger done = new AtomicInteger();
      List<MessageId> accepted = new ArrayList<>();
      try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
        List<Future<List<MessageId>>> all = new ArrayList<>();
        for (int client = 0; client < 8; client++) {
          Queue queue = cluster.queue(rest.get(client % 2));
          int bytes = client == 0 ? 2 * Chunk.BYTES_MAX : 500;
          all.add(
              clients.submit(() -> {
                List<MessageId> ids = new ArrayList<>();
                while (ids.size() < 30) {
                  ids.add(submit(queue, body(bytes), 1));
                  done.incrementAndGet();
                }
                return ids;
              }));
        }
        await("some submissions", () -> done.get() > 40);
        cluster.stop(leader);
        for (Future<List<MessageId>> ids : all) {
          accepted.addAll(ids.get(60, TimeUnit.SECONDS));
        }
      }
      assertThat(accepted).hasSize(240).doesNotHaveDuplicates();
      rest.forEach(node -> cluster.sink(node).manner(Manner.DELIVER));
      cluster.awaitEmpty();
      for (MessageId id : accepted) {
        assertThat(cluster.deliveredTimes(id, 1)).as("message %s", id).isEqualTo(1);
      }
      assertThat(cluster.delivered()).isEqualTo(240);
    }
  }

  @Test
  void uploads_are_accepted_as_soon_as_a_leader_is_known_again() throws Exception {
    try (QueueCluster cluster =
        new QueueCluster(directory, 3, 1).submitTimeout(Duration.ofSeconds(1))) {
      Queue left = cluster.startAll().queue("n1");
      cluster.stop("n2");
      cluster.stop("n3");
      await("no leader known for long", () -> isRefused(left));
      cluster.start("n2");
      cluster.start("n3");
      await("a leader", () -> left.health().leader(new MessageId(1, 0)).isPresent());
      assertThat(isRefused(left)).isFalse();
    }
  }

  private static boolean isRefused(Queue queue) {
    try (Upload _ = queue.begin()) {
      return false;
    } catch (QueueException e) {
      assertThat(e.reason()).isEqualTo(Reason.NO_MAJORITY);
      return true;
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void i4_i5_the_claims_of_a_failed_node_go_to_others_after_its_lease_has_expired(boolean leads)
      throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1)) {
      cluster.startAll();
      String dying = leads ? cluster.leader("shard-0") : cluster.notLeading("shard-0");
      List<MessageId> ids = new ArrayList<>();
      for (int i = 0; i < 90; i++) {
        ids.add(submit(cluster.queue("n1"), body(i), 1));
      }
      await("claims of all", () -> cluster.held() == 90);
      // The stopped node reports no outcomes for its claims. The other nodes keep theirs.
      cluster.stop(dying);
      await("claims of all by the others", () -> cluster.held() == 90);
      cluster.running().forEach(node -> cluster.sink(node).manner(Manner.DELIVER));
      cluster.awaitEmpty();
      ids.forEach(id -> assertThat(cluster.deliveredTimes(id, 1)).isEqualTo(1));
    }
  }

  @Test
  void i6_outcomes_that_did_not_reach_the_shard_are_reported_by_the_next_process()
      throws Exception {
    // The next process has one lease term for its report, including the elections of all groups.
    try (QueueCluster cluster =
        new QueueCluster(directory, 3, 1).leaseTerm(Duration.ofSeconds(30))) {
      cluster.startAll();
      List<MessageId> ids = new ArrayList<>();
      for (int i = 0; i < 30; i++) {
        ids.add(submit(cluster.queue("n1"), body(i), 1));
      }
      await("claims of all", () -> cluster.held() == 30);
      // Without a majority no outcome gets through.
      cluster.stop("n2");
      cluster.stop("n3");
      int delivered = cluster.sink("n1").held().size();
      await("the lease, or its end", () -> cluster.queue("n1").notReadyReason().isPresent());
      Files.write(cluster.data("n1").resolve("outcomes"), journalOf(cluster));
      cluster.stop("n1");
      cluster.startAll();
      cluster.running().forEach(node -> cluster.sink(node).manner(Manner.DELIVER));
      cluster.awaitEmpty();
      assertThat(cluster.delivered()).isEqualTo(30 - delivered);
      assertThat(ids).hasSize(30);
    }
  }

  /** Returns the journal of a process that crashed immediately after successful attempts. */
  private static byte[] journalOf(QueueCluster cluster) throws Exception {
    Path file = Files.createTempFile("outcomes", "");
    try (OutcomeJournal journal = new OutcomeJournal(file)) {
      for (ClaimedDelivery claim : cluster.sink("n1").held()) {
        journal.append(
            io.mailraft.api.log.Outcomes.newBuilder()
                .setNode(cluster.queue("n1").cluster().node("n1").orElseThrow().number())
                .setEpoch(claim.epoch())
                .addOutcomes(
                    io.mailraft.api.log.Outcome.newBuilder()
                        .setId(claim.id().toByteString())
                        .setSeq(claim.seq())
                        .setKind(io.mailraft.api.log.OutcomeKind.DELIVERED))
                .build());
      }
      journal.written().join();
      return Files.readAllBytes(file);
    } finally {
      Files.delete(file);
    }
  }

  @Test
  void i8_a_row_that_only_one_replica_has_is_found() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1)) {
      cluster.startAll();
      submit(cluster.queue("n1"), body(10), 1);
      agree(cluster.queue("n1").health().verifyState(CHECKSUM_TIMEOUT));
      cluster.stop("n3");
      plantRow(cluster.data("n3"));
      cluster.start("n3");
      List<ReplicaChecksum> sums = cluster.queue("n1").health().verifyState(CHECKSUM_TIMEOUT);
      assertThat(sums).allSatisfy(sum -> assertThat(sum.error()).isEmpty());
      Map<String, Long> shard = new LinkedHashMap<>();
      sums.stream()
          .filter(sum -> sum.group().equals("shard-0"))
          .forEach(sum -> shard.put(sum.node(), sum.rows()));
      long honest = shard.getOrDefault("n1", -1L);
      assertThat(shard).containsEntry("n2", honest).containsEntry("n3", honest + 1);
      assertThat(
              sums.stream()
                  .filter(sum -> sum.group().equals("shard-0"))
                  .map(ReplicaChecksum::digest)
                  .distinct())
          .hasSize(2);
    }
  }

  /** Writes a row directly into the database of the shard, without a log entry. */
  private static void plantRow(Path data) throws Exception {
    List<Path> databases;
    try (Stream<Path> all = Files.walk(data)) {
      databases = all.filter(path -> path.endsWith("db") && Files.isDirectory(path)).toList();
    }
    int planted = 0;
    for (Path database : databases) {
      List<ColumnFamilyDescriptor> families = new ArrayList<>();
      List<String> names = new ArrayList<>();
      try (Options options = new Options()) {
        for (byte[] name : RocksDB.listColumnFamilies(options, database.toString())) {
          families.add(new ColumnFamilyDescriptor(name));
          names.add(new String(name, java.nio.charset.StandardCharsets.UTF_8));
        }
      }
      int table = names.indexOf("ended-expiry");
      if (table < 0) {
        continue;
      }
      List<ColumnFamilyHandle> handles = new ArrayList<>();
      try (DBOptions options = new DBOptions();
          FlushOptions flush = new FlushOptions().setWaitForFlush(true);
          RocksDB db = RocksDB.open(options, database.toString(), families, handles)) {
        db.put(handles.get(table), new byte[] {'z', 0, 'z', 0, 1}, new byte[0]);
        db.flush(flush, handles);
        handles.forEach(ColumnFamilyHandle::close);
        planted++;
      }
    }
    assertThat(planted).isEqualTo(1);
  }
}
