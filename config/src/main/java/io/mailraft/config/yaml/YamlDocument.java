package io.mailraft.config.yaml;

import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.problem.DocumentKeys;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.snakeyaml.engine.v2.nodes.Node;

/**
 * Reader of one YAML text. Either all of the text is valid, or one exception reports all its
 * problems.
 */
public final class YamlDocument {

  private YamlDocument() {}

  /**
   * Reads a text.
   *
   * @param source name of the text in messages
   * @param reader converts the root section to settings
   */
  public static <T> T read(String text, String source, Function<YamlSection, T> reader)
      throws ConfigException {
    ConfigProblems problems = new ConfigProblems(source);
    T settings = read(text, problems, reader);
    problems.throwIfAny();
    return settings;
  }

  /**
   * Reads a text for a caller that accepts partly valid settings. The caller checks the problems.
   */
  public static <T> T read(String text, ConfigProblems problems, Function<YamlSection, T> reader)
      throws ConfigException {
    Optional<Node> node = YamlText.compose(text, problems);
    problems.throwIfAny();
    return read(node, problems, reader);
  }

  /** Reads a document that is parsed already. */
  public static <T> T read(
      Optional<Node> node, ConfigProblems problems, Function<YamlSection, T> reader) {
    YamlSection root = root(node, problems);
    T settings = reader.apply(root);
    root.end();
    return settings;
  }

  /**
   * Returns the sorted paths of all keys that a reader requests, as {@link DocumentKeys} describes
   * them.
   */
  public static Set<String> keys(Function<YamlSection, ?> reader) {
    ConfigProblems problems = ConfigProblems.listingKeys();
    var _ = reader.apply(YamlSection.absent(problems));
    return problems.keys().known();
  }

  /** Returns the root section of a document that is parsed already. */
  public static YamlSection root(Optional<Node> node, ConfigProblems problems) {
    return node.filter(present -> !YamlSection.isEmpty(present))
        .map(present -> YamlSection.root(present, problems))
        .orElseGet(() -> YamlSection.absent(problems));
  }
}
