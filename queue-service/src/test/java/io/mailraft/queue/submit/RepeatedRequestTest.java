package io.mailraft.queue.submit;

import static io.mailraft.queue.QueueCluster.body;
import static io.mailraft.replication.TestTimeout.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.Sink.Manner;
import io.mailraft.queue.model.Chunk;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.model.RequestKey;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Repeated requests with the same idempotency key, on different nodes. */
@InTier(Tier.CLUSTER)
class RepeatedRequestTest {
  private static final int LARGE = 2 * Chunk.BYTES_MAX + 7;

  @TempDir private Path directory;

  private static RequestKey key(String name, int request) {
    byte[] fingerprint = new byte[RequestKey.BYTES];
    fingerprint[0] = (byte) request;
    return RequestKey.of("account", name, fingerprint);
  }

  private static MessageId submit(Queue queue, RequestKey key, int bytes) throws QueueException {
    try (Upload upload = queue.begin(Optional.of(key))) {
      upload.write(ByteBuffer.wrap(body(bytes)));
      return upload.commit(QueueCluster.envelope(), QueueCluster.recipients(1));
    }
  }

  @Test
  void a_repeat_on_any_node_has_the_first_answer_and_another_request_is_refused() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 3)) {
      cluster.startAll();
      cluster.running().forEach(node -> cluster.sink(node).manner(Manner.DELIVER));
      Map<String, MessageId> first = new HashMap<>();
      for (String node : cluster.running()) {
        for (int i = 0; i < 6; i++) {
          String name = "key " + i;
          MessageId id = submit(cluster.queue(node), key(name, 0), i == 0 ? LARGE : i);
          assertThat(id).isEqualTo(first.computeIfAbsent(name, _ -> id));
        }
        for (int bytes : new int[] {1, LARGE}) {
          assertThatThrownBy(() -> submit(cluster.queue(node), key("key 1", 1), bytes))
              .isInstanceOfSatisfying(
                  QueueException.class, e -> assertThat(e.reason()).isEqualTo(Reason.KEY_USED));
        }
      }
      cluster.awaitEmpty();
      assertThat(first.values()).doesNotHaveDuplicates();
      first.values().forEach(id -> assertThat(cluster.deliveredTimes(id, 1)).isOne());
      assertThat(cluster.delivered()).isEqualTo(first.size());
    }
  }

  private static Optional<MessageId> first(Queue queue, RequestKey key) throws QueueException {
    try (Upload upload = queue.begin(Optional.of(key))) {
      upload.write(ByteBuffer.wrap(body(LARGE)));
      return upload.findOriginal();
    }
  }

  @Test
  void any_node_finds_the_message_of_a_key_immediately_and_the_lookup_stores_nothing()
      throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 2)) {
      cluster.startAll();
      for (String asked : cluster.running()) {
        Queue queue = cluster.queue(asked);
        RequestKey unused = key("unused", 0);
        assertThat(first(queue, unused)).isEmpty();
        for (String storing : cluster.running()) {
          RequestKey key = key(storing + " then " + asked, 0);
          MessageId id = submit(cluster.queue(storing), key, 10);
          assertThat(first(queue, key)).hasValue(id);
          assertThatThrownBy(() -> first(queue, key(storing + " then " + asked, 1)))
              .isInstanceOfSatisfying(
                  QueueException.class, e -> assertThat(e.reason()).isEqualTo(Reason.KEY_USED));
        }
        try (Upload upload = queue.begin()) {
          assertThat(upload.findOriginal()).isEmpty();
        }
      }
      cluster.running().forEach(node -> cluster.sink(node).manner(Manner.DELIVER));
      cluster.awaitEmpty();
      assertThat(cluster.delivered()).isEqualTo(9);
    }
  }

  @Test
  void a_key_that_moves_to_an_added_shard_gets_one_message() throws Exception {
    List<RequestKey> moving =
        IntStream.range(0, 100)
            .mapToObj(i -> key("key " + i, 0))
            .filter(key -> key.shard(2) == 1)
            .toList();
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      Queue queue = cluster.startAll().queue("n1");
      MessageId early = submit(queue, moving.get(0), 10);
      // This request is like one to a node that has not heard of the new shard yet.
      try (Upload late = queue.begin(Optional.of(moving.get(1)))) {
        late.write(ByteBuffer.wrap(QueueCluster.body(10)));
        assertThat(queue.members().addShards(2)).isTrue();
        cluster.awaitShards(2);

        assertThat(submit(queue, moving.get(0), 10)).isEqualTo(early);
        assertThat(submit(queue, moving.get(1), 10).shard()).isOne();
        assertThatThrownBy(() -> late.commit(QueueCluster.envelope(), QueueCluster.recipients(1)))
            .isInstanceOfSatisfying(
                QueueException.class, e -> assertThat(e.reason()).isEqualTo(Reason.BUSY));
      }

      // Shard 0 is fenced with two shards. With three, some keys return to it.
      assertThat(queue.members().addShards(3)).isTrue();
      cluster.awaitShards(3);
      RequestKey returning =
          moving.stream().skip(2).filter(key -> key.shard(3) == 0).findFirst().orElseThrow();
      assertThat(submit(queue, returning, 10).shard()).isZero();
    }
  }

  @Test
  void repetitions_are_detected_after_shards_were_added_and_the_setting_does_not_remove_shards()
      throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      Queue queue = cluster.startAll().queue("n1");
      Map<RequestKey, MessageId> first = new HashMap<>();
      for (int i = 0; i < 8; i++) {
        first.put(key("key " + i, 0), submit(queue, key("key " + i, 0), 10));
      }
      Queue grown = queue;
      assertThat(grown.members().addShards(3)).isTrue();
      cluster.awaitShards(3);
      for (Map.Entry<RequestKey, MessageId> one : first.entrySet()) {
        assertThat(grown.findByIdempotencyKey(one.getKey())).hasValue(one.getValue());
      }
      assertThatThrownBy(() -> grown.findByIdempotencyKey(key("key 1", 1)))
          .isInstanceOfSatisfying(
              QueueException.class, e -> assertThat(e.reason()).isEqualTo(Reason.KEY_USED));
      Set<Integer> shards = new HashSet<>();
      for (int i = 0; i < 16; i++) {
        RequestKey key = key("later " + i, 0);
        assertThat(grown.findByIdempotencyKey(key)).isEmpty();
        MessageId id = submit(grown, key, 10);
        assertThat(grown.findByIdempotencyKey(key)).hasValue(id);
        shards.add(id.shard());
      }
      assertThat(shards).containsExactlyInAnyOrder(0, 1, 2);
      cluster.stop("n1");
      assertThat(cluster.shards(2).start("n1").members().shards()).isEqualTo(3);
    }
  }

  @Test
  void repeats_at_the_same_time_are_one_message() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1);
        ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
      cluster.startAll();
      List<Future<MessageId>> results = new ArrayList<>();
      for (int i = 0; i < 12; i++) {
        Queue queue = cluster.queue(cluster.running().get(i % 3));
        int bytes = i % 2 == 0 ? LARGE : 10;
        results.add(clients.submit(() -> submit(queue, key("one", 0), bytes)));
      }
      Set<MessageId> ids = new HashSet<>();
      for (Future<MessageId> answer : results) {
        ids.add(answer.get(60, TimeUnit.SECONDS));
      }
      assertThat(ids).hasSize(1);
      cluster.running().forEach(node -> cluster.sink(node).manner(Manner.DELIVER));
      cluster.awaitEmpty();
      assertThat(cluster.delivered()).isOne();
    }
  }

  @Test
  void repeats_across_the_loss_of_a_leader_are_one_message() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1);
        ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
      cluster.startAll();
      String leader = cluster.leader("shard-0");
      List<String> rest = cluster.running().stream().filter(node -> !node.equals(leader)).toList();
      Queue lost = cluster.queue(leader);
      AtomicInteger done = new AtomicInteger();
      List<Future<MessageId>> results = new ArrayList<>();
      for (int client = 0; client < 8; client++) {
        int number = client;
        results.add(
            clients.submit(() -> {
              MessageId last = new MessageId(0, 0);
              for (int i = 0; i < 15; i++) {
                RequestKey key = key(number + " " + i, 0);
                Set<MessageId> answers = new HashSet<>();
                try {
                  answers.add(submit(lost, key, 100 + i));
                } catch (QueueException e) {
                  assertThat(e.reason()).isIn(Reason.STOPPING, Reason.NO_MAJORITY);
                }
                done.incrementAndGet();
                for (String node : rest) {
                  answers.add(submit(cluster.queue(node), key, 100 + i));
                }
                assertThat(answers).hasSize(1);
                last = answers.iterator().next();
              }
              return last;
            }));
      }
      await("some requests", () -> done.get() > 30);
      cluster.stop(leader);
      for (Future<MessageId> answer : results) {
        answer.get(60, TimeUnit.SECONDS);
      }
      rest.forEach(node -> cluster.sink(node).manner(Manner.DELIVER));
      cluster.awaitEmpty();
      assertThat(cluster.delivered()).isEqualTo(8 * 15);
    }
  }
}
