package io.mailraft.http.connection;

import com.google.common.base.Splitter;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.runtime.text.TextForm;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.ApplicationProtocolNegotiationHandler;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.function.BooleanSupplier;

/**
 * Filter that rejects HTTP/1 requests whose length or host is ambiguous (RFC 9112 11.2). A proxy in
 * front of the listener could otherwise forward a hidden second request that it has not checked.
 *
 * <p>Each connection has its own handler, which parses the framing of its requests and forwards
 * them, with the Upgrade field disabled. The handler replaces the first ambiguous request with
 * input that the server's own parser rejects. The response 400 is therefore sent in the order of
 * the requests, and the connection closes.
 */
public final class FramingCheck extends ByteToMessageDecoder {
  /** Larger than the limits of the server, which answers 414 or 431. */
  private static final int HEAD_BYTES_MAX = 32 << 10;

  /** Of a head, and of trailers. A field of four bytes needs more than a hundred in the heap. */
  static final int FIELDS_MAX = 100;

  private static final int LINE_BYTES_MAX = 4 << 10;
  private static final byte[] HTTP2_PREFACE = ascii("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
  private static final TextForm METHOD = TextForm.of("!-~", 1, HEAD_BYTES_MAX);
  private static final TextForm TARGET = TextForm.of("!-~\u0080-\u00ff", 1, HEAD_BYTES_MAX);
  private static final TextForm NAME = TextForm.of("!#$%&'*+.^_`|~0-9A-Za-z-", 1, HEAD_BYTES_MAX);
  private static final TextForm VALUE = TextForm.of("\t -~\u0080-\u00ff", 0, HEAD_BYTES_MAX);

  /**
   * Header field that this handler disables by renaming it. After an upgrade to HTTP/2, a proxy in
   * front of the listener would forward requests without checking them.
   */
  private static final String UPGRADE = "upgrade:";

  private static final TextForm LENGTH = TextForm.digits(18);
  private static final Pattern CHUNK =
      Pattern.compile("([0-9A-Fa-f]{1,15})[ \\t]*(;[^\"\\x00-\\x08\\x0a-\\x1f\\x7f]*)?");
  private static final byte[] BAD_HEAD = ascii("GET / HTTP/1.1\r\n: ambiguous\r\n\r\n");
  private static final byte[] BAD_CHUNK = ascii("ambiguous\r\n");

  private final BooleanSupplier admitsRequest;

  private State state = State.HEAD;

  /** Bytes at the beginning of the head whose lines have been checked. */
  private int checked;

  /** Bytes of the current line that have no LF. They are not searched again when more arrive. */
  private int searched;

  /** Remaining bytes of the body or chunk. */
  private long remaining;

  private int trailers;

  private Head head = new Head();

  private enum State {
    HEAD,
    BODY,
    CHUNK_SIZE,
    CHUNK,
    CHUNK_END,
    TRAILERS,
    REJECTED
  }

  /** Fields of the request line and header section that determine the framing. */
  private static final class Head {
    private boolean hasRequestLine;
    private boolean http10;
    private int fields;
    private int hosts;
    private int lengths;
    private int encodings;
    private long length;

    /** Adds a line. Returns false if the line is malformed or ambiguous. */
    boolean add(String line) {
      if (!hasRequestLine) {
        List<String> words = Splitter.on(' ').limit(3).splitToList(line);
        http10 = words.getLast().equals("HTTP/1.0");
        hasRequestLine =
            words.size() == 3
                && METHOD.matches(words.get(0))
                && TARGET.matches(words.get(1))
                && (http10 || words.getLast().equals("HTTP/1.1"));
        return hasRequestLine;
      }
      if (!isField(line) || ++fields > FIELDS_MAX) {
        return false;
      }
      int colon = line.indexOf(':');
      String value = line.substring(colon + 1).strip();
      switch (line.substring(0, colon).toLowerCase(Locale.ROOT)) {
        case "host" -> hosts++;
        case "content-length" -> {
          lengths++;
          if (!LENGTH.matches(value)) {
            return false;
          }
          length = Long.parseLong(value);
        }
        case "transfer-encoding" -> {
          encodings++;
          if (!value.equalsIgnoreCase("chunked")) {
            return false;
          }
        }
        default -> {
          // Does not affect the framing.
        }
      }
      return hosts <= 1 && lengths + encodings <= 1 && !(http10 && encodings > 0);
    }

    /** Returns whether the head is complete: HTTP/1.1 requires a Host field. */
    boolean isComplete() {
      return http10 || hosts == 1;
    }
  }

  /**
   * @param admitsRequest called for each request; the connection closes if it returns false
   */
  public FramingCheck(BooleanSupplier admitsRequest) {
    this.admitsRequest = admitsRequest;
  }

  /** Adds the check and a {@link PipeliningLimit} to the pipeline of a new connection. */
  public static void addTo(ChannelPipeline pipeline) {
    var negotiation = pipeline.context(ApplicationProtocolNegotiationHandler.class);
    PipeliningLimit limit = new PipeliningLimit();
    if (negotiation == null) {
      pipeline.addFirst(limit, new FramingCheck(limit::admit));
    } else {
      pipeline.addBefore(negotiation.name(), null, limit);
      pipeline.addBefore(negotiation.name(), null, new FramingCheck(limit::admit));
    }
  }

  /** Returns whether the body of a request is incomplete. */
  boolean isInBody() {
    return state != State.HEAD && state != State.REJECTED;
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    switch (state) {
      case HEAD -> head(context, in, out);
      case BODY -> forward(in, out, State.HEAD);
      case CHUNK -> forward(in, out, State.CHUNK_END);
      case CHUNK_SIZE, CHUNK_END, TRAILERS -> chunkLine(in, out);
      case REJECTED -> in.skipBytes(in.readableBytes());
    }
  }

  private void head(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (checked == 0) {
      int known = Math.min(in.readableBytes(), HTTP2_PREFACE.length);
      if (in.slice(in.readerIndex(), known)
          .equals(Unpooled.wrappedBuffer(HTTP2_PREFACE, 0, known))) {
        if (known == HTTP2_PREFACE.length) {
          // HTTP/2 has its own framing. If the connection is not HTTP/2 after all, the server
          // rejects the preface, and parses nothing after it.
          context.pipeline().remove(this);
        }
        return;
      }
    }
    while (true) {
      int start = in.readerIndex() + checked;
      int end = lineFeed(in, start);
      if (end < 0 || end - in.readerIndex() > HEAD_BYTES_MAX) {
        if (in.readableBytes() > HEAD_BYTES_MAX) {
          out.add(in.readRetainedSlice(HEAD_BYTES_MAX));
          state = State.REJECTED;
        }
        return;
      }
      if (end == start || in.getByte(end - 1) != '\r') {
        reject(in, out, BAD_HEAD);
        return;
      }
      String line = in.toString(start, end - 1 - start, StandardCharsets.ISO_8859_1);
      checked += end + 1 - start;
      if (line.isEmpty() && !head.hasRequestLine) {
        // RFC 9112 2.2: empty lines before a request are ignored.
        in.skipBytes(checked);
        checked = 0;
        return;
      }
      if (line.isEmpty()) {
        endHead(context, in, out);
        return;
      }
      if (line.regionMatches(true, 0, UPGRADE, 0, UPGRADE.length())) {
        in.setByte(start, 'x');
      }
      if (!head.add(line)) {
        reject(in, out, BAD_HEAD);
        return;
      }
    }
  }

  /**
   * Returns the position of the LF of the line that begins at a position; -1 if it has none yet.
   */
  private int lineFeed(ByteBuf in, int start) {
    int end = in.indexOf(start + searched, in.writerIndex(), (byte) '\n');
    searched = end < 0 ? in.writerIndex() - start : 0;
    return end;
  }

  private void endHead(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (!head.isComplete()) {
      reject(in, out, BAD_HEAD);
      return;
    }
    if (!admitsRequest.getAsBoolean()) {
      state = State.REJECTED;
      in.skipBytes(in.readableBytes());
      // Skips the handlers of HTTP and TLS, which would wait until the client reads.
      var _ = context.pipeline().firstContext().close();
      return;
    }
    out.add(in.readRetainedSlice(checked));
    remaining = head.length;
    state = head.encodings > 0 ? State.CHUNK_SIZE : remaining > 0 ? State.BODY : State.HEAD;
    checked = 0;
    trailers = 0;
    head = new Head();
  }

  private void forward(ByteBuf in, List<Object> out, State next) {
    int count = (int) Math.min(remaining, in.readableBytes());
    out.add(in.readRetainedSlice(count));
    remaining -= count;
    if (remaining == 0) {
      state = next;
    }
  }

  private void chunkLine(ByteBuf in, List<Object> out) {
    int start = in.readerIndex();
    int end = lineFeed(in, start);
    if (end < 0 && in.readableBytes() <= LINE_BYTES_MAX) {
      return;
    }
    if (end <= start || in.getByte(end - 1) != '\r') {
      reject(in, out, BAD_CHUNK);
      return;
    }
    String line = in.toString(start, end - 1 - start, StandardCharsets.ISO_8859_1);
    if (!checkChunkLine(line)) {
      reject(in, out, BAD_CHUNK);
      return;
    }
    out.add(in.readRetainedSlice(end + 1 - start));
  }

  /**
   * Checks a line between chunks and sets the next state. Returns false if the line is malformed.
   */
  private boolean checkChunkLine(String line) {
    if (state == State.CHUNK_END) {
      state = State.CHUNK_SIZE;
      return line.isEmpty();
    }
    if (state == State.TRAILERS) {
      state = line.isEmpty() ? State.HEAD : State.TRAILERS;
      return line.isEmpty() || (isField(line) && ++trailers <= FIELDS_MAX);
    }
    Matcher size = CHUNK.matcher(line);
    if (!size.matches()) {
      return false;
    }
    remaining = Long.parseLong(size.group(1), 16);
    state = remaining == 0 ? State.TRAILERS : State.CHUNK;
    return true;
  }

  private static boolean isField(String line) {
    int colon = line.indexOf(':');
    return colon > 0
        && NAME.matches(line.substring(0, colon))
        && VALUE.matches(line.substring(colon + 1));
  }

  private void reject(ByteBuf in, List<Object> out, byte[] replacement) {
    in.skipBytes(in.readableBytes());
    out.add(Unpooled.wrappedBuffer(replacement));
    state = State.REJECTED;
  }
}
