package io.mailraft.http.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.task.Turn;
import io.mailraft.runtime.text.TextForm;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/** Reader of a JSON document, token by token. The caller determines which tokens are valid. */
public final class JsonReader implements AutoCloseable {
  private static final int DEPTH_MAX = 16;
  private static final int NUMBER_CHARS_MAX = 32;
  private static final TextForm SHORT_INTEGER = TextForm.digits(9);

  /** Limit of the characters in memory: all string values, field names and overhead. */
  private static final int MEMORY_CHARS_MAX = 4 << 20;

  /** Heap for each character, in bytes. */
  private static final int HEAP_PER_CHAR = 2;

  /** Overhead of each value, in characters. */
  private static final int CHARS_PER_VALUE = 32;

  private static final JsonFactory FACTORY =
      new JsonFactoryBuilder()
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(DEPTH_MAX)
                  .maxNumberLength(NUMBER_CHARS_MAX)
                  .maxNameLength(SpooledStringReader.SHORT_BYTES_MAX)
                  .maxStringLength(SpooledStringReader.SHORT_BYTES_MAX)
                  .build())
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          // Field names come from clients. A table of names that all readers share would grow
          // without limit.
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .build();

  /** Bytes of a list that are written to the spool file together. */
  private static final int BYTE_BLOCK = 8 << 10;

  private final SpoolFile spool;
  private final HeapReservation heap;
  private final SpooledStringReader input;
  private final JsonParser parser;
  private final Turn turn = new Turn();
  private JsonToken token = JsonToken.NOT_AVAILABLE;
  private Optional<SpooledString> spooled = Optional.empty();
  private Optional<RequestFingerprint> fingerprint = Optional.empty();
  private long stringCount;
  private long memoryChars;

  /**
   * Starts before the first token.
   *
   * @param body document; not closed by the reader
   * @param spool file for long strings
   * @param heap heap reservation for the parts in memory
   * @param maxBytes limit of the document, in bytes
   */
  public JsonReader(InputStream body, SpoolFile spool, HeapReservation heap, long maxBytes)
      throws IOException {
    this.spool = spool;
    this.heap = heap;
    this.input = new SpooledStringReader(body, spool, maxBytes);
    // Prevents Jackson from detecting another encoding. The input checks that the text is valid
    // UTF-8.
    this.parser = FACTORY.createParser(new InputStreamReader(input, StandardCharsets.UTF_8));
  }

  /**
   * Computes a fingerprint of the document while it is read. Must be called before the first token.
   */
  public RequestFingerprint fingerprint() {
    RequestFingerprint created = new RequestFingerprint();
    fingerprint = Optional.of(created);
    return created;
  }

  /**
   * Reads the next token.
   *
   * @throws InputException if the document has ended or is invalid
   */
  public JsonToken next() throws IOException {
    Optional<JsonToken> next = advance();
    if (next.isEmpty()) {
      throw new InputException(Fault.INVALID_CONTENT, "the body is not valid JSON: unexpected end");
    }
    return next.get();
  }

  private Optional<JsonToken> advance() throws IOException {
    Optional<JsonToken> next;
    try {
      next = Optional.ofNullable(parser.nextToken());
    } catch (JsonProcessingException e) {
      throw invalidJson(e);
    }
    token = next.orElse(JsonToken.NOT_AVAILABLE);
    int chars = CHARS_PER_VALUE;
    if (token == JsonToken.VALUE_STRING || token == JsonToken.FIELD_NAME) {
      stringCount++;
      try {
        // Forces the parser to read the complete string. Only then is it known whether it was
        // spooled.
        chars += parser.getTextLength();
      } catch (JsonProcessingException e) {
        throw invalidJson(e);
      }
      spooled = input.take(stringCount);
      if (token == JsonToken.FIELD_NAME && spooled.isPresent()) {
        throw InputException.field(
            path(),
            "the field name is longer than " + SpooledStringReader.SHORT_BYTES_MAX + " bytes");
      }
    }
    countMemory(this::path, chars);
    if (fingerprint.isPresent()) {
      updateFingerprint(fingerprint.get());
    }
    return next;
  }

  private void countMemory(Supplier<String> path, long chars) throws InputException {
    turn.spend(chars);
    memoryChars += chars;
    if (memoryChars > MEMORY_CHARS_MAX) {
      throw InputException.tooLarge(path.get());
    }
    InputException.take(heap, chars * HEAP_PER_CHAR, path);
  }

  private void updateFingerprint(RequestFingerprint of) throws IOException {
    switch (token) {
      case START_OBJECT -> of.begin(true);
      case START_ARRAY -> of.begin(false);
      case END_OBJECT, END_ARRAY -> of.end();
      case FIELD_NAME -> of.name(name());
      case VALUE_STRING -> {
        if (spooled.isPresent()) {
          of.string(spool.read(spooled.get().offset(), spooled.get().bytes()));
        } else {
          of.string(parser.getText());
        }
      }
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT, VALUE_TRUE, VALUE_FALSE, VALUE_NULL ->
          of.word(parser.getText());
      case NOT_AVAILABLE, VALUE_EMBEDDED_OBJECT -> {}
    }
  }

  private static InputException invalidJson(JsonProcessingException e) {
    String message = String.valueOf(e.getOriginalMessage());
    String where =
        Optional.ofNullable(e.getLocation())
            .map(at -> " (line " + at.getLineNr() + ", column " + at.getColumnNr() + ")")
            .orElse("");
    return new InputException(
        Fault.INVALID_CONTENT,
        "the body is not valid JSON: " + message.lines().findFirst().orElse("") + where,
        e);
  }

  /** Returns the current token. */
  public JsonToken token() {
    return token;
  }

  /** Returns the name of the current field. */
  public String name() throws IOException {
    String name = parser.currentName();
    return name == null ? "" : name;
  }

  /** Returns the current string value. */
  public JsonStrings text() throws IOException {
    if (token != JsonToken.VALUE_STRING) {
      throw invalid("must be a string");
    }
    return spooled.isPresent()
        // The caller loads a long string into memory, so it must be counted.
        ? JsonStrings.of(
            path(), spooled.get(), spool, (path, bytes) -> countMemory(() -> path, bytes))
        : JsonStrings.of(path(), parser.getText(), spool);
  }

  /**
   * Reads the current value as a list of bytes, like {@code [104, 105]}. The bytes are stored in
   * the spool file.
   *
   * @return opens the bytes; valid as long as the spool file
   */
  public Supplier<InputStream> bytes() throws IOException {
    if (token != JsonToken.START_ARRAY) {
      throw invalid("must be a list of numbers from 0 to 255");
    }
    ByteArrayOutputStream rest = new ByteArrayOutputStream();
    long start = spool.size();
    long stored = 0;
    for (boolean more = true; more; ) {
      more = nextByte(rest);
      // Near the end of the list, the input may already store a string that follows it.
      if ((!more || rest.size() >= BYTE_BLOCK)
          && spool.size() == start + stored
          && !input.isSpooling()) {
        spool.write(rest.toByteArray(), 0, rest.size());
        stored += rest.size();
        turn.spend(rest.size());
        rest.reset();
      }
    }
    countMemory(this::path, rest.size());
    byte[] last = rest.toByteArray();
    long length = stored;
    Supplier<InputStream> bytes =
        () -> new SequenceInputStream(spool.read(start, length), new ByteArrayInputStream(last));
    if (fingerprint.isPresent()) {
      fingerprint.get().string(bytes.get());
      fingerprint.get().end();
    }
    return bytes;
  }

  /**
   * Reads an item of a list of bytes, which needs no memory. Returns false at the end of the list.
   */
  private boolean nextByte(ByteArrayOutputStream bytes) throws IOException {
    try {
      token = Objects.requireNonNullElse(parser.nextToken(), JsonToken.NOT_AVAILABLE);
      if (token == JsonToken.END_ARRAY) {
        return false;
      }
      int value = token == JsonToken.VALUE_NUMBER_INT ? parser.getIntValue() : -1;
      if (value < 0 || value > 0xff) {
        throw invalid("must be a number from 0 to 255");
      }
      bytes.write(value);
      return true;
    } catch (JsonProcessingException e) {
      throw invalidJson(e);
    }
  }

  /** Returns the current value as text: a string, or a number or true as it is written. */
  public String scalar(int maxChars) throws IOException {
    return token.isNumeric() || token == JsonToken.VALUE_TRUE
        ? parser.getText()
        : text().string(maxChars);
  }

  /** Returns whether the current value is null or false. Both mean that the field is not set. */
  public boolean isAbsent() {
    return token == JsonToken.VALUE_NULL || token == JsonToken.VALUE_FALSE;
  }

  /** Returns the current integer value. */
  public long number() throws IOException {
    if (token != JsonToken.VALUE_NUMBER_INT) {
      throw invalid("must be an integer");
    }
    try {
      return parser.getLongValue();
    } catch (JsonProcessingException e) {
      throw InputException.field(path(), "the number is too large");
    }
  }

  /** Returns the path of the current token, such as {@code to[1].address}. */
  public String path() {
    StringBuilder path = new StringBuilder();
    path(parser.getParsingContext(), path);
    return path.isEmpty() ? "the body" : path.toString();
  }

  private static void path(JsonStreamContext context, StringBuilder path) {
    Optional<JsonStreamContext> parent = Optional.ofNullable(context.getParent());
    if (parent.isEmpty()) {
      return;
    }
    path(parent.get(), path);
    if (context.inArray()) {
      // At the start of a list there is no index yet, so the path is that of the list.
      if (context.hasCurrentIndex()) {
        path.append('[').append(context.getCurrentIndex()).append(']');
      }
    } else if (context.hasCurrentName() && !context.getCurrentName().isEmpty()) {
      String name = InputException.quoted(context.getCurrentName());
      path.append(path.isEmpty() ? "" : ".").append(name, 1, name.length() - 1);
    }
  }

  /**
   * Returns an exception for the current value.
   *
   * @param problem description of the problem
   */
  public InputException invalid(String problem) {
    return InputException.field(path(), problem);
  }

  /** Returns the current number as it is written. */
  public String numberText() throws IOException {
    return parser.getText();
  }

  /**
   * Reads the current value into memory. The caller must limit the size of the document. A number
   * keeps its written form: unless it is a short integer, its node holds a {@link RawValue}.
   *
   * @param stringCharsMax limit of each string, in characters
   * @throws InputException if the document is invalid or a string is too long
   */
  public JsonNode tree(int stringCharsMax) throws IOException {
    JsonNodeFactory nodes = JsonNodeFactory.instance;
    return switch (token) {
      case START_OBJECT -> {
        ObjectNode object = nodes.objectNode();
        while (next() != JsonToken.END_OBJECT) {
          String name = name();
          next();
          object.set(name, tree(stringCharsMax));
        }
        yield object;
      }
      case START_ARRAY -> {
        ArrayNode array = nodes.arrayNode();
        while (next() != JsonToken.END_ARRAY) {
          array.add(tree(stringCharsMax));
        }
        yield array;
      }
      case VALUE_STRING -> nodes.textNode(text().string(stringCharsMax));
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT ->
          SHORT_INTEGER.matches(numberText())
              ? nodes.numberNode(parser.getIntValue())
              : nodes.rawValueNode(new RawValue(numberText()));
      case VALUE_TRUE, VALUE_FALSE -> nodes.booleanNode(token == JsonToken.VALUE_TRUE);
      case VALUE_NULL -> nodes.nullNode();
      case NOT_AVAILABLE, END_OBJECT, END_ARRAY, FIELD_NAME, VALUE_EMBEDDED_OBJECT ->
          throw invalid("a value is required");
    };
  }

  /** Checks that nothing follows the document. */
  public void end() throws IOException {
    if (advance().isPresent()) {
      throw new InputException(
          Fault.INVALID_CONTENT,
          "the body is not valid JSON: unexpected content after the document");
    }
  }

  /** Closes the parser. Strings remain usable. */
  @Override
  public void close() throws IOException {
    parser.close();
  }
}
