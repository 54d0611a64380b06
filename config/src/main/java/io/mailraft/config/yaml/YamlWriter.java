package io.mailraft.config.yaml;

import com.google.common.base.CharMatcher;
import java.util.Map;
import java.util.Set;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Present;
import org.snakeyaml.engine.v2.api.lowlevel.Serialize;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.nodes.AnchorNode;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.representer.StandardRepresenter;

/**
 * Writer of settings in the YAML subset that {@link YamlText} reads. It knows no keys. Short
 * mappings and lists below a top-level section are written in one line.
 */
public final class YamlWriter {
  private static final int FLOW_CHARS_MAX = 100;

  private static final DumpSettings FORMAT =
      DumpSettings.builder()
          .setSplitLines(false)
          .setIndicatorIndent(2)
          .setIndentWithIndicator(true)
          .build();

  /** Types other than text that the readers distinguish. */
  private static final Set<Tag> TYPES = Set.of(Tag.BOOL, Tag.INT, Tag.FLOAT);

  /** Characters that are written without escapes. */
  private static final CharMatcher LEGIBLE =
      CharMatcher.inRange(' ', '~')
          .or(CharMatcher.is('\n'))
          .or(CharMatcher.forPredicate(Character::isLetter));

  private YamlWriter() {}

  /**
   * Returns settings as YAML, in their order; an empty text if there are none.
   *
   * @param settings maps, lists, strings, numbers and booleans
   */
  public static String write(Map<?, ?> settings) {
    return settings.isEmpty() ? "" : write(new StandardRepresenter(FORMAT).represent(settings));
  }

  /** Returns a text that has the same keys and values as a tree, without its comments. */
  static String write(Node root) {
    return new Present(FORMAT)
        .emitToString(new Serialize(FORMAT).serializeOne(styled(root, 0)).iterator());
  }

  /** Returns a copy with the styles of the output. It shares no nodes, which would need aliases. */
  private static Node styled(Node node, int depth) {
    return switch (node) {
      // The representer writes this for an object that occurs a second time.
      case AnchorNode repeated -> styled(repeated.getRealNode(), depth);
      case MappingNode mapping ->
          new MappingNode(
              Tag.MAP,
              mapping.getValue().stream().map(entry -> styled(entry, depth + 1)).toList(),
              depth > 1 ? style(node) : FlowStyle.BLOCK);
      case SequenceNode list ->
          new SequenceNode(
              Tag.SEQ,
              list.getValue().stream().map(entry -> styled(entry, depth + 1)).toList(),
              style(node));
      case ScalarNode scalar when TYPES.contains(scalar.getTag()) ->
          new ScalarNode(scalar.getTag(), scalar.getValue(), ScalarStyle.PLAIN);
      case ScalarNode scalar when !YamlSection.isEmpty(scalar) -> text(scalar.getValue());
      default -> new ScalarNode(Tag.NULL, "null", ScalarStyle.PLAIN);
    };
  }

  private static NodeTuple styled(NodeTuple entry, int depth) {
    return new NodeTuple(
        entry.getKeyNode() instanceof ScalarNode key
            ? text(key.getValue())
            : styled(entry.getKeyNode(), depth),
        styled(entry.getValueNode(), depth));
  }

  /** The emitter adds quotes if the text needs them, or would be read as another type. */
  private static Node text(String text) {
    int lineEnd = text.indexOf('\n');
    // The parser rejects some literal blocks that begin with white space.
    if (!LEGIBLE.matchesAllOf(text) || (lineEnd >= 0 && Character.isWhitespace(text.charAt(0)))) {
      return new ScalarNode(Tag.STR, text, ScalarStyle.DOUBLE_QUOTED);
    }
    return new ScalarNode(Tag.STR, text, lineEnd < 0 ? ScalarStyle.PLAIN : ScalarStyle.LITERAL);
  }

  private static FlowStyle style(Node collection) {
    return flowChars(collection) > FLOW_CHARS_MAX ? FlowStyle.BLOCK : FlowStyle.FLOW;
  }

  /** Returns the length of a node in one line; above the limit if the node needs several lines. */
  private static long flowChars(Node node) {
    return switch (node) {
      case AnchorNode repeated -> flowChars(repeated.getRealNode());
      case MappingNode mapping ->
          mapping.getValue().stream()
              .mapToLong(entry -> flowChars(entry.getKeyNode()) + flowChars(entry.getValueNode()))
              .sum();
      case SequenceNode list when list.getValue().stream().allMatch(ScalarNode.class::isInstance) ->
          list.getValue().stream().mapToLong(YamlWriter::flowChars).sum();
      case ScalarNode scalar when scalar.getValue().indexOf('\n') < 0 ->
          scalar.getValue().length() + ", ".length();
      default -> FLOW_CHARS_MAX + 1;
    };
  }
}
