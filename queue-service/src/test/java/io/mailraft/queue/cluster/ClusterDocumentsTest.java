package io.mailraft.queue.cluster;

import static io.mailraft.replication.TestTimeout.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.cluster.ClusterDocuments.Change;
import io.mailraft.queue.control.ClusterDocument;
import io.mailraft.queue.control.DocumentHistory;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.raft.Formats;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@InTier(Tier.CLUSTER)
class ClusterDocumentsTest {
  private static final Duration TIMEOUT = TestTimeout.MAX;
  @TempDir private Path directory;

  private static Change change(long expected, String yaml) {
    return new Change(expected, yaml, "ann", "because", Map.of("old", "default"));
  }

  private static void awaitSeed(QueueCluster cluster) {
    for (String node : cluster.running()) {
      await("the seed", () -> cluster.queue(node).documents().present().version() == 1);
    }
  }

  @Test
  void the_first_document_of_a_new_cluster_can_need_a_format_level() throws Exception {
    String yaml =
        "webhooks: { endpoints: { a: { url: 'https://example.com', secret: a, format: mailgun } } }";
    assertThat(ClusterDocumentYaml.newerThan(0, yaml, "test")).isNotEmpty();
    try (QueueCluster cluster = new QueueCluster(directory, 3, 2).firstDocument(yaml)) {
      cluster.startAll();
      awaitSeed(cluster);
      for (String node : cluster.running()) {
        assertThat(cluster.queue(node).documents().present().yaml()).isEqualTo(yaml);
        assertThat(cluster.queue(node).formatLevel()).isEqualTo(Formats.LEVEL);
      }
    }
  }

  @Test
  void of_concurrent_changes_to_the_same_version_only_one_succeeds_on_any_node() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1);
        ExecutorService operators = Executors.newVirtualThreadPerTaskExecutor()) {
      cluster.startAll();
      awaitSeed(cluster);
      assertThat(cluster.queue("n2").documents().present().comment())
          .startsWith("from mailraft.yaml of n");
      for (int round = 1; round <= 5; round++) {
        long seen = round;
        List<Callable<OptionalLong>> calls =
            List.of("n1", "n2", "n3", "n1", "n2", "n3").stream()
                .<Callable<OptionalLong>>map(node ->
                    () -> {
                      ClusterDocuments documents = cluster.queue(node).documents();
                      OptionalLong made = documents.replace(change(seen, "by " + node), TIMEOUT);
                      // On return, this replica has applied the result, successful or not.
                      assertThat(documents.present().version()).isGreaterThan(seen);
                      return made;
                    })
                .toList();
        List<Long> made = new ArrayList<>();
        for (Future<OptionalLong> call : operators.invokeAll(calls)) {
          call.get().ifPresent(made::add);
        }
        assertThat(made).containsExactly(seen + 1);
      }
      assertThat(cluster.queue("n3").documents().await(6, TIMEOUT)).isTrue();
      assertThat(cluster.queue("n3").documents().present().reroutes())
          .isEqualTo(Map.of("old", "default"));
      assertThat(cluster.queue("n3").documents().await(7, Duration.ofMillis(30))).isFalse();
    }
  }

  @Test
  void versions_and_history_survive_a_restart_of_all_nodes() throws Exception {
    List<ClusterDocument> before;
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1)) {
      cluster.startAll();
      awaitSeed(cluster);
      ClusterDocuments documents = cluster.queue("n1").documents();
      for (int version = 1; version < 4; version++) {
        assertThat(documents.replace(change(version, "text " + version), TIMEOUT))
            .hasValue(version + 1);
      }
      before = all(documents);
      assertThat(before).hasSize(4);
      for (String node : List.of("n1", "n2", "n3")) {
        cluster.stop(node);
      }
      cluster.startAll();
      for (String node : cluster.running()) {
        await("the version", () -> cluster.queue(node).documents().present().version() == 4);
        assertThat(all(cluster.queue(node).documents())).isEqualTo(before);
      }
    }
  }

  private static List<ClusterDocument> all(ClusterDocuments documents) {
    return documents.versions().stream()
        .map(DocumentHistory.Version::version)
        .map(version -> documents.version(version).orElseThrow())
        .toList();
  }

  /** Returns versions whose texts have the same size. */
  private static List<DocumentHistory.Version> versions(int count, int bytes) {
    return Collections.nCopies(count, new DocumentHistory.Version(1, "ann", 0, "", bytes));
  }

  @Test
  void the_history_is_bounded_by_number_and_by_size() {
    assertThat(ClusterDocuments.keep(versions(0, 0))).isEqualTo(1);
    assertThat(ClusterDocuments.keep(versions(3, 100))).isEqualTo(4);
    assertThat(ClusterDocuments.keep(versions(ClusterDocuments.KEEP, 100)))
        .isEqualTo(ClusterDocuments.KEEP);
    // Besides the new version, nine versions of 7 MiB fit into 64 MiB.
    assertThat(ClusterDocuments.keep(versions(12, 7 << 20))).isEqualTo(10);
  }
}
