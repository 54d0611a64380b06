package io.mailraft.config;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.mailraft.config.yaml.YamlDocument;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The keys of {@code mailraft.yaml} with {@code *} for names and {@code []} for entries of a list.
 */
final class SettingKeys {
  private SettingKeys() {}

  /** Returns all keys, and all words of enumerations as {@code KEY=WORD}. */
  static Set<String> withWords() {
    return YamlDocument.keys(ConfigLoader::read);
  }

  /**
   * Returns the keys and sections below a section, without its path; empty below a single value.
   */
  static Set<String> below(Set<String> keys, String section) {
    String prefix = section.isEmpty() ? "" : section + ".";
    return keys.stream()
        .filter(key -> key.startsWith(prefix) && !key.contains("="))
        .map(key ->
            Splitter.on(CharMatcher.anyOf(".["))
                .splitToList(key.substring(prefix.length()))
                .getFirst())
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
