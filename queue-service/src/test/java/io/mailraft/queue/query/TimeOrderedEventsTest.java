package io.mailraft.queue.query;

import static io.mailraft.queue.QueueCluster.body;
import static io.mailraft.queue.QueueCluster.recipients;
import static io.mailraft.replication.TestTimeout.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.stored.EventKind;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.Sink.Manner;
import io.mailraft.queue.model.MessageEvent;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.query.TimeOrderedEvents.Item;
import io.mailraft.queue.query.TimeOrderedEvents.Place;
import io.mailraft.queue.query.TimeOrderedEvents.Range;
import io.mailraft.queue.submit.Upload;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Events of all shards in the order of time. */
@InTier(Tier.CLUSTER)
class TimeOrderedEventsTest {
  private static final OwnerFilter BLOG = OwnerFilter.of("blog");
  private static final Predicate<MessageEvent> DELIVERED =
      event -> event.what().getKind() == EventKind.EVENT_DELIVERED;

  @TempDir private Path directory;

  private static MessageId submit(Queue queue, String account, int recipients)
      throws QueueException {
    try (Upload upload = queue.begin()) {
      upload.write(ByteBuffer.wrap(body(100)));
      upload.commit(Envelope.newBuilder().setUser(account).build(), recipients(recipients));
      return upload.id();
    }
  }

  private static void awaitEnd(Queue queue, List<MessageId> ids) {
    await(
        "the end of all messages",
        () ->
            ids.stream()
                .allMatch(id ->
                    queue
                        .history()
                        .message(id)
                        .filter(found -> found.endedMillis().isPresent())
                        .isPresent()));
  }

  /** Returns a time after all events so far. */
  private static long later(QueueCluster cluster) {
    cluster.skip(Duration.ofMillis(5));
    return cluster.now().toEpochMilli();
  }

  /** Reads the deliveries up to the first empty page, with another node for each page. */
  private static List<Item> deliveries(List<Queue> nodes, long endMillis, boolean ascending)
      throws QueueException {
    TimeOrderedEvents events = new TimeOrderedEvents(Duration.ofMinutes(1));
    List<Item> items = new ArrayList<>();
    for (int pages = 0; ; pages++) {
      Queue node = nodes.get(pages % nodes.size());
      Place end = Place.before(node.freshness().catchUpTo(endMillis));
      Place first = ascending ? Place.before(0) : end;
      Range range =
          new Range(
              items.isEmpty() ? first : items.getLast().place(),
              ascending ? end : Place.before(0),
              ascending);
      List<Item> page = events.page(node.history(BLOG), range, DELIVERED, 37).orElseThrow();
      if (page.isEmpty()) {
        return items;
      }
      items.addAll(page);
    }
  }

  @Test
  void pages_have_each_event_once_after_leader_changes_and_on_a_node_that_was_behind()
      throws Exception {
    // With four nodes, each shard has a node that reads from the replicas of others.
    try (QueueCluster cluster = new QueueCluster(directory, 4, 3).replicas(3)) {
      cluster.startAll().running().forEach(node -> cluster.sink(node).manner(Manner.DELIVER));
      String stopped = cluster.leader("shard-0");
      Queue queue = cluster.queue(cluster.notLeading("shard-0"));
      List<MessageId> ids = new ArrayList<>();
      for (int i = 0; i < 12 || ids.stream().map(MessageId::shard).distinct().count() < 3; i++) {
        if (i == 6) {
          awaitEnd(queue, ids);
          cluster.stop(stopped);
        }
        // A node prefers the shards that it leads.
        Queue leader = cluster.queue(cluster.leader("shard-" + i % 3));
        ids.add(submit(leader, "blog", 150));
        var _ = submit(leader, "bank", 20);
      }
      awaitEnd(queue, ids);
      long end = later(cluster);
      Queue behind = cluster.start(stopped);

      List<Item> items = deliveries(List.of(behind), end, true);

      assertThat(items)
          .extracting(item -> item.event().message().id() + "/" + item.event().what().getSeq())
          .doesNotHaveDuplicates()
          .hasSize(ids.size() * 150);
      assertThat(items).extracting(item -> item.event().what().getStampMillis()).isSorted();
      assertThat(items.stream().map(item -> item.place().shard()).distinct()).hasSize(3);
      assertThat(
              items.stream()
                  .collect(
                      Collectors.groupingBy(item -> item.place().millis(), Collectors.counting()))
                  .values())
          .as("events of one millisecond, which span pages")
          .anyMatch(count -> count > 37);
      List<Queue> all = cluster.running().stream().map(cluster::queue).toList();
      assertThat(deliveries(all, end, false))
          .extracting(Item::id)
          .containsExactlyElementsOf(items.reversed().stream().map(Item::id).toList());
    }
  }

  @Test
  void a_node_without_a_majority_answers_only_for_times_that_it_has_completely() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 2)) {
      cluster.startAll().running().forEach(node -> cluster.sink(node).manner(Manner.DELIVER));
      Queue queue = cluster.queue("n1");
      awaitEnd(queue, List.of(submit(queue, "blog", 3)));
      long complete = queue.freshness().catchUpTo(later(cluster));
      cluster.stop("n2");
      cluster.stop("n3");

      assertThat(deliveries(List.of(queue), complete, true)).hasSize(3);
      assertThatThrownBy(() -> deliveries(List.of(queue), later(cluster), true))
          .isInstanceOf(QueueException.class);
    }
  }

  @Test
  void i13_a_search_that_runs_out_of_time_has_no_page_and_continues_in_the_next_call()
      throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 2)) {
      Queue queue = cluster.startAll().queue("n1");
      cluster.sink("n1").manner(Manner.DELIVER);
      awaitEnd(queue, List.of(submit(queue, "blog", 500)));
      var _ = later(cluster);
      MessageId wanted = submit(queue, "blog", 1);
      awaitEnd(queue, List.of(wanted));
      Place end = Place.before(queue.freshness().catchUpTo(later(cluster)));
      Range range = new Range(Place.before(0), end, true);
      Predicate<MessageEvent> filter = DELIVERED.and(event -> event.message().id().equals(wanted));
      TimeOrderedEvents events = new TimeOrderedEvents(Duration.ZERO);

      List<Optional<List<Item>>> results = new ArrayList<>();
      for (int i = 0; i < 7; i++) {
        results.add(events.page(queue.history(BLOG), range, filter, 10));
      }

      assertThat(results.subList(0, 5)).allMatch(Optional::isEmpty);
      assertThat(results.subList(5, 7))
          .allSatisfy(page -> assertThat(page.orElseThrow()).hasSize(1));
      assertThat(events.page(queue.history(BLOG), range, DELIVERED, 10).orElseThrow())
          .as("another filter begins at the start")
          .hasSize(10);
    }
  }
}
