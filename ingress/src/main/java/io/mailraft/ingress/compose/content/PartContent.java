package io.mailraft.ingress.compose.content;

import com.google.common.base.CharMatcher;
import io.mailraft.http.json.JsonStrings;
import io.mailraft.mail.InputException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Content of a MIME part from a request: text, or bytes in a text encoding. Can be read several
 * times, always as a stream.
 */
public final class PartContent {

  /** Encoding of bytes in a string. The names are those of Node.js. */
  public enum Coding {
    UTF8,
    BASE64,
    HEX,
    LATIN1,
    UTF16LE,
    /** Text with percent-encoded bytes (RFC 3986 2.1). */
    PERCENT
  }

  private final Optional<FieldValue> text;
  private final Coding coding;
  private final int skippedBytes;

  /** Content that was given as a list of bytes, and has no coding. */
  private final Optional<Supplier<InputStream>> bytes;

  private PartContent(Optional<FieldValue> text, Coding coding, int skippedBytes) {
    this(text, coding, skippedBytes, Optional.empty());
  }

  private PartContent(
      Optional<FieldValue> text,
      Coding coding,
      int skippedBytes,
      Optional<Supplier<InputStream>> bytes) {
    this.bytes = bytes;
    this.text = text;
    this.coding = coding;
    this.skippedBytes = skippedBytes;
  }

  /** Returns empty content. */
  public static PartContent empty() {
    return new PartContent(Optional.empty(), Coding.UTF8, 0);
  }

  public static PartContent of(JsonStrings text) {
    return of(FieldValue.of(text));
  }

  /** Returns a text in UTF-8. */
  public static PartContent of(FieldValue text) {
    return new PartContent(Optional.of(text), Coding.UTF8, 0);
  }

  /**
   * Returns the end of a string.
   *
   * @param skippedBytes length of the ASCII text at its start that is not content
   */
  static PartContent of(JsonStrings text, int skippedBytes, Coding coding) {
    return new PartContent(Optional.of(FieldValue.of(text)), coding, skippedBytes);
  }

  /** Returns the same string with another encoding. */
  public PartContent in(Coding other) {
    if (bytes.isPresent()) {
      return this;
    }
    return new PartContent(text, other, skippedBytes);
  }

  /**
   * Parses the name of an encoding.
   *
   * @throws InputException if the name is unknown
   */
  public static Coding coding(String path, String name) throws InputException {
    return switch (CharMatcher.anyOf("-_ ").removeFrom(name.toLowerCase(Locale.ROOT))) {
      case "utf8", "text", "ascii", "usascii" -> Coding.UTF8;
      case "base64", "base64url" -> Coding.BASE64;
      case "hex" -> Coding.HEX;
      case "latin1", "binary" -> Coding.LATIN1;
      case "utf16le", "ucs2" -> Coding.UTF16LE;
      default ->
          throw InputException.field(
              path,
              InputException.quoted(name)
                  + " is not an encoding; use utf-8, base64, base64url, hex, latin1 or utf16le");
    };
  }

  /** Returns whether the content is text, whose line ends can be converted. */
  public boolean isText() {
    return coding == Coding.UTF8;
  }

  /**
   * Returns a new stream of the decoded bytes. Invalid content is reported while the stream is
   * read.
   */
  public InputStream open() throws IOException {
    if (bytes.isPresent()) {
      return bytes.get().get();
    }
    if (text.isEmpty()) {
      return new ByteArrayInputStream(new byte[0]);
    }
    InputStream utf8 = text.get().open();
    utf8.skipNBytes(skippedBytes);
    return switch (coding) {
      case UTF8 -> utf8;
      case BASE64 -> new Base64InputStream(text.get().path(), utf8);
      case HEX -> new HexInputStream(text.get().path(), utf8);
      case LATIN1 -> new Latin1InputStream(text.get().path(), utf8);
      case UTF16LE -> new Utf16InputStream(text.get().path(), utf8);
      case PERCENT -> new PercentInputStream(text.get().path(), utf8);
    };
  }

  /** Returns binary content. */
  public static PartContent ofBytes(Supplier<InputStream> bytes) {
    return new PartContent(Optional.empty(), Coding.BASE64, 0, Optional.of(bytes));
  }

  /** Returns whether the string, before it is decoded, begins with an ASCII text. */
  public boolean startsWith(String start) throws IOException {
    if (text.isEmpty()) {
      return false;
    }
    try (InputStream in = text.get().open()) {
      return new String(in.readNBytes(start.length()), StandardCharsets.ISO_8859_1).equals(start);
    }
  }
}
