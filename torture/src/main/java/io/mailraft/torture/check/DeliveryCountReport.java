package io.mailraft.torture.check;

import java.util.List;
import java.util.stream.Stream;

/**
 * Delivery totals of a run.
 *
 * @param acceptedMessages messages that a node accepted with 250
 * @param acceptedDeliveries recipients of accepted messages
 * @param delivered recipients of accepted messages that received the message
 * @param bounced recipients of accepted messages that the sink permanently rejected
 * @param duplicates additional outcomes of a delivery that have a cause
 * @param unexplainedDuplicates additional outcomes of a delivery without a cause
 * @param lost recipients of accepted messages without a final outcome
 * @param partial messages without a 250 for which only some recipients have an outcome (I3)
 * @param altered copies whose body or envelope sender differs from the submitted message
 * @param unexpected copies of messages that were never submitted, or that every node rejected
 * @param misreported permanently rejected recipients of accepted messages whose sender did not get
 *     exactly one notification
 * @param unknown messages without a 250 that may have been stored
 * @param examples a few examples of problems
 */
public record DeliveryCountReport(
    int acceptedMessages,
    int acceptedDeliveries,
    int delivered,
    int bounced,
    int duplicates,
    int unexplainedDuplicates,
    int lost,
    int partial,
    int altered,
    int unexpected,
    int misreported,
    int unknown,
    List<String> examples) {
  public DeliveryCountReport {
    examples = List.copyOf(examples);
  }

  /** Returns one finding for each check that failed. */
  public List<CheckFailure> findings() {
    return Stream.of(
            finding(Check.LOST, lost, "accepted deliveries without a final outcome"),
            finding(Check.DUPLICATED, unexplainedDuplicates, "duplicates without a cause"),
            finding(Check.PARTIAL, partial, "messages delivered to only some of their recipients"),
            finding(Check.ALTERED, altered, "copies differ from the submitted message"),
            finding(Check.UNEXPECTED, unexpected, "copies of messages that no node accepted"),
            finding(
                Check.NOTIFIED, misreported, "failed deliveries without exactly one notification"))
        .flatMap(List::stream)
        .toList();
  }

  private static List<CheckFailure> finding(Check check, int count, String text) {
    return count == 0 ? List.of() : List.of(new CheckFailure(check, count + " " + text));
  }
}
