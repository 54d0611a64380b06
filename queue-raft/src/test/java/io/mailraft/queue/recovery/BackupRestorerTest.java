package io.mailraft.queue.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.backup.BackupEnd;
import io.mailraft.api.backup.BackupHeader;
import io.mailraft.api.backup.BackupRecord;
import io.mailraft.api.log.Record;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.TestTimeout;
import io.mailraft.queue.shard.row.DeliveryCounts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restore into a cluster of several nodes. */
@Tag("slow")
final class BackupRestorerTest {
  private static final String ID = "backup-1";

  @TempDir Path first;
  @TempDir Path second;

  @Test
  void any_node_of_a_cluster_restores_all_nodes() throws Exception {
    List<BackupRecord> records = new ArrayList<>();
    AtomicInteger begun = new AtomicInteger();
    try (QueueCluster lost = new QueueCluster(first, 1, 2).startAll()) {
      for (int i = 0; i < 10; i++) {
        QueueCluster.submit(lost.queue("n1"), QueueCluster.body(i == 0 ? 1_000_000 : 1000), 2);
      }
      BackupEnd end =
          lost.queue("n1")
              .backup()
              .write(
                  true,
                  new BackupWriter.Output() {
                    @Override
                    public void begin() {
                      assertThat(records).isEmpty();
                      begun.incrementAndGet();
                    }

                    @Override
                    public void add(Record record) {
                      records.add(BackupRecord.newBuilder().setChange(record).build());
                    }
                  });
      assertThat(end.getMessages()).isEqualTo(10);
      assertThat(begun).hasValue(1);
      records.add(BackupRecord.newBuilder().setEnd(end).build());
    }
    try (QueueCluster cluster = new QueueCluster(second, 3, 2).startAll()) {
      Queue queue = cluster.queue(cluster.notLeading("control"));
      BackupHeader header = BackupHeader.newBuilder().setId(ID).setQueue(true).setShards(2).build();
      queue.restorer().begin(header, false);
      assertThat(queue.restorer().apply(ID, records)).isTrue();
      for (String node : cluster.running()) {
        QueueCluster.await("held mail on " + node, () -> held(cluster.queue(node)) == 20);
      }
      assertThat(cluster.queue("n1").verifyState(TestTimeout.MAX))
          .hasSize(9)
          .allMatch(replica -> replica.error().isEmpty());
    }
  }

  private static long held(Queue queue) {
    return queue.zones().getOrDefault(QueueCluster.ZONE, DeliveryCounts.ZERO).held();
  }
}
