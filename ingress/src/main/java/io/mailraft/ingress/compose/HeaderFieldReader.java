package io.mailraft.ingress.compose;

import com.fasterxml.jackson.core.JsonToken;
import io.mailraft.http.json.JsonReader;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.mail.header.HeaderField;
import io.mailraft.mail.syntax.HeaderEncoder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Reader of {@code headers}: an object of names and values, or a list of {@code {"key": ...,
 * "value": ...}}. A value is a string, a number, {@code {"prepared": true, "value": ...}}, an
 * address {@code {"name": ..., "address": ...}}, or a list of these.
 */
final class HeaderFieldReader {
  private static final int FIELDS_MAX = 1_000;

  private final JsonReader reader;
  private final Factory factory;
  private final List<HeaderField> fields = new ArrayList<>();

  /** Creates a field after checking it. */
  @FunctionalInterface
  private interface Factory {
    HeaderField of(String path, String name, String value, boolean prepared) throws InputException;
  }

  private HeaderFieldReader(JsonReader reader, Factory factory) {
    this.reader = reader;
    this.factory = factory;
  }

  /** Reads the current value as the headers of a message, without those whose name is ignored. */
  static List<HeaderField> ofMessage(JsonReader reader, Predicate<String> ignored)
      throws IOException {
    List<HeaderField> fields =
        read(
            reader,
            (path, name, value, prepared) ->
                ignored.test(name)
                    ? HeaderField.ofPart(path, name, value, prepared)
                    : HeaderField.of(path, name, value, prepared));
    fields.removeIf(field -> ignored.test(field.name()));
    return fields;
  }

  /** Reads the current value as the headers of a part, which can also describe the part. */
  static List<HeaderField> ofPart(JsonReader reader) throws IOException {
    return read(reader, HeaderField::ofPart);
  }

  private static List<HeaderField> read(JsonReader reader, Factory factory) throws IOException {
    HeaderFieldReader fieldReader = new HeaderFieldReader(reader, factory);
    if (!reader.isAbsent()) {
      fieldReader.fields();
    }
    return fieldReader.fields;
  }

  private void fields() throws IOException {
    switch (reader.token()) {
      case START_OBJECT -> {
        while (reader.next() != JsonToken.END_OBJECT) {
          String name = reader.name();
          reader.next();
          value(name, reader.path());
        }
      }
      case START_ARRAY -> {
        while (reader.next() != JsonToken.END_ARRAY) {
          keyValueObject();
        }
      }
      default -> throw reader.invalid("must be an object of header names and values");
    }
  }

  /** Reads {@code {"key": "X-Name", "value": ...}} with the fields in any order. */
  private void keyValueObject() throws IOException {
    String path = reader.path();
    if (reader.token() != JsonToken.START_OBJECT) {
      throw reader.invalid("must be an object with key and value");
    }
    String name = "";
    int firstIndex = fields.size();
    while (reader.next() != JsonToken.END_OBJECT) {
      String field = reader.name();
      reader.next();
      switch (field) {
        case "key" -> name = reader.text().string(HeaderField.VALUE_CHARS_MAX);
        // The key may follow the value, so a placeholder name is used until the end of the object.
        case "value" -> value("X", reader.path());
        default -> throw reader.invalid("unknown field; a header has the fields key and value");
      }
    }
    for (int i = firstIndex; i < fields.size(); i++) {
      HeaderField value = fields.get(i);
      fields.set(i, factory.of(path, name, value.value(), value.prepared()));
    }
  }

  private void value(String name, String path) throws IOException {
    switch (reader.token()) {
      case VALUE_STRING, VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT, VALUE_TRUE ->
          add(fields, factory.of(path, name, reader.scalar(HeaderField.VALUE_CHARS_MAX), false));
      case VALUE_NULL, VALUE_FALSE -> {}
      case START_OBJECT -> object(name, path);
      case START_ARRAY -> {
        while (reader.next() != JsonToken.END_ARRAY) {
          if (reader.token() == JsonToken.START_ARRAY) {
            throw reader.invalid("nested lists are not allowed");
          }
          value(name, reader.path());
        }
      }
      default -> throw reader.invalid("must be a string");
    }
  }

  private void object(String name, String path) throws IOException {
    boolean prepared = false;
    String value = "";
    String displayName = "";
    while (reader.next() != JsonToken.END_OBJECT) {
      String field = reader.name();
      reader.next();
      switch (field) {
        case "prepared" -> prepared = flag();
        // Ignored: lines are always folded if possible.
        case "foldLines" -> flag();
        case "value" -> value = reader.isAbsent() ? "" : reader.scalar(HeaderField.VALUE_CHARS_MAX);
        case "address" -> value = "<" + reader.text().string(HeaderField.VALUE_CHARS_MAX) + ">";
        case "name" ->
            displayName = reader.isAbsent() ? "" : reader.scalar(HeaderField.VALUE_CHARS_MAX);
        default ->
            throw reader.invalid(
                "unknown field; a header value has the fields value, prepared and foldLines");
      }
    }
    String quotedName = displayName.isEmpty() ? "" : HeaderEncoder.quoted(displayName) + " ";
    add(fields, factory.of(path, name, quotedName + value, prepared));
  }

  private boolean flag() throws IOException {
    if (reader.token() != JsonToken.VALUE_TRUE && !reader.isAbsent()) {
      throw reader.invalid("must be true or false");
    }
    return reader.token() == JsonToken.VALUE_TRUE;
  }

  /** Adds a field to those of a message or a part, unless its value is empty. */
  static void add(List<HeaderField> fields, HeaderField field) throws InputException {
    if (fields.size() == FIELDS_MAX) {
      throw new InputException(
          Fault.INVALID_FIELD,
          field.path() + ": the message has more than " + FIELDS_MAX + " headers");
    }
    if (!field.value().isEmpty()) {
      fields.add(field);
    }
  }
}
