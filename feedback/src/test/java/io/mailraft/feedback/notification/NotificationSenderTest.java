package io.mailraft.feedback.notification;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.stored.EventKind;
import io.mailraft.api.stored.StoredEvent;
import io.mailraft.config.ConfigLoader;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.ingress.submission.ZoneChooser;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.Operation;
import io.mailraft.queue.model.OperationRequest;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.submit.Upload;
import io.mailraft.router.RoutingRule;
import io.mailraft.router.ZoneDecision;
import io.mailraft.runtime.task.PeriodicTasks;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Notifications of several shards. */
@InTier(Tier.CLUSTER)
class NotificationSenderTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int SHARDS = 4;
  private static final int MESSAGES = 80;

  @AutoClose private final PeriodicTasks tasks = new PeriodicTasks();

  /** Time that each notification takes, so that they overlap. */
  private static final Duration SLOW = Duration.ofMillis(500);

  @Test
  void i13_the_notifications_in_the_heap_do_not_grow_with_the_shards(@TempDir Path directory)
      throws Exception {
    AtomicInteger writing = new AtomicInteger();
    AtomicInteger peak = new AtomicInteger();
    ZoneChooser slow =
        _ -> {
          peak.accumulateAndGet(writing.incrementAndGet(), Math::max);
          LockSupport.parkNanos(SLOW.toNanos());
          writing.decrementAndGet();
          return (_, _) -> new ZoneDecision("default", RoutingRule.DEFAULT, "", List.of());
        };
    SimpleMeterRegistry metrics = new SimpleMeterRegistry();
    try (Queue queue = LoneQueue.start(directory, SHARDS);
        NotificationSender sender =
            new NotificationSender(
                queue,
                ConfigLoader.defaults(),
                slow,
                (_, _) -> false,
                (_, _, _) -> false,
                InstantSource.system(),
                metrics)) {
      Await.until(TIMEOUT, "the queue is ready", () -> queue.notReadyReason().isEmpty());
      for (int i = 0; i < MESSAGES; i++) {
        submitAndCancel(queue, "Subject: x\r\n\r\ntext\r\n");
      }
      sender.start(tasks);
      Await.until(
          TIMEOUT,
          "all notifications are stored",
          () -> metrics.counter("mailraft.notifications", "about", "failed").count() == MESSAGES);
    }
    assertThat(peak.get()).isLessThanOrEqualTo(NotificationSender.WRITERS_MAX);
  }

  @Test
  void a_message_whose_header_section_is_cut_is_not_returned_completely(@TempDir Path directory)
      throws Exception {
    // The limit is between CR and LF.
    String header = "Subject: x\r\nX-Long: ";
    header += "a".repeat(OriginalMessage.HEADER_BYTES_MAX - header.length() - 1) + "\r\n";
    try (Queue queue = LoneQueue.start(directory, 1);
        NotificationSender sender =
            new NotificationSender(
                queue,
                ConfigLoader.defaults(),
                _ -> (_, _) -> new ZoneDecision("default", RoutingRule.DEFAULT, "", List.of()),
                (_, _) -> false,
                (_, _, _) -> false,
                InstantSource.system(),
                new SimpleMeterRegistry())) {
      Await.until(TIMEOUT, "the queue is ready", () -> queue.notReadyReason().isEmpty());
      MessageId id = submitAndCancel(queue, header + "\r\nthe body\r\n");
      sender.start(tasks);
      Supplier<StoredEvent> last =
          () -> queue.history().events(id, "", 10).events().getLast().what();
      Await.until(
          TIMEOUT,
          "the notification is stored",
          () -> last.get().getKind() == EventKind.EVENT_NOTIFIED);
      byte[] content = queue.open(MessageId.of(last.get().getNotification())).next();
      assertThat(new String(content, US_ASCII))
          .contains("text/rfc822-headers\r\n\r\nSubject: x\r\n")
          .doesNotContain("the body");
    }
  }

  private static MessageId submitAndCancel(Queue queue, String content) throws QueueException {
    try (Upload upload = queue.begin()) {
      upload.write(ByteBuffer.wrap(content.getBytes(US_ASCII)));
      upload.commit(
          Envelope.newBuilder()
              .setSender("shop@example.com")
              .setNotify("FAILURE")
              .setReturned("FULL")
              .setAcceptedMillis(upload.id().millis())
              .build(),
          List.of(
              Recipient.newBuilder()
                  .setSeq(1)
                  .setAddress("ada@example.net")
                  .setZone("default")
                  .setDomain("example.net")
                  .build()));
      queue
          .operations(OwnerFilter.ALL)
          .apply(
              new OperationRequest(
                  Operation.CANCEL, "cancelled by the test", "", "", true, Optional.empty()),
              upload.id(),
              0,
              _ -> {});
      return upload.id();
    }
  }
}
