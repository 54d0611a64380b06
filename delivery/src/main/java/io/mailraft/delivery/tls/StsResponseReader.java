package io.mailraft.delivery.tls;

import io.mailraft.runtime.text.AsciiCase;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.OptionalInt;

/** Reader of the HTTP/1.1 response of a policy host (RFC 9112). */
final class StsResponseReader {
  /** Limit of a policy that RFC 8461 3.3 suggests. */
  static final int BODY_BYTES_MAX = 64 * 1024;

  /** Limit of the status lines, header fields and chunk sizes together. */
  private static final int FRAMING_BYTES_MAX = 32 * 1024;

  private static final String VERSION = "HTTP/1.";
  private static final int STATUS_START = VERSION.length() + 2;
  private static final int OK = 200;

  private final InputStream in;
  private final ByteArrayOutputStream body = new ByteArrayOutputStream();
  private int framingBytes;
  private boolean chunked;
  private boolean hasOtherType;
  private OptionalInt length = OptionalInt.empty();

  private StsResponseReader(InputStream in) {
    this.in = in;
  }

  /**
   * Returns the body of a response.
   *
   * @throws IOException if the response is invalid or too large, or its status is not 200
   */
  static String body(InputStream in) throws IOException {
    return new StsResponseReader(in).read();
  }

  private String read() throws IOException {
    int status = head();
    while (status / 100 == 1) {
      status = head();
    }
    if (status != OK) {
      throw new IOException("status " + status);
    }
    if (hasOtherType) {
      // Users of a web server can often publish pages or pictures, but no plain text (RFC 8461
      // 3.2).
      throw new IOException("the type of the policy is not text/plain");
    }
    if (chunked) {
      for (int size = chunkSize(); size > 0; size = chunkSize()) {
        append(size);
        if (!line().isEmpty()) {
          throw new IOException("a chunk of the response is longer than its size");
        }
      }
    } else if (length.isPresent()) {
      append(length.getAsInt());
    } else {
      body.writeBytes(in.readNBytes(BODY_BYTES_MAX + 1));
      checkRoom(0);
    }
    return body.toString(StandardCharsets.UTF_8);
  }

  /** Reads a status line and its header fields. Returns the status. */
  private int head() throws IOException {
    String first = line();
    if (!first.startsWith(VERSION) || first.length() < STATUS_START + 3) {
      throw new IOException("the response is not HTTP/1");
    }
    for (String line = line(); !line.isEmpty(); line = line()) {
      String value = line.substring(line.indexOf(':') + 1);
      if (AsciiCase.startsWith(line, "content-length:")) {
        length = OptionalInt.of(number(value, 10));
      } else if (AsciiCase.startsWith(line, "transfer-encoding:")) {
        chunked = AsciiCase.equal(value.strip(), "chunked");
      } else if (AsciiCase.startsWith(line, "content-type:")) {
        hasOtherType = !AsciiCase.startsWith(value.strip(), "text/plain");
      }
    }
    return number(first.substring(STATUS_START, STATUS_START + 3), 10);
  }

  private int chunkSize() throws IOException {
    String line = line();
    int extension = line.indexOf(';');
    return number(extension < 0 ? line : line.substring(0, extension), 16);
  }

  private static int number(String text, int radix) throws IOException {
    int number;
    try {
      number = Integer.parseInt(text.strip(), radix);
    } catch (NumberFormatException _) {
      number = -1; // The message of the exception would bring foreign text into the log.
    }
    if (number < 0) {
      throw new IOException("the response has an invalid status or length");
    }
    return number;
  }

  private void append(int bytes) throws IOException {
    checkRoom(bytes);
    byte[] part = in.readNBytes(bytes);
    if (part.length < bytes) {
      throw new EOFException("the response is incomplete");
    }
    body.writeBytes(part);
  }

  private void checkRoom(int bytes) throws IOException {
    if (bytes > BODY_BYTES_MAX - body.size()) {
      throw new IOException("the policy has more than " + BODY_BYTES_MAX + " bytes");
    }
  }

  /** Returns the next line without its end. */
  private String line() throws IOException {
    StringBuilder line = new StringBuilder();
    while (framingBytes++ < FRAMING_BYTES_MAX) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException("the response is incomplete");
      } else if (next == '\n') {
        return line.toString();
      } else if (next != '\r') {
        line.append((char) next);
      }
    }
    throw new IOException(
        "the response has more than " + FRAMING_BYTES_MAX + " bytes besides the policy");
  }
}
