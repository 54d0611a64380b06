package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.RaiseLevel;
import io.mailraft.api.log.Record;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.group.EntryApplier;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.FormatLevel;
import io.mailraft.replication.store.RocksMemory;
import io.mailraft.replication.store.RocksStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of replicas that must stop. */
@InTier(Tier.CLUSTER)
class BrokenReplicaTest {
  @TempDir Path directory;

  @Test
  void exception_in_apply_stops_the_replica_without_a_snapshot_and_fails_all_waiters()
      throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 1).startAll()) {
      cluster.propose(TestCluster.token(1));
      RaftGroupHandle group = cluster.group("n1");
      cluster.stateMachine("n1").reject(record -> record.getChecksum().getToken() == 66);
      CompletableFuture<AppliedPosition> waiter = group.awaitApplied(1_000);

      CompletableFuture<ApplyResult> rejected = group.propose(TestCluster.token(66));

      assertThatThrownBy(() -> rejected.get(60, TimeUnit.SECONDS))
          .hasCauseInstanceOf(NotLeaderException.class);
      assertThatThrownBy(() -> waiter.get(60, TimeUnit.SECONDS))
          .hasCauseInstanceOf(ApplyException.class);
      assertThat(cluster.fatalErrors("n1").take()).isInstanceOf(ApplyException.class);
      assertThat(group.leading()).isFalse();
      cluster.stop("n1");
      assertThat(SnapshotsTest.groupDirectory(cluster, "n1").resolve("sm")).isEmptyDirectory();

      // The entry is still in the log. A version that can apply it continues from there.
      cluster.start("n1");
      TestCluster.await("the entry", () -> cluster.stateMachine("n1").count() == 2);
      assertThat(LedgerStateMachine.tokens(cluster.group("n1").view())).containsExactly(1L, 66L);
    }
  }

  @Test
  void a_replica_that_fails_during_a_stop_ends() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 1).startAll()) {
      cluster.propose(TestCluster.token(1));
      cluster
          .stateMachine("n1")
          .reject(record -> record.getChecksum().getToken() == 66 && waitsForUpdater());
      var _ = cluster.group("n1").propose(TestCluster.token(66));
      cluster.stop("n1");
      // The stop can come before the record is applied.
      assertThat(cluster.fatalErrors("n1").takeAll()).hasOnlyElementsOfType(ApplyException.class);
    }
  }

  /** Returns true as soon as Ratis waits for the end of its updater thread. */
  private static boolean waitsForUpdater() {
    try {
      TestCluster.await(
          "the stop",
          () ->
              Thread.getAllStackTraces().values().stream()
                  .flatMap(Stream::of)
                  .anyMatch(frame -> frame.getMethodName().equals("stopAndJoin")));
      return true;
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void state_machine_is_notified_if_an_applied_entry_is_not_written() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 1).startAll()) {
      cluster.propose(TestCluster.token(1));
      cluster.stateMachine("n1").omitResults();

      CompletableFuture<ApplyResult> result = cluster.group("n1").propose(TestCluster.token(2));

      assertThatThrownBy(() -> result.get(60, TimeUnit.SECONDS))
          .hasCauseInstanceOf(NotLeaderException.class);
      assertThat(cluster.fatalErrors("n1").take()).isInstanceOf(ApplyException.class);
      assertThat(cluster.stateMachine("n1").abandonedEntries()).isEqualTo(1);
    }
  }

  @Test
  void a_record_of_an_unknown_kind_stops_the_replica_and_names_the_kind() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 1).startAll()) {
      cluster.leader();
      Record unknown =
          Record.newBuilder()
              .setUnknownFields(
                  UnknownFieldSet.newBuilder()
                      .addField(
                          4711,
                          UnknownFieldSet.Field.newBuilder()
                              .addLengthDelimited(ByteString.EMPTY)
                              .build())
                      .build())
              .build();

      assertThatThrownBy(() -> cluster.group("n1").propose(unknown).get(60, TimeUnit.SECONDS))
          .hasCauseInstanceOf(NotLeaderException.class);

      assertThat(cluster.fatalErrors("n1").take())
          .isInstanceOf(ApplyException.class)
          .hasMessageContaining("kind 4711")
          .hasMessageContaining("newer version");
    }
  }

  private static Record raise(int level) {
    return Record.newBuilder()
        .setRaiseLevel(RaiseLevel.newBuilder().setLevel(level).setVersion("9.1"))
        .build();
  }

  @Test
  void i8_the_format_level_rises_after_its_entry_and_survives_a_restart() {
    GroupSpec spec = new GroupSpec("ledger", new LedgerStateMachine());
    FormatLevel raised = new FormatLevel(1, 5, "9.1");
    try (RocksMemory memory = new RocksMemory(8 << 20)) {
      try (RocksStore store = RocksStore.open(directory, spec.replicatedState().tables(), memory)) {
        EntryApplier applier = new EntryApplier(spec, 1);
        applier.load(store, directory);
        assertThat(applier.write(logged(5, raise(1)), store).at().level()).isZero();
        assertThat(applier.write(logged(6, raise(1)), store).at().format()).isEqualTo(raised);
        assertThat(store.applied().format()).isEqualTo(raised);
      }
      try (RocksStore store = RocksStore.open(directory, spec.replicatedState().tables(), memory)) {
        EntryApplier applier = new EntryApplier(spec, 1);
        applier.load(store, directory);
        assertThat(applier.write(logged(7, raise(1)), store).at().format()).isEqualTo(raised);
      }
    }
  }

  private static LogEntryProto logged(long index, Record record) {
    byte[] entry = Entry.newBuilder().addRecords(record).build().toByteArray();
    return LogEntryProto.newBuilder()
        .setTerm(1)
        .setIndex(index)
        .setStateMachineLogEntry(
            StateMachineLogEntryProto.newBuilder()
                .setLogData(UnsafeByteOperations.unsafeWrap(entry)))
        .build();
  }

  @Test
  void a_log_of_a_higher_format_level_stops_the_replica_and_names_the_version_to_start()
      throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 1).startAll()) {
      cluster.leader();
      CompletableFuture<ApplyResult> rejectedResult =
          cluster.group("n1").propose(raise(Formats.LEVEL + 1));
      assertThatThrownBy(() -> rejectedResult.get(60, TimeUnit.SECONDS))
          .hasCauseInstanceOf(NotLeaderException.class);
      assertThat(cluster.fatalErrors("n1").take())
          .isInstanceOf(ApplyException.class)
          .hasMessageContaining("needs format level " + (Formats.LEVEL + 1))
          .hasMessageContaining("start version 9.1 or newer");
    }
  }

  @Test
  void a_database_of_a_higher_format_level_is_rejected_at_the_start() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 1).startAll()) {
      cluster.propose(TestCluster.token(1));
      AppliedPosition at = cluster.group("n1").applied();
      cluster.stop("n1");
      Path database = SnapshotsTest.groupDirectory(cluster, "n1").resolve("db");
      try (RocksMemory memory = new RocksMemory(8 << 20);
          RocksStore store = RocksStore.open(database, new LedgerStateMachine().tables(), memory)) {
        FormatLevel newer = new FormatLevel(Formats.LEVEL + 1, at.index(), "9.1");
        store.commit(
            store.begin(), new AppliedPosition(at.term(), at.index(), at.stampMillis(), newer));
      }
      assertThatThrownBy(() -> cluster.start("n1"))
          .hasStackTraceContaining("start version 9.1 or newer");
    }
  }

  @Test
  void a_damaged_log_is_rejected_at_the_start() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 1).startAll()) {
      for (int i = 0; i < 20; i++) {
        cluster.propose(TestCluster.chunk(i, new byte[10_000]));
      }
      cluster.stop("n1");
      try (Stream<Path> files =
          Files.list(SnapshotsTest.groupDirectory(cluster, "n1").resolve("current"))) {
        for (Path log : files.filter(file -> file.toString().contains("log_")).toList()) {
          byte[] bytes = Files.readAllBytes(log);
          bytes[50_000] ^= 1;
          Files.write(log, bytes, StandardOpenOption.TRUNCATE_EXISTING);
        }
      }

      assertThatThrownBy(() -> cluster.start("n1"))
          .hasMessageContaining("n1")
          .hasMessageContaining("cannot start");
    }
  }

  @Test
  void error_of_an_occupied_port_names_its_address_and_the_process_continues() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory.resolve("a"), 1).startAll();
        TestCluster second =
            new TestCluster(
                directory.resolve("b"),
                "second",
                cluster.peers(),
                1L << 40,
                _ -> Optional.empty())) {
      assertThatThrownBy(() -> second.start("n1"))
          .hasMessageContaining(String.valueOf(cluster.peers().get("n1")));
      cluster.propose(TestCluster.token(1));
    }
  }
}
