package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.ratis.RatisProperties;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of snapshots, of the log that they replace, and of nodes that need one. */
@InTier(Tier.CLUSTER)
public class SnapshotsTest {
  private static final int BODY_BYTES = 256 << 10;
  static final long SNAPSHOT_LOG_BYTES = 4L << 20;
  private static final Random RANDOM = new Random(5);

  @TempDir Path directory;

  @Test
  void a_snapshot_deletes_the_log_before_it_and_only_the_newest_is_kept() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 1, SNAPSHOT_LOG_BYTES).startAll()) {
      fill(cluster, 160);
      Path group = groupDirectory(cluster, "n1");
      TestCluster.await("a purged log", () -> !has(group.resolve("current"), "log_0-"));
      TestCluster.await("one snapshot", () -> count(group.resolve("sm")) == 1);
      long before = cluster.stateMachine("n1").count();

      cluster.stop("n1");
      cluster.start("n1");
      cluster.leader();

      assertThat(cluster.stateMachine("n1").count()).isEqualTo(before);
      fill(cluster, 3);
      assertThat(cluster.stateMachine("n1").count()).isEqualTo(before + 3);
    }
  }

  @Test
  void a_node_that_missed_deleted_entries_gets_a_snapshot_while_proposals_continue()
      throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3, SNAPSHOT_LOG_BYTES).startAll()) {
      String away = leaveFollowerBehind(cluster);

      AtomicBoolean stop = new AtomicBoolean();
      AtomicInteger more = new AtomicInteger();
      Thread proposer =
          Thread.ofPlatform()
              .start(() -> {
                while (!stop.get()) {
                  cluster.propose(TestCluster.token(more.incrementAndGet()));
                }
              });
      // The leader sends the snapshot while the group is still being opened.
      cluster.openingTime(Duration.ofSeconds(6));
      cluster.start(away);
      cluster.openingTime(Duration.ZERO);
      TestCluster.await("an installed snapshot", () -> cluster.stateMachine(away).loads() > 1);
      stop.set(true);
      proposer.join();
      cluster.settle();

      assertThat(more.get()).isPositive();
      assertThat(LedgerStateMachine.digest(cluster.group(away).view()))
          .isEqualTo(LedgerStateMachine.digest(cluster.group(cluster.leader()).view()));
      assertThat(LedgerStateMachine.tokens(cluster.group(away).view()).size())
          .isEqualTo(LedgerStateMachine.tokens(cluster.group(cluster.leader()).view()).size());

      // An installed database works like any other.
      cluster.stop(away);
      cluster.start(away);
      cluster.propose(TestCluster.token(0));
      cluster.settle();
      assertThat(LedgerStateMachine.digest(cluster.group(away).view()))
          .isEqualTo(LedgerStateMachine.digest(cluster.group(cluster.leader()).view()));
    }
  }

  @InTier(Tier.MEMBERS)
  @Test
  void a_node_with_only_entry_0_gets_a_snapshot_if_the_log_begins_at_entry_1() throws Exception {
    Set<Long> withoutPrevious = ConcurrentHashMap.newKeySet();
    try (TestCluster cluster = TestCluster.of(directory, 3, SNAPSHOT_LOG_BYTES)) {
      cluster.withInterceptor(recordAppendsWithoutPrevious(withoutPrevious));
      // Each election appends an entry, so there must be none besides those of the test.
      cluster.electionTimeout(Duration.ofSeconds(3)).startAll();
      String away = cluster.leader();
      cluster.stop(away);
      // The next term begins a new segment. Small records keep it until after the first snapshot.
      for (int i = 0; i < RatisProperties.KEPT_ENTRIES; i++) {
        cluster.propose(TestCluster.token(i));
      }
      fill(cluster, (int) (SNAPSHOT_LOG_BYTES / BODY_BYTES) + 1);
      Path log = groupDirectory(cluster, cluster.leader()).resolve("current");
      TestCluster.await(
          "a purged log",
          () -> {
            cluster.propose(TestCluster.token(0)); // A postponed snapshot needs another entry.
            return !has(log, "log_0-");
          });
      assertThat(names(log)).anyMatch(name -> name.matches("log_(inprogress_1|1-.*)"));

      cluster.start(away);
      cluster.settle();

      assertThat(withoutPrevious).containsExactly(0L);
      assertThat(LedgerStateMachine.digest(cluster.group(away).view()))
          .isEqualTo(LedgerStateMachine.digest(cluster.group(cluster.leader()).view()));
    }
  }

  /** Collects the first index of each append request that has entries, but no previous entry. */
  private static ServerInterceptor recordAppendsWithoutPrevious(Set<Long> indexes) {
    return new ServerInterceptor() {
      @Override
      public <Q, R> ServerCall.Listener<Q> interceptCall(
          ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
          @Override
          public void onMessage(Q message) {
            if (message instanceof AppendEntriesRequestProto append
                && append.getEntriesCount() > 0
                && !append.hasPreviousLog()) {
              indexes.add(append.getEntries(0).getIndex());
            }
            super.onMessage(message);
          }
        };
      }
    };
  }

  @InTier(Tier.MEMBERS)
  @Test
  void i9_a_node_catches_up_although_enough_is_logged_meanwhile_for_another_snapshot()
      throws Exception {
    int rows = 500;
    byte[] body = new byte[BODY_BYTES];
    RANDOM.nextBytes(body);
    try (TestCluster cluster = TestCluster.of(directory, 3, SNAPSHOT_LOG_BYTES)) {
      // The default of a node. With less, garbage collections abort transfers on a busy machine.
      cluster.electionTimeout(Duration.ofSeconds(1)).startAll();
      cluster.propose(TestCluster.token(1));
      cluster.settle();
      String away = cluster.follower();
      String leader = cluster.leader();
      cluster.stop(away);
      for (int i = 0; i < rows; i++) {
        cluster.propose(TestCluster.chunk(i, body));
      }
      Path log = groupDirectory(cluster, leader).resolve("current");
      TestCluster.await("a purged log", () -> !has(log, "log_0-"));

      AtomicBoolean stop = new AtomicBoolean();
      Thread proposer =
          Thread.ofPlatform()
              .start(() -> {
                for (int i = 0; !stop.get(); i++) {
                  cluster.propose(TestCluster.chunk(i % rows, body));
                }
              });
      try {
        cluster.start(away);
        awaitCatchUp(cluster, away, leader, 10L * rows);
      } finally {
        stop.set(true);
        proposer.join();
      }
      cluster.settle();
      assertThat(LedgerStateMachine.digest(cluster.group(away).view()))
          .isEqualTo(LedgerStateMachine.digest(cluster.group(leader).view()));
      // The log that was kept for the follower is deleted now.
      for (int i = 0; i < rows; i++) {
        cluster.propose(TestCluster.chunk(i, body));
      }
      TestCluster.await("a short log", () -> count(log) < 10);
    }
  }

  /** Limits the wait in log entries, because a busy machine slows both the load and the node. */
  private static void awaitCatchUp(
      TestCluster cluster, String node, String leader, long entriesMax) {
    long first = cluster.group(leader).applied().index();
    while (true) {
      long index = cluster.group(leader).applied().index();
      if (cluster.group(node).applied().index() + 4 > index) {
        return;
      }
      assertThat(index - first).as("entries while the node is behind").isLessThan(entriesMax);
      TestCluster.await("next entry", () -> cluster.group(leader).applied().index() > index);
    }
  }

  @Test
  void every_state_after_a_crash_during_the_replacement_is_repaired_at_the_start()
      throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 1, SNAPSHOT_LOG_BYTES).startAll()) {
      fill(cluster, 90);
      Path group = groupDirectory(cluster, "n1");
      TestCluster.await("a snapshot", () -> count(group.resolve("sm")) >= 1);
      int expected = LedgerStateMachine.digest(cluster.group("n1").view());
      cluster.stop("n1");

      // A crash while db.next is created.
      Files.createDirectory(group.resolve("db.next"));
      Files.writeString(group.resolve("db.next").resolve("000012.sst"), "half");
      restartAndCompare(cluster, expected);

      // A crash after the old database was renamed, before the copy is in place.
      Files.move(group.resolve("db"), group.resolve("db.old"));
      Files.createDirectory(group.resolve("db.next"));
      restartAndCompare(cluster, expected);
      assertThat(group.resolve("db.old")).doesNotExist();
      assertThat(group.resolve("db.next")).doesNotExist();

      // A crash when the copy is in place and the old database still exists.
      Files.createDirectory(group.resolve("db.old"));
      restartAndCompare(cluster, expected);
      assertThat(group.resolve("db.old")).doesNotExist();

      // A local snapshot in progress, one without files, and an incomplete transfer.
      Files.createDirectories(group.resolve("sm.next"));
      Files.createDirectories(group.resolve("sm.next.tmp"));
      Files.createDirectories(group.resolve("sm").resolve("9_999999"));
      Files.createDirectories(group.resolve("tmp").resolve("snapshot-x").resolve("9_999999"));
      restartAndCompare(cluster, expected);
      assertThat(group.resolve("sm").resolve("9_999999")).doesNotExist();
      assertThat(group.resolve("sm.next.tmp")).doesNotExist();

      // Ratis had moved the old snapshots away, and not yet moved the received one into place.
      Files.move(group.resolve("sm"), group.resolve("sm.tmp-then"));
      restartAndCompare(cluster, expected);
      assertThat(group.resolve("sm.tmp-then")).doesNotExist();
      assertThat(count(group.resolve("sm"))).isEqualTo(1);
    }
  }

  /** Stops a follower, and returns it when it can catch up only with a snapshot. */
  static String leaveFollowerBehind(TestCluster cluster) throws IOException {
    cluster.propose(TestCluster.token(1));
    cluster.settle();
    String away = cluster.follower();
    cluster.stop(away);
    // Each of the others can be the leader later.
    List<Path> logs = new ArrayList<>();
    for (String node : cluster.running()) {
      logs.add(groupDirectory(cluster, node).resolve("current"));
    }
    // A leader keeps the log for the follower as long as it counts as reachable.
    TestCluster.await(
        "purged logs",
        () -> {
          fill(cluster, 16);
          // The follower has fewer than ten entries. Each election begins a new segment.
          return logs.stream()
              .flatMap(SnapshotsTest::names)
              .noneMatch(name -> name.matches("log_(inprogress_)?(10|\\d)(-.*)?"));
        });
    return away;
  }

  private static void restartAndCompare(TestCluster cluster, int expected) throws IOException {
    cluster.start("n1");
    cluster.leader();
    assertThat(LedgerStateMachine.digest(cluster.group("n1").view())).isEqualTo(expected);
    cluster.stop("n1");
  }

  private static void fill(TestCluster cluster, int records) {
    byte[] body = new byte[BODY_BYTES];
    RANDOM.nextBytes(body);
    for (int i = 0; i < records; i++) {
      cluster.propose(TestCluster.chunk(i % 7, body));
    }
  }

  public static Path groupDirectory(TestCluster cluster, String node) throws IOException {
    try (Stream<Path> groups = Files.list(cluster.data(node))) {
      return groups.filter(Files::isDirectory).findFirst().orElseThrow();
    }
  }

  private static boolean has(Path directory, String prefix) {
    return names(directory).anyMatch(name -> name.startsWith(prefix));
  }

  private static long count(Path directory) {
    return names(directory).count();
  }

  private static Stream<String> names(Path directory) {
    String[] names = directory.toFile().list();
    return names == null ? Stream.of() : Stream.of(names);
  }
}
