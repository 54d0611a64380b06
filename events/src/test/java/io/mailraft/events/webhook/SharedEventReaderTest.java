package io.mailraft.events.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.config.hook.EventFilter;
import io.mailraft.config.hook.SecretHeaders;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.demo.cluster.Await;
import io.mailraft.events.format.EventJson;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.query.StreamPage;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.queue.submit.Upload;
import io.mailraft.runtime.flow.AccountIds;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The shared reader of events with a real queue of several shards. */
@InTier(Tier.CLUSTER)
class SharedEventReaderTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final AtomicInteger reads = new AtomicInteger();

  private static WebhookConfig endpoint(String... accounts) {
    return endpoint(Optional.empty(), accounts);
  }

  private static WebhookConfig ofAccount(String id) {
    return endpoint(Optional.of(new WebhookConfig.Owner(id, TIMEOUT, 0, 0)), AccountIds.name(id));
  }

  private static WebhookConfig endpoint(Optional<WebhookConfig.Owner> owner, String... accounts) {
    return new WebhookConfig(
        "w",
        URI.create("https://example.com/"),
        List.of(),
        WebhookConfig.Format.STANDARD,
        new EventFilter(List.of(), List.of(), List.of(accounts), List.of()),
        1,
        1,
        TIMEOUT,
        List.of(),
        SecretHeaders.NONE,
        List.of(),
        owner);
  }

  private static List<MessageId> submit(Queue queue, int count) throws Exception {
    List<MessageId> ids = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      try (Upload upload = queue.begin()) {
        upload.write(ByteBuffer.wrap("Subject: x\r\n\r\nx\r\n".getBytes(StandardCharsets.UTF_8)));
        upload.commit(
            Envelope.newBuilder().setUser("ann").setAcceptedMillis(upload.id().millis()).build(),
            List.of(
                Recipient.newBuilder()
                    .setSeq(1)
                    .setAddress("ada@example.net")
                    .setZone("default")
                    .setDomain("example.net")
                    .build()));
        ids.add(upload.id());
      }
    }
    return ids;
  }

  /** Reads to the end of the stream, which must have exactly these messages. */
  private static void expect(SharedEventReader.Subscription subscription, List<MessageId> expected)
      throws Exception {
    List<MessageId> found = new ArrayList<>();
    StreamPage page;
    do {
      page = subscription.next(found.size() < expected.size() ? TIMEOUT : Duration.ZERO);
      page.events().forEach(item -> found.add(item.event().message().id()));
    } while (!page.idle());
    assertThat(found).containsExactlyInAnyOrderElementsOf(expected);
  }

  @Test
  void an_endpoint_that_is_behind_reads_the_database_until_it_has_caught_up(@TempDir Path directory)
      throws Exception {
    try (Queue queue = LoneQueue.start(directory, 3);
        SharedEventReader reader =
            new SharedEventReader(queue.history(), Instant::now, reads::addAndGet, 10_000)) {
      reader.start();
      EventCursor start = queue.history().now();
      try (SharedEventReader.Subscription fast = reader.subscribe(endpoint(), start);
          SharedEventReader.Subscription slow = reader.subscribe(endpoint("ann"), start)) {
        List<MessageId> all = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
          List<MessageId> next = submit(queue, 3);
          expect(fast, next);
          all.addAll(next);
        }
        assertThat(all.stream().map(MessageId::shard).distinct()).hasSizeGreaterThan(1);
        assertThat(reads).hasValue(all.size());

        expect(slow, all);
        assertThat(reads).hasValue(2 * all.size());

        try (SharedEventReader.Subscription late =
            reader.subscribe(endpoint(), queue.history().now())) {
          List<MessageId> last = submit(queue, 2);
          for (SharedEventReader.Subscription subscription : List.of(fast, slow, late)) {
            expect(subscription, last);
          }
          assertThat(reads).hasValue(2 * all.size() + last.size());
        }
      }
    }
  }

  private static void addEvents(Queue queue, String account, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      queue.addClusterEvent(
          AddClusterEvent.newBuilder()
              .setKind(ClusterEventKind.LATE_UNSUBSCRIBE)
              .setAccountId(account)
              .setText("x".repeat(1_000))
              .build());
    }
  }

  /** Events and gaps that an endpoint gets up to the end of the stream. */
  private record Received(int events, int gaps) {}

  private static Received read(
      Queue queue, SharedEventReader reader, WebhookConfig endpoint, EventCursor start)
      throws Exception {
    EventCursor end = queue.history().lowestAt(Instant.now().plus(Duration.ofHours(1)));
    Received received = new Received(0, 0);
    try (EventBatchReader batches =
        new EventBatchReader(
            queue.history(),
            reader,
            new EventJson(queue::cluster),
            endpoint,
            start,
            0,
            Optional.empty())) {
      WebhookBatch batch;
      do {
        batch = batches.next(Duration.ofMillis(100));
        received =
            new Received(
                received.events() + batch.entries().size(),
                received.gaps() + (batch.lost().isPresent() ? 1 : 0));
      } while (!batch.end().hasReached(end));
    }
    return received;
  }

  @Test
  void i15_only_endpoints_that_have_lost_events_get_a_gap(@TempDir Path directory)
      throws Exception {
    try (Queue queue = LoneQueue.start(directory, 1, 32 << 10)) {
      EventCursor start = queue.history().now();
      addEvents(queue, "small:1", 3);
      addEvents(queue, "large:1", 50);
      Await.until(TIMEOUT, "events are deleted", () -> queue.history().deletedUntil().isPresent());
      // The first reader has the events in memory. With the second, endpoints read the database.
      for (Duration ahead : List.of(Duration.ZERO, Duration.ofHours(1))) {
        try (SharedEventReader reader =
            new SharedEventReader(
                queue.history(), () -> Instant.now().plus(ahead), reads::addAndGet, 1 << 20)) {
          reader.start();
          reads.set(0);
          assertThat(read(queue, reader, ofAccount("small:1"), start))
              .isEqualTo(new Received(3, 0));
          if (ahead.isPositive()) {
            assertThat(reads).as("the events of others are not read").hasValue(3);
          }
          assertThat(read(queue, reader, endpoint("small"), start)).isEqualTo(new Received(3, 0));
          for (WebhookConfig loser : List.of(ofAccount("large:1"), endpoint("large"), endpoint())) {
            Received received = read(queue, reader, loser, start);
            assertThat(received.gaps()).isPositive();
            assertThat(received.events()).isBetween(20, 52);
          }
        }
      }
    }
  }

  @Test
  void an_endpoint_shares_the_reads_although_some_shards_have_no_new_events(@TempDir Path directory)
      throws Exception {
    try (Queue queue = LoneQueue.start(directory, 3);
        SharedEventReader reader =
            new SharedEventReader(
                queue.history(),
                () -> Instant.now().plus(Duration.ofHours(1)),
                reads::addAndGet,
                1 << 20)) {
      EventCursor start = queue.history().now();
      List<MessageId> old = submit(queue, 6);
      reader.start();
      try (SharedEventReader.Subscription subscription = reader.subscribe(endpoint(), start)) {
        expect(subscription, old);
        expect(subscription, submit(queue, 1));
        assertThat(reads).hasValue(old.size() + 1);
      }
    }
  }
}
