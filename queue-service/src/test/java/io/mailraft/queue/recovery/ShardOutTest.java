package io.mailraft.queue.recovery;

import static io.mailraft.replication.TestTimeout.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.admin.QueueOperation;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.admin.ShardRecoveryPlan;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.Sink;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.queue.query.EventStream;
import io.mailraft.queue.query.StreamPage;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.queue.selection.SelectionOperations;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.queue.submit.Upload;
import io.mailraft.replication.TestTimeout;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One shard loses its majority, while the control group and another shard keep theirs. */
@InTier(Tier.MEMBERS)
final class ShardOutTest {

  private static final String WAITING = "waiting";

  @TempDir Path directory;

  @Test
  void i14_other_shards_work_while_one_has_no_majority_or_no_replica() throws Exception {
    // Shard 0 is on n1 and n2, shard 1 on n3 and n4.
    try (QueueCluster cluster = new QueueCluster(directory, 5, 2).replicas(2).startAll()) {
      cluster.running().forEach(node -> cluster.sink(node).manner(Sink.Manner.DELIVER));
      Queue queue = cluster.queue("n5");
      EventCursor start = queue.history().now();
      MessageId waiting = submit(queue, key(0, 0));
      await("mail on n1", () -> !cluster.queue("n1").zones().isEmpty());

      cluster.stop("n2");
      await("shard-0 out", () -> queue.health().shardsOut().equals(List.of("shard-0")));
      assertThat(queue.findByIdempotencyKey(key(0, 0))).hasValue(waiting);
      checkShardOneWorks(cluster, queue, 1);
      checkCancelInShardOne(queue);

      cluster.stop("n1");
      await("no replica of shard-0", () -> !queue.zones().containsKey(WAITING));
      // "mailraft top" needs these counts before it can name the shard.
      assertThat(queue.browser().largestDomains(WAITING, DeliveryCounts::total, 4).domains())
          .isEmpty();
      assertThat(queue.scans().tally(Selection.getDefaultInstance(), TestTimeout.MAX)).isPresent();
      assertThat(queue.freshness().outdatedReason())
          .hasValue("no replica of shard-0 answers, so lists and counts lack its mail");
      cluster.stop("n5");
      Queue restarted = cluster.start("n5");
      await("ready node", () -> restarted.notReadyReason().isEmpty());
      await("counted ages", () -> restarted.health().oldest().isPresent());
      List<MessageId> ids = checkShardOneWorks(cluster, restarted, 2);
      assertThatThrownBy(() -> restarted.findByIdempotencyKey(key(0, 0)))
          .isInstanceOf(QueueException.class);
      checkCancelInShardOne(restarted);

      try (EventStream stream = restarted.history().follow(start)) {
        restarted.addClusterEvent(
            AddClusterEvent.newBuilder().setKind(ClusterEventKind.WEBHOOK_DISABLED).build());
        assertThat(readUntil(stream, MessageId.CLUSTER)).containsAll(ids).doesNotContain(waiting);

        cluster.open("n1");
        cluster.open("n2");
        readUntil(stream, waiting);
      }
      restarted.setZoneDemand(WAITING, 10);
      await("delivery of " + waiting, () -> cluster.deliveredTimes(waiting, 1) > 0);
    }
  }

  @Test
  void i14_added_shards_do_not_make_all_keys_depend_on_the_first_shard() throws Exception {
    // Shard 0 is on n1 and n2, shard 1 on n3 and n4.
    try (QueueCluster cluster = new QueueCluster(directory, 5, 2).replicas(2).startAll()) {
      Queue queue = cluster.queue("n5");
      assertThat(queue.members().addShards(3)).isTrue();
      cluster.awaitShards(3);
      cluster.stop("n2");
      await("shard-0 out", () -> queue.health().shardsOut().contains("shard-0"));
      await("ready node", () -> queue.notReadyReason().isEmpty());

      RequestKey unaffected = keyWithThreeShards(1, 1);
      assertThat(queue.findByIdempotencyKey(unaffected)).isEmpty();
      assertThat(submit(queue, unaffected).shard()).isOne();
      assertThatThrownBy(() -> queue.findByIdempotencyKey(keyWithThreeShards(0, 1)))
          .hasMessageContaining("belongs to shard 0");
    }
  }

  private static RequestKey keyWithThreeShards(int formerShard, int shard) {
    return IntStream.range(0, 100)
        .mapToObj(number -> key(formerShard, number))
        .filter(key -> key.shard(3) == shard)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void i14_the_majority_of_a_shard_confirms_no_mail_without_the_majority_of_the_cluster()
      throws Exception {
    // Shard 0 is on n1 and n2.
    try (QueueCluster cluster = new QueueCluster(directory, 5, 2).replicas(2).startAll()) {
      Queue queue = cluster.queue("n1");
      List.of("n3", "n4", "n5").forEach(cluster::stop);

      await("refusal", () -> queue.refusalReason().isPresent());

      assertThat(queue.groups().get(1).leader()).isPresent();
      assertThatThrownBy(queue::begin).hasMessageContaining("cut off from the majority");
      cluster.start("n3");
      await("end of the refusal", () -> queue.refusalReason().isEmpty());
      QueueCluster.submit(queue, QueueCluster.body(100), 1);
    }
  }

  @Test
  void i14_a_shard_is_recovered_then_given_up_and_its_old_replicas_return() throws Exception {
    // Shard 0 is on n1 and n2, shard 1 on n3 and n4.
    try (QueueCluster cluster =
        new QueueCluster(directory, 5, 2).replicas(2).leaseTerm(Duration.ofSeconds(5)).startAll()) {
      Queue queue = cluster.queue("n3");
      ShardRecovery recovery = queue.shardRecovery();
      MessageId kept = submit(queue, key(0, 0));
      MessageId healthy = submit(queue, key(1, 0));
      assertThatThrownBy(() -> recovery.plan("shard-0")).hasMessageContaining("needs no recovery");

      cluster.stop("n2");
      assertThat(awaitPlan(cluster, queue).getMissingList()).containsExactly("n2");
      assertThatThrownBy(() -> recovery.recover("shard-0", Optional.empty()))
          .hasMessageContaining("shard recover shard-0");
      assertThat(recovery.recover("shard-0", Optional.of("n1")).getReplicasList())
          .containsExactly("n1", "n5");
      awaitReplicas(cluster, "n1", "n5");
      assertThat(queue.findByIdempotencyKey(key(0, 0))).hasValue(kept);
      MessageId lost = submit(queue, key(0, 1));

      // The old replica returns, and both new ones are restarted.
      cluster.start("n2");
      await("moved replica", () -> Files.exists(cluster.data("n2").resolve("shard-0.old-1")));
      cluster.stop("n1");
      cluster.stop("n5");
      cluster.open("n5");
      cluster.start("n1");
      await(
          "mail of the new group on n2",
          () ->
              cluster.queue("n2").zones().getOrDefault(WAITING, DeliveryCounts.ZERO).total() == 2);
      EventCursor before = queue.history().now();

      cluster.stop("n1");
      cluster.stop("n5");
      assertThat(awaitPlan(cluster, queue).getSource()).isEmpty();
      assertThatThrownBy(() -> recovery.recover("shard-0", Optional.of("n1")))
          .hasMessageContaining("shard give-up shard-0");
      recovery.recover("shard-0", Optional.empty());
      awaitReplicas(cluster, "n2", "n3");
      MessageId later = submit(queue, key(0, 2));
      try (EventStream stream = queue.history().follow(before)) {
        assertThat(stream.next(100, TestTimeout.MAX).gap()).isTrue();
      }

      // A whole majority of the last group returns. One node has its disk, the other one an empty
      // one.
      cluster.start("n5");
      Rejoin.moveAside(cluster.settings("n1"));
      Rejoin.catchUp(cluster.settings("n1"), InstantSource.system(), progress -> {});
      cluster.start("n1");
      for (String node : cluster.running()) {
        cluster.sink(node).manner(Sink.Manner.DELIVER);
        cluster.queue(node).setZoneDemand(WAITING, 10);
      }
      await(
          "deliveries",
          () -> cluster.deliveredTimes(later, 1) > 0 && cluster.deliveredTimes(healthy, 1) > 0);
      cluster.awaitEmpty();
      assertThat(cluster.deliveredTimes(lost, 1)).isZero();
      assertThat(queue.health().verifyState(TestTimeout.MAX))
          .hasSize(9)
          .allMatch(sum -> sum.error().isEmpty());

      // The recovery of the whole cluster finds the data of the recovered shard.
      cluster.running().forEach(node -> assertThat(cluster.fatalErrors(node).takeAll()).isEmpty());
      long index = queue.groups().get(1).appliedIndex();
      cluster.running().forEach(cluster::stop);
      try (Recovery alone = Recovery.open(cluster.settings("n3"), InstantSource.system())) {
        assertThat(alone.lostShards()).isEmpty();
        alone.complete(false, "ann");
      }
      Queue alone = cluster.start("n3");
      assertThat(alone.findByIdempotencyKey(key(0, 2))).hasValue(later);
      assertThat(alone.groups()).allMatch(group -> group.appliedIndex() > index);
    }
  }

  private static ShardRecoveryPlan awaitPlan(QueueCluster cluster, Queue queue) throws Exception {
    await("shard-0 out", () -> queue.health().shardsOut().contains("shard-0"));
    await(
        "leases of the running nodes",
        () ->
            queue.cluster().nodes().values().stream()
                .allMatch(node -> node.live() == cluster.running().contains(node.name())));
    return queue.shardRecovery().plan("shard-0");
  }

  private static void awaitReplicas(QueueCluster cluster, String... nodes) {
    for (String node : cluster.running()) {
      await(
          "new replicas on " + node,
          () -> {
            assertThat(cluster.running())
                .flatMap(each -> cluster.fatalErrors(each).takeAll())
                .isEmpty();
            return cluster.queue(node).members().replicas("shard-0").equals(List.of(nodes));
          });
    }
  }

  private static List<MessageId> checkShardOneWorks(QueueCluster cluster, Queue queue, int round)
      throws Exception {
    // On a busy machine, the other groups can have an election, too.
    await("ready node", () -> queue.notReadyReason().isEmpty());
    assertThat(queue.refusalReason()).isEmpty();
    List<MessageId> ids = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      ids.add(QueueCluster.submit(queue, QueueCluster.body(100), 1));
    }
    assertThat(queue.findByIdempotencyKey(key(1, round))).isEmpty();
    ids.add(submit(queue, key(1, round)));
    assertThat(ids).allMatch(id -> id.shard() == 1);
    assertThatThrownBy(() -> queue.findByIdempotencyKey(key(0, round)))
        .isInstanceOfSatisfying(
            QueueException.class,
            e -> assertThat(e.reason()).isEqualTo(QueueException.Reason.NO_MAJORITY));

    await("deliveries", () -> ids.stream().allMatch(id -> cluster.deliveredTimes(id, 1) > 0));
    return ids;
  }

  private static void checkCancelInShardOne(Queue queue) throws Exception {
    try (Upload upload = queue.begin()) {
      upload.write(ByteBuffer.wrap(QueueCluster.body(100)));
      upload.commit(
          QueueCluster.envelope(),
          List.of(QueueCluster.recipients(1).getFirst().toBuilder().setZone(WAITING).build()));
    }
    SelectionOperations operations = queue.selectionOperations();
    String id =
        operations
            .create(
                CreateOperationRequest.newBuilder()
                    .setOperation("cancel")
                    .setSelection(Selection.newBuilder().addZones(WAITING))
                    .setAuthor("ann")
                    .setReason("wrong campaign")
                    .setRun(true)
                    .build())
            .getId();
    await(
        "end of the operation",
        () -> operations.find(id).filter(found -> found.getEndedMillis() > 0).isPresent());
    QueueOperation ended = operations.find(id).orElseThrow();
    assertThat(ended.getChanged()).isOne();
    assertThat(ended.getState()).isEqualTo("failed");
    assertThat(ended.getError()).startsWith("mail in shard-0 is left out");
  }

  /** Returns the messages of the events up to the first one of a message. */
  private static List<MessageId> readUntil(EventStream stream, MessageId last) {
    List<MessageId> seen = new ArrayList<>();
    await(
        "event of " + last,
        () -> {
          try {
            StreamPage page = stream.next(100, Duration.ofMillis(100));
            page.events().forEach(item -> seen.add(item.event().message().id()));
            return seen.contains(last);
          } catch (QueueException | InterruptedException e) {
            throw new AssertionError(e);
          }
        });
    return seen;
  }

  /** Returns one of the keys that belong to a shard. */
  private static RequestKey key(int shard, int number) {
    return IntStream.range(0, 1000)
        .mapToObj(i -> RequestKey.of("shop", "key-" + i, new byte[RequestKey.BYTES]))
        .filter(key -> key.shard(2) == shard)
        .skip(number)
        .findFirst()
        .orElseThrow();
  }

  private static MessageId submit(Queue queue, RequestKey key) throws QueueException {
    try (Upload upload = queue.begin(Optional.of(key))) {
      upload.write(ByteBuffer.wrap(QueueCluster.body(100)));
      upload.commit(
          QueueCluster.envelope(),
          List.of(
              QueueCluster.recipients(1).getFirst().toBuilder()
                  .setZone(zone(key.shard(2)))
                  .build()));
      return upload.id();
    }
  }

  /** Nodes deliver mail of shard 0 only after the test has asked for its zone. */
  private static String zone(int shard) {
    return shard == 0 ? WAITING : QueueCluster.ZONE;
  }
}
