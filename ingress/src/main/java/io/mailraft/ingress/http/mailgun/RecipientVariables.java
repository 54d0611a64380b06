package io.mailraft.ingress.http.mailgun;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import io.mailraft.ingress.compose.content.FieldValue;
import io.mailraft.mail.InputException;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.text.AsciiCase;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * The field {@code recipient-variables}: a JSON object that has an object of values for each
 * address. The values are in a spool file, and are loaded for one message at a time (I9).
 */
final class RecipientVariables {
  /** Limit of the names and values of one recipient. */
  private static final int RECIPIENT_BYTES_MAX = 256 << 10;

  /** Heap for each address, in addition to its characters. */
  private static final int ADDRESS_BYTES = 128;

  /** Heap for each byte of the longest value: the buffers of the parser, and two copies. */
  private static final int HEAP_PER_BYTE = 8;

  /** Jackson's tables of names would keep the names of clients. */
  private static final JsonFactory JSON =
      new JsonFactoryBuilder()
          .streamReadConstraints(
              StreamReadConstraints.builder().maxStringLength(RECIPIENT_BYTES_MAX).build())
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .build();

  private static final Range NONE = new Range(0, 0);

  private final SpoolFile spool;
  private final Map<String, Range> ranges = new HashMap<>();

  /** Names and values of one recipient in the spool file, each after its length. */
  private record Range(long offset, int length) {}

  /**
   * Reads the field.
   *
   * @param length length of the field, in bytes
   * @param normalizer returns the form of an address by which its values are found
   * @throws InputException if the field is not such an object, or exceeds a limit
   */
  RecipientVariables(
      FieldValue field,
      long length,
      UnaryOperator<String> normalizer,
      SpoolFile spool,
      HeapReservation heap)
      throws IOException {
    this.spool = spool;
    InputException.take(heap, HEAP_PER_BYTE * Math.min(length, RECIPIENT_BYTES_MAX), field::path);
    try (JsonParser json =
        JSON.createParser(new InputStreamReader(field.open(), StandardCharsets.UTF_8))) {
      boolean isOpen = beginObject(json, field);
      while (isOpen && json.nextToken() == JsonToken.FIELD_NAME) {
        String address = normalizer.apply(json.getText());
        InputException.take(heap, 2 * (ADDRESS_BYTES + 2L * address.length()), field::path);
        Range range = beginObject(json, field) ? copyValues(json, field, address) : NONE;
        ranges.put(address, range);
        ranges.putIfAbsent(AsciiCase.lower(address), range);
      }
      if (json.nextToken() != null) {
        throw field.invalid("has unexpected content after the object");
      }
    } catch (StreamConstraintsException e) {
      InputException invalid =
          field.invalid("has a name or a number that is too long, or is nested too deeply");
      invalid.initCause(e);
      throw invalid;
    } catch (JsonProcessingException e) {
      String problem = String.valueOf(e.getOriginalMessage()).lines().findFirst().orElse("");
      InputException invalid = field.invalid("is not valid JSON: " + problem);
      invalid.initCause(e);
      throw invalid;
    }
  }

  /** Reads the start of an object. Returns false if the object has ended already. */
  private static boolean beginObject(JsonParser json, FieldValue field) throws IOException {
    JsonToken start = json.nextToken();
    // PHP writes an empty object as [].
    if (start == JsonToken.START_ARRAY && json.nextToken() == JsonToken.END_ARRAY) {
      return false;
    }
    if (start != JsonToken.START_OBJECT) {
      throw field.invalid("must be an object such as {\"ada@example.net\": {\"name\": \"Ada\"}}");
    }
    return true;
  }

  private Range copyValues(JsonParser json, FieldValue field, String address) throws IOException {
    long start = spool.size();
    DataOutputStream out = new DataOutputStream(spool.output());
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String name = json.getText();
      JsonToken value = json.nextToken();
      if (value.isStructStart()) {
        json.skipChildren(); // Only Mailgun's stored templates can use lists and objects.
        continue;
      }
      write(out, "recipient." + name);
      try {
        write(out, value == JsonToken.VALUE_NULL ? "" : json.getText());
      } catch (StreamConstraintsException e) {
        InputException tooLarge = tooLarge(field, address);
        tooLarge.initCause(e);
        throw tooLarge;
      }
      if (out.size() > RECIPIENT_BYTES_MAX) {
        throw tooLarge(field, address);
      }
    }
    return new Range(start, out.size());
  }

  private static InputException tooLarge(FieldValue field, String address) {
    return field.invalid(
        "the values of %s have more than %d bytes"
            .formatted(InputException.quoted(address), RECIPIENT_BYTES_MAX));
  }

  private static void write(DataOutputStream out, String text) throws IOException {
    byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
    out.writeInt(utf8.length);
    out.write(utf8);
  }

  /** Returns the size of the values of a normalized address, in bytes. */
  int length(String address) {
    return range(address).length();
  }

  private Range range(String address) {
    return ranges.getOrDefault(address, ranges.getOrDefault(AsciiCase.lower(address), NONE));
  }

  /** Returns the values of a normalized address in the form that {@link #values} reads. */
  byte[] bytes(String address) throws IOException {
    Range range = range(address);
    return spool.read(range.offset(), range.length()).readAllBytes();
  }

  /** Returns values in UTF-8 by the names of their placeholders, such as {@code recipient.name}. */
  static Map<String, byte[]> values(byte[] bytes) throws IOException {
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
    Map<String, byte[]> values = new HashMap<>();
    while (in.available() > 0) {
      String name = new String(in.readNBytes(in.readInt()), StandardCharsets.UTF_8);
      values.put(name, in.readNBytes(in.readInt()));
    }
    return values;
  }
}
