package io.mailraft.queue.submit;

import static io.mailraft.queue.QueueCluster.ZONE;
import static io.mailraft.queue.QueueCluster.body;
import static io.mailraft.queue.QueueCluster.recipients;
import static io.mailraft.queue.QueueCluster.submit;
import static io.mailraft.replication.TestTimeout.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.log.Envelope;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.Sink;
import io.mailraft.queue.Sink.Manner;
import io.mailraft.queue.model.Chunk;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.shard.row.DeliveryCounts;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@InTier(Tier.CLUSTER)
class OneNodeQueueTest {
  private static final Duration CHECKSUM_TIMEOUT = Duration.ofSeconds(60);
  @TempDir private Path directory;

  @Test
  void i2_every_size_of_message_comes_back_byte_for_byte_and_ends_once() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      Queue queue = cluster.startAll().queue("n1");
      Sink sink = cluster.sink("n1");
      Map<MessageId, byte[]> sent = new LinkedHashMap<>();
      int chunk = Chunk.BYTES_MAX;
      for (int bytes : new int[] {0, 1, 2048, chunk, chunk + 1, 5 * chunk, 6 * chunk + 17}) {
        sent.put(submit(queue, body(bytes), 1), body(bytes));
      }
      MessageId many = submit(queue, body(300), 7);
      await("claims of all, but " + queue.zones(), () -> sink.held().size() == sent.size() + 7);
      assertThat(queue.zones()).containsExactly(Map.entry(ZONE, new DeliveryCounts(0, 14, 0, 0)));
      assertThat(queue.domain(ZONE, "d1.example")).isEqualTo(new DeliveryCounts(0, 7 + 3, 0, 0));
      sink.manner(Manner.DELIVER);
      cluster.awaitEmpty();
      sent.forEach((id, body) -> assertThat(sink.content(id)).hasValue(body));
      for (int seq = 1; seq <= 7; seq++) {
        assertThat(sink.deliveredTimes(many, seq)).isEqualTo(1);
      }
      assertThat(sink.delivered()).isEqualTo(14);
      await("confirmation", () -> queue.unconfirmedOutcomes() == 0 && queue.held() == 0);
      assertThat(cluster.fatalErrors("n1").takeAll()).isEmpty();
    }
  }

  @Test
  void i2_a_deferred_delivery_comes_back_after_its_delay() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      Queue queue = cluster.startAll().queue("n1");
      Sink sink = cluster.sink("n1").manner(Manner.DEFER_SHORTLY);
      MessageId id = submit(queue, body(10), 1);
      await(
          "deferral", () -> queue.zones().getOrDefault(ZONE, DeliveryCounts.ZERO).deferred() == 1);
      sink.manner(Manner.DELIVER);
      cluster.awaitEmpty();
      assertThat(sink.deliveredTimes(id, 1)).isEqualTo(1);
    }
  }

  @Test
  void i1_i2_a_restart_keeps_messages_deferrals_and_bodies() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      Queue before = cluster.startAll().queue("n1");
      Sink sink = cluster.sink("n1");
      byte[] large = body(3 * Chunk.BYTES_MAX);
      MessageId id = submit(before, large, 3);
      await("claims", () -> sink.held().size() == 3);
      try (Upload open = before.begin()) {
        open.write(ByteBuffer.wrap(body(10)));
        cluster.stop("n1");
      }
      Queue after = cluster.start("n1");
      await("the claims of the last process come back", () -> sink.held().size() == 3);
      assertThat(after.zones()).containsExactly(Map.entry(ZONE, new DeliveryCounts(0, 3, 0, 0)));
      MessageId next = submit(after, body(5), 1);
      assertThat(next.toString()).isGreaterThan(id.toString());
      sink.manner(Manner.DELIVER);
      cluster.awaitEmpty();
      assertThat(sink.content(id)).hasValue(large);
      assertThat(sink.delivered()).isEqualTo(4);
    }
  }

  @Test
  void i3_an_aborted_upload_leaves_no_rows() throws Exception {
    try (QueueCluster cluster =
        new QueueCluster(directory, 1, 1).uploadTimeout(Duration.ofMillis(500))) {
      Queue queue = cluster.startAll().queue("n1");
      submit(queue, body(1), 1);
      await("a claim", () -> queue.zones().getOrDefault(ZONE, DeliveryCounts.ZERO).claimed() == 1);
      long rowsBefore = rows(queue);
      for (int chunks : new int[] {0, 1, 5}) {
        try (Upload closed = queue.begin()) {
          closed.write(ByteBuffer.wrap(body(chunks * Chunk.BYTES_MAX + 1)));
        }
        // Never closed, as after a crash of the node.
        Upload abandoned = queue.begin();
        abandoned.write(ByteBuffer.wrap(body(chunks * Chunk.BYTES_MAX + 1)));
        assertThat(queue.zones()).containsExactly(Map.entry(ZONE, new DeliveryCounts(0, 1, 0, 0)));
      }
      // The first check for expired mail may add a row. Uploads that are not deleted add at least
      // 3.
      await("collection of all rows", () -> rows(queue) <= rowsBefore + 1);
    }
  }

  @Test
  void the_commit_of_a_message_with_deleted_chunks_fails_with_a_temporary_error() throws Exception {
    try (QueueCluster cluster =
        new QueueCluster(directory, 1, 1).uploadTimeout(Duration.ofMillis(500))) {
      Queue queue = cluster.startAll().queue("n1");
      long rowsBefore = rows(queue);
      try (Upload slow = queue.begin()) {
        slow.write(ByteBuffer.wrap(body(5 * Chunk.BYTES_MAX + 1)));
        await("collection of its chunks", () -> rows(queue) <= rowsBefore + 1);
        assertThatThrownBy(() -> slow.commit(Envelope.getDefaultInstance(), recipients(1)))
            .isInstanceOfSatisfying(
                QueueException.class,
                refused -> {
                  assertThat(refused.reason()).isEqualTo(QueueException.Reason.COLLECTED);
                  assertThat(refused.reason().temporary()).isTrue();
                  assertThat(refused.mayBeStored()).isFalse();
                });
      }
    }
  }

  private static long rows(Queue queue) {
    return queue.health().verifyState(CHECKSUM_TIMEOUT).stream()
        .filter(sum -> sum.group().equals("shard-0"))
        .findFirst()
        .orElseThrow()
        .rows();
  }
}
