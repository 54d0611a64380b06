package io.mailraft.queue.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.mailraft.api.backup.BackupEnd;
import io.mailraft.api.backup.BackupHeader;
import io.mailraft.api.backup.BackupRecord;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.EventKind;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.Sink;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.Operation;
import io.mailraft.queue.model.OperationRequest;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.query.EventStream;
import io.mailraft.queue.query.StreamPage;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.queue.submit.Upload;
import io.mailraft.replication.TestTimeout;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restore into a cluster of several nodes. */
@InTier(Tier.CLUSTER)
final class BackupRestorerTest {
  private static final String ID = "backup-1";

  @TempDir Path first;
  @TempDir Path second;

  @Test
  void any_node_of_a_cluster_restores_all_nodes() throws Exception {
    List<BackupRecord> records = new ArrayList<>();
    AtomicInteger begun = new AtomicInteger();
    MessageId partly;
    EventCursor oldCursor;
    try (QueueCluster lost = new QueueCluster(first, 1, 2).startAll()) {
      for (int i = 0; i < 10; i++) {
        QueueCluster.submit(lost.queue("n1"), QueueCluster.body(i == 0 ? 1_000_000 : 1000), 2);
      }
      Queue old = lost.queue("n1");
      partly = submitWithCopy(old);
      old.operations().apply(new OperationRequest(Operation.CANCEL, "test"), partly, 1);
      TestTimeout.await(
          "end of the first delivery",
          () -> states(old, partly).contains("1 user1@d1.example END_CANCELLED"));
      oldCursor = EventCursor.parse(old.history().now().toString());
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
      assertThat(end.getMessages()).isEqualTo(11);
      assertThat(end.getDeliveries()).isEqualTo(21);
      assertThat(begun).hasValue(1);
      records.add(BackupRecord.newBuilder().setEnd(end).build());
    }
    try (QueueCluster cluster = new QueueCluster(second, 3, 2).startAll()) {
      Queue queue = cluster.queue(cluster.notLeading("control"));
      BackupHeader header = BackupHeader.newBuilder().setId(ID).setQueue(true).setShards(2).build();
      queue.restorer().begin(header, false);
      assertThat(
              queue
                  .restorer()
                  .apply(ID, records.stream().map(BackupRestorerTest::ofLevel1).toList()))
          .isTrue();
      for (String node : cluster.running()) {
        TestTimeout.await("held mail on " + node, () -> held(cluster.queue(node)) == 21);
      }
      assertThat(states(queue, partly))
          .containsExactly("1 user1@d1.example END_CANCELLED", "2 user2@d2.example HELD");
      assertThat(queue.history(OwnerFilter.WITHOUT_OWNER).deliveries(partly, 1, 10))
          .as("without the blind copy")
          .hasSize(1);
      assertThat(queue.browser(OwnerFilter.WITHOUT_OWNER).message(partly))
          .as("ended for its owner")
          .isEmpty();
      assertThat(queue.browser().message(partly).orElseThrow().envelope().getCounted())
          .as("the statistics of an older backup count as complete")
          .isTrue();
      checkCursors(queue, oldCursor);
      queue.operations().apply(new OperationRequest(Operation.CANCEL, "test"), partly, 2);
      TestTimeout.await("end of the message", () -> queue.browser().message(partly).isEmpty());
      assertThat(cluster.queue("n1").health().verifyState(TestTimeout.MAX))
          .hasSize(9)
          .allMatch(replica -> replica.error().isEmpty());
    }
  }

  @Test
  void i10_a_backup_has_the_operations_that_wait_for_the_end_of_an_attempt() throws Exception {
    try (QueueCluster cluster = new QueueCluster(first, 1, 1)) {
      cluster.sink("n1").manner(Sink.Manner.ATTEMPT);
      Queue queue = cluster.startAll().queue("n1");
      MessageId id = QueueCluster.submit(queue, QueueCluster.body(1000), 3);
      TestTimeout.await("three attempts", () -> cluster.held() == 3);
      queue.operations().apply(new OperationRequest(Operation.CANCEL, "test"), id, 1);
      queue.operations().apply(new OperationRequest(Operation.HOLD, "test"), id, 2);
      List<Recipient> saved = new ArrayList<>();

      queue
          .backup()
          .write(
              true,
              new BackupWriter.Output() {
                @Override
                public void begin() {}

                @Override
                public void add(Record record) {
                  saved.addAll(record.getStoreMessage().getRecipientsList());
                }
              });

      assertThat(saved)
          .extracting(Recipient::getEnded, Recipient::getHeld)
          .containsExactly(
              tuple(DeliveryState.END_CANCELLED_VALUE, ""), tuple(0, "held: test"), tuple(0, ""));
    }
  }

  @Test
  void i18_mail_whose_upload_began_before_the_restore_waits_for_its_end() throws Exception {
    try (QueueCluster cluster = new QueueCluster(first, 1, 1).startAll()) {
      Queue queue = cluster.queue("n1");
      cluster.sink("n1").manner(Sink.Manner.DELIVER);
      MessageId id;
      try (Upload upload = queue.begin()) {
        upload.write(ByteBuffer.wrap(QueueCluster.body(1000)));
        queue.restorer().begin(BackupHeader.newBuilder().setId(ID).build(), false);
        id = upload.commit(QueueCluster.envelope(), QueueCluster.recipients(1));
      }
      queue.freshness().catchUpShards();

      assertThatThrownBy(queue::begin).hasMessageContaining("is incomplete");
      assertThat(queue.zones().getOrDefault(QueueCluster.ZONE, DeliveryCounts.ZERO).queued())
          .isOne();
      assertThat(cluster.delivered()).isZero();

      BackupRecord end = BackupRecord.newBuilder().setEnd(BackupEnd.getDefaultInstance()).build();
      assertThat(queue.restorer().apply(ID, List.of(end))).isTrue();
      TestTimeout.await("the delivery", () -> cluster.deliveredTimes(id, 1) == 1);
    }
  }

  private static BackupRecord ofLevel1(BackupRecord record) {
    BackupRecord.Builder older = record.toBuilder();
    if (record.getChange().hasStoreMessage()) {
      older.getChangeBuilder().getStoreMessageBuilder().getEnvelopeBuilder().clearCounted();
    }
    return older.build();
  }

  /** Submits a message whose second recipient is a blind copy. */
  private static MessageId submitWithCopy(Queue queue) throws Exception {
    List<Recipient> recipients = QueueCluster.recipients(2);
    try (Upload upload = queue.begin()) {
      upload.write(ByteBuffer.wrap(QueueCluster.body(1000)));
      return upload.commit(
          QueueCluster.envelope(),
          List.of(recipients.getFirst(), recipients.getLast().toBuilder().setCopy(true).build()));
    }
  }

  private static long held(Queue queue) {
    return queue.zones().getOrDefault(QueueCluster.ZONE, DeliveryCounts.ZERO).held();
  }

  private static void checkCursors(Queue queue, EventCursor old) throws Exception {
    StreamPage page = firstPage(queue, old);
    assertThat(page.gap()).isTrue();
    assertThat(page.events())
        .filteredOn(item -> item.event().what().getKind() == EventKind.EVENT_ACCEPTED)
        .hasSize(11);
    StreamPage next = firstPage(queue, EventCursor.parse(page.end().toString()));
    assertThat(next.gap()).isFalse();
    assertThat(next.events()).isEmpty();
    assertThat(firstPage(queue, EventCursor.parse("0")).gap()).isFalse();
  }

  private static StreamPage firstPage(Queue queue, EventCursor after) throws Exception {
    try (EventStream stream = queue.history().follow(after)) {
      return stream.next(100, TestTimeout.MAX);
    }
  }

  private static List<String> states(Queue queue, MessageId id) {
    return queue.history().deliveries(id, 1, 10).stream()
        .map(row -> row.seq() + " " + row.delivery().getAddress() + " " + row.delivery().getState())
        .toList();
  }
}
