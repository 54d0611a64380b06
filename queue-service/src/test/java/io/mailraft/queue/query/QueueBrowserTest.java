package io.mailraft.queue.query;

import static io.mailraft.queue.QueueCluster.ZONE;
import static io.mailraft.queue.QueueCluster.body;
import static io.mailraft.queue.QueueCluster.submit;
import static io.mailraft.replication.TestTimeout.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.mailraft.api.stored.DeliveryState;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.Sink.Manner;
import io.mailraft.queue.model.DeliveryPage;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.Operation;
import io.mailraft.queue.model.OperationRequest;
import io.mailraft.queue.operation.MessageOperations;
import io.mailraft.queue.operation.MessageOperations.Result;
import io.mailraft.queue.query.QueueBrowser.State;
import io.mailraft.queue.shard.row.DeliveryCounts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Lists of the queue's content, and operations for single deliveries. */
@InTier(Tier.CLUSTER)
class QueueBrowserTest {
  @TempDir private Path directory;

  private static String name(ListedDelivery listed) {
    return listed.id() + "." + listed.seq();
  }

  private static List<String> names(DeliveryPage page) {
    return page.rows().stream().map(QueueBrowserTest::name).toList();
  }

  /** Returns all rows of a list, from pages for each of which a limited number of rows is read. */
  private static List<String> all(
      QueueBrowser browser, State state, String zone, String begin, int limit, int rowsMax) {
    List<String> rows = new ArrayList<>();
    Optional<String> start = Optional.of(begin);
    while (start.isPresent()) {
      DeliveryPage page = browser.page(state, zone, start.get(), limit, rowsMax);
      assertThat(page.rows().size()).isLessThanOrEqualTo(Math.min(limit, rowsMax));
      rows.addAll(names(page));
      start = page.next();
    }
    return rows;
  }

  @Test
  void pages_of_any_size_contain_all_rows_once() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 2)) {
      Queue queue = cluster.startAll().queue("n1");
      QueueBrowser browser = queue.browser();
      queue.setZoneDemand(ZONE, 6);
      Set<String> all = new HashSet<>();
      for (int i = 0; i < 5; i++) {
        MessageId id = submit(queue, body(100), 5);
        for (int seq = 1; seq <= 5; seq++) {
          all.add(id + "." + seq);
        }
      }
      // Because of the earlier demand, more than 6 deliveries may be claimed. The test needs lists
      // that no longer change, whatever they contain.
      long[] last = {0, System.nanoTime()};
      await(
          "claims",
          () -> {
            long claimed = browser.zone(ZONE).claimed();
            if (claimed != last[0]) {
              last[0] = claimed;
              last[1] = System.nanoTime();
            }
            return claimed >= 6 && System.nanoTime() - last[1] > 500_000_000;
          });
      for (int rowsMax : new int[] {1, 4, 1000}) {
        for (int limit : new int[] {1, 2, 7, 24, 25, 26, 1000}) {
          List<String> rows = all(browser, State.ACTIVE, ZONE, "", limit, rowsMax);
          assertThat(new LinkedHashSet<>(rows))
              .as("limit %d, rowsMax %d", limit, rowsMax)
              .isEqualTo(all)
              .hasSameSizeAs(rows);
          assertThat(all(browser, State.ACTIVE, ZONE, "20", limit, rowsMax))
              .isEqualTo(rows.subList(20, 25));
        }
      }
      assertThat(names(browser.page(State.ACTIVE, ZONE, "20", 3))).hasSize(3);
      assertThat(browser.page(State.ACTIVE, ZONE, "25", 10).rows()).isEmpty();
      assertThat(browser.page(State.ACTIVE, "other", "", 10).rows()).isEmpty();
      assertThat(browser.page(State.DEFERRED, ZONE, "", 10).rows()).isEmpty();
      assertThat(browser.domains(ZONE, "", 3)).hasSize(3);
      Map<String, DeliveryCounts> domains = browser.domains(ZONE, "", 1000);
      assertThat(domains.values().stream().mapToLong(QueueBrowserTest::total).sum()).isEqualTo(25);
      domains.forEach((domain, counts) -> assertThat(browser.domain(domain)).isEqualTo(counts));
      String second = domains.keySet().stream().skip(1).findFirst().orElseThrow();
      assertThat(browser.domains(ZONE, domains.keySet().iterator().next(), 1))
          .containsOnlyKeys(second);
      assertThat(browser.domain("nowhere.example")).isEqualTo(DeliveryCounts.ZERO);
    }
  }

  private static long total(DeliveryCounts counts) {
    return counts.queued() + counts.claimed() + counts.deferred() + counts.held();
  }

  @Test
  void an_invalid_start_is_rejected() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      QueueBrowser browser = cluster.startAll().queue("n1").browser();
      for (String start :
          List.of(
              "x",
              "-1",
              "1.5",
              "s0x",
              "s1cAAAA",
              "s0d",
              "999999999999999999",
              "s0c=",
              "s999q",
              "s0q~",
              "s0q~999999999999")) {
        assertThatThrownBy(() -> browser.page(State.ACTIVE, ZONE, start, 10))
            .as(start)
            .isInstanceOf(IllegalArgumentException.class)
            .hasMessageContaining("start");
      }
    }
  }

  @Test
  void deferred_deliveries_are_listed_with_their_reply_and_can_be_retried_or_cancelled()
      throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1)) {
      Queue queue = cluster.startAll().queue("n1");
      for (String node : cluster.peers().keySet()) {
        cluster.sink(node).manner(Manner.DEFER);
      }
      MessageId id = submit(queue, body(10), 3);
      for (String node : cluster.peers().keySet()) {
        QueueBrowser browser = cluster.queue(node).browser();
        await("deferral", () -> browser.page(State.DEFERRED, ZONE, "", 10).rows().size() == 3);
        assertThat(browser.page(State.DEFERRED, ZONE, "", 10).rows())
            .allSatisfy(row -> {
              assertThat(row.id()).isEqualTo(id);
              assertThat(row.claimed()).isFalse();
              assertThat(row.delivery().getState()).isEqualTo(DeliveryState.DELIVERY_DEFERRED);
              assertThat(row.delivery().getReply()).isNotEmpty();
            })
            .hasSize(3);
        // Rows of other zones are read and skipped.
        DeliveryPage none = browser.page(State.DEFERRED, "rare", "", 10, 2);
        assertThat(none.rows()).isEmpty();
        assertThat(none.next()).isPresent();
        assertThat(all(browser, State.DEFERRED, "rare", "", 10, 2)).isEmpty();
        assertThat(browser.page(State.DEFERRED, "rare", "", 10).next()).isEmpty();
        assertThat(all(browser, State.DEFERRED, ZONE, "1", 10, 1)).hasSize(2);
        assertThat(browser.message(id).orElseThrow().recipients()).isEqualTo(3);
        assertThat(browser.deliveries(id, 2, 10))
            .extracting(ListedDelivery::seq)
            .containsExactly(2, 3);
      }
      MessageOperations operations = cluster.queue("n2").operations();
      assertThat(operations.cancel(id, 1, "n2 wants it so")).isEqualTo(Result.DONE);
      assertThat(operations.cancel(id, 1, "again")).isEqualTo(Result.UNKNOWN);
      assertThat(operations.cancel(id, 4, "there is none")).isEqualTo(Result.UNKNOWN);
      assertThat(operations.retry(id, 0, "there is none")).isEqualTo(Result.UNKNOWN);
      assertThat(operations.retry(new MessageId(1, 0), 1, "there is none"))
          .isEqualTo(Result.UNKNOWN);
      assertThat(operations.retry(new MessageId(1, 9), 1, "no shard")).isEqualTo(Result.UNKNOWN);
      for (String node : cluster.peers().keySet()) {
        cluster.sink(node).manner(Manner.ATTEMPT);
      }
      assertThat(operations.retry(id, 2, "n2 wants it so")).isEqualTo(Result.DONE);
      QueueBrowser browser = cluster.queue("n2").browser();
      await("a claim", () -> browser.zone(ZONE).claimed() == 1);
      assertThat(operations.cancel(id, 2, "too late")).isEqualTo(Result.PENDING);
      assertThat(operations.retry(id, 2, "it is being sent")).isEqualTo(Result.ACTIVE);
      assertThat(browser.deliveries(id, 1, 10))
          .extracting(row -> row.delivery().getState(), ListedDelivery::claimed)
          .containsExactly(
              tuple(DeliveryState.END_CANCELLED, false),
              tuple(DeliveryState.QUEUED, true),
              tuple(DeliveryState.DELIVERY_DEFERRED, false));
      assertThat(operations.cancel(id, 3, "n2 wants it so")).isEqualTo(Result.DONE);
      await("only the claimed one is left", () -> total(browser.zone(ZONE)) == 1);
    }
  }

  @Test
  void deliveries_are_held_released_moved_and_bounced_through_any_node() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1)) {
      Queue queue = cluster.startAll().queue("n1");
      for (String node : cluster.peers().keySet()) {
        cluster.sink(node).manner(Manner.DEFER);
      }
      MessageId id = submit(queue, body(10), 3);
      QueueBrowser browser = cluster.queue("n2").browser();
      await("deferral", () -> browser.zone(ZONE).deferred() == 3);
      MessageOperations operations = cluster.queue("n2").operations();
      assertThat(
              operations.apply(new OperationRequest(Operation.RELEASE, "nothing is held"), id, 0))
          .extracting(MessageOperations.Changed::result)
          .containsExactly(Result.OTHER, Result.OTHER, Result.OTHER);
      assertThat(operations.apply(new OperationRequest(Operation.HOLD, "held by ann: why"), id, 2))
          .extracting(MessageOperations.Changed::result)
          .containsExactly(Result.DONE);
      assertThat(
              operations.apply(
                  new OperationRequest(Operation.CANCEL, "cancelled by ann: why"), id, 3))
          .extracting(MessageOperations.Changed::result)
          .containsExactly(Result.DONE);
      List<MessageOperations.Changed> all =
          operations.apply(new OperationRequest(Operation.HOLD, "held by bob: all"), id, 0);
      assertThat(all)
          .extracting(MessageOperations.Changed::result)
          .containsExactly(Result.DONE, Result.DONE, Result.ENDED);
      assertThat(all)
          .extracting(one -> one.row().delivery().getHeldReason())
          .containsExactly("held by bob: all", "held by ann: why", "");
      String lastReply = all.getFirst().row().delivery().getReply();
      assertThat(lastReply).isNotEmpty().doesNotContain("held by");
      assertThat(all.getLast().row().delivery().getReply()).isEqualTo("cancelled by ann: why");
      assertThat(all.getFirst().row().delivery().getHeldMillis()).isPositive();
      assertThat(operations.apply(new OperationRequest(Operation.RETRY, "leaves held mail"), id, 0))
          .extracting(MessageOperations.Changed::result)
          .containsExactly(Result.HELD, Result.HELD, Result.ENDED);
      for (String zone : List.of("other", ZONE)) {
        assertThat(
                operations.apply(
                    new OperationRequest(
                        Operation.MOVE, "moved", zone, "", false, Optional.empty()),
                    id,
                    0))
            .extracting(MessageOperations.Changed::result, one -> one.row().delivery().getZone())
            .containsExactly(
                tuple(Result.DONE, zone), tuple(Result.DONE, zone), tuple(Result.ENDED, ZONE));
      }
      MessageId unwanted = submit(queue, body(10), 1);
      await("deferral", () -> browser.zone(ZONE).deferred() == 1);
      assertThat(
              operations.apply(
                  new OperationRequest(
                      Operation.BOUNCE, "bounced", "", "Closed", false, Optional.empty()),
                  unwanted,
                  0))
          .extracting(MessageOperations.Changed::result, one -> one.row().delivery().getReply())
          .containsExactly(tuple(Result.DONE, "554 5.7.1 Closed"));
      assertThat(browser.zone(ZONE).held()).isEqualTo(2);
      for (String node : cluster.peers().keySet()) {
        cluster.sink(node).manner(Manner.ATTEMPT);
      }
      assertThat(operations.apply(new OperationRequest(Operation.RELEASE, "released"), id, 0))
          .extracting(MessageOperations.Changed::result)
          .containsExactly(Result.DONE, Result.DONE, Result.ENDED);
      await("claims", () -> browser.zone(ZONE).claimed() == 2);
      assertThat(operations.apply(new OperationRequest(Operation.HOLD, "too late"), id, 0))
          .extracting(MessageOperations.Changed::result)
          .containsExactly(Result.PENDING, Result.PENDING, Result.ENDED);
      assertThat(
              operations.apply(
                  new OperationRequest(Operation.HOLD, "there is none"), new MessageId(1, 0), 0))
          .isEmpty();
    }
  }

  @Test
  void an_accepted_message_is_found_on_every_node_immediately() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1)) {
      Queue queue = cluster.startAll().queue("n1");
      for (int i = 0; i < 20; i++) {
        MessageId id = submit(queue, body(10), 1);
        for (String node : cluster.peers().keySet()) {
          assertThat(cluster.queue(node).browser().message(id))
              .as("%s on %s", id, node)
              .isPresent();
        }
      }
      assertThat(queue.browser().message(new MessageId(1, 0))).isEmpty();
      assertThat(queue.browser().message(new MessageId(1, 7))).isEmpty();
    }
  }
}
