package io.mailraft.config.yaml;

import com.google.common.primitives.Ints;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.runtime.file.TextFiles;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;

/**
 * Immutable editor of a YAML text in the subset of {@link YamlText}. A change rewrites only the
 * characters of the values that differ. Comments, order, indentation and line ends stay. A removed
 * entry takes the comments in its own lines with it.
 *
 * <p>A path consists of keys, and of indexes from 0 in lists. Values are maps, lists, strings,
 * numbers and booleans. The editor knows no keys, so callers validate the result with their reader.
 *
 * <p>Each change parses its result, and fails if anything but the value at its path is different.
 */
public final class YamlEditor {
  private final String source;
  private final String byteOrderMark;
  private final String body;
  private final @Nullable Node root;
  private final Object values;

  private YamlEditor(String text, String source) throws ConfigException {
    this.source = source;
    this.body = TextFiles.withoutMark(text);
    this.byteOrderMark = text.substring(0, text.length() - body.length());
    this.root =
        YamlText.compose(text, source).filter(node -> !YamlSection.isEmpty(node)).orElse(null);
    this.values = root == null ? Map.of() : YamlValues.of(root, source);
  }

  /**
   * Returns an editor of a text, which can be empty.
   *
   * @param source name of the text in messages
   * @throws ConfigException if the text is not YAML, or has a key twice
   */
  public static YamlEditor of(String text, String source) throws ConfigException {
    return new YamlEditor(text, source);
  }

  /** Returns the text with all changes. */
  public String text() {
    return byteOrderMark + body;
  }

  /**
   * Returns the value at a path; empty if it is absent. Whole numbers are {@code Long}. Within the
   * result, a key without a value has an empty map.
   */
  public Optional<Object> get(List<String> path) {
    Object value = values;
    for (String key : path) {
      value = child(value, key);
      if (value == null) {
        return Optional.empty();
      }
    }
    return Optional.of(value);
  }

  /**
   * Sets the value at a path, and creates missing parents as mappings. A new key follows the
   * existing ones.
   *
   * @throws ConfigException if a parent is a single value, or a list without that index
   */
  public YamlEditor set(List<String> path, Object value) throws ConfigException {
    Object next = YamlValues.normalized(value);
    Object old = get(path).orElse(null);
    if (next.equals(old)) {
      return this;
    }
    if (old == null) {
      return add(path, next);
    }
    if (old instanceof Map<?, ?> from
        && next instanceof Map<?, ?> to
        && !from.isEmpty()
        && !to.isEmpty()) {
      return setEntries(path, from, to);
    }
    if (old instanceof List<?> from
        && next instanceof List<?> to
        && !from.isEmpty()
        && !to.isEmpty()) {
      return setItems(path, from, to);
    }
    return checked(layout().replace(path, next), path, _ -> next);
  }

  /**
   * Adds an item at the end of the list at a path, and creates the list if it is absent.
   *
   * @throws ConfigException if the path has another kind of value
   */
  public YamlEditor append(List<String> path, Object value) throws ConfigException {
    Object item = YamlValues.normalized(value);
    Object old = get(path).orElse(List.of());
    if (old.equals(List.of()) || old.equals(Map.of())) {
      return set(path, List.of(item));
    }
    if (!(old instanceof List<?> items)) {
      throw problem(path, "expected a list");
    }
    List<Object> next = new ArrayList<>(items);
    next.add(item);
    return checked(layout().add(path, null, item), path, _ -> next);
  }

  /**
   * Removes the key or item at a path, if it exists. Its parent stays, also if it becomes empty.
   *
   * @param path at least one key
   */
  public YamlEditor remove(List<String> path) throws ConfigException {
    if (get(path).isEmpty()) {
      return this;
    }
    String key = path.getLast();
    return checked(
        layout().remove(path), path.subList(0, path.size() - 1), parent -> with(parent, key, null));
  }

  private YamlEditor add(List<String> path, Object value) throws ConfigException {
    List<String> parentPath = path.subList(0, path.size() - 1);
    String key = path.getLast();
    Object parent = get(parentPath).orElse(Map.of());
    if (parent.equals(Map.of())) {
      return set(parentPath, Map.of(key, value));
    }
    if (!(parent instanceof Map)) {
      throw problem(
          parentPath,
          parent instanceof List ? "the list has no entry " + key : "expected keys and values");
    }
    return checked(layout().add(parentPath, key, value), parentPath, old -> with(old, key, value));
  }

  private YamlEditor setEntries(List<String> path, Map<?, ?> from, Map<?, ?> to)
      throws ConfigException {
    YamlEditor editor = this;
    for (Map.Entry<?, ?> entry : to.entrySet()) {
      editor = editor.set(below(path, entry.getKey()), entry.getValue());
    }
    for (Object key : from.keySet()) {
      if (!to.containsKey(key)) {
        editor = editor.remove(below(path, key));
      }
    }
    return editor;
  }

  private YamlEditor setItems(List<String> path, List<?> from, List<?> to) throws ConfigException {
    YamlEditor editor = this;
    int size = from.size();
    // The items that stay keep their lines, and so their comments.
    for (int i = size - 1; i >= 0 && size > to.size(); i--) {
      if (!to.contains(from.get(i))) {
        editor = editor.remove(below(path, i));
        size--;
      }
    }
    while (size > to.size()) {
      editor = editor.remove(below(path, --size));
    }
    for (int i = 0; i < to.size(); i++) {
      editor = i < size ? editor.set(below(path, i), to.get(i)) : editor.append(path, to.get(i));
    }
    return editor;
  }

  private YamlLayout layout() {
    return new YamlLayout(body, root);
  }

  /** Returns the editor of a changed text, if only the value at the path has changed. */
  private YamlEditor checked(String changed, List<String> path, UnaryOperator<Object> change)
      throws ConfigException {
    String advice = "cannot be changed automatically in this text; edit the text instead";
    YamlEditor next;
    try {
      next = new YamlEditor(byteOrderMark + changed, source);
    } catch (ConfigException e) {
      throw new ConfigException(describe(path, advice + " (" + e.getMessage() + ")"), e);
    }
    if (!next.values.equals(changed(values, path, change))) {
      throw problem(path, advice);
    }
    return next;
  }

  private static Object changed(Object value, List<String> path, UnaryOperator<Object> change) {
    if (path.isEmpty()) {
      return change.apply(value);
    }
    Object child = Optional.ofNullable(child(value, path.getFirst())).orElseThrow();
    return with(value, path.getFirst(), changed(child, path.subList(1, path.size()), change));
  }

  /** Returns a copy of a map or list with another value at a key; without the key for null. */
  private static Object with(Object parent, String key, @Nullable Object value) {
    if (parent instanceof Map<?, ?> entries) {
      Map<Object, Object> copy = new LinkedHashMap<>(entries);
      copy.compute(key, (_, _) -> value);
      return copy;
    }
    List<Object> copy = new ArrayList<>((List<?>) parent);
    int index = Integer.parseInt(key);
    if (value == null) {
      copy.remove(index);
    } else {
      copy.set(index, value);
    }
    return copy;
  }

  private static @Nullable Object child(Object parent, String key) {
    if (parent instanceof List<?> items) {
      Integer index = Ints.tryParse(key);
      return index != null && index >= 0 && index < items.size() ? items.get(index) : null;
    }
    return parent instanceof Map<?, ?> entries ? entries.get(key) : null;
  }

  private static List<String> below(List<String> path, Object key) {
    List<String> longer = new ArrayList<>(path);
    longer.add(key.toString());
    return longer;
  }

  private ConfigException problem(List<String> path, String text) {
    return new ConfigException(describe(path, text));
  }

  private String describe(List<String> path, String text) {
    return source + ": " + (path.isEmpty() ? "" : String.join(".", path) + ": ") + text;
  }
}
