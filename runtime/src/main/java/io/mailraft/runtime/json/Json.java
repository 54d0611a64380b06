package io.mailraft.runtime.json;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Utf8;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Writer of all JSON of a node, and strict parser of small JSON from other programs (I13). Messages
 * of clients have a streaming reader instead, because they can be large (I9). Thread-safe.
 */
public final class Json {
  private static final int DEPTH_MAX = 16;

  /** Limit of names, values and brackets, each of which needs an object. */
  private static final int TOKENS_MAX = 100_000;

  private static final int NUMBER_CHARS_MAX = 100;

  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          // A second field with the same name must not override a decision.
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          // Names must not stay in a table that all documents share.
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .disable(StreamWriteFeature.AUTO_CLOSE_TARGET)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(DEPTH_MAX)
                  .maxTokenCount(TOKENS_MAX)
                  .maxNumberLength(NUMBER_CHARS_MAX)
                  .build())
          .build();

  /** Holder of the mapper. The log uses {@link Json} during the start, but needs no mapper. */
  private static final class Mapper {
    static final ObjectMapper INSTANCE =
        new ObjectMapper(FACTORY.copy())
            .setDefaultPropertyInclusion(JsonInclude.Include.NON_NULL)
            .disable(SerializationFeature.FLUSH_AFTER_WRITE_VALUE);
  }

  /** JSON value that writes itself. */
  @FunctionalInterface
  public interface Value {
    /** Writes the complete value. */
    void writeTo(JsonGenerator json) throws IOException;
  }

  private Json() {}

  /**
   * Parses an object. The caller limits the size of the text.
   *
   * @throws IOException if the text is not exactly one JSON object in UTF-8, repeats a name in an
   *     object, or exceeds a limit. The exception contains nothing of the text, which can hold
   *     keys.
   */
  public static ObjectNode parse(byte[] text) throws IOException {
    if (!Utf8.isWellFormed(text)) {
      throw new IOException("the answer is not valid UTF-8");
    }
    try (JsonParser json = FACTORY.createParser(text)) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        throw new IOException("the answer must be a JSON object");
      }
      ObjectNode object = Mapper.INSTANCE.readTree(json);
      if (json.nextToken() != null) {
        throw new IOException("unexpected data after the JSON object");
      }
      return object;
    } catch (StreamConstraintsException _) {
      throw new IOException(
          "the answer has more than %d levels or %d JSON tokens, or a name or number that is too long"
              .formatted(DEPTH_MAX, TOKENS_MAX));
    } catch (JsonProcessingException e) {
      JsonLocation at = e.getLocation() == null ? JsonLocation.NA : e.getLocation();
      throw new IOException(
          "the answer is not valid JSON, or repeats a field (line %d, column %d)"
              .formatted(at.getLineNr(), at.getColumnNr()));
    }
  }

  /** Parses a text. Returns empty if the text is no JSON object. */
  public static Optional<ObjectNode> parseObject(String text) {
    try {
      return text.isEmpty()
          ? Optional.empty()
          : Optional.of(parse(text.getBytes(StandardCharsets.UTF_8)));
    } catch (IOException _) {
      return Optional.empty(); // The caller decides whether this is an error.
    }
  }

  /**
   * Reads a record that a node has written with {@link #of}.
   *
   * @throws IOException if the text is no such record
   */
  public static <T extends Record> T read(byte[] text, Class<T> type) throws IOException {
    return Mapper.INSTANCE.treeToValue(parse(text), type);
  }

  /** Returns a record or an object as a tree that can be changed. */
  public static ObjectNode tree(Object value) {
    return Mapper.INSTANCE.valueToTree(value);
  }

  /** Writes a field, unless its text is empty. */
  public static void writeText(JsonGenerator json, String name, String text) throws IOException {
    if (!text.isEmpty()) {
      json.writeStringField(name, text);
    }
  }

  /** Returns a new empty object. */
  public static ObjectNode object() {
    return JsonNodeFactory.instance.objectNode();
  }

  /** Returns the value of a record, list, map or tree. Null components of records are omitted. */
  public static Value of(Object value) {
    return json -> Mapper.INSTANCE.writeValue(json, value);
  }

  /** Returns a value in UTF-8. Its {@code writeTo} must do no other I/O. */
  public static byte[] bytes(Value value) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JsonGenerator json = generator(bytes)) {
      value.writeTo(json);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write JSON to memory", e);
    }
    return bytes.toByteArray();
  }

  /** Returns a value as text. Its {@code writeTo} must do no other I/O. */
  public static String text(Value value) {
    StringWriter text = new StringWriter();
    try (JsonGenerator json = generator(text)) {
      value.writeTo(json);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write JSON to memory", e);
    }
    return text.toString();
  }

  /** Returns a generator of UTF-8. Closing it flushes the stream, but does not close it. */
  public static JsonGenerator generator(OutputStream out) throws IOException {
    return FACTORY.createGenerator(out);
  }

  /** Returns a generator of text. Closing it flushes the writer, but does not close it. */
  public static JsonGenerator generator(Writer out) throws IOException {
    return FACTORY.createGenerator(out);
  }
}
