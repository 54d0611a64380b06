package io.mailraft.demo.cluster;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Result of a test run.
 *
 * @param acceptedMessages messages with a 250
 * @param acceptedDeliveries deliveries of these messages
 * @param acceptedByNode number of messages by the node that replied 250
 * @param delivered deliveries of accepted messages that arrived at least once
 * @param duplicates duplicates that an injected fault explains
 * @param unexplainedDuplicates duplicates without a matching fault
 * @param lost deliveries of accepted messages that never arrived
 * @param partial messages without a 250 that arrived for only some of their recipients (I3)
 * @param altered copies with another body or reverse path than the submitted message
 * @param unexpected copies of messages that were never submitted, or that were rejected
 * @param withoutReply messages without a final reply, which may or may not be stored
 * @param longestSubmission longest time from the start of a submission to its 250
 * @param firstError example of an error; empty if there is none
 */
public record DeliveryReport(
    int acceptedMessages,
    int acceptedDeliveries,
    Map<String, Integer> acceptedByNode,
    int delivered,
    int duplicates,
    int unexplainedDuplicates,
    int lost,
    int partial,
    int altered,
    int unexpected,
    int withoutReply,
    Duration longestSubmission,
    Optional<String> firstError) {

  /**
   * Returns whether there are no lost, altered or unexpected deliveries, and no unexplained
   * duplicates.
   */
  public boolean clean() {
    return lost == 0
        && partial == 0
        && altered == 0
        && unexpected == 0
        && unexplainedDuplicates == 0;
  }

  /** Returns the result as text lines. */
  public List<String> lines() {
    String nodes =
        acceptedByNode.entrySet().stream()
            .sorted(Map.Entry.comparingByKey())
            .map(entry -> entry.getKey() + " " + entry.getValue())
            .collect(Collectors.joining(", "));
    return List.of(
        line("accepted", acceptedMessages, "messages (" + nodes + ")"),
        line("", acceptedDeliveries, "deliveries"),
        line("delivered", delivered, "deliveries"),
        line("duplicates", duplicates, "explained by an injected fault"),
        line("duplicates", unexplainedDuplicates, "without a matching fault"),
        line("lost", lost, "deliveries"),
        line("partial", partial, "messages delivered to only some of their recipients"),
        line("altered", altered, "deliveries with a changed body or sender"),
        line("unexpected", unexpected, "deliveries of messages that were not accepted"),
        line("unknown", withoutReply, "submissions without a final reply"),
        String.format(
            Locale.ROOT,
            "%-11s%8.3f  s longest time from the start of a submission to its 250",
            "latency",
            longestSubmission.toNanos() / 1e9));
  }

  private static String line(String label, int number, String note) {
    return String.format(Locale.ROOT, "%-11s%8d  %s", label, number, note).stripTrailing();
  }

  @Override
  public String toString() {
    return String.join("\n", lines()) + firstError.map(text -> "\n" + text).orElse("");
  }
}
