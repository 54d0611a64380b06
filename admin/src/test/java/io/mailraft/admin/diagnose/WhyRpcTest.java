package io.mailraft.admin.diagnose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.mailraft.api.admin.FindDeliveriesRequest;
import io.mailraft.api.admin.FindDeliveriesResponse;
import io.mailraft.api.admin.FoundDelivery;
import io.mailraft.api.admin.WaitReason;
import io.mailraft.api.admin.WaitingDelivery;
import io.mailraft.api.admin.WhyRequest;
import io.mailraft.api.admin.WhyResponse;
import io.mailraft.api.link.Explain;
import io.mailraft.api.link.Explained;
import io.mailraft.api.link.Reason;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.submit.Upload;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests with the queue of a single-node cluster that delivers nothing. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class WhyRpcTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int QUERIED_MAX = 20;

  private final SlowHost host = new SlowHost();
  private Optional<Queue> opened = Optional.empty();

  /**
   * Answers only after the expected number of concurrent queries has arrived, or at once if an
   * answer is set.
   */
  private static final class SlowHost implements Queue.Host {
    private final List<CompletableFuture<Explained>> asked = new ArrayList<>();
    private Optional<Explained> says = Optional.empty();

    @Override
    public void onAssignment(NodeAssignment assignment) {
      // Nothing to apply.
    }

    @Override
    public boolean isAssignmentApplied() {
      return true;
    }

    @Override
    public synchronized CompletableFuture<Explained> explain(Explain question) {
      if (says.isPresent()) {
        return CompletableFuture.completedFuture(says.get());
      }
      CompletableFuture<Explained> answer = new CompletableFuture<>();
      asked.add(answer);
      if (asked.size() == QUERIED_MAX) {
        Explained said =
            Explained.newBuilder().addReasons(Reason.newBuilder().setPhase("asked")).build();
        asked.forEach(each -> each.complete(said));
        asked.clear();
      }
      return answer;
    }
  }

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    Queue queue = LoneQueue.open(directory);
    opened = Optional.of(queue);
    queue.start(_ -> {}, host);
    QueueCluster.awaitStart(queue);
    Await.until(
        TIMEOUT,
        "an assignment with the zone",
        () ->
            queue
                .assignment()
                .filter(now -> now.settings().zones().containsKey("default"))
                .isPresent());
  }

  @AfterAll
  void stop() {
    opened.ifPresent(Queue::close);
  }

  private Queue queue() {
    return opened.orElseThrow();
  }

  private String submit(int recipients) throws Exception {
    List<Recipient> all = new ArrayList<>();
    for (int seq = 1; seq <= recipients; seq++) {
      all.add(
          Recipient.newBuilder()
              .setSeq(seq)
              .setAddress("user" + seq + "@to.example")
              .setZone("default")
              .setDomain("to.example")
              .build());
    }
    try (Upload upload = queue().begin()) {
      upload.write(ByteBuffer.wrap(new byte[10]));
      upload.commit(Envelope.newBuilder().setSender("you@example.com").build(), all);
      return upload.id().toString();
    }
  }

  private WhyResponse why(String id) {
    return new WhyRpc(queue(), InstantSource.system())
        .handle(WhyRequest.newBuilder().setId(id).build());
  }

  private static List<String> phases(WaitingDelivery delivery) {
    return delivery.getReasonsList().stream().map(WaitReason::getPhase).toList();
  }

  @Test
  void nodes_are_queried_concurrently_for_at_most_twenty_deliveries() throws Exception {
    WhyResponse answer = why(submit(QUERIED_MAX + 5));
    assertThat(answer.getMore()).isFalse();
    assertThat(answer.getDeliveriesList().subList(0, QUERIED_MAX))
        .allSatisfy(delivery -> assertThat(phases(delivery)).containsExactly("asked"));
    assertThat(answer.getDeliveriesList().subList(QUERIED_MAX, QUERIED_MAX + 5))
        .allSatisfy(delivery -> assertThat(phases(delivery)).containsExactly("no details"));
  }

  @Test
  void missing_answers_are_reported_and_every_delivery_has_its_state() throws Exception {
    String id = submit(3);
    assertThat(why(id).getDeliveriesList())
        .allSatisfy(delivery -> assertThat(phases(delivery)).containsExactly("no details"));
    synchronized (host) {
      host.asked.clear();
    }
  }

  private List<String> phasesIfAwaiting(String node) throws Exception {
    synchronized (host) {
      host.says =
          Optional.of(
              Explained.newBuilder()
                  .addReasons(Reason.newBuilder().setPhase("queued"))
                  .addReasons(Reason.newBuilder().setPhase("source").setAwaited(node))
                  .build());
    }
    try {
      return phases(why(submit(1)).getDeliveries(0));
    } finally {
      synchronized (host) {
        host.says = Optional.empty();
      }
    }
  }

  @Test
  void reasons_of_other_nodes_are_omitted_if_one_node_is_awaited() throws Exception {
    assertThat(phasesIfAwaiting("elsewhere")).containsExactly("source");
    String self = queue().cluster().nodes().values().iterator().next().name();
    assertThat(phasesIfAwaiting(self)).containsExactly("queued", "source");
  }

  @Test
  void deliveries_are_found_by_their_address_newest_first() throws Exception {
    String first = submit(2);
    String second = submit(2);
    FindDeliveriesRpc find = new FindDeliveriesRpc(queue());
    FindDeliveriesRequest.Builder request =
        FindDeliveriesRequest.newBuilder().setRecipient("User2@to.example");
    FindDeliveriesResponse found = find.handle(request.setLimit(2).build());
    assertThat(found.getDeliveriesList())
        .extracting(FoundDelivery::getId)
        .containsExactly(second, first);
    assertThat(found.getDeliveries(0).getSeq()).isEqualTo(2);
    assertThat(found.getDeliveries(0).getSender()).isEqualTo("you@example.com");
    assertThat(find.handle(request.setLimit(1).build()).getMore()).isTrue();
    assertThat(find.handle(request.setRecipient("nobody@to.example").build()).getDeliveriesList())
        .isEmpty();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> find.handle(request.setRecipient("@to.example").build()))
        .withMessageContaining("is not an address");
  }

  @Test
  void a_truncated_list_of_deliveries_is_marked() throws Exception {
    WhyResponse answer = why(submit(1001));
    assertThat(answer.getDeliveriesCount()).isEqualTo(1000);
    assertThat(answer.getMore()).isTrue();
  }
}
