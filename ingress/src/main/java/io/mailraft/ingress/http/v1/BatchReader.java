package io.mailraft.ingress.http.v1;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Reader that finds the template and the messages of a batch in the text of the request. These
 * parts are parsed later, one by one.
 *
 * <p>Each byte is read as one character, so that character offsets are also byte offsets. The
 * encoding is checked when a part is parsed. No content is kept.
 */
final class BatchReader {
  /** Above the limit for a message, so that a message that is too deep fails alone. */
  private static final int DEPTH_MAX = 100;

  /** Limit of a name or number, which the parser reads into memory. It skips strings. */
  private static final int TOKEN_CHARS_MAX = 64 << 10;

  private static final JsonFactory JSON =
      new JsonFactoryBuilder()
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(DEPTH_MAX)
                  .maxStringLength(TOKEN_CHARS_MAX)
                  .build())
          // Duplicate names are detected when a part is parsed. Detection here would keep all names
          // in memory at once. Jackson's tables of names would keep them after the batch, in every
          // reader.
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .build();

  private static final byte[] BYTE_ORDER_MARK = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf};

  /** Range of bytes in the text. */
  record Range(int offset, int length) {}

  /**
   * A message.
   *
   * @param hasData whether the message has data to merge into a template
   */
  record Item(Range range, boolean hasData) {}

  /**
   * Parts of a batch.
   *
   * @param template fields that all messages share
   * @param messages the messages
   */
  record Parts(Optional<Range> template, List<Item> messages) {}

  private final JsonParser parser;

  /** Offset of the document in the text. */
  private final int documentOffset;

  private Optional<Range> template = Optional.empty();
  private final List<Item> messages = new ArrayList<>();

  private BatchReader(JsonParser parser, int documentOffset) {
    this.parser = parser;
    this.documentOffset = documentOffset;
  }

  /**
   * Finds the parts of a complete document.
   *
   * @throws InputException if the document is not a batch
   */
  static Parts read(InputStream text) throws IOException {
    PushbackInputStream document = new PushbackInputStream(text, BYTE_ORDER_MARK.length);
    byte[] first = document.readNBytes(BYTE_ORDER_MARK.length);
    boolean hasByteOrderMark = Arrays.equals(first, BYTE_ORDER_MARK);
    if (!hasByteOrderMark) {
      document.unread(first);
    }
    try (JsonParser parser =
        JSON.createParser(new InputStreamReader(document, StandardCharsets.ISO_8859_1))) {
      BatchReader reader = new BatchReader(parser, hasByteOrderMark ? first.length : 0);
      reader.read();
      return new Parts(reader.template, reader.messages);
    } catch (JsonProcessingException e) {
      String message = String.valueOf(e.getOriginalMessage());
      throw new InputException(
          Fault.INVALID_CONTENT,
          "the body is not valid JSON: " + message.lines().findFirst().orElse(""),
          e);
    }
  }

  private void read() throws IOException {
    if (parser.nextToken() == JsonToken.START_ARRAY) {
      messages();
      end();
      return;
    }
    if (parser.currentToken() != JsonToken.START_OBJECT) {
      throw new InputException(
          Fault.INVALID_CONTENT,
          "the body is not a batch; it must be a list of messages, or an object such as"
              + " {\"messages\": [...]}");
    }
    boolean hasMessages = false;
    while (parser.nextToken() == JsonToken.FIELD_NAME) {
      String field = String.valueOf(parser.currentName());
      parser.nextToken();
      switch (field) {
        case "template" -> {
          checkDuplicate("template", template.isPresent());
          template = Optional.of(object("template").range());
        }
        case "messages" -> {
          checkDuplicate("messages", hasMessages);
          hasMessages = true;
          messages();
        }
        default -> {
          String name =
              InputException.quoted(
                  new String(field.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8));
          throw InputException.field(
              name.substring(1, name.length() - 1),
              "unknown field; a batch has the fields template and messages");
        }
      }
    }
    end();
    if (!hasMessages) {
      throw InputException.field("messages", "is missing");
    }
  }

  private void end() throws IOException {
    if (parser.nextToken() != null) {
      throw new InputException(
          Fault.INVALID_CONTENT,
          "the body is not valid JSON: unexpected content after the document");
    }
  }

  private static void checkDuplicate(String field, boolean present) throws InputException {
    if (present) {
      throw new InputException(
          Fault.INVALID_CONTENT, "the body is not valid JSON: duplicate field '" + field + "'");
    }
  }

  private void messages() throws IOException {
    if (parser.currentToken() != JsonToken.START_ARRAY) {
      throw InputException.field("messages", "must be a list of messages");
    }
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      if (messages.size() == BatchEndpoint.MESSAGES_MAX) {
        throw InputException.field(
            "messages",
            "has more than " + BatchEndpoint.MESSAGES_MAX + " messages; split the batch");
      }
      messages.add(object("messages[" + messages.size() + "]"));
    }
  }

  private Item object(String path) throws IOException {
    if (parser.currentToken() != JsonToken.START_OBJECT) {
      throw InputException.field(path, "must be an object");
    }
    int start = tokenOffset();
    boolean hasData = false;
    while (parser.nextToken() == JsonToken.FIELD_NAME) {
      hasData |= Objects.equals(parser.currentName(), BatchEndpoint.DATA);
      parser.nextToken();
      parser.skipChildren();
    }
    return new Item(new Range(start, tokenOffset() + 1 - start), hasData);
  }

  /** Returns the offset of the current token in the text. */
  private int tokenOffset() {
    return documentOffset + (int) parser.currentTokenLocation().getCharOffset();
  }
}
