package io.mailraft.admin.problem;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.DeliveryStatistics;
import io.mailraft.api.admin.StatisticsRow;
import io.mailraft.api.admin.StatisticsStep;
import io.mailraft.runtime.health.Problem;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Rates of a day that are a problem. */
final class RateProblemsTest {
  private static DeliveryStatistics hour(int delivered, int bounced, int complained) {
    return DeliveryStatistics.newBuilder()
        .setDelivered(delivered)
        .setBounced(bounced)
        .setComplained(complained)
        .build();
  }

  private static List<String> problems(DeliveryStatistics... hours) {
    StatisticsRow.Builder day = StatisticsRow.newBuilder();
    for (DeliveryStatistics hour : hours) {
      DeliveryStatistics sum = day.getSum();
      day.addSteps(StatisticsStep.newBuilder().setSum(hour))
          .setSum(
              sum.toBuilder()
                  .setDelivered(sum.getDelivered() + hour.getDelivered())
                  .setBounced(sum.getBounced() + hour.getBounced())
                  .setComplained(sum.getComplained() + hour.getComplained()));
    }
    return RateProblems.of(day.build()).stream().map(Problem::text).toList();
  }

  @Test
  void high_rates_are_problems() {
    assertThat(problems(hour(880, 120, 0), hour(880, 120, 9)))
        .containsExactly(
            "12 % of the mail bounced in the last 24 hours",
            "0.5 % of the mail was reported as spam in the last 24 hours");
  }

  @Test
  void usual_rates_and_little_mail_are_no_problem() {
    assertThat(problems()).isEmpty();
    assertThat(problems(hour(9_600, 400, 20))).isEmpty();
    assertThat(problems(hour(50, 50, 5))).isEmpty();
  }

  @Test
  void the_problem_ends_when_enough_new_mail_is_good() {
    DeliveryStatistics bad = hour(5_000, 5_000, 0);
    assertThat(problems(bad, hour(10, 0, 0), hour(10, 0, 0))).hasSize(1);
    assertThat(problems(bad, hour(1_000, 5, 0))).as("the hour may have just begun").hasSize(1);
    assertThat(problems(bad, hour(1_000, 5, 0), hour(10, 0, 0))).isEmpty();
  }
}
