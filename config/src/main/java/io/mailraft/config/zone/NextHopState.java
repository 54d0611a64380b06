package io.mailraft.config.zone;

import java.util.ArrayList;
import java.util.List;

/**
 * Failures of a fixed next hop since it has last accepted mail.
 *
 * @param failures up to three failed attempts, of different messages and recipients
 * @param reply reply to the last failed attempt; empty if there is none
 */
public record NextHopState(List<Failure> failures, String reply) {
  /** State after an accepted message. */
  public static final NextHopState WORKS = new NextHopState(List.of(), "");

  /**
   * Status codes of mail that waits after a 5yz reply of a next hop. It gets no test connections.
   */
  public static final String REFUSES_ALL = "451 4.3.5 ";

  private static final int FAILURES_MAX = 3;

  /** Failed attempt, by the hashes of its message id and its recipient. */
  public record Failure(int message, int recipient) {}

  public NextHopState {
    failures = List.copyOf(failures);
  }

  /** Returns whether the next hop counts as refusing all mail. */
  public boolean refusesAll() {
    return failures.size() >= FAILURES_MAX;
  }

  /** Adds the failures of another state. Adding them again has no effect. */
  public NextHopState plus(NextHopState other) {
    List<Failure> all = new ArrayList<>(failures);
    for (Failure next : other.failures) {
      if (all.size() < FAILURES_MAX
          && all.stream()
              .noneMatch(
                  known -> known.message == next.message || known.recipient == next.recipient)) {
        all.add(next);
      }
    }
    return all.equals(failures) ? this : new NextHopState(all, other.reply);
  }
}
