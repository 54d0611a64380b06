package io.mailraft.config.yaml;

import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.problem.KeyLocation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/**
 * Merger of two YAML documents. Mappings are merged by key. Lists and single values are replaced.
 */
public final class YamlMerger {
  private final ConfigProblems problems;

  /**
   * @param problems receives what cannot be merged
   */
  public YamlMerger(ConfigProblems problems) {
    this.problems = problems;
  }

  /** Returns the document {@code base} with the changes of {@code changes}. */
  public Node merge(Node base, Node changes) {
    return merge(KeyLocation.ROOT, base, changes);
  }

  /**
   * Returns a document in which the entries of one top-level key follow those of another one. A
   * mapping counts as one entry. An absent target counts as one entry without keys, which stands
   * for the defaults.
   */
  public Node append(Node document, String source, String target) {
    if (!(document instanceof MappingNode root)) {
      return document;
    }
    List<NodeTuple> keys = new ArrayList<>(root.getValue());
    Optional<NodeTuple> added = remove(keys, source);
    if (added.isEmpty()) {
      return document;
    }
    Node where = added.get().getKeyNode();
    List<Node> entries =
        new ArrayList<>(
            remove(keys, target).map(tuple -> entries(tuple.getValueNode())).orElse(List.of()));
    if (entries.isEmpty()) {
      entries.add(mapping(List.of(), where));
    }
    entries.addAll(entries(added.get().getValueNode()));
    keys.add(
        new NodeTuple(
            new ScalarNode(
                Tag.STR, true, target, ScalarStyle.PLAIN, where.getStartMark(), where.getEndMark()),
            new SequenceNode(
                Tag.SEQ,
                true,
                entries,
                FlowStyle.BLOCK,
                where.getStartMark(),
                where.getEndMark())));
    return mapping(keys, root);
  }

  private static Node mapping(List<NodeTuple> keys, Node where) {
    return new MappingNode(
        Tag.MAP, true, keys, FlowStyle.BLOCK, where.getStartMark(), where.getEndMark());
  }

  private static List<Node> entries(Node value) {
    if (value instanceof SequenceNode list) {
      return list.getValue();
    }
    return YamlSection.isEmpty(value) ? List.of() : List.of(value);
  }

  private static Optional<NodeTuple> remove(List<NodeTuple> keys, String name) {
    Optional<NodeTuple> found =
        keys.stream()
            .filter(tuple ->
                tuple.getKeyNode() instanceof ScalarNode key && key.getValue().equals(name))
            .findFirst();
    found.ifPresent(keys::remove);
    return found;
  }

  private Node merge(KeyLocation location, Node base, Node changes) {
    if (YamlSection.isEmpty(changes) && !(base instanceof ScalarNode)) {
      return base; // A section whose keys are all commented out changes nothing.
    }
    if (!(changes instanceof MappingNode changed)) {
      return changes;
    }
    if (base instanceof SequenceNode list && !list.getValue().isEmpty()) {
      problems.add(
          problems.line(changes),
          location,
          location.path()
              + ": is a list in "
              + problems.reference(problems.line(base))
              + ", and keys cannot be merged into a list; write the whole list here");
      return base;
    }
    return base instanceof MappingNode mapping ? merge(location, mapping, changed) : changes;
  }

  private Node merge(KeyLocation location, MappingNode base, MappingNode changes) {
    List<NodeTuple> merged = new ArrayList<>(base.getValue());
    Map<String, Integer> indexes = new HashMap<>();
    for (int i = 0; i < merged.size(); i++) {
      if (merged.get(i).getKeyNode() instanceof ScalarNode key) {
        indexes.put(key.getValue(), i);
      }
    }
    for (NodeTuple tuple : changes.getValue()) {
      // An index is used once: a key that is given twice in one file stays there twice, as an
      // error.
      Integer index =
          tuple.getKeyNode() instanceof ScalarNode key ? indexes.remove(key.getValue()) : null;
      if (index == null) {
        merged.add(tuple);
      } else {
        String key = ((ScalarNode) tuple.getKeyNode()).getValue();
        Node value =
            merge(
                location.below(key, false), merged.get(index).getValueNode(), tuple.getValueNode());
        merged.set(index, new NodeTuple(tuple.getKeyNode(), value));
      }
    }
    return new MappingNode(
        base.getTag(),
        true,
        merged,
        base.getFlowStyle(),
        changes.getStartMark(),
        changes.getEndMark());
  }
}
