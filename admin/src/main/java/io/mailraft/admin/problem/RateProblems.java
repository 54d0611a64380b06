package io.mailraft.admin.problem;

import io.mailraft.api.admin.DeliveryStatistics;
import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.StatisticsRow;
import io.mailraft.api.admin.StatisticsStep;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.query.ReadMeter;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;

/** Rates of all mail within a day that harm the reputation of the cluster. */
final class RateProblems {
  /** The current hour is the 24th. */
  private static final Duration PERIOD = Duration.ofHours(23);

  private static final Rate BOUNCES =
      new Rate(
          DeliveryStatistics::getBounced,
          sum -> sum.getDelivered() + sum.getBounced() + sum.getExpired(),
          0.05,
          200);

  /** Gmail and Yahoo require less than this rate. */
  private static final Rate COMPLAINTS =
      new Rate(DeliveryStatistics::getComplained, DeliveryStatistics::getDelivered, 0.003, 1_000);

  private static final String REMEDY =
      "find the sender with \"mailraft stats --by account --since 1d\", and the receiver with --by receiver";

  private RateProblems() {}

  /**
   * Share of the mail.
   *
   * @param limit rate from which the mail is a problem
   * @param minimum number of deliveries below which the rate says nothing
   */
  private record Rate(
      ToLongFunction<DeliveryStatistics> part,
      ToLongFunction<DeliveryStatistics> all,
      double limit,
      int minimum) {

    /** Returns the rate in percent, if it is too high and the newest mail shows no recovery. */
    Optional<Double> excess(StatisticsRow day) {
      long total = all.applyAsLong(day.getSum());
      double rate = (double) part.applyAsLong(day.getSum()) / total;
      return total >= minimum && rate >= limit && newest(day) >= limit / 2
          ? Optional.of(100 * rate)
          : Optional.empty();
    }

    /**
     * Returns the rate of the last two hours with mail, or of more hours if they have too little.
     */
    private double newest(StatisticsRow day) {
      long parts = 0;
      long total = 0;
      int hours = 0;
      for (StatisticsStep hour : day.getStepsList().reversed()) {
        parts += part.applyAsLong(hour.getSum());
        total += all.applyAsLong(hour.getSum());
        if (++hours >= 2 && total >= minimum) {
          break;
        }
      }
      return (double) parts / total;
    }
  }

  /** Returns the problems that the statistics of this node show at a time. */
  static List<Problem> find(QueueAdministration queue, Instant now) {
    GetStatisticsRequest request =
        GetStatisticsRequest.newBuilder()
            .setFromMillis(now.minus(PERIOD).toEpochMilli())
            .setStep("hour")
            .build();
    return of(queue.statistics(request, OwnerFilter.ALL, ReadMeter.NONE).getTotal());
  }

  /** Returns the problems of the counts of a day, with a step for each hour. */
  static List<Problem> of(StatisticsRow day) {
    DeliveryStatistics sum = day.getSum();
    List<Problem> problems = new ArrayList<>();
    BOUNCES.excess(day).ifPresent(percent -> problems.add(bounces(percent, sum)));
    COMPLAINTS.excess(day).ifPresent(percent -> problems.add(complaints(percent, sum)));
    return problems;
  }

  private static Problem bounces(double percent, DeliveryStatistics sum) {
    String text =
        String.format(Locale.ROOT, "%.0f %% of the mail bounced in the last 24 hours", percent);
    String count =
        String.format(
            Locale.ROOT, "%,d of %,d deliveries", sum.getBounced(), BOUNCES.all().applyAsLong(sum));
    String cause =
        sum.getBouncesMap().entrySet().stream()
            .max(Map.Entry.comparingByValue())
            .map(top -> "; most frequent cause: " + top.getKey().replace('_', ' '))
            .orElse("");
    return Problem.warning(Kind.BOUNCE_RATE, text).withCause(count + cause).withRemedy(REMEDY);
  }

  private static Problem complaints(double percent, DeliveryStatistics sum) {
    String text =
        String.format(
            Locale.ROOT, "%.1f %% of the mail was reported as spam in the last 24 hours", percent);
    String count =
        String.format(
            Locale.ROOT,
            "%,d complaints for %,d delivered messages",
            sum.getComplained(),
            sum.getDelivered());
    return Problem.warning(Kind.COMPLAINT_RATE, text)
        .withCause(count + "; large receivers accept less than 0.3 %")
        .withRemedy(REMEDY);
  }
}
