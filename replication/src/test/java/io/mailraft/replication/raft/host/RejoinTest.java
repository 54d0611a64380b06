package io.mailraft.replication.raft.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.member.Storage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.GroupSpec;
import io.mailraft.replication.raft.LedgerStateMachine;
import io.mailraft.replication.raft.RaftHostSettings;
import io.mailraft.replication.raft.TestCluster;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.replication.raft.member.StorageMembership;
import io.mailraft.replication.raft.member.StorageRegistration;
import io.mailraft.replication.store.StoreException;
import io.mailraft.runtime.file.DurableFiles;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.testkit.FatalErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of nodes whose disk was emptied, and of their rejoin. */
@InTier(Tier.CLUSTER)
class RejoinTest {
  @TempDir Path directory;
  @AutoClose private final FatalErrors fatalErrors = new FatalErrors();

  @Test
  void required_registrations_overlap_with_every_majority() {
    assertThat(List.of(1, 2, 3, 4, 5, 7).stream().map(StorageRegistration::requiredNodes))
        .containsExactly(0, 1, 2, 2, 3, 4);
    for (int nodes = 2; nodes < 10; nodes++) {
      int majority = nodes / 2 + 1;
      assertThat(StorageRegistration.requiredNodes(nodes) + (majority - 1))
          .as("two sets of the %s other nodes always overlap", nodes - 1)
          .isGreaterThan(nodes - 1);
    }
  }

  @Test
  void a_new_cluster_of_three_needs_all_three_nodes() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3)) {
      cluster.start("n1");
      cluster.start("n2");
      awaitRegistration(cluster, "n1", "n2");
      awaitRegistration(cluster, "n2", "n1");
      assertThat(StorageMembership.open(cluster.data("n1")).state())
          .isEqualTo(StorageMembership.State.NEW);
      assertThat(cluster.group("n1").leader()).isEmpty();
      cluster.start("n3");
      cluster.propose(TestCluster.token(1));
      cluster.settle();
      // From now on a majority is enough.
      cluster.stop("n1");
      cluster.stop("n2");
      cluster.stop("n3");
      cluster.start("n1");
      cluster.start("n3");
      cluster.propose(TestCluster.token(2));
    }
  }

  @Test
  void i1_an_emptied_node_is_rejected_and_does_not_vote() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3).startAll()) {
      Down down = Down.of(cluster);
      cluster.start(down.lagging());
      cluster.start(down.emptied());

      assertThat(cluster.fatalErrors(down.emptied()).take())
          .isInstanceOf(StoreException.class)
          .hasMessageContaining("node rejoin");
      cluster.stop(down.emptied());
      assertThat(cluster.group(down.lagging()).leader()).isEmpty();
      cluster.start(down.leader());
      cluster.propose(TestCluster.token(3));
      cluster.settle();
      assertThat(LedgerStateMachine.tokens(cluster.group(down.lagging()).view()))
          .containsExactly(1L, 2L, 3L);
    }
  }

  @Test
  void i1_a_lost_storage_is_replaced_only_if_enough_other_nodes_knew_it() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3).startAll()) {
      Down down = Down.of(cluster);
      // Without an answer, the storage could be that of a new cluster.
      assertThat(isRejoinNeeded(cluster, down.emptied(), Duration.ZERO)).isFalse();
      assertThat(isRejoinNeeded(cluster, down.lagging(), Duration.ZERO)).isFalse();

      cluster.start(down.lagging());
      CompletableFuture<Boolean> needed = new CompletableFuture<>();
      Thread.startVirtualThread(
          () -> needed.complete(isRejoinNeeded(cluster, down.emptied(), Duration.ofDays(1))));
      assertThatThrownBy(() -> needed.get(1, TimeUnit.SECONDS))
          .isInstanceOf(TimeoutException.class);
      cluster.start(down.leader());
      assertThat(needed.get(60, TimeUnit.SECONDS)).isTrue();
    }
  }

  private static boolean isRejoinNeeded(TestCluster cluster, String node, Duration timeout) {
    RaftHostSettings settings = cluster.settings(node);
    try (CurrentMembers members = CurrentMembers.of(settings)) {
      return RaftRejoin.isNeeded(settings, members, timeout);
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void i1_a_node_that_rejoins_votes_only_after_it_has_all_committed_entries() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3).startAll()) {
      Down down = Down.of(cluster);
      String emptied = down.emptied();
      StorageMembership.createRejoining(cluster.data(emptied));
      assertThatThrownBy(() -> cluster.start(emptied)).hasMessageContaining("again");

      // The only other running node lacks the last acknowledged entry.
      cluster.start(down.lagging());
      List<String> progressLines = new CopyOnWriteArrayList<>();
      Thread rejoining = rejoin(cluster, emptied, progressLines::add, fatalErrors);
      awaitRegistration(cluster, down.lagging(), emptied);
      assertThat(cluster.group(down.lagging()).leader()).isEmpty();
      assertThat(progressLines).noneMatch(line -> line.startsWith("answers"));
      assertThat(StorageMembership.open(cluster.data(emptied)).state())
          .isEqualTo(StorageMembership.State.REJOINING);

      cluster.start(down.leader());
      rejoining.join();
      assertThat(progressLines.getLast()).contains("fetched");
      assertThat(StorageMembership.open(cluster.data(emptied)).state())
          .isEqualTo(StorageMembership.State.MEMBER);

      // The node votes as before: the other nodes can replace their leader only with its vote.
      cluster.start(emptied);
      cluster.settle();
      cluster.stop(cluster.leader());
      cluster.propose(TestCluster.token(3));
      cluster.settle();
      assertThat(LedgerStateMachine.tokens(cluster.group(cluster.running().getFirst()).view()))
          .containsExactly(1L, 2L, 3L);
    }
  }

  @Test
  void an_interrupted_rejoin_continues_and_an_old_copy_is_rejected() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3, 1L << 20).startAll()) {
      for (int i = 0; i < 60; i++) {
        cluster.propose(TestCluster.chunk(i, new byte[100_000]));
      }
      cluster.settle();
      String emptied = cluster.follower();
      cluster.stop(emptied);
      Path old = directory.resolve("old");
      Files.move(cluster.data(emptied), old);
      StorageMembership.createRejoining(cluster.data(emptied));
      List<Throwable> failures = new CopyOnWriteArrayList<>();
      List<String> progressLines = new CopyOnWriteArrayList<>();
      String leader = cluster.leader();
      Thread first =
          rejoin(
              cluster,
              emptied,
              line -> {
                if (line.startsWith("answers")) {
                  cluster.stop(leader); // The rejoin cannot finish without the leader.
                }
                progressLines.add(line);
              },
              failures::add);
      TestCluster.await(
          "a fetch", () -> progressLines.stream().anyMatch(line -> line.contains("fetching")));
      first.interrupt();
      first.join();
      assertThat(failures).hasOnlyElementsOfType(InterruptedException.class).hasSize(1);

      cluster.start(leader);
      progressLines.clear();
      Thread second = rejoin(cluster, emptied, progressLines::add, fatalErrors);
      second.join();
      assertThat(progressLines.getLast()).contains("fetched");
      cluster.start(emptied);
      cluster.settle();
      assertThat(LedgerStateMachine.digest(cluster.group(emptied).view()))
          .isEqualTo(LedgerStateMachine.digest(cluster.group(cluster.leader()).view()));
      cluster.stop(emptied);

      DurableFiles.remove(cluster.data(emptied));
      Files.move(old, cluster.data(emptied));
      assertThatThrownBy(() -> cluster.start(emptied)).hasMessageContaining("node rejoin");
    }
  }

  @Test
  void of_five_a_node_that_was_down_during_a_rejoin_registers_the_new_storage_later()
      throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 5).startAll()) {
      cluster.propose(TestCluster.token(1));
      cluster.settle();
      awaitRegistration(cluster, "n5", "n1");
      cluster.stop("n5");
      cluster.stop("n1");
      DurableFiles.remove(cluster.data("n1"));
      StorageMembership.createRejoining(cluster.data("n1"));
      rejoin(cluster, "n1", _ -> {}, fatalErrors).join();

      cluster.start("n5");
      cluster.start("n1");
      Storage rejoined = StorageMembership.open(cluster.data("n1")).storage();
      assertThat(rejoined.getGeneration()).isPositive();
      TestCluster.await(
          "the new storage", () -> rejoined.equals(registered(cluster, "n5", "n1").orElseThrow()));
      cluster.propose(TestCluster.token(2));
      cluster.settle();
      assertThat(LedgerStateMachine.tokens(cluster.group("n1").view())).containsExactly(1L, 2L);
    }
  }

  private static Optional<Storage> registered(TestCluster cluster, String registrar, String node) {
    try {
      return Optional.ofNullable(StorageMembership.open(cluster.data(registrar)).peers().get(node));
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static void awaitRegistration(TestCluster cluster, String registrar, String node) {
    TestCluster.await(
        registrar + " with " + node + " registered",
        () -> {
          Path data = cluster.data(node);
          try {
            Storage expected = StorageMembership.open(data).storage();
            return registered(cluster, registrar, node)
                .filter(storage -> storage.getNumber() == expected.getNumber())
                .isPresent();
          } catch (IOException e) {
            throw new AssertionError(e);
          }
        });
  }

  /** Three stopped nodes. Only the leader and the emptied node had the last record. */
  private record Down(String leader, String lagging, String emptied) {
    static Down of(TestCluster cluster) throws IOException {
      cluster.propose(TestCluster.token(1));
      cluster.settle();
      String lagging = cluster.follower();
      cluster.stop(lagging);
      cluster.propose(TestCluster.token(2));
      String leader = cluster.leader();
      String emptied =
          cluster.running().stream().filter(node -> !node.equals(leader)).findFirst().orElseThrow();
      cluster.stop(emptied);
      cluster.stop(leader);
      DurableFiles.remove(cluster.data(emptied));
      return new Down(leader, lagging, emptied);
    }
  }

  private static Thread rejoin(
      TestCluster cluster, String node, Consumer<String> progress, Consumer<Throwable> onFailure) {
    return Thread.ofPlatform()
        .start(() -> {
          try (RaftHost host =
              new RaftHost(
                  cluster.settings(node),
                  CurrentMembers.of(cluster.settings(node)),
                  List.of(new GroupSpec(TestCluster.GROUP, new LedgerStateMachine())),
                  UnaryOperator.identity(),
                  new PeriodicTasks(),
                  true)) {
            host.onBroken(onFailure);
            host.catchUp(others -> List.of(), progress);
          } catch (Exception e) {
            onFailure.accept(e);
          }
        });
  }
}
