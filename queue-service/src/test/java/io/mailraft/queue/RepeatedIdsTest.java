package io.mailraft.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.recovery.Rejoin;
import io.mailraft.queue.submit.Upload;
import io.mailraft.replication.TestTimeout;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node whose mark of message ids is set back, as by an old copy of its disk. */
@InTier(Tier.CLUSTER)
final class RepeatedIdsTest {
  /** After a restart, ids stay near the mark until the clock has reached it. */
  private final long markMillis = Instant.now().plus(Duration.ofDays(1)).toEpochMilli();

  @TempDir Path directory;
  private long acceptedMillis = Instant.now().toEpochMilli();

  @Test
  void i2_mail_after_a_rejoin_gets_new_ids_and_is_delivered() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1).startAll()) {
      cluster.sink("n1").manner(Sink.Manner.DELIVER);
      cluster.sink("n3").manner(Sink.Manner.DELIVER);
      MessageId before = submit(restartWithOldMark(cluster, "n2"));
      cluster.sink("n2").manner(Sink.Manner.DELIVER);
      cluster.awaitEmpty();

      stopWithOldMark(cluster, "n2");
      assertThat(Rejoin.moveAside(cluster.settings("n2"))).isPresent();
      Rejoin.catchUp(cluster.settings("n2"), InstantSource.system(), _ -> {});
      MessageId after = submitWithRetry(start(cluster, "n2"));
      cluster.sink("n2").manner(Sink.Manner.DELIVER);

      assertThat(after).isNotEqualTo(before);
      TestTimeout.await("the message is delivered", () -> cluster.deliveredTimes(after, 1) > 0);
    }
  }

  private void stopWithOldMark(QueueCluster cluster, String node) throws Exception {
    cluster.stop(node);
    Files.write(
        cluster.data(node).resolve("ids"),
        ByteBuffer.allocate(Long.BYTES).putLong(markMillis).array());
  }

  private Queue restartWithOldMark(QueueCluster cluster, String node) throws Exception {
    stopWithOldMark(cluster, node);
    return start(cluster, node);
  }

  private static Queue start(QueueCluster cluster, String node) throws Exception {
    Queue queue = cluster.start(node);
    QueueCluster.awaitStart(queue);
    return queue;
  }

  /** Like a client, because the random start of the ids can be the same again. */
  private MessageId submitWithRetry(Queue queue) throws QueueException {
    try {
      return submit(queue);
    } catch (QueueException e) {
      assertThat(e).hasMessageContaining("belongs to another message");
      return submit(queue);
    }
  }

  private MessageId submit(Queue queue) throws QueueException {
    try (Upload upload = queue.begin()) {
      upload.write(ByteBuffer.wrap(QueueCluster.body(100)));
      return upload.commit(
          QueueCluster.envelope().toBuilder().setAcceptedMillis(acceptedMillis++).build(),
          QueueCluster.recipients(1));
    }
  }
}
