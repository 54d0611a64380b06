package io.mailraft.config.yaml;

import com.google.re2j.Pattern;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.problem.KeyLocation;
import io.mailraft.config.problem.Setting;
import io.mailraft.config.problem.Suggestion;
import io.mailraft.config.value.ByteSizes;
import io.mailraft.config.value.Durations;
import io.mailraft.config.value.EnumNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/**
 * A mapping of a file that is being read. Every key that a reader requests is a known key; {@link
 * #end} refuses the others.
 *
 * <p>If a value is absent or invalid, the reader gets the fallback, so that reading continues and
 * finds every problem. {@link #isValid} distinguishes the two cases.
 */
public final class YamlSection {
  private static final Pattern WHOLE_NUMBER = Pattern.compile("-?[0-9]{1,18}");

  private final KeyLocation location;
  private final int line;
  private final ConfigProblems problems;
  private final Map<String, Node> values = new LinkedHashMap<>();
  private final Map<String, Integer> keyLines = new LinkedHashMap<>();
  private final Set<String> knownKeys = new LinkedHashSet<>();
  private final Set<String> invalidKeys = new HashSet<>();
  private boolean mappingOrAbsent = true;
  private boolean keysAreNames;

  private YamlSection(KeyLocation location, int line, ConfigProblems problems) {
    this.location = location;
    this.line = line;
    this.problems = problems;
  }

  /** Returns the root section of an empty file. */
  static YamlSection absent(ConfigProblems problems) {
    return new YamlSection(KeyLocation.ROOT, 1, problems);
  }

  /** Returns the root section of a file. */
  static YamlSection root(Node node, ConfigProblems problems) {
    return of(KeyLocation.ROOT, 1, node, problems);
  }

  /**
   * Returns the section at a node. Notes a problem and returns an empty section if the node is not
   * a mapping.
   *
   * @param line line number for messages about absent keys
   */
  private static YamlSection of(
      KeyLocation location, int line, Node node, ConfigProblems problems) {
    YamlSection section = new YamlSection(location, line, problems);
    if (!(node instanceof MappingNode mapping)) {
      String what = location.path().isEmpty() ? "the file" : location.path();
      problems.add(
          problems.line(node), location, what + ": expected keys and values, found " + kind(node));
      section.mappingOrAbsent = false;
      return section;
    }
    for (NodeTuple tuple : mapping.getValue()) {
      section.add(tuple);
    }
    return section;
  }

  private void add(NodeTuple tuple) {
    int keyLine = problems.line(tuple.getKeyNode());
    if (!(tuple.getKeyNode() instanceof ScalarNode key)) {
      problems.add(
          keyLine, location, prefix() + "expected a key, found " + kind(tuple.getKeyNode()));
      return;
    }
    if (values.putIfAbsent(key.getValue(), tuple.getValueNode()) == null) {
      keyLines.put(key.getValue(), keyLine);
    } else {
      problems.add(
          keyLine,
          location(key.getValue()),
          name(key.getValue())
              + ": given twice, first in "
              + problems.reference(line(key.getValue()))
              + "; keep one");
    }
  }

  private String prefix() {
    return location.path().isEmpty() ? "" : location.path() + ": ";
  }

  private KeyLocation location(String key) {
    return location.below(key, keysAreNames);
  }

  private String name(String key) {
    return location(key).path();
  }

  /** Returns the line of the key, or of the section if the key is absent. */
  public int line(String key) {
    return keyLines.getOrDefault(key, line);
  }

  /** Returns a line for the text of a message. */
  public String reference(int someLine) {
    return problems.reference(someLine);
  }

  /** Returns the values that have been read so far, in this section and all others. */
  public List<Setting> settings() {
    return problems.settings();
  }

  /** Ends the list of {@link #settings}, for this section and all others. */
  public void endSettings() {
    problems.endSettings();
  }

  /** Returns whether no key has a value, except for one. */
  public boolean isBlankExcept(String key) {
    return values.entrySet().stream()
        .allMatch(entry -> entry.getKey().equals(key) || isEmpty(entry.getValue()));
  }

  public boolean has(String key) {
    return values.containsKey(key) || problems.listsKeys();
  }

  /** Returns whether a key has a single value, instead of a mapping, a list or nothing. */
  public boolean isScalar(String key) {
    return values.get(key) instanceof ScalarNode node && !isEmpty(node);
  }

  /** Returns whether the file has a mapping here, or nothing. */
  public boolean isMappingOrAbsent() {
    return mappingOrAbsent;
  }

  /** Returns whether the key has no problems. */
  public boolean isValid(String key) {
    return !invalidKeys.contains(key);
  }

  /**
   * Returns the keys in the order of the file. Marks them as names that the author of the file
   * chose.
   */
  public List<String> keys() {
    keysAreNames = true;
    return problems.listsKeys() ? List.of("x") : List.copyOf(values.keySet());
  }

  /** Notes a problem at a key. */
  public void refuse(String key, String text) {
    refuse(key, line(key), text);
  }

  private void refuse(String key, int atLine, String text) {
    invalidKeys.add(key);
    problems.add(atLine, location(key), name(key) + ": " + text);
  }

  /** Adds a key to the known ones. */
  private void addKnownKey(String key) {
    knownKeys.add(key);
    problems.keys().add(location(key).pattern(), values.containsKey(key), line(key));
  }

  /** Returns the section below a key; an empty one if the key is absent. */
  public YamlSection section(String key) {
    addKnownKey(key);
    Node node = values.get(key);
    return node == null || isEmpty(node)
        ? new YamlSection(location(key), line(key), problems)
        : of(location(key), line(key), node, problems);
  }

  /**
   * Returns the sections below a key that has one mapping or a list of them; one empty section if
   * the key is absent.
   */
  public List<YamlSection> yamlSections(String key, int countMax) {
    if (!(values.get(key) instanceof SequenceNode list)) {
      return List.of(section(key));
    }
    addKnownKey(key);
    if (list.getValue().isEmpty() || list.getValue().size() > countMax) {
      refuse(key, list.getValue().size() + " entries; expected 1 to " + countMax);
      return List.of(new YamlSection(location(key), line(key), problems));
    }
    return yamlSections(key, list);
  }

  /** Returns the sections of a list; empty if the key is absent. */
  public List<YamlSection> entries(String key, int countMax) {
    addKnownKey(key);
    if (problems.listsKeys()) {
      return List.of(new YamlSection(location(key).entry(0), line, problems));
    }
    Node node = values.get(key);
    if (node == null || isEmpty(node)) {
      return List.of();
    }
    if (!(node instanceof SequenceNode list)) {
      refuse(key, problems.line(node), "expected a list of { ... }, found " + kind(node));
      return List.of();
    }
    if (list.getValue().size() > countMax) {
      refuse(key, list.getValue().size() + " entries; expected at most " + countMax);
      return List.of();
    }
    return yamlSections(key, list);
  }

  private List<YamlSection> yamlSections(String key, SequenceNode list) {
    List<YamlSection> yamlSections = new ArrayList<>();
    for (Node entry : list.getValue()) {
      yamlSections.add(
          of(location(key).entry(yamlSections.size()), problems.line(entry), entry, problems));
    }
    return yamlSections;
  }

  /**
   * Returns the value of a key.
   *
   * @param parser throws {@link IllegalArgumentException} with a message that says what is expected
   */
  public <T> T value(String key, T fallback, Function<String, T> parser) {
    return value(key, fallback, String::valueOf, parser);
  }

  private <T> T value(
      String key, T fallback, Function<T, String> format, Function<String, T> parser) {
    if (!values.containsKey(key)) {
      noteDefault(key, format.apply(fallback));
    }
    return value(key, parser).orElse(fallback);
  }

  private void noteDefault(String key, String value) {
    if (problems.notesSettings()) {
      problems.add(new Setting(name(key), value, Setting.DEFAULT), line);
    }
  }

  /** Notes the value of a key that a source sets, as it is written there. */
  private void noteGiven(String key, Node node) {
    if (problems.notesSettings()) {
      int at = problems.line(node);
      problems.add(new Setting(name(key), text(node), problems.position(at)), at);
    }
  }

  private static String text(Node node) {
    return switch (node) {
      case ScalarNode scalar -> scalar.getValue();
      case SequenceNode list ->
          list.getValue().stream()
              .map(YamlSection::text)
              .collect(Collectors.joining(", ", "[", "]"));
      default -> kind(node);
    };
  }

  /** Returns the value of a key; empty if the key is absent. */
  public <T> Optional<T> value(String key, Function<String, T> parser) {
    addKnownKey(key);
    Node node = values.get(key);
    if (node == null) {
      return Optional.empty();
    }
    noteGiven(key, node);
    return scalar(key, node, (text, at) -> parser.apply(text));
  }

  /** Parser of one value that needs its line. Throws as the parser of {@link #value} does. */
  @FunctionalInterface
  public interface LineParser<T> {
    T parse(String text, int line);
  }

  /** Returns the values of a list. */
  public <T> List<T> list(String key, List<T> fallback, int countMax, Function<String, T> parser) {
    return list(key, fallback, String::valueOf, countMax, parser);
  }

  private <T> List<T> list(
      String key,
      List<T> fallback,
      Function<T, String> format,
      int countMax,
      Function<String, T> parser) {
    if (!values.containsKey(key)) {
      noteDefault(key, fallback.stream().map(format).collect(Collectors.joining(", ", "[", "]")));
    }
    return entries(key, fallback, countMax, (text, at) -> parser.apply(text));
  }

  /**
   * Returns the values of a list; empty if the key is absent. The parser gets the line of each
   * value.
   */
  public <T> List<T> listWithLines(String key, int countMax, LineParser<T> parser) {
    return entries(key, List.of(), countMax, parser);
  }

  /** As {@link #listWithLines}, but also accepts a single value without brackets. */
  public <T> List<T> oneOrMore(String key, int countMax, LineParser<T> parser) {
    addKnownKey(key);
    Node node = values.get(key);
    if (!(node instanceof ScalarNode)) {
      return entries(key, List.of(), countMax, parser);
    }
    noteGiven(key, node);
    return scalar(key, node, parser).map(List::of).orElse(List.of());
  }

  /**
   * Returns one value or a list that selects something. Refuses an empty list, because it would
   * select everything.
   */
  public <T> List<T> selection(String key, int countMax, Function<String, T> parser) {
    List<T> entries = oneOrMore(key, countMax, (text, at) -> parser.apply(text));
    if (entries.isEmpty() && has(key) && isValid(key)) {
      refuse(key, "is empty; add an entry, or remove the key");
    }
    return entries;
  }

  private <T> List<T> entries(String key, List<T> fallback, int countMax, LineParser<T> parser) {
    addKnownKey(key);
    Node node = values.get(key);
    if (node == null) {
      return fallback;
    }
    noteGiven(key, node);
    if (!(node instanceof SequenceNode list)) {
      refuse(key, problems.line(node), "expected a list like [a, b], found " + kind(node));
      return fallback;
    }
    if (list.getValue().size() > countMax) {
      refuse(key, list.getValue().size() + " entries; expected at most " + countMax);
      return fallback;
    }
    List<T> entries = new ArrayList<>();
    for (Node entry : list.getValue()) {
      scalar(key, entry, parser).ifPresent(entries::add);
    }
    return isValid(key) ? List.copyOf(entries) : fallback;
  }

  /** Returns the enum constant that a key names. */
  public <E extends Enum<E>> E word(String key, E fallback, Class<E> type) {
    E found = value(key, fallback, EnumNames::of, text -> EnumNames.parse(type, text));
    for (E constant : type.getEnumConstants()) {
      problems
          .keys()
          .add(
              location(key).pattern() + "=" + EnumNames.of(constant),
              has(key) && constant == found,
              line(key));
    }
    return found;
  }

  /** Notes which names a list of names can contain, and which it does. */
  public void addWords(String key, List<String> known, List<String> used) {
    for (String word : known) {
      problems.keys().add(location(key).pattern() + "=" + word, used.contains(word), line(key));
    }
  }

  /** Returns a whole number within a range. */
  public int integer(String key, int fallback, int min, int max) {
    return value(
        key,
        fallback,
        text -> {
          if (!WHOLE_NUMBER.matcher(text).matches()) {
            throw new IllegalArgumentException(
                ConfigProblems.quoted(text)
                    + " is not a whole number; expected "
                    + min
                    + " to "
                    + max);
          }
          long number = Long.parseLong(text);
          if (number < min || number > max) {
            throw new IllegalArgumentException(text + " is not in " + min + " to " + max);
          }
          return (int) number;
        });
  }

  /** Returns a number of bytes within a range. */
  public long size(String key, long fallback, long min, long max) {
    return value(key, fallback, ByteSizes::format, text -> parseSize(text, min, max));
  }

  /** Like {@link #size(String, long, long, long)}, for a size without a fixed default. */
  public Optional<Long> size(String key, long min, long max) {
    return value(key, text -> parseSize(text, min, max));
  }

  private static long parseSize(String text, long min, long max) {
    long bytes = ByteSizes.parse(text);
    if (bytes < min || bytes > max) {
      throw new IllegalArgumentException(
          text + " is not in " + ByteSizes.format(min) + " to " + ByteSizes.format(max));
    }
    return bytes;
  }

  /** Returns a duration within a range. */
  public Duration duration(String key, Duration fallback, Duration min, Duration max) {
    return value(key, fallback, Durations::format, text -> durationWithin(text, min, max));
  }

  /** Returns durations, each within a range. */
  public List<Duration> durations(
      String key, List<Duration> fallback, int countMax, Duration min, Duration max) {
    return list(key, fallback, Durations::format, countMax, text -> durationWithin(text, min, max));
  }

  private static Duration durationWithin(String text, Duration min, Duration max) {
    Duration duration = Durations.parse(text);
    if (duration.compareTo(min) < 0 || duration.compareTo(max) > 0) {
      throw new IllegalArgumentException(
          text + " is not in " + Durations.format(min) + " to " + Durations.format(max));
    }
    return duration;
  }

  /** Returns a boolean. */
  public boolean flag(String key, boolean fallback) {
    addKnownKey(key);
    Node node = values.get(key);
    if (node == null) {
      noteDefault(key, String.valueOf(fallback));
      return fallback;
    }
    noteGiven(key, node);
    if (node instanceof ScalarNode scalar && scalar.getTag().equals(Tag.BOOL)) {
      return Boolean.parseBoolean(scalar.getValue());
    }
    refuse(key, problems.line(node), "expected true or false, found " + kind(node));
    return fallback;
  }

  /**
   * Returns keys and values that only their user knows: maps, lists, strings, numbers and booleans.
   */
  public Map<String, Object> tree(String key) {
    addKnownKey(key);
    Node node = values.get(key);
    if (node == null || isEmpty(node)) {
      return Map.of();
    }
    noteGiven(key, node);
    if (!(node instanceof MappingNode mapping)) {
      refuse(key, problems.line(node), "expected keys and values, found " + kind(node));
      return Map.of();
    }
    return tree(key, mapping);
  }

  private Map<String, Object> tree(String key, MappingNode mapping) {
    Map<String, Object> tree = new LinkedHashMap<>();
    for (NodeTuple tuple : mapping.getValue()) {
      if (!(tuple.getKeyNode() instanceof ScalarNode name)) {
        refuse(key, problems.line(tuple.getKeyNode()), "a key must be one word");
      } else if (tree.put(name.getValue(), leaf(key, tuple.getValueNode())) != null) {
        refuse(key, problems.line(name), name.getValue() + " is given twice");
      }
    }
    return tree;
  }

  private Object leaf(String key, Node node) {
    return switch (node) {
      case MappingNode mapping -> tree(key, mapping);
      case SequenceNode list -> list.getValue().stream().map(entry -> leaf(key, entry)).toList();
      case ScalarNode scalar when scalar.getTag().equals(Tag.BOOL) ->
          Boolean.valueOf(scalar.getValue());
      case ScalarNode scalar
          when scalar.getTag().equals(Tag.INT)
              && WHOLE_NUMBER.matcher(scalar.getValue()).matches() ->
          Long.valueOf(scalar.getValue());
      case ScalarNode scalar when scalar.getTag().equals(Tag.FLOAT) ->
          Double.valueOf(scalar.getValue());
      case ScalarNode scalar when !isEmpty(scalar) -> scalar.getValue();
      default -> {
        refuse(key, problems.line(node), "a key has no value");
        yield "";
      }
    };
  }

  private <T> Optional<T> scalar(String key, Node node, LineParser<T> parser) {
    int at = problems.line(node);
    if (!(node instanceof ScalarNode scalar)) {
      refuse(key, at, "expected one value, found " + kind(node));
    } else if (scalar.getTag().equals(Tag.NULL)) {
      refuse(key, at, "has no value; give one, or leave the key out for the default");
    } else if (scalar.getTag().equals(Tag.BOOL)) {
      refuse(key, at, "expected text or a number, found " + scalar.getValue());
    } else {
      try {
        return Optional.of(parser.parse(scalar.getValue(), at));
      } catch (IllegalArgumentException e) {
        refuse(key, at, String.valueOf(e.getMessage()));
      }
    }
    return Optional.empty();
  }

  /** Returns the keys that no reader has requested so far, with their values, as YAML. */
  public String unreadText() {
    List<NodeTuple> unread = new ArrayList<>();
    values.forEach((key, value) -> {
      if (!knownKeys.contains(key)) {
        unread.add(new NodeTuple(new ScalarNode(Tag.STR, key, ScalarStyle.PLAIN), value));
      }
    });
    return unread.isEmpty()
        ? ""
        : YamlWriter.write(new MappingNode(Tag.MAP, unread, FlowStyle.BLOCK));
  }

  /** Refuses every key that no reader requested. */
  public void end() {
    for (String key : values.keySet()) {
      if (!knownKeys.contains(key)) {
        problems.add(
            line(key),
            location(key),
            name(key) + ": unknown key; " + Suggestion.text(key, knownKeys));
      }
    }
  }

  /** Returns whether a key has no value, which is read as an absent section. */
  static boolean isEmpty(Node node) {
    return node instanceof ScalarNode && node.getTag().equals(Tag.NULL);
  }

  private static String kind(Node node) {
    return switch (node) {
      case MappingNode mapping -> "keys and values";
      case SequenceNode list -> "a list";
      case ScalarNode scalar when isEmpty(node) -> "nothing";
      case ScalarNode scalar -> ConfigProblems.quoted(scalar.getValue());
      default -> "something else";
    };
  }
}
