package io.mailraft.config.yaml;

import com.google.common.base.CharMatcher;
import com.google.common.primitives.Doubles;
import com.google.common.primitives.Longs;
import io.mailraft.config.problem.ConfigException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.resolver.ScalarResolver;

/** Values of {@link YamlEditor}: maps, lists, strings, longs, doubles and booleans. */
final class YamlValues {
  private static final ScalarResolver TYPES =
      LoadSettings.builder().build().getSchema().getScalarResolver();

  private static final CharMatcher PLAIN_START =
      CharMatcher.inRange('a', 'z')
          .or(CharMatcher.inRange('A', 'Z'))
          .or(CharMatcher.inRange('0', '9'))
          .or(CharMatcher.is('/'));

  /** Characters that need no quotes, also between braces. */
  private static final CharMatcher PLAIN = PLAIN_START.or(CharMatcher.anyOf("._-+@=:"));

  private YamlValues() {}

  /** Returns the value of a node. An absent value is an empty map, as for the readers. */
  static Object of(Node node, String source) throws ConfigException {
    if (node instanceof MappingNode mapping) {
      Map<String, Object> entries = new LinkedHashMap<>();
      for (NodeTuple entry : mapping.getValue()) {
        if (!(entry.getKeyNode() instanceof ScalarNode key)
            || entries.put(key.getValue(), of(entry.getValueNode(), source)) != null) {
          int line = entry.getKeyNode().getStartMark().orElseThrow().getLine() + 1;
          throw new ConfigException(source + ":" + line + ": expected a key that is given once");
        }
      }
      return entries;
    }
    if (node instanceof SequenceNode list) {
      List<Object> items = new ArrayList<>();
      for (Node item : list.getValue()) {
        items.add(of(item, source));
      }
      return items;
    }
    String text = ((ScalarNode) node).getValue();
    Tag type = node.getTag();
    if (type.equals(Tag.INT)) {
      return Objects.requireNonNullElse(Longs.tryParse(text), text);
    }
    if (type.equals(Tag.FLOAT)) {
      Double number = Doubles.tryParse(text);
      return number != null && Double.isFinite(number) ? number : text;
    }
    if (type.equals(Tag.BOOL)) {
      return Boolean.valueOf(text);
    }
    return type.equals(Tag.NULL) ? Map.of() : text;
  }

  /** Returns a value of a caller with the types that {@link #of} returns. */
  static Object normalized(Object value) {
    return switch (value) {
      case Map<?, ?> entries -> {
        Map<String, Object> copy = new LinkedHashMap<>();
        entries.forEach((key, each) -> copy.put(key.toString(), normalized(each)));
        yield copy;
      }
      case List<?> items -> items.stream().map(YamlValues::normalized).toList();
      case Number number when number.doubleValue() == Math.rint(number.doubleValue()) ->
          number.longValue();
      case Number number -> number.doubleValue();
      case String _, Boolean _ -> value;
      default -> throw new IllegalArgumentException("not a value of YAML: " + value.getClass());
    };
  }

  /** Returns a single value or a key as YAML in one line, with quotes if it needs them. */
  static String scalar(Object value) {
    if (!(value instanceof String text) || isPlain(text)) {
      return value.toString();
    }
    StringBuilder quoted = new StringBuilder("\"");
    text.codePoints()
        .forEach(c -> {
          if (c == '"' || c == '\\') {
            quoted.append('\\').appendCodePoint(c);
          } else if ((c >= ' ' && c <= '~') || Character.isLetter(c)) {
            quoted.appendCodePoint(c);
          } else {
            quoted.append(
                c == '\n' ? "\\n" : c > 0xffff ? "\\U%08x".formatted(c) : "\\u%04x".formatted(c));
          }
        });
    return quoted.append('"').toString();
  }

  private static boolean isPlain(String text) {
    return !text.isEmpty()
        && PLAIN_START.matches(text.charAt(0))
        && PLAIN.matchesAllOf(text)
        && !text.endsWith(":")
        && TYPES.resolve(text, true).equals(Tag.STR);
  }
}
