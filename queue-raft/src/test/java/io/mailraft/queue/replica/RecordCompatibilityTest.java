package io.mailraft.queue.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.log.NodeAddresses;
import io.mailraft.api.log.OrderDeliveries;
import io.mailraft.api.log.OrderKind;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.ResumeZone;
import io.mailraft.api.log.SetDocument;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.api.log.SuspendZone;
import io.mailraft.queue.FakeGroup;
import io.mailraft.queue.TestTimeout;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.raft.OlderNodeException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Records that are accepted while nodes of an older version are in the cluster. */
class RecordCompatibilityTest {
  private static final Record ORDER =
      Record.newBuilder().setOrder(OrderDeliveries.newBuilder().setKind(OrderKind.HOLD)).build();
  private static final Record SUSPEND =
      Record.newBuilder().setSuspendZone(SuspendZone.getDefaultInstance()).build();
  private static final Record RESUME =
      Record.newBuilder().setResumeZone(ResumeZone.getDefaultInstance()).build();
  private static final Record MOVE =
      Record.newBuilder().setSetDocument(SetDocument.newBuilder().putReroutes("a", "b")).build();
  private static final Record DOCUMENT =
      Record.newBuilder().setSetDocument(SetDocument.getDefaultInstance()).build();
  private static final Record MAIL =
      Record.newBuilder().setStoreMessage(StoreMessage.getDefaultInstance()).build();

  private final Map<String, NodeRecord> nodes = new HashMap<>();
  private final RecordCompatibility known = new RecordCompatibility(nodes::values);

  private void join(String name, long epoch, NodeAddresses addresses) {
    nodes.put(name, new NodeRecord(nodes.size(), name, 1, epoch, addresses));
  }

  private static NodeAddresses version(String version) {
    return NodeAddresses.newBuilder().setVersion(version).build();
  }

  @Test
  void a_node_announces_all_record_kinds_of_its_version() {
    assertThat(RecordCompatibility.withRecordKinds(version("2")).getRecordKindsList())
        .hasSize(Record.getDescriptor().getOneofs().getFirst().getFieldCount())
        .contains(Record.ORDER_FIELD_NUMBER, Record.SUSPEND_ZONE_FIELD_NUMBER)
        .doesNotContain(0);
    assertThat(RecordCompatibility.withRecordKinds(version("2")).getVersion()).isEqualTo("2");
  }

  @Test
  void all_records_are_accepted_once_all_nodes_support_them() {
    join("n1", 5, RecordCompatibility.withRecordKinds(version("2")));
    join("n2", 6, RecordCompatibility.withRecordKinds(version("2")));
    for (Record record : List.of(ORDER, SUSPEND, RESUME, MOVE, DOCUMENT, MAIL)) {
      assertThatCode(() -> known.admit(record, 0)).doesNotThrowAnyException();
    }
  }

  @Test
  void orders_wait_for_every_node_that_ever_joined_and_mail_for_none() {
    join("n1", 5, RecordCompatibility.withRecordKinds(version("2")));
    join("n2", 6, version("1"));
    join("n3", 0, NodeAddresses.getDefaultInstance());
    Map<Record, String> refused =
        Map.of(
            ORDER, "orders for deliveries",
            SUSPEND, "suspended zones",
            RESUME, "suspended zones",
            MOVE, "mail that goes to another zone");
    refused.forEach(
        (record, feature) ->
            assertThatThrownBy(() -> known.admit(record, 0))
                .isInstanceOf(OlderNodeException.class)
                .hasMessage(
                    "not all nodes support "
                        + feature
                        + "; upgrade n2 (version 1), n3 (version unknown) first"));
    for (Record record : List.of(DOCUMENT, MAIL)) {
      assertThatCode(() -> known.admit(record, 0)).doesNotThrowAnyException();
    }
    // Record kinds are checked separately, because a node may support only one of the two.
    join(
        "n2", 6, version("1").toBuilder().addRecordKinds(Record.SUSPEND_ZONE_FIELD_NUMBER).build());
    nodes.remove("n3");
    assertThatCode(() -> known.admit(SUSPEND, 0)).doesNotThrowAnyException();
    assertThatThrownBy(() -> known.admit(RESUME, 0)).hasMessageContaining("upgrade n2 (version 1)");
  }

  @Test
  void quotas_in_the_cluster_document_need_quota_records_on_every_node() throws Exception {
    Record quotas = document("quotas: { accounts: { default: { messages: 10/hour } } }");
    join("n1", 5, RecordCompatibility.withRecordKinds(version("2")));
    join("n2", 6, version("1").toBuilder().addRecordKinds(Record.ORDER_FIELD_NUMBER).build());
    assertThatThrownBy(() -> known.admit(quotas, 0))
        .isInstanceOf(OlderNodeException.class)
        .hasMessage("not all nodes support quotas; upgrade n2 (version 1) first");
    Record zones = document("zones: { bulk: { connections: 5 } }");
    assertThat(known.admit(zones, 0)).isEqualTo(zones);
    join("n2", 6, RecordCompatibility.withRecordKinds(version("2")));
    assertThat(known.admit(quotas, 0)).isEqualTo(quotas);
  }

  private static Record document(String yaml) {
    return Record.newBuilder().setSetDocument(SetDocument.newBuilder().setYaml(yaml)).build();
  }

  @Test
  void the_error_message_names_the_older_node(@TempDir Path directory) throws Exception {
    join("n1", 5, RecordCompatibility.withRecordKinds(version("2")));
    join("n2", 6, version("1"));
    FakeGroup group = new FakeGroup(known);
    LocalPeer peer =
        new LocalPeer(
            Arrays.asList(group, group),
            List.of(),
            List.of(),
            new DiskSpaceMonitor(directory, 0),
            record -> {},
            request -> {},
            request -> {});
    try (ScheduledExecutorService timer = Executors.newScheduledThreadPool(1)) {
      LeaderClient client = new LeaderClient(1, group, peer, Map.of("n2", peer), timer);
      assertThatThrownBy(() -> client.decide(ORDER, TestTimeout.MAX))
          .isInstanceOfSatisfying(
              QueueException.class,
              e -> {
                assertThat(e.reason()).isEqualTo(QueueException.Reason.OLDER_NODE);
                assertThat(e.mayBeStored()).isFalse();
                assertThat(e).hasMessageContaining("upgrade n2 (version 1) first");
              });
      client.close();
      timer.shutdownNow();
    }
  }
}
