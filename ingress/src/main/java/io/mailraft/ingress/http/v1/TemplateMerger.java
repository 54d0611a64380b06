package io.mailraft.ingress.http.v1;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.mailraft.ingress.json.JsonTree;
import io.mailraft.mail.InputException;
import java.io.IOException;
import java.io.OutputStream;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Merger of a batch template, the fields of a message and its data into the JSON of one message.
 * The result is then parsed and checked like any other message, so merged values cannot do more
 * than a client could.
 */
final class TemplateMerger {
  private static final JsonFactory JSON = new JsonFactory();

  /** Fields that are templates. */
  private static final Set<String> MERGED = Set.of("subject", "text", "html", "amp");

  private static final Set<String> ESCAPED = Set.of("html", "amp");

  private static final String CONTENT = "content";
  private static final Set<String> TEXT_CODINGS = Set.of("", "utf-8", "utf8");

  private TemplateMerger() {}

  /**
   * Merges a message.
   *
   * @param template fields of all messages of the batch
   * @param item fields of this message, which override those of the template, and {@code data}
   * @param out receiver of the merged JSON
   * @throws InputException if a template is invalid
   */
  static void merge(JsonTree.Fields template, JsonTree.Fields item, OutputStream out)
      throws IOException {
    Map<String, JsonTree> fields = new LinkedHashMap<>(template.fields());
    fields.putAll(item.fields());
    JsonTree data = fields.remove(BatchEndpoint.DATA);
    Map<String, Object> values =
        switch (data) {
          case JsonTree.Fields given -> MergeData.of(given);
          case null -> Map.of();
          case JsonTree.Items _,
              JsonTree.Text _,
              JsonTree.Numeral _,
              JsonTree.Truth _,
              JsonTree.Null _ ->
              throw InputException.field(BatchEndpoint.DATA, "must be an object");
        };
    TemplateBudget budget = new TemplateBudget();
    try (JsonGenerator json = JSON.createGenerator(out)) {
      json.writeStartObject();
      for (Map.Entry<String, JsonTree> field : fields.entrySet()) {
        String name = field.getKey();
        json.writeFieldName(name);
        if (MERGED.contains(name)) {
          writeMerged(json, name, field.getValue(), values, budget);
        } else {
          field.getValue().writeTo(json);
        }
      }
      json.writeEndObject();
    }
  }

  /** Writes a merged field, which is a string or an object with {@code content}. */
  private static void writeMerged(
      JsonGenerator json,
      String name,
      JsonTree value,
      Map<String, Object> values,
      TemplateBudget budget)
      throws IOException {
    switch (value) {
      case JsonTree.Text(String text) ->
          json.writeString(
              new MergeTemplate(name, text, ESCAPED.contains(name), budget).merge(values));
      case JsonTree.Fields(Map<String, JsonTree> part) -> {
        json.writeStartObject();
        for (Map.Entry<String, JsonTree> field : part.entrySet()) {
          json.writeFieldName(field.getKey());
          if (field.getKey().equals(CONTENT)
              && field.getValue() instanceof JsonTree.Text(String text)) {
            checkText(name, part);
            String path = name + "." + CONTENT;
            json.writeString(
                new MergeTemplate(path, text, ESCAPED.contains(name), budget).merge(values));
          } else {
            field.getValue().writeTo(json);
          }
        }
        json.writeEndObject();
      }
      // Not a template. The reader of the merged message reports the invalid type.
      case JsonTree.Items _, JsonTree.Numeral _, JsonTree.Truth _, JsonTree.Null _ ->
          value.writeTo(json);
    }
  }

  /** Rejects encoded content, which would be sent without merging. */
  private static void checkText(String name, Map<String, JsonTree> part) throws InputException {
    if (part.get("encoding") instanceof JsonTree.Text(String coding)
        && !TEXT_CODINGS.contains(coding.strip().toLowerCase(Locale.ROOT))) {
      throw InputException.field(
          name + ".encoding", "the content of a template must be text; use utf-8");
    }
  }
}
