package io.mailraft.feedback.quota;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.api.stored.EventKind;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.queue.cluster.ClusterDocuments;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.query.EventStream;
import io.mailraft.queue.query.StreamPage;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Cluster events of quotas, with the queue of a single-node cluster. */
@InTier(Tier.CLUSTER)
class QuotaMonitorTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int LIMIT = 40;

  private static List<AddClusterEvent> events(Queue queue) throws InterruptedException {
    List<AddClusterEvent> events = new ArrayList<>();
    try (EventStream stream = queue.history().follow(queue.history().at(Instant.EPOCH))) {
      for (StreamPage page = stream.next(100, Duration.ZERO);
          !page.idle();
          page = stream.next(100, Duration.ZERO)) {
        page.events().stream()
            .map(item -> item.event().what())
            .filter(event -> event.getKind() == EventKind.EVENT_CLUSTER)
            .forEach(event -> events.add(event.getCluster()));
      }
    } catch (QueueException e) {
      throw new AssertionError(e);
    }
    return events;
  }

  private static void assertRefused(Queue queue) {
    assertThatThrownBy(() -> queue.charge("shop", Set.of(), 1, 1))
        .isInstanceOf(QueueException.class)
        .hasMessageContaining("quota exceeded");
  }

  @Test
  void each_event_of_a_quota_is_raised_once_in_a_window_also_after_a_leader_change(
      @TempDir Path directory) throws Exception {
    try (Queue queue = LoneQueue.start(directory)) {
      String yaml = "quotas: { accounts: { default: { messages: " + LIMIT + "/day } } }\n";
      Await.until(TIMEOUT, "the first document", () -> queue.assignment().isPresent());
      long version = queue.documents().present().version();
      assertThat(
              queue
                  .documents()
                  .replace(
                      new ClusterDocuments.Change(version, yaml, "test", "", Map.of()), TIMEOUT))
          .isPresent();
      Await.until(
          TIMEOUT,
          "the quota applies",
          () -> queue.assignment().filter(now -> now.version() > version).isPresent());
      try (QuotaMonitor monitor = new QuotaMonitor(queue, InstantSource.system())) {
        monitor.start();
        for (int i = 0; i < LIMIT / 2; i++) {
          queue.charge("shop", Set.of(), 1, 1);
        }
        assertThat(events(queue)).isEmpty();
        for (int i = LIMIT / 2; i < LIMIT; i++) {
          queue.charge("shop", Set.of(), 1, 1);
        }
        Await.until(TIMEOUT, "the first event", () -> events(queue).size() == 1);
        assertRefused(queue);
        Await.until(TIMEOUT, "the second event", () -> events(queue).size() == 2);
      }
      try (QuotaMonitor next = new QuotaMonitor(queue, InstantSource.system())) {
        next.start();
        assertRefused(queue);
        queue.charge("other", Set.of(), LIMIT, 1);
        for (int i = 1; i < LIMIT; i++) {
          queue.charge("other", Set.of(), 1, 1);
        }
        Await.until(TIMEOUT, "the event of another account", () -> events(queue).size() == 3);
      }
      assertThat(events(queue))
          .extracting(AddClusterEvent::getKind)
          .containsExactly(
              ClusterEventKind.QUOTA_NEARLY_USED,
              ClusterEventKind.QUOTA_EXCEEDED,
              ClusterEventKind.QUOTA_NEARLY_USED);
      AddClusterEvent nearly = events(queue).getFirst();
      assertThat(nearly.getAccount()).isEqualTo("shop");
      assertThat(nearly.getText()).isEqualTo("80 % of the quota of 40 messages per day are used");
      assertThat(nearly.getUntilMillis() % Duration.ofDays(1).toMillis()).isZero();
    }
  }
}
