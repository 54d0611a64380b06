package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.replication.store.AppliedPosition;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests of futures that wait for an index, and of cancelled ones. */
class AppliedIndexTest {
  @Test
  void cancelled_waiters_are_removed_and_the_others_complete() {
    AppliedIndex appliedIndex = new AppliedIndex();
    CompletableFuture<AppliedPosition> waiter = appliedIndex.await(3);
    for (int i = 0; i < 1_000; i++) {
      appliedIndex.await(3 + i % 2).cancel(false);
    }
    assertThat(appliedIndex.waiting()).isEqualTo(1);
    appliedIndex.advance(new AppliedPosition(1, 3, 0));
    appliedIndex.completeWaiters();
    assertThat(waiter).isCompletedWithValue(new AppliedPosition(1, 3, 0));
    assertThat(appliedIndex.waiting()).isZero();
  }

  @Test
  void a_new_waiter_does_not_overtake_the_other_effects_of_its_entry() {
    AppliedIndex appliedIndex = new AppliedIndex();
    appliedIndex.advance(new AppliedPosition(1, 3, 0));
    CompletableFuture<AppliedPosition> waiter = appliedIndex.await(3);
    assertThat(waiter).isNotDone();
    appliedIndex.completeWaiters();
    assertThat(waiter).isCompleted();
    assertThat(appliedIndex.await(3)).isCompleted();
  }
}
