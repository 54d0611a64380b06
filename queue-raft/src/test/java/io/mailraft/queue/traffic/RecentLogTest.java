package io.mailraft.queue.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.queue.traffic.TrafficHistory.Result;
import io.mailraft.replication.store.AppliedPosition;
import org.junit.jupiter.api.Test;

/** Results that a replica keeps for nodes without one. */
class RecentLogTest {
  @Test
  void i13_long_replies_are_cut_and_replace_old_results() {
    RecentLog log = new RecentLog();
    var _ = log.after(0);

    for (int index = 1; index <= 20_000; index++) {
      log.begin();
      log.add("default", Result.BOUNCED, "mx.example.com", "", 1, "x".repeat(2_000));
      log.applied(new AppliedPosition(1, index, index));
    }

    assertThat(log.after(0).getAfter()).isGreaterThan(10_000);
    assertThat(log.after(0).getCounts(0).getReply()).hasSize(TrafficHistory.REPLY_CHARS_MAX);
  }
}
