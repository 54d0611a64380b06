package io.mailraft.queue.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.log.Checksum;
import io.mailraft.api.log.NodeAddresses;
import io.mailraft.api.log.RaiseLevel;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.SetDocument;
import io.mailraft.queue.FakeGroup;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.model.QueueException;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.raft.BusyException;
import io.mailraft.replication.raft.Formats;
import io.mailraft.replication.raft.OlderNodeException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Records that are accepted while nodes of an older version are in the cluster. */
class RecordCompatibilityTest {
  /** Format level to which every record kind is new, because no release has it. */
  private static final int BELOW_ALL = -1;

  private static final Record CHECKSUM =
      Record.newBuilder().setChecksum(Checksum.getDefaultInstance()).build();

  private final Map<String, NodeRecord> nodes = new HashMap<>();
  private final RecordCompatibility known = new RecordCompatibility(nodes::values);

  private void join(String name, long epoch, NodeAddresses addresses) {
    nodes.put(name, new NodeRecord(nodes.size(), name, 1, epoch, addresses));
  }

  private static NodeAddresses present() {
    return RecordCompatibility.withLevel(NodeAddresses.newBuilder().setVersion("2").build());
  }

  private static NodeAddresses older() {
    return NodeAddresses.newBuilder().setVersion("1").setLevel(BELOW_ALL).build();
  }

  @Test
  void all_records_are_accepted_at_the_level_of_this_version() throws Exception {
    join("n1", 5, present());
    assertThat(present().getLevel()).isEqualTo(Formats.LEVEL);
    assertThat(known.admit(CHECKSUM, Formats.LEVEL)).isEqualTo(CHECKSUM);
    assertThat(known.olderNodes()).isEmpty();
  }

  @Test
  void a_newer_record_waits_for_every_node_that_ever_joined_and_then_for_the_level()
      throws Exception {
    join("n1", 5, present());
    join("n2", 6, older());
    join("n3", 0, older());
    assertThat(known.olderNodes()).isEqualTo("n2 (version 1), n3 (version 1)");
    assertThatThrownBy(() -> known.admit(CHECKSUM, BELOW_ALL))
        .isInstanceOf(OlderNodeException.class)
        .hasMessage(
            "not all nodes support mailraft.log.Record.checksum; upgrade n2 (version 1), n3"
                + " (version 1) first");
    join("n2", 6, present());
    join("n3", 0, present());
    assertThatThrownBy(() -> known.admit(CHECKSUM, BELOW_ALL)).isInstanceOf(BusyException.class);
    Record raise = Record.newBuilder().setRaiseLevel(RaiseLevel.getDefaultInstance()).build();
    assertThat(known.admit(raise, BELOW_ALL)).isEqualTo(raise);
  }

  @Test
  void a_document_that_this_version_cannot_read_is_rejected_during_an_upgrade() {
    Record document =
        Record.newBuilder().setSetDocument(SetDocument.newBuilder().setYaml("unknown: 1")).build();
    assertThatThrownBy(() -> known.admit(document, BELOW_ALL))
        .isInstanceOf(OlderNodeException.class)
        .hasMessageContaining("does not understand the cluster document");
  }

  @Test
  void the_error_message_names_the_older_node(@TempDir Path directory) throws Exception {
    join("n1", 5, present());
    join("n2", 6, older());
    FakeGroup group = new FakeGroup((record, _) -> known.admit(record, BELOW_ALL));
    LocalPeer peer =
        new LocalPeer(
            Arrays.asList(group, group),
            List.of(),
            List.of(),
            _ -> Optional.empty(),
            record -> {},
            request -> {},
            request -> {});
    try (ScheduledExecutorService timer = Executors.newScheduledThreadPool(1)) {
      LeaderClient client = new LeaderClient(1, group, peer, Map.of("n2", peer), timer);
      assertThatThrownBy(() -> client.decide(CHECKSUM, TestTimeout.MAX))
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
