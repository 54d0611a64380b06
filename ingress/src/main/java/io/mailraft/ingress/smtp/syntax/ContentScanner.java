package io.mailraft.ingress.smtp.syntax;

/**
 * Scanner for the content of a message, block by block. Finds the end of DATA content, removes
 * stuffed dots, and detects invalid content.
 *
 * <p>Only CRLF ends a line. So DATA content ends at the first CRLF dot CRLF, or at dot CRLF at the
 * start (the CRLF of the DATA command counts, RFC 5321 4.1.1.4). This prevents SMTP smuggling: no
 * other sequence of bytes ends the content here but not at another relay, or the reverse. After a
 * bare CR or LF, the scanner records a fault and continues to the true end. Input is executed as
 * commands only after that end.
 *
 * <pre>
 * state          CR              LF                 dot                    other
 * LINE_START     AFTER_CR        bare, IN_LINE      AFTER_DOT (dropped)    IN_LINE
 * IN_LINE        AFTER_CR        bare               IN_LINE                IN_LINE
 * AFTER_CR       bare, AFTER_CR  LINE_START         bare, IN_LINE          bare, IN_LINE
 * AFTER_DOT      AFTER_DOT_CR    bare, IN_LINE      IN_LINE                IN_LINE
 * AFTER_DOT_CR   bare, AFTER_CR  the end            bare, IN_LINE          bare, IN_LINE
 * </pre>
 *
 * For BDAT content (RFC 3030), the states of the dot are not used.
 */
public final class ContentScanner {

  /** Invalid content, in order of precedence. */
  public enum Fault {
    NONE,
    BARE_CR_OR_LF,
    NUL,
    LINE_TOO_LONG
  }

  private enum State {
    LINE_START,
    IN_LINE,
    AFTER_CR,
    AFTER_DOT,
    AFTER_DOT_CR
  }

  private final boolean dotted;
  private final int maxLineBytes;
  private State state = State.LINE_START;
  private long lineBytes;
  private boolean eightBit;
  private Fault fault = Fault.NONE;

  /**
   * Creates a scanner for one message.
   *
   * @param dotted true for DATA content, which is dot-stuffed and ends with a dot; false for BDAT
   * @param maxLineBytes longest line without its CRLF and without a stuffed dot
   */
  public ContentScanner(boolean dotted, int maxLineBytes) {
    this.dotted = dotted;
    this.maxLineBytes = maxLineBytes;
  }

  /**
   * Scans the bytes from {@code from} to {@code to}, and passes content to the sink.
   *
   * @return position after the terminator, or -1 if the content continues
   */
  public int scan(byte[] block, int from, int to, ContentSink sink) {
    int position = from;
    int pending = from; // Start of the content that was not passed to the sink yet.
    while (position < to) {
      switch (state) {
        case LINE_START -> {
          lineBytes = 0;
          if (dotted && block[position] == '.') {
            emit(block, pending, position, sink);
            pending = ++position;
            state = State.AFTER_DOT;
          } else {
            state = State.IN_LINE;
          }
        }
        case IN_LINE -> position = scanLine(block, position, to);
        case AFTER_CR -> {
          if (block[position] == '\n') {
            position++;
            state = State.LINE_START;
          } else {
            fault(Fault.BARE_CR_OR_LF);
            state = State.IN_LINE;
          }
        }
        case AFTER_DOT -> {
          if (block[position] == '\r') {
            position++;
            state = State.AFTER_DOT_CR;
          } else {
            pending = position;
            state = State.IN_LINE;
          }
        }
        case AFTER_DOT_CR -> {
          if (block[position] == '\n') {
            return position + 1;
          }
          // The CR was content, but the message is now refused, so the CR can be dropped.
          fault(Fault.BARE_CR_OR_LF);
          pending = position;
          state = State.IN_LINE;
        }
      }
    }
    if (state != State.AFTER_DOT && state != State.AFTER_DOT_CR) {
      emit(block, pending, to, sink);
    }
    return -1;
  }

  /** Scans a line up to and including its CR, or to the end of the block. */
  private int scanLine(byte[] block, int from, int to) {
    int position = from;
    int bits = 0;
    while (position < to) {
      byte b = block[position];
      if (b <= '\r') {
        if (b < 0) {
          bits |= b;
        } else if (b == '\r') {
          break;
        } else if (b == '\n') {
          fault(Fault.BARE_CR_OR_LF);
        } else if (b == 0) {
          fault(Fault.NUL);
        }
      }
      position++;
    }
    eightBit |= bits < 0;
    lineBytes += position - from;
    if (lineBytes > maxLineBytes) {
      fault(Fault.LINE_TOO_LONG);
    }
    if (position < to) {
      position++;
      state = State.AFTER_CR;
    }
    return position;
  }

  /** Ends BDAT content after its last chunk. */
  public void end() {
    if (state == State.AFTER_CR) {
      fault(Fault.BARE_CR_OR_LF);
      state = State.IN_LINE;
    }
  }

  /** Returns whether the content so far is empty or ends with CRLF. */
  public boolean atLineStart() {
    return state == State.LINE_START;
  }

  /** Returns whether any byte had its highest bit set. */
  public boolean eightBit() {
    return eightBit;
  }

  /** Returns the fault with the highest precedence so far. */
  public Fault fault() {
    return fault;
  }

  private void fault(Fault found) {
    if (fault == Fault.NONE || found.compareTo(fault) < 0) {
      fault = found;
    }
  }

  private static void emit(byte[] block, int from, int to, ContentSink sink) {
    if (from < to) {
      sink.content(block, from, to - from);
    }
  }
}
