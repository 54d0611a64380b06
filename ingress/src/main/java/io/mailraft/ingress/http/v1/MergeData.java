package io.mailraft.ingress.http.v1;

import io.mailraft.ingress.json.JsonTree;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Conversion of the data of a recipient to the types that templates use: maps, lists, strings and
 * booleans. None of them has methods that a template could misuse.
 */
final class MergeData {
  private MergeData() {}

  /** Converts a JSON object. */
  static Map<String, Object> of(JsonTree.Fields data) {
    Map<String, Object> map = new HashMap<>();
    data.fields()
        .forEach(
            (name, value) -> {
              // Null means that the value is missing.
              if (!(value instanceof JsonTree.Null)) {
                map.put(name, value(value));
              }
            });
    return map;
  }

  private static Object value(JsonTree value) {
    return switch (value) {
      case JsonTree.Fields fields -> of(fields);
      case JsonTree.Items(List<JsonTree> items) -> {
        List<Object> list = new ArrayList<>();
        items.forEach(item -> list.add(value(item)));
        yield list;
      }
      case JsonTree.Text(String text) -> text;
      case JsonTree.Numeral(String text) -> text;
      case JsonTree.Truth(boolean truth) -> truth;
      case JsonTree.Null() -> "";
    };
  }
}
