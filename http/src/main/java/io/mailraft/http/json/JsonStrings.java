package io.mailraft.http.json;

import io.mailraft.mail.InputException;
import io.mailraft.mail.spool.SpoolFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * String value of a JSON document. Short strings are in memory, long ones in the spool file of the
 * request. Usable until that file is closed.
 */
public final class JsonStrings {
  static final String UNPAIRED_SURROGATE =
      "contains an unpaired surrogate, which is not valid Unicode";

  private final String path;
  private final String content;
  private final Optional<SpooledString> spooled;
  private final SpoolFile spool;
  private final Memory memory;
  private boolean counted;

  /** Accounts for the memory of a document. */
  @FunctionalInterface
  interface Memory {
    /**
     * Counts a string that is loaded into memory.
     *
     * @throws InputException if the memory limit is exceeded
     */
    void count(String path, long bytes) throws InputException;
  }

  private JsonStrings(
      String path,
      String content,
      Optional<SpooledString> spooled,
      SpoolFile spool,
      Memory memory) {
    this.path = path;
    this.content = content;
    this.spooled = spooled;
    this.spool = spool;
    this.memory = memory;
  }

  /**
   * Returns a value that is in memory.
   *
   * @throws InputException if the value contains an unpaired surrogate
   */
  static JsonStrings of(String path, String content, SpoolFile spool) throws InputException {
    for (int i = 0; i < content.length(); i++) {
      if (Character.isSurrogate(content.charAt(i))) {
        boolean value =
            Character.isHighSurrogate(content.charAt(i))
                && i + 1 < content.length()
                && Character.isLowSurrogate(content.charAt(i + 1));
        if (!value) {
          throw InputException.field(path, UNPAIRED_SURROGATE);
        }
        i++;
      }
    }
    return new JsonStrings(
        path, content, Optional.empty(), spool, (_, _) -> {}); // Already counted.
  }

  /**
   * Returns a value that is in the spool file.
   *
   * @throws InputException if the value contains an unpaired surrogate
   */
  static JsonStrings of(String path, SpooledString spooled, SpoolFile spool, Memory memory)
      throws InputException {
    if (spooled.fault().isPresent()) {
      throw InputException.field(path, spooled.fault().get());
    }
    return new JsonStrings(path, "", Optional.of(spooled), spool, memory);
  }

  /** Returns the path in the document, such as {@code attachments[0].content}. */
  public String path() {
    return path;
  }

  public boolean isEmpty() {
    return spooled.isEmpty() && content.isEmpty();
  }

  /**
   * Returns the complete value. A spooled value is loaded into memory and counts against the memory
   * limit of its document.
   *
   * @param maxChars limit of the length, in characters (UTF-16 units)
   * @throws InputException if the value is longer, or the memory limit is exceeded
   * @throws IOException if the spool file cannot be read
   */
  public String string(int maxChars) throws IOException {
    String value = content;
    if (spooled.isPresent()) {
      // UTF-8 needs at most three bytes for each UTF-16 unit.
      if (spooled.get().bytes() > 3L * maxChars) {
        throw tooLong(maxChars);
      }
      if (!counted) {
        memory.count(path, spooled.get().bytes());
        counted = true;
      }
      value = new String(utf8().readAllBytes(), StandardCharsets.UTF_8);
    }
    if (value.length() > maxChars) {
      throw tooLong(maxChars);
    }
    return value;
  }

  private InputException tooLong(int maxChars) {
    return InputException.field(path, "is longer than " + maxChars + " characters");
  }

  /** Returns a new stream of the value in UTF-8. */
  public InputStream utf8() {
    return spooled
        .map(in -> spool.read(in.offset(), in.bytes()))
        .orElseGet(() -> new ByteArrayInputStream(content.getBytes(StandardCharsets.UTF_8)));
  }
}
