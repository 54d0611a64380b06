package io.mailraft.ingress.smtp.syntax;

import io.mailraft.config.node.BareNewline;

/**
 * Scanner for the content of a message, block by block. Finds the end of DATA content, removes
 * stuffed dots, normalizes line ends, and detects invalid content.
 *
 * <p>DATA content ends at the first CRLF dot CRLF, or at dot CRLF at the start (the CRLF of the
 * DATA command counts, RFC 5321 4.1.1.4). The sink gets CR and LF only as CRLF. This prevents SMTP
 * smuggling: no sequence of bytes ends the content here but not at another relay, or the reverse.
 * After a fault, the scanner continues to the true end, and only later input is read as commands.
 *
 * <p>As in Postfix, each LF ends a line, also for the removal of stuffed dots. A CR without LF
 * becomes a space. A lone dot that does not end the content is dropped with its line.
 */
public final class ContentScanner {
  private static final byte[] CRLF = {'\r', '\n'};
  private static final byte[] SPACE = {' '};

  /** Invalid content, in order of precedence. */
  public enum Fault {
    NONE,
    BARE_CR_OR_LF,
    NUL,
    LINE_TOO_LONG
  }

  private final boolean dotted;
  private final int maxLineBytes;
  private final BareNewline bareNewline;

  /** Bytes of the current line, without a stuffed dot and without its end. */
  private long lineBytes;

  /** Whether the input ends with a CR. The next byte decides what it becomes. */
  private boolean afterCr;

  private boolean afterCrlf = true;
  private boolean startsWithDot;
  private boolean eightBit;
  private Fault fault = Fault.NONE;

  /**
   * Creates a scanner for one message.
   *
   * @param dotted true for DATA content, which is dot-stuffed and ends with a dot; false for BDAT
   * @param maxLineBytes longest line without its CRLF and without a stuffed dot
   */
  public ContentScanner(boolean dotted, int maxLineBytes, BareNewline bareNewline) {
    this.dotted = dotted;
    this.maxLineBytes = maxLineBytes;
    this.bareNewline = bareNewline;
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
      byte b = block[position];
      boolean usualEnd = b == '\r' && !afterCr && position + 1 < to && block[position + 1] == '\n';
      if (usualEnd && !isLoneDot()) {
        position += CRLF.length;
        beginLine(true);
      } else if (b == '\r' || b == '\n' || (b == '.' && dotted && atLineStart())) {
        emit(block, pending, position, sink);
        pending = ++position;
        if (b == '\r') {
          replaceCarriageReturn(sink);
          afterCr = true;
        } else if (b == '.') {
          startsWithDot = true;
        } else if (afterCr && afterCrlf && isLoneDot()) {
          return position;
        } else {
          endLine(sink);
        }
      } else {
        replaceCarriageReturn(sink);
        position = scanText(block, position, to);
      }
    }
    emit(block, pending, to, sink);
    return -1;
  }

  private boolean isLoneDot() {
    return startsWithDot && lineBytes == 0;
  }

  private void beginLine(boolean endedWithCrlf) {
    afterCrlf = endedWithCrlf;
    startsWithDot = false;
    lineBytes = 0;
    afterCr = false;
  }

  private void endLine(ContentSink sink) {
    if (!afterCr) {
      onBareNewline();
    }
    if (!isLoneDot()) {
      sink.content(CRLF, 0, CRLF.length);
    }
    beginLine(afterCr);
  }

  private void replaceCarriageReturn(ContentSink sink) {
    if (afterCr) {
      afterCr = false;
      onBareNewline();
      count(SPACE.length);
      sink.content(SPACE, 0, SPACE.length);
      sink.onBareCr();
    }
  }

  private void count(int bytes) {
    lineBytes += bytes;
    if (lineBytes > maxLineBytes) {
      fault(Fault.LINE_TOO_LONG);
    }
  }

  private void onBareNewline() {
    if (bareNewline == BareNewline.REJECT) {
      fault(Fault.BARE_CR_OR_LF);
    }
  }

  /** Scans up to the next CR or LF, or to the end of the block. */
  private int scanText(byte[] block, int from, int to) {
    int position = from;
    int bits = 0;
    while (position < to) {
      byte b = block[position];
      if (b <= '\r') {
        if (b < 0) {
          bits |= b;
        } else if (b == '\r' || b == '\n') {
          break;
        } else if (b == 0) {
          fault(Fault.NUL);
        }
      }
      position++;
    }
    eightBit |= bits < 0;
    count(position - from);
    return position;
  }

  /** Ends BDAT content after its last chunk. Completes a last line that has no end. */
  public void end(ContentSink sink) {
    if (!dotted && !atLineStart()) {
      if (afterCr) {
        onBareNewline();
      }
      sink.content(CRLF, 0, CRLF.length);
      beginLine(true);
    }
  }

  private boolean atLineStart() {
    return lineBytes == 0 && !afterCr && !startsWithDot;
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
