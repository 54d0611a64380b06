package io.mailraft.runtime.health;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Results of one run of a check. Not thread-safe. */
public final class Findings {
  /** Limit of problems, because a cluster can have very many domains and keys. */
  static final int PROBLEMS_MAX = 50;

  private final Instant now;
  private final List<Problem> problems = new ArrayList<>();
  private final List<Expiry> expiries = new ArrayList<>();

  /**
   * @param now time of the cluster
   */
  public Findings(Instant now) {
    this.now = now;
  }

  /** Returns the time of the cluster at the start of the run. */
  public Instant now() {
    return now;
  }

  /** Adds a problem. Of more than 50, the most urgent ones are kept. */
  public void add(Problem problem) {
    int index = problems.size();
    while (index > 0 && problems.get(index - 1).severity().compareTo(problem.severity()) > 0) {
      index--;
    }
    problems.add(index, problem);
    if (problems.size() > PROBLEMS_MAX) {
      problems.removeLast();
    }
  }

  /** Adds something that expires. Its end becomes a metric, and a problem when it is near. */
  public void add(Expiry expiry) {
    expiries.add(expiry);
    expiry.problem(now).ifPresent(this::add);
  }

  /** Returns the problems, the most urgent ones first. */
  public List<Problem> problems() {
    return Collections.unmodifiableList(problems);
  }

  /** Returns all that expires, also if its end is far away. */
  public List<Expiry> expiries() {
    return Collections.unmodifiableList(expiries);
  }
}
