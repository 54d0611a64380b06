package io.mailraft.torture.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.torture.check.FairnessCheck.Kind;
import org.junit.jupiter.api.Test;

class FairnessCheckTest {
  private final Violations violations = new Violations();
  private final FairnessCheck check = new FairnessCheck(violations);

  private void waited(Kind kind, int... deliveries) {
    for (int count : deliveries) {
      check.onWaited(kind, count);
    }
  }

  @Test
  void i15_messages_that_a_fault_has_delayed_are_allowed() {
    waited(Kind.OTHER_SENDER, 3, 200, 200, 50, 200);
    assertThat(check.checkEnd()).startsWith("3 of 5 messages of another sender");
    assertThat(violations.findings()).isEmpty();
  }

  @Test
  void i15_two_messages_prove_nothing() {
    waited(Kind.OTHER_SENDER, 200, 200);
    assertThat(check.checkEnd()).startsWith("2 of 2");
    assertThat(violations.findings()).isEmpty();
  }

  @Test
  void i15_a_kind_that_mostly_waits_is_found_although_the_other_does_not() {
    waited(Kind.OTHER_SENDER, 1, 2, 3, 4);
    waited(Kind.HIGH_PRIORITY, 51, 51, 0, 51);
    var _ = check.checkEnd();
    assertThat(violations.findings())
        .containsExactly(
            new CheckFailure(
                Check.FAIR,
                "3 of 4 messages with the priority high waited for more than 50 deliveries of a campaign"));
  }
}
