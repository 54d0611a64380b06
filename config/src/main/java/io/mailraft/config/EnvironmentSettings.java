package io.mailraft.config;

import com.google.common.base.Splitter;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.problem.Suggestion;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/**
 * Settings in environment variables. {@code MAILRAFT_CONFIG_NODE_DATADIR=/data} sets {@code
 * node.dataDir}: upper and lower case are equal, and underscores separate the keys of a path. The
 * value is YAML.
 */
final class EnvironmentSettings {
  static final String PREFIX = "MAILRAFT_CONFIG_";

  private final Set<String> keys = SettingKeys.withWords();
  private final ConfigProblems problems;

  /**
   * @param problems receives the variables that no key has
   */
  EnvironmentSettings(ConfigProblems problems) {
    this.problems = problems;
  }

  /** Returns the variables that are settings, sorted by name. */
  static Map<String, String> select(Map<String, String> environment) {
    Map<String, String> selected = new TreeMap<>(environment);
    selected.keySet().removeIf(name -> !name.startsWith(PREFIX));
    return selected;
  }

  /** Returns the variable of a key that a name with a missing or misspelled prefix stands for. */
  static Optional<String> meant(String name, String value) {
    List<String> words = Splitter.on('_').omitEmptyStrings().splitToList(name);
    // A variable of an application can have the name of a section, like MAILRAFT_HTTP.
    boolean isSection = value.strip().startsWith("{") || value.strip().startsWith("[");
    for (int length = 1; length <= 2 && length < words.size(); length++) {
      String prefix = String.join("_", words.subList(0, length)) + "_";
      String meant = variable(String.join(".", words.subList(length, words.size())));
      if (Suggestion.misspelled(prefix, List.of("MAILRAFT_", PREFIX)).isPresent()
          || prefix.equals("MAILRAFT_CFG_")) {
        Set<String> variables =
            SettingKeys.withWords().stream()
                .map(EnvironmentSettings::variable)
                .collect(Collectors.toSet());
        boolean hasKeys = variables.stream().anyMatch(each -> each.startsWith(meant + "_"));
        if (variables.contains(meant) && (isSection || !hasKeys)) {
          return Optional.of(meant);
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the document that sets one key; empty if no key has the name of the variable.
   *
   * @param value parsed value of the variable
   */
  Optional<Node> document(String variable, Node value) {
    return path(variable).map(path -> nested(variable, path, value));
  }

  private static Node nested(String variable, List<String> path, Node value) {
    Optional<Mark> mark = Optional.of(mark(variable));
    Node node = value;
    for (String key : path.reversed()) {
      Node name = new ScalarNode(Tag.STR, true, key, ScalarStyle.PLAIN, mark, mark);
      node =
          new MappingNode(
              Tag.MAP, true, List.of(new NodeTuple(name, node)), FlowStyle.BLOCK, mark, mark);
    }
    return node;
  }

  private Optional<List<String>> path(String variable) {
    String path = "";
    for (String part : Splitter.on('_').split(variable.substring(PREFIX.length()))) {
      Set<String> known = SettingKeys.below(keys, path);
      if (known.contains("*")) {
        refuse(
            variable,
            "the keys of "
                + path
                + " are names that you choose, which a variable cannot contain; set "
                + variable(path)
                + " to a map like '{ name: value }'");
        return Optional.empty();
      }
      Optional<String> key = known.stream().filter(part::equalsIgnoreCase).findFirst();
      if (key.isEmpty()) {
        String section = path;
        List<String> variables =
            known.isEmpty()
                ? List.of(variable(section))
                : known.stream()
                    .map(each -> variable(section.isEmpty() ? each : section + "." + each))
                    .toList();
        refuse(variable, "unknown variable; " + Suggestion.text(variable, variables));
        return Optional.empty();
      }
      path = path.isEmpty() ? key.get() : path + "." + key.get();
    }
    return Optional.of(Splitter.on('.').splitToList(path));
  }

  private void refuse(String variable, String text) {
    problems.add(problems.line(mark(variable)), text);
  }

  private static Mark mark(String variable) {
    return new Mark(variable, 0, 0, 0, new int[0], 0);
  }

  /** Returns the variable that sets a key. */
  private static String variable(String path) {
    return PREFIX + path.toUpperCase(Locale.ROOT).replace('.', '_');
  }
}
