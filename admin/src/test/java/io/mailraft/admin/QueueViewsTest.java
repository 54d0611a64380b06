package io.mailraft.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.mailraft.api.admin.QueueRow;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.admin.SummarizeQueueRequest;
import io.mailraft.api.admin.SummarizeQueueResponse;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.submit.Upload;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Views of a queue that nothing delivers. */
@InTier(Tier.CLUSTER)
@RunsAlone
class QueueViewsTest {
  private static final Duration LIMIT = Duration.ofMillis(300);
  private static final Duration SCAN_MAX = Duration.ofMinutes(2);
  private static final int DOMAINS = 3_000;

  private static void submit(Queue queue, int message, int recipients) throws QueueException {
    List<Recipient> all =
        IntStream.rangeClosed(1, recipients)
            .mapToObj(seq -> {
              // Every second delivery goes to the same domain.
              int number = message * recipients + seq;
              String domain = number % 2 == 0 ? "big.example" : "d" + number % DOMAINS + ".example";
              return Recipient.newBuilder()
                  .setSeq(seq)
                  .setAddress("r" + seq + "@" + domain)
                  .setZone(message % 4 == 0 ? "news" : "bulk")
                  .setDomain(domain)
                  .build();
            })
            .toList();
    try (Upload upload = queue.begin()) {
      upload.write(ByteBuffer.wrap(new byte[100]));
      upload.commit(
          Envelope.newBuilder()
              .setSender("shop@example.com")
              .setUser(message % 4 == 0 ? "press" : "shop")
              .setSubject("Message " + message)
              .build(),
          all);
    }
  }

  private static void fill(Queue queue, int messages, int recipients) throws Exception {
    try (ExecutorService clients = Executors.newFixedThreadPool(50, Thread.ofVirtual().factory())) {
      List<Future<?>> submitted = new ArrayList<>();
      for (int i = 0; i < messages; i++) {
        int message = i;
        submitted.add(
            clients.submit(() -> {
              submit(queue, message, recipients);
              return null;
            }));
      }
      for (Future<?> one : submitted) {
        one.get();
      }
    }
  }

  /**
   * Requests a view three times. The fastest answer counts, because the first one also loads
   * classes.
   */
  private static SummarizeQueueResponse view(
      QueueViews views, SummarizeQueueRequest.Builder request) throws InterruptedException {
    SummarizeQueueResponse view = SummarizeQueueResponse.getDefaultInstance();
    long fastest = Long.MAX_VALUE;
    for (int i = 0; i < 3; i++) {
      long start = System.nanoTime();
      view = views.summarize(request.build());
      fastest = Math.min(fastest, System.nanoTime() - start);
    }
    assertThat(Duration.ofNanos(fastest)).as("%s", request).isLessThan(LIMIT);
    return view;
  }

  private static SummarizeQueueRequest.Builder by(String property) {
    return SummarizeQueueRequest.newBuilder().setBy(property);
  }

  private static SummarizeQueueResponse counted(
      QueueViews views, SummarizeQueueRequest.Builder request) throws Exception {
    List<SummarizeQueueResponse> last = new ArrayList<>();
    Await.until(
        SCAN_MAX,
        "the end of the scan",
        () -> {
          last.add(view(views, request));
          return last.getLast().getCountedMillis() > 0;
        });
    return last.getLast();
  }

  private static void check(Queue queue, int messages, int recipients) throws Exception {
    fill(queue, messages, recipients);
    long all = (long) messages * recipients;
    QueueViews views = new QueueViews(queue);
    SummarizeQueueResponse domains = view(views, by("domain").setLimit(10));
    assertThat(domains.getTotal().getQueued()).isEqualTo(all);
    assertThat(domains.getRowsCount()).isEqualTo(10);
    assertThat(domains.getRows(0).getName()).isEqualTo("big.example");
    assertThat(domains.getRows(0).getQueued()).isEqualTo(all / 2);
    assertThat(view(views, by("zone").setState("queued")).getRowsList())
        .extracting(QueueRow::getName, QueueRow::getQueued)
        .containsExactly(tuple("bulk", all * 3 / 4), tuple("news", all / 4));
    assertThat(view(views, by("domain").setState("held")).getRowsCount()).isZero();
    assertThat(view(views, by("domain").setZone("news")).getRows(0).getQueued()).isEqualTo(all / 8);
    SummarizeQueueResponse aged = counted(views, by("domain"));
    assertThat(aged.getRows(0).getAgesList().stream().mapToLong(Long::longValue).sum())
        .isEqualTo(all / 2);
    assertThat(aged.getRows(0).getOldestMillis()).isPositive();
    assertThat(counted(views, by("account")).getRowsList())
        .extracting(QueueRow::getName, QueueRow::getQueued)
        .containsExactly(tuple("shop", all * 3 / 4), tuple("press", all / 4));
    SummarizeQueueResponse selected =
        counted(views, by("zone").setSelection(Selection.newBuilder().addAccounts("press")));
    assertThat(selected.getTotal().getQueued()).isEqualTo(all / 4);
    assertThat(selected.getRowsList()).extracting(QueueRow::getName).containsExactly("news");
  }

  @Test
  void views_of_zones_and_domains_are_exact_and_fast(@TempDir Path directory) throws Exception {
    try (Queue queue = LoneQueue.start(directory)) {
      check(queue, 40, 500);
      QueueViews views = new QueueViews(queue);
      assertThatThrownBy(() -> views.summarize(by("size").build()))
          .hasMessage("by: unknown value 'size'; expected zone, domain, receiver, source, account");
      assertThatThrownBy(() -> views.summarize(by("zone").setState("delivered").build()))
          .hasMessageStartingWith("state: unknown value 'delivered'");
      assertThatThrownBy(() -> views.summarize(by("zone").setLimit(1_001).build()))
          .hasMessage("limit: 1001 is not in 1 to 1000");
    }
  }

  @Test
  void mail_that_arrives_after_a_scan_of_an_empty_queue_is_not_missed(@TempDir Path directory)
      throws Exception {
    try (Queue queue = LoneQueue.start(directory)) {
      QueueViews views = new QueueViews(queue);
      assertThat(counted(views, by("account")).getRowsCount()).isZero();
      submit(queue, 1, 5);
      SummarizeQueueResponse view = views.summarize(by("account").build());
      assertThat(view.getTotal().getQueued()).isEqualTo(5);
      assertThat(view.getCountedMillis() == 0 || view.getRowsCount() == 1)
          .as("still counting, or counted: %s", view)
          .isTrue();
      assertThat(counted(views, by("account")).getRows(0).getQueued()).isEqualTo(5);
    }
  }

  @Test
  @InTier(Tier.VOLUME)
  void views_take_300_ms_with_a_million_deliveries(@TempDir Path directory) throws Exception {
    try (Queue queue = LoneQueue.start(directory)) {
      check(queue, 100_000, 10);
    }
  }
}
