package io.mailraft.admin.document;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.mailraft.admin.call.Caller;
import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.ApplyDocumentResponse;
import io.mailraft.api.admin.ConfirmDocumentRequest;
import io.mailraft.api.admin.ConfirmDocumentResponse;
import io.mailraft.api.admin.DocumentVersion;
import io.mailraft.api.admin.GetDocumentRequest;
import io.mailraft.api.admin.GetDocumentResponse;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.queue.cluster.ClusterDocuments;
import io.mailraft.queue.cluster.DocumentConfirmation;
import io.mailraft.queue.model.NameRegistry;
import io.mailraft.queue.shard.row.DeliveryCounts;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests with the queue of a single-node cluster. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DocumentRpcsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final DeliveryCounts SOME_DELIVERIES = new DeliveryCounts(2, 0, 1, 0);

  private final Map<String, DeliveryCounts> mail = new ConcurrentHashMap<>();
  private final List<String> moved = new ArrayList<>();
  private final List<AutoCloseable> opened = new ArrayList<>();
  private Optional<ClusterDocuments> documents = Optional.empty();
  private Optional<Queue> running = Optional.empty();

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    Queue queue = LoneQueue.start(directory);
    opened.add(queue);
    running = Optional.of(queue);
    assertThat(queue.documents().await(1, TIMEOUT)).isTrue();
    documents = Optional.of(queue.documents());
  }

  @AfterAll
  void stop() throws Exception {
    for (AutoCloseable each : opened) {
      each.close();
    }
  }

  private DocumentRpcs calls() {
    return new DocumentRpcs(
        documents.orElseThrow(),
        () -> mail,
        running.orElseThrow()::cluster,
        running.orElseThrow().documentConfirmation(),
        "known"::equals,
        Stream::empty,
        () -> NameRegistry.OPEN,
        (removed, zone, _) -> moved.add(removed + " to " + zone));
  }

  private long present() {
    return documents.orElseThrow().present().version();
  }

  private ApplyDocumentResponse apply(String yaml, Consumer<ApplyDocumentRequest.Builder> change) {
    ApplyDocumentRequest.Builder request =
        ApplyDocumentRequest.newBuilder().setYaml(yaml).setAuthor("ann").setForce(true);
    change.accept(request);
    return calls().apply(request.build());
  }

  private ApplyDocumentResponse apply(String yaml) {
    return apply(yaml, request -> {});
  }

  private static void assertRejected(Status.Code code, String text, ThrowingCallable call) {
    StatusRuntimeException error = catchThrowableOfType(StatusRuntimeException.class, call);
    assertThat(error).isNotNull();
    assertThat(error.getStatus().getCode()).isEqualTo(code);
    assertThat(error.getStatus().getDescription()).contains(text);
  }

  @Test
  void a_document_is_stored_unchanged_as_the_next_version() {
    String text = "# ours\nzones:\n  eu: { connections: 5 }   # few\n";
    long before = present();
    ApplyDocumentResponse answer = apply(text, request -> request.setComment("five"));
    assertThat(answer.getVersion()).isEqualTo(before + 1);
    assertThat(answer.getPreviousVersion()).isEqualTo(before);
    assertThat(answer.getChanged()).isTrue();
    assertThat(answer.getDiff())
        .startsWith(
            "--- cluster document %d\n+++ cluster document %d\n".formatted(before, before + 1))
        .contains("+  eu: { connections: 5 }   # few\n");
    GetDocumentResponse got = get(GetDocumentRequest.getDefaultInstance());
    assertThat(got.getYaml()).isEqualTo(text);
    assertThat(got.getAuthor()).isEqualTo("ann");
    assertThat(got.getComment()).isEqualTo("five");
    assertThat(got.getTimeMillis()).isPositive();
    assertThat(get(GetDocumentRequest.newBuilder().setWithVersion(true).build()).getYaml())
        .isEqualTo(
            "# ours\nversion: %d\nzones:\n  eu: { connections: 5 }   # few\n"
                .formatted(before + 1));
  }

  @Test
  void an_unchanged_document_creates_no_version() {
    apply("zones: { other: {} }\n");
    apply("zones: { same: {} }\n");
    long before = present();
    ApplyDocumentResponse again = apply("zones: { same: {} }");
    assertThat(again.getChanged()).isFalse();
    assertThat(again.getVersion()).isEqualTo(before);
    assertThat(again.getDiff()).isEmpty();
    for (long version : List.of(before, before - 1)) {
      assertThat(apply("version: " + version + "\nzones: { same: {} }").getChanged()).isFalse();
    }
    assertThat(present()).isEqualTo(before);
  }

  @Test
  void an_empty_document_is_refused_and_an_explicit_one_applies() {
    apply("zones: { one: {} }\n");
    for (String empty : List.of("", "\n# nothing\n", "---\n", "{}", "version: 1", "zones:\n")) {
      assertRejected(
          Status.Code.INVALID_ARGUMENT,
          ":1: the document is empty; to remove all settings, write zones: {}",
          () -> apply(empty));
    }
    assertThat(apply("zones: {}").getChanged()).isTrue();
  }

  @Test
  void a_document_that_removes_most_zones_needs_force() {
    apply("zones: { a: {}, b: {}, c: {} }\n");
    long before = present();
    for (boolean dry : List.of(true, false)) {
      assertRejected(
          Status.Code.FAILED_PRECONDITION,
          "use --force:\nthe document removes 3 of 4 zones: a, b, c",
          () -> apply("zones: {}", request -> request.setDryRun(dry).setForce(false)));
    }
    assertThat(present()).isEqualTo(before);
    assertThat(apply("zones: {}", request -> request.setForce(true)).getChanged()).isTrue();
  }

  @Test
  void a_login_with_an_unknown_secret_needs_force() {
    String relay = "zones: { relay: { host: mx.example.com, auth: { user: ann, secret: %s } } }";
    assertRejected(
        Status.Code.FAILED_PRECONDITION,
        "zones.relay.auth.secret: there is no secret 'lost'; store it first: mailraft secret set"
            + " lost",
        () -> apply(relay.formatted("lost"), request -> request.setForce(false)));
    assertThat(apply(relay.formatted("known"), request -> request.setForce(false)).getChanged())
        .isTrue();
  }

  @Test
  void a_webhook_to_an_address_that_is_not_allowed_needs_force() {
    String text =
        "webhooks: { endpoints: { shop: { format: zonemta, url: \"http://localhost:3000\", %s } } }";
    assertRejected(
        Status.Code.FAILED_PRECONDITION,
        "webhooks.endpoints.shop.url: localhost has the address 127.0.0.1, which is not public",
        () -> apply(text.formatted(""), request -> request.setForce(false)));
    assertThat(
            apply(
                    text.formatted("allowedNetworks: [127.0.0.0/8]"),
                    request -> request.setForce(false))
                .getChanged())
        .isTrue();
  }

  @Test
  void a_zone_that_no_live_node_can_serve_needs_force() {
    String text = "zones: { far: { pool: [ { address: 192.0.2.9 } ] } }";
    assertRejected(
        Status.Code.FAILED_PRECONDITION,
        "no live node can serve zone far: its pool needs 192.0.2.9; add one of these addresses to"
            + " node.addresses of the node that has it",
        () -> apply(text, request -> request.setForce(false)));
    assertThat(apply(text, request -> request.setForce(true)).getChanged()).isTrue();
    apply("zones: {}");
  }

  @Test
  void i10_a_version_without_confirmation_is_rolled_back() throws Exception {
    DocumentConfirmation confirmation = running.orElseThrow().documentConfirmation();
    apply("zones: { old: {} }");
    long before = present();
    String text = "zones: { old: {}, new: {} }";
    assertThat(confirmation.begin(change(text), Duration.ofSeconds(5))).isTrue();
    assertThat(confirmation.pending()).isEmpty();
    assertThat(documents.orElseThrow().replace(change(text), TIMEOUT)).isPresent();
    assertThat(confirmation.pending().orElseThrow().previous()).isEqualTo(before);
    assertRejected(
        Status.Code.FAILED_PRECONDITION,
        "nothing was changed: version %d of the cluster document waits".formatted(before + 1),
        () -> apply("zones: { other: {} }"));
    assertThat(documents.orElseThrow().await(before + 2, TIMEOUT)).isTrue();
    GetDocumentResponse restored = get(GetDocumentRequest.getDefaultInstance());
    assertThat(restored.getYaml()).isEqualTo("zones: { old: {} }");
    assertThat(restored.getComment())
        .isEqualTo(
            "rollback to version %d: version %d was not confirmed within 5s"
                .formatted(before, before + 1));
    assertThat(restored.getReroutesMap()).containsEntry("new", "default");
    assertThat(confirmation.pending()).isEmpty();
    assertRejected(
        Status.Code.FAILED_PRECONDITION, "no version of the cluster document", () -> confirm(0));
  }

  @Test
  void a_confirmed_version_stays() {
    apply("zones: { one: {} }");
    long before = present();
    ApplyDocumentResponse answer =
        apply("zones: { two: {} }", request -> request.setConfirm("30s"));
    assertThat(answer.getConfirmUntilMillis()).isPositive();
    assertThat(confirm(0).getVersion()).isEqualTo(before + 1);
    assertThat(running.orElseThrow().documentConfirmation().pending()).isEmpty();
    apply("zones: { one: {} }", request -> request.setConfirm("1h"));
    // The previous version can return at once.
    assertThat(apply("zones: { two: {} }").getConfirmUntilMillis()).isZero();
    assertRejected(
        Status.Code.INVALID_ARGUMENT,
        "confirm: 5s is not in 30s to 7d",
        () -> apply("zones: {}", request -> request.setConfirm("5s")));
  }

  private ClusterDocuments.Change change(String text) {
    return new ClusterDocuments.Change(present(), text, "ann", "", Map.of());
  }

  private ConfirmDocumentResponse confirm(long version) {
    return calls().confirm(ConfirmDocumentRequest.newBuilder().setVersion(version).build());
  }

  @Test
  void a_concurrent_change_does_not_take_away_a_deadline() throws Exception {
    DocumentConfirmation confirmation = running.orElseThrow().documentConfirmation();
    apply("zones: { base: {} }");
    ClusterDocuments.Change first = change("zones: { base: {}, first: {} }");
    ClusterDocuments.Change second = change("zones: { base: {}, second: {} }");
    assertThat(confirmation.begin(first, Duration.ofHours(1))).isTrue();
    assertThat(confirmation.begin(second, Duration.ofHours(1))).isFalse();
    assertThat(confirmation.beginWithoutDeadline(first)).isFalse();
    long version = documents.orElseThrow().replace(first, TIMEOUT).orElseThrow();
    assertThat(confirmation.begin(second, Duration.ofHours(1))).isFalse();

    ApplyDocumentResponse same = apply(first.yaml());
    assertThat(same.getChanged()).isFalse();
    assertThat(same.getConfirmUntilMillis()).isPositive();
    assertThat(same.getPreviousVersion()).isEqualTo(version - 1);
    assertRejected(Status.Code.ABORTED, "nothing was confirmed", () -> confirm(version - 1));
    assertThat(confirm(version).getVersion()).isEqualTo(version);
  }

  @Test
  void the_deadline_of_a_refused_change_does_not_end_the_same_text_of_somebody_else()
      throws Exception {
    DocumentConfirmation confirmation = running.orElseThrow().documentConfirmation();
    ClusterDocuments.Change same = change("zones: { twice: {} }");
    assertThat(confirmation.beginWithoutDeadline(same)).isTrue();
    assertThat(confirmation.begin(same, Duration.ofHours(1))).isTrue();
    assertThat(documents.orElseThrow().replace(same, TIMEOUT)).isPresent();
    assertThat(documents.orElseThrow().replace(same, TIMEOUT)).isEmpty();
    confirmation.abandon(same);
    assertThat(confirmation.pending()).isEmpty();
  }

  @Test
  void a_rollback_never_returns_to_the_version_that_was_not_confirmed() {
    apply("zones: { good: {} }");
    apply("zones: { bad: {} }", request -> request.setConfirm("1h"));
    ApplyDocumentResponse back = apply("zones: { good: {} }", request -> request.setConfirm("1h"));
    assertThat(back.getConfirmUntilMillis()).isZero();
    assertThat(back.getWarningsList()).anyMatch(text -> text.contains("needs no confirmation"));
    assertThat(running.orElseThrow().documentConfirmation().pending()).isEmpty();
  }

  @Test
  void a_dry_run_validates_without_changes() {
    long before = present();
    ApplyDocumentResponse answer =
        apply("zones: { dry: {} }\n", request -> request.setDryRun(true));
    assertThat(answer.getDryRun()).isTrue();
    assertThat(answer.getChanged()).isTrue();
    assertThat(answer.getVersion()).isEqualTo(before + 1);
    assertThat(answer.getDiff()).contains("+zones: { dry: {} }");
    assertRejected(
        Status.Code.ABORTED,
        "based on version " + (before + 9),
        () ->
            apply("zones: {}", request -> request.setDryRun(true).setExpectedVersion(before + 9)));
    assertThat(present()).isEqualTo(before);
  }

  @Test
  void every_problem_of_a_document_is_reported_with_its_line() {
    assertRejected(
        Status.Code.INVALID_ARGUMENT,
        """
        cluster.yaml:2: zones.eu.connections: 0 is not in 1 to 100000
        cluster.yaml:3: receiver: unknown key; did you mean receivers?\
        """,
        () ->
            apply(
                "zones:\n  eu: { connections: 0 }\nreceiver: 5\n",
                request -> request.setName("cluster.yaml")));
    assertRejected(
        Status.Code.INVALID_ARGUMENT, "cluster document:1: invalid YAML", () -> apply("zones: {"));
    assertRejected(
        Status.Code.INVALID_ARGUMENT,
        "cluster document:1: the text is larger than 7MiB",
        () -> apply("#".repeat((7 << 20) + 1)));
  }

  @Test
  void a_conflicting_change_is_rejected_with_the_diff_of_the_first() {
    apply("zones:\n  eu: {}\n");
    long seen = present();
    apply("zones:\n  eu: { connections: 7 }\n", request -> request.setExpectedVersion(seen));
    String difference =
        """
        --- cluster document %d
        +++ cluster document %d
        @@ -1,2 +1,2 @@
         zones:
        -  eu: {}
        +  eu: { connections: 7 }\
        """
            .formatted(seen, seen + 1);
    assertRejected(
        Status.Code.ABORTED,
        difference,
        () -> apply("zones: { us: {} }", request -> request.setExpectedVersion(seen)));
    assertRejected(
        Status.Code.ABORTED,
        "is at version %d, by ann, but the change is based on version %d.\n"
                .formatted(seen + 1, seen)
            + "If your document contains the following changes, set its version to "
            + (seen + 1),
        () -> apply("version: " + seen + "\nzones: { us: {} }"));
    assertRejected(
        Status.Code.ABORTED,
        "which does not exist in this cluster",
        () -> apply("zones: { us: {} }", request -> request.setExpectedVersion(-1)));
    assertRejected(
        Status.Code.INVALID_ARGUMENT,
        "the document is based on version 5, but the request expects version 6",
        () -> apply("version: 5\nzones: {}", request -> request.setExpectedVersion(6)));
    assertThat(present()).isEqualTo(seen + 1);
  }

  @Test
  void concurrent_changes_without_an_expected_version_all_succeed() throws Exception {
    long before = present();
    try (ExecutorService operators = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<ApplyDocumentResponse>> answers = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        String text = "zones: { many%d: {} }".formatted(i);
        answers.add(operators.submit(() -> apply(text)));
      }
      List<Long> versions = new ArrayList<>();
      for (Future<ApplyDocumentResponse> answer : answers) {
        versions.add(answer.get().getVersion());
      }
      assertThat(versions)
          .containsExactlyInAnyOrder(before + 1, before + 2, before + 3, before + 4);
    }
  }

  @Test
  void a_zone_with_open_deliveries_is_removed_only_with_a_reroute() {
    apply("zones: { old: {}, bulk: {} }");
    mail.put("old", SOME_DELIVERIES);
    try {
      assertRejected(
          Status.Code.FAILED_PRECONDITION,
          "the zone old holds 2 queued, 0 active, 1 deferred, 0 held",
          () -> apply("zones: { bulk: {} }"));
      assertRejected(
          Status.Code.INVALID_ARGUMENT,
          "cannot reroute to nowhere: the new document has no such zone",
          () -> apply("zones: { bulk: {} }", request -> request.putReroutes("*", "nowhere")));
      assertThat(
              apply("zones: { bulk: {} }", request -> request.putReroutes("old", "bulk"))
                  .getReroutesMap())
          .isEqualTo(Map.of("old", "bulk"));
      assertThat(documents.orElseThrow().present().reroutes()).isEqualTo(Map.of("old", "bulk"));
      // The reroute also remains in later versions, until the zone exists again.
      assertThat(apply("zones: { bulk: { port: 26 } }").getReroutesMap())
          .isEqualTo(Map.of("old", "bulk"));
      assertThat(apply("zones: { bulk: {}, old: {} }").getReroutesMap()).isEmpty();
    } finally {
      mail.clear();
    }
  }

  @Test
  void a_reroute_alone_creates_a_version() {
    apply("zones: { bulk: {} }");
    long before = present();
    mail.put("stranded", new DeliveryCounts(1, 0, 0, 1));
    try {
      ApplyDocumentResponse answer =
          apply("zones: { bulk: {} }", request -> request.putReroutes("stranded", "bulk"));
      assertThat(answer.getChanged()).isTrue();
      assertThat(answer.getDiff()).isEmpty();
      assertThat(present()).isEqualTo(before + 1);
      assertThat(moved).containsExactly("[stranded] to bulk");
    } finally {
      mail.clear();
      apply("zones: { bulk: {}, stranded: {} }");
    }
  }

  @Test
  void the_history_lists_versions_that_can_be_read() {
    apply("zones: { one: {} }\n", request -> request.setComment("first"));
    long first = present();
    apply("zones: { two: {} }\n");
    List<DocumentVersion> versions = calls().history().getVersionsList();
    assertThat(versions.get(0).getVersion()).isEqualTo(first + 1);
    assertThat(versions.get(1).getVersion()).isEqualTo(first);
    assertThat(versions.get(1).getComment()).isEqualTo("first");
    assertThat(versions.get(1).getYamlBytes()).isEqualTo(19);
    assertThat(get(GetDocumentRequest.newBuilder().setVersion(first).build()).getYaml())
        .isEqualTo("zones: { one: {} }\n");
    assertRejected(
        Status.Code.NOT_FOUND,
        "cluster document %d not found; available versions: 1 to %d"
            .formatted(first + 2, first + 1),
        () -> get(GetDocumentRequest.newBuilder().setVersion(first + 2).build()));
  }

  @Test
  void author_and_comment_are_limited_and_printable() {
    assertRejected(
        Status.Code.INVALID_ARGUMENT,
        "author: 0 characters; expected 1 to 200",
        () -> apply("zones: {}", request -> request.setAuthor("")));
    assertRejected(
        Status.Code.INVALID_ARGUMENT,
        "comment: 1001 characters; expected 0 to 1000",
        () -> apply("zones: {}", request -> request.setComment("c".repeat(1001))));
    assertRejected(
        Status.Code.INVALID_ARGUMENT,
        "author: must not contain control characters",
        () -> apply("zones: {}", request -> request.setAuthor("a\nb")));
  }

  @Test
  void an_error_description_fits_into_a_header() {
    StringBuilder large = new StringBuilder("zones:\n");
    for (int i = 0; i < 900; i++) {
      large.append("  customer-%d: { connections: 17, port: 2525 } # \u20ac\n".formatted(i));
    }
    long seen = present();
    apply(large.toString());
    StatusRuntimeException error =
        catchThrowableOfType(
            StatusRuntimeException.class,
            () -> apply("zones: {}", request -> request.setExpectedVersion(seen)));
    String description = String.valueOf(error.getStatus().getDescription());
    assertThat(description.length()).isBetween(19_000, 20_100);
    assertThat(description).containsPattern("\\.\\.\\. and [0-9]+ more lines$");
  }

  private GetDocumentResponse get(GetDocumentRequest request) {
    return calls().get(request, Caller.onAdminPort("ann", InetAddress.getLoopbackAddress()));
  }
}
