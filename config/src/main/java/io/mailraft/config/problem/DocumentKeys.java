package io.mailraft.config.problem;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Keys and values of one text, with the format level that each of them requires of the cluster
 * (docs/internals/format-changes.md).
 *
 * <p>A key is written as the path to it: {@code zones.*.pool[].address}, with {@code *} for names
 * that the operator chooses. An enum value is appended to its key: {@code zones.*.ipv6=never}.
 */
public final class DocumentKeys {
  /**
   * Format level of each key and value that is newer than level 0. Values of a key, and keys below
   * it, have at least its level, and need no entry of their own. While the cluster has older nodes,
   * a document that uses one of them is refused.
   */
  private static final Map<String, Integer> SINCE =
      Map.ofEntries(
          Map.entry("acme=without names", 2),
          Map.entry("webhooks.endpoints.*.format=mailgun", 1),
          Map.entry("webhooks.endpoints.*.format=ses", 1));

  /** Highest format level that a key or value of this version requires. */
  public static final int LEVEL = SINCE.values().stream().max(Integer::compare).orElse(0);

  private final Set<String> known = new TreeSet<>();

  private final Map<String, NewKey> newer = new TreeMap<>();

  /**
   * A key or value that older nodes do not support.
   *
   * @param level required format level
   * @param text path and line, for messages
   */
  public record NewKey(int level, String text) {}

  private final Map<String, Integer> since;

  DocumentKeys() {
    this(SINCE);
  }

  /**
   * @param since format level of each key and value that is newer than level 0
   */
  DocumentKeys(Map<String, Integer> since) {
    this.since = since;
  }

  /** Returns the format level of a key or value. */
  static int since(String path) {
    return SINCE.entrySet().stream()
        .filter(newer -> isAtOrBelow(path, newer.getKey()))
        .mapToInt(Map.Entry::getValue)
        .max()
        .orElse(0);
  }

  private static boolean isAtOrBelow(String path, String key) {
    return path.startsWith(key)
        && (path.length() == key.length() || ".=[".indexOf(path.charAt(key.length())) >= 0);
  }

  /** Adds a key or value that the reader supports. */
  public void add(String path, boolean used, int line) {
    known.add(path);
    int level = since.getOrDefault(path, 0);
    if (used && level > 0) {
      newer.putIfAbsent(path, new NewKey(level, path + " (line " + line + ")"));
    }
  }

  /** Returns all keys and values that the reader supports. */
  public Set<String> known() {
    return known;
  }

  /** Returns the keys and values of the text that are newer than a format level, newest first. */
  public List<NewKey> newerThan(int level) {
    return newer.values().stream()
        .filter(key -> key.level() > level)
        .sorted(Comparator.comparingInt(NewKey::level).reversed())
        .toList();
  }
}
