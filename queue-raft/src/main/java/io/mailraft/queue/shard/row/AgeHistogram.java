package io.mailraft.queue.shard.row;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Histogram of the number of waiting deliveries by zone and start time. The start time of a
 * delivery is the time at which the upload of its message began, or at which the message was to be
 * sent.
 *
 * <p>Times are rounded down to steps of about one second. If a zone has more than {@link
 * #STEPS_MAX} steps, the length of its steps doubles. Memory use is therefore bounded for each zone
 * at any depth (I9), and the error is at most a thousandth of the age, or one second. Numbers can
 * be negative; they are then differences that are still to be added to another histogram. Not
 * thread-safe.
 */
public final class AgeHistogram {
  /** Maximum number of steps of one zone. With the shortest step length, they cover 35 minutes. */
  public static final int STEPS_MAX = 2048;

  /** Shortest step length as a power of two: 1,024 ms. */
  private static final int SHIFT_MIN = 10;

  private final Map<String, Steps> zones = new HashMap<>();

  private static final class Steps {
    private final TreeMap<Long, Long> counts = new TreeMap<>();
    private int shift = SHIFT_MIN;

    void add(long millis, long change) {
      add(counts, millis >> shift, change);
      bound();
    }

    void addAll(Steps other) {
      while (shift < other.shift) {
        lengthen();
      }
      int longer = shift - other.shift;
      other.counts.forEach((step, change) -> add(counts, step >> longer, change));
      bound();
    }

    private void bound() {
      while (counts.size() > STEPS_MAX) {
        lengthen();
      }
    }

    private void lengthen() {
      Map<Long, Long> fine = new HashMap<>(counts);
      counts.clear();
      shift++;
      fine.forEach((step, change) -> add(counts, step >> 1, change));
    }

    private static void add(Map<Long, Long> counts, long step, long change) {
      long count = counts.getOrDefault(step, 0L) + change;
      if (count == 0) {
        counts.remove(step);
      } else {
        counts.put(step, count);
      }
    }
  }

  /** Changes the number of deliveries that wait since a time. */
  public void add(String zone, long sinceMillis, long change) {
    Steps steps = zones.computeIfAbsent(zone, name -> new Steps());
    steps.add(sinceMillis, change);
    if (steps.counts.isEmpty()) {
      zones.remove(zone);
    }
  }

  /** Adds the numbers of another histogram, which stays unchanged. */
  public void addAll(AgeHistogram other) {
    other.zones.forEach((zone, more) -> {
      Steps steps = zones.computeIfAbsent(zone, name -> new Steps());
      steps.addAll(more);
      if (steps.counts.isEmpty()) {
        zones.remove(zone);
      }
    });
  }

  /** Returns the earliest time of each zone, in Unix milliseconds. */
  public Map<String, Long> oldest() {
    Map<String, Long> oldest = new HashMap<>();
    zones.forEach((zone, steps) -> oldest.put(zone, steps.counts.firstKey() << steps.shift));
    return oldest;
  }
}
