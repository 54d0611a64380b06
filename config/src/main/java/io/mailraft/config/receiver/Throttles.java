package io.mailraft.config.receiver;

import io.mailraft.config.value.DomainName;
import io.mailraft.config.value.DomainPattern;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Throttles of the cluster document. Finds the entries that apply to a domain. Immutable.
 *
 * <p>For a domain the most specific entry applies: the domain itself, then the longest {@code *.}
 * pattern. For a site the entry applies that matches one of its MX hosts most specifically. If both
 * exist, both apply. If neither exists, {@code default} applies.
 */
public final class Throttles {
  /** No limits. */
  public static final Throttles NONE = new Throttles(Map.of());

  private final Map<String, Throttle> entries;
  private final Map<DomainPattern, Throttle> domains = new HashMap<>();
  private final Map<DomainPattern, Throttle> hosts = new HashMap<>();

  /**
   * @param entries by key of the document, in its order
   * @throws IllegalArgumentException if a key is not a pattern
   */
  public Throttles(Map<String, Throttle> entries) {
    this.entries = java.util.Collections.unmodifiableMap(new LinkedHashMap<>(entries));
    entries.forEach(
        (key, throttle) -> {
          if (key.startsWith(Throttle.MX)) {
            hosts.put(DomainPattern.parse(key.substring(Throttle.MX.length())), throttle);
          } else if (!key.equals(Throttle.DEFAULT)) {
            domains.put(DomainPattern.parse(key), throttle);
          }
        });
  }

  /** Returns all entries by key, in the order of the document. */
  public Map<String, Throttle> entries() {
    return entries;
  }

  /** Returns the entry with a key. */
  public Optional<Throttle> entry(String key) {
    return Optional.ofNullable(entries.get(key));
  }

  /**
   * Returns the entries that apply to mail for a domain.
   *
   * @param domain domain in the form of {@link DomainName}, or an address literal
   * @param mxHosts hosts of its site, in lower case; empty if the zone has a fixed next hop, to
   *     which {@code default} does not apply
   */
  public List<Throttle> of(String domain, List<String> mxHosts) {
    List<Throttle> binding = new ArrayList<>(2);
    best(domains, List.of(domain)).ifPresent(binding::add);
    best(hosts, mxHosts).ifPresent(binding::add);
    if (binding.isEmpty() && !mxHosts.isEmpty()) {
      entry(Throttle.DEFAULT).ifPresent(binding::add);
    }
    return binding;
  }

  private static Optional<Throttle> best(Map<DomainPattern, Throttle> table, List<String> names) {
    if (table.isEmpty()) {
      return Optional.empty();
    }
    for (String name : names) {
      Throttle exact = table.get(new DomainPattern(name, false));
      if (exact != null) {
        return Optional.of(exact);
      }
    }
    Optional<Throttle> longest = Optional.empty();
    int length = -1;
    for (String name : names) {
      for (int dot = name.indexOf('.'); dot >= 0; dot = name.indexOf('.', dot + 1)) {
        String parent = name.substring(dot + 1);
        Throttle below = table.get(new DomainPattern(parent, true));
        if (below != null && parent.length() > length) {
          longest = Optional.of(below);
          length = parent.length();
        }
      }
    }
    return longest;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Throttles throttles && throttles.entries.equals(entries);
  }

  @Override
  public int hashCode() {
    return entries.hashCode();
  }

  @Override
  public String toString() {
    return entries.values().toString();
  }
}
