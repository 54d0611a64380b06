package io.mailraft.node.extract;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Numbers of the written messages, by their directories and signatures. */
final class Summary {
  /** Start of the text of a message without signatures, before the reason. */
  static final String UNSIGNED = "unsigned: ";

  /** Most reasons name a domain, so there can be thousands. */
  private static final int REASONS_SHOWN = 10;

  private final Map<String, Integer> setAside = new TreeMap<>();
  private final Map<String, Obstacle.Kind> kinds = new TreeMap<>();
  private final Map<String, Integer> unsigned = new TreeMap<>();
  private int ready;
  private int signed;

  void add(Optional<Obstacle> obstacle, String signature) {
    if (obstacle.isPresent()) {
      setAside.merge(obstacle.get().directory(), 1, Integer::sum);
      kinds.put(obstacle.get().directory(), obstacle.get().kind());
      return;
    }
    ready++;
    if (signature.startsWith(UNSIGNED)) {
      unsigned.merge(signature.substring(UNSIGNED.length()), 1, Integer::sum);
    } else {
      signed++;
    }
  }

  List<String> lines(Path directory) {
    List<String> lines = new ArrayList<>();
    lines.add("%s: %d messages to send, %d of them signed".formatted(directory, ready, signed));
    unsigned.entrySet().stream()
        .sorted(Map.Entry.<String, Integer>comparingByValue().reversed())
        .limit(REASONS_SHOWN)
        .forEach(reason -> lines.add("  " + reason.getValue() + " unsigned: " + reason.getKey()));
    if (unsigned.size() > REASONS_SHOWN) {
      lines.add("  more are unsigned; the field dkim of each envelope has the reason");
    }
    kinds.forEach((name, kind) ->
        lines.add(
            "%s: %d messages set aside: %s"
                .formatted(directory.resolve(name), setAside.get(name), kind.summary())));
    return lines;
  }
}
