package io.mailraft.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.admin.QueueOperation;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.EventKind;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.Operation;
import io.mailraft.queue.model.OperationRequest;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.selection.DeliverySelection;
import io.mailraft.queue.selection.SelectionList;
import io.mailraft.queue.selection.SelectionOperations;
import io.mailraft.queue.shard.OrderedDeliveryReader.Row;
import io.mailraft.queue.shard.row.SubjectWords;
import io.mailraft.queue.submit.Upload;
import io.mailraft.replication.TestTimeout;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Operations on selections and on claims, and lists of deliveries, on one node with two shards. */
@InTier(Tier.CLUSTER)
class SelectionOperationsTest {
  private static QueueCluster cluster;
  private static Queue queue;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster = new QueueCluster(directory, 1, 2);
    queue = cluster.startAll().queue("n1");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /** Submits a message with a tag to recipients at a domain. */
  private static MessageId submit(String tag, String zone, int recipients) throws Exception {
    return submit(queue, tag, zone, recipients);
  }

  static MessageId submit(Queue to, String tag, String zone, int recipients) throws Exception {
    List<Recipient> all =
        IntStream.rangeClosed(1, recipients)
            .mapToObj(seq ->
                Recipient.newBuilder()
                    .setSeq(seq)
                    .setAddress("r" + seq + "@" + tag + ".example")
                    .setZone(zone)
                    .setDomain(tag + ".example")
                    .build())
            .toList();
    try (Upload upload = to.begin()) {
      upload.write(ByteBuffer.wrap(new byte[10]));
      upload.commit(
          Envelope.newBuilder()
              .setSender("shop@" + tag + ".example")
              .setUser(tag)
              .setNotify("FAILURE")
              .setSubject("Offer " + tag)
              .addAllSubjectWords(SubjectWords.hashes("Offer " + tag))
              .addTags(tag)
              .build(),
          all);
      return upload.id();
    }
  }

  private static CreateOperationRequest.Builder operation(
      String operation, Selection.Builder selection) {
    return CreateOperationRequest.newBuilder()
        .setOperation(operation)
        .setSelection(selection)
        .setAuthor("ann")
        .setReason("a test")
        .setRun(true);
  }

  private static Selection.Builder tag(String tag) {
    return Selection.newBuilder().addTags(tag);
  }

  private static QueueOperation await(
      SelectionOperations operations, QueueOperation operation, String state) {
    TestTimeout.await(
        state + " operation, but " + operations.find(operation.getId()),
        () -> operations.find(operation.getId()).orElseThrow().getState().equals(state));
    return operations.find(operation.getId()).orElseThrow();
  }

  private static QueueOperation run(CreateOperationRequest.Builder request) throws Exception {
    SelectionOperations operations = queue.selectionOperations();
    return await(operations, operations.create(request.build()), "done");
  }

  private static List<StoredDelivery> deliveries(MessageId id) {
    return queue.browser().deliveries(id, 1, 1000).stream().map(ListedDelivery::delivery).toList();
  }

  private static void awaitState(MessageId id, DeliveryState state) {
    TestTimeout.await(
        "deliveries in state " + state,
        () -> deliveries(id).stream().allMatch(row -> row.getState() == state));
  }

  @Test
  void deliveries_are_held_released_moved_and_cancelled() throws Exception {
    MessageId id = submit("spring", "operations", 30);
    MessageId other = submit("autumn", "operations", 3);

    QueueOperation held = run(operation("hold", tag("spring")));
    assertThat(held.getMatching()).isEqualTo(30);
    assertThat(held.getChanged()).isEqualTo(30);
    assertThat(held.getUnchanged()).isZero();
    assertThat(held.getDomains(0).getName()).isEqualTo("spring.example");
    assertThat(held.getZones(0).getQueued()).isEqualTo(30);
    assertThat(deliveries(id))
        .allSatisfy(row -> {
          assertThat(row.getState()).isEqualTo(DeliveryState.HELD);
          assertThat(row.getHeldReason()).isEqualTo("held by ann: a test");
        });

    assertThat(run(operation("move", tag("spring")).setZone("backup")).getChanged()).isEqualTo(30);
    assertThat(deliveries(id))
        .extracting(StoredDelivery::getZone, StoredDelivery::getState)
        .containsOnly(tuple("backup", DeliveryState.HELD));
    assertThat(queue.browser().zone("backup").held()).isEqualTo(30);

    Selection.Builder backup = Selection.newBuilder().addZones("backup");
    assertThat(run(operation("release", backup)).getChanged()).isEqualTo(30);
    awaitState(id, DeliveryState.QUEUED);

    QueueOperation cancelled =
        run(operation("cancel", Selection.newBuilder().addDomains("spring.example")));
    assertThat(cancelled.getChanged()).isEqualTo(30);
    assertThat(deliveries(id))
        .extracting(StoredDelivery::getReply)
        .containsOnly("cancelled by ann: a test");
    assertThat(deliveries(other))
        .extracting(StoredDelivery::getState)
        .containsOnly(DeliveryState.QUEUED);
    assertThat(run(operation("cancel", tag("spring"))).getMatching()).isZero();
  }

  @Test
  void an_operation_reaches_claimed_deliveries_and_no_later_mail() throws Exception {
    MessageId claimed = submit("claimed", QueueCluster.ZONE, 5);
    TestTimeout.await("claims", () -> queue.browser().zone(QueueCluster.ZONE).claimed() == 5);
    SelectionOperations operations = queue.selectionOperations();
    QueueOperation ready =
        await(
            operations,
            operations.create(operation("cancel", tag("claimed")).setRun(false).build()),
            "ready");
    assertThat(ready.getActive()).isEqualTo(5);
    MessageId later = submit("claimed", "operations", 2);

    assertThat(operations.run(ready.getId())).isPresent();
    QueueOperation done = await(operations, ready, "done");
    assertThat(done.getChanged()).isEqualTo(5);
    assertThat(done.getActive()).isZero();
    awaitState(claimed, DeliveryState.END_CANCELLED);
    assertThat(deliveries(later))
        .extracting(StoredDelivery::getState)
        .containsOnly(DeliveryState.QUEUED);
    assertThatThrownBy(() -> operations.stop(ready.getId()))
        .isInstanceOf(QueueException.class)
        .hasMessageContaining("is done");
  }

  /** Applies an operation to one delivery. Returns the name of the result. */
  private static String apply(Operation operation, String zone, MessageId id, int seq)
      throws Exception {
    OperationRequest request =
        new OperationRequest(operation, "a test", zone, "", false, Optional.empty());
    return queue.operations().apply(request, id, seq).getFirst().result().name();
  }

  /** Submits a message, and waits until the attempts of its deliveries are in progress. */
  private static MessageId attempt(String tag, int recipients) throws Exception {
    cluster.sink("n1").manner(Sink.Manner.ATTEMPT);
    MessageId id = submit(tag, QueueCluster.ZONE, recipients);
    TestTimeout.await(
        "claims",
        () ->
            queue.browser().deliveries(id, 1, recipients).stream()
                .allMatch(ListedDelivery::claimed));
    return id;
  }

  /** Ends the attempts of a message. Returns its deliveries after that. */
  private static List<StoredDelivery> endAttempts(MessageId id, Sink.Manner manner) {
    cluster.sink("n1").manner(manner);
    TestTimeout.await(
        "end of the attempts",
        () -> deliveries(id).stream().allMatch(row -> row.getAttempts() > 0));
    return deliveries(id);
  }

  @AfterEach
  void holdClaims() {
    cluster.sink("n1").manner(Sink.Manner.HOLD);
  }

  @Test
  void i10_an_operation_on_one_message_applies_after_an_attempt() throws Exception {
    MessageId id = attempt("attempted", 5);

    assertThat(apply(Operation.CANCEL, "", id, 1)).isEqualTo("PENDING");
    assertThat(apply(Operation.HOLD, "", id, 1)).isEqualTo("SUPERSEDED");
    assertThat(apply(Operation.RELEASE, "", id, 1)).isEqualTo("ACTIVE");
    assertThat(apply(Operation.HOLD, "", id, 2)).isEqualTo("PENDING");
    assertThat(apply(Operation.RETRY, "", id, 2)).isEqualTo("ACTIVE");
    assertThat(apply(Operation.HOLD, "", id, 3)).isEqualTo("PENDING");
    assertThat(apply(Operation.RELEASE, "", id, 3)).isEqualTo("DONE");
    assertThat(apply(Operation.MOVE, "unserved", id, 4)).isEqualTo("PENDING");
    assertThat(apply(Operation.MOVE, "unserved", id, 5)).isEqualTo("PENDING");
    assertThat(apply(Operation.MOVE, QueueCluster.ZONE, id, 5)).isEqualTo("DONE");

    assertThat(endAttempts(id, Sink.Manner.DEFER))
        .extracting(StoredDelivery::getState, StoredDelivery::getZone)
        .containsExactly(
            tuple(DeliveryState.END_CANCELLED, QueueCluster.ZONE),
            tuple(DeliveryState.HELD, QueueCluster.ZONE),
            tuple(DeliveryState.DELIVERY_DEFERRED, QueueCluster.ZONE),
            tuple(DeliveryState.QUEUED, "unserved"),
            tuple(DeliveryState.DELIVERY_DEFERRED, QueueCluster.ZONE));
    run(operation("cancel", tag("attempted")));
  }

  @Test
  void a_pending_operation_has_no_effect_after_a_successful_attempt() throws Exception {
    MessageId id = attempt("succeeds", 1);

    assertThat(apply(Operation.CANCEL, "", id, 1)).isEqualTo("PENDING");

    assertThat(endAttempts(id, Sink.Manner.DELIVER))
        .extracting(StoredDelivery::getState)
        .containsExactly(DeliveryState.END_DELIVERED);
  }

  @Test
  void i10_a_release_of_a_selection_withdraws_pending_holds() throws Exception {
    MessageId id = attempt("withdrawn", 3);
    var _ = apply(Operation.HOLD, "", id, 1);
    var _ = apply(Operation.CANCEL, "", id, 2);

    QueueOperation released = run(operation("release", tag("withdrawn")));

    assertThat(released.getMatching()).isEqualTo(1);
    assertThat(released.getChanged()).isEqualTo(1);
    assertThat(endAttempts(id, Sink.Manner.DEFER))
        .extracting(StoredDelivery::getState)
        .containsExactly(
            DeliveryState.DELIVERY_DEFERRED,
            DeliveryState.END_CANCELLED,
            DeliveryState.DELIVERY_DEFERRED);
    run(operation("cancel", tag("withdrawn")));
  }

  @Test
  void a_retry_says_how_to_send_scheduled_mail() throws Exception {
    MessageId id = submit("scheduled", "operations", 2);
    queue.operations().reschedule(id, 0, Instant.now().plusSeconds(86_400), "a test", _ -> {});

    QueueOperation retried = run(operation("retry", tag("scheduled")));

    assertThat(retried.getChanged()).isZero();
    assertThat(retried.getNotice())
        .contains("2 deliveries are scheduled and not retried", "PATCH /v1/messages/{id}");
  }

  @Test
  void the_results_of_an_operation_add_up_to_the_matches() throws Exception {
    submit("sums", "operations", 10);
    SelectionOperations operations = queue.selectionOperations();
    QueueOperation ready =
        await(
            operations,
            operations.create(operation("cancel", tag("sums")).setRun(false).build()),
            "ready");
    assertThat(ready.getMatching()).isEqualTo(10);
    run(operation("cancel", Selection.newBuilder().addRecipients("r1@sums.example")));
    assertThat(operations.run(ready.getId())).isPresent();
    QueueOperation done = await(operations, ready, "done");
    assertThat(done.getChanged()).isEqualTo(9);
    assertThat(done.getUnchanged()).isEqualTo(1);
  }

  @Test
  void ended_deliveries_are_found_by_the_source_of_their_last_attempt() throws Exception {
    MessageId id = submit("ended", QueueCluster.ZONE, 3);
    cluster.sink("n1").manner(Sink.Manner.BOUNCE);
    awaitState(id, DeliveryState.END_BOUNCED);
    cluster.sink("n1").manner(Sink.Manner.HOLD);
    Selection.Builder bounced = tag("ended").addStates("bounced");
    assertThat(list(bounced.clone().addSources(Sink.SOURCE).build(), 10)).hasSize(3);
    assertThat(list(bounced.clone().addSources("192.0.2.99").build(), 10)).isEmpty();
  }

  @Test
  void an_operation_on_a_tag_counts_who_has_the_message_already() throws Exception {
    MessageId sent = submit("campaign", QueueCluster.ZONE, 4);
    cluster.sink("n1").manner(Sink.Manner.DELIVER);
    awaitState(sent, DeliveryState.END_DELIVERED);
    cluster.sink("n1").manner(Sink.Manner.HOLD);
    submit("campaign", "operations", 3);
    QueueOperation cancelled = run(operation("cancel", tag("campaign")));
    assertThat(cancelled.getDelivered()).isEqualTo(4);
    assertThat(cancelled.getChanged()).isEqualTo(3);
    assertThat(list(tag("campaign").addStates("delivered").build(), 10)).hasSize(4);
  }

  @Test
  void bounced_mail_has_a_notification_for_its_sender() throws Exception {
    MessageId id = submit("bounced", "operations", 2);
    run(operation("bounce", tag("bounced")).setText("We do not send this."));
    assertThat(deliveries(id))
        .allSatisfy(row -> {
          assertThat(row.getState()).isEqualTo(DeliveryState.END_BOUNCED);
          assertThat(row.getReply()).isEqualTo("554 5.7.1 We do not send this.");
        });
    // The message stays open until its notification is written.
    assertThat(queue.browser().message(id)).isPresent();
    assertThat(queue.history().events(id, "", 10).events())
        .filteredOn(event -> event.what().getKind() == EventKind.EVENT_BOUNCED)
        .hasSize(2)
        .allSatisfy(
            event -> assertThat(event.what().getOperation()).isEqualTo("bounced by ann: a test"));
  }

  @Test
  void lists_are_paged_in_the_order_of_acceptance() throws Exception {
    List<MessageId> ids = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      ids.add(submit("listed", "operations", 3));
    }
    List<Selection> selections =
        List.of(
            tag("listed").build(),
            Selection.newBuilder().addDomains("Listed.example").build(),
            Selection.newBuilder().addAccounts("listed").addStates("queued").build(),
            Selection.newBuilder().addSenders("shop@listed.example").build(),
            Selection.newBuilder().addSenders("@listed.example").build(),
            Selection.newBuilder().setSubject("listed offer").build(),
            Selection.newBuilder()
                .addAllMessages(ids.stream().map(MessageId::toString).toList())
                .build(),
            Selection.newBuilder()
                .addRecipients("r1@listed.example")
                .addRecipients("R2@listed.example")
                .addRecipients("r3@listed.example")
                .build());
    for (Selection selection : selections) {
      List<Row> rows = list(selection, 5);
      assertThat(rows)
          .as("%s", selection)
          .hasSize(36)
          .isSortedAccordingTo((one, two) -> one.id().compareTo(two.id()));
      Set<Object> unique = new HashSet<>(rows.stream().map(Row::id).toList());
      assertThat(unique).hasSize(36);
      assertThat(list(selection, 1000)).extracting(Row::id).hasSize(36);
    }
    assertThat(list(tag("listed").addStates("held").build(), 10)).isEmpty();
    assertThat(list(tag("listed").setOlderThan("1h").build(), 10)).isEmpty();
    assertThat(list(tag("listed").setNewerThan("1h").build(), 10)).hasSize(36);
    assertThat(list(tag("listed").addCategories("rate_limited").build(), 10)).isEmpty();
    assertThat(list(tag("listed").addReceivers("*.example.com").build(), 10)).isEmpty();
  }

  private static List<Row> list(Selection selection, int limit) {
    List<Row> rows = new ArrayList<>();
    DeliverySelection conditions = DeliverySelection.of(selection, System.currentTimeMillis());
    String cursor = "";
    do {
      SelectionList.Page page = queue.selections().page(conditions, cursor, limit);
      assertThat(page.rows()).hasSizeLessThanOrEqualTo(limit);
      rows.addAll(page.rows());
      cursor = page.next();
    } while (!cursor.isEmpty());
    return rows;
  }

  @Test
  void i13_ended_operations_with_large_selections_displace_the_oldest_ones() throws Exception {
    Selection.Builder large = Selection.newBuilder();
    IntStream.range(0, 250).forEach(i -> large.addTags(i + "x".repeat(990)));
    List<String> ids = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      ids.add(run(operation("hold", large)).getId());
    }
    SelectionOperations operations = queue.selectionOperations();
    TestTimeout.await(
        "deletion of the first operation", () -> operations.find(ids.getFirst()).isEmpty());
    assertThat(operations.find(ids.getLast())).isPresent();
  }

  @Test
  void invalid_operations_are_rejected_with_the_field() {
    SelectionOperations operations = queue.selectionOperations();
    record Case(CreateOperationRequest.Builder request, String message) {}
    for (Case one :
        List.of(
            new Case(operation("cancel", Selection.newBuilder()), "selection: at least one"),
            new Case(operation("delete", tag("x")), "operation: unknown value 'delete'"),
            new Case(operation("move", tag("x")), "zone: the new zone is required"),
            new Case(operation("bounce", tag("x")), "text: the reason"),
            new Case(operation("hold", tag("x")).setNotify(true), "notify: only possible"),
            new Case(
                operation("hold", tag("x").addStates("delivered")), "states: the operation needs"),
            new Case(operation("hold", tag("x").setOlderThan("long")), "older_than: "),
            new Case(
                operation("hold", tag("x").addSources("a b")), "sources: 'a b' is neither an IP"),
            new Case(operation("hold", tag("x").addMessages("x")), "messages: 'x' is not"))) {
      assertThatThrownBy(() -> operations.create(one.request().build()))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageStartingWith(one.message());
    }
  }
}
