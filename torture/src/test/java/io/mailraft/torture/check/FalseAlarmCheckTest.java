package io.mailraft.torture.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.StatusResponse;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class FalseAlarmCheckTest {
  private static final StatusResponse SICK =
      StatusResponse.newBuilder()
          .addNodes(NodeStatus.newBuilder().setName("n2").addFaults("disk-full"))
          .build();

  private final Violations violations = new Violations();
  private final FalseAlarmCheck check = new FalseAlarmCheck(violations);

  private static long at(int seconds) {
    return Duration.ofSeconds(seconds).toNanos();
  }

  @Test
  void reports_during_a_fault_and_just_after_it_are_allowed() {
    check.onRecovered(at(0));
    check.onFault();
    check.onStatus(SICK, at(20));
    check.onRecovered(at(30));
    check.onStatus(SICK, at(32));
    assertThat(violations.findings()).isEmpty();
  }

  @Test
  void i14_a_report_is_found_also_just_after_a_round_without_a_fault() {
    check.onRecovered(at(0));
    check.onRecovered(at(30));
    check.onStatus(SICK, at(32));
    assertThat(violations.findings())
        .containsExactly(
            new CheckFailure(
                Check.HEALTHY, "n2 was reported with disk-full after 32.0 s without a fault"));
  }
}
