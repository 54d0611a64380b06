package io.mailraft.queue.recovery;

import static io.mailraft.queue.QueueCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.Sink;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.queue.query.EventStream;
import io.mailraft.queue.query.StreamPage;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.queue.submit.Upload;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One shard loses its majority, while the control group and another shard keep theirs. */
@Tag("long")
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

      cluster.stop("n1");
      await("no replica of shard-0", () -> !queue.zones().containsKey(WAITING));
      cluster.stop("n5");
      Queue restarted = cluster.start("n5");
      await("ready node", () -> restarted.notReadyReason().isEmpty());
      await("counted ages", () -> restarted.health().oldest().isPresent());
      List<MessageId> ids = checkShardOneWorks(cluster, restarted, 2);
      assertThatThrownBy(() -> restarted.findByIdempotencyKey(key(0, 0)))
          .isInstanceOf(QueueException.class);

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

  private static List<MessageId> checkShardOneWorks(QueueCluster cluster, Queue queue, int round)
      throws Exception {
    await("leader of the control group", () -> queue.groups().getFirst().leader().isPresent());
    assertThat(queue.notReadyReason()).isEmpty();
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
    try (Upload upload = queue.begin(key)) {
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
