package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.GrantSlots;
import io.mailraft.api.log.Record;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests of requests to a leader, and of its decisions. */
class DecisionBatcherTest {
  private final ScheduledExecutorService timer = Executors.newScheduledThreadPool(1);
  private final List<Record> proposed = new CopyOnWriteArrayList<>();
  private final List<CompletableFuture<ApplyResult>> results = new CopyOnWriteArrayList<>();
  private final List<EchoDecider> deciders = new ArrayList<>();
  private final AtomicInteger undecided = new AtomicInteger();
  private final AtomicInteger failures = new AtomicInteger();
  private final DecisionBatcher<String> decisions =
      new DecisionBatcher<>(
          this::propose, this::decider, Duration.ofMillis(1), System::nanoTime, timer);

  /** Decider whose decision contains the waiting requests. */
  private final class EchoDecider implements DecisionBatcher.Decider<String> {
    private final List<String> waiting = new ArrayList<>();
    private boolean closed;

    @Override
    public void add(String question, long nowNanos) {
      waiting.add(question);
    }

    @Override
    public boolean waits() {
      return !waiting.isEmpty();
    }

    @Override
    public Optional<Record> decide(long nowNanos) {
      if (undecided.getAndDecrement() > 0) {
        return Optional.empty();
      }
      Record decision =
          Record.newBuilder()
              .setGrantSlots(GrantSlots.newBuilder().addAllForgotten(waiting))
              .build();
      waiting.clear();
      return Optional.of(decision);
    }

    @Override
    public void close() {
      closed = true;
    }
  }

  private EchoDecider decider() {
    EchoDecider next = new EchoDecider();
    deciders.add(next);
    return next;
  }

  private CompletableFuture<ApplyResult> propose(Record record) {
    if (failures.getAndDecrement() > 0) {
      throw new IllegalStateException("not proposed");
    }
    CompletableFuture<ApplyResult> result = new CompletableFuture<>();
    results.add(result);
    proposed.add(record);
    return result;
  }

  private List<String> contentOf(int decision) {
    return proposed.get(decision).getGrantSlots().getForgottenList();
  }

  private void awaitProposed(int count) throws Exception {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (proposed.size() < count && System.nanoTime() - end < 0) {
      // Runs after the current tasks of the timer.
      timer.schedule(() -> {}, 1, TimeUnit.MILLISECONDS).get();
    }
    assertThat(proposed).hasSize(count);
  }

  @AfterEach
  void stop() {
    timer.shutdownNow();
  }

  @Test
  void requests_during_a_decision_share_the_next_one() throws Exception {
    decisions.leading(1);
    decisions.add("a");
    awaitProposed(1);
    decisions.add("b");
    decisions.add("c");
    assertThat(proposed).hasSize(1);
    results.getFirst().complete(new ApplyResult.Accepted(1, 0));
    awaitProposed(2);
    assertThat(contentOf(0)).containsExactly("a");
    assertThat(contentOf(1)).containsExactly("b", "c");
    decisions.add("d");
    results.getLast().completeExceptionally(new BusyException("full"));
    awaitProposed(3);
    assertThat(contentOf(2)).containsExactly("d");
  }

  @Test
  void requests_to_a_follower_are_ignored_and_a_new_term_starts_without_them() throws Exception {
    decisions.add("nobody");
    decisions.leading(1);
    decisions.add("a");
    awaitProposed(1);
    decisions.add("lost");
    decisions.following(Optional.of("n2"));
    assertThat(deciders.getFirst().closed).isTrue();
    decisions.add("nobody either");
    decisions.leading(3);
    decisions.add("b");
    awaitProposed(2);
    assertThat(contentOf(1)).containsExactly("b");
    // The result of a decision of an earlier term does not affect this term.
    decisions.add("c");
    results.getFirst().complete(new ApplyResult.Accepted(1, 0));
    assertThat(proposed).hasSize(2);
    results.get(1).complete(new ApplyResult.Accepted(2, 0));
    awaitProposed(3);
    assertThat(contentOf(2)).containsExactly("c");
  }

  @Test
  void decision_is_retried_if_none_is_possible_yet() throws Exception {
    undecided.set(3);
    decisions.leading(1);
    decisions.add("a");
    awaitProposed(1);
    assertThat(contentOf(0)).containsExactly("a");
  }

  @Test
  void after_a_failed_proposal_the_next_request_is_decided() throws Exception {
    failures.set(1);
    decisions.leading(1);
    decisions.add("a");
    awaitFailure();
    decisions.add("b");
    awaitProposed(1);
    assertThat(contentOf(0)).containsExactly("b");
  }

  private void awaitFailure() throws Exception {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (failures.get() > 0 && System.nanoTime() - end < 0) {
      timer.schedule(() -> {}, 1, TimeUnit.MILLISECONDS).get();
    }
    assertThat(failures).hasValueLessThanOrEqualTo(0);
  }
}
