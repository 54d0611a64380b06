package io.mailraft.ingress.http.v1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.POJONode;
import com.fasterxml.jackson.databind.util.RawValue;
import java.util.HashMap;
import java.util.Map;

/**
 * Conversion of the data of a recipient to the types that templates use: maps, lists, strings and
 * booleans. None of them has methods that a template could misuse.
 */
final class MergeData {
  private MergeData() {}

  /** Converts a JSON object. */
  static Map<String, Object> of(JsonNode object) {
    Map<String, Object> map = new HashMap<>();
    for (Map.Entry<String, JsonNode> field : object.properties()) {
      // Null means that the value is missing.
      if (!field.getValue().isNull()) {
        map.put(field.getKey(), value(field.getValue()));
      }
    }
    return map;
  }

  private static Object value(JsonNode value) {
    return switch (value) {
      case ObjectNode object -> of(object);
      case ArrayNode array -> array.valueStream().map(MergeData::value).toList();
      case BooleanNode truth -> truth.booleanValue();
      case POJONode number -> ((RawValue) number.getPojo()).rawValue();
      default -> value.asText("");
    };
  }
}
