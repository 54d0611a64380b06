package io.mailraft.config.yaml;

import io.mailraft.config.problem.ConfigException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/**
 * Changes of some keys of a YAML text, with the rules of JSON Merge Patch (RFC 7396): mappings are
 * merged by key, {@code null} removes a key, and other values replace the old ones.
 *
 * @param changes values of {@link YamlEditor}, or {@link Removal#KEY}
 */
public record YamlPatch(Map<?, ?> changes) {
  /** Value of a key that the patch removes. */
  public enum Removal {
    KEY
  }

  /**
   * Reads a patch.
   *
   * @param source name of the text in messages
   * @throws ConfigException if the text is not a mapping
   */
  public static YamlPatch parse(String text, String source) throws ConfigException {
    if (YamlText.compose(text, source).orElse(null) instanceof MappingNode root) {
      var _ = YamlValues.of(root, source); // Refuses repeated keys.
      return new YamlPatch(changes(root, source));
    }
    throw new ConfigException(
        source + ": expected keys and values, like {zones: {default: {port: 587}}}");
  }

  private static Map<String, Object> changes(MappingNode mapping, String source)
      throws ConfigException {
    Map<String, Object> changes = new LinkedHashMap<>();
    for (NodeTuple entry : mapping.getValue()) {
      String key = ((ScalarNode) entry.getKeyNode()).getValue();
      Node value = entry.getValueNode();
      if (value instanceof MappingNode section) {
        changes.put(key, changes(section, source));
      } else if (!YamlSection.isEmpty(value)) {
        changes.put(key, YamlValues.of(value, source));
      } else if (value instanceof ScalarNode word && !word.getValue().isEmpty()) {
        changes.put(key, Removal.KEY);
      } else {
        // In {port:587}, YAML sees one key without a value.
        throw new ConfigException(
            "%s: %s has no value; write a space after each colon, and null to remove a key"
                .formatted(source, key));
      }
    }
    return changes;
  }

  /** Returns a text with the changes. All other keys and the comments stay. */
  public YamlEditor applyTo(YamlEditor text) throws ConfigException {
    return apply(text, List.of(), changes);
  }

  private static YamlEditor apply(YamlEditor text, List<String> path, Object change)
      throws ConfigException {
    if (change == Removal.KEY) {
      return text.remove(path);
    }
    if (!(change instanceof Map<?, ?> section)) {
      return text.set(path, change);
    }
    YamlEditor changed =
        text.get(path).orElse(null) instanceof Map ? text : text.set(path, Map.of());
    for (Map.Entry<?, ?> entry : section.entrySet()) {
      List<String> below = new ArrayList<>(path);
      below.add(entry.getKey().toString());
      changed = apply(changed, below, entry.getValue());
    }
    return changed;
  }

  /** Returns the paths of the changed keys, like {@code zones.default.host}. */
  public List<String> keys() {
    return keys("", changes).toList();
  }

  private static Stream<String> keys(String prefix, Map<?, ?> section) {
    return section.entrySet().stream()
        .flatMap(entry ->
            entry.getValue() instanceof Map<?, ?> below && !below.isEmpty()
                ? keys(prefix + entry.getKey() + ".", below)
                : Stream.of(prefix + entry.getKey()));
  }

  /** Returns the patch as one line that {@link #parse} reads. */
  public String text() {
    return text(changes);
  }

  private static String text(Object value) {
    return switch (value) {
      case Removal _ -> "null";
      case Map<?, ?> section ->
          section.entrySet().stream()
              .map(entry -> YamlValues.scalar(entry.getKey()) + ": " + text(entry.getValue()))
              .collect(Collectors.joining(", ", "{", "}"));
      case List<?> items ->
          items.stream().map(YamlPatch::text).collect(Collectors.joining(", ", "[", "]"));
      default -> YamlValues.scalar(value);
    };
  }
}
