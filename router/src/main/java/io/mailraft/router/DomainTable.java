package io.mailraft.router;

import io.mailraft.config.value.DomainPattern;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lookup table from domain patterns to zones. The most specific pattern wins: the domain itself,
 * then the {@code *.} pattern with the most labels.
 *
 * <p>A lookup costs one probe for the domain, plus at most one for each label of the longest {@code
 * *.} pattern. The number of labels in the looked-up domain does not matter.
 */
final class DomainTable {
  private final Map<String, String> exact = new HashMap<>();
  private final Map<String, String> below = new HashMap<>();
  private int belowLabelsMax;

  /** Adds the patterns of a zone. If two zones have an equal pattern, the first zone keeps it. */
  void add(String zone, List<DomainPattern> patterns) {
    for (DomainPattern pattern : patterns) {
      if (pattern.subdomains()) {
        below.putIfAbsent(pattern.domain(), zone);
        belowLabelsMax = Math.max(belowLabelsMax, labels(pattern.domain()));
      } else {
        exact.putIfAbsent(pattern.domain(), zone);
      }
    }
  }

  /** Returns the most specific pattern for a domain. */
  Optional<Match> find(String domain) {
    String zone = exact.get(domain);
    if (zone != null) {
      return Optional.of(new Match(zone, domain));
    }
    if (belowLabelsMax == 0 || domain.startsWith("[")) {
      return Optional.empty();
    }
    int labels = labels(domain);
    for (int dot = domain.indexOf('.'); dot >= 0; dot = domain.indexOf('.', dot + 1)) {
      labels--;
      if (labels <= belowLabelsMax) {
        String parent = domain.substring(dot + 1);
        zone = below.get(parent);
        if (zone != null) {
          return Optional.of(new Match(zone, "*." + parent));
        }
      }
    }
    return Optional.empty();
  }

  private static int labels(String domain) {
    int labels = 1;
    for (int dot = domain.indexOf('.'); dot >= 0; dot = domain.indexOf('.', dot + 1)) {
      labels++;
    }
    return labels;
  }
}
