package io.mailraft.admin.problem;

import io.mailraft.api.admin.Problem;
import io.mailraft.queue.selection.QueueTally;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * What one search for problems has left out. Each gap is a problem, so that no client misses it.
 */
final class SearchGaps {
  private final List<Problem> problems = new ArrayList<>();

  /** Returns the first candidates for problems, and records a gap if there are more. */
  <T> List<T> first(int max, String what, Stream<T> candidates) {
    List<T> found = candidates.limit(max + 1L).toList();
    if (found.size() <= max) {
      return found;
    }
    add("info", "Problems are listed for only " + max + " " + what, "there are more of them", "");
    return found.subList(0, max);
  }

  /**
   * Records that the scan of the queue has not ended, and that an earlier one stands in, if any.
   */
  void addRunningScan(Optional<QueueTally> earlier, long nowMillis) {
    add(
        "warning",
        "The check of the waiting mail has not finished",
        earlier
            .map(tally -> TimeUnit.MILLISECONDS.toSeconds(nowMillis - tally.nowMillis()))
            .map(seconds -> "the list has the problems that this mail had " + seconds + " s ago")
            .orElse("the list lacks the problems of this mail, such as failed DNS lookups"),
        "ask again in a moment; if this lasts, search the log of the node for \"scan of the queue\"");
  }

  /** Records the shards that a scan could not read. */
  void addMissingShards(QueueTally tally) {
    if (!tally.missingShards().isEmpty()) {
      add(
          "warning",
          "A part of the waiting mail could not be checked",
          "no replica answers: " + String.join(", ", tally.missingShards()),
          "start the missing nodes; \"mailraft shard list\" names them");
    }
  }

  private void add(String severity, String text, String cause, String remedy) {
    problems.add(
        Problem.newBuilder()
            .setSeverity(severity)
            .setKind("incomplete")
            .setText(text)
            .setCause(cause)
            .setRemedy(remedy)
            .build());
  }

  List<Problem> problems() {
    return List.copyOf(problems);
  }
}
