package io.mailraft.ingress.compose.content;

import io.mailraft.http.json.JsonStrings;
import io.mailraft.mail.InputException;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;

/**
 * Value of a field of a request, in JSON or in a form. It can have any size, because it is read as
 * a stream.
 *
 * @param path name of the field as the client has written it, for error messages
 * @param bytes opens a new stream of the value; a text is valid UTF-8
 */
public record FieldValue(String path, Supplier<InputStream> bytes) {
  private static final int BLOCK_BYTES = 1 << 10;

  /** Heap for each byte of a loaded text: the growing buffer, and the string. */
  private static final int HEAP_PER_BYTE = 4;

  /** Returns the value of a JSON string. */
  public static FieldValue of(JsonStrings text) {
    return new FieldValue(text.path(), text::utf8);
  }

  /** Returns a text that is in memory. */
  public static FieldValue of(String path, String text) {
    byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
    return new FieldValue(path, () -> new ByteArrayInputStream(utf8));
  }

  /** Returns a new stream of the value. It holds no resource. */
  public InputStream open() {
    return bytes.get();
  }

  public boolean isEmpty() throws IOException {
    return open().read() < 0;
  }

  /**
   * Loads the value as a text.
   *
   * @param maxChars limit of the length, in characters (UTF-16 units)
   * @throws InputException if the value is longer, or no heap is available for it
   */
  public String string(int maxChars, HeapReservation heap) throws IOException {
    InputStream in = open();
    ByteArrayOutputStream utf8 = new ByteArrayOutputStream();
    byte[] block = new byte[BLOCK_BYTES];
    for (int count = in.read(block); count >= 0; count = in.read(block)) {
      // UTF-8 needs at most three bytes for each UTF-16 unit.
      if (utf8.size() + count > 3L * maxChars) {
        throw tooLong(maxChars);
      }
      InputException.take(heap, (long) HEAP_PER_BYTE * count, () -> path);
      utf8.write(block, 0, count);
    }
    String text = utf8.toString(StandardCharsets.UTF_8);
    if (text.length() > maxChars) {
      throw tooLong(maxChars);
    }
    return text;
  }

  private InputException tooLong(int maxChars) {
    return invalid("is longer than " + maxChars + " characters");
  }

  /** Returns an exception that names this field. */
  public InputException invalid(String problem) {
    return InputException.field(path, problem);
  }
}
