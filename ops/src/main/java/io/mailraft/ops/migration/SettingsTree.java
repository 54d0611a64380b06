package io.mailraft.ops.migration;

import io.mailraft.config.yaml.YamlWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Settings that are being written: nested maps, lists and single values, in order. */
final class SettingsTree {
  private final Map<String, Object> root = new LinkedHashMap<>();

  /** Sets a value. Maps on the way are created. */
  void set(Object value, String... path) {
    section(path).put(path[path.length - 1], value);
  }

  /** Adds an entry to a list, which is created if it is missing. */
  void add(Object entry, String... path) {
    Object list = section(path).computeIfAbsent(path[path.length - 1], _ -> new ArrayList<>());
    if (list instanceof List<?>) {
      @SuppressWarnings("unchecked") // Only this method creates lists at this path.
      List<Object> entries = (List<Object>) list;
      if (!entries.contains(entry)) {
        entries.add(entry);
      }
    }
  }

  /** Returns the path of a key in a section. */
  static String[] below(String[] section, String key) {
    String[] path = Arrays.copyOf(section, section.length + 1);
    path[section.length] = key;
    return path;
  }

  boolean has(String... path) {
    return section(path).containsKey(path[path.length - 1]);
  }

  /** Returns the map that contains the last key of a path. */
  private Map<String, Object> section(String... path) {
    Map<String, Object> section = root;
    for (int i = 0; i < path.length - 1; i++) {
      Object next = section.computeIfAbsent(path[i], _ -> new LinkedHashMap<String, Object>());
      @SuppressWarnings("unchecked") // Keys above others always have maps.
      Map<String, Object> map = (Map<String, Object>) next;
      section = map;
    }
    return section;
  }

  /** Returns the settings as YAML. */
  String yaml() {
    return YamlWriter.write(root);
  }
}
