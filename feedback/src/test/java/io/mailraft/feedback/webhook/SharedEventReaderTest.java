package io.mailraft.feedback.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.config.hook.EventFilter;
import io.mailraft.config.hook.SecretHeaders;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.query.StreamPage;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.queue.submit.Upload;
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
        Optional.empty());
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
