package io.mailraft.config.yaml;

import io.mailraft.config.problem.ConfigProblems;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Reader of sections whose keys have several spellings, such as {@code Example.COM} and {@code
 * example.com}. Returns each entry under its canonical key, or under {@code default}.
 */
public final class CanonicalKeys {
  /** Key of the entry that applies to all names without an entry. */
  private static final String DEFAULT = "default";

  private static final int ENTRIES_MAX = 100_000;

  private CanonicalKeys() {}

  /** Reads an entry. */
  @FunctionalInterface
  public interface EntryReader<T> {
    /**
     * Reads one entry and notes its problems in the section.
     *
     * @param entry canonical key
     * @param written key as written in the section
     */
    T read(String entry, String written, YamlSection section);
  }

  /**
   * Reads all entries of a section.
   *
   * @param plural name of the entries in messages
   * @param spelling returns the canonical form of a key; the message of its exception says which
   *     keys are valid
   * @return entries by canonical key, in the order of the section; empty if there are too many
   */
  public static <T> Map<String, T> read(
      YamlSection section,
      String plural,
      Function<String, String> spelling,
      EntryReader<T> reader) {
    List<String> keys = section.keys();
    if (keys.size() > ENTRIES_MAX) {
      section.refuse(keys.get(ENTRIES_MAX), "more than " + ENTRIES_MAX + " " + plural);
      return Map.of();
    }
    Map<String, T> entries = new LinkedHashMap<>();
    Map<String, String> writtenByEntry = new HashMap<>();
    for (String written : keys) {
      Optional<String> entry = entry(section, written, spelling);
      T value = reader.read(entry.orElse(written), written, section);
      if (entry.isEmpty()) {
        continue;
      }
      String first = writtenByEntry.putIfAbsent(entry.get(), written);
      if (first == null) {
        entries.put(entry.get(), value);
      } else {
        section.refuse(
            written,
            "is the same name as "
                + ConfigProblems.quoted(first)
                + " in "
                + section.reference(section.line(first))
                + "; keep one");
      }
    }
    return Collections.unmodifiableMap(entries);
  }

  /** Returns the canonical key; empty if the key is invalid, which is noted as a problem. */
  private static Optional<String> entry(
      YamlSection section, String written, Function<String, String> spelling) {
    if (written.equals(DEFAULT)) {
      return Optional.of(written);
    }
    try {
      String entry = spelling.apply(written);
      if (!entry.equals(DEFAULT)) {
        return Optional.of(entry);
      }
      section.refuse(written, "write default, in lower case");
    } catch (IllegalArgumentException e) {
      section.refuse(written, String.valueOf(e.getMessage()));
    }
    return Optional.empty();
  }
}
