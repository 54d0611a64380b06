package io.mailraft.queue.query;

import static io.mailraft.queue.QueueCluster.ZONE;
import static io.mailraft.queue.QueueCluster.body;
import static io.mailraft.queue.QueueCluster.recipients;
import static io.mailraft.replication.TestTimeout.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.mailraft.api.admin.GroupRepliesRequest;
import io.mailraft.api.admin.GroupRepliesResponse;
import io.mailraft.api.log.AddReport;
import io.mailraft.api.log.Attempt;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.OutcomeKind;
import io.mailraft.api.log.Outcomes;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.log.ReportKind;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.api.stored.EventKind;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.Sink.Manner;
import io.mailraft.queue.model.EventPage;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageEvent;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessagePage;
import io.mailraft.queue.model.MessageSummary;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.MessageOperations;
import io.mailraft.queue.query.MessageQuery.State;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.queue.shard.Shard;
import io.mailraft.queue.submit.Upload;
import io.mailraft.replication.TestTimeout;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Timelines, search and the event stream. */
@InTier(Tier.CLUSTER)
class MessageHistoryTest {
  private static final MessageQuery ALL =
      new MessageQuery(
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          List.of(),
          Optional.empty(),
          Optional.empty(),
          0,
          MessageQuery.MILLIS_END);

  private static final ReplyCategory NONE = ReplyCategory.REPLY_CATEGORY_UNSPECIFIED;
  private static final Duration SHORT = Duration.ofMillis(20);

  @TempDir private Path directory;

  private static MessageId submit(Queue queue, int recipients, String sender, String... tags)
      throws QueueException {
    try (Upload upload = queue.begin()) {
      upload.write(ByteBuffer.wrap(body(100)));
      upload.commit(
          Envelope.newBuilder()
              .setSender(sender)
              .setNode("n1")
              .setOrigin("192.0.2.1")
              .setAcceptedMillis(upload.id().millis())
              .setMetadata("{\"order\":7}")
              .addAllTags(List.of(tags))
              .build(),
          recipients(recipients));
      return upload.id();
    }
  }

  private static MessageQuery to(String recipient) {
    return new MessageQuery(
        Optional.of(recipient),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        Optional.empty(),
        Optional.empty(),
        0,
        MessageQuery.MILLIS_END);
  }

  private static MessageQuery from(String sender) {
    return new MessageQuery(
        Optional.empty(),
        Optional.of(sender),
        Optional.empty(),
        List.of(),
        Optional.empty(),
        Optional.empty(),
        0,
        MessageQuery.MILLIS_END);
  }

  private static MessageQuery in(String zone, State state) {
    return new MessageQuery(
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        Optional.of(zone),
        Optional.of(state),
        0,
        MessageQuery.MILLIS_END);
  }

  private static MessageQuery tagged(String tag, long fromMillis, long toMillis) {
    return new MessageQuery(
        Optional.empty(),
        Optional.empty(),
        Optional.of(tag),
        List.of(),
        Optional.empty(),
        Optional.empty(),
        fromMillis,
        toMillis);
  }

  private static List<MessageId> all(MessageHistory history, MessageQuery query, int limit) {
    List<MessageId> found = new ArrayList<>();
    Optional<MessageId> next = Optional.empty();
    do {
      MessagePage page = history.search(query, next, limit);
      assertThat(page.messages()).hasSizeLessThanOrEqualTo(limit);
      page.messages().forEach(match -> found.add(match.message().id()));
      next = page.next();
    } while (next.isPresent());
    return found;
  }

  private static List<String> read(EventStream stream, int count) throws Exception {
    List<String> seen = new ArrayList<>();
    long end = System.nanoTime() + TestTimeout.MAX.toNanos();
    while (seen.size() < count && System.nanoTime() < end) {
      stream.next(3, SHORT).events().forEach(item -> seen.add(name(item)));
    }
    return seen;
  }

  private static String name(StreamPage.Item item) {
    return item.event().message().id()
        + "/"
        + item.event().position()
        + " "
        + item.event().what().getKind()
        + " "
        + item.event().recipient();
  }

  private static MessageId submit(Queue queue, Envelope envelope) throws QueueException {
    try (Upload upload = queue.begin()) {
      upload.write(ByteBuffer.wrap(body(100)));
      return upload.commit(envelope, recipients(1));
    }
  }

  @Test
  void i13_large_rows_are_refused_or_shortened_and_pages_end_early() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      Queue queue = cluster.startAll().queue("n1");
      cluster.sink("n1").manner(Manner.DELIVER);
      Envelope.Builder envelope = Envelope.newBuilder().setSender("shop@example.com");
      assertThatThrownBy(() -> submit(queue, envelope.setHelo("x".repeat(17_000)).build()))
          .isInstanceOfSatisfying(
              QueueException.class, refused -> assertThat(refused.reason().code()).isEqualTo(554))
          .hasMessageContaining("the limit is 16384");

      EventCursor start = queue.history().now();
      List<MessageId> ids = new ArrayList<>();
      for (int i = 0; i < 50; i++) {
        ids.add(submit(queue, envelope.setHelo("x".repeat(15_000)).build()));
      }
      await(
          "the ends",
          () ->
              ids.stream()
                  .allMatch(
                      id -> queue.history().message(id).orElseThrow().endedMillis().isPresent()));
      MessageQuery query = from("shop@example.com");
      assertThat(queue.history().search(query, Optional.empty(), 1_000).messages())
          .hasSizeLessThan(40);
      assertThat(all(queue.history(), query, 1_000)).containsExactlyInAnyOrderElementsOf(ids);
      try (EventStream stream = queue.history().follow(start)) {
        List<String> seen = new ArrayList<>();
        for (StreamPage page = stream.next(1_000, SHORT);
            !page.idle();
            page = stream.next(1_000, SHORT)) {
          // The events of a message share its envelope.
          assertThat(page.events().stream().map(item -> item.event().message().id()).distinct())
              .hasSizeLessThan(20);
          page.events().forEach(item -> seen.add(name(item)));
        }
        assertThat(seen).hasSize(100).doesNotHaveDuplicates();
      }

      assertThat(
              queue.addReport(
                  AddReport.newBuilder()
                      .setId(ids.getFirst().toByteString())
                      .setSeq(1)
                      .setKind(ReportKind.OTHER_REPORT)
                      .setText("x".repeat(5_000))
                      .setToken(1)
                      .build()))
          .isTrue();
      assertThat(
              queue.history().events(ids.getFirst(), "", 10).events().getLast().what().getReply())
          .hasSize(1_000)
          .endsWith("x...");
    }
  }

  @Test
  void i13_the_end_of_a_page_does_not_reveal_a_message_of_another_account() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      Queue queue = cluster.startAll().queue("n1");
      Envelope.Builder envelope =
          Envelope.newBuilder().setSendAtMillis(System.currentTimeMillis() + 86_400_000);
      submit(queue, envelope.setUser("bank").build());
      // The messages of the account and their deliveries use all checks of a page but one.
      for (int i = 0; i < 11; i++) {
        try (Upload upload = queue.begin()) {
          upload.write(ByteBuffer.wrap(body(100)));
          upload.commit(envelope.setUser("shop").build(), recipients(908));
        }
      }
      MessagePage page =
          queue.history(OwnerFilter.of("shop")).search(in(ZONE, State.HELD), Optional.empty(), 10);
      assertThat(page.next()).isEmpty();
    }
  }

  @Test
  void i13_a_record_with_a_large_row_does_not_enter_the_log() {
    String text = "x".repeat(17_000);
    ByteString id = new MessageId(1, 0).toByteString();
    StoreMessage message = StoreMessage.newBuilder().setId(id).build();
    Outcome outcome =
        Outcome.newBuilder()
            .setId(id)
            .setKind(OutcomeKind.DELIVERED)
            .setAttempt(Attempt.newBuilder().setTlsName(text))
            .build();
    List<Record.Builder> records =
        List.of(
            Record.newBuilder()
                .setStoreMessage(
                    message.toBuilder().setEnvelope(Envelope.newBuilder().setMessageId(text))),
            Record.newBuilder()
                .setStoreMessage(
                    message.toBuilder()
                        .addRecipients(Recipient.newBuilder().setSeq(1).setHeld(text))),
            Record.newBuilder().setOutcomes(Outcomes.newBuilder().addOutcomes(outcome)));
    for (Record.Builder record : records) {
      assertThatThrownBy(() -> Shard.check(record.build())).hasMessageContaining("limit");
    }
  }

  @Test
  void the_timeline_is_available_while_a_message_is_open_and_after_its_end() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      Queue queue = cluster.startAll().queue("n1");
      cluster.sink("n1").manner(Manner.DEFER);
      MessageId id = submit(queue, 2, "shop@example.com", "receipt");
      await("deferrals", () -> queue.history().events(id, "", 10).events().size() == 3);
      assertThat(queue.history().message(id).orElseThrow().endedMillis()).isEmpty();
      assertThat(queue.operations().cancel(id, 1, "by the operator: wrong address"))
          .isEqualTo(MessageOperations.Result.DONE);
      cluster.sink("n1").manner(Manner.DELIVER);
      assertThat(queue.operations().retry(id, 2, "by the operator: it is urgent"))
          .isEqualTo(MessageOperations.Result.DONE);
      await("the end", () -> queue.history().message(id).orElseThrow().endedMillis().isPresent());

      MessageSummary message = queue.history().message(id).orElseThrow();
      assertThat(message.envelope().getTagsList()).containsExactly("receipt");
      assertThat(message.envelope().getMetadata()).isEqualTo("{\"order\":7}");
      EventPage whole = queue.history().events(id, "", 10);
      assertThat(whole.next()).isEmpty();
      assertThat(whole.events())
          .extracting(event -> event.what().getKind())
          .containsExactly(
              EventKind.EVENT_ACCEPTED,
              EventKind.EVENT_DEFERRED,
              EventKind.EVENT_DEFERRED,
              EventKind.EVENT_CANCELLED,
              EventKind.EVENT_RETRIED,
              EventKind.EVENT_DELIVERED);
      assertThat(whole.events())
          .extracting(event -> event.what().getCategory())
          .containsExactly(
              NONE, ReplyCategory.GREYLISTED, ReplyCategory.GREYLISTED, NONE, NONE, NONE);
      assertThat(queue.history().deliveries(id, 1, 2))
          .extracting(listed -> listed.delivery().getCategory())
          .containsExactly(NONE, NONE);
      assertThat(whole.events().get(3).what().getReply())
          .isEqualTo("by the operator: wrong address");
      assertThat(whole.events().get(4).what().getReply())
          .isEqualTo("by the operator: it is urgent");
      assertThat(whole.events().getLast().recipient()).isEqualTo("user2@d2.example");
      assertThat(whole.events().getLast().what().getNumber()).isEqualTo(2);

      List<MessageEvent> paged = new ArrayList<>();
      Optional<String> next = Optional.of("");
      while (next.isPresent()) {
        EventPage page = queue.history().events(id, next.get(), 2);
        paged.addAll(page.events());
        next = page.next();
      }
      assertThat(paged).isEqualTo(whole.events());
    }
  }

  @Test
  void search_finds_open_and_ended_messages_of_all_shards_the_newest_first_in_pages_of_any_size()
      throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 2)) {
      Queue queue = cluster.startAll().queue("n1");
      MessageHistory history = queue.history();
      cluster.sink("n1").manner(Manner.DELIVER);
      List<MessageId> shop = new ArrayList<>();
      List<MessageId> news = new ArrayList<>();
      for (int i = 0; i < 12; i++) {
        shop.addFirst(submit(queue, 1 + i % 2, "shop@example.com", "receipt", "t" + i));
        news.addFirst(submit(queue, 3, "News@example.com"));
      }
      cluster.awaitEmpty();
      cluster.sink("n1").manner(Manner.DEFER);
      MessageId open = submit(queue, 2, "shop@example.com", "receipt");
      shop.addFirst(open);
      await("deferrals", () -> queue.browser().zone(ZONE).deferred() == 2);
      List<MessageId> every = new ArrayList<>(shop);
      every.addAll(news);
      every.sort((a, b) -> b.compareTo(a));

      for (int limit : new int[] {1, 5, 1000}) {
        assertThat(all(history, ALL, limit)).isEqualTo(every);
        assertThat(all(history, to("user1@d1.example"), limit)).isEqualTo(every);
        assertThat(all(history, to("USER3@d0.example"), limit)).isEqualTo(news);
        assertThat(all(history, to("@d0.example"), limit)).isEqualTo(news);
        assertThat(all(history, from("news@example.com"), limit)).isEqualTo(news);
        assertThat(all(history, tagged("receipt", 0, MessageQuery.MILLIS_END), limit))
            .isEqualTo(shop);
        assertThat(all(history, in(ZONE, State.DEFERRED), limit)).containsExactly(open);
        assertThat(all(history, in(ZONE, State.DELIVERED), limit))
            .isEqualTo(every.stream().filter(id -> !id.equals(open)).toList());
        assertThat(all(history, in("other", State.DELIVERED), limit)).isEmpty();
        assertThat(all(history, to("nobody@d0.example"), limit)).isEmpty();
      }
      long middle = shop.get(5).millis();
      assertThat(all(history, tagged("receipt", middle, MessageQuery.MILLIS_END), 3))
          .isEqualTo(shop.stream().filter(id -> id.millis() >= middle).toList());
      assertThat(all(history, tagged("receipt", 0, middle), 3))
          .isEqualTo(shop.stream().filter(id -> id.millis() < middle).toList());
      assertThat(history.search(to("user2@d2.example"), Optional.empty(), 1).messages().getFirst())
          .satisfies(match ->
              assertThat(match.deliveries()).extracting(ListedDelivery::seq).containsExactly(2));
    }
  }

  @Test
  void a_reader_can_continue_the_stream_on_any_node_and_gets_every_event_once() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 2)) {
      cluster.startAll();
      cluster.sink("n1").manner(Manner.DELIVER);
      cluster.sink("n2").manner(Manner.DELIVER);
      cluster.sink("n3").manner(Manner.DELIVER);
      EventCursor start = cluster.queue("n1").history().now();
      for (int i = 0; i < 10; i++) {
        submit(cluster.queue("n" + (1 + i % 3)), 1 + i % 2, "a@example.com");
      }
      cluster.awaitEmpty();
      int events = 10 + 15;
      List<StreamPage.Item> first = new ArrayList<>();
      EventStream stream = cluster.queue("n1").history().follow(start);
      while (first.size() < 11) {
        first.addAll(stream.next(4, SHORT).events());
      }
      cluster.stop("n1");
      for (int i = 0; i < 6; i++) {
        submit(cluster.queue("n2"), 1, "b@example.com");
      }
      cluster.awaitEmpty();
      EventCursor cursor = EventCursor.parse(first.get(10).cursor().toString());
      List<String> seen =
          new ArrayList<>(first.stream().limit(11).map(MessageHistoryTest::name).toList());
      seen.addAll(read(cluster.queue("n3").history().follow(cursor), events - 11 + 12));
      assertThat(seen).doesNotHaveDuplicates().hasSize(events + 12);
      assertThat(seen)
          .containsExactlyInAnyOrderElementsOf(
              read(cluster.queue("n2").history().follow(start), events + 12));
    }
  }

  @Test
  void a_waiting_reader_receives_a_new_event() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 2)) {
      Queue queue = cluster.startAll().queue("n1");
      EventStream stream = queue.history().follow(queue.history().now());
      assertThat(stream.next(5, Duration.ofMillis(1)).events()).isEmpty();
      Thread submitting =
          Thread.ofVirtual()
              .start(() -> {
                try {
                  submit(queue, 1, "a@example.com");
                } catch (QueueException e) {
                  throw new IllegalStateException(e);
                }
              });
      List<String> seen = read(stream, 1);
      submitting.join();
      assertThat(seen).hasSize(1);
      assertThat(seen.getFirst()).contains("EVENT_ACCEPTED");
    }
  }

  @Test
  void a_search_for_replies_counts_each_refusal_of_all_shards_once() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 2)) {
      Queue queue = cluster.startAll().queue("n1");
      cluster.sink("n1").manner(Manner.DEFER);
      int[] refusals = new int[2];
      // More than one block for each shard, which ends within a message.
      while (Math.min(refusals[0], refusals[1]) < 600) {
        refusals[submit(queue, 300, "a@example.com").shard()] += 300;
      }
      int all = refusals[0] + refusals[1];
      GroupRepliesRequest.Builder request =
          GroupRepliesRequest.newBuilder().setCategory("greylisted");
      await(
          "the deferrals",
          () -> queue.history().replies(request.build(), TestTimeout.MAX).getRefusals() == all);
      List<Long> pages = new ArrayList<>();
      do {
        GroupRepliesResponse page = queue.history().replies(request.build(), Duration.ZERO);
        page.getGroupsList().forEach(group -> pages.add(group.getDeferred()));
        request.setCursor(page.getNext());
      } while (!request.getCursor().isEmpty());
      assertThat(pages).hasSizeGreaterThanOrEqualTo(4);
      assertThat(pages.stream().mapToLong(Long::longValue).sum()).isEqualTo(all);
    }
  }

  @Test
  void a_slow_reader_receives_the_events_of_all_shards() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 2)) {
      Queue queue = cluster.startAll().queue("n1");
      EventCursor start = queue.history().now();
      int[] messages = new int[2];
      while (Math.min(messages[0], messages[1]) < 8) {
        messages[submit(queue, 1, "a@example.com").shard()]++;
      }
      try (EventStream stream = queue.history().follow(start)) {
        Set<Integer> shards = new HashSet<>();
        for (int i = 0; i < 2; i++) {
          List<StreamPage.Item> page = stream.next(4, TestTimeout.MAX).events();
          assertThat(page).hasSize(4);
          page.forEach(item -> shards.add(item.event().message().id().shard()));
        }
        assertThat(shards).containsExactlyInAnyOrder(0, 1);
      }
    }
  }

  @Test
  void repeated_reads_of_an_idle_cluster_leak_no_callbacks() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 2)) {
      Queue queue = cluster.startAll().queue("n1");
      try (EventStream stream = queue.history().follow(queue.history().now())) {
        assertThat(stream.next(5, SHORT).events()).isEmpty();
        int pendingCallbacks = stream.pendingCallbacks();
        for (int i = 0; i < 200; i++) {
          assertThat(stream.next(5, Duration.ofNanos(1)).events()).isEmpty();
        }
        // One callback for each of the two shards, and those of the replicas themselves.
        assertThat(stream.pendingCallbacks()).isLessThanOrEqualTo(Math.max(pendingCallbacks, 4));
      }
    }
  }

  @Test
  void a_cursor_is_parsed_from_its_text_and_invalid_text_is_rejected() {
    for (String text : List.of("0", "7", "7.0", "12.3-4", "1-2-3.999")) {
      assertThat(EventCursor.parse(text)).hasToString(text);
    }
    List<String> wrong = new ArrayList<>(List.of("", "-", "a", "1.", ".1", "1.2.3", "1--2", "-1"));
    wrong.add(String.join("-", IntStream.range(0, 257).mapToObj(i -> "1").toList()));
    for (String text : wrong) {
      assertThatThrownBy(() -> EventCursor.parse(text))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("is not the id of an event");
    }
  }
}
