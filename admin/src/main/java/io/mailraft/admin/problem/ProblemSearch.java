package io.mailraft.admin.problem;

import io.mailraft.api.admin.Selection;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.selection.QueueTally;
import io.mailraft.queue.selection.QueueTally.By;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * State of one search for problems: the count of the waiting mail, the problems so far, and what
 * the search has left out. Each gap is a problem, so that no client misses it. Not thread-safe.
 */
final class ProblemSearch {
  /** Maximum number of problems of one subject. The most important ones are listed. */
  static final int LISTED_MAX = 50;

  /** The counts are those of the last scan, which the next call renews. */
  static final Duration COUNT_TIMEOUT = Duration.ofMillis(100);

  /** Further wait if there is no recent scan, because only a scan shows some problems. */
  private static final Duration FIRST_COUNT_TIMEOUT = Duration.ofSeconds(2);

  private final List<Problem> found = new ArrayList<>();
  private final List<Problem> gaps = new ArrayList<>();
  private final Optional<QueueTally> tally;
  private final boolean isCounting;

  ProblemSearch(QueueAdministration queue) throws InterruptedException {
    Selection all = Selection.getDefaultInstance();
    Optional<QueueTally> recent = queue.scans().tally(all, COUNT_TIMEOUT);
    recent = recent.isPresent() ? recent : queue.scans().tally(all, FIRST_COUNT_TIMEOUT);
    isCounting = recent.isEmpty();
    // A monitor that asks rarely gets the result of the scan that its last question has started.
    tally = recent.or(queue.scans()::previous);
    if (isCounting) {
      long nowMillis = queue.scans().nowMillis();
      gaps.add(
          Problem.warning(Kind.INCOMPLETE, "The check of the waiting mail has not finished")
              .withCause(
                  tally
                      .map(earlier ->
                          TimeUnit.MILLISECONDS.toSeconds(nowMillis - earlier.nowMillis()))
                      .map(seconds ->
                          "the list has the problems that this mail had " + seconds + " s ago")
                      .orElse(
                          "the list lacks the problems of this mail, such as failed DNS lookups"))
              .withRemedy(
                  "ask again in a moment; if this lasts, search the log of the node for \"scan of the queue\""));
    } else if (!recent.get().missingShards().isEmpty()) {
      gaps.add(
          Problem.warning(Kind.INCOMPLETE, "A part of the waiting mail could not be checked")
              .withCause("no replica answers: " + String.join(", ", recent.get().missingShards()))
              .withRemedy("start the missing nodes; \"mailraft shard list\" names them"));
    }
  }

  /** Returns the count of the last scan; empty before the first one has ended. */
  Optional<QueueTally> tally() {
    return tally;
  }

  /** Returns whether a recent scan of the queue is missing. */
  boolean isCounting() {
    return isCounting;
  }

  /** Returns the number of open deliveries; 0 if they are not counted yet. */
  long count(By by, String zone, String name) {
    return tally
        .map(counted -> counted.groups(by, zone, Optional.empty()).get(name))
        .map(QueueTally.Group::count)
        .orElse(0L);
  }

  /** Returns the first candidates for problems, and records a gap if there are more. */
  <T> List<T> first(int max, String what, Stream<T> candidates) {
    List<T> first = candidates.limit(max + 1L).toList();
    if (first.size() <= max) {
      return first;
    }
    String text = "Problems are listed for only " + max + " " + what;
    gaps.add(Problem.of(Kind.INCOMPLETE, Severity.INFO, text).withCause("there are more of them"));
    return first.subList(0, max);
  }

  /** Adds the first problems of a subject, and records a gap if there are more. */
  void addFirst(String what, Stream<Problem> problems) {
    found.addAll(first(LISTED_MAX, what, problems));
  }

  void add(Problem problem) {
    found.add(problem);
  }

  /** Returns the problems so far, without the gaps. */
  List<Problem> found() {
    return List.copyOf(found);
  }

  boolean has(Kind kind) {
    return found.stream().anyMatch(problem -> problem.kind() == kind);
  }

  List<Problem> gaps() {
    return List.copyOf(gaps);
  }
}
