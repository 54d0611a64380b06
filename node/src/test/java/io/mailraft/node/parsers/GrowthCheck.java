package io.mailraft.node.parsers;

import io.mailraft.testkit.ThreadCost;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Check of invariant I13: 8 times the input must not cost more than 24 times the CPU time or the
 * allocated bytes of the thread.
 *
 * <p>A parser refuses input above its limits at little cost, which would hide its work below them.
 * So the check climbs through several sizes, and compares each with the one before.
 */
final class GrowthCheck {
  private static final int SIZE_FACTOR = 8;
  private static final int COST_FACTOR_MAX = 24;
  private static final int BYTES_MIN = 200;

  /** With fewer repetitions, the first and the last one would decide the cost. */
  private static final int TIMES_MIN = 4;

  /** Smaller costs count as these, because they are mostly noise and buffers of a fixed size. */
  private static final Cost FLOOR = new Cost(100_000, 16 << 10);

  /** Noise only adds cost, so a parser passes if the minimum of this many runs does. */
  private static final int RUNS_MAX = 12;

  /** A run of this length is not repeated as often, because noise does not explain it. */
  private static final long LONG_RUN_NANOS = 300_000_000;

  private static final int LONG_RUNS_MAX = 3;

  private record Cost(long nanos, long bytes) {
    Cost min(Cost other) {
      return new Cost(Math.min(nanos, other.nanos), Math.min(bytes, other.bytes));
    }

    boolean isLinearTo(Cost smaller) {
      return nanos <= COST_FACTOR_MAX * Math.max(smaller.nanos, FLOOR.nanos)
          && bytes <= COST_FACTOR_MAX * Math.max(smaller.bytes, FLOOR.bytes);
    }

    @Override
    public String toString() {
      return nanos / 1000 + " microseconds and " + bytes / 1024 + " KiB";
    }
  }

  private GrowthCheck() {}

  /** Returns a description of each shape with which the parser fails the check. */
  static List<String> violations(ForeignParser parser) {
    return parser.allShapes().stream()
        .flatMap(shape -> violation(parser, shape, parser.bytesMax()).stream())
        .toList();
  }

  static Optional<String> violation(ForeignParser parser, Shape shape, int bytesMax) {
    int bytes = bytesMax;
    while (bytes / SIZE_FACTOR >= BYTES_MIN) {
      bytes /= SIZE_FACTOR;
    }
    String subject = parser + " with " + shape + ": ";
    try {
      Optional<String> violation = Optional.empty();
      for (; bytes * SIZE_FACTOR <= bytesMax && violation.isEmpty(); bytes *= SIZE_FACTOR) {
        // The number is even, so that quotes are closed in both inputs or in neither.
        int times = shape.timesIn(bytes * SIZE_FACTOR) / SIZE_FACTOR / 2 * 2;
        if (times >= TIMES_MIN) {
          violation = compare(parser, shape.repeated(times), shape.repeated(times * SIZE_FACTOR));
        }
      }
      return violation.map(subject::concat);
    } catch (Exception | StackOverflowError e) {
      return Optional.of(subject + e + " at " + Arrays.stream(e.getStackTrace()).limit(6).toList());
    }
  }

  private static Optional<String> compare(ForeignParser parser, byte[] small, byte[] large)
      throws Exception {
    Cost ofSmall = measure(parser, small);
    Cost ofLarge = measure(parser, large);
    for (int runs = 1; ; runs++) {
      // The large input has warmed up the code. A cold run of the small one would excuse too much.
      ofSmall = ofSmall.min(measure(parser, small));
      if (ofLarge.isLinearTo(ofSmall)) {
        return Optional.empty();
      }
      if (runs >= (ofLarge.nanos() > LONG_RUN_NANOS ? LONG_RUNS_MAX : RUNS_MAX)) {
        return Optional.of(
            "%d bytes cost %s, but %d bytes cost %s"
                .formatted(small.length, ofSmall, large.length, ofLarge));
      }
      ofLarge = ofLarge.min(measure(parser, large));
    }
  }

  private static Cost measure(ForeignParser parser, byte[] input) throws Exception {
    if (Thread.currentThread().isVirtual()) {
      throw new AssertionError("this thread is not measured; use a platform thread");
    }
    ThreadCost cost = ThreadCost.of(() -> parser.accepts(input));
    return new Cost(cost.cpuTime().toNanos(), cost.allocatedBytes());
  }
}
