package io.mailraft.queue.automation;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.WarmUpStatus;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.stored.Tally;
import io.mailraft.api.stored.Witness;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.config.receiver.ReceiverActions;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.shard.row.Counts;
import io.mailraft.queue.shard.row.Evidence;
import io.mailraft.queue.statistics.CountStore;
import io.mailraft.queue.statistics.WarmUpResults;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Results and daily decisions of warm-ups in the key-value store of one node. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class WarmUpsTest {
  private static final String LARGE = "*.large.example";
  private static final String HOST = "mx.large.example";

  /** In the future, so that the reviews of the node itself leave the entries alone. */
  private final AtomicLong day = new AtomicLong(LocalDate.now(ZoneOffset.UTC).toEpochDay() + 10);

  private Queue queue;
  private String source = "";
  private long index;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    queue = LoneQueue.start(directory);
    Await.until(Duration.ofSeconds(60), "an assignment", () -> queue.assignment().isPresent());
  }

  @AfterAll
  void stop() {
    queue.close();
  }

  /** Returns the warm-ups of a leader whose document has one source, with the steps 50 to 200. */
  private WarmUps leader(String address, ReceiverAction... actions) throws Exception {
    return leader(address, "{ target: 200 }", actions);
  }

  private WarmUps leader(String address, String warmUp, ReceiverAction... actions)
      throws Exception {
    source = address;
    NodeAssignment real = queue.assignment().orElseThrow();
    NodeAssignment assignment =
        new NodeAssignment(
            1,
            ClusterDocumentYaml.parse(
                """
                zones: { bulk: { pool: [{ address: %s, warmup: %s }] } }
                receivers: { "mx:*.large.example": { connections: 5 } }
                """
                    .formatted(address, warmUp),
                "test"),
            real.assignments(),
            real.connections(),
            real.targets(),
            new ReceiverActions(List.of(actions)),
            real.part(),
            "");
    return new WarmUps(
        queue.entries(),
        queue.control()::warmUps,
        () -> Optional.of(assignment),
        () -> Instant.ofEpochMilli(day.get() * CountStore.DAY_MILLIS));
  }

  /** Collects a row of the journal with deliveries, and with rate limits by some hosts. */
  private void collect(WarmUps leader, int delivered, String... limitingHosts) throws Exception {
    Tally.Builder tally =
        Tally.newBuilder()
            .setZone("bulk")
            .setSource(source)
            .setReceiver(LARGE)
            .setCounts(new Counts().add(Counts.Counter.DELIVERED, delivered).toByteString());
    for (String host : limitingHosts) {
      tally.addWitnesses(
          Witness.newBuilder()
              .setKinds(Evidence.DEFERRAL.bit())
              .setCategory(ReplyCategory.RATE_LIMITED)
              .setMailbox(tally.getWitnessesCount())
              .setHost(host));
    }
    WarmUpResults results = leader.results(day.get()).orElseThrow();
    results.add(0, index++, tally.build());
    for (List<EntryChange> write : results.writes(List.of(index))) {
      assertThat(queue.entries().write(write)).isTrue();
    }
  }

  private static WarmUpStatus status(WarmUps leader) {
    return leader.list().stream()
        .filter(status -> status.getReceiver().equals(LARGE))
        .findFirst()
        .orElseThrow();
  }

  private WarmUpStatus nextDay(WarmUps leader) throws Exception {
    leader.review(day.incrementAndGet());
    return status(leader);
  }

  @Test
  void a_step_that_is_set_before_the_start_is_shown_with_its_end() throws Exception {
    LocalDate start = LocalDate.ofEpochDay(day.get() + 10);
    WarmUps leader = leader("192.0.2.99", "{ start: %s, perDay: [1, 2, 3] }".formatted(start));

    leader.set(source, LARGE, OptionalInt.of(2), "ann");

    assertThat(status(leader).getState()).isEqualTo("scheduled");
    assertThat(status(leader).getStep()).isEqualTo(2);
    assertThat(status(leader).getLimit()).isZero();
    assertThat(status(leader).getExpectedEnd()).isEqualTo(start.plusDays(1).toString());
  }

  @Test
  void results_and_decisions_count_once_if_two_leaders_repeat_each_other() throws Exception {
    WarmUps former = leader("192.0.2.1");
    WarmUps current = leader("192.0.2.1");
    collect(former, 200);
    index--;
    collect(current, 200);
    assertThat(status(current).getSent()).isEqualTo(200);

    long today = day.incrementAndGet();
    try (ExecutorService threads = Executors.newFixedThreadPool(2)) {
      for (Future<Long> review :
          threads.invokeAll(List.of(review(former, today), review(current, today)))) {
        review.get();
      }
    }
    // A late result of the decided day.
    day.decrementAndGet();
    collect(former, 200);
    assertThat(nextDay(current).getStep()).isEqualTo(2);
  }

  private static Callable<Long> review(WarmUps leader, long today) {
    return () -> {
      leader.review(today);
      return today;
    };
  }

  @Test
  void a_held_step_only_goes_back_and_a_good_last_step_ends_the_warm_up() throws Exception {
    WarmUps leader = leader("192.0.2.2");
    collect(leader, 50);
    assertThat(nextDay(leader).getLimit()).isEqualTo(100);
    leader.hold(source, "", "ann");
    collect(leader, 100);
    assertThat(nextDay(leader).getLimit()).isEqualTo(100);
    collect(leader, 100, HOST, HOST, HOST);
    assertThat(nextDay(leader).getLimit()).isEqualTo(50);

    leader.release(source, "");
    for (int limit : List.of(50, 100, 200)) {
      assertThat(status(leader).getLimit()).isEqualTo(limit);
      // One domain lists a host of the large receiver next to its own one.
      collect(leader, limit, "mx.evil.example", "mx.evil.example", "mx.evil.example");
      var _ = nextDay(leader);
    }
    assertThat(status(leader).getState()).isEqualTo("complete");
  }

  @Test
  void a_pause_lowers_the_step_unless_it_concerns_only_one_domain() throws Exception {
    WarmUps leader = leader("192.0.2.3", pause("192.0.2.3", Optional.of("evil.example")));
    collect(leader, 50);
    leader.review(day.get());
    assertThat(nextDay(leader).getDecision()).isEqualTo("advanced");

    leader = leader("192.0.2.3", pause("192.0.2.3", Optional.empty()));
    collect(leader, 100);
    leader.review(day.get());
    assertThat(nextDay(leader).getDecision()).isEqualTo("lowered");
  }

  @Test
  void a_pause_for_a_domain_of_the_receiver_itself_lowers_the_step() throws Exception {
    WarmUps leader = leader("192.0.2.33");
    collect(leader, 50);
    assertThat(nextDay(leader).getDecision()).isEqualTo("advanced");

    leader = leader("192.0.2.33", pause("192.0.2.33", Optional.of("large.example")));
    collect(leader, 100);
    leader.review(day.get());
    assertThat(nextDay(leader).getDecision()).isEqualTo("lowered");
  }

  private ReceiverAction pause(String address, Optional<String> domain) {
    return new ReceiverAction(
        "key",
        new AutomationRule(
            io.mailraft.config.receiver.ReplyCategory.IP_BLOCKLISTED,
            1,
            Duration.ofMinutes(1),
            AutomationRule.Action.PAUSE_SOURCE,
            Optional.empty(),
            Optional.empty()),
        "",
        HOST,
        address,
        Optional.empty(),
        "554 5.7.1 Blocked",
        day.get() * CountStore.DAY_MILLIS,
        Long.MAX_VALUE,
        Optional.empty(),
        domain);
  }
}
