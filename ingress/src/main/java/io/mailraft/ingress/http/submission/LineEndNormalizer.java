package io.mailraft.ingress.http.submission;

import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import java.io.IOException;

/**
 * Converter of the line ends of a message to CRLF, while the message is streamed. The converter
 * rejects a CR without LF, NUL, and lines that are too long.
 */
final class LineEndNormalizer {
  private static final byte[] CRLF = {'\r', '\n'};

  private final long maxLineBytes;
  private final Sink sink;
  private boolean afterCr;
  private boolean hasContent;
  private boolean atLineStart = true;
  private boolean eightBit;
  private long lineBytes;

  /** Receiver of the converted content. The caller may reuse the array after the call. */
  @FunctionalInterface
  interface Sink {
    /** Writes the next bytes. */
    void write(byte[] block, int offset, int count) throws IOException;
  }

  /**
   * @param maxLineBytes limit of the line length, without the line end
   * @param sink receiver of the converted content
   */
  LineEndNormalizer(int maxLineBytes, Sink sink) {
    this.maxLineBytes = maxLineBytes;
    this.sink = sink;
  }

  /** Converts the next bytes of the message. */
  void write(byte[] block, int offset, int count) throws IOException {
    int end = offset + count;
    int start = offset; // Start of the content that is not yet written to the sink.
    for (int i = offset; i < end; i++) {
      byte b = block[i];
      if (afterCr && b != '\n') {
        throw new InputException(
            Fault.INVALID_CONTENT, "the message contains a CR without LF; end lines with CRLF");
      }
      if (b == '\n') {
        if (!afterCr) {
          sink.write(block, start, i - start);
          sink.write(CRLF, 0, CRLF.length);
          start = i + 1;
        }
        afterCr = false;
        atLineStart = true;
        lineBytes = 0;
      } else if (b == '\r') {
        afterCr = true;
      } else {
        checkByte(b);
      }
    }
    hasContent |= count > 0;
    sink.write(block, start, end - start);
  }

  private void checkByte(byte b) throws InputException {
    if (b == 0) {
      throw new InputException(
          Fault.INVALID_CONTENT,
          "the message contains a NUL byte; convert UTF-16 to UTF-8, and encode binary data");
    }
    eightBit |= b < 0;
    atLineStart = false;
    if (++lineBytes > maxLineBytes) {
      throw new InputException(
          Fault.INVALID_CONTENT,
          "a line of the message is longer than the limit of " + maxLineBytes + " bytes");
    }
  }

  /** Ends the message. Adds a CRLF if the last line has none. */
  void end() throws IOException {
    if (afterCr) {
      throw new InputException(
          Fault.INVALID_CONTENT, "the message ends with a CR without LF; end lines with CRLF");
    }
    if (hasContent && !atLineStart) {
      sink.write(CRLF, 0, CRLF.length);
    }
  }

  /** Returns whether the message contains a byte above 127. */
  boolean eightBit() {
    return eightBit;
  }
}
