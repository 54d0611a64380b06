package io.mailraft.torture.check;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** Violations of checks: their number and the first example for each check. Thread-safe. */
public final class Violations {
  private final Map<Check, String> examples = new EnumMap<>(Check.class);
  private final Map<Check, Integer> counts = new EnumMap<>(Check.class);

  public synchronized void add(Check check, String text) {
    examples.putIfAbsent(check, text);
    counts.merge(check, 1, Integer::sum);
  }

  /** Returns one finding for each violated check. */
  public synchronized List<CheckFailure> findings() {
    return examples.entrySet().stream()
        .map(example -> {
          int more = counts.getOrDefault(example.getKey(), 1) - 1;
          return new CheckFailure(
              example.getKey(), example.getValue() + (more > 0 ? "; " + more + " more" : ""));
        })
        .toList();
  }
}
