package io.mailraft.http.json;

import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.runtime.file.BlockInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Stream of JSON text that moves long strings to a spool file and replaces each with an empty
 * string. All strings, including field names, are numbered in order. The parser's caller uses the
 * number to find a spooled string again.
 *
 * <p>This class also checks the encoding and the size of the text.
 *
 * <p>Jackson keeps each string in memory, and an attachment can be larger than the heap.
 */
final class SpooledStringReader extends BlockInputStream {
  /** Limit of a string that remains in the text, in raw bytes. */
  static final int SHORT_BYTES_MAX = 4 << 10;

  private static final int BLOCK_BYTES = 16 << 10;
  private static final byte[] BYTE_ORDER_MARK = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf};

  private enum State {
    OUTSIDE,
    SHORT,
    SHORT_ESCAPED,
    LONG
  }

  private final InputStream in;
  private final SpoolFile spool;
  private final long maxBytes;
  private final Utf8Validator utf8 = new Utf8Validator();
  private final Map<Long, SpooledString> spooled = new HashMap<>();
  private final byte[] block = new byte[BLOCK_BYTES];

  /** Output for one block, plus a pending string of the previous block. */
  private final byte[] out = new byte[BLOCK_BYTES + SHORT_BYTES_MAX + 2];

  private final byte[] pending = new byte[SHORT_BYTES_MAX];
  private int pendingBytes;
  private int outStart;
  private int outEnd;
  private long bytes;
  private long stringCount;
  private State state = State.OUTSIDE;
  private Optional<SpooledStringWriter> writer = Optional.empty();

  /**
   * Creates the stream.
   *
   * @param maxBytes limit of the text, in bytes
   */
  SpooledStringReader(InputStream in, SpoolFile spool, long maxBytes) {
    this.in = in;
    this.spool = spool;
    this.maxBytes = maxBytes;
  }

  /**
   * Removes and returns the spooled string with a number, counted from 1; empty if that string was
   * short.
   */
  Optional<SpooledString> take(long number) {
    return Optional.ofNullable(spooled.remove(number));
  }

  @Override
  protected int readBlock(byte[] to, int offset, int count) throws IOException {
    while (outStart == outEnd) {
      if (!fill()) {
        return -1;
      }
    }
    int step = Math.min(count, outEnd - outStart);
    System.arraycopy(out, outStart, to, offset, step);
    outStart += step;
    return step;
  }

  /** Processes the next block. Returns false at the end of the text. */
  private boolean fill() throws IOException {
    int count = in.read(block);
    if (count < 0) {
      if (!utf8.isComplete()) {
        throw notUtf8();
      }
      if (state != State.OUTSIDE) {
        throw new InputException(
            Fault.INVALID_CONTENT, "the body is not valid JSON: unexpected end in a string");
      }
      return false;
    }
    outStart = 0;
    outEnd = 0;
    int from = 0;
    if (bytes == 0 && count >= 3 && Arrays.equals(block, 0, 3, BYTE_ORDER_MARK, 0, 3)) {
      from = 3;
    }
    bytes += count;
    if (bytes > maxBytes) {
      throw new InputException(
          Fault.TOO_LARGE, "the body is larger than the limit of " + maxBytes + " bytes");
    }
    for (int i = from; i < count; i++) {
      byte b = block[i];
      if (!utf8.accepts(b)) {
        throw notUtf8();
      }
      take(b);
    }
    return true;
  }

  private static InputException notUtf8() {
    return new InputException(Fault.INVALID_CONTENT, "the body is not valid JSON: invalid UTF-8");
  }

  private void take(byte b) throws IOException {
    switch (state) {
      case OUTSIDE -> {
        if (b == 0) {
          throw new InputException(
              Fault.INVALID_CONTENT, "the body is not valid JSON: it contains a NUL byte");
        }
        out[outEnd++] = b;
        if (b == '"') {
          stringCount++;
          pendingBytes = 0;
          state = State.SHORT;
        }
      }
      case SHORT -> {
        if (b == '"') {
          System.arraycopy(pending, 0, out, outEnd, pendingBytes);
          outEnd += pendingBytes;
          out[outEnd++] = '"';
          state = State.OUTSIDE;
        } else {
          addPending(b);
          if (b == '\\' && state == State.SHORT) {
            state = State.SHORT_ESCAPED;
          }
        }
      }
      case SHORT_ESCAPED -> {
        state = State.SHORT;
        addPending(b);
      }
      case LONG -> {
        SpooledStringWriter to = writer.orElseThrow();
        if (b == '"' && to.atCharacter()) {
          spooled.put(stringCount, to.finish());
          writer = Optional.empty();
          out[outEnd++] = '"';
          state = State.OUTSIDE;
        } else {
          to.put(b);
        }
      }
    }
  }

  /**
   * Buffers a byte of a string whose length is not known yet. Moves the string to the spool file
   * when it becomes too long.
   */
  private void addPending(byte b) throws IOException {
    if (pendingBytes < SHORT_BYTES_MAX) {
      pending[pendingBytes++] = b;
      return;
    }
    SpooledStringWriter to = new SpooledStringWriter(spool);
    for (int i = 0; i < pendingBytes; i++) {
      to.put(pending[i]);
    }
    to.put(b);
    writer = Optional.of(to);
    state = State.LONG;
  }

  /** Returns whether a string is being written to the spool file. */
  boolean isSpooling() {
    return writer.isPresent();
  }
}
