package io.mailraft.router;

import io.mailraft.config.zone.RoutingHeaders;
import io.mailraft.runtime.text.AsciiCase;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lookup table from header values to zones. Compares whole values and ignores case. If several
 * headers match, the entry that was added first wins.
 */
final class HeaderTable {
  private record Entry(int position, Match match) {}

  private final Map<String, Map<String, Entry>> values = new HashMap<>();
  private int size;

  /** Adds the values of a zone. If two zones have an equal value, the first zone keeps it. */
  void add(String zone, Map<String, List<String>> headers) {
    headers.forEach((name, added) -> {
      for (String value : added) {
        values
            .computeIfAbsent(name, absent -> new HashMap<>())
            .putIfAbsent(lowerCase(value), new Entry(size++, new Match(zone, name + ": " + value)));
      }
    });
  }

  /** Returns the first entry that matches a header of the message. */
  Optional<Match> find(RoutingHeaders headers) {
    if (values.isEmpty()) {
      return Optional.empty();
    }
    List<Entry> found = new ArrayList<>(1);
    headers
        .values(values.keySet())
        .forEach((name, value) -> {
          Entry entry = values.getOrDefault(name, Map.of()).get(lowerCase(value));
          if (entry != null) {
            found.add(entry);
          }
        });
    return found.stream().min(Comparator.comparingInt(Entry::position)).map(Entry::match);
  }

  private static String lowerCase(String value) {
    return AsciiCase.lower(value.strip());
  }
}
