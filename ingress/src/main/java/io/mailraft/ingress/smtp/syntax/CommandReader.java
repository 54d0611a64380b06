package io.mailraft.ingress.smtp.syntax;

import io.mailraft.config.node.BareNewline;
import io.mailraft.ingress.smtp.socket.ProxyHeader;
import io.mailraft.ingress.smtp.socket.SmtpChannel;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Reader of command lines.
 *
 * <p>A line with a bare CR, or one that is too long, gets an error reply at once. The rest of the
 * line is then skipped. With {@link BareNewline#REJECT}, the same applies to a bare LF, and only
 * CRLF ends the skipped text.
 */
public final class CommandReader {
  /**
   * Longest command line with its CRLF: 512 (RFC 5321 4.5.3.1.4), the additions of SIZE, 8BITMIME,
   * SMTPUTF8 and DSN, and room for the AUTH parameter or a source route.
   */
  public static final int LINE_BYTES_MAX = 2048;

  /** Longest line of an AUTH exchange with its CRLF (RFC 4954 4). */
  public static final int AUTH_BYTES_MAX = 12_288;

  private static final byte[] AUTH = "AUTH ".getBytes(StandardCharsets.US_ASCII);

  private static final Optional<CommandLine> HTTP =
      Optional.of(new CommandLine(Verb.HTTP, "", Reply.UNKNOWN));

  private final SmtpChannel channel;
  private final long commandNanos;
  private final boolean needsCrlf;
  private boolean skipping;
  private boolean carriageReturn;

  public CommandReader(SmtpChannel channel, long commandNanos, BareNewline bareNewline) {
    this.needsCrlf = bareNewline == BareNewline.REJECT;
    this.channel = channel;
    this.commandNanos = commandNanos;
  }

  /**
   * Waits for the next line.
   *
   * @param idle whether the session holds no transaction
   * @param latestNanoTime additional deadline of the line, besides the command timeout; see {@link
   *     System#nanoTime}
   * @return empty if the input has ended
   */
  public Optional<CommandLine> next(boolean idle, Optional<Long> latestNanoTime) {
    long deadline = System.nanoTime() + commandNanos;
    if (latestNanoTime.isPresent() && latestNanoTime.get() - deadline < 0) {
      deadline = latestNanoTime.get();
    }
    channel.deadlineAt(deadline);
    try {
      return skipOverlongLine(idle) ? read(idle, false) : Optional.empty();
    } finally {
      channel.noDeadline();
    }
  }

  /**
   * Waits for the response to an AUTH challenge. The session counts as idle meanwhile.
   *
   * @return empty if the input has ended
   */
  public Optional<CommandLine> response() {
    channel.deadlineAt(System.nanoTime() + commandNanos);
    try {
      return read(true, true);
    } finally {
      channel.noDeadline();
    }
  }

  /** Returns the length limit of the line that starts here. */
  private static int bytesMax(byte[] input, int start, int end, boolean response) {
    if (response) {
      return AUTH_BYTES_MAX;
    }
    for (int i = 0; i < AUTH.length; i++) {
      // Compares without case. For the space, both sides are 0.
      if (start + i >= end || (input[start + i] & 0xdf) != (AUTH[i] & 0xdf)) {
        return LINE_BYTES_MAX;
      }
    }
    return AUTH_BYTES_MAX;
  }

  private boolean skipOverlongLine(boolean idle) {
    while (skipping) {
      if (channel.start() == channel.end() && !channel.fill(idle)) {
        return false;
      }
      byte[] input = channel.input();
      int position = channel.start();
      while (skipping && position < channel.end()) {
        byte b = input[position++];
        skipping = !(b == '\n' && (carriageReturn || !needsCrlf));
        carriageReturn = b == '\r';
      }
      channel.consumeTo(position);
    }
    return true;
  }

  private Optional<CommandLine> read(boolean idle, boolean response) {
    int scanned = 0; // Relative to the start of the line, because fill may move the line.
    while (true) {
      byte[] input = channel.input();
      int start = channel.start();
      int bytesMax = bytesMax(input, start, channel.end(), response);
      int end = Math.min(channel.end(), start + bytesMax);
      for (int i = start + scanned; i < end; i++) {
        boolean afterCarriageReturn = i > start && input[i - 1] == '\r';
        if (input[i] == '\n') {
          channel.consumeTo(i + 1);
          if (ProxyHeader.startsAt(input, start, channel.end())) {
            return Optional.of(new CommandLine(Verb.PROXY, "", Reply.UNKNOWN));
          }
          if (!response && CommandLine.isHttp(input, start, i)) {
            return HTTP;
          }
          if (!afterCarriageReturn && needsCrlf) {
            return refuse(Reply.BARE_IN_COMMAND, false);
          }
          int lineEnd = i;
          while (lineEnd > start && input[lineEnd - 1] == '\r') {
            lineEnd--;
          }
          return Optional.of(
              response
                  ? CommandLine.response(input, start, lineEnd)
                  : CommandLine.parse(input, start, lineEnd));
        }
        if (afterCarriageReturn && (needsCrlf || input[i] != '\r')) {
          channel.consumeTo(i + 1);
          if (!response && CommandLine.isHttp(input, start, i)) {
            return HTTP;
          }
          return refuse(Reply.BARE_IN_COMMAND, input[i] == '\r');
        }
      }
      scanned = end - start;
      if (scanned == bytesMax) {
        channel.consumeTo(end);
        if (!response && CommandLine.isHttp(input, start, end)) {
          return HTTP;
        }
        return refuse(
            response ? Reply.RESPONSE_TOO_LONG : Reply.COMMAND_TOO_LONG, input[end - 1] == '\r');
      }
      if (!channel.fill(idle)) {
        return Optional.empty();
      }
    }
  }

  private Optional<CommandLine> refuse(Reply answer, boolean endsWithCarriageReturn) {
    skipping = true;
    carriageReturn = endsWithCarriageReturn;
    return Optional.of(CommandLine.malformed(answer));
  }
}
