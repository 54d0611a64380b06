package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.runtime.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node is set back to an old copy of its disk while another one is behind. */
@InTier(Tier.CLUSTER)
class OldCopyTest {
  @TempDir Path directory;

  /** Leaves all nodes stopped. Only n1 has the confirmed record 2. Returns the term of n1. */
  private long setBack(TestCluster cluster) throws IOException {
    cluster.propose(TestCluster.token(1));
    cluster.settle();
    cluster.running().reversed().forEach(cluster::stop);
    Path copy = directory.resolve("copy");
    try (Stream<Path> files = Files.walk(cluster.data("n2"))) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(cluster.data("n2").relativize(file)));
      }
    }
    cluster.start("n2");
    cluster.start("n1");
    cluster.propose(TestCluster.token(2));
    // The copy can repeat the term. With the same last term and index, the logs would seem equal.
    for (int filler = 100; filler < 120; filler++) {
      cluster.propose(TestCluster.token(filler));
    }
    cluster.settle();
    long term = cluster.group("n1").term();
    cluster.stop("n1");
    cluster.stop("n2");
    DurableFiles.remove(cluster.data("n2"));
    Files.move(copy, cluster.data("n2"));
    return term;
  }

  @Test
  void i1_the_copy_does_not_start_and_the_confirmed_record_survives() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3).startAll()) {
      setBack(cluster);
      cluster.start("n1");

      assertThatThrownBy(() -> cluster.start("n2"))
          .hasMessageContaining("is an old copy or a clone: node n1 knows")
          .hasMessageContaining("mailraft node rejoin");
      cluster.stop("n1");
      cluster.start("n3");
      assertThatThrownBy(() -> cluster.start("n2")).hasMessageContaining("is an old copy");

      cluster.start("n1");
      cluster.settle();
      assertThat(LedgerStateMachine.tokens(cluster.group("n3").view())).contains(2L);
    }
  }

  @Test
  void i1_a_running_copy_stops_when_a_node_returns_that_knows_better() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3).startAll()) {
      setBack(cluster);
      cluster.start("n2");

      cluster.start("n1");

      assertThat(cluster.fatalErrors("n2").take()).hasMessageContaining("is an old copy");
    }
  }

  @Test
  void i8_a_node_whose_committed_entry_conflicts_with_the_leader_stops_and_keeps_it()
      throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3).withoutInvariants().startAll()) {
      continueWithCopy(cluster, setBack(cluster));
      // With marks of another storage, n2 is not detected.
      cluster.host("n2").history().open(0);

      cluster.start("n1");

      assertThat(cluster.fatalErrors("n1").take())
          .hasMessageContaining("has the confirmed entry")
          .hasMessageContaining("mailraft backup --data-dir");
      assertThat(LedgerStateMachine.tokens(cluster.group("n1").view()))
          .contains(2L)
          .doesNotContain(3L);
      cluster.stop("n1");
      assertThatThrownBy(() -> cluster.start("n1")).hasMessageContaining("has the confirmed entry");
    }
  }

  @Test
  void i2_a_node_that_meets_the_running_copy_keeps_entries_whose_commit_it_has_forgotten()
      throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3).withoutInvariants().startAll()) {
      long term = setBack(cluster);
      // After a power failure, only the log is current.
      Path replica = SnapshotsTest.groupDirectory(cluster, "n1");
      Files.delete(replica.resolve("log-mark"));
      DurableFiles.remove(replica.resolve("db"));
      continueWithCopy(cluster, term);

      cluster.start("n1");

      assertThat(cluster.fatalErrors("n2").take()).hasMessageContaining("is an old copy");
      assertThat(cluster.fatalErrors("n1").take()).hasMessageContaining("has the confirmed entry");
    }
  }

  private static void continueWithCopy(TestCluster cluster, long termOfFirst) throws IOException {
    cluster.start("n2");
    cluster.start("n3");
    // With a later term, n1 cannot win the next election.
    while (cluster.group(cluster.leader()).term() <= termOfFirst) {
      cluster.host(cluster.leader()).transferLeadership(Duration.ofSeconds(2), Set.of("n1"));
    }
    cluster.propose(TestCluster.token(3));
  }
}
