package io.mailraft.runtime.file;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reader of the text that operators give in files and on standard input. It is UTF-8. A byte order
 * mark, which programs of Windows write, is no part of it.
 */
public final class TextFiles {
  /** The byte order mark. */
  public static final String MARK = "\uFEFF";

  private TextFiles() {}

  /** Bytes are not UTF-8. The message has none of them, because they can be secret. */
  public static final class NotTextException extends IOException {
    private static final long serialVersionUID = 1L;

    private NotTextException(CharacterCodingException cause) {
      super("the file is not UTF-8 text", cause);
    }
  }

  /** Returns the text of a whole file. */
  public static String read(Path file) throws IOException {
    return of(Files.readAllBytes(file));
  }

  /** Returns the text in the content of a file. */
  public static String of(byte[] content) throws NotTextException {
    try {
      return withoutMark(UTF_8.newDecoder().decode(ByteBuffer.wrap(content)).toString());
    } catch (CharacterCodingException e) {
      throw new NotTextException(e);
    }
  }

  /** Returns the first line of a stream, without its end. Reads no more than that, or the limit. */
  public static String firstLine(InputStream in, int bytesMax) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int c = in.read(); c >= 0 && c != '\n' && line.size() < bytesMax; c = in.read()) {
      line.write(c);
    }
    return of(line.toByteArray()).lines().findFirst().orElse("");
  }

  /** Returns a text that was decoded elsewhere, without its byte order mark. */
  public static String withoutMark(String text) {
    return text.startsWith(MARK) ? text.substring(MARK.length()) : text;
  }
}
