package io.mailraft.replication.raft.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LeadershipNotifierTest {
  @Test
  void leadership_that_is_lost_during_the_read_does_not_count_for_the_next_term() {
    AtomicLong term = new AtomicLong(3);
    LeadershipNotifier.State state =
        LeadershipNotifier.State.read(
            () -> term.getAndSet(5) == 3, // Leader in term 3, but not any more after this read.
            term::get,
            () -> Optional.of("n2"));
    assertThat(state).isEqualTo(new LeadershipNotifier.State(false, 5, Optional.of("n2")));
  }
}
