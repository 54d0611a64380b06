package io.mailraft.ops.migration;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.mailraft.ops.migration.ImportedSettings.Omission;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Access to the settings of ZoneMTA. A key is {@link #unread} until a method has returned its
 * value, so a value of an unexpected type stays unread.
 */
final class ZoneMtaKeys {
  private final JsonNode root;
  private final ImportedSettings result;
  private final Set<String> read = new HashSet<>();

  ZoneMtaKeys(JsonNode root, ImportedSettings result) {
    this.root = root;
    this.result = result;
  }

  /** Returns the names below a section, like those of the zones. */
  List<String> names(String path) {
    List<String> names = new ArrayList<>();
    find(path).fieldNames().forEachRemaining(names::add);
    return names;
  }

  /** Returns a single value as text; empty if it is missing, false or null. */
  Optional<String> text(String path, String key) {
    JsonNode value = peek(path, key);
    if (!value.isValueNode()) {
      return Optional.empty();
    }
    read.add(full(path, key));
    return isOff(value) ? Optional.empty() : Optional.of(value.asText());
  }

  /** Returns a whole number; empty if the value is missing or something else. */
  Optional<Long> number(String path, String key) {
    JsonNode value = peek(path, key);
    return value.asText().matches("[0-9]{1,15}") || isOff(value)
        ? text(path, key).map(Long::valueOf)
        : Optional.empty();
  }

  /** Returns whether JavaScript takes a value for false, or the value is an empty list. */
  static boolean isOff(JsonNode value) {
    return value.isNull()
        || (value.isBoolean() && !value.booleanValue())
        || (value.isTextual() && value.asText().isEmpty())
        || (value.isArray() && value.isEmpty());
  }

  /** Returns whether a value is neither false nor missing. */
  boolean flag(String path, String key, boolean fallback) {
    JsonNode value = value(path, key);
    return value.isMissingNode()
        ? fallback
        : !isOff(value) && !(value.isNumber() && value.asDouble() == 0);
  }

  /** Returns a list of texts; a single text is a list with one entry. */
  List<String> texts(String path, String key) {
    JsonNode value = value(path, key);
    List<String> texts = new ArrayList<>();
    if (value.isTextual()) {
      texts.add(value.asText());
    }
    value.forEach(entry -> texts.add(entry.asText()));
    return texts;
  }

  /** Returns a value of any type, with all values below it. */
  JsonNode value(String path, String key) {
    read.add(full(path, key));
    return peek(path, key);
  }

  /** Returns a value, and leaves it unread. */
  JsonNode peek(String path, String key) {
    return find(full(path, key));
  }

  private static String full(String path, String key) {
    return path.isEmpty() ? key : path + "." + key;
  }

  /** Marks a section as read. */
  void skip(String path) {
    read.add(path);
  }

  /** Notes a key or section whose loss allows no mail that ZoneMTA prevents. */
  void differs(String path, String reason) {
    result.omit(new Omission(path, path, reason, false));
  }

  /** Notes a key or section whose loss can allow mail that ZoneMTA prevents. */
  void blocks(String path, String reason) {
    result.omit(new Omission(path, path, reason, true));
  }

  /** Returns the keys that nobody has read. */
  List<String> unread() {
    List<String> unread = new ArrayList<>();
    collect("", root, unread);
    return unread;
  }

  private void collect(String path, JsonNode node, List<String> unread) {
    if (read.contains(path)) {
      return;
    }
    if (!node.isObject()) {
      // Without an effect.
      boolean empty = node.isNull() || (node.isArray() && node.isEmpty());
      if (!empty) {
        unread.add(path);
      }
      return;
    }
    node.properties()
        .forEach(property ->
            collect(
                path.isEmpty() ? property.getKey() : path + "." + property.getKey(),
                property.getValue(),
                unread));
  }

  /** Finds a value. Names such as {@code gmail.com} contain dots. */
  private JsonNode find(String path) {
    return find(root, path);
  }

  private static JsonNode find(JsonNode node, String path) {
    if (node.has(path)) {
      return node.get(path);
    }
    for (int dot = path.indexOf('.'); dot >= 0; dot = path.indexOf('.', dot + 1)) {
      JsonNode below = node.path(path.substring(0, dot));
      if (!below.isMissingNode()) {
        JsonNode found = find(below, path.substring(dot + 1));
        if (!found.isMissingNode()) {
          return found;
        }
      }
    }
    return MissingNode.getInstance();
  }
}
